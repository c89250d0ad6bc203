import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import { prepareSystem } from '../../cluster/definitions/clients/trial.ts'
import { definedNodes } from '../../cluster/definitions/nodes.ts'
import type { Json } from '../../cluster/interfaces/operation.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { opsOf } from '../checking/op.ts'
import { History } from '../clients/history.ts'
import { interpret } from '../clients/interpreter.ts'
import { guaranteeOf, violationOf } from '../definition/guarantee.ts'
import { workloadOptions } from '../definition/options.ts'
import { type Answer, type Call, limited, ScriptedSystem } from '../fixtures/scripted-system.ts'
import { usualWorkloadsFor, workloadNamed } from '../index.ts'
import { batch, log } from './log.ts'

type Entry = [position: number, value: number]
/** What a node shows of the entries of a key, or its response if it does not return entries. */
type View = (entries: Entry[], call: Call) => Entry[] | Answer

const mainUs = 2_000_000
const deadlineUs = 15_000_000

/** Runs the workload and its final polls on logs with gaps, whose polls are short. Every ninth send times out. */
function ran(view: View, given = {}) {
  const clock = new Scheduler()
  const logs = new Map<string, Entry[]>()
  const answer = (call: Call): Answer => {
    const { f, key, value } = call.request
    const entries = logs.get(key) ?? []
    if (f === 'send') {
      logs.set(key, [...entries, [call.number, Number(value)]])
      return call.number % 9 === 0 ? 'silent' : { type: 'ok', output: { value: call.number } }
    }
    const shown = view(entries, call)
    if (!Array.isArray(shown)) return shown
    return { type: 'ok', output: { value: shown.filter(([at]) => at >= Number(value)).slice(0, 4) } }
  }
  const system = new ScriptedSystem({ nodes: ['n1', 'n2', 'n3'], scheduler: clock, answer })
  const history = new History({ clock, startUs: 0, clients: 3 })
  const random = seededRandom('1')
  const shared = { system, clock, clients: 3, opTimeoutMs: 100, history, leaders: system.leaders, random }
  const options = workloadOptions(log, given)
  const generator = limited(log.generator(options, random), ({ timeUs }) => timeUs > mainUs)
  interpret({ ...shared, generator, done: () => {} })
  clock.runUntil(mainUs + 500_000)
  const main = opsOf(history.events)
  let endUs = Number.POSITIVE_INFINITY
  const done = (): void => {
    endUs = clock.monotonicUs()
  }
  interpret({ ...shared, generator: log.final!(options, random, history.events, 3), done })
  clock.runUntil(deadlineUs)
  const all = opsOf(history.events)
  const found = violationOf(guaranteeOf(workloadNamed('log'), options), all)
  return { kind: typeof found === 'object' ? found.kind : found, main, final: all.slice(main.length), endUs, logs }
}

const refusal: Answer = { type: 'fail', error: 'not the leader', contact: 'responded' }
const atN3 =
  (view: View): View =>
  (entries, call) =>
    call.node === 'n3' ? view(entries, call) : entries

test.each<[string, View, string | undefined, boolean]>([
  ['all nodes are current', (entries) => entries, undefined, true],
  ['a node lags for 6 s', atN3((entries, { timeUs }) => (timeUs < 8_500_000 ? [] : entries)), undefined, true],
  ['a node refuses all polls', atN3(() => refusal), undefined, true],
  ['a node never responds', atN3(() => 'silent'), undefined, true],
  ['a node never shows the last entry', atN3((entries) => entries.slice(0, -1)), 'unseen tail', false],
  ['a node lacks the first entry', atN3((entries) => entries.slice(1)), 'skipped entry', true],
  ['all nodes lack the first entry', (entries) => entries.slice(1), 'lost write', true],
])('if %s, the final polls decide', (_title, view, expected, endsEarly) => {
  const { endUs, kind } = ran(view)
  expect({ kind, endsEarly: endUs < deadlineUs }).toEqual({ kind: expected, endsEarly })
})

test('each node returns each entry to the final polls, also one that appears only during them', () => {
  const { final, kind, logs } = ran(
    (entries, { node, timeUs }) => {
      if (node === 'n1' && timeUs < 3_500_000) return refusal
      return timeUs < 3_500_000 ? entries.slice(0, entries.findLastIndex(([at]) => at % 9 !== 0) + 1) : entries
    },
    { keys: 16 },
  )
  expect([...logs.values()].some((entries) => (entries.at(-1)?.[0] ?? 1) % 9 === 0)).toBe(true)
  expect(kind).toBeUndefined()
  for (const [key, entries] of logs)
    for (const node of ['n1', 'n2', 'n3'])
      expect(final.flatMap((op) => (op.key === key && op.node === node ? (op.result ?? []) : []))).toEqual(entries)
})

test.each([
  [0, false],
  [0.3, true],
])('consumers follow the tail, and with rewinds=%s they go back: %s', (rewinds, goesBack) => {
  const polls = ran((entries) => entries, { rewinds }).main.filter(({ f }) => f === 'poll')
  const starts = [...Map.groupBy(polls, ({ client, key }) => `${client} ${key}`).values()].map((each) =>
    each.map(({ value }) => Number(value)),
  )
  expect(starts.flat().filter((from) => from > 0).length).toBeGreaterThan(10)
  expect(starts.some((each) => each.some((from, at) => from < (each[at - 1] ?? 0)))).toBe(goesBack)
  expect(new Set(polls.map(({ node }) => node)).size).toBe(3)
})

test('the final polls continue after an announced removal', () => {
  const { endUs, kind } = ran((entries, { request, timeUs }) => {
    const removedBefore = timeUs > mainUs ? (entries[2]?.[0] ?? 0) : 0
    return Number(request.value) < removedBefore
      ? { type: 'ok', output: { value: { removedBefore, entries: [] } } }
      : entries
  })
  expect([kind, endUs < deadlineUs]).toEqual([undefined, true])
})

describe('the result of a poll from 5', () => {
  const request = { f: 'poll', key: 'k0', value: 5 }
  test.each<[Json, Json]>([
    [null, []],
    [[['7', '1001']], [[7, 1001]]],
    [{ removedBefore: 5, entries: [[7, 1]] }, [[7, 1]]],
    [{ removedBefore: '6' }, { removedBefore: 6, entries: [] }],
  ])('%j is recorded as %j', (given, recorded) => {
    expect(batch(given, request)).toEqual(recorded)
  })

  test.each<[Json]>([[[1, 2]], [[{ offset: 1 }]], [{ entries: [] }], [[[2 ** 53, 1]]], [[[-1, 1]]], [[['1-0', 1]]]])(
    '%j is refused',
    (given) => {
      expect(() => batch(given, request)).toThrow(/^expected a/)
    },
  )
})

describe('the trial', () => {
  const nodes = definedNodes({ definition: { ports: {} }, directory: '/', ports: { n1: {} }, shared: {}, options: {} })

  function tried({ offset = 0, heedsStart = true, heedsKey = true }): Promise<void> {
    const logs = new Map<string, number[]>()
    const logOf = (key: string): number[] => logs.get(key) ?? logs.set(key, []).get(key) ?? []
    const operations = {
      send: (_client: unknown, key: string, value: number) => logOf(heedsKey ? key : '').push(value) - 1 + offset,
      poll: (_client: unknown, key: string, from: number) =>
        [...logOf(heedsKey ? key : '').entries()].slice(heedsStart ? from : 0),
    }
    const definition = { ports: {}, start: () => [], connect: () => undefined, retries: true, operations }
    return prepareSystem({ definition, workload: log }, nodes)
  }

  test('passes a correct definition', async () => {
    await expect(tried({})).resolves.toBeUndefined()
  })

  test.each([
    [{ offset: 1 }, 'send returned the position 1 for the value 501, but a poll from 1 did not begin with [1, 501]'],
    [{ heedsStart: false }, 'a poll from 1 did not begin with [1, 502]'],
    [{ heedsKey: false }, 'Each key must be a separate log'],
  ])('refuses one with %j', async (mistake, message) => {
    await expect(tried(mistake)).rejects.toThrow(message)
  })
})

test('log is the default only of a system that suits no other workload', () => {
  expect(usualWorkloadsFor(['send', 'poll'])).toEqual(['log'])
  expect(usualWorkloadsFor(['send', 'poll', 'read', 'write'])).toEqual(['register'])
  expect(usualWorkloadsFor(['send', 'poll', 'generate'])[0]).toBe('unique-ids')
})
