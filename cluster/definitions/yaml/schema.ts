/**
 * The schemas of definitions in YAML or JSON. `docs/definition.schema.json` is generated from them, so editors show
 * these descriptions. A field without a value is `null` in YAML, which the fields with `nullish` accept.
 */
import * as v from 'valibot'
import { described, names, object, record, scalar, wholeAbove0 } from '../../base/schema.ts'
import { variationsSchema } from '../../base/settings.ts'
import { promisesSchema } from '../../interfaces/system-kind.ts'
import { condition, conditions } from '../clients/conditions.ts'
import { grpcStatuses } from '../clients/grpc-statuses.ts'
import type { LogEventName } from '../definition.ts'
import {
  allowOutside,
  audit,
  build,
  clientErrors,
  commandFields,
  maelstromProtocol,
  ports,
  projectFiles,
  raftProtocol,
  recording,
  stopFields,
} from '../fields.ts'
import { addresses, protoFiles, streamPaths, upgradeField } from '../schema.ts'
import { faultsField } from './faults.ts'
import { lists } from './lists.ts'

export type ReadyFields = v.InferOutput<typeof ready>
export type Sender = v.InferOutput<typeof sender>
export type OperationFields = v.InferOutput<typeof operation>
export type FailureFields = v.InferOutput<typeof failures> | null | undefined
export type MembersFields = v.InferOutput<typeof members>
export type SystemFields = v.InferOutput<typeof systemFile>
export type ClusterFields = v.InferOutput<typeof clusterFile>
export type MaelstromFields = v.InferOutput<typeof maelstromFile>
/** The client fields, which systems that the tester starts share with clusters that already run. */
export type ClientFields = SystemFields | ClusterFields

function text(description: string) {
  return described(description, v.optional(v.string()))
}

/** A combination of fields. `NAME?` may be left out. */
type Form<Name extends string> = readonly (Name | `${Name}?`)[]

/** An object that has exactly one of these combinations of fields. The fields in no combination are optional. */
function combined<Entries extends v.ObjectEntries>(entries: Entries, forms: readonly Form<keyof Entries & string>[]) {
  const plain = (name: string): string => name.replace('?', '')
  const optional = Object.keys(entries).filter((name) => !forms.flat().map(plain).includes(name))
  const anyOf = forms.map((form) => ({
    required: form.filter((name) => !name.endsWith('?')),
    propertyNames: { enum: [...form.map(plain), ...optional] },
  }))
  const fits = (value: object): boolean =>
    anyOf.some(
      ({ propertyNames, required }) =>
        required.every((name) => name in value) &&
        Object.keys(value).every((name) => propertyNames.enum.includes(name)),
    )
  const expected = `one of ${forms
    .filter(({ length }) => length > 0)
    .map((form) => `{ ${form.join(', ')} }`)
    .join(', ')}`
  return v.pipe(
    object(entries),
    v.check((value) => fits(value), expected),
    v.metadata({ anyOf }),
  )
}

function conditional(description: string) {
  return described(description, v.optional(conditions))
}

export const failures = v.union(
  [
    condition,
    v.array(
      v.union(
        [v.number(), v.picklist(grpcStatuses.slice(1)), condition],
        'a number, a gRPC status such as FAILED_PRECONDITION, or a condition such as { error: not_leader }',
      ),
    ),
  ],
  'a list of statuses and conditions, or one condition',
)

const senderFields = {
  request: text('The method and path of an HTTP request to the node: GET /kv/{key}.'),
  grpc: text('The service and method of a gRPC request to the node: Kv/Get. It needs proto.'),
  body: described(
    "The body of the request, sent as JSON or as the message of gRPC: { value: '{value}' }. A placeholder alone keeps its type.",
    v.optional(v.unknown()),
  ),
  text: text('The body of the request, sent as plain text: SET {key} {value}.'),
  headers: described(
    "More headers or gRPC metadata of this request: { Idempotency-Key: '{requestId}' }.",
    v.optional(record(scalar)),
  ),
  line: described(
    "A line to send on a new TCP connection instead of a request. The response is one line. An object is sent as JSON: { op: get, key: '{key}' }.",
    v.optional(v.union([v.string(), v.array(v.unknown()), record(v.unknown())], 'a string, a list or an object')),
  ),
  port: text('The name of the port that gets the request or line. Operations always go to the first one for clients.'),
  command: text(
    'A command to run instead of a request. It runs without a shell, and its output is the response. It can name files next to this one.',
  ),
  value: text(
    'The path to the result in the response, with filters: item.content|unjson. Default: the whole response.',
  ),
  ok: conditional(
    'The condition for a success: { success: true }. Default: a status from 200 to 299, OK for gRPC, the exit code 0, or any line.',
  ),
}
const senderForms: Form<keyof typeof senderFields>[] = [
  ['request', 'body?', 'headers?', 'port?'],
  ['request', 'text', 'headers?', 'port?'],
  ['grpc', 'body?', 'headers?', 'port?'],
  ['line', 'port?'],
  ['command'],
]

export const sender = combined(senderFields, senderForms)

const operation = combined(
  {
    ...senderFields,
    surelyFailed: described('Replaces the surelyFailed of the definition for this operation.', v.optional(failures)),
    absent: conditional(
      "The condition for an absent key: { value: '' }. Default: no value, null, no output, the status 404 for GET, or NOT_FOUND for a read with gRPC.",
    ),
    mismatch: conditional(
      'For cas: the condition that the key did not hold {from}, as in { error: mismatch }. Needs ok or value.',
    ),
    fromAbsent: described(
      'For cas: false if the system cannot expect an absent key, for which {from} is null. Or the request for that case.',
      v.optional(v.union([v.boolean(), sender], 'true, false, or a request')),
    ),
    version: text(
      'For read: the path to the version of the key, or $headers.NAME. A cas with {version} reads it before its request.',
    ),
    stream: described(
      'Whether each line or gRPC message of the response is one batch of a stream. Lines without value are skipped. Excludes conditions, text, headers and line. Default: false.',
      v.optional(v.boolean()),
    ),
  },
  [...senderForms, []], // Beside `client`, an operation has no request.
)

const step = combined(
  {
    ...senderFields,
    once: described(
      'Whether only one node performs it, when the cluster is new. Default: each node does, after each of its starts.',
      v.optional(v.boolean()),
    ),
  },
  senderForms,
)

const leads = combined(
  {
    ...senderFields,
    when: conditional('The condition that the node is the leader, instead of value: { role: LEADER }.'),
    term: text("The path to the node's term in the same response, for protocol: raft."),
  },
  senderForms,
)

const memberList = combined(
  {
    ...senderFields,
    node: text("The path to the name or an address of a member's node, within its entry. Default: the whole entry."),
    id: text('The path to the id of a member, within its entry. Default: the same as node.'),
    isLearner: text('The path to a value that is true while a member does not vote, within its entry: Voter|not.'),
  },
  senderForms,
)

const members = object({
  list: described('Asks a node for the committed members. value is the path to their list.', memberList),
  beforeList: described(
    'A linearizable read that must succeed on that node first, if its list could be stale otherwise. Use a write if it could be uncommitted.',
    v.optional(sender),
  ),
  add: described(
    'Asks a node to add the node {other.id}, which has the address {other.shown.NAME}, and starts once it is listed. Default: a node joins by itself.',
    v.optional(sender),
  ),
  remove: described('Asks a node to remove the member with the id {member}, whose node is {other.id}.', sender),
  promote: described(
    'Asks a node to make the learner with the id {member} a voter, if the system does not. Needs list.isLearner.',
    v.optional(sender),
  ),
  start: text('The command that runs a node that joins. {members.id} lists the members. Default: start.'),
  files: described(
    'The files of a node that joins. They replace those in files that have the same names.',
    v.nullish(record(v.string())),
  ),
})

const ready = combined(
  {
    http: text('The name of a port at which a GET request for path must succeed.'),
    https: text('The same as http, with TLS.'),
    path: text('The path of that request: /health.'),
    ok: conditional(
      'The condition that its response must match: { state: running }. Default: a status from 200 to 299.',
    ),
    port: text('The name of a port that must accept connections.'),
    say: text('The name of a port that must respond to send with expect.'),
    send: text('The string to send to that port.'),
    expect: text('A regular expression that the response must match.'),
  },
  [['http', 'path', 'ok?'], ['https', 'path', 'ok?'], ['port'], ['say', 'send', 'expect']],
)

const logEvents = object({
  'leader-elected': text('The node became leader. A group named term gives the term.'),
  'leader-deposed': text('The node stepped down as leader.'),
  'snapshot-taken': text('The node took a snapshot. A group named index gives its index.'),
  'snapshot-installed': text('The node received a snapshot from another node.'),
} satisfies Record<LogEventName, v.GenericSchema>)

const messages = object({
  proto: described(
    'The .proto files of the gRPC services between the nodes, relative to this file. Default: proto.',
    v.optional(protoFiles),
  ),
  decode: text('A JavaScript or TypeScript file whose default export decodes another format, relative to this file.'),
  streams: described(
    'The starts of the HTTP paths whose bodies may never end. decode reads them as it reads TCP.',
    v.optional(streamPaths),
  ),
})

const isolation = v.union(
  [
    v.string(),
    object({
      option: described('The option on which the level depends.', v.string()),
      levels: described('The level for each value of that option.', v.nullish(record(v.string()))),
    }),
  ],
  'a level, or an object with option and levels',
)

const namedOperations = v.pipe(record(v.nullable(operation)), v.minEntries(1, 'at least one operation'))

const operations = v.union(
  [
    v.pipe(v.array(v.union([v.string(), namedOperations], 'a name')), v.minLength(1, 'at least one operation')),
    namedOperations,
  ],
  'a request or command for each operation or, with client, a list of names',
)

function milliseconds(description: string) {
  const aWeekMs = 604_800_000
  return described(description, v.optional(v.pipe(wholeAbove0, v.maxValue(aWeekMs, `at most ${aWeekMs}`))))
}

const defaults = object({
  faults: described('The faults of a run, as NAME or NAME:TARGET (--faults).', v.optional(names)),
  workloadOptions: described('Values for options of the workload (--with).', v.optional(record(scalar))),
  timeLimitS: described(
    'The duration of a run, in seconds (--time).',
    v.optional(v.pipe(wholeAbove0, v.maxValue(604_800, 'at most 604800'))),
  ),
  faultLengthMs: milliseconds('The duration of each fault (--fault-length).'),
  calmMs: milliseconds('The time without faults after each one (--calm).'),
  opTimeoutMs: milliseconds('The timeout of each operation (--op-timeout).'),
  recoveryMs: milliseconds('The time that the system may take to recover after the last fault (--recovery).'),
  prefersLeader: described(
    'Whether clients send most requests to the leader instead of a node that has refused their last one (--prefer-leader).',
    v.optional(v.boolean()),
  ),
})

const generalFields = {
  summary: text('One line about the system, for reports.'),
  options: described(
    'The default of each option. --set NAME=VALUE changes it, and {options.NAME} is its value.',
    v.nullish(record(scalar)),
  ),
  workload: text('The default workload.'),
  isolation: described(
    'The isolation level that the system promises. Default: strict serializability.',
    v.optional(isolation),
  ),
  vary: described(
    'The values that campaigns try. Each run picks one value from each list.',
    v.optional(variationsSchema),
  ),
  install: text('How to install the program. It is shown if a command is missing.'),
  $schema: text('The path to this JSON Schema, for editors.'),
}

const clientFields = {
  operations: described(
    'The request or command of each operation, with {key} and {value}. With client: their names, with settings such as fromAbsent.',
    operations,
  ),
  proto: described(
    'The .proto files of the gRPC requests, relative to this file. Default: messages.proto.',
    v.optional(protoFiles),
  ),
  client: text(
    'A program that executes the operations. It gets the address of a node, and exchanges JSON lines on standard input and output.',
  ),
  workloads: described(
    'The files of your own workloads, relative to this one. --workload finds them by name. The first is the default.',
    v.optional(v.array(v.string(), 'a list of paths')),
  ),
  faults: faultsField,
  scenarios: described(
    'The files of your own scenarios, relative to this one. Each is a test of the suite, and --scenario finds it by name.',
    v.optional(v.array(v.string(), 'a list of paths')),
  ),
  defaults: described('The default settings of runs. check-system recommends them.', v.optional(defaults)),
  surelyFailed: described(
    'The HTTP or gRPC statuses, exit codes and conditions that prove that an operation had no effect: [409, { error: not_leader }].',
    v.nullish(failures),
  ),
  follow: described(
    "true follows HTTP redirects to other nodes. With a condition, an operation that surely failed also goes to the node for which it holds: { leader: '{id}' }.",
    v.optional(v.union([v.boolean(), ...conditions.options], "true, false, or a condition such as { leader: '{id}' }")),
  ),
  retries: described('Whether the client may retry requests. Default: false.', v.nullish(v.boolean())),
  clientErrors: described(
    "Which errors of a command or client program come from a node: { responded: ['not the leader'], noResponse: ['EOF'] }.",
    v.optional(clientErrors),
  ),
  servesClients: described('The nodes that serve clients. Default: all.', v.optional(names)),
  protocol: described(
    'raft checks the rules of Raft on the messages between the nodes, and on the terms from leads.term or logEvents.',
    v.optional(raftProtocol),
  ),
  promises: described('What the system promises while faults last.', v.optional(promisesSchema)),
  audit: described(
    'Corrects how protocol: raft reads the messages. false leaves them out, unless a run has --audit.',
    v.optional(audit),
  ),
  leads: described('Asks a node whether it is the leader, so that faults can target the leader.', v.optional(leads)),
  group: described(
    'Asks a node for its shard, if each shard has its own leader. Leaders and applied are compared within each shard.',
    v.optional(sender),
  ),
  applied: described(
    'Asks a node how many changes it has applied, such as an index in its log. After the faults, all nodes must catch up.',
    v.optional(sender),
  ),
  url: text("The scheme and user of requests: 'https://USER:PASSWORD@{address}'. Default: 'http://{address}'."),
  ca: text('A file with the certificates that clients trust, in PEM format, relative to this one.'),
  servername: text('The name that the certificate of a node must have.'),
  headers: described(
    "The headers of each request: { Authorization: 'Bearer {env.TOKEN}' }.",
    v.nullish(record(scalar)),
  ),
  version: text('A command that prints the version of the program, for reports.'),
}

const startFields = {
  build,
  start: described(
    'The command that runs one node. It runs without a shell, and must stay in the foreground. `go run PACKAGE` is built once.',
    v.string(),
  ),
  nodes: described(
    'The number of nodes. Default: 3. Campaigns vary it, unless commands or files list the members.',
    v.optional(wholeAbove0),
  ),
}

const hostnames = v.pipe(names, v.minLength(1, 'at least one name'), v.maxLength(9, 'at most 9 names'))

/** A system whose nodes the tester starts. */
export const systemFile = object({
  startTimeoutMs: described(
    'Milliseconds within which the system must become ready and serve its first requests. Default: 30000, or twice defaults.recoveryMs if that is more.',
    v.optional(wholeAbove0),
  ),
  projectFiles,
  allowOutside,
  ports: described(
    'The ports of each node by name. Each value says who connects (clients, peers or both), or is a port number, or lists the port of each node on localhost. With numbers, the first port serves clients.',
    ports,
  ),
  hostname: described(
    "The host name of each node, as in a compose file: 'raft-{number}', or a list with one name for each node. n1, n2 and so on always resolve. Default: {id}.",
    v.optional(
      v.union([v.string(), hostnames], "a name such as 'raft-{number}', or a list with one name for each node"),
    ),
  ),
  ready: described(
    'The readiness check. By default, a node is ready when all its ports accept connections.',
    v.optional(ready),
  ),
  steps: described(
    'The requests or commands that ready nodes need before they serve, in this order. {steps.NAME.PATH} is a part of a response.',
    v.optional(record(step)),
  ),
  startsInOrder: described(
    'Whether each node starts only when the one before it is ready. Default: false.',
    v.nullish(v.boolean()),
  ),
  ...startFields,
  ...stopFields,
  upgrade: described('The second version, for the fault upgrade.', v.optional(upgradeField(v.string(), v.string()))),
  files: described(
    'The contents of files by name. They are written into the directory of a node before its first start.',
    v.nullish(record(v.string())),
  ),
  lists: described(
    "Your own placeholders. With peers: '{id}={shown.http}', {all.peers} lists that string for all nodes. A list such as [--peer, '{shown.http}'] stays separate words.",
    v.nullish(lists),
  ),
  parallel: described(
    'Whether several clusters may run at once, because the nodes keep all state in their own directories. Default: false.',
    v.optional(v.boolean()),
  ),
  recordMessages: described(
    'Whether the messages between real processes are recorded. Default: with protocol: raft, messages or proto. on-demand: only for an audit or a hold.',
    v.optional(recording),
  ),
  hosts: described('Whether each node may get its own host, in namespaces. Default: true.', v.nullish(v.boolean())),
  logEvents: described('Regular expressions for the log lines that report events.', v.nullish(logEvents)),
  messages: described('How to decode the messages between nodes, if they are not JSON.', v.optional(messages)),
  members: described('How to list, add and remove members, for the fault membership.', v.optional(members)),
  moveLeader: described(
    'Asks the leader to hand over, for the fault move-leader. {other.id} is the successor, if the system takes one.',
    v.optional(sender),
  ),
  ...clientFields,
  ...generalFields,
})

/** A cluster that already runs. */
export const clusterFile = object({
  nodes: described(
    "The address of each node of a running cluster: { a: '10.0.0.1:2379' }. In YAML, it may begin with https://.",
    addresses(/^(https?:\/\/)?[^\s/@{]+:\d+\/?$/),
  ),
  ...commandFields,
  ...clientFields,
  ...generalFields,
})

export const maelstromFile = object({
  protocol: described("The nodes speak Maelstrom's protocol on standard input and output.", maelstromProtocol),
  ...startFields,
  allowOutside,
  ...generalFields,
})
