/** The events that a system emits, as `events.jsonl` stores them. */

import type { LastError } from '../base/last-error.ts'
import type { Versions } from '../base/upgrade.ts'
import type { Link } from './controls.ts'
import type { DiskCounts, DiskFault, DiskHit } from './disk.ts'
import type { HeldMessage } from './hold.ts'
import type { MemberState, OddList } from './members.ts'
import type { NodeId } from './operation.ts'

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
      /** A power cut hit a node that had never changed one of its files while it was ready. */
      readonly hasNoData?: true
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
      /** Only if the top frame is a library's: the frame of the store that called the library. */
      readonly caller?: string
      readonly logEnd?: string
      /** What a runaway node did, as the end of a sentence about it. `error` has the kind, such as `endless loop`. */
      readonly what?: string
      /** The definition lists this crash. It counts as `wanted`, and the node is started again. */
      readonly isExpected?: true
    }
  /** The node starts with the second version of the system, for the first time. */
  | ({ readonly type: 'node-upgraded'; readonly node: NodeId } & Versions)
  /** The node is dead, and its data was deleted. It stays a member, and returns empty under its old name. */
  | { readonly type: 'node-wiped'; readonly node: NodeId }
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
  /** The hold with this id has ended. `link` is that of its first message, and `count` covers all its links. */
  | { readonly type: 'messages-released'; readonly id: number; readonly link: Link; readonly count: number }
  /** A disk was made slow or failing, or one of its bits was flipped; `where` names the file and byte of that bit. */
  | { readonly type: 'disk-broken'; readonly node: NodeId; readonly how: DiskFault; readonly where?: string }
  /** A fault has struck a call or a file. The hits of a power cut come before the death that reports it. */
  | ({ readonly type: 'disk-hit'; readonly node: NodeId } & DiskHit)
  /** A disk was repaired. */
  | ({ readonly type: 'disk-healed'; readonly node: NodeId } & Readonly<DiskCounts>)
  | { readonly type: 'clock-set'; readonly node: NodeId; readonly offsetUs: number; readonly ratePpm: number }
  /** The node's wall clock was set back to true time and jumped by `jumpedUs`. */
  | { readonly type: 'clock-reset'; readonly node: NodeId; readonly jumpedUs: number }
  /** The tester's knowledge of a node's membership has changed. `why`: the request or the list that changed it. */
  | {
      readonly type: 'member'
      readonly node: NodeId
      readonly state: MemberState
      readonly why: string
      /** The system adds nodes without a request, so a removed one may be a member again at any time. */
      readonly joinsByItself?: true
    }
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

/** Whether a dead node has lost all its data, after its removal or as a member. */
export function isWipe(event: SystemEvent): event is Extract<SystemEvent, { type: 'member' | 'node-wiped' }> {
  return event.type === 'node-wiped' || (event.type === 'member' && event.state === 'wiped')
}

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
      /** The log line names the term 0. A line without a term has 0 too, but not this flag. */
      readonly isTermZero?: true
      /** The log of this leader will also show when it steps down. */
      readonly logsStepDown?: true
      /** The term cannot be compared with others: the tester has numbered the leader, or the node's shard is unknown. */
      readonly isAmbiguous?: true
    }
  /** The node has stopped responding to the polls for its role, or responds again. */
  | { readonly type: 'polls'; readonly areAnswered: boolean }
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

/**
 * `stop`: the node was asked to shut down. `disk`: it exited while the tester had broken its disk. `runaway`: it exceeded the
 * budget of work of a simulated run.
 */
export type DeathCause = 'kill' | 'stop' | 'power-cut' | 'crash-point' | 'disk' | 'itself' | 'runaway'

/** The whole requests that the weather has held back, and those that it has sent again. */
export interface RequestCounts {
  readonly held: number
  readonly duplicated: number
}

/** A program for Maelstrom has broken the protocol. `detail` is the line, the destination, or the field and its reply. */
export interface ProtocolError {
  readonly node: NodeId
  readonly kind: 'malformed line' | 'unknown destination' | 'extra field'
  readonly detail: string
}
