import { expect, test } from 'vitest'
import { DefinitionError } from '../base/definition-error.ts'
import { unknownFields } from '../base/schema.ts'
import { readDefinition } from '../systems/load.ts'
import { checkForm, definitionWarnings } from './check-definition.ts'
import { printedVersion } from './programs.ts'
import { clusterSchema, maelstromSchema, systemSchema } from './schema.ts'
import { templateDefinition } from './yaml/template.ts'

const clients = { connect: () => ({}), operations: { transfer: () => true } }
const system = { ports: { http: 'both' }, start: () => ['store'], ...clients }
const cluster = { nodes: { a: '127.0.0.1:7001' }, ...clients }
const maelstrom = { protocol: 'maelstrom', start: () => ['store'] }

test.each([
  system,
  cluster,
  maelstrom,
  { ...system, operations: { write: () => {}, cas: undefined }, leads: undefined, version: null },
  { ...system, ready: { http: { http: 'http', path: '/' }, proxy: () => true } },
  { ...system, ports: { http: [8001, 8002], gossip: 7000 }, nodes: 2 },
  { ...system, ready: { say: 'http', send: 'ping', expect: /pong/ } },
])('definition %# is accepted without a warning', (definition) => {
  checkForm(definition)
  expect(definitionWarnings(definition)).toEqual([])
})

test.each([
  [{ version: 'store --version' }, "expected a command such as ['etcd', '--version']"],
  [{ stopSignal: 'TERM' }, 'stopSignal is "TERM"; expected'],
  [{ ports: { http: [] } }, 'expected one port for each of 1 to 9 nodes'],
  [{ ports: { http: [8001, 70_000] } }, 'ports.http[1] is 70000; expected a port'],
  [{ ports: { http: [8001, 8002], raft: 'peers' } }, 'expected a port, because the first one has a number'],
  [{ ports: { http: [8001, 8002], raft: [7001] } }, 'the lists in ports differ in length'],
  [{ ports: { http: [8001, 8002], raft: [8002, 8003] } }, 'ports has 8002 twice'],
  [{ ports: { http: [8001] }, hosts: false }, 'lists in ports need namespaces, which `hosts: false` turns off'],
  [{ ports: { http: [8001] }, nodes: 3 }, 'nodes asks for 3 nodes, but ports has numbers for 1'],
  [{ ports: { http: [8001] }, vary: { nodes: [1, 5] } }, 'vary.nodes asks for 5 nodes'],
  [{ upgrade: {} }, 'expected an object with start or options'],
  [{ upgrade: { options: { level: 1 } } }, 'upgrade.options.level is not in options'],
  [{ version: ['store', undefined] }, 'version[1] is missing; expected a word'],
  [{ connect: undefined }, 'connect is missing; expected a function'],
  [{ operations: {} }, 'operations is an empty object; expected at least one operation'],
  [{ operations: ['read'] }, 'operations is a list; expected an object'],
  [{ operations: { read: 'GET /' } }, 'operations.read is "GET /"; expected a function'],
  [{ ready: { http: 'http' } }, 'ready.path is missing; expected a string'],
  [{ ready: { a: { say: 'http', send: '', expect: 'ok' } } }, 'ready.a.expect is "ok"; expected a regular expression'],
  [{ logEvents: { elected: /x/ } }, 'logEvents.elected is unknown; expected one of leader-elected'],
  [{ defaults: { faults: 'kill' } }, 'defaults.faults is "kill"; expected a list of names'],
  [{ faults: ['kill'] }, 'faults[0] is "kill"; expected a fault created with defineFault'],
  [{ vary: { timeLimitS: [5, 0] } }, 'vary.timeLimitS[1] is 0; expected seconds above 0'],
  [{ vary: { options: { level: [1] } } }, 'vary.options.level is not in options'],
  [{ protocol: 'http' }, `protocol is "http"; expected 'raft', 'maelstrom', or no protocol`],
])('%o is refused', (fields, message) => {
  expect(() => checkForm({ ...system, ...fields })).toThrow(message)
})

test.each([
  [{ options: { level: 3 } }, 'options.level is 3; expected an object'],
  [{ options: { level: { summary: '' } } }, 'options.level.default is missing; expected a string, a number'],
  [{ options: { password: 'made-up' } }, 'options.password is a string; expected an object'],
  [{ retries: 'yes' }, 'retries is "yes"; expected true or false'],
  [{ defaults: { timeLimitS: '5' } }, 'defaults.timeLimitS is "5"; expected a number'],
])('%o is refused when it is loaded', (fields, message) => {
  expect(() => readDefinition({ ...system, ...fields }, '/')).toThrow(message)
})

test.each([
  [system, 'faults', ['kill']],
  [cluster, 'faults', ['kill']],
  [system, 'faults', { kill: true }],
  [system, 'workloads', 'kv'],
  [system, 'packages', null],
  [cluster, 'pause', false],
])('wrong field %# is refused by its name', (definition, name, value) => {
  expect(() => readDefinition({ ...definition, [name]: value }, '/')).toThrow(new RegExp(`^${name}.*; expected `))
})

test('retries: yes in YAML is refused', () => {
  const text = '{ start: store, ports: { http: both }, operations: { read: { request: GET / } }, retries: yes }'
  expect(() => templateDefinition(text)).toThrow('retries is "yes"; expected true or false')
})

test.each([
  ['a system', system, systemSchema],
  ['a running cluster', cluster, clusterSchema],
  ['a program for Maelstrom', maelstrom, maelstromSchema],
])('each field of %s reports a value of the wrong type by its name', (_kind, definition, schema) => {
  const known = unknownFields(schema, { unknown: true }, '')[0]!.known
  expect(known).toContain('summary')
  for (const name of known) {
    const wrong = { ...definition, [name]: Symbol('wrong') }
    const message = `${name} is Symbol(wrong); expected `
    expect(() => checkForm(wrong), name).toThrow(DefinitionError)
    expect(() => checkForm(wrong), name).toThrow(message)
  }
})

test('each unknown field gives a warning with the nearest known name', () => {
  const definition = { ...system, nemesis: {}, aplied: () => true, defaults: { timeLimit: 5 } }
  checkForm(definition)
  expect(definitionWarnings(definition)).toEqual([
    "The unknown field 'nemesis' of the definition is ignored. Did you mean 'faults'?",
    "The unknown field 'aplied' of the definition is ignored. Did you mean 'applied'?",
    "The unknown field 'timeLimit' of defaults is ignored. Did you mean 'timeLimitS'?",
  ])
})

test('the error for a missing field names a misspelled one', () => {
  const { start, ...others } = system
  expect(() => checkForm({ ...others, nodes: 3, strat: start })).toThrow(
    /^start is missing; expected a function\n.*'strat'.*Did you mean 'start'/,
  )
})

test('the address of a node is shown without its password', () => {
  expect(() => checkForm({ ...cluster, nodes: { a: 'me:made up@127.0.0.1:7001' } })).toThrow(
    'nodes.a is "USER:PASSWORD@127.0.0.1:7001"; expected a host and a port',
  )
})

test('a function in version gets the options, and must return a command', () => {
  expect(printedVersion(({ level = '' }) => ['echo', String(level)], { level: 2 })).toBe('2')
  expect(() => printedVersion((() => '1.0') as never, {})).toThrow('version returned no command')
})
