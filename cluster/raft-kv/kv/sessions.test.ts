import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { routeSession } from './session-routes.ts'
import { decodeSessionCommand, encodeSessionCommand, maxSessions } from './sessions.ts'
import { decodeCommand, KvStore } from './store.ts'

/** Sends a request through the routes and the log's encoding, and applies it as the entry at `index`. */
function send(store: KvStore, index: number, path: string, body?: unknown) {
  const routed = routeSession({ method: 'POST', path, body })
  if (routed === undefined || 'status' in routed) throw new Error(`${path} was refused`)
  const { status, body: result } = store.sessions.apply(decodeSessionCommand(encodeSessionCommand(routed)), {
    index,
    execute: (command) => store.apply(decodeCommand(command)),
    replaceSession: () => undefined,
  })
  return status === 200 ? result : `${status} ${result.error}`
}

const append = (store: KvStore, index: number, serial: string, value = 'a b') =>
  send(store, index, `/sessions/${serial}/kv/k/append`, { value })

test('a repeated write gets its first response, and an older or different one is refused', () => {
  const store = new KvStore()
  expect([
    send(store, 7, '/sessions'),
    append(store, 8, '7/1'),
    append(store, 9, '7/1'),
    append(store, 10, '7/1', 'other'),
    append(store, 11, '7/5'),
    append(store, 12, '7/1'),
    append(store, 13, '6/1'),
  ]).toEqual([
    { session: 7, ttl: 100_000 },
    { version: 1 },
    { version: 1 },
    '422 serial_reused',
    { version: 2 },
    '412 stale_serial',
    '410 unknown_session',
  ])
  expect(store.read('k').value).toBe('a ba b')
})

test('a session expires when more entries than its ttl follow its last write', () => {
  const store = new KvStore()
  send(store, 1, '/sessions', { ttl: 10 })
  const results = [11, 21, 32].map((index) => append(store, index, '1/1'))
  expect(results).toEqual([{ version: 1 }, { version: 1 }, '410 unknown_session'])
})

test('a session beyond the limit replaces the least recently used one', () => {
  const store = new KvStore()
  for (let index = 1; index <= maxSessions; index++) send(store, index, '/sessions')
  append(store, maxSessions + 1, '1/1')
  send(store, maxSessions + 2, '/sessions')
  const results = ['1/1', '2/1', '3/1'].map((serial, at) => append(store, maxSessions + 3 + at, serial))
  expect(results).toEqual([{ version: 1 }, '410 unknown_session', { version: 2 }])
})

test.each([1, 200, 10_000])(
  'a store that is copied in chunks of %i characters responds like the original',
  (length) => {
    const random = seededRandom(length)
    const original = new KvStore()
    let copy = new KvStore()
    const ids = [1]
    const seen = new Set<string>()
    for (let index = 1; index < 400; index++) {
      const chunks = copy.snapshot(length)
      const [source, first] = [copy, chunks.next().value]
      // A write while the snapshot is under way must not be in it.
      append(source, index, `${ids.at(-1)}/9999`)
      copy = new KvStore()
      for (const chunk of [first, ...chunks]) copy.load(chunk?.data ?? '')
      const isOpen = random.chance(0.15)
      const path = isOpen ? '/sessions' : `/sessions/${random.pick(ids.slice(-4))}/${random.between(1, 4)}/kv/k/append`
      const body = isOpen ? { ttl: random.between(3, 20) } : { value: 'x' }
      if (isOpen) ids.push(index)
      const result = send(original, index, path, body)
      expect(send(copy, index, path, body)).toEqual(result)
      seen.add(typeof result === 'string' ? result : 'ok')
    }
    expect([...seen].sort()).toEqual(['410 unknown_session', '412 stale_serial', 'ok'])
  },
)

test.each([
  ['GET', '/sessions', undefined, 405, 'method'],
  ['POST', '/sessions', { ttl: 0 }, 400, 'ttl'],
  ['POST', '/sessions', { ttl: '5' }, 400, 'ttl'],
  ['POST', '/sessions', { tll: 5 }, 400, 'ttl'],
  ['POST', '/sessions', 5, 400, 'ttl'],
  ['DELETE', '/sessions/1', undefined, 404, 'path'],
  ['PUT', '/sessions/1/kv/a', { value: 1 }, 404, 'path'],
  ['PUT', '/sessions/x/1/kv/a', { value: 1 }, 400, 'session'],
  ['PUT', '/sessions/1/0/kv/a', { value: 1 }, 400, 'serial'],
  ['PUT', '/sessions/1/9007199254740993/kv/a', { value: 1 }, 400, 'serial'],
  ['PUT', '/sessions/1/1/kv/a', {}, 400, 'value'],
  ['GET', '/sessions/1/1/kv/a', undefined, 405, 'method'],
])('%s %s with the body %j is refused with status %i, which names the %s', (method, path, body, status, field) => {
  expect(routeSession({ method, path, body })).toMatchObject({ status, body: { field } })
})
