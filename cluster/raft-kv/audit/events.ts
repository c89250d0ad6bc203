/** The events of Raft that the audit judges, whether they come from a trace or from a log. */
import type { LogPosition, NodeId } from '../raft/message.ts'
import type { Role } from '../raft/ready.ts'

/** The terms of consecutive entries, as pairs of a term and the number of its entries: `[[1, 2], [3, 1]]` is 1, 1, 3. */
export type TermRuns = readonly (readonly [term: number, count: number])[]

/** A configuration: the index of its entry, and the member ids of its voters. Events omit the founding one. */
export interface Voters {
  readonly index: number
  readonly voters: readonly string[]
}

export type RaftEvent =
  /**
   * The node starts with this state on its disk. `voters` is the number of founders. `terms` are those of the entries
   * after the snapshot. `member` is the id of a node that has joined; a new one begins a new life of the node.
   */
  | {
      readonly type: 'start'
      readonly voters: number
      readonly term: number
      readonly vote?: NodeId | undefined
      readonly snapshot: LogPosition
      readonly terms: TermRuns
      readonly member?: string
      /** The configuration of the snapshot, and those in the log. */
      readonly configurations?: readonly Voters[]
    }
  /**
   * `commit` is the node's commit index at this moment. `voters` is the size of the cluster, 0 if unknown; only for a
   * leader whose log has a `vote-received` for each vote.
   */
  | {
      readonly type: 'role'
      readonly role: Role
      readonly term: number
      readonly commit?: number | undefined
      readonly voters?: number
    }
  /** Term and vote are on disk. */
  | { readonly type: 'vote'; readonly term: number; readonly vote?: NodeId | undefined }
  /** Entries from `index` on are on disk, in place of any that were there. `sums` are checksums of their commands. */
  | {
      readonly type: 'append'
      readonly index: number
      readonly terms: TermRuns
      readonly sums?: readonly number[]
      readonly configurations?: readonly Voters[]
    }
  /** The node obeys this configuration, after a change of its log. `commit` is its commit index. */
  | { readonly type: 'configuration'; readonly configuration?: Voters; readonly commit: number }
  /** The node applies the entries up to `index`. `commit` is its commit index, if that is higher. */
  | { readonly type: 'apply'; readonly index: number; readonly commit?: number | undefined }
  /** The node copies its state machine for a snapshot that claims to end at `index`. */
  | { readonly type: 'snapshot'; readonly index: number; readonly configuration?: Voters }
  /** A snapshot from the leader has replaced log and state machine. */
  | { readonly type: 'install'; readonly index: number; readonly term: number; readonly configuration?: Voters }
  /**
   * A message reveals a term, a vote or an acknowledged index. Only needed if that may not be on disk yet. `last` is the
   * end of the log in memory.
   */
  | {
      readonly type: 'reveal'
      readonly term: number
      readonly vote?: NodeId | undefined
      readonly index?: number | undefined
      readonly last?: number | undefined
    }
  /** A candidate has received a vote. Only needed if the voter does not record it, as in most logs. */
  | { readonly type: 'vote-received'; readonly term: number; readonly from: NodeId }
  /**
   * The node refuses entries, because its log does not match the leader's at `index`. `ownTerm` is the term of its own
   * entry there; only needed if the trace has no `append`.
   */
  | { readonly type: 'refuse'; readonly leader: NodeId; readonly index: number; readonly ownTerm?: number | undefined }

export interface TracedEvent {
  readonly timeUs: number
  readonly node: NodeId
  readonly event: RaftEvent
  /** The line of the log from which the event was read, if it comes from a log. */
  readonly line?: string
}
