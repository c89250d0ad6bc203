/**
 * The interface between the tester and a system under test. Real child processes, simulated nodes and third-party systems
 * all implement it.
 */

import type { Controls, Link } from './controls.ts'
import type { DefinedNode } from './defined-node.ts'
import type { FaultCode } from './fault-code.ts'
import { isMember, type MemberState } from './members.ts'
import type { Delivery, NodeId, Reply, Request, Response } from './operation.ts'
import type { RaftFacts } from './raft-facts.ts'
import type { Stack } from './stacks.ts'
import type { SystemEvent } from './system-event.ts'
import type { TracedCall } from './tape.ts'
import type { NodeStacks } from './waiting.ts'

export type { NodeId }

/** Why a message or request has no confirmed delivery. Only after `refused` is it certain that it did not arrive. */
export type Unreachable = 'refused' | 'reset' | 'timeout'

/** A message between two nodes, with its times on the tester's clock. */
export interface NodeMessage {
  /** Counts all messages of the run in the order in which they were seen, also those that were not kept. Absent if unknown. */
  readonly id?: number
  readonly sentUs: number
  /** Absent if the message was not delivered. */
  readonly receivedUs?: number
  /** When it was delivered again. */
  readonly duplicatesUs?: readonly number[]
  /** Why the message was lost, in one word, if that is known. */
  readonly lost?: string
  readonly from: NodeId
  readonly to: NodeId
  readonly type: string
  /** Summary of its content. */
  readonly text: string
  /** Only messages of Raft have a term. */
  readonly term?: number
  readonly raft?: RaftFacts
  /** True for an accepted append without entries and for its reply. Reports can hide these, as there are many. */
  readonly isHeartbeat?: boolean
  /** The `id` of the request that it responds to, if that is proven. */
  readonly requestId?: number
  /** The path of an HTTP request, or the method of a gRPC call. */
  readonly path?: string
  /** The status of an HTTP response. */
  readonly status?: number
  readonly body?: unknown
  /** Long lists and strings in the body were cut. */
  readonly isAbridged?: boolean
  /** The user's code that sent it. Only a simulation knows that. */
  readonly stack?: Stack
}

/** A client's connection to one node. */
export interface Connection {
  /** Calls `done` exactly once, also if the connection is closed. Operating errors are replies, never exceptions. */
  call(
    request: Request,
    timeoutMs: number,
    done: (reply: Reply, response?: Response) => void,
    delivery?: Delivery,
  ): void
  /** Closes the stream of this operation, if one is open. */
  closeStream?(f: string): void
  close(): void
}

/** A node's report about itself, for recovery times and counters. It has no influence on the checker's verdict. */
export interface NodeStatus {
  readonly node: NodeId
  /** The shard of the node. Terms and indexes of different groups cannot be compared. */
  readonly group?: string
  readonly role: string
  readonly term: number
  readonly leader: NodeId | undefined
  readonly commit: number
  readonly applied: number
  /** The node reported only `applied` and whether it leads. `commit` repeats `applied`, and `term` may be a count. */
  readonly isPartial?: boolean
  readonly counters: Readonly<Record<string, number>>
}

/** What the nodes' own records and their messages show of their inside. The checker's verdict does not depend on it. */
export interface AuditResult {
  readonly invariant?: BrokenInvariant
  /** The first violation of each rule, in order of time. Absent if `invariant` is the only one. */
  readonly invariants?: readonly BrokenInvariant[]
  readonly readings?: readonly Reading[]
}

/** An invariant that broke, and when. */
export interface BrokenInvariant {
  readonly name: string
  /** The rule of the invariant that was broken, if it is one of `cluster/messages/audit/rules/rules.ts`. */
  readonly rule?: string
  readonly node: NodeId
  readonly timeUs: number
  readonly term: number
  readonly index?: number
  readonly sentence: string
  /** Found in the reported leaders or member lists, and not by an audit. */
  readonly isFromEvents?: boolean
  /** The messages that prove it, if the audit of messages found it. */
  readonly lines?: readonly QuotedLine[]
}

/** A pattern that points to a bug or a bad setting, with the lines that show it and the place to look at in the code. */
export interface Reading {
  readonly name: string
  readonly sentence: string
  readonly lookAt: string
  readonly lines: readonly QuotedLine[]
}

/** A line of a trace or of a log, or a message. */
export interface QuotedLine {
  readonly timeUs: number
  readonly node: NodeId
  readonly text: string
  /** If a stack of Go follows the line in its log: the first frame in the store's own code, as `function (file:line)`. */
  readonly frame?: string
  /** Only a message has a receiver, and an id among the messages of its run. */
  readonly to?: NodeId
  readonly messageId?: number
}

/** A fault that commands have caused, with its times on the tester's clock. */
export interface CommandedFault {
  /** The name of the control that it uses. */
  readonly control: string
  readonly nodes: readonly NodeId[]
  readonly links: readonly Link[]
  /** When the commands that begin it had finished. */
  readonly fromUs: number
  /** When the commands that end it were started. */
  readonly untilUs: number
}

/** What the nodes showed of a fault. `refuted`: a node responded while it should have been dead or frozen. */
export interface Observation {
  readonly result: 'confirmed' | 'unconfirmed' | 'refuted'
  readonly text: string
}

/** Controls that run a user's commands take time, and a command that succeeds may have done nothing. */
export interface FaultCommands {
  /** Calls `done` as soon as no command runs or waits. */
  whenFinished(done: () => void): void
  /** Returns `undefined` if no command of the fault succeeded. */
  observed(fault: CommandedFault): Observation | undefined
}

export interface LeaderClaim {
  readonly node: NodeId
  readonly leads: boolean
  /** The definition names the path to a term, and the response has no integer there. */
  readonly lacksTerm?: boolean
  readonly group?: string | number | undefined
  /** What `leads` has returned for which response, or the error. */
  readonly text: string
}

/** How the faults of users reach the nodes. */
export interface NodeAccess {
  readonly nodes: readonly DefinedNode[]
  /** Opens a client of the system's definition. */
  open(node: DefinedNode): { readonly client: Promise<unknown>; close(): void }
  /**
   * Exists in a simulation, and runs code that only a fault needs. If that does something which is not simulated, this
   * rejects with `SimulationRefused`, and the simulation goes on.
   */
  readonly guard?: <Result>(run: () => Promise<Result>) => Promise<Result>
  /** Exists if nodes could otherwise miss a file that the code of a fault has created or removed. */
  readonly refreshFiles?: () => Promise<void>
  /** Asks a node `leads`. Absent if the definition has no `leads`. */
  claimOf?(node: DefinedNode): Promise<LeaderClaim>
  /**
   * Exists if the nodes outlive the tester. Must be called before a fault begins on a node, and the returned function
   * when it has ended.
   */
  record?(fault: { readonly name: string; readonly code: FaultCode }, node: DefinedNode): () => void
}

export interface WriteError {
  /**
   * `write`: a node has tried to write outside its directory, which voids the run. `overlay`: a rename has failed between two
   * of faultline's mounts. `signal`: a call may have been interrupted while its path was checked. Many programs handle these
   * two errors, so they void only a failure. `signal` does not void a wrong response.
   */
  readonly kind: 'write' | 'overlay' | 'signal'
  readonly message: string
}

export interface System {
  readonly nodes: readonly NodeId[]
  /** The nodes that clients send requests to, known once the system has started. Default: all. */
  readonly servingNodes?: readonly NodeId[]
  /** The links that a fault may cut, in a fixed order. */
  readonly links: readonly Link[]
  readonly controls: Partial<Controls>
  /** Known once the system has started. Absent in the simulation of the built-in nodes. */
  readonly access?: NodeAccess | undefined
  /** Starts all nodes. Calls `done` when all are ready. */
  start(done: (error?: Error) => void): void
  /** Stops all nodes and frees all resources, then calls `done`. May be called at any time and more than once. */
  stop(done: () => void): void
  connect(node: NodeId): Connection
  /** Calls `listener` for every event from now on, until the returned function is called. */
  subscribe(listener: (event: SystemEvent) => void): () => void
  /** The newest leader, as known from the nodes' events. If several groups have one, `draw` chooses the group. */
  leader?(draw?: number): NodeId | undefined
  /** The state in the last `member` event of a node. Default: `member`. */
  memberState?(node: NodeId): MemberState
  /** The nodes that have led, and are known not to lead any more. */
  steppedDown?(): readonly NodeId[]
  /** Whether the nodes of each group agree on one leader. Absent or always true if that is not known. */
  hasOneLeader?(): boolean
  /** Whether commands have yet to end faults. Absent if faults end at once. */
  hasOpenFaults?(): boolean
  /** Absent if the tester itself breaks the nodes. */
  readonly commands?: FaultCommands
  /** The nodes that are not back from their faults. Absent in simulation, where `status` shows them. */
  absentNodes?(): readonly NodeId[]
  /** Requests a node's status; `undefined` if it does not answer in time. */
  status?(node: NodeId, timeoutMs: number, done: (status: NodeStatus | undefined) => void): void
  /** The messages so far. `undefined` unless the tester carries every message of the nodes. */
  messageCounts?(): MessageCounts | undefined
  /** Audits what the nodes have recorded about themselves. `startUs` becomes time 0. */
  audited?(startUs?: number): AuditResult
  /** The calls on the files of the nodes that `strace` has shown. Also works after `stop`. */
  traced?(): readonly TracedCall[]
  /** The mistakes in the setup that the nodes have shown, such as the lookup of an unknown host. Also works after `stop`. */
  setupWarnings?(): readonly string[]
  /** For a Raft library in the host, the optional functions that are not connected. Also works after `stop`. */
  untestedInHost?(): readonly HostFunction[]
  /** Exists if faultline has kept a node from a write. Also works after `stop`. */
  writeError?(): WriteError | undefined
  /** Exists in a simulation: where the goroutines of the nodes wait now. It changes nothing in the run. */
  goroutines?(): readonly NodeStacks[]
  /** Exists for real processes: lets the nodes dump their stacks. They may exit, so only `stop` may follow. */
  dumpStacks?(): Promise<readonly NodeStacks[]>
  /** The client address of each node: `{ n1: 'http://127.0.0.1:40001' }`; empty in simulation. */
  addresses(): Readonly<Record<NodeId, string>>
  /** The log file of each node; empty if the system writes no log files. */
  logs(): Readonly<Record<NodeId, string>>
}

/**
 * The nodes that belong to the cluster now, also learners and those whose removal is not proven. The list begins `rotation`
 * places later than `system.nodes`.
 */
export function membersOf(system: System, rotation = 0): readonly NodeId[] {
  const { nodes } = system
  const first = rotation % nodes.length
  return [...nodes.slice(first), ...nodes.slice(0, first)].filter((node) => isMember(system.memberState?.(node)))
}

/** The members without the learners. */
export function votersOf(system: System, rotation = 0): readonly NodeId[] {
  return membersOf(system, rotation).filter((node) => system.memberState?.(node) !== 'learner')
}

/** The members that clients send requests to. */
export function servingNodesOf(system: System): readonly NodeId[] {
  return (system.servingNodes ?? system.nodes).filter((node) => isMember(system.memberState?.(node)))
}

/** Only a refused connection proves that the request was never sent. Real and simulated clients share this table. */
export function replyToUnreachable(cause: Unreachable): Exclude<Reply, { type: 'ok' }> {
  switch (cause) {
    case 'refused':
      return { type: 'fail', error: 'connection refused', contact: 'not-sent' }
    case 'reset':
      return { type: 'info', error: 'connection reset', contact: 'no-response' }
    case 'timeout':
      return { type: 'info', error: 'time-out', contact: 'timed-out' }
    default:
      return cause satisfies never
  }
}

/** Messages between servers, including those that a fault has dropped. Those from and to clients do not count. */
export interface MessageCounts {
  readonly betweenNodes: number
  /** Requests to Maelstrom's services, and their replies. */
  readonly withServices: number
}

/** An optional function of a Raft library in the host of `init --host`. */
export type HostFunction = 'read' | 'members'
