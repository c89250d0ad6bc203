import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { http } from '../../definitions/clients/http.ts'
import type { FaultContext } from '../../interfaces/fault-code.ts'
import { compact } from './etcd-compact.ts'

test.each([
  ['the last delete of a watch', 1, [495, 498], 'n1 compacted up to revision 498, which is a delete'],
  ['the newest revision if it finds no delete', 1, [], 'n1 compacted up to revision 500'],
  ['the newest revision in one of eight draws', 8, [498], 'n1 compacted up to revision 500'],
])('compact ends at %s', async (_where, draw, deletes, evidence) => {
  const responses: Record<string, object[]> = {
    '/v3/maintenance/status': [{ header: { revision: '500' } }],
    '/v3/watch': [
      { result: { created: true } },
      { result: { events: deletes.map((revision) => ({ type: 'DELETE', kv: { mod_revision: `${revision}` } })) } },
    ],
  }
  const server = createServer(({ url = '' }, response) => {
    response.end((responses[url] ?? [{}]).map((line) => JSON.stringify(line)).join('\n'))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  const withClient = async (_node: unknown, work: (client: object) => unknown): Promise<unknown> => {
    const client = http(`127.0.0.1:${(server.address() as AddressInfo).port}`)
    return Promise.resolve(work({ http: client })).finally(client.close)
  }
  const context = { draw, node: { id: 'n1' }, state: new Map(), withClient } as FaultContext<never>
  expect('code' in compact && (await compact.code.begin(context))).toBe(evidence)
})
