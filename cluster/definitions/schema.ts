/** The schemas of definitions in TypeScript or JavaScript. `definition.ts` has their types, and explains each field. */
import * as v from 'valibot'
import { described, isObject, object, oneOf, record, scalar, wholeAbove0 } from '../base/schema.ts'
import type { OptionSpec, RunSettings, Variations } from '../base/settings.ts'
import { type AuditSettings, fieldRoles, messageKinds, messageRules } from '../interfaces/audit-settings.ts'
import type { MessageFormats } from '../interfaces/message-formats.ts'
import { payloadKinds, smallSampleBytes } from '../interfaces/payloads.ts'
import { stopSignals } from '../machine/processes/process-tree.ts'
import type { LogEventName, MaelstromDefinition, Members, StartStep, SystemDefinition } from './definition.ts'

/** Makes the compiler check that a schema has exactly the fields of a type. */
type FieldsOf<Type> = Record<keyof Type, v.GenericSchema>

export const names = v.array(v.string(), 'a list of names')

const aPort = 'a port, because the first one has a number'
const portNumber = (expected: string) =>
  v.pipe(v.number(expected), v.integer(expected), v.minValue(1, expected), v.maxValue(65_535, expected))
const aPortList = 'one port for each of 1 to 9 nodes'
const portList = v.pipe(v.array(portNumber('a port')), v.minLength(1, aPortList), v.maxLength(9, aPortList))
const numberedPorts = record(v.union([portNumber(aPort), portList], aPort))
const chosenPorts = v.pipe(
  record(oneOf(['clients', 'peers', 'both'])),
  v.check(
    (uses) => Object.values(uses).some((use) => use !== 'peers'),
    "a port for clients: one that is 'clients' or 'both'",
  ),
)

export const anyPorts = v.union([numberedPorts, chosenPorts], 'an object such as { http: both } or { client: 2379 }')

export const ports = v.lazy((given) => {
  if (!isObject(given)) return anyPorts
  const [first] = Object.values(given)
  return typeof first === 'number' || Array.isArray(first) ? numberedPorts : chosenPorts
})

function choices<Item extends v.GenericSchema>(item: Item) {
  return v.pipe(v.array(item, 'a list of values'), v.minLength(1, 'at least one value'))
}

const seconds = v.pipe(v.number('seconds above 0'), v.gtValue(0, 'seconds above 0'), v.finite('seconds above 0'))

/** The planner checks the names and ranges of the values. */
export const vary = object({
  nodes: described('Numbers of nodes.', v.optional(choices(wholeAbove0))),
  workloads: described('Names of workloads.', v.optional(choices(v.string()))),
  timeLimitS: described('Durations of a run, in seconds.', v.optional(choices(seconds))),
  options: described('Values for each option of the system.', v.optional(record(choices(scalar)))),
  workloadOptions: described('Values for each option of the workload.', v.optional(record(choices(scalar)))),
  faults: described('Each run uses some of these faults, given as NAME or NAME:TARGET.', v.optional(names)),
  exclude: described(
    'Workloads and faults that no run has, and scenarios that the suite leaves out, each with the reason.',
    v.optional(record(v.string('a reason'))),
  ),
} satisfies FieldsOf<Variations>)

export const option = object({
  summary: described('One line for faultline list.', v.optional(v.string())),
  default: described('The default, which also sets the type.', scalar),
  min: described('The lowest value. Default: 0.', v.optional(v.number())),
  max: described('The highest value. Default: one billion.', v.optional(v.number())),
  whole: described('false allows fractions.', v.optional(v.boolean())),
} satisfies FieldsOf<OptionSpec>)

const defaults = object({
  workload: described('The default of --workload.', v.optional(v.string())),
  faults: v.optional(names),
  nodes: described('The default of --nodes.', v.optional(v.number())),
  options: described('The defaults of --set.', v.optional(record(v.unknown()))),
  workloadOptions: v.optional(record(v.unknown())),
  timeLimitS: v.optional(v.number()),
  faultLengthMs: v.optional(v.number()),
  calmMs: v.optional(v.number()),
  opTimeoutMs: v.optional(v.number()),
  recoveryMs: v.optional(v.number()),
  prefersLeader: v.optional(v.boolean()),
} satisfies FieldsOf<RunSettings>)

const regularExpression = v.instance(RegExp, 'a regular expression')
const logEventNames: readonly LogEventName[] = [
  'leader-elected',
  'leader-deposed',
  'snapshot-taken',
  'snapshot-installed',
]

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

export const recording = v.union([v.boolean(), v.literal('on-demand')], 'true, false or on-demand')

const messages = object({
  proto: v.optional(protoFiles),
  decode: v.optional(v.function()),
  streams: v.optional(streamPaths),
} satisfies FieldsOf<MessageFormats>)

const aFault = 'a fault created with defineFault'

const generalFields = {
  summary: v.nullish(v.string()),
  options: v.optional(record(option)),
  install: v.nullish(v.string()),
  vary: v.optional(vary),
  isolation: v.optional(v.function()),
  isolationLevels: described('All possible isolation levels, which check-system verifies.', v.optional(names)),
}

const aProtocol = "'raft', 'maelstrom', or no protocol"
export const raftProtocol = v.literal('raft', aProtocol)
export const maelstromProtocol = v.literal('maelstrom', aProtocol)

const errorParts = v.optional(
  v.array(v.pipe(v.string(), v.regex(/\S/, 'a part of an error message')), 'a list of parts of error messages'),
)

export const clientErrors = object({
  responded: described('Parts of the errors that a node sends. * stands for any characters.', errorParts),
  noResponse: described('Parts of the errors of a client that has got no response.', errorParts),
})

export const promises = object({
  progress: described(
    'The partitions under which a connected majority acknowledges writes. Default: clean-partitions with protocol: raft.',
    v.optional(
      v.union(
        [v.literal('clean-partitions'), v.literal('partial-partitions'), v.literal(false)],
        "'clean-partitions', 'partial-partitions' or false",
      ),
    ),
  ),
  catchesUpIdle: described(
    'All members apply every committed entry without any further request. Needs applied.',
    v.optional(v.boolean()),
  ),
  rejoinsEmpty: described(
    'A member that has lost all its data catches up again under its old name, also without any request. Needs applied.',
    v.optional(v.boolean()),
  ),
  exactlyOnce: described(
    'A write that is repeated with its ids takes effect only once. TypeScript allows only false.',
    v.optional(v.boolean()),
  ),
  syncsDirectories: described(
    'A node syncs a directory before it relies on a changed name in it.',
    v.optional(v.boolean()),
  ),
  stableLeader: described(
    'A leader stays while it reaches a majority, as with pre-votes. Needs the terms of the leaders. false also allows a simulated cluster without faults to change its leader.',
    v.optional(v.boolean()),
  ),
})

const keyAmong = (known: readonly string[]) =>
  v.pipe(
    v.string(),
    v.check((key) => known.includes(key), `one of ${known.join(', ')}`),
  )
const fieldExpected = 'the name of a field, a position in an array from 0, a list of these, or false'
const position = v.pipe(v.number(), v.integer(fieldExpected), v.minValue(0, fieldExpected))
const fieldNames = v.union(
  [v.string(), position, v.array(v.union([v.string(), position])), v.literal(false)],
  fieldExpected,
)
const mark = v.union([v.string(), v.number()])
const marks = v.union([v.string(), v.number(), v.array(mark)], 'a path, a value of the field type, or a list of these')
const auditSettings = object({
  fields: described(
    'The name of the field with each role, the end of its path, or its position in an array. false says that no field has the role.',
    v.optional(v.record(keyAmong(fieldRoles), fieldNames, 'an object such as { prevIndex: before.index }')),
  ),
  kinds: described(
    'The path, or the value of the field type, that marks each kind of message.',
    v.optional(v.record(keyAmong(messageKinds), marks, 'an object such as { pre-vote: /probe }')),
  ),
  skip: described(
    'The rules that the store does not promise.',
    v.optional(v.array(oneOf(messageRules), 'a list of rules')),
  ),
  durable: described(
    'false if the nodes keep their state only in memory. The audit then ends at the first kill. Default: true.',
    v.optional(v.boolean()),
  ),
} satisfies FieldsOf<AuditSettings>)
export const anyAudit = v.union(
  [v.literal(false), auditSettings],
  'false, or an object such as { fields: { term: epoch } }',
)
export const audit = v.lazy((given) => (isObject(given) ? auditSettings : anyAudit))

/** The fields that do not depend on who starts the nodes. */
const clientFields = {
  ...generalFields,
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
  retries: v.nullish(v.boolean()),
  clientErrors: v.optional(clientErrors),
  close: described('Closes a client. It must work during a request.', v.nullish(v.function())),
  prepare: described(
    'Runs once before the first operation, also for a running cluster. Otherwise prefer steps.',
    v.nullish(v.function()),
  ),
  servesClients: v.optional(v.function()),
  protocol: v.optional(raftProtocol),
  promises: v.optional(promises),
  audit: v.optional(audit),
  leads: described('A function may return { term } for true.', v.optional(v.function())),
  group: v.optional(v.function()),
  applied: v.optional(v.function()),
  defaults: v.optional(defaults),
  version: v.nullish(
    v.lazy((given) =>
      typeof given === 'function'
        ? v.function()
        : v.array(v.union([v.string(), v.number()], 'a word'), "a command such as ['etcd', '--version']"),
    ),
  ),
  startTimeoutMs: v.optional(v.number()),
  hosts: v.optional(v.boolean()),
  recordMessages: v.optional(recording),
  parallel: v.optional(v.boolean()),
}

export const build = described(
  "A line of shell that builds the store, in the definition's folder. It runs once for each command, before any node starts.",
  v.optional(
    v.pipe(
      v.string('a line of shell'),
      v.regex(/\S/, 'a line of shell'),
      v.check((line) => !line.includes('\0'), 'a line without a NUL character'),
    ),
  ),
)

export const projectFiles = described(
  'Files and folders of the project that nodes read from their working directory. Node.js programs always find .env.',
  v.optional(v.array(v.string(), 'a list of paths')),
)

export const allowOutside = described(
  'The paths in which nodes may also write, or variables that name them. Also the variables of .env or a script that may lead to another machine.',
  v.optional(v.array(v.string(), 'a list of names')),
)

export const payloadLimit = v.union(
  [
    v.literal('none'),
    object({
      without: described(
        'Kinds of payloads that runs leave out.',
        v.optional(v.array(oneOf(payloadKinds.filter((kind) => kind !== 'letters')), 'a list of kinds')),
      ),
      maxBytes: described(
        'The size of the largest value.',
        v.optional(v.pipe(wholeAbove0, v.minValue(smallSampleBytes, `at least ${smallSampleBytes}`))),
      ),
    }),
  ],
  'none, or an object such as { without: [unicode], maxBytes: 1000 }',
)

export const stopFields = {
  stopSignal: described('The signal that asks a node to shut down. Default: SIGTERM.', v.optional(oneOf(stopSignals))),
  stopTimeoutMs: described(
    'Milliseconds to wait after that signal before the node is killed. Default: 10000.',
    v.optional(v.pipe(wholeAbove0, v.maxValue(3_600_000, 'at most 3600000'))),
  ),
  workBudget: described(
    'Multiplies the messages, callbacks and memory that a simulated run allows before it stops a node. Default: 1.',
    v.optional(v.pipe(v.number('a number above 0'), v.gtValue(0, 'a number above 0'))),
  ),
  expectedCrashes: described(
    'Parts of the names or errors of crashes that are no failures. The node is started again.',
    v.optional(v.array(v.pipe(v.string(), v.regex(/\S/, 'a part of the name or error of a crash')))),
  ),
  payloads: described('The strings that runs must not write in place of numbers.', v.optional(payloadLimit)),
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
  build,
  start: v.function(),
  ports,
  nodes: v.optional(wholeAbove0),
  minNodes: described('The fewest nodes that work. Default: 1.', v.optional(v.number())),
  hostname: v.optional(v.function()),
  files: v.nullish(v.function()),
  ready: v.optional(ready),
  startsInOrder: v.nullish(v.boolean()),
  logEvents: v.nullish(v.pipe(record(v.unknown()), v.record(oneOf(logEventNames), regularExpression))),
  steps: v.optional(record(step)),
  members: v.optional(members),
  moveLeader: v.optional(v.function()),
  messages: v.optional(messages),
  projectFiles,
  allowOutside,
  ...stopFields,
  upgrade: v.optional(upgradeField(v.function(), clientFields.version)),
  needs: described('The programs to look for before a run.', v.nullish(names)),
  packages: described('The npm packages to look for before a run.', v.optional(names)),
  ...clientFields,
} satisfies FieldsOf<SystemDefinition>)

export const maelstromSchema = object({
  protocol: maelstromProtocol,
  build,
  start: v.function(),
  nodes: v.optional(wholeAbove0),
  workload: described('It is the one that the program serves. Default: register.', v.optional(v.string())),
  directory: described("The working directory of the nodes. Default: the definition's.", v.optional(v.string())),
  amnesia: described('false if the nodes keep their data in dir, and may be killed.', v.optional(v.boolean())),
  allowOutside,
  ...generalFields,
} satisfies FieldsOf<MaelstromDefinition>)

/** The addresses of the nodes of a running cluster. */
export function addresses(pattern: RegExp) {
  const expected = 'a host and a port: 10.0.0.1:2379'
  return v.pipe(
    record(v.pipe(v.string(expected), v.regex(pattern, expected))),
    v.minEntries(1, "names and addresses: { a: '10.0.0.1:2379' }"),
  )
}

function command(description: string) {
  return described(description, v.optional(v.string()))
}

export const commandFields = {
  kill: command('A command that kills the node {id} at {host}.'),
  restart: command('A command that starts the killed node again.'),
  pause: command('A command that pauses the node.'),
  resume: command('A command that resumes the paused node.'),
  cut: command('A command that drops the packets from {other.host} to the node.'),
  heal: command('A command that undoes cut.'),
  logs: command('A command that prints the log of the node since {start}.'),
}

export const clusterSchema = object({
  nodes: addresses(/^[^\s/@{]+:\d+$/),
  directory: described("The working directory of the commands. Default: the definition's.", v.optional(v.string())),
  ...commandFields,
  ...clientFields,
})
