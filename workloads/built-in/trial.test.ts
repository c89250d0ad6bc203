import { beforeEach, expect, test } from 'vitest'
import { prepareSystem } from '../../cluster/definitions/clients/trial.ts'
import type { Operations, SystemDefinition } from '../../cluster/definitions/definition.ts'
import { definedNodes } from '../../cluster/definitions/nodes.ts'
import { probeValue, trialValues } from '../../cluster/interfaces/workload-spec.ts'
import { uniqueValue } from '../generators/draw.ts'
import { workloadNamed } from '../index.ts'

const values = new Map<string, string | number>()
beforeEach(() => values.clear())

/** The operations of a correct store in memory. */
const correct: Operations<unknown> = {
  read: (_client, key) => values.get(key),
  write: (_client, key, value) => values.set(key, value),
  cas: (_client, key, from, to) => values.get(key) === from && values.set(key, to) !== undefined,
}
const nodes = definedNodes({ definition: { ports: {} }, directory: '/', ports: { n1: {} }, shared: {}, options: {} })

function trial(operations: Partial<Operations<unknown>>, more: Partial<SystemDefinition> = {}): Promise<unknown> {
  const definition = { ports: {}, start: () => [], connect: () => undefined, retries: true }
  const workload = workloadNamed(more.defaults?.workload ?? (operations.txn ? 'transactions' : 'register'))
  return prepareSystem(
    { definition: { ...definition, operations: { ...correct, ...operations }, ...more }, workload },
    nodes,
  )
}

test('a correct definition passes', async () => {
  await trial({})
})

test('no value repeats among the trial, the probes and the operations of 500 clients', () => {
  const numbers = Array.from({ length: 500 }, (_, number) => number)
  const ofRun = numbers.flatMap((client) => [0, 1, 2, 3].map((count) => uniqueValue({ client, count })))
  const all = [...numbers.flatMap(trialValues), ...numbers.map(probeValue), ...ofRun]
  expect(new Set(all).size).toBe(all.length)
})

test('a system with a queue and a set is tried for the workload of the run', async () => {
  const operations = { add: () => undefined, read: () => [0], enqueue: () => undefined, dequeue: () => 0 }
  for (const workload of ['g-set', 'queue']) await trial(operations, { defaults: { workload } })
})

/** Tries a store whose watches begin `shift` positions after the one that they ask for. */
function watchTrial(shift: number, more: object = {}): Promise<unknown> {
  const events: [position: number, value: number][] = []
  const operations = {
    put: (_client: unknown, _key: string, value: number) => events.push([events.length + 1, value]),
    watch: (_client: unknown, _key: string, from: number) => events.filter(([at]) => at >= from + shift),
    delete: () => events.length + 1,
  }
  return trial({ ...operations, ...more }, { defaults: { workload: 'watch' } })
}

test('a watch must begin at the position that a put returned, or its events would look skipped or reordered', async () => {
  await watchTrial(0)
  await expect(watchTrial(1)).rejects.toThrow('a watch from 1 did not begin with [1, 501]')
  await expect(watchTrial(-1)).rejects.toThrow('a watch from 2 did not begin with [2, 502]')
})

test('a delete that returns no position is refused for watch, as its events would look like phantoms', {
  tags: ['slow'],
}, async () => {
  await expect(watchTrial(0, { delete: () => undefined })).rejects.toThrow('delete returned null. A delete')
})

test('a count of `applied` in a string gets the advice to convert it', async () => {
  await expect(trial({}, { applied: () => '11' as never })).rejects.toThrow(
    'not a number. In TypeScript, applied must return Number',
  )
})

test('a group must be a string or a number', async () => {
  await expect(trial({}, { leads: () => true, group: () => ({}) as never })).rejects.toThrow('group returned {}')
})

test.each<[string, Partial<Operations<unknown>>, RegExp]>([
  [
    'a value with another type',
    { read: (_client, key) => values.get(key)?.toString() },
    /read returned "(\d+)" \(a string\) after \1 \(a number\) was written/,
  ],
  [
    'a changed value',
    { read: (_client, key) => (values.has(key) ? `x${values.get(key)}` : null) },
    /read returned "x(\d+)" after \1 was written/,
  ],
  [
    'a value for an absent key',
    { read: (_client, key) => values.get(key) ?? 0 },
    /read returned 0 for a key that was never written/,
  ],
  [
    'an empty string for an absent key, in a store that also has appends',
    { read: (_client, key) => values.get(key) ?? '', append: () => undefined },
    /read returned "" for a key that was never written/,
  ],
  [
    'a compare-and-set that compares with another form of the value',
    { cas: () => false },
    /a read returned \d+, but `cas` did not replace it by \d+/,
  ],
  [
    'a transaction without its parts',
    { txn: () => 'ok' as never },
    /txn returned "ok" in the workload transactions: expected its parts/,
  ],
])('%s is refused', async (_title, operations, message) => {
  await expect(trial(operations)).rejects.toThrow(message)
})

test('a read that looks at the wrong place is refused', { tags: ['slow'] }, async () => {
  await expect(trial({ read: () => null })).rejects.toThrow(/\d was written, but 3 s later a read still finds nothing/)
})

test('a counter for all keys is refused, because the trial would change what a run then expects', async () => {
  let sum = 0
  const operations: Operations<unknown> = { read: () => sum, add: () => ++sum }
  const counter = { operations, defaults: { workload: 'counter' } }
  await expect(trial({}, counter)).rejects.toThrow('read returned 1 for a key that was never written')
})

test.each<[string, unknown, string]>([
  [
    'g-set',
    0,
    'read returned 0 in the workload g-set: expected a list of strings and numbers, or null. Is it `workload: counter` or',
  ],
  ['counter', [0, 1], 'read returned [0,1] in the workload counter: expected a number'],
  ['register', [1], 'read returned [1] in the workload register: expected a string, a number or null'],
])('with the workload %s, an answer in the form of another one is refused', async (workload, answer, message) => {
  const operations: Operations<unknown> = { read: () => answer as number, write: () => 1, add: () => 1 }
  const tried = trial(operations, { defaults: { workload } })
  await expect(tried).rejects.toThrow(message)
  await expect(tried).rejects.toMatchObject({ name: 'UsageError' })
})

test('a node that says neither yes nor no about its leadership is refused', async () => {
  await expect(trial({}, { leads: () => 'follower' as never })).rejects.toThrow('leads returned "follower", not true')
})
