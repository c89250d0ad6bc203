/** What the messages, logs and stacks of the nodes add to the cause of a failure. None of it names or groups a finding. */

import type { DiskHit } from '../../cluster/interfaces/disk.ts'
import type { Stack, StruckCall } from '../../cluster/interfaces/stacks.ts'
import type { QuotedLine } from '../../cluster/interfaces/system.ts'
import type { Rejection } from '../../cluster/interfaces/wire.ts'
import type { Answer, Range } from '../../cluster/messages/record/flows.ts'
import type { FaultList, Trail } from './trail.ts'

export interface Clues {
  /** Absent if it has no rows, or was not recorded. */
  readonly trail?: Trail
  /** Absent without a trail, or if no fault had hit. */
  readonly faults?: FaultList
  readonly standstill?: Standstill
  readonly votes?: Votes
  readonly handling?: Handling
  /** The messages that show these three. */
  readonly quoted: readonly QuotedLine[]
  /** Only a stall of Go programs or JVMs can have them. */
  readonly waits?: readonly NodeWaits[]
  /** The most telling comes first. */
  readonly errors?: readonly NewError[]
  /** The most telling comes first. */
  readonly sources: readonly Source[]
  /** The most telling comes first. Absent if the plan also fails without its disk faults. */
  readonly strikes?: readonly Strike[]
}

/** Where the goroutines or threads of a node waited at `timeUs`, without those that were only idle. */
export interface NodeWaits {
  readonly node: string
  readonly unit: 'goroutine' | 'thread'
  readonly timeUs: number
  /** The most telling of each kind comes first. */
  readonly places: readonly WaitPlace[]
  /** Only a part of its stacks is known, so the counts may be too low. */
  readonly isPartial?: true
  /** The run has the program's own dump, in `logs/NODE.stacks.txt`. */
  readonly isInFile?: true
}

export interface WaitPlace {
  /** `send` and `receive` are on a channel. `queue`: a thread waits for room in one. `group`: a `sync.WaitGroup`. */
  readonly kind: 'lock' | 'send' | 'queue' | 'receive' | 'select' | 'condition' | 'group'
  /** The name of the lock in the line of the first frame. Absent if it is unknown. */
  readonly lock?: string
  /** The innermost frames in the store's own code. */
  readonly stack: Stack
  readonly count: number
  /** When the first of them began to wait. Only a simulation knows that. */
  readonly sinceUs?: number
}

/** What a node of the failure logged during it, and the store did not log otherwise. */
export interface NewError extends QuotedLine {
  /** `log`: the first of `count` similar lines. `last-log`: the last line of a halted node. `response`: only in older runs. */
  readonly type: 'log' | 'last-log' | 'response'
  readonly count: number
  /** The other nodes with similar lines. */
  readonly others?: readonly string[]
}

/** What the nodes did instead of making progress. */
export type Standstill = Loop | Oversize | Silence | Replication

interface Between {
  readonly senders: readonly string[]
  readonly receivers: readonly string[]
  readonly fromUs: number
}

/** The same kind of request, again and again. */
export interface Loop extends Between {
  readonly type: 'loop'
  readonly toUs: number
  /** See `Flow`. */
  readonly name: string
  readonly isRaft: boolean
  readonly count: number
  /** What became of most of them. `none`: they arrived, but got no reply. */
  readonly answer: Answer | 'none' | 'lost'
  /** The entries that appends followed, or at which snapshots ended. */
  readonly index?: Range
  /** The terms of elections whose leaders did not last. */
  readonly terms?: Range
  /** The candidates that reported a victory, but sent no append. */
  readonly winners?: readonly string[]
  /** The absent leader whose requests still reached a node that refused its vote. */
  readonly oldLeader?: string
  /** The nodes that refused their votes, and asked for none. */
  readonly passive?: readonly string[]
}

/** Large requests that one node kept rejecting in the same way. */
export interface Oversize extends Between, Pick<Rejection, 'status' | 'isCutShort' | 'path'> {
  readonly type: 'oversize'
  readonly toUs: number
  /** Their kind in Raft, if it is known. */
  readonly kind?: string
  readonly count: number
  readonly bytes: Range
}

export interface Silence extends Between {
  readonly type: 'silence'
  /** `new entries`: the followers had all. `name` is the type of a message that is not one of Raft. */
  readonly missing: 'entries' | 'new entries' | 'elections' | { readonly name: string }
  readonly heartbeats: number
  readonly areRefused?: true
  /** The last request before the silence. */
  readonly last?: Pick<Loop, 'name' | 'answer'>
  /** The last entry that the receiver had acknowledged, and the last that the sender had sent to any node. */
  readonly behind?: Range
}

/** The followers accepted all entries that the leader sent. */
export interface Replication extends Between {
  readonly type: 'replication'
  readonly accepted: number
  /** The last commit index that the leader sent. */
  readonly commit: number
  /** `commit` has been below `accepted` since `fromUs`. */
  readonly isStuck: boolean
}

/** The recorded votes for the leaders of one term. */
export interface Votes {
  readonly term: number
  /** `isLate`: the leader had no vote of this term, but had just received these of earlier terms. */
  readonly leaders: readonly { readonly node: string; readonly voters: readonly string[]; readonly isLate?: true }[]
}

/** What a node had read when it crashed: the request of a client, or messages, of which it was handling one. */
export type Handling = { readonly node: string } & (
  | { readonly request: string }
  | { readonly from: string; readonly texts: readonly string[] }
)

/** A place in the user's code. The mistake may be earlier. */
export type Source = {
  readonly node: string
  readonly timeUs: number
  readonly stack: Stack
} & (
  | { readonly type: 'message'; readonly to: string }
  /** `isHandler`: the response is wrong in itself, and its stack sends only this kind of response. */
  | { readonly type: 'response'; readonly f: string; readonly isHandler?: true }
  | { readonly type: 'crash' }
)

/** A disk call that a fault struck before the failure. Only the simulation of a user's program knows its stack and its sequel. */
export type Strike = { readonly node: string; readonly timeUs: number; readonly stack?: Stack | undefined } & (
  | FailedCall
  | { readonly type: 'death'; readonly crashPoint: string; readonly isPowerCut?: true }
)

export interface FailedCall extends DiskHit, Omit<StruckCall, 'order'> {
  readonly type: 'disk-hit'
  /** The first one of the same process after the call. */
  readonly next?: Acknowledgement
  /** When that process exited by itself, if it had acknowledged nothing. */
  readonly exitUs?: number
  /** `timeUs` is when the tester learned of the call. */
  readonly isSeenLate?: true
}

/** A successful response to a client's write, at the client's time, or an accepting reply to a peer. */
export type Acknowledgement = { readonly timeUs: number } & (
  | { readonly type: 'operation'; readonly request: string; readonly key?: string }
  | { readonly type: 'append' | 'snapshot' | 'vote'; readonly peer: string }
)
