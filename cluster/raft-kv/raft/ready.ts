/**
 * The types between the Raft core, which is a pure algorithm, and its driver, which uses the disk and the network.
 */
import type { Configuration, Entry, HardState, MemberId, Message, SnapshotChunk, SnapshotHead } from './message.ts'

/** A read that may be answered once the state machine has applied `index`. */
export interface ReadyRead {
  readonly id: number
  readonly index: number
}

/**
 * Work for the driver, in this order: `send`; write `hardState`, `chunk` and `entries`; sync; `sendAfterSync`; install
 * the snapshot if `chunk` completes it; apply `committed`; answer `reads` and `lostReads`; then `advance`, which permits
 * the next Ready.
 */
export interface Ready {
  /** Messages that need not wait for the sync: a leader may send entries before it has synced them itself. */
  readonly send: readonly Message[]
  /** `undefined` if it need not be written. */
  readonly hardState: HardState | undefined
  /** To append to the log on disk, which is truncated first if it already has an entry at the first index. */
  readonly entries: readonly Entry[]
  /**
   * A chunk of the snapshot that the leader is sending. Offset 0 begins a new one. The last chunk completes it, and it
   * replaces state machine and log.
   */
  readonly chunk: SnapshotChunk | undefined
  /** Messages that reveal what this Ready writes, so they must wait until it is synced. */
  readonly sendAfterSync: readonly Message[]
  readonly committed: readonly Entry[]
  readonly reads: readonly ReadyRead[]
  /** Ids of reads that this node can no longer answer, as it lost its leadership. */
  readonly lostReads: readonly number[]
  /** The configuration in force with the log as this Ready leaves it. */
  readonly configuration: Configuration
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export interface RaftStatus {
  readonly id: MemberId
  readonly role: Role
  readonly term: number
  readonly vote: MemberId | undefined
  readonly leader: MemberId | undefined
  readonly firstIndex: number
  readonly lastIndex: number
  readonly commit: number
  readonly applied: number
  /** The highest index known to be replicated, by member; only a leader knows it. */
  readonly match: Readonly<Record<MemberId, number>> | undefined
  readonly counters: Readonly<RaftCounters>
}

/** Counts of events since the node started. */
export type RaftCounters = Record<
  'elections' | 'appendsSent' | 'appendsRefused' | 'snapshotsSent' | 'snapshotsInstalled' | 'entriesTruncated',
  number
>

/** The durable state with which a node starts again. */
export interface Restored {
  readonly hardState: HardState
  /** Position of the snapshot; `{ index: 0, term: 0 }` without one. */
  readonly snapshot: SnapshotHead
  /** The entries after the snapshot, without a gap. */
  readonly entries: readonly Entry[]
}

export interface RaftOptions {
  readonly id: MemberId
  /** The founders of the cluster, this node included, in a fixed order. Empty for a node that joins later. */
  readonly voters: readonly MemberId[]
  /** An election starts after `electionTicks` to `2 * electionTicks - 1` silent ticks, drawn anew each time. */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** A vote request without an answer for this long counts as failed and is sent again. */
  readonly voteTimeoutTicks: number
  readonly preVote: boolean
  /** A leader that has not heard from a quorum for an election time-out steps down (thesis section 6.2). */
  readonly checkQuorum: boolean
  /** A leader starts its term with an empty entry. Switched off only to reveal bugs that this entry would hide. */
  readonly noopOnElection: boolean
  /** Maximum number of entries in one append request. */
  readonly maxEntriesPerAppend: number
  /** Maximum number of uncommitted proposals; further ones are refused. */
  readonly maxUncommittedEntries: number
}
