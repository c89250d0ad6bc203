import { createServer, get, type RequestListener } from 'node:http'
import { createServer as createTcpServer, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import type { Contact } from '../../interfaces/operation.ts'
import { clientOf, listening } from '../yaml/client.fixture.ts'
import { contactOf, entryFor } from './client-errors.ts'

const read = { f: 'read', key: 'k1' }
const overHttp = "operations: { read: { request: 'GET /{key}' } }"
const quoted = 'connect ECONNREFUSED 127.0.0.1:1'

test.each<[string, Contact]>([
  ['[Errno 104] Connection reset by peer', 'no-response'],
  ['java.net.SocketException: Connection reset', 'no-response'],
  ['dial tcp 127.0.0.1:1001: connect: connection refused', 'not-sent'],
  ['dial tcp 127.0.0.1:1002: connect: connection refused', 'unknown'],
  [`HTTP Error 503: ${quoted}`, 'unknown'],
  [`{"error":"${quoted}"}`, 'unknown'],
  ['Get "http://127.0.0.1:1001/k1": EOF', 'unknown'],
  ['Verbindungsaufbau abgelehnt', 'unknown'],
  ['not the leader', 'unknown'],
])('from a third-party client of the first node, %j is %s', (text, contact) => {
  const { node } = clientOf(overHttp, [1001, 1002])
  expect(contactOf(new Error(text), { node })).toBe(contact)
})

test.each([
  ['Get "http://127.0.0.1:1001/k1": EOF', 'Get "http://127.0.0.2:7/recovery-probe": EOF', 'Get "/k1": busy'],
  ['kv exited with code 7: after 3 ms', 'kv exited with code 7: after 12 ms', 'kv exited with code 22: after 3 ms'],
  ['{"error": "it\'s {gone}"}', '{"error": "it\'s {gone}"}', '{"error": "busy"}'],
  ['E17 3', 'E17 3', 'busy'],
])('the entry for %j covers %j, but not %j', (error, same, other) => {
  const { definition } = clientOf(
    `${overHttp}\nclientErrors: { noResponse: [${JSON.stringify(entryFor(error))}] }`,
    [1],
  )
  const found = [error, same, other].map((each) => contactOf(each, { stated: definition.clientErrors }))
  expect(found).toEqual(['no-response', 'no-response', 'unknown'])
})

test.each<[string, (url: string, signal: AbortSignal) => Promise<unknown>]>([
  ['fetch', (url, signal) => fetch(url, { signal })],
  ['node:http', (url, signal) => new Promise((resolve, reject) => get(url, { signal }, resolve).on('error', reject))],
])('a request of %s that the client aborts has no response', { tags: ['slow'] }, async (_name, request) => {
  const controller = new AbortController()
  const port = await listening(createServer(() => controller.abort()))
  expect(await request(`http://127.0.0.1:${port}`, controller.signal).catch(contactOf)).toBe('no-response')
})

test.each<[string, RequestListener, Contact]>([
  ['closes the connection', ({ socket }) => socket.destroy(), 'no-response'],
  ['resets it', ({ socket }) => socket.resetAndDestroy(), 'no-response'],
  ['quotes an error of the network', (_request, response) => response.writeHead(503).end(quoted), 'responded'],
])('an HTTP server that %s', { tags: ['slow'] }, async (_what, listener, contact) => {
  const port = await listening(createServer(listener))
  expect(await clientOf(overHttp, [port]).call(read)).toMatchObject({ contact })
  expect(await fetch(`http://127.0.0.1:${port}`).then(() => 'responded', contactOf)).toBe(contact)
})

test.each<[string, (socket: Socket) => void, Contact]>([
  ['closes the connection', (socket) => socket.end('half a li'), 'no-response'],
  ['quotes an error of the network', (socket) => socket.end(`${quoted}\n`), 'responded'],
])('a server of lines that %s', async (_what, listener, contact) => {
  const port = await listening(createTcpServer(listener))
  const { call } = clientOf("operations: { read: { line: 'GET {key}', ok: { done: true } } }", [port])
  expect(await call(read)).toMatchObject({ contact })
})
