/** The schemas of definitions in TypeScript or JavaScript: the data of `fields.ts`, and the functions of `definition.ts`. */
import * as v from 'valibot'
import { described, isObject, object, record, scalar } from '../base/schema.ts'
import type { MessageFormats } from '../interfaces/message-formats.ts'
import type { MaelstromDefinition, Members, StartStep, SystemDefinition } from './definition.ts'
import {
  commandFields,
  generalFields,
  maelstromFields,
  nodeFields,
  programFields,
  regularExpression,
  runFields,
  stopFields,
} from './fields.ts'

/** Makes the compiler check that a schema has exactly the fields of a type. The types of functions cannot be inferred. */
type FieldsOf<Type> = Record<keyof Type, v.GenericSchema>

const readyCheck = v.lazy((check) => {
  if (!isObject(check)) return v.function("a function, or an object such as { http: 'client', path: '/health' }")
  if ('http' in check) return object({ http: v.string(), path: v.string() })
  if ('say' in check) return object({ say: v.string(), send: v.string(), expect: regularExpression })
  return object({ port: v.string('the name of a port, or the field http or say instead') })
})

/** A node of several processes has one check for each. */
const ready = v.lazy((given) =>
  isObject(given) && Object.values(given).every((each) => typeof each !== 'string')
    ? record(v.optional(readyCheck))
    : readyCheck,
)

const step = object({
  once: v.optional(v.boolean()),
  run: described(
    'Performs the step, as run(client, node). It is repeated until it returns without an exception. Its result appears in node.steps.',
    v.function(),
  ),
} satisfies FieldsOf<StartStep<unknown>>)

const members = object({
  list: described('In TypeScript, it returns [{ id, node, isLearner }].', v.function()),
  add: v.optional(v.function()),
  remove: v.function(),
  promote: v.optional(v.function()),
} satisfies FieldsOf<Members<unknown>>)

export const protoFiles = v.union(
  [v.string(), v.pipe(v.array(v.string()), v.minLength(1, 'at least one path'))],
  'the path of a .proto file, or a list of them',
)

const httpPath = v.pipe(v.string(), v.startsWith('/', 'a path that begins with /'))
export const streamPaths = v.union([httpPath, v.array(httpPath)], 'a path that begins with /, or a list of them')

const messages = object({
  proto: v.optional(protoFiles),
  decode: v.optional(v.function()),
  streams: v.optional(streamPaths),
} satisfies FieldsOf<MessageFormats>)

const aFault = 'a fault created with defineFault'

/** The fields that do not depend on who starts the nodes. */
const clientFields = {
  ...generalFields,
  isolation: v.optional(v.function()),
  connect: described(
    'Opens a client of one node. leads and applied share a client and may overlap, so it must match responses to requests.',
    v.function(),
  ),
  operations: v.pipe(
    record(v.optional(v.function())),
    v.check((operations) => Object.values(operations).some(Boolean), 'at least one operation'),
  ),
  workloads: v.optional(v.array(v.unknown())),
  faults: v.optional(
    v.array(v.looseObject({ name: v.string(), resolve: v.function(aFault) }, aFault), 'a list of faults'),
  ),
  scenarios: v.optional(v.array(v.unknown(), 'a list of scenarios or paths')),
  close: described('Closes a client. It must work during a request.', v.nullish(v.function())),
  prepare: described(
    'Runs once before the first operation, also for a running cluster. Otherwise prefer steps.',
    v.nullish(v.function()),
  ),
  servesClients: v.optional(v.function()),
  leads: described('A function may return { term } for true.', v.optional(v.function())),
  group: v.optional(v.function()),
  applied: v.optional(v.function()),
  version: v.nullish(
    v.lazy((given) =>
      typeof given === 'function'
        ? v.function()
        : v.array(v.union([v.string(), v.number()], 'a word'), "a command such as ['etcd', '--version']"),
    ),
  ),
  ...runFields,
}

/** The second version of a system. */
export function upgradeField<Start extends v.GenericSchema, Version extends v.GenericSchema>(
  start: Start,
  version: Version,
) {
  return v.pipe(
    object({
      start: described('The command that runs an upgraded node.', v.optional(start)),
      options: described('New values of options. The files that use them are rewritten.', v.optional(record(scalar))),
      version: described('A command that prints the second version.', v.optional(version)),
    }),
    v.check((given) => 'start' in given || 'options' in given, 'an object with start or options'),
  )
}

export const systemSchema = object({
  start: v.function(),
  ...programFields,
  ...nodeFields,
  hostname: v.optional(v.function()),
  files: v.nullish(v.function()),
  ready: v.optional(ready),
  steps: v.optional(record(step)),
  members: v.optional(members),
  moveLeader: v.optional(v.function()),
  messages: v.optional(messages),
  ...stopFields,
  upgrade: v.optional(upgradeField(v.function(), clientFields.version)),
  ...clientFields,
} satisfies FieldsOf<SystemDefinition>)

export const maelstromSchema = object({
  ...maelstromFields,
  start: v.function(),
  ...programFields,
  ...generalFields,
  isolation: v.optional(v.function()),
} satisfies FieldsOf<MaelstromDefinition>)

/** The addresses of the nodes of a running cluster. */
export function addresses(pattern: RegExp) {
  const expected = 'a host and a port: 10.0.0.1:2379'
  return v.pipe(
    record(v.pipe(v.string(expected), v.regex(pattern, expected))),
    v.minEntries(1, "names and addresses: { a: '10.0.0.1:2379' }"),
  )
}

export const clusterSchema = object({
  nodes: addresses(/^[^\s/@{]+:\d+$/),
  directory: described("The working directory of the commands. Default: the definition's.", v.optional(v.string())),
  ...commandFields,
  ...clientFields,
})
