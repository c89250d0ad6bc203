import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect } from 'node:net'
import { request } from 'undici'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import { apiServer } from './host.ts'

let handle: (request: ApiRequest, reply: (answer: ApiAnswer) => void) => void
let server: ReturnType<typeof apiServer>
let port: number

beforeEach(async () => {
  handle = (received, reply) => reply({ status: 200, body: { received } })
  server = apiServer((received, reply) => handle(received, reply))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  port = (server.address() as AddressInfo).port
})
afterEach(() => {
  server.close()
  server.closeAllConnections()
})

async function send(method: 'GET' | 'PUT', path: string, body?: string | Uint8Array) {
  const answer = await request(`http://127.0.0.1:${port}${path}`, { method, body: body ?? null })
  return { status: answer.statusCode, type: answer.headers['content-type'], body: await answer.body.json() }
}

test('the node gets the method, the raw path and the parsed body', async () => {
  expect(await send('PUT', '/kv/a%20b?x=1', '{"value":1}')).toEqual({
    status: 200,
    type: 'application/json',
    body: { received: { method: 'PUT', path: '/kv/a%20b?x=1', body: { value: 1 } } },
  })
  expect(await send('GET', '/status')).toMatchObject({ body: { received: { method: 'GET', path: '/status' } } })
})

test.each([
  ['broken JSON', '{"value":'],
  ['bytes that are not UTF-8', Uint8Array.from([0x22, 0xff, 0x22])],
])('%s is a bad request', async (_, body) => {
  const answer = await send('PUT', '/kv/a', body)
  expect(answer).toMatchObject({ status: 400, type: 'application/json', body: { error: 'bad_request' } })
})

test('a client that disconnects before its answer or within its body does not affect others', async () => {
  const replies: ((answer: ApiAnswer) => void)[] = []
  handle = (_, reply) => replies.push(reply)
  for (const text of [
    'GET /slow HTTP/1.1\r\nhost: x\r\n\r\n',
    'PUT / HTTP/1.1\r\nhost: x\r\ncontent-length: 9\r\n\r\n{',
  ]) {
    const socket = connect(port, '127.0.0.1')
    socket.write(text)
    const [{ socket: accepted }] = await once(server, 'request')
    await expect.poll(() => replies).toHaveLength(1)
    socket.resetAndDestroy()
    await expect.poll(() => accepted.closed).toBe(true)
  }
  expect(replies).toHaveLength(1)
  replies[0]!({ status: 200, body: {} })
  handle = (_, reply) => reply({ status: 200, body: { fine: true } })
  expect(await send('GET', '/')).toMatchObject({ body: { fine: true } })
})

test('a second answer to the same request throws an error', async () => {
  let second: unknown
  handle = (_, reply) => {
    reply({ status: 200, body: {} })
    try {
      reply({ status: 200, body: {} })
    } catch (error) {
      second = error
    }
  }
  await send('GET', '/')
  expect(second).toMatchObject({ code: 'ERR_HTTP_HEADERS_SENT' })
})
