import { EventEmitter, once } from 'node:events'
import { expect, test } from 'vitest'
import type { ChangeReply } from '../../interfaces/members.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { type Members, SurelyFailed } from '../definition.ts'
import { definedNodes } from '../nodes.ts'
import { memberRequests, membersIn } from './change-requests.ts'

const ports = { n1: { peer: 1001 }, n2: { peer: 1002 } }
const shared = { n2: { peer: 2002 } }
const nodes = definedNodes({ definition: { ports: { peer: 'both' } }, directory: '/', ports, shared, options: {} })
const never = () => new Promise<never>(() => undefined)

function requestsOf(members: Partial<Members<unknown>>, connect: () => unknown = () => undefined) {
  const mistakes: string[] = []
  const requests = memberRequests({
    definition: { ports: {}, start: () => [], connect, operations: {} },
    members: { list: never, add: never, remove: never, ...members },
    nodes,
    clock: realClock(),
    signal: new AbortController().signal,
    onMistake: (what) => mistakes.push(what),
  })
  const remove = (timeoutMs = 600_000) =>
    new Promise<ChangeReply>((done) => requests.remove({ node: 'n1', timeoutMs }, { id: '7', node: 'n2' }, done))
  const list = () => new Promise((done) => requests.list({ node: 'n1', timeoutMs: 600_000 }, done))
  return { list, mistakes, remove }
}

test.each(['n2', '127.0.0.1:1002', 'http://127.0.0.1:2002', 'https://127.0.0.1:2002/'])('%s names a node', (node) => {
  expect(membersIn([{ id: 7, node, isLearner: true }], nodes)).toEqual([{ id: '7', node: 'n2', isLearner: true }])
})

test.each([
  [undefined, 'expected a list of at least one member'],
  [[], 'expected a list of at least one member'],
  [['n1'], 'expected { id, node }'],
  [[{ id: 1, node: 'n3' }], 'expected node to be one of n1, n2'],
  [[{ id: 1, node: '127.0.0.1' }], 'expected node to be one of n1, n2'],
  [[{ node: 'n1' }], 'expected id to be a string or a number'],
  [[{ id: 2 ** 60, node: 'n1' }], 'expected id as a string'],
])('the list %j is a mistake of the definition, and proves no removal', async (listed, expected) => {
  const { list, mistakes } = requestsOf({ list: () => listed as never })
  expect(await list()).toBeUndefined()
  expect(mistakes).toEqual([expect.stringContaining(expected)])
})

test('remove gets the id of the member and its node', async () => {
  const seen: string[] = []
  const { remove } = requestsOf({ remove: (_client, id, other) => seen.push(id, other.id) })
  expect(await remove()).toEqual({ type: 'ok' })
  expect(seen).toEqual(['7', 'n2'])
})

test.each([
  ['fail', new SurelyFailed('no')],
  ['fail', Object.assign(new Error('no'), { code: 'ECONNREFUSED' })],
  ['info', new Error('no')],
])('a change is %s after %o', async (type, error) => {
  expect(await requestsOf({ remove: () => Promise.reject(error) }).remove()).toEqual({ type, error: 'no' })
})

test('a change that times out may still happen, unless its client had not connected', async () => {
  expect(await requestsOf({}).remove(1)).toEqual({ type: 'info', error: 'time-out' })
  const server = new EventEmitter()
  let sent = 0
  const { remove } = requestsOf({ remove: () => sent++ }, () => once(server, 'accept'))
  expect(await remove(1)).toEqual({ type: 'fail', error: 'time-out' })
  server.emit('accept')
  await new Promise(setImmediate)
  expect(sent).toBe(0)
})
