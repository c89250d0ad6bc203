/**
 * The tape of a failed run: its whole messages and, in a simulation, the requests and disk calls of each node. The trail of
 * a report is read from it. A tape is unmasked and never stored. Its times are on the history's clock.
 */
import type { NodeId } from './operation.ts'
import type { RaftFacts } from './raft-facts.ts'
import type { Stack } from './stacks.ts'

export interface Tape {
  /** In the order of their ids. */
  readonly messages: readonly TapedMessage[]
  /**
   * Whether `messages` has every message that was sent in this period, each with its whole body and its receipt. `only`
   * narrows the question to what one node has sent, or to what one node has received.
   */
  isComplete(fromUs: number, toUs: number, only?: Ends): boolean
  /** The JSON of each entry of an append. Empty if they are unknown. */
  entriesOf(message: TapedMessage): readonly string[]
  /** Stores this message with the run, so that the report can open it. */
  keep(message: TapedMessage): void
  /** The node's side of the client's operation with these times. `undefined` unless the runtime has seen exactly that one. */
  exchangeOf(operation: {
    readonly node: NodeId
    readonly callUs: number
    readonly returnUs: number
  }): ClientExchange | undefined
  /** In order. Absent unless the runtime has seen every call on the files of the nodes. */
  readonly disk?: readonly DiskStep[] | undefined
  /** In order for each node. Only real processes have it, in runs with power cuts. */
  readonly traced?: readonly TracedCall[] | undefined
}

export interface Ends {
  readonly from?: NodeId
  readonly to?: NodeId
}

/** When a node did something. */
export interface Instant {
  readonly timeUs: number
  /** Counts all instants of a tape, so it orders those with the same time. */
  readonly order: number
}

let instants = 0

/** Its order is above that of all earlier instants. */
export function instantAt(timeUs: number): Instant {
  return { timeUs, order: instants++ }
}

/** The instant on a clock that begins at `startUs`. */
export function since(startUs: number, { timeUs, order }: Instant): Instant {
  return { timeUs: timeUs - startUs, order }
}

/** The part of a tape that comes from the runtime, on the runtime's clock. */
export type NodeTape = Pick<Tape, 'exchangeOf' | 'disk' | 'traced'>

export interface TapedMessage {
  readonly id: number
  readonly from: NodeId
  readonly to: NodeId
  /** On real processes: when the tester saw it, which a cut may delay until its heal. */
  readonly sent: Instant
  /** A cut has delayed its connection, so it may have been sent before that. */
  readonly isDelayed?: boolean | undefined
  /** When the receiving process first read it. On real processes: when it reached the node's socket, if that is certain. */
  readonly received?: Instant | undefined
  /** The following fields are as in `NodeMessage`. */
  readonly type: string
  readonly term?: number | undefined
  readonly raft?: RaftFacts | undefined
  readonly isHeartbeat: boolean
  readonly requestId?: number | undefined
  readonly path?: string | undefined
  readonly status?: number | undefined
  readonly stack?: Stack | undefined
  /** Its body. */
  readonly json?: string | undefined
}

export interface ClientExchange {
  readonly received: Instant
  readonly responded: Instant
  /** The user's code that sent the response. */
  readonly stack?: Stack | undefined
}

export type DiskStep = FileCall | DiskState

/** A call on a file of a node, at the instant at which it took effect. */
export type FileCall = {
  readonly node: NodeId
  readonly at: Instant
  /** The file's present name, relative to the node's directory if it is in there. */
  readonly path: string
  /** Identifies the file on its node, also after a rename. 0 for a call that found no file. */
  readonly inode: number
  readonly stack?: Stack | undefined
} & FileEffect

export type FileEffect =
  | { readonly type: 'create' | 'remove' | 'read' }
  | { readonly type: 'write'; readonly offset: number; readonly bytes: Uint8Array }
  | { readonly type: 'truncate'; readonly size: number }
  | { readonly type: 'rename'; readonly to: string }
  /** The sync covers the writes before `began`. */
  | { readonly type: 'sync'; readonly began: Instant }
  /** A call that failed with a code such as `EIO`, `ENOSPC` or `ENOENT`. */
  | { readonly type: 'error'; readonly call: string; readonly code: string }

/** All files of a node at its start, and after each change that no `FileCall` describes. */
export interface DiskState {
  readonly type: 'state'
  readonly node: NodeId
  readonly at: Instant
  readonly cause: 'start' | 'power-cut' | 'wipe' | 'corruption' | 'other'
  readonly files: readonly { readonly path: string; readonly inode: number; readonly bytes: Uint8Array }[]
}

/** What `strace` has shown of the files of a node. A call ran from `began` to `at`. */
export type TracedCall = { readonly node: NodeId; readonly began: Instant; readonly at: Instant } & (
  | { readonly type: 'write'; readonly path: string; readonly size: number; readonly bytes: Uint8Array }
  | { readonly type: 'sync'; readonly path: string }
  /** A file with this last component was renamed, truncated or removed. */
  | { readonly type: 'change'; readonly name: string }
  /** In this period, the node may have done anything to its files without a call on the tape. */
  | { readonly type: 'gap' }
)

/** Of a long write, `bytes` are only the first ones. */
export type TracedWrite = Extract<TracedCall, { type: 'write' }>

/** A tape has no `disk` if its steps need more memory than this. */
export const diskBytesAtMost = 256 * 2 ** 20
const bytesPerStep = 400

export function memoryOf(step: DiskStep): number {
  if (step.type === 'state') return step.files.reduce((sum, { bytes }) => sum + bytesPerStep + bytes.length, 0)
  return bytesPerStep + (step.type === 'write' ? step.bytes.length : 0)
}
