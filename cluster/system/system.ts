/**
 * The interface between the tester and a system under test. Real child processes, simulated nodes and third-party systems
 * all implement it.
 */

import type { Versions } from '../base/upgrade.ts'
import type { LastError } from '../processes/last-error.ts'
import type { DefinedNode } from './defined-node.ts'
import type { DiskStepsControl } from './disk-steps.ts'
import type { FaultCode } from './fault-code.ts'
import type { HeldMessage, Hold } from './hold.ts'
import { type ChangeReply, isMember, type MemberState, type MembersControl, type OddList, type Via } from './members.ts'
import type { Delivery, NodeId, Reply, Request, Response } from './operation.ts'
import type { RaftFacts } from './raft-facts.ts'

export type { NodeId }

/** One end of a directed link: a node, or all clients together. */
export type Endpoint = NodeId | 'clients'

export interface Link {
  readonly from: Endpoint
  readonly to: Endpoint
}

/**
 * A lossy network: the shares of frames on a link that are lost, duplicated or reordered. Flags, plans and stored events
 * call it weather, and so does the code.
 *
 * For processes of third-party systems, TCP repairs most of this, so programs notice only delays. A packet that is lost once
 * arrives 0.2 s later, and one that is lost twice 0.6 s later; all later bytes wait behind it. A packet that is lost
 * three times resets its connection. Duplicated and reordered packets have no effect, but in a Raft store these shares
 * apply to whole requests (`cluster/faults/request-weather.ts`).
 */
export interface LinkWeather {
  readonly lossPercent: number
  readonly duplicatePercent: number
  readonly reorderPercent: number
  /** Range of the extra delay of every frame, in whole milliseconds. */
  readonly delayMs: readonly [min: number, max: number]
}

/** The whole requests that the weather has held back, and those that it has sent again. */
export interface RequestCounts {
  readonly held: number
  readonly duplicated: number
}

/** Why a message or request has no confirmed delivery. Only after `refused` is it certain that it did not arrive. */
export type Unreachable = 'refused' | 'reset' | 'timeout'

/** Events that a node reports about itself. They trigger faults, show their effects, and appear in the report. */
export type ReportedEvent =
  | {
      readonly type: 'role'
      readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader'
      readonly term: number
      /** The shard of the node, if the system has several. */
      readonly group?: string
      /** The event comes from a log line. Those of polls may arrive earlier or later. */
      readonly isLogged?: true
      /** The term cannot be compared with others: the tester has numbered the leader, or the node's shard is unknown. */
      readonly isAmbiguous?: true
    }
  | { readonly type: 'snapshot-taken'; readonly index: number }
  | { readonly type: 'snapshot-sent'; readonly to: NodeId; readonly index: number }
  | { readonly type: 'snapshot-installed'; readonly index: number }
  | { readonly type: 'log-truncated'; readonly from: number }
  | { readonly type: 'pre-vote-refused'; readonly by: NodeId }
  /** Number of reads that were pending when this node stepped down. */
  | { readonly type: 'read-lost'; readonly reads: number }
  | { readonly type: 'wal-repaired'; readonly droppedBytes: number }
  | { readonly type: 'recovered'; readonly term: number; readonly commit: number; readonly lastIndex: number }
  /** How far the log is committed and applied, at most ten times a second. */
  | { readonly type: 'progress'; readonly commit: number; readonly applied: number }

/** An event in the system, with its time on the tester's clock. Events trigger faults and prove their effects. */
export type SystemEvent = { readonly timeUs: number } & (
  | { readonly type: 'node-started'; readonly node: NodeId }
  /** The node has read its disk and accepts requests. */
  | { readonly type: 'node-ready'; readonly node: NodeId }
  /**
   * `wanted`: the tester caused the death, and not the node. It killed or stopped the node, or its disk failed. `how`
   * describes the death for readers, and may quote the node's error. `lostBytes`: what a power cut removed, for third-party
   * systems. `spared`: the files that it left alone although they may have had unsynced data, and why. A power cut of a
   * dead third-party node is reported as a second death.
   */
  | {
      readonly type: 'node-dead'
      readonly node: NodeId
      readonly wanted: boolean
      readonly how: string
      /** Absent if the runtime does not know it. */
      readonly cause?: DeathCause
      /** The name of the point, if that is the cause. */
      readonly crashPoint?: string
      /** How the process ended. Both are absent if the tester did not see that, as in a simulation. */
      readonly exitCode?: number
      readonly signal?: string
      readonly lostBytes?: number
      readonly spared?: string
      /** The changes of names that a power cut has undone, such as `rename of log.new`. */
      readonly undoneNames?: readonly string[]
      /** A simulated power cut found unsynced data. It may have kept all of it. */
      readonly hadUnsyncedData?: true
      /** The node was asked to shut down. It exited, or was killed when its time was over. */
      readonly stop?: 'exited' | 'killed'
      /** The node exited by itself before it was ready as a new member, and is started again. */
      readonly wasJoining?: boolean
      /** The last error in the log of a node that exited by itself, its kind and its top frame. Secrets are masked. */
      readonly error?: string
      readonly errorKind?: LastError['kind']
      readonly frame?: string
      readonly logEnd?: string
      /** The definition lists this crash. It counts as `wanted`, and the node is started again. */
      readonly isExpected?: true
    }
  /** The node starts with the second version of the system, for the first time. */
  | ({ readonly type: 'node-upgraded'; readonly node: NodeId } & Versions)
  | { readonly type: 'node-paused'; readonly node: NodeId }
  | { readonly type: 'node-resumed'; readonly node: NodeId }
  | { readonly type: 'link-cut'; readonly link: Link }
  /**
   * `held`: the frames (on links of third-party systems: chunks of bytes) held back during the cut. `destroyed`: those of
   * them that the heal did not deliver (on real links: connections that it reset).
   */
  | {
      readonly type: 'link-healed'
      readonly link: Link
      readonly held: number
      readonly destroyed: number
      /** The cut dropped packets, which TCP must send again. */
      readonly isByFirewall?: boolean
      /** A command of the definition cut the link. It does not count what the link lost. */
      readonly isByCommand?: boolean
    }
  /**
   * The weather on a link was cleared. Counts the frames that it dropped, duplicated, and delayed or reordered. On links
   * of third-party systems, `delayed` counts bytes, and `resets` the connections that it reset.
   */
  | {
      readonly type: 'link-weather'
      readonly link: Link
      readonly dropped: number
      readonly duplicated: number
      readonly delayed: number
      readonly resets?: number
      /** Present if the weather acts on whole requests. */
      readonly requests?: RequestCounts
    }
  /** The hold with this id has caught its first message. */
  | { readonly type: 'message-held'; readonly id: number; readonly link: Link; readonly message: HeldMessage }
  /** That hold has ended. `link` is that of its first message, and `count` covers all its links. */
  | { readonly type: 'messages-released'; readonly id: number; readonly link: Link; readonly count: number }
  /** A disk was made slow or failing, or one of its bits was flipped; `where` names the file and byte of that bit. */
  | { readonly type: 'disk-broken'; readonly node: NodeId; readonly how: DiskFault; readonly where?: string }
  /** A disk was repaired. Counts the operations that were slow or failed since it was broken. */
  | { readonly type: 'disk-healed'; readonly node: NodeId; readonly slowed: number; readonly failed: number }
  | { readonly type: 'clock-set'; readonly node: NodeId; readonly offsetUs: number; readonly ratePpm: number }
  /** The node's wall clock was set back to true time and jumped by `jumpedUs`. */
  | { readonly type: 'clock-reset'; readonly node: NodeId; readonly jumpedUs: number }
  /** The tester's knowledge of a node's membership has changed. `why`: the request or the list that changed it. */
  | { readonly type: 'member'; readonly node: NodeId; readonly state: MemberState; readonly why: string }
  | ({ readonly type: 'member-list' } & OddList)
  /** The node has confirmed that the member which it was asked to hand over to now leads. */
  | { readonly type: 'leadership-transferred'; readonly node: NodeId; readonly to: NodeId }
  | { readonly type: 'trace'; readonly node: NodeId; readonly event: ReportedEvent }
  /** A fault could not break the node. `what`: the reason, or the command of the definition and its output. */
  | { readonly type: 'command-failed'; readonly node: NodeId; readonly what: string }
  | ({ readonly type: 'protocol-error'; readonly what: string } & ProtocolError)
  /** The tester or its environment failed, e.g. a proxy died: the run's outcome is `harness`. */
  | {
      readonly type: 'harness'
      readonly what: string
      /** The user has to fix the definition of the system. */
      readonly isInDefinition?: true
    }
)

/** `stop`: the node was asked to shut down. `disk`: it exited while the tester had broken its disk. */
export type DeathCause = 'kill' | 'stop' | 'power-cut' | 'crash-point' | 'disk' | 'itself'

/** A program for Maelstrom has broken the protocol. `detail` is the line, the destination, or the field and its reply. */
export interface ProtocolError {
  readonly node: NodeId
  readonly kind: 'malformed line' | 'unknown destination' | 'extra field'
  readonly detail: string
}

/** A message between two nodes, with its times on the tester's clock. */
export interface NodeMessage {
  /** Counts all messages of the run in the order of sending, also those that were not kept. Older releases have none. */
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

/** Kills nodes as `kill -9` does, and restarts them with the data on their disks. Repeated calls have no effect. */
export interface CrashControl {
  kill(node: NodeId): void
  /** Also cancels an `arm` that has not killed the node yet. */
  restart(node: NodeId): void
  /** Kills the node the next time it passes this crash point. */
  arm?(node: NodeId, point: CrashPoint): void
  /** Asks the node to shut down, and kills it if it does not exit in time. A paused node continues. */
  stop?(node: NodeId): void
  /** All later starts of the node run the second version. Returns false if the system has none. */
  upgrade?(node: NodeId): boolean
}

/** Moments in a node's work at which a crash is most likely to reveal a bug. */
export type CrashPoint =
  | 'before-sync'
  | 'after-sync'
  | 'before-send'
  | 'after-send'
  | 'before-snapshot'
  | 'after-snapshot'
  | 'before-write'
  | 'before-rename'

/** Cuts the power of a node's machine: data that was not synced may be lost. `crash.restart` starts the node again. */
export interface PowerControl {
  /** `undoesNames` applies to the changes made while `diskSteps` watched the node. Default: false. */
  cut(node: NodeId, undoesNames?: boolean): void
}

/** The faults of a disk; `flip`: one of its bits was flipped; `truncate`: a file lost its end. */
export type DiskFault = 'slow' | 'eio' | 'enospc' | 'flip' | 'truncate'

/** Breaks disks. A node may stop because of it, but it must never continue with wrong data. */
export interface DiskControl {
  /** Every operation takes `latencyUs` longer. */
  slow(node: NodeId, latencyUs: number): void
  /** `eio`: every operation fails. `enospc`: operations that need space fail. */
  fail(node: NodeId, kind: 'eio' | 'enospc'): void
  /** Flips one bit in the synced part of a log. The last record is spared, as a node may drop it as torn by a crash. */
  flip?(node: NodeId): void
  /** Cuts off the end of a file. Only for third-party systems, whose files are damaged only on a minority of the nodes. */
  truncate?(node: NodeId): void
  /** Why `flip` and `truncate` would refuse one of these nodes now. Must be asked before a node is killed for them. */
  whyNoDamage?(nodes: readonly NodeId[]): string | undefined
  /** Ends all faults of the disk and repairs flipped bits. A dead node stays dead until `crash.restart`. */
  heal(node: NodeId): void
}

/** The error of a node's clock: its wall clock jumps by an offset, and all its time runs faster or slower. */
export interface ClockError {
  readonly offsetUs: number
  /** Parts per million, above -1,000,000. Also changes the speed of the node's timers. */
  readonly ratePpm: number
}

/** Sets the clocks of nodes wrong. Their wall time may jump, but their monotonic time never decreases. */
export interface ClockControl {
  set(node: NodeId, error: ClockError): void
  reset(node: NodeId): void
}

/** Sets and clears the weather on directed links. Frames of clients are never duplicated, as TCP does not do that. */
export interface WeatherControl {
  set(links: readonly Link[], weather: LinkWeather): void
  clear(links: readonly Link[]): void
}

/** Pauses nodes as SIGSTOP does: they keep their sockets, but run no code. */
export interface PauseControl {
  pause(node: NodeId): void
  resume(node: NodeId): void
}

/** Cuts directed links. A cut link holds what is sent; healing resets the connections made during the cut. */
export interface LinksControl {
  cut(links: readonly Link[]): void
  heal(links: readonly Link[]): void
}

/** Holds messages of Raft on directed links, and delivers them at the end. The caller numbers the holds. */
export interface HoldControl {
  begin(id: number, links: readonly Link[], hold: Hold): void
  end(id: number): void
}

export interface LeadershipControl {
  /** Asks a node to transfer its leadership to another one. `ok` means that the other one leads. */
  transfer(via: Via, to: NodeId, done: (reply: ChangeReply) => void): void
}

/** Everything that the tester can break. The methods return at once; an event reports when they have taken effect. */
export interface Controls {
  readonly crash: CrashControl
  readonly pause: PauseControl
  readonly links: LinksControl
  readonly weather: WeatherControl
  readonly holds: HoldControl
  readonly power: PowerControl
  readonly disk: DiskControl
  /** Only the nodes of a definition have it. */
  readonly diskSteps?: DiskStepsControl
  readonly clock: ClockControl
  readonly members: MembersControl
  readonly leadership: LeadershipControl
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
  /** The rule of the invariant that was broken, if it is one of `cluster/audit/rules.ts`. */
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
  /** The fields of messages that it rests on and whose roles were guessed, by role. */
  readonly guessed?: Readonly<Record<string, string>>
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

/** How the faults of users reach the nodes. */
export interface NodeAccess {
  readonly nodes: readonly DefinedNode[]
  /** Opens a client of the system's definition. */
  open(node: DefinedNode): { readonly client: Promise<unknown>; close(): void }
  /** What the node responds to the question `leads`, or the error. Absent if the definition has no `leads`. */
  leadsResponse?(node: DefinedNode): Promise<string>
  /**
   * Exists if the nodes outlive the tester. Must be called before a fault begins on a node, and the returned function
   * when it has ended.
   */
  record?(fault: { readonly name: string; readonly code: FaultCode }, node: DefinedNode): () => void
}

export interface System {
  readonly nodes: readonly NodeId[]
  /** The nodes that clients send requests to, known once the system has started. Default: all. */
  readonly servingNodes?: readonly NodeId[]
  /** The links that a fault may cut, in a fixed order. */
  readonly links: readonly Link[]
  readonly controls: Partial<Controls>
  /** Known once the system has started. Absent in simulation. */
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
  /** The client address of each node: `{ n1: 'http://127.0.0.1:40001' }`; empty in simulation. */
  addresses(): Readonly<Record<NodeId, string>>
  /** The log file of each node; empty if the system writes no log files. */
  logs(): Readonly<Record<NodeId, string>>
}

/** The nodes that belong to the cluster now, also learners and those whose removal is not proven. */
export function membersOf(system: System): readonly NodeId[] {
  return system.nodes.filter((node) => isMember(system.memberState?.(node)))
}

/** The members without the learners. */
export function votersOf(system: System): readonly NodeId[] {
  return membersOf(system).filter((node) => system.memberState?.(node) !== 'learner')
}

/** The members that clients send requests to. */
export function servingNodesOf(system: System): readonly NodeId[] {
  return (system.servingNodes ?? system.nodes).filter((node) => isMember(system.memberState?.(node)))
}

/** All links between nodes. */
export function peerLinks(nodes: readonly NodeId[]): Link[] {
  return nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })))
}

/** The links between nodes and their clients. */
export function clientLinks(nodes: readonly NodeId[]): Link[] {
  return nodes.flatMap((node) => [
    { from: 'clients', to: node },
    { from: node, to: 'clients' },
  ])
}

/** Only a refused connection proves that the request was never sent. Real and simulated clients share this table. */
export function replyToUnreachable(cause: Unreachable): Exclude<Reply, { type: 'ok' }> {
  switch (cause) {
    case 'refused':
      return { type: 'fail', error: 'connection refused' }
    case 'reset':
      return { type: 'info', error: 'connection reset' }
    case 'timeout':
      return { type: 'info', error: 'time-out' }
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
