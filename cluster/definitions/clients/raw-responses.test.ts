import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { addSecret } from '../../base/secrets.ts'
import type { DefinedNode } from '../../interfaces/defined-node.ts'
import { http } from './http.ts'
import { noteResponse, RawResponses } from './raw-responses.ts'

function nodesAt(...addresses: readonly string[]): DefinedNode[] {
  const all: DefinedNode[] = []
  for (const [index, address] of addresses.entries()) {
    const ports = { port: {}, shownPort: {}, listen: { http: address }, shown: {} }
    all.push({ id: `n${index + 1}`, index, address, all, others: [], dir: '', host: '', options: {}, ...ports })
  }
  return all
}

async function serve(status: number, body: string): Promise<string> {
  const server = createServer((_request, response) => response.writeHead(status).end(body)).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

function get(address: string): Promise<unknown> {
  const client = http(address)
  return client.call('GET', '/').finally(client.close)
}

test('concurrent operations keep their own responses, and a redirect names the node that responded', async () => {
  const [follower, leader] = [await serve(307, 'ask n2'), await serve(200, '{"value":1}')]
  const [redirected, direct] = nodesAt(follower, leader).map((node) => new RawResponses(node))
  await Promise.all([
    redirected?.during(() => get(follower).catch(() => get(`http://${leader}`))),
    direct?.during(() => get(leader)),
  ])
  expect([redirected?.responder, redirected?.texts]).toEqual([
    'n2',
    ['status 307 ask n2', 'from n2: status 200 {"value":1}'],
  ])
  expect([direct?.responder, direct?.texts]).toEqual([undefined, ['status 200 {"value":1}']])
})

test('without a response, the return value is kept; long ones are cut without splitting a secret', async () => {
  addSecret('a-secret-at-the-cut', '{env.CUT}')
  const [plain, long] = nodesAt('a:1', 'b:1').map((node) => new RawResponses(node))
  await plain?.during(() => ({ success: false }))
  await long?.during(() => {
    for (let times = 0; times < 10; times++) noteResponse(`${' '.repeat(390)}a-secret-at-the-cut${'x'.repeat(99)}`)
  })
  expect(plain?.texts).toEqual(['returned {"success":false}'])
  expect(long?.texts.map((text) => text.trim())).toEqual(Array(3).fill('{env.CUT}x…'))
})
