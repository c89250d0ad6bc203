import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import * as http2 from 'node:http2'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { methodsIn } from '../../base/proto-files.ts'
import { workload } from '../../interfaces/workload.fixture.ts'
import { writeCertificate } from '../../runtimes/third-party/fixtures/certificate.ts'
import { isInstalled } from '../check-definition.ts'
import { closeClient } from '../clients/client-connection.ts'
import { servesGrpc } from '../clients/grpc/connection.ts'
import { decodeMessage, encodeMessage } from '../clients/grpc/messages.ts'
import { refuseRetries } from '../clients/retries.ts'
import { callOperation } from '../clients/signatures.ts'
import { clientOf, listening } from './client.fixture.ts'

const directory = join(import.meta.dirname, '../clients/grpc/fixtures')
const methods = methodsIn('proto', [join(directory, 'kv.proto')])
const read = { f: 'read', key: 'k' }
const write = { f: 'write', key: 'k', value: 5 }
const store = `proto: kv.proto
operations:
  read: { grpc: Kv/Get, body: { key: '{key}' }, value: value|unjson }
  write: { grpc: Put, body: { key: '{key}', value: '{value}' }, ok: { success: true }, headers: { Id-Bin: '{key}' } }
  watch: { grpc: test.v1.Kv.Watch, stream: true, value: member.peers.id }
`

type Respond = (stream: http2.ServerHttp2Stream, encode: (body: object) => Uint8Array) => void

const head = { 'content-type': 'application/grpc' }
const framed = (bytes: Uint8Array, flag = 0): Buffer => Buffer.from([flag, 0, 0, 0, bytes.length, ...bytes])

/** Sends each byte in its own frame. */
function send(
  stream: http2.ServerHttp2Stream,
  bytes: Buffer,
  trailers: http2.OutgoingHttpHeaders = { 'grpc-status': 0 },
): void {
  stream.respond(head, { waitForTrailers: true })
  stream.on('wantTrailers', () => stream.sendTrailers(trailers))
  const from = (at: number): unknown =>
    at < bytes.length ? stream.write(bytes.subarray(at, at + 1), (error) => error || from(at + 1)) : stream.end()
  from(0)
}

function ok(...bodies: object[]): Respond {
  return (stream, encode) => send(stream, Buffer.concat(bodies.map((body) => framed(encode(body)))))
}

function status(code: number, more = {}): Respond {
  return (stream) => stream.respond({ ...head, 'grpc-status': code, ...more }, { endStream: true })
}

async function grpcNodes(fields: string, ...responses: readonly Respond[]) {
  const seen: object[] = []
  const serverOf = (respond: Respond) =>
    http2.createServer().on('stream', (stream: http2.ServerHttp2Stream, headers) => {
      const { request, response } = methods.get(headers[':path'] ?? '')!
      stream.on('error', () => undefined)
      stream.once('data', (bytes: Buffer) => {
        seen.push({ headers, body: decodeMessage(request, bytes.subarray(5)) })
        respond(stream, (body) => encodeMessage('', response, body))
      })
    })
  const ports = await Promise.all(responses.map((respond) => listening(serverOf(respond))))
  const subject = clientOf(`${store}${fields}`, ports, directory)
  const client = await subject.definition.connect(subject.node)
  onTestFinished(() => closeClient(subject.definition, Promise.resolve(client)))
  return { ...subject, client, seen }
}

describe('a write', () => {
  const success = { success: true }

  test('has its message and metadata', async () => {
    const { call, seen } = await grpcNodes("headers: { Node: '{id}' }", ok(success))
    expect(await call(write)).toMatchObject({ type: 'ok' })
    expect(seen).toMatchObject([{ body: { key: 'k', value: '5' }, headers: { node: 'n1', 'id-bin': 'aw==' } }])
  })

  test('is indeterminate after each status that the definition does not list', async () => {
    let code = 1
    const { call } = await grpcNodes('', (...given) => status(code)(...given))
    for (; code <= 17; code++) expect(await call(write)).toMatchObject({ type: 'info' })
  })

  test.each<[string, string, Respond]>([
    ['ok', 'a compressed response', (stream, encode) => send(stream, framed(gzipSync(encode(success)), 1))],
    ['fail', 'a listed status', status(14)],
    ['fail', 'a listed message', status(2, { 'grpc-message': 'not%20leader %' })],
    ['fail', 'a listed response', ok({ leader: 'n2' })],
    ['fail', 'a refused stream', (stream) => stream.close(http2.constants.NGHTTP2_REFUSED_STREAM)],
    ['info', 'GOAWAY with that code', (stream) => stream.session?.goaway(http2.constants.NGHTTP2_REFUSED_STREAM)],
    ['info', 'an error, which lacks the field of a negated condition', status(4)],
    ['info', 'a response with only defaults', ok({})],
    ['info', 'a lost connection, for which libraries make up UNAVAILABLE', (stream) => stream.session?.destroy()],
    [
      'info',
      'the HTTP status 503, for which they do so too',
      (stream) => stream.respond({ ':status': 503 }, { endStream: true }),
    ],
    ['info', 'a cancelled stream', (stream) => stream.close(http2.constants.NGHTTP2_CANCEL)],
    ['info', 'a message without a status', (stream, encode) => send(stream, framed(encode(success)), {})],
    [
      'info',
      'a message and an error',
      (stream, encode) => send(stream, framed(encode(success)), { 'grpc-status': 13 }),
    ],
    ['info', 'half a message', (stream, encode) => send(stream, framed(encode(success)).subarray(0, -1))],
    ['info', 'no message', ok()],
    ['info', 'two messages', ok(success, success)],
  ])('is %s after %s, and is sent once', async (type, _what, respond) => {
    const refusals = "surelyFailed: [UNAVAILABLE, { leader: { not: '' } }, { $message: /not leader/ }]"
    const { call, seen } = await grpcNodes(refusals, respond)
    expect(await call(write)).toMatchObject({ type })
    expect(seen).toHaveLength(1)
  })

  test.each<[string, Respond, Respond]>([
    ['$metadata.leader', status(9, { leader: 'n2' }), status(4)],
    ['member.name', ok({ member: { name: 'n2' } }), ok({})],
    ['member.name', ok({ member: { name: 'n2' } }), ok({ member: { is_local: true } })],
  ])('fails by a negated condition on %s only if that is set', async (path, refusal, timeout) => {
    const responses = [refusal, timeout]
    const { call } = await grpcNodes(`surelyFailed: { ${path}: { not: '' } }`, (...given) =>
      responses.shift()?.(...given),
    )
    expect([await call(write), await call(write)]).toMatchObject([{ type: 'fail' }, { type: 'info' }])
  })

  test('fails if the connection is refused', async () => {
    const server = createServer()
    const { call } = clientOf(store, [await listening(server)], directory)
    server.close()
    expect(await call(write)).toEqual({
      type: 'fail',
      error: expect.stringContaining('ECONNREFUSED'),
      contact: 'not-sent',
    })
  })

  test('gets a new connection after GOAWAY', async () => {
    const { call } = await grpcNodes('', (stream, encode) => {
      stream.session?.goaway()
      ok(success)(stream, encode)
    })
    expect([await call(write), await call(write)]).toMatchObject([{ type: 'ok' }, { type: 'ok' }])
  })

  test('follows hints in responses and in metadata', async () => {
    const fields = `surelyFailed: [FAILED_PRECONDITION, { leader: /./ }]\nfollow: [{ leader: '{id}' }, { $metadata.leader-bin: '{id}' }]`
    const { call } = await grpcNodes(fields, ok({ leader: 'n2' }), status(9, { 'leader-bin': 'bjM' }), ok(success))
    expect(await call(write)).toMatchObject({ type: 'ok', node: 'n3' })
  })

  test('is not repeated after its response was lost', async () => {
    const { definition, node } = await grpcNodes('', ok(success))
    await expect(refuseRetries({ definition, workload }, node)).resolves.toBeUndefined()
  })
})

test.each([
  [5, ok({ value: '5' })],
  [null, status(5)],
])('a read returns %j', async (value, respond) => {
  expect(await (await grpcNodes('', respond)).call(read)).toEqual({ type: 'ok', output: { value } })
})

test.skipIf(!isInstalled('openssl'))('with TLS, the certificate must name the node (needs openssl)', async () => {
  const keys = mkdtempSync(join(tmpdir(), 'faultline-grpc-'))
  onTestFinished(() => rmSync(keys, { recursive: true }))
  writeCertificate(keys)
  const [key, cert] = ['key.pem', 'ca.pem'].map((name) => readFileSync(join(keys, name)))
  const port = await listening(http2.createSecureServer({ key, cert }).on('stream', status(5)))
  const tls = `${store}url: 'https://{address}'\nca: ${join(keys, 'ca.pem')}\n`
  expect(await clientOf(`${tls}servername: store.test`, [port], directory).call(read)).toMatchObject({ type: 'ok' })
  expect(await clientOf(tls, [port], directory).call(write)).toEqual({
    type: 'fail',
    error: expect.stringContaining('does not match'),
    contact: 'not-sent',
  })
})

test('a stream has the messages with a value', async () => {
  const batch = (...ids: number[]) => ({ member: { peers: ids.map((id) => ({ id })) } })
  const { client, definition } = await grpcNodes('', ok(batch(), batch(1), {}, batch(2, 3)))
  const batches = await callOperation(definition, client, { f: 'watch', key: 'k' })
  expect(await Readable.from(batches as AsyncIterable<unknown>).toArray()).toEqual([[1], [2, 3]])
})

test('leads and members use gRPC too, and keep an id of 64 bits', async () => {
  const id = '18446744073709551615'
  const fields = `leads: { grpc: Admin/Get, when: { role: LEADER }, term: term }
members:
  list: { grpc: Admin/Get, value: peers, id: id, node: name }
  add: { grpc: Change, body: { name: '{other.id}' } }
  remove: { grpc: Change, body: { id: '{member}' } }`
  const { client, definition, node, seen } = await grpcNodes(
    fields,
    ok({ role: 'LEADER', term: 3, peers: [{ id, name: 'n1' }] }),
  )
  expect(await definition.leads?.(client, node)).toEqual({ term: 3 })
  expect(await definition.members?.list(client, node)).toMatchObject([{ id, node: 'n1' }])
  await definition.members?.remove(client, id, node)
  expect(seen.at(-1)).toMatchObject({ body: { id } })
})

test.each([
  ['leads: { grpc: Admin/Got }', "leads.grpc: there is no method 'Admin/Got'; did you mean 'Admin/Get'?"],
  ['leads: { grpc: Get }', 'expected /test.v1.Kv/Get or /test.v1.Admin/Get'],
  ['leads: { grpc: Watch }', 'Watch returns a stream'],
  ['leads: { grpc: Admin/Get, when: { rol: LEADER } }', "leads.when: Member has no field 'rol'"],
  ["applied: { grpc: Admin/Get, value: '$.peers[0].trem|unjson' }", "did you mean 'term'?"],
  [
    "faults: { a: { begin: { grpc: Change, body: { nam: '{id}' } } } }",
    "faults.a.begin.body: Member has no field 'nam'",
  ],
  ["follow: { leaderId: '{id}' }", "follow: Response has no field 'leaderId'"],
  [
    'members: { list: { grpc: Admin/Get, value: peers, id: ID }, add: { grpc: Put }, remove: { grpc: Put } }',
    "members.list.id: Member has no field 'ID'",
  ],
  ['surelyFailed: { member.role: { not: 1 } }', "role is never '1'; expected one of FOLLOWER, LEADER"],
  ['leads: { grpc: Admin/Get, when: { role: [LEADER, Primary] } }', "role is never 'Primary'"],
  ['surelyFailed: { leader: { not: null } }', "leader is never null; if it is unset, it is ''"],
  ['leads: { grpc: Admin/Get, when: { peers: null } }', "if it is unset, it is '[]'"],
  ["surelyFailed: { member.id: { not: '' } }", 'it has the type uint64'],
  ['surelyFailed: { success: { not: 1 } }', 'it has the type bool'],
  ["follow: { $metadata.Leader: '{id}' }", 'in lower case'],
  ['follow: true', 'gRPC has no redirects'],
  ['surelyFailed: [14]', 'expected the name of a gRPC status, such as UNAVAILABLE'],
  ['surelyFailed: { $status: NotFound }', 'a gRPC status such as NOT_FOUND'],
])('%s is refused', (fields, message) => {
  expect(() => clientOf(`${store}${fields}`, [1], directory)).toThrow(message)
})

test.each([
  "{ name: '{id}', id: '{number}', role: /^LEAD/ }",
  "{ weight: null, peers.1.id: null, peers.id: '[1]', term: [null, 0], notes.1: null }",
  `{ $body: '/"id":("?\\d+"?),.*"id":\\1,/' }`,
])('leads can have the condition %s', async (when) => {
  const member = { id: 1, name: 'n1', role: 'LEADER', peers: [{ id: 1 }] }
  const responses = [ok(member), ok({ ...member, name: 'n2', peers: [{ id: 12 }] })]
  const fields = `leads: { grpc: Admin/Get, when: ${when} }`
  const { client, definition, node } = await grpcNodes(fields, (...given) => responses.shift()?.(...given))
  expect([await definition.leads?.(client, node), await definition.leads?.(client, node)]).toEqual([true, false])
})

test('a request without a .proto file names the field', () => {
  expect(() => clientOf(store.replace('proto: kv.proto', ''), [1])).toThrow('add `proto: FILE.proto`')
})

test('a server of gRPC is told from others', async () => {
  const servers = [
    http2.createServer().on('stream', status(12)),
    http2.createServer((_request, response) => response.end()),
    createServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')),
  ]
  const results = servers.map(async (server) => servesGrpc(`127.0.0.1:${await listening(server)}`))
  expect(await Promise.all(results)).toEqual([true, false, false])
})
