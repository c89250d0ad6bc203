/**
 * The trail of a failure: recorded facts about one value, request, rule, file or exchange. It blames nothing. Its times are
 * the nodes' own where the runtime sees them, and its strings are masked.
 */
import type { DiskHit } from '../../cluster/interfaces/disk.ts'
import type { Stack } from '../../cluster/interfaces/stacks.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { DiskState, FileCall } from '../../cluster/interfaces/tape.ts'

export type Trail = readonly View[]

/** For the headings, the tables and the rows that the views choose. The lives of the nodes add further rows. */
export const trailLinesAtMost = 20

/** The rows are in order of time. `isSeenLate`: a disk hit, a line of a log or a death may be earlier than its time. */
export type View = Subject & { readonly rows: readonly Row[]; readonly isSeenLate?: true }

export type Subject =
  | ValueSubject
  | RequestSubject
  | { readonly type: 'rule'; readonly node: string; readonly rule?: string }
  | { readonly type: 'crash'; readonly node: string; readonly isAtStart: boolean; readonly isRunaway?: true }
  | { readonly type: 'storm'; readonly node: string }
  | { readonly type: 'stall'; readonly toUs: number }
  /** No other view fits the failure. */
  | { readonly type: 'lives' }
  /** This subject has no rows. */
  | { readonly type: 'between'; readonly interludes: readonly Interlude[] }
  /** The run has no messages, so the rows are operations and the lives of their nodes. */
  | { readonly type: 'unrecorded'; readonly hasPeers: boolean }

/** The faults that had hit the nodes of a failure by `toUs`. */
export interface FaultList {
  readonly toUs: number
  /** In order of time. They may be fewer than `total`. */
  readonly faults: readonly ListedFault[]
  readonly total: number
}

/** `target`, `effect` and `unconfirmed` are in the words of the fault. `toUs` is absent if it outlasted the failure. */
export interface ListedFault {
  readonly name: string
  readonly fromUs: number
  readonly toUs?: number
  readonly target: string
  readonly effect?: string
  readonly unconfirmed?: string
}

/** The events of one kind at one node that lie between the rows of a trail, and have no row. */
export interface Interlude {
  /** `leader`: it was first seen to lead a term. `transfer`: it has handed the leadership over. */
  readonly type:
    | 'death'
    | 'power-cut'
    | 'restart'
    | 'pause'
    | 'clock'
    | 'hit'
    | 'member'
    | 'truncation'
    | 'leader'
    | 'transfer'
  readonly node: string
  readonly count: number
  /** All of them, or the first and the last ones. */
  readonly timesUs: readonly number[]
  /** The file of a truncation, if there is only one. */
  readonly path?: string
}

export interface ValueSubject {
  readonly type: 'value'
  /** As JSON. */
  readonly value: string
  /** The end of the operation that wrote it. An indeterminate one has the time of its call. */
  readonly write: { readonly node: string; readonly result: 'ok' | 'fail' | 'info'; readonly timeUs: number }
  /** When the client had that response. */
  readonly returnUs?: number
  /** The entries of the log that had it. */
  readonly entries: readonly Position[]
  /** The node that first sent such an entry. */
  readonly leader?: string
  /** The time of the wrong response. Later events are left out. */
  readonly toUs: number
  readonly copies: readonly Copy[]
}

export interface Position {
  readonly index: number
  readonly term: number
}

/** What one node did with the value. A column that the run cannot fill is absent for all nodes. */
export interface Copy {
  readonly node: string
  readonly received: Cell | 'client'
  readonly written?: Cell
  readonly synced?: Cell
  /** Its first reply that accepted the log up to the entry. */
  readonly confirmed?: Cell
  /** The first message from or to it whose commit index covered the entry. */
  readonly sawCommit?: Cell
  /** Its first death after it had received the value. Present if a node died with a copy that is not known to be synced. */
  readonly died?: Cell
  /** Its files with the value at `toUs`. */
  readonly files?: readonly Holding[] | 'unknown'
}

/** The first time that something happened. `never` is certain. */
export type Cell = { readonly timeUs: number; readonly messageId?: number } | 'never' | 'unknown'

export interface Holding {
  readonly path: string
  /** How often the file has the value. */
  readonly times: number
}

export interface RequestSubject {
  readonly type: 'request'
  readonly f: string
  /** The node that produced the response, and the one that only passed it on. */
  readonly node: string
  readonly forwarder?: string
  readonly fromUs: number
  readonly toUs: number
  /** The runtime has not seen the node's side, so the period is the client's. */
  readonly isOfClient?: true
  /** The messages of the node in that period. Absent if some may be missing. */
  readonly traffic?: { readonly sent: number; readonly received: number }
}

export type Row = { readonly timeUs: number; readonly node: string; readonly stack?: Stack } & (
  | MessageRow
  | CallRow
  | ({ readonly type: 'disk-hit' } & DiskHit)
  /** A fault has changed a file. A size is absent if the file did not exist. */
  | {
      readonly type: 'damage'
      readonly cause: DiskState['cause']
      readonly path: string
      readonly sizeBefore?: number
      readonly size?: number
      readonly removesValue?: true
    }
  /** The last files that it read after this start, with their sizes then. `times` counts the value of the view in each. */
  | {
      readonly type: 'start'
      readonly files: readonly { readonly path: string; readonly size: number; readonly times?: number }[]
      /** The last of its other files. */
      readonly unread?: readonly string[]
    }
  | { readonly type: 'event'; readonly event: NodeEvent }
  /** `returnUs` is when the client had it. */
  | { readonly type: 'response'; readonly returnUs?: number }
  /** `text` is an operation with its result, or a line of the node's log. */
  | { readonly type: 'operation' | 'log'; readonly text: string }
)

export interface MessageRow {
  readonly type: 'sent' | 'received'
  readonly peer: string
  readonly messageId: number
  readonly text: string
  /** When the peer received or sent it. Absent if it was not received. */
  readonly peerUs?: number
  /** `peerUs` is absent, but the peer may have received it. */
  readonly isFateUnknown?: true
  readonly answers?: { readonly text: string; readonly sentUs: number; readonly isDelayed?: true }
  readonly remark?: Remark
}

export type Remark =
  | { readonly type: 'first-of-term' }
  | { readonly type: 'of-earlier-process' }
  | { readonly type: 'other-entry'; readonly entry: Position }
  /** `entry` quotes the entry with the value. */
  | { readonly type: 'has-value'; readonly times: number; readonly entry?: string }
  /** Later messages equal `text`, apart from its fields with an ellipsis. */
  | { readonly type: 'repeated'; readonly untilUs: number }

export interface CallRow {
  readonly type: 'call'
  readonly call: FileCall['type']
  readonly path: string
  /** The bytes that were written, or that a truncation left. */
  readonly size?: number
  /** Absent on real processes. */
  readonly offset?: number
  /** The start of the written bytes, the new name, or the call that failed with its code. */
  readonly text?: string
  /** Afterwards, no file of the node showed the value. */
  readonly removesValue?: true
}

export type NodeEvent =
  | (Pick<Extract<SystemEvent, { type: 'node-dead' }>, 'type' | 'cause' | 'how' | 'wanted' | 'lostBytes'> & {
      /** The node was dead already, as when its power is cut after a crash point. */
      readonly wasDown?: true
    })
  | Extract<
      SystemEvent,
      {
        type:
          | 'node-started'
          | 'node-wiped'
          | 'node-paused'
          | 'node-resumed'
          | 'clock-set'
          | 'clock-reset'
          | 'member'
          | 'leadership-transferred'
      }
    >

/** Files of one kind differ only in the numbers of their names, such as the segments of a log. */
export function kindOfFile({ path }: { readonly path: string }): string {
  return path.replace(/\d+/g, '')
}
