import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { workload } from '../../interfaces/workload.fixture.ts'
import { asSystem, clusterNodes, clusterTemplate } from '../../runtimes/already-running/definition.ts'
import { writeCertificate } from '../../runtimes/third-party/fixtures/certificate.ts'
import { isInstalled } from '../check-definition.ts'
import type { SystemDefinition } from '../definition.ts'
import { isSurelyFailed } from './client-connection.ts'
import { http } from './http.ts'
import { prepareSystem } from './trial.ts'

const ok = 'HTTP/1.1 200 OK\r\n'

test.each([
  ['chunks', `${ok}transfer-encoding: chunked\r\n\r\n1\r\n4\r\n1\r\n2\r\n0\r\n\r\n`, 42],
  ['a body that ends with the connection', `${ok}\r\n42`, 42],
  ['a byte order mark', `${ok}content-length: 5\r\n\r\n\uFEFF42`, 42],
  ['early hints', `HTTP/1.1 103 Early Hints\r\n\r\n${ok}content-length: 2\r\n\r\n42`, 42],
  ['half of a body', `${ok}content-length: 2\r\n\r\n4`, 'info'],
  ['no response', '', 'info'],
])('a reused connection that closes after %s', async (_what, response, expected) => {
  let requests = 0
  const server = createTcpServer((socket) =>
    socket
      .on('error', () => undefined)
      .on('data', () => (++requests === 1 ? socket.write(`${ok}content-length: 0\r\n\r\n`) : socket.end(response))),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const client = http(`127.0.0.1:${(server.address() as AddressInfo).port}`)
  onTestFinished(() => {
    client.close()
    server.close()
  })
  await client.call('PUT', '/k')
  const result = await client.call('PUT', '/k').catch((error) => (isSurelyFailed(error) ? 'fail' : 'info'))
  expect([result, requests]).toEqual([expected, 2])
})

describe.skipIf(!isInstalled('openssl'))('TLS (needs openssl)', () => {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-tls-'))
  const read = (name: string) => readFileSync(join(directory, name))
  const values = new Map<string, string>()
  const writes: (string | undefined)[] = []
  let server: Server
  let address = ''

  beforeAll(async () => {
    writeCertificate(directory)
    server = createServer({ key: read('key.pem'), cert: read('ca.pem') }, async (request, response) => {
      const path = request.url ?? ''
      if (request.method === 'PUT') {
        values.set(path, (await request.toArray()).join(''))
        writes.push(`${path} ${request.headers.authorization} ${request.headers['x-node']}`)
      }
      response.writeHead(values.has(path) ? 200 : 404).end(values.get(path))
    })
    await once(server.listen(0, '127.0.0.9'), 'listening')
    address = `127.0.0.9:${(server.address() as AddressInfo).port}` // True for every server that listens on TCP.
  })
  afterAll(() => {
    server.closeAllConnections()
    server.close()
    rmSync(directory, { recursive: true })
  })

  function cluster(fields: string) {
    values.clear()
    const operations =
      "operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}', body: '{value}' } }"
    const definition = clusterTemplate(`${fields}\nca: ca.pem\n${operations}`, directory)!
    return { definition: asSystem(definition), nodes: clusterNodes(definition, {}) }
  }

  test('a certificate must be trusted, and must name the node', async () => {
    const get = (options: Parameters<typeof http>[1]) => {
      const client = http(`https://${address}`, options)
      return client.call('GET', '/absent').finally(client.close)
    }
    expect(await get({ ca: read('ca.pem') })).toBe(undefined)
    expect(await get({ ca: read('ca.pem'), servername: 'store.test' })).toBe(undefined)
    await expect(get({})).rejects.toThrow('self-signed certificate')
    await expect(get({ ca: read('ca.pem'), servername: 'other.test' })).rejects.toThrow('does not match')
  })

  test('the trial reaches a node through its proxy, with the headers and the password of the definition', async () => {
    const { definition, nodes } = cluster(
      `nodes: { a: '${address}' }\nurl: 'https://me:made%40up@{address}'\nheaders: { X-Node: '{id}' }`,
    )
    await prepareSystem({ definition, workload }, nodes)
    expect(writes.at(-1)).toBe(`/faultline-retry Basic ${btoa('me:made@up')} a`)
  })

  test('a client that repeats a write is refused, although the proxy cannot read it', async () => {
    const { definition, nodes } = cluster(`nodes: { a: 'https://${address}' }`)
    const { write } = definition.operations
    const repeating: SystemDefinition['operations']['write'] = (...given) =>
      Promise.resolve(write?.(...given)).catch(() => write?.(...given))
    const operations = { ...definition.operations, write: repeating }
    await expect(prepareSystem({ definition: { ...definition, operations }, workload }, nodes)).rejects.toThrow(
      'the client sent a write 2 times',
    )
  })
})
