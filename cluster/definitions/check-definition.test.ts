import { expect, test } from 'vitest'
import { DefinitionError } from '../definition-error.ts'
import { checkForm, definitionWarnings } from './check-definition.ts'
import { clusterSchema, maelstromSchema, systemSchema } from './schema.ts'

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
  { ...system, ready: { say: 'http', send: 'ping', expect: /pong/ } },
])('definition %# is accepted without a warning', (definition) => {
  checkForm(definition)
  expect(definitionWarnings(definition)).toEqual([])
})

test.each([
  [{ version: () => '1.0' }, "version is a function; expected a command such as ['etcd', '--version']"],
  [{ version: ['store', undefined] }, 'version[1] is missing; expected a word'],
  [{ connect: undefined }, 'connect is missing; expected a function'],
  [{ operations: {} }, 'operations is an empty object; expected at least one operation'],
  [{ operations: ['read'] }, 'operations is a list; expected an object'],
  [{ operations: { read: 'GET /' } }, 'operations.read is "GET /"; expected a function'],
  [{ options: { level: 3 } }, 'options.level is 3; expected an object'],
  [{ options: { level: { summary: '' } } }, 'options.level.default is missing; expected a string, a number'],
  [{ options: { password: 'made-up' } }, 'options.password is a string; expected an object'],
  [{ ready: { http: 'http' } }, 'ready.path is missing; expected a string'],
  [{ ready: { a: { say: 'http', send: '', expect: 'ok' } } }, 'ready.a.expect is "ok"; expected a regular expression'],
  [{ logEvents: { elected: /x/ } }, 'logEvents.elected is unknown; expected one of leader-elected'],
  [{ defaults: { faults: 'kill' } }, 'defaults.faults is "kill"; expected a list of names'],
  [{ faults: ['kill'] }, 'faults[0] is "kill"; expected a fault that defineFault has made'],
  [{ vary: { timeLimitS: [5, 0] } }, 'vary.timeLimitS[1] is 0; expected seconds above 0'],
  [{ vary: { options: { level: [1] } } }, 'vary.options.level is not in options'],
  [{ protocol: 'http' }, `protocol is "http"; expected 'maelstrom', or no protocol`],
])('%o is refused', (fields, message) => {
  expect(() => checkForm({ ...system, ...fields })).toThrow(message)
})

test.each([
  ['a system', system, systemSchema],
  ['a running cluster', cluster, clusterSchema],
  ['a program for Maelstrom', maelstrom, maelstromSchema],
])('each field of %s refuses a value of the wrong type by its name', (_kind, definition, schema) => {
  for (const name of Object.keys(schema.pipe[1].entries)) {
    const check = () => checkForm({ ...definition, [name]: Symbol('wrong') })
    expect(check, name).toThrow(DefinitionError)
    expect(check, name).toThrow(`${name} is Symbol(wrong); expected `)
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
