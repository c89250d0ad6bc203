import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer, type IncomingHttpHeaders } from 'node:http'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, expect, onTestFinished, test } from 'vitest'
import type { Reply, Request } from '../../interfaces/operation.ts'
import { clientOf, listening } from './client.fixture.ts'

const read = { f: 'read', key: 'k' }
const write = { f: 'write', key: 'k', value: 5 }
const cas = { f: 'cas', key: 'k', value: [5, 6] }

type Response = readonly [status: number, body: unknown, location?: string]

/** Three nodes, whose responses come from `respond`. They never respond if it returns nothing. */
async function httpNodes(fields: string, respond: (node: number, ports: readonly number[]) => Response | undefined) {
  const seen: { node: number; url: string | undefined; body: string; headers: IncomingHttpHeaders }[] = []
  const serverOf = (node: number) =>
    createHttpServer(async (request, response) => {
      seen.push({ node, url: request.url, body: await text(request), headers: request.headers })
      const [status, body, location] = respond(node, ports) ?? []
      if (status === undefined) return
      response
        .writeHead(status, location ? { location } : {})
        .end(typeof body === 'string' ? body : JSON.stringify(body))
    })
  const ports: number[] = await Promise.all([1, 2, 3].map((node) => listening(serverOf(node))))
  return { ...clientOf(fields, ports), seen }
}

function brief(reply: Reply): unknown {
  return reply.type === 'ok' ? Object.values(reply.output).concat('ok')[0] : reply.type
}

test.each<[Request, string, Response, unknown]>([
  [write, '', [200, { success: false }], 'ok'],
  [write, '', [409, ''], 'fail'],
  [write, '', [500, ''], 'info'],
  [write, '', [404, ''], 'info'],
  [write, 'ok: { success: true }', [200, { success: true }], 'ok'],
  [write, 'ok: { success: true }', [200, { success: false }], 'info'],
  [write, 'ok: { success: true }', [500, { success: true }], 'info'],
  [write, 'ok: { success: true }', [200, 'garbled'], 'info'],
  [write, 'ok: { $status: [200, 500] }', [500, ''], 'ok'],
  [write, 'ok: { $body: OK }', [200, 'OK\n'], 'ok'],
  [write, 'ok: [{ a.b: 1 }, { c: 2, d: 3 }]', [200, { a: { b: '1' } }], 'ok'],
  [write, 'ok: [{ a.b: 1 }, { c: 2, d: 3 }]', [200, { c: 2 }], 'info'],
  [write, 'ok: { error: null }', [200, {}], 'ok'],
  [write, 'ok: { index: { not: null } }', [200, { index: 0 }], 'ok'],
  [write, 'ok: { index: { not: null } }', [200, {}], 'info'],
  [write, "ok: { stored: '{value}' }", [200, { stored: 4 }], 'info'],
  [write, 'surelyFailed: { error: /not.leader/i }', [200, { error: 'Not Leader: n2' }], 'fail'],
  [write, 'surelyFailed: { error: /not.leader/i }', [503, { error: 'not_leader' }], 'fail'],
  [write, 'surelyFailed: { error: /not.leader/i }', [409, { error: 'timeout' }], 'info'],
  [write, 'surelyFailed: [200]', [200, ''], 'ok'],
  [write, 'ok: { a: 1 }, surelyFailed: { b: 1 }', [200, { a: 1, b: 1 }], 'info'],
  [read, 'value: value', [404, ''], null],
  [read, 'value: value', [200, {}], null],
  [read, 'value: value, surelyFailed: [404]', [404, ''], null],
  [read, 'value: value, surelyFailed: { error: no_leader }', [404, { error: 'no_leader' }], 'fail'],
  [read, 'value: value, ok: { success: true }', [200, { success: false }], 'fail'],
  [read, "value: value, absent: { value: '' }", [200, { value: '' }], null],
  [read, "value: value, absent: { value: '' }", [200, { value: 0 }], 0],
  [read, "value: value, absent: { value: '' }", [200, { error: 'not the leader' }], 'fail'],
  [read, "value: value, absent: { value: '' }", [500, { value: '' }], 'fail'],
  [read, "value: value, absent: { value: '' }", [404, ''], 'fail'],
  [read, "value: value, absent: { value: '' }, ok: { success: true }", [200, { success: true, value: '' }], null],
  [read, "value: value, absent: { value: '' }, ok: { success: true }", [200, { success: false, value: '' }], 'fail'],
  [read, 'value: value, absent: { value: null }, ok: { success: true }', [200, { success: false }], 'fail'],
  [read, 'value: value, absent: { error: missing }, ok: { success: true }', [200, { error: 'missing' }], null],
  [read, "absent: { $body: NIL }, ok: { $body: '/^[0-9]+$/' }", [200, 'NIL'], null],
  [read, 'absent: { $status: 400, error: missing }', [400, { error: 'missing' }], null],
  [read, "value: 'value|unjson'", [200, { value: '5' }], 5],
  [cas, 'value: swapped', [200, { swapped: false }], false],
  [cas, 'ok: { result: OK }', [200, { result: 'OK' }], true],
  [cas, 'ok: { result: OK }', [200, { result: 'MISMATCH' }], 'info'],
  [cas, 'ok: { result: OK }, mismatch: { result: MISMATCH }', [200, { result: 'MISMATCH' }], false],
  [cas, 'ok: { result: OK }, mismatch: { result: MISMATCH }', [200, { result: 'RETRY' }], 'info'],
  [cas, 'ok: { done: true }, mismatch: { done: false }', [500, { done: false }], 'info'],
  [cas, 'ok: { $status: 200 }, mismatch: { $status: 412 }', [412, ''], false],
  [cas, 'ok: { $status: 200 }, mismatch: { $status: 409 }', [409, ''], 'fail'],
  [{ ...cas, value: [null, 6] }, 'value: swapped, fromAbsent: false', [200, { swapped: true }], 'fail'],
])('%j with { %s } reads the response %j as %s', async (request, fields, response, expected) => {
  const definition = `surelyFailed: [409]\noperations: { ${request.f}: { request: GET /, ${fields} } }`
  const { call } = await httpNodes(definition, () => response)
  expect(brief(await call(request))).toBe(expected)
})

test('conditions also read the output and the exit code of a command', async () => {
  const operations = `operations:
  read: { command: sh -c 'echo missing; exit 2', absent: { $status: 2, $body: missing } }
  write: { command: echo READONLY, surelyFailed: { $body: READONLY } }`
  const { call } = clientOf(operations, [1])
  expect([brief(await call(read)), brief(await call(write))]).toEqual([null, 'fail'])
})

test('a command can be in the query, or in a body of plain text', async () => {
  const operations = `operations:
  read: { request: 'GET /?command=GET {key}' }
  write: { request: POST / HTTP/1.1, text: 'SET {key} {value}', headers: { Request-Id: 'r{requestId}' } }`
  const { call, seen } = await httpNodes(operations, () => [200, '5'])
  await call(read)
  await call(write)
  expect(seen).toMatchObject([
    { url: '/?command=GET%20k' },
    { url: '/', body: 'SET k 5', headers: { 'content-type': 'text/plain', 'request-id': 'r3' } },
  ])
})

test.each<[string, Response, unknown]>([
  ['when: { role: LEADER }, term: term', [200, { role: 'LEADER', term: 3 }], { term: 3 }],
  ['when: { role: LEADER }, term: term', [200, { role: 'FOLLOWER', term: 3 }], false],
  ["when: { leader: '{id}' }", [200, { leader: 'n1' }], true],
  ["when: { leader: '{id}' }", [200, { leader: 'n2' }], false],
  ['when: { $status: 200 }', [503, ''], false],
  ['when: { role: LEADER }', [404, 'no such path'], 'status 404: no such path'],
])('leads with { %s } reads %j as %j', async (fields, response, expected) => {
  const yaml = `operations: { read: { request: GET / } }\nfollow: true\nleads: { request: GET /, ${fields} }`
  const { definition, node } = await httpNodes(yaml, () => response)
  const client = await definition.connect(node)
  onTestFinished(() => void definition.close?.(client))
  expect(await Promise.resolve(definition.leads?.(client, node)).catch(({ message }) => message)).toEqual(expected)
})

test('a question can go to another port', async () => {
  const yaml = 'operations: { read: { request: GET / } }\napplied: { request: GET /, port: admin }'
  const { definition, node } = await httpNodes(yaml, (number) => [200, number])
  const withAdmin = { ...node, listen: { ...node.listen, admin: node.all[2]!.address } }
  const client = await definition.connect(withAdmin)
  onTestFinished(() => void definition.close?.(client))
  expect(await definition.applied?.(client, withAdmin)).toBe(3)
})

test('a node is ready when its response matches the condition', async () => {
  const states = ['starting', 'running']
  const yaml = 'operations: { read: { request: GET / } }\nready: { http: api, path: /, ok: { state: running } }'
  const { definition, node } = await httpNodes(yaml, () => [200, { state: states.shift() }])
  const isReady = async () => typeof definition.ready === 'function' && definition.ready(node)
  await expect(isReady()).rejects.toThrow('{"state":"starting"}')
  expect(await isReady()).toBe(true)
})

const withIds = `surelyFailed: [409]
operations:
  read: { request: GET / }
  write: { request: PUT /, body: ['{requestId}', '{clientId}', '{serial}'] }\n`

test('ids never repeat, serial numbers have no gaps, and a client gets a new id after any error', async () => {
  const statuses = [200, 200, 200, 409, 200, 500, 200, 200]
  const { call, connect, seen } = await httpNodes(withIds, () => [statuses.shift() ?? 0, '1'])
  for (const request of [write, read, write, write, write, write, write]) await call(request)
  await connect()(write)
  const sent: number[][] = seen.filter(({ body }) => body !== '').map(({ body }) => JSON.parse(body))
  const clients = [...new Set(sent.map(([, clientId]) => clientId))]
  expect(new Set(sent.map(([requestId]) => requestId)).size).toBe(7)
  expect(sent.map(([, id, serial]) => `${clients.indexOf(id)}:${serial}`).join(' ')).toBe('0:1 0:2 0:3 1:1 1:2 2:1 3:1')
})

test('another client can repeat a write with its ids', async () => {
  const { call, connect, ids, seen } = await httpNodes(withIds, () => [200, '1'])
  await call(read)
  await call(write)
  await connect()(write, undefined, { ids: ids[1] })
  expect(ids[0]).toBeUndefined()
  expect(seen[2]!.body).toBe(seen[1]!.body)
})

test('a direct request follows no hint', async () => {
  const { call, seen } = await httpNodes(`${withIds}follow: { leader: '{id}' }`, () => [409, { leader: 'n2' }])
  await call(write, undefined, { isDirect: true })
  await call(write)
  expect(seen.map(({ node }) => node)).toEqual([1, 1, 2])
})

describe('follow', () => {
  const at = (port = 0): string => `http://localhost:${port}/`

  test.each<[string, (ports: readonly number[]) => Response]>([
    ['true', (ports) => [307, '', at(ports[2])]],
    ["{ leader: '{id}' }", () => [409, { leader: 'n3' }]],
    ["{ leader: '{index}' }", () => [409, { leader: 2 }]],
    ["{ $body: '/try {shown.api}$/' }", (ports) => [409, `not the leader, try 127.0.0.1:${ports[2]}`]],
  ])('%s sends the same request to the leader, and the reply names it', async (follow, refusal) => {
    const { call, seen } = await httpNodes(`${withIds}follow: ${follow}`, (node, ports) =>
      node === 3 ? [200, ''] : refusal(ports),
    )
    expect(await call(write)).toEqual({ type: 'ok', output: {}, node: 'n3' })
    expect(seen).toMatchObject([{ node: 1 }, { node: 3, body: seen[0]?.body }])
  })

  test.each<[string, string, (node: number, ports: readonly number[]) => Response, string, number[]]>([
    ['without the option', 'false', (_, ports) => [307, '', at(ports[1])], 'info', [1]],
    ['to no node', 'true', () => [307, '', at(1)], 'fail', [1]],
    ['in a circle', 'true', (node, ports) => [307, '', at(ports[node % 2])], 'fail', [1, 2]],
    ['after 303 See Other', 'true', (_, ports) => [303, '', at(ports[1])], 'info', [1]],
    ['after an unknown outcome', "{ leader: '{id}' }", () => [500, { leader: 'n2' }], 'info', [1]],
    ['without a known leader', "{ leader: '{id}' }", () => [409, { leader: null }], 'fail', [1]],
  ])('a request does not go on %s', async (_title, follow, respond, type, nodes) => {
    const { call, seen } = await httpNodes(`${withIds}follow: ${follow}`, respond)
    expect([(await call(write)).type, seen.map(({ node }) => node)]).toEqual([type, nodes])
  })
})

describe('lines over TCP', () => {
  const operations = `operations:
  read: { line: { op: get, key: '{key}' }, value: value }
  write: { line: 'SET {key} {value}', ok: { $body: OK } }`

  async function lineNode(respond: (socket: Socket, line: string) => void) {
    const server = createServer((socket) => socket.on('data', (data) => respond(socket, String(data))))
    return clientOf(operations, [await listening(server)])
  }

  test.each<[Request, string, boolean, unknown]>([
    [read, '\n{"value": 5}\r\n{"value": 6}\n', false, 5],
    [read, '{"value": 5}', false, 5],
    [read, '{"value": 5', true, 'fail'],
    [write, 'OK\r\n', false, 'ok'],
    [write, 'OK', true, 'info'],
  ])('%j with the response %j (closed: %s) is %s, each time', async (request, response, closes, expected) => {
    const lines: string[] = []
    const { call } = await lineNode((socket, line) => {
      lines.push(line)
      for (const character of response) socket.write(character)
      if (closes) socket.end()
    })
    expect([brief(await call(request)), brief(await call(request))]).toEqual([expected, expected])
    expect(lines[0]).toBe(request === read ? '{"op":"get","key":"k"}\n' : 'SET k 5\n')
  })

  test('a late response is not taken for that to the next request', async () => {
    let waiting: Socket | undefined
    const { call } = await lineNode((socket, line) => {
      if (line.startsWith('SET')) waiting = socket
      else if (waiting) waiting.write('{"value": 1}\n', () => socket.write('{"value": 2}\n'))
      else socket.write('{"value": 2}\n')
    })
    expect([brief(await call(write, 50)), brief(await call(read))]).toEqual(['info', 2])
  })

  test('a refused connection proves that a write had no effect', async () => {
    const server = createServer()
    const { call } = clientOf(operations, [await listening(server)])
    server.close()
    expect(await call(write)).toMatchObject({ type: 'fail' })
  })
})

test.each([
  ['write: { request: GET /, ok: {} }', 'operations.write.ok is an empty object; expected at least one field'],
  ['write: { request: GET /, ok: true }', 'operations.write.ok is true; expected a condition such as'],
  ['write: { request: GET /, ok: { a: { b: 1 } } }', "operations.write.ok.a has no field 'b'"],
  ['write: { request: GET /, ok: { $code: 1 } }', "operations.write.ok has '$code'; expected $status, $body or a path"],
  ['write: { request: GET /, ok: { a: /(/ } }', "operations.write.ok.a is '('; expected a regular expression"],
  ['write: { request: GET /, ok: { a: /b, c/ } }', 'put a regular expression with a comma in quotes'],
  ['write: { request: GET /, ok: { a: /b/gi } }', "operations.write.ok.a has the flags 'gi'; expected only i"],
  ['write: { request: GET /, ok: { a|unjsno: 1 } }', "the filter 'unjsno' is not one of"],
  ['write: { request: GET /, ok: { $status: 2xx } }', "operations.write.ok.$status is '2xx'; expected a number"],
  ['write: { request: GET /, mismatch: { a: 1 } }', 'which only cas can have'],
  ['write: { request: GET /, body: 1, text: a }', 'is an object with request, body, text; expected one of'],
  ['write: { request: GET /, port: api }', 'operations go to the first port for clients'],
  ['cas: { request: GET /, mismatch: { a: 1 } }', 'expected ok too'],
  ['watch: { line: a, stream: true }', 'operations.watch is a stream; expected only'],
])('%s is refused', (operation, message) => {
  expect(() => clientOf(`operations: { ${operation} }`, [1])).toThrow(message)
})

test('{key} can be the name of a field, also if the key has a dot', async () => {
  const { call, seen } = await httpNodes(
    `operations:
  write: { request: POST /, body: { '{key}': '{value}', '{other}': 1 } }
  read: { request: GET /, value: 'data.{key}|unjson', absent: { 'data.{key}': '' } }`,
    () => [200, { data: { 'a.b': '5', c: '' } }],
  )
  await call({ f: 'write', key: 'a.b', value: 5 })
  expect(seen[0]?.body).toBe('{"a.b":5,"{other}":1}')
  expect(await call({ f: 'read', key: 'a.b' })).toMatchObject({ output: { value: 5 } })
  expect(await call({ f: 'read', key: 'c' })).toMatchObject({ output: { value: null } })
})

test.each(['$.kvs[0].value', '.kvs.0.value', '$body.kvs.0.value', '{key|base64}'])(
  'the path %s finds the value',
  async (path) => {
    const body = { kvs: [{ value: 5 }], 'aw==': 5 }
    const { call } = await httpNodes(`operations: { read: { request: GET /, value: '${path}' } }`, () => [200, body])
    expect(await call({ f: 'read', key: 'k' })).toMatchObject({ output: { value: 5 } })
  },
)

test('a command finds the files beside its definition, even if the current directory has them too', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-command-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const name of ['read.sh', 'package.json']) writeFileSync(join(directory, name), 'echo 5')
  const outputOf = (command: string) =>
    clientOf(`operations: { read: { command: ${command} } }`, [1], directory).call({ f: 'read', key: 'k' })
  expect(await outputOf('sh read.sh')).toMatchObject({ output: { value: 5 } })
  expect(await outputOf("sh -c 'read line <package.json; echo $line'")).toMatchObject({ output: { value: 'echo 5' } })
})

const large = '1152921504606846977'

test('an integer above 2^53 keeps its digits in a body and a header', async () => {
  const fields = `operations: { write: { request: PUT /, body: { a: [${large}, -${large}] }, headers: { b: ${large} } } }`
  const { call, seen } = await httpNodes(fields, () => [200, ''])
  await call(write)
  expect(seen).toMatchObject([{ body: `{"a":[${large},-${large}]}`, headers: { b: large } }])
})

test.each([
  [large, 'ok'],
  ['1152921504606846978', 'info'],
])('a condition on an integer above 2^53 takes %s for %s', async (id, type) => {
  const fields = `operations: { write: { request: PUT /, ok: { id: ${large} } } }`
  const { call } = await httpNodes(fields, () => [200, `{"id":${id}}`])
  expect((await call(write)).type).toBe(type)
})

test('ids above 2^53 keep their digits, from a step to a request, and in a list of members', async () => {
  const { definition, node, seen } = await httpNodes(
    `steps: { init: { request: POST /init } }
members: { list: { request: GET /, value: all, id: id, node: name }, remove: { request: DELETE /, body: '{steps.init.id}' } }
operations: { read: { request: GET / } }`,
    () => [200, `{"id":${large},"all":[{"id":${large},"name":"n1"}]}`],
  )
  const client = await definition.connect(node)
  onTestFinished(() => void definition.close?.(client))
  Object.assign(node.steps ?? {}, { init: await definition.steps?.init?.run(client, node) })
  expect(await definition.members?.list(client, node)).toMatchObject([{ id: large }])
  await definition.members?.remove(client, large, node)
  expect(seen.at(-1)?.body).toBe(large)
})

test('a shared header with an id is sent with each operation, and with no other request', async () => {
  const fields = `headers: { Client: '{clientId}', Serial: '{serial}', Token: '{id}' }
leads: { request: GET /status }
operations:
  read: { request: GET /, headers: { serial: none } }
  write: { request: PUT / }
  cas: { request: POST /, fromAbsent: { request: POST /new } }`
  const { call, definition, ids, node, seen } = await httpNodes(fields, () => [200, true])
  for (const request of [write, { ...cas, value: [null, 6] }, read]) await call(request)
  const client = await definition.connect(node)
  onTestFinished(() => void definition.close?.(client))
  await definition.leads?.(client, node)
  expect(seen.map(({ headers, url }) => [url, headers.client, headers.serial, headers.token])).toEqual([
    ['/', '1', '1', 'n1'],
    ['/new', '1', '2', 'n1'],
    ['/', '1', 'none', 'n1'],
    ['/status', undefined, undefined, 'n1'],
  ])
  // A retry needs these to repeat the request.
  expect(ids[0]).toMatchObject({ clientId: 1, serial: 1 })
})
