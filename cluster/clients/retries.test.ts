import { once } from 'node:events'
import * as http2 from 'node:http2'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import type { SystemDefinition } from '../definitions/definition.ts'
import { definedNodes } from '../definitions/nodes.ts'
import type { WorkloadSpec } from '../system/workload-spec.ts'
import { refuseRetries } from './retries.ts'

const workload: WorkloadSpec = {
  name: 'writes',
  operations: { write: {} },
  scratch: (key) => ({ changes: [{ f: 'write', key, value: 1 }] }),
}

async function attempts<Result>(left: number, attempt: () => Promise<Result>): Promise<Result> {
  return left === 1 ? attempt() : attempt().catch(() => attempts(left - 1, attempt))
}

/** Like a command-line client of gRPC, it connects for each request, and repeats a handshake that failed. */
async function write(address: unknown, key: string): Promise<void> {
  const session = await attempts(3, async () => {
    const opened = http2.connect(`http://${address}`).on('error', () => undefined)
    await once(opened, 'remoteSettings')
    return opened
  })
  await new Promise((resolve, reject) =>
    session.request({ ':method': 'POST' }).on('response', resolve).on('error', reject).on('close', reject).end(key),
  ).finally(() => session.destroy())
}

test.each([
  [1, undefined],
  [2, expect.stringContaining('the client sent a write 2 times')],
])('a client of HTTP/2 that sends a write %i times is judged by its requests alone', async (times, message) => {
  const server = http2.createServer((request, response) => request.resume().on('end', () => response.end()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const definition: SystemDefinition = {
    ports: { api: 'clients' },
    start: () => [],
    connect: ({ address }) => address,
    operations: { write: (address: unknown, key: string) => attempts(times, () => write(address, key)) },
  }
  const ports = { n1: { api: (server.address() as AddressInfo).port } }
  const node = definedNodes({ definition, directory: '/', ports, shared: {}, options: {} })[0]!
  expect(await refuseRetries({ definition, workload }, node).catch((error: Error) => error.message)).toEqual(message)
})
