import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { Reply, Request } from '../../interfaces/operation.ts'
import { workload } from '../../interfaces/workload.fixture.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { type DefinedNode, SurelyFailed, type SystemDefinition } from '../definition.ts'
import { ClientConnection } from './client-connection.ts'
import { noteResponse } from './raw-responses.ts'

const write: Request = { f: 'write', key: 'a', value: 1 }

function deferred() {
  const settle = { resolve: (_value: unknown): void => undefined, reject: (_error: Error): void => undefined }
  const promise = new Promise((resolve, reject) => Object.assign(settle, { resolve, reject }))
  return { promise, ...settle }
}

function connectionTo(parts: Partial<SystemDefinition>, onMistake: (what: string) => void = expect.fail) {
  const connection = new ClientConnection({
    workload,
    definition: { ports: {}, start: () => [], connect: () => ({}), operations: {}, ...parts },
    node: { all: [] as readonly DefinedNode[] } as DefinedNode,
    clock: realClock(),
    onMistake,
  })
  const call = (timeoutMs = 60_000) => new Promise<Reply>((resolve) => connection.call(write, timeoutMs, resolve))
  return { connection, call }
}

test.each(['timed out', 'was closed'])(
  'a request is never sent if its call %s while it was connecting',
  async (how) => {
    const connected = deferred()
    const sent: string[] = []
    const { call, connection } = connectionTo({
      connect: () => connected.promise,
      operations: { write: (_client, key) => sent.push(key) },
    })
    const reply = call(how === 'timed out' ? 1 : undefined)
    if (how === 'timed out') await reply
    else connection.close()
    connected.resolve({})
    await nextTurn()
    expect([(await reply).type, sent]).toEqual(['fail', []])
  },
)

test('a late error of one call does not close the client of the next', async () => {
  const responses = [deferred(), deferred()]
  const closed: unknown[] = []
  let clients = 0
  const { call } = connectionTo({
    connect: () => clients++,
    close: (client) => closed.push(client),
    operations: { write: (client) => responses[Number(client)]?.promise },
  })
  expect(await call(1)).toEqual({ type: 'info', error: 'time-out', contact: 'timed-out' })
  const next = call()
  responses[0]?.reject(new Error('reset'))
  await nextTurn()
  responses[1]?.resolve(undefined)
  expect([(await next).type, closed]).toEqual(['ok', [0]])
})

test.each([
  [false, []],
  [true, [0, 1]],
])('a sure failure with isClientBroken: %s closes the clients %j', async (isClientBroken, expected) => {
  const closed: unknown[] = []
  let clients = 0
  const { call } = connectionTo({
    connect: () => clients++,
    close: (client) => closed.push(client),
    operations: { write: () => Promise.reject(new SurelyFailed('lost', { isClientBroken })) },
  })
  const failure = { type: 'fail', error: 'lost', contact: 'unknown' }
  expect([await call(), await call()]).toEqual([failure, failure])
  await nextTurn()
  expect(closed).toEqual(expected)
})

const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' })

test.each([
  ['a refused connection', refused, false, 'fail'],
  ['a refusal inside another error', new Error('fetch failed', { cause: refused }), false, 'fail'],
  ['a refusal and a reset', new AggregateError([refused, new Error('reset')]), false, 'info'],
  ['a refused retry', refused, true, 'info'],
  ['a refused retry inside another error', new AggregateError([refused]), true, 'info'],
  ['a definite error of a client that retries', new SurelyFailed('no'), true, 'fail'],
])('the reply to %s', async (_name, error, retries, type) => {
  const { call } = connectionTo({ retries, operations: { write: () => Promise.reject(error) } })
  expect((await call()).type).toBe(type)
})

const circular: Record<string, unknown> = {}
circular.left = circular.right = circular
const unreadable = Object.defineProperty({}, 'value', { enumerable: true, get: () => expect.unreachable() })

test.each([
  [circular, /^read returned <ref \*1> \{ right: \[Circular \*1\].* stores only JSON/],
  [[1n], /^read returned \[ 1n \] .* stores only JSON/],
  [unreadable, /^read returned \{ value: \[Getter\] \}/],
])('a result that a history cannot store is a mistake of the definition: %#', async (result, message) => {
  const mistakes: string[] = []
  const connection = new ClientConnection({
    workload: { name: 'own', operations: { read: { returns: (given) => given } } },
    definition: { ports: {}, start: () => [], connect: () => ({}), operations: { read: () => result as never } },
    node: { all: [] as readonly DefinedNode[] } as DefinedNode,
    clock: realClock(),
    onMistake: (what) => mistakes.push(what),
  })
  await new Promise((resolve) => connection.call({ f: 'read', key: 'a' }, 60_000, resolve))
  expect(mistakes).toEqual([expect.stringMatching(message)])
})

test.each<[unknown, object, string]>([
  [5, { index: 9 }, 'store'],
  [null, { index: 9 }, 'definition'],
  [5, { error: 'not the leader' }, 'definition'],
])('after the result %j, the result %j is blamed on the %s', async (first, second, party) => {
  const blamed: string[] = []
  const node = { all: [] as readonly DefinedNode[] } as DefinedNode
  const returns = (given: unknown) => (given instanceof Object ? expect.fail('expected a number') : given)
  for (const body of [first, second]) {
    const get = async () => {
      noteResponse(JSON.stringify(body), undefined, { body })
      return body
    }
    const connection = new ClientConnection({
      definition: { ports: {}, start: () => [], connect: () => ({}), operations: { get } },
      workload: { name: 'numbers', operations: { get: { returns } } },
      node,
      clock: realClock(),
      onMistake: () => blamed.push('definition'),
    })
    const isMalformed = await new Promise((done) =>
      connection.call({ f: 'get', key: 'k' }, 60_000, (_reply, response) => done(response?.isMalformed)),
    )
    if (isMalformed) blamed.push('store')
  }
  expect(blamed).toEqual([party])
})
