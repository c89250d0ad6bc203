import { once } from 'node:events'
import * as http2 from 'node:http2'
import type { AddressInfo } from 'node:net'
import { promisify } from 'node:util'
import grpc from '@grpc/grpc-js'
import { expect, onTestFinished, test } from 'vitest'
import type { WorkloadSpec } from '../../interfaces/workload-spec.ts'
import type { SystemDefinition } from '../definition.ts'
import { definedNodes } from '../nodes.ts'
import { refuseRetries } from './retries.ts'

const workload: WorkloadSpec = {
  name: 'writes',
  operations: { write: {} },
  scratch: (key) => ({ changes: [{ f: 'write', key, value: 1 }] }),
}

function refusalOf(definition: SystemDefinition, api: number): Promise<unknown> {
  const node = definedNodes({ definition, directory: '/', ports: { n1: { api } }, shared: {}, options: {} })[0]!
  return refuseRetries({ definition, workload }, node).catch((error: Error) => error.message)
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
  expect(await refusalOf(definition, (server.address() as AddressInfo).port)).toEqual(message)
})

const retryPolicy = {
  maxAttempts: 2,
  initialBackoff: '0.01s',
  maxBackoff: '0.01s',
  backoffMultiplier: 1,
  retryableStatusCodes: ['UNAVAILABLE'],
}

test.each([
  ['without', {}, undefined],
  ['with', { retryPolicy }, expect.stringContaining('the client sent a write 2 times')],
])('grpc-js %s a retry policy is judged by its requests too', async (_with, policy, message) => {
  const server = new grpc.Server()
  const echo: grpc.handleUnaryCall<string, string> = ({ request }, done) => done(null, request)
  const encode = (text: string): Buffer => Buffer.from(text)
  server.register('/Kv/Put', echo, encode, String, 'unary')
  const api = await promisify(server.bindAsync).call(server, '127.0.0.1:0', grpc.ServerCredentials.createInsecure())
  onTestFinished(() => server.forceShutdown())
  const config = JSON.stringify({ methodConfig: [{ name: [{ service: 'Kv' }], ...policy }] })
  const options = { 'grpc.service_config': config, 'grpc.enable_http_proxy': 0 }
  const definition: SystemDefinition = {
    ports: { api: 'clients' },
    start: () => [],
    connect: ({ address }) => new grpc.Client(address, grpc.credentials.createInsecure(), options),
    operations: {
      write: (client: unknown, key: string) =>
        new Promise((resolve, reject) =>
          (client as grpc.Client).makeUnaryRequest('/Kv/Put', encode, String, key, (error) =>
            error ? reject(error) : resolve(null),
          ),
        ),
    },
  }
  expect(await refusalOf(definition, api)).toEqual(message)
})
