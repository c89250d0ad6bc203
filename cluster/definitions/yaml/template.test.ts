import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { checkDefinition } from '../check-definition.ts'
import { definedNodes } from '../nodes.ts'
import { checkCommands } from '../project/check-commands.ts'
import { maelstromTemplate, templateDefinition } from './template.ts'

const definition = `
ports: { http: both }
lists: { sites: '{id}=http://{shown.http}' }
options: { level: 3 }
start: store --port {port.http} --peers {others.shown.http} --all "{all.sites}" --level {options.level}
operations:
  read:
    request: GET /kv/{key}
  write:
    request: PUT /kv/{key}
`
const nodes = definedNodes({
  definition: { ports: { http: 'both' } },
  directory: '/data',
  ports: { n1: { http: 1001 }, n2: { http: 1002 }, n3: { http: 1003 } },
  shared: { n1: { http: 2001 }, n2: { http: 2002 } },
  options: { level: 3 },
})

test('a start line is split at spaces and then filled in', () => {
  expect(templateDefinition(definition).start(nodes[0]!)).toEqual([
    ...['store', '--port', '1001', '--peers', '127.0.0.1:2002,127.0.0.1:1003'],
    ...['--all', 'n1=http://127.0.0.1:2001,n2=http://127.0.0.1:2002,n3=http://127.0.0.1:1003', '--level', '3'],
  ])
})

test('ports can have the numbers of the manual', () => {
  const read = templateDefinition(definition.replace('both', '8080'))
  expect(() => checkDefinition(read)).not.toThrow()
})

test('placeholders in files are filled in', () => {
  const { files } = templateDefinition(`${definition}files: { store.json: '{"me": "{id}", "sites": "{all.sites}"}' }`)
  expect(files?.(nodes[0]!)).toEqual({
    'store.json': '{"me": "n1", "sites": "n1=http://127.0.0.1:2001,n2=http://127.0.0.1:2002,n3=http://127.0.0.1:1003"}',
  })
})

test('a command as a client returns its output: a number as a number, no output as an absent key', async () => {
  const echo = definition
    .replace('request: GET /kv/{key}', 'command: echo {key}')
    .replace('request: PUT /kv/{key}', 'command: sh -c "exit {value}"')
  const { connect, operations } = templateDefinition(`${echo}surelyFailed: [3]`)
  const client = await connect(nodes[0]!)
  expect(await operations.read?.(client, '12')).toBe(12)
  expect(await operations.read?.(client, 'text')).toBe('text')
  expect(await operations.read?.(client, '1.2 ')).toBe('1.2 ') // As the workload `append` writes it.
  expect(await operations.read?.(client, '')).toBe(null)
  await expect(operations.write?.(client, 'a', 3)).rejects.toMatchObject({ isSurelyFailed: true })
  await expect(operations.write?.(client, 'a', 4)).rejects.not.toHaveProperty('isSurelyFailed')
})

test('a number that a store keeps as a text is read as a number', async () => {
  const texts = definition.replace('request: GET /kv/{key}', "command: 'echo {key}'\n    value: value|unjson")
  const { connect, operations } = templateDefinition(texts)
  expect(await operations.read?.(await connect(nodes[0]!), '{"value": "5"}')).toBe(5)
})

test('a key with special characters stays one part of the path of a request', async () => {
  const server = createServer((request, response) => response.end(JSON.stringify(request.url)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo // True for every server that listens on TCP.
  const { connect, operations } = templateDefinition(definition)
  const client = await connect({ ...nodes[0]!, address: `127.0.0.1:${port}` })
  expect(await operations.read?.(client, 'a/b?c')).toBe('/kv/a%2Fb%3Fc')
  server.closeAllConnections()
  server.close()
})

test('commands can also tell who leads, and how much a node has applied', async () => {
  const { applied, connect, leads, logEvents } = templateDefinition(`${definition}
leads: { command: 'echo true' }
applied: { command: "echo '{\\"index\\": 7}'", value: index }
logEvents: { leader-elected: 'leads term (?<term>\\d+)' }
`)
  const client = await connect(nodes[0]!)
  expect([await leads?.(client, nodes[0]!), await applied?.(client, nodes[0]!)]).toEqual([true, 7])
  expect(logEvents?.['leader-elected']?.exec('n1 leads term 12')?.groups?.term).toBe('12')
})

test('with a protocol, a definition needs only a command', () => {
  const read = maelstromTemplate('protocol: maelstrom\nstart: node "my store.js" {id}\nworkload: g-set\nnodes: 5')
  checkDefinition(read)
  expect(read).toMatchObject({ protocol: 'maelstrom', workload: 'g-set', nodes: 5 })
  expect(read.start(nodes[0]!)).toEqual(['node', 'my store.js', 'n1'])
})

test.each([
  [
    'options:',
    "logEvents: { elected: 'wins' }\noptions:",
    "logEvents has no field 'elected'; did you mean 'leader-elected'?",
  ],
  [
    'options:',
    "logEvents: { leader-elected: '(' }\noptions:",
    "logEvents.leader-elected is '('; expected a regular expression",
  ],
  ['ports: { http: both }', 'ports: { http: all }', 'ports.http is "all"; expected one of clients, peers, both'],
  ['ports: { http: both }', 'ports: { http: 80, raft: peers }', 'ports.raft is "peers"; expected a port'],
  ['start:', 'summary:', 'start is missing; expected a string'],
  ['operations:', 'opertions:', "the definition has no field 'opertions'; did you mean 'operations'?"],
  ['options:', 'prepare: { request: POST /join }\noptions:', "the field 'prepare' needs a definition in TypeScript"],
  ['options:', 'minNodes: 3\noptions:', "the field 'minNodes' needs a definition in TypeScript"],
  ['request: GET', 'reqest: GET', "operations.read has no field 'reqest'; did you mean 'request'?"],
  ['request: PUT /kv/{key}', 'request: 7', 'operations.write.request is 7; expected a string'],
  ['{ http: both }', '{ http: peers }', 'expected a port for clients'],
  ['{ http: both }', '[both]', 'ports is a list; expected an object such as { http: both }'],
  [
    'request: GET /kv/{key}',
    'body: x',
    'operations.read is an object with body; expected one of { request, body?, headers?, port? }, { request, text',
  ],
  [
    'request: GET /kv/{key}',
    'command: get\n    body: 1',
    'operations.read is an object with body, command; expected one of',
  ],
  ['options:', 'ready: { http: http }\noptions:', 'ready is an object with http; expected one of { http, path, ok? }'],
  ['options:', 'client: ./client\noptions:', 'operations.read has request; expected only value'],
  ['options:', 'surelyFailed: [409, x]\noptions:', 'surelyFailed[1] is "x"; expected a number'],
  [
    'options:',
    'isolation: { option: level, level: {} }\noptions:',
    "isolation has no field 'level'; did you mean 'levels'?",
  ],
  ['{port.http}', '{prot.http}', '{prot.http} is unknown; did you mean {port.http}?'],
  ['{port.http}', '{port}', '{port} is unknown; did you mean {port.http}?'],
  ['{others.shown.http}', '{others.show.http}', '{others.show.http} is unknown; did you mean {others.shown.http}?'],
  ['{shown.http}', '{shwn.http}', '{shwn.http} is unknown; did you mean {shown.http}?'],
  ['start: store', "start: store 'a", 'unclosed quote in: store'],
  ['{port.http}', '{env.UNSET_IN_TEST}', 'the environment variable UNSET_IN_TEST is not set'],
  ['GET /kv/{key}', 'GET /kv/{key}?t={env.UNSET_IN_TEST}', 'export UNSET_IN_TEST'],
  ['GET /kv', 'GET https://{address}/kv', "for TLS, add url: 'https://{address}'"],
  ['options:', "url: 'https://example.test'\noptions:", "expected 'https://{address}'"],
  ['options:', 'servername: store.test\noptions:', 'ca and servername are for TLS'],
  ['options:', "url: 'https://{address}'\nca: package.json\noptions:", 'expected a file with certificates'],
  ['options:', 'ready: { https: grpc, path: / }\noptions:', "ready names the port 'grpc'"],
  ['start: store', 'start: no-such-command', "the command 'no-such-command' is not installed"],
  ['start: store', 'start: LEVEL=3 no-such-command', "the command 'no-such-command' is not installed"],
  ['{port.http}', '{id|constructor}', "the filter 'constructor' is not one of"],
  ['{port.http}', '{id|json|json|json|json|json|json|json|json|json|json|json}', 'expected at most 10'],
  ['{port.http}', '{all.all.all.id}', 'nests too many lists of nodes'],
  ['{port.http}', '{clientId}', 'put it into `headers`, or the request of an operation'],
  ['start: store', 'ready: { port: grpc }\nstart: ls', "ready names the port 'grpc', which is not in ports"],
])('%s written as %s is refused', (right, wrong, message) => {
  expect(() => {
    const read = templateDefinition(definition.replace(right, wrong))
    checkDefinition(read)
    checkCommands(read, { level: 3 }, 3)
  }).toThrow(message)
})

test('an exception of a function that describes a node is a mistake in the definition', () => {
  const start = (): never => {
    throw new TypeError('node.show is undefined')
  }
  expect(() => checkCommands({ ports: { http: 'both' }, start }, {}, 1)).toThrow(
    /^start threw TypeError: node\.show is undefined \(.*template\.test\.ts/,
  )
})

test('fields without a value are accepted where they stand for an empty list or object', () => {
  const empty = ['files', 'headers', 'logEvents', 'surelyFailed', 'startsInOrder'].map((name) => `${name}:\n`)
  expect(templateDefinition(definition + empty.join('')).files?.(nodes[0]!)).toEqual({})
})

test('the paths of workloads are relative to the definition', () => {
  expect(templateDefinition(`${definition}workloads: [bank.ts, ../lock.ts]`, '/store/tests')).toMatchObject({
    workloads: ['/store/tests/bank.ts', '/store/lock.ts'],
  })
})

test.each([
  'headers: { Authorization: [made-up-secret] }',
  "headers: 'Authorization: Bearer made-up-secret'",
  'version: [store, --pass, made-up-secret]',
  'files: { password: 31415926 }',
  'hosts: me:made-up-secret@store',
  'headers: { token: made-up-secret, [ }',
])('the error for `%s` does not show the secret', (line) => {
  expect(() => templateDefinition(definition + line)).toThrow(/^(?!.*(made-up|31415926)).*(expected|neither YAML)/s)
})
