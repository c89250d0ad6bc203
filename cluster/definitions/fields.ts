/**
 * The fields of a definition that hold only data: their schemas, and the types that follow from them. Editors show the
 * comment of a field, and the manual and the JSON Schema show its description.
 */
import * as v from 'valibot'
import {
  described,
  type Fields,
  isObject,
  list,
  names,
  object,
  oneOf,
  record,
  type Schema,
  wholeAbove0,
} from '../base/schema.ts'
import { optionSchema, runSettingsSchema, variationsSchema } from '../base/settings.ts'
import { type AuditSettings, fieldRoles, messageKinds, messageRules } from '../interfaces/audit-settings.ts'
import { payloadLimit } from '../interfaces/payloads.ts'
import { promisesSchema } from '../interfaces/system-kind.ts'
import { stopSignals } from '../machine/processes/process-tree.ts'

export interface SystemSettings
  extends Fields<typeof generalFields>,
    Fields<typeof programFields>,
    Fields<typeof nodeFields>,
    Fields<typeof stopFields>,
    Fields<typeof runFields> {}

export interface MaelstromSettings
  extends Fields<typeof generalFields>,
    Fields<typeof programFields>,
    Fields<typeof maelstromFields> {}

/**
 * Commands, which run without a shell. `{id}`, `{host}` and `{address}` stand for those of a node, and `{other.host}` for
 * that of another one. `{options.NAME}` is an option, and `{env.NAME}` an environment variable.
 */
export interface ClusterCommands extends Fields<typeof commandFields> {}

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

type Ports = Readonly<Record<string, number | readonly number[] | 'clients' | 'peers' | 'both'>>

export const ports: Schema<Ports> = v.lazy((given) => {
  if (!isObject(given)) return anyPorts
  const [first] = Object.values(given)
  return typeof first === 'number' || Array.isArray(first) ? numberedPorts : chosenPorts
})

const logEventNames = ['leader-elected', 'leader-deposed', 'snapshot-taken', 'snapshot-installed'] as const
export type LogEventName = (typeof logEventNames)[number]

export const regularExpression: Schema<RegExp> = v.instance(RegExp, 'a regular expression')
const logEvents: Schema<Readonly<Partial<Record<LogEventName, RegExp>>>> = v.pipe(
  record(v.unknown()),
  v.record(v.picklist(logEventNames, `one of ${logEventNames.join(', ')}`), regularExpression),
)

export const recording = v.union([v.boolean(), v.literal('on-demand')], 'true, false or on-demand')

const aProtocol = "'raft', 'maelstrom', or no protocol"
export const raftProtocol = v.literal('raft', aProtocol)
export const maelstromProtocol = v.literal('maelstrom', aProtocol)

const errorParts = v.optional(
  list(v.pipe(v.string(), v.regex(/\S/, 'a part of an error message')), 'a list of parts of error messages'),
)

const clientErrorFields = {
  /** The node has sent this error, so it is alive. */
  responded: described('Parts of the errors that a node sends. * stands for any characters.', errorParts),
  /** The client has got no response. */
  noResponse: described('Parts of the errors of a client that has got no response.', errorParts),
}

/** Each entry is a part of an error message, in which `*` stands for any characters. `responded` is tried first. */
export interface ClientErrors extends Fields<typeof clientErrorFields, null> {}
export const clientErrors: Schema<ClientErrors> = object(clientErrorFields)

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
} satisfies Record<keyof AuditSettings, v.GenericSchema>)
export const anyAudit = v.union(
  [v.literal(false), auditSettings],
  'false, or an object such as { fields: { term: epoch } }',
)
export const audit: Schema<AuditSettings | false> = v.lazy((given) => (isObject(given) ? auditSettings : anyAudit))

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
  v.optional(list(v.string(), 'a list of paths')),
)

export const allowOutside = described(
  'The paths in which nodes may also write, or variables that name them. Also the variables of .env or a script that may lead to another machine.',
  v.optional(list(v.string(), 'a list of names')),
)

export const generalFields = {
  /** One line for `faultline list` and reports. */
  summary: v.nullish(v.string()),
  /** The options that `--set NAME=VALUE` changes. */
  options: v.optional(record(optionSchema)),
  /** How to install the program; shown if a command is missing. */
  install: v.nullish(v.string()),
  /** Values that campaigns try, such as small limits that make rare code run: `{ options: { snapshots: [10, 1000] } }`. */
  vary: v.optional(variationsSchema),
  /** The levels that `isolation` returns for any options, so that `check-system` can verify all their names. */
  isolationLevels: described('All possible isolation levels, which check-system verifies.', v.optional(names)),
}

/** The fields of any program that the tester starts. */
export const programFields = {
  /** A line of shell that builds the store, in the definition's folder. It runs once for each command or library call. */
  build,
  /** Number of nodes. Default: 3, or as many as the lists in `ports` have numbers. */
  nodes: v.optional(wholeAbove0),
  /** The paths in which nodes may also write, or variables that name them. Also the variables of `.env` or a script that may lead to another machine. */
  allowOutside,
}

export const nodeFields = {
  /**
   * The ports of each node by name, as numbers: `{ client: 2379, peer: 2380 }`. The first one is for clients. Faults can
   * cut the connections between such nodes only in namespaces of Linux.
   *
   * If the nodes find each other at fixed ports on localhost, list the number of each node: `{ http: [8001, 8002, 8003] }`.
   * That needs namespaces. Clients then get other numbers in `port`, `listen` and `address`, which lead to these.
   *
   * Without numbers, the tester chooses them. Then a port says whether clients or other nodes (`peers`) connect to it.
   * Other nodes must use the address `shown`: where namespaces are not allowed, faults cut only connections through it.
   */
  ports,
  /** The fewest nodes with which the system works. Default: 1. */
  minNodes: described('The fewest nodes that work. Default: 1.', v.optional(v.number())),
  /** Whether each node starts only when the one before it is ready, for systems whose first node founds the cluster. */
  startsInOrder: v.nullish(v.boolean()),
  /**
   * Lines of the nodes' logs that name events. Faults can wait for these events, and the report shows them. A group
   * named `term` or `index` gives the number: `/became leader at term (?<term>\d+)/`.
   */
  logEvents: v.nullish(logEvents),
  /** Files and folders of the project that nodes read from their working directory. Node.js programs always find `.env`. */
  projectFiles,
  /** Commands on `PATH`, or absolute paths, that must be installed although `start` does not begin with them. */
  needs: described('The programs to look for before a run.', v.nullish(names)),
  /** Packages of npm that `connect` imports and that users may have to install. */
  packages: described('The npm packages to look for before a run.', v.optional(names)),
}

export const stopFields = {
  /** The signal by which `restart` and `upgrade` ask a node to shut down. Default: SIGTERM. */
  stopSignal: described('The signal that asks a node to shut down. Default: SIGTERM.', v.optional(oneOf(stopSignals))),
  /** Time after that signal at which the node is killed. Default: 10 s. */
  stopTimeoutMs: described(
    'Milliseconds to wait after that signal before the node is killed. Default: 10000.',
    v.optional(v.pipe(wholeAbove0, v.maxValue(3_600_000, 'at most 3600000'))),
  ),
  /** Multiplies the messages, callbacks and memory that a simulated run allows before it stops a node. Default: 1. */
  workBudget: described(
    'Multiplies the messages, callbacks and memory that a simulated run allows before it stops a node. Default: 1.',
    v.optional(v.pipe(v.number('a number above 0'), v.gtValue(0, 'a number above 0'))),
  ),
  /**
   * Parts of the names or errors of crashes that are no failures. Reports count them, and the node is started again after
   * one second. Default: none.
   */
  expectedCrashes: described(
    'Parts of the names or errors of crashes that are no failures. The node is started again.',
    v.optional(list(v.pipe(v.string(), v.regex(/\S/, 'a part of the name or error of a crash')))),
  ),
  /** The strings that runs must not write in place of numbers. Default: only those that the store refuses. */
  payloads: described('The strings that runs must not write in place of numbers.', v.optional(payloadLimit)),
}

/** The fields that do not depend on who starts the nodes. */
export const runFields = {
  /**
   * The client may repeat a request by itself, because its retries are under test too. Default: false, and such a client
   * is refused. If true, a refused connection leaves an operation indeterminate.
   */
  retries: v.nullish(v.boolean()),
  /** Says which errors of a library, command or client program come from a node. A run has a note if it needs this. */
  clientErrors: v.optional(clientErrors),
  /**
   * `raft` promises the rules of Raft. Each run checks them on the messages between the nodes, and on the terms from
   * `leads` or `logEvents`. `leads` must read the role and the term at the same moment.
   */
  protocol: v.optional(raftProtocol),
  /** What the system promises while faults last. */
  promises: v.optional(promisesSchema),
  /** Corrects how `protocol: raft` reads the messages. `false` leaves them out. Default: their fields are guessed. */
  audit: v.optional(audit),
  /** Default settings of its runs: workload, faults, time. */
  defaults: v.optional(runSettingsSchema),
  /** Time within which all nodes must be ready or, if they start in order, each of them. Default: 30 s, or twice `defaults.recoveryMs`. */
  startTimeoutMs: v.optional(v.number()),
  /**
   * Whether each node may be its own host, in namespaces. Default: true. Write false if the nodes need a server that
   * they cannot reach from there: one on another machine or, if the ports have numbers, on this one.
   */
  hosts: v.optional(v.boolean()),
  /**
   * Whether the messages between real processes are recorded. Default: with `protocol: raft` or `messages`, and in runs
   * whose proxies carry them anyway. `on-demand`: only in runs that are audited or hold messages.
   */
  recordMessages: v.optional(recording),
  /**
   * Whether several clusters may run at once without `--jobs`. Write true if the nodes keep all their state in memory or
   * in their own directories, and use no other server. Default: false.
   */
  parallel: v.optional(v.boolean()),
}

export const maelstromFields = {
  protocol: maelstromProtocol,
  /** The workload that the program serves, by its name in faultline. Default: `register`, Maelstrom's `lin-kv`. */
  workload: described('It is the one that the program serves. Default: register.', v.optional(v.string())),
  /** The working directory of all nodes. Default: that of the definition's file, otherwise the current one. */
  directory: described("The working directory of the nodes. Default: the definition's.", v.optional(v.string())),
  /**
   * Whether a node forgets everything when it is killed. Such nodes are never killed. Default: true, because Maelstrom
   * itself never restarts a node, so most programs written for it keep nothing on disk.
   */
  amnesia: described('false if the nodes keep their data in dir, and may be killed.', v.optional(v.boolean())),
}

function command(description: string) {
  return described(description, v.optional(v.string()))
}

export const commandFields = {
  kill: command('A command that kills the node {id} at {host}.'),
  restart: command('A command that starts the killed node again.'),
  pause: command('A command that pauses the node.'),
  resume: command('A command that resumes the paused node.'),
  /** Cuts what `other` sends to the node. */
  cut: command('A command that drops the packets from {other.host} to the node.'),
  heal: command('A command that undoes cut.'),
  /** Prints the log of a node since `{start}`. */
  logs: command('A command that prints the log of the node since {start}.'),
}
