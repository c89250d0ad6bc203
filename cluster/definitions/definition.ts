/**
 * A system definition: how to start the nodes of any replicated program, and how a client reads and writes. The tester
 * does everything else: ports, directories, processes, faults, time limits and logs.
 */

import type { DefinedNode } from '../interfaces/defined-node.ts'
import type { Fault } from '../interfaces/fault.ts'
import type { MessageFormats } from '../interfaces/message-formats.ts'
import type { TxnPart } from '../interfaces/operation.ts'
import type { PromisedIsolation } from '../interfaces/system-kind.ts'
import type { ReturnedBy, ValueOf, WorkloadSpec } from '../interfaces/workload-spec.ts'
import type { ClientErrors, LogEventName, MaelstromSettings, SystemSettings } from './fields.ts'

export type { ClientErrors, DefinedNode, LogEventName }

/** A command and its arguments, without a shell. */
export type CommandLine = readonly (string | number)[]

/** A test whether a process is ready. Default: all its ports accept connections. */
export type ReadyCheck =
  /** A GET request to this port answers with a status from 200 to 299. */
  | { readonly http: string; readonly path: string }
  /** The port accepts connections. */
  | { readonly port: string }
  /** The port answers the text `send` with a text that matches `expect`. */
  | { readonly say: string; readonly send: string; readonly expect: RegExp }
  /** Called until it returns true. An exception counts as false. */
  | ((node: DefinedNode) => boolean | Promise<boolean>)

/** A stored value, or the elements of a set. `null` and `undefined` stand for an absent key. */
export type StoredValue = string | number | null | undefined | readonly (string | number)[]

/**
 * The operations of the built-in workloads. Each function sends one request and waits for its answer, without repeating it. An
 * exception means that the operation may have taken effect, unless it is a `SurelyFailed` or a refused connection. A
 * function that goes on after a request that changes data must replace these two by a plain `Error`.
 */
export interface Operations<Client> {
  read(client: Client, key: string): StoredValue | Promise<StoredValue>
  write?(client: Client, key: string, value: string | number): unknown
  /** Writes `to` if the key has the value `from` (`null`: if it is absent). Returns whether it did. */
  cas?(client: Client, key: string, from: string | number | null, to: string | number): boolean | Promise<boolean>
  delete?(client: Client, key: string): unknown
  /** Adds text to the end of the value. An absent key counts as an empty text. */
  append?(client: Client, key: string, text: string): unknown
  /** Adds an element to a set, or an amount to a counter. */
  add?(client: Client, key: string, value: number): unknown
  /** Puts an item into a queue. */
  enqueue?(client: Client, key: string, value: number): unknown
  /** Takes an item out of a queue, and returns it; `null` if the queue is empty. */
  dequeue?(client: Client, key: string): StoredValue | Promise<StoredValue>
  /**
   * Executes the parts in one transaction, and returns them with the lists that were read: `['r', 'x', [1, 2]]`. A key
   * without a list has an empty one.
   */
  txn?(client: Client, parts: readonly TxnPart[]): readonly TxnPart[] | Promise<readonly TxnPart[]>
  /** Sends a text and returns the text of the answer. */
  echo?(client: Client, text: string): StoredValue | Promise<StoredValue>
}

/** Operations with any names. Each takes the client, the key, and the value of the request if it has one. */
export interface AnyOperations<Client> extends Partial<Operations<Client>>, OtherOperations<Client> {}

interface OtherOperations<Client> {
  // biome-ignore lint/suspicious/noExplicitAny: only the workload knows the types; see `DefinitionFor`
  readonly [name: string]: ((client: Client, key: any, ...values: any[]) => unknown) | undefined
}

/** The functions that a definition needs for these operations of a workload. */
export type OperationsFor<Client, Specs> = {
  readonly [F in keyof Specs]: F extends 'cas' | 'txn' | 'echo'
    ? Required<Operations<Client>>[F]
    : (client: Client, key: string, value: ValueOf<Specs[F]>) => ReturnedBy<Specs[F]> | Promise<ReturnedBy<Specs[F]>>
}

/** A workload whose types `defineSystem` has compared with the operations. The field exists only as a type. */
type ListedWorkload = WorkloadSpec & { readonly hasTypedOperations: true }

/** The planner has the language of scenarios, and checks them. */
interface ListedScenario {
  readonly name: string
  write(script: never): void
}

/** A request or command that a running node needs before it serves. It is repeated until it returns without an exception. */
export interface StartStep<Client> {
  /** Whether only one node performs it, when the cluster is new. Default: each node does, after each of its starts. */
  readonly once?: boolean
  /** The result appears in `steps` of the node or, with `once`, of all nodes. Its strings are masked once they are read. */
  run(client: Client, node: DefinedNode): unknown
}

/** An entry in the configuration of a cluster. */
export interface ListedMember {
  /** What `remove` needs. It should differ between the generations of a node, so that a late request hits no successor. */
  readonly id: string | number
  /** The name of its node (`n3`), or one of that node's addresses, with or without a scheme. */
  readonly node: string
  /** The node is not a full member yet. `promote` makes it one, or else the system must do so by itself. Default: false. */
  readonly isLearner?: boolean
}

/**
 * Changes the members of a cluster. Each function asks the node of `client`, which may be isolated or no leader. As in
 * operations, an exception leaves the outcome open, unless it is a `SurelyFailed` or a refused connection.
 */
export interface Members<Client> {
  /**
   * Returns the committed configuration. It must be as current as a linearizable read, or throw: the tester wipes a node
   * that is missing in it.
   */
  list(client: Client, node: DefinedNode): readonly ListedMember[] | Promise<readonly ListedMember[]>
  /**
   * Adds the node `other`, which is wiped. The tester starts it once it is listed. Without `add`, the tester starts it at
   * once, and it must join by itself.
   */
  add?(client: Client, other: DefinedNode): unknown
  /** Removes the member that `list` returned with this id. `other` is its node. */
  remove(client: Client, id: string, other: DefinedNode): unknown
  /** Makes a learner a full member. It is called again after each list that still shows the learner. */
  promote?(client: Client, id: string, other: DefinedNode): unknown
}

/** `fields.ts` has the fields that hold only data. */
export interface SystemDefinition<Client = unknown> extends SystemSettings {
  /**
   * The host name of a node, as in a compose file. Other nodes can resolve it, and the node sees it as the name of its
   * machine. Default: only `n1`, `n2` … resolve.
   */
  hostname?(node: DefinedNode): string
  /** Files to write into the node's directory before its first start and after a wipe, by name. Programs may change them. */
  files?(node: DefinedNode): Readonly<Record<string, string>>
  /** The command that runs a node, or several by name, which start one after the other. It must stay in the foreground. */
  start(node: DefinedNode): CommandLine | Readonly<Record<string, CommandLine>>
  /** The second version, for the fault `upgrade`. What it leaves out stays as in the first one. */
  readonly upgrade?: {
    readonly start?: SystemDefinition['start']
    /** New values of options. `--set upgrade.NAME=VALUE` overrides them. */
    readonly options?: DefinedNode['options']
    readonly version?: SystemDefinition['version']
  }
  /** For a node of several processes: one check for each name. */
  readonly ready?: ReadyCheck | Readonly<Record<string, ReadyCheck>>
  /** What the nodes need after their start, in this order: to initialise the cluster, to unseal a node, to create a bucket. */
  readonly steps?: Readonly<Record<string, StartStep<Client>>>
  /** Called once after the `steps` of a new cluster, for example to create a table for the run's workload. */
  prepare?(nodes: readonly DefinedNode[], workload?: Pick<WorkloadSpec, 'name' | 'operations'>): unknown
  /** Whether clients send requests to this node. Default: to all. Faults also hit the others, such as an arbiter. */
  servesClients?(node: DefinedNode): boolean
  /**
   * Connects a client to a node. Its own retries and offline queues must be switched off. `leads` and `applied` share one
   * client, and may overlap. If it loses a response then, the node looks silent, and the run is `stuck`.
   */
  connect(node: DefinedNode): Client | Promise<Client>
  readonly operations: Partial<Operations<Client>> | AnyOperations<Client>
  /** Your own workloads, as objects or paths of files. `--workload NAME` finds them, and the first one is the default. */
  readonly workloads?: readonly (ListedWorkload | string)[]
  /** Closes a connection, also one that still waits for an answer. */
  close?(client: Client): unknown
  /**
   * Whether this node leads; `undefined` if it does not know. Faults can then choose the leader, and the report shows
   * it.
   */
  leads?(client: Client, node: DefinedNode): Leadership | Promise<Leadership>
  /**
   * The shard that this node belongs to, in a system with one leader for each shard. `leads` and `applied` are then
   * compared only within a group, and faults choose the leader of a random one.
   */
  group?(client: Client, node: DefinedNode): Group | Promise<Group>
  /**
   * How many changes this node has applied: an index in its log, or an offset. After the faults, the tester then waits
   * until each node has applied as many as the leader had, and reports how long that took.
   */
  applied?(client: Client, node: DefinedNode): number | Promise<number>
  /**
   * The isolation level that transactions are promised with these options and this number of nodes; `undefined` if there
   * is none. `--with isolation` overrides it. Default: strict serializability.
   */
  isolation?(options: DefinedNode['options'], nodes: number): PromisedIsolation | undefined
  /** How to decode the messages between nodes, if they are not JSON. */
  readonly messages?: MessageFormats
  /** How to list, add and remove members, for the fault `membership`. `start` must then heed `joins` of its node. */
  readonly members?: Members<Client>
  /**
   * Asks the leader to hand over to the node `other`, for the fault `move-leader`. A system may ignore `other`, and choose
   * the successor itself. It may respond before the election.
   */
  moveLeader?(client: Client, other: DefinedNode): unknown
  /** Your own faults, made by `defineFault`. `--faults NAME` finds them, and campaigns draw them. */
  readonly faults?: readonly Fault<NoInfer<Client>>[]
  /** Your own scenarios, made by `defineScenario`, as objects or paths of files. Each is a test of the suite. */
  readonly scenarios?: readonly (ListedScenario | string)[]
  /** A command that prints the version of the program, or a function that returns it for the options. */
  readonly version?: CommandLine | ((options: DefinedNode['options']) => CommandLine)
}

/**
 * Programs that speak Maelstrom's protocol: they read messages from standard input and write them to standard output.
 * The protocol: https://github.com/jepsen-io/maelstrom/blob/main/doc/protocol.md
 */
export interface MaelstromDefinition extends MaelstromSettings, Pick<SystemDefinition, 'isolation'> {
  /** The command that runs a node. `dir` of the node is an empty directory for its data. */
  start(node: DefinedNode): CommandLine
}

/** Whether a node leads; with the term, if the system numbers its leaders. */
export type Leadership = boolean | { readonly term: number } | undefined

/** The name of a shard; `undefined` if the node does not know it yet. */
export type Group = string | number | undefined

/** A definition with the operation `read`. */
export interface ReadableDefinition<Client> extends SystemDefinition<Client> {
  readonly operations: Operations<Client> | (Operations<Client> & AnyOperations<Client>)
}

/** What `connect` of a definition returns, as in `defineFault<ClientOf<typeof etcd>>`. */
export type ClientOf<Definition extends { connect(node: DefinedNode): unknown }> = Awaited<
  ReturnType<Definition['connect']>
>

/** The operations of all these workloads. */
type SpecsOf<Workloads> = Workloads extends readonly [{ readonly operations: infer Specs }, ...infer Others]
  ? Specs & SpecsOf<Others>
  : unknown

/** A definition whose operations get their types from its workloads. */
export type DefinitionFor<Definition, Client, Workloads> = Omit<Definition, 'operations' | 'workloads'> & {
  readonly workloads: Workloads
  readonly operations: NoInfer<
    OperationsFor<Client, SpecsOf<Workloads>> &
      Partial<Omit<Operations<Client>, keyof SpecsOf<Workloads>>> &
      OtherOperations<Client>
  >
}

/** Excludes a definition with typed workloads, so that its mistakes do not pass as those of an untyped one. */
export interface Untyped {
  readonly workloads?: { readonly length: number; readonly 0?: string }
}

/** A checked `DefinitionFor`. It keeps the types of its workloads for a definition that extends it. */
export type TypedDefinition<Definition, Client, Workloads> = Omit<Definition, 'operations' | 'workloads'> & {
  readonly workloads: { readonly [At in keyof Workloads]: Workloads[At] & Omit<ListedWorkload, keyof WorkloadSpec> }
  readonly operations: DefinitionFor<Definition, Client, Workloads>['operations'] & AnyOperations<Client>
}

/** Returns the definition unchanged. Its types check a definition while you write it. */
export function defineSystem<Client, const Workloads extends readonly WorkloadSpec[]>(
  definition: DefinitionFor<SystemDefinition<Client>, Client, Workloads>,
): TypedDefinition<SystemDefinition<Client>, Client, Workloads>
export function defineSystem<Client>(definition: ReadableDefinition<Client> & Untyped): ReadableDefinition<Client>
export function defineSystem<Client>(definition: SystemDefinition<Client> & Untyped): SystemDefinition<Client>
// TypeScript reports the error of the last overload. The first one is repeated, because it names the wrong operation.
export function defineSystem<Client, const Workloads extends readonly WorkloadSpec[]>(
  definition: DefinitionFor<SystemDefinition<Client>, Client, Workloads>,
): TypedDefinition<SystemDefinition<Client>, Client, Workloads>
export function defineSystem(definition: object): object {
  return definition
}

/** Thrown by an operation of which it is certain that it did not and will not take effect. */
export class SurelyFailed extends Error {
  /** Marks the error also if the package is loaded twice. */
  readonly isSurelyFailed = true
  /** Whether the client cannot be used again. It is then closed, and the next operation gets a new one. */
  readonly isClientBroken: boolean

  constructor(message?: string, options: ErrorOptions & { readonly isClientBroken?: boolean } = {}) {
    super(message, options)
    this.isClientBroken = options.isClientBroken ?? false
  }
}
