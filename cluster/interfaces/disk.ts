/** The faults of a disk, and the record of what they did. `docs/disks.md` has the model that all runtimes follow. */
import type { NodeId } from './operation.ts'

/** Breaks disks. A node may stop because of it, but it must never continue with wrong data. */
export interface DiskControl {
  /** Every operation takes `latencyUs` longer. A runtime that can slow only the syncs does that if they are given. */
  slow(node: NodeId, latencyUs: number, syncs?: SlowSyncs): void
  /**
   * `eio`: the calls in `failingCalls` fail, or with `aim` only that one. `enospc` counts only writes that need space. That of
   * `aim`, by default the next one, keeps a prefix, and all later ones fail.
   */
  fail(node: NodeId, kind: 'eio' | 'enospc', aim?: DiskAim): void
  /** One call returns only after `heal`, and then succeeds. */
  stall?(node: NodeId, aim: DiskAim): void
  /** Flips one bit in the synced part of a log. The last record is spared, as a node may drop it as torn by a crash. */
  flip?(node: NodeId): void
  /** Cuts off the end of a file. Only for third-party systems, whose files are damaged only on a minority of the nodes. */
  truncate?(node: NodeId): void
  /** Why `flip` and `truncate` would refuse one of these nodes now. Must be asked before a node is killed for them. */
  whyNoDamage?(nodes: readonly NodeId[]): string | undefined
  /** Ends all faults of the disk and repairs flipped bits. A dead node stays dead until `crash.restart`. */
  heal(node: NodeId): void
}

/** Each sync takes a random time up to the latency. */
export interface SlowSyncs {
  /** The limit for a sync in the background of another file than the log. A real snapshot may take seconds. */
  readonly otherFilesUs: number
}

export const aimedCalls = ['write', 'sync', 'rename'] as const

/** The one call that a fault strikes. */
export interface DiskAim {
  /** Only a failpoint aims at other calls than `aimedCalls`. */
  readonly call: NonNullable<DiskHit['call']>
  /** Counts the calls of this kind since the fault began, from 1. */
  readonly nth: number
  /** Calls on the log do not count, so the fault waits for a snapshot, a compaction or a vote. The log has the most syncs. */
  readonly sparesLog?: boolean
  /** The share of its bytes that the write keeps which fills the disk. See `keptBytes`. Default: 0.5. */
  readonly keptShare?: number
}

/** A fault that acts on the calls of a running node. */
export type DiskImpairment =
  | { readonly slowUs: number; readonly syncs?: SlowSyncs | undefined }
  | { readonly fails: 'eio' | 'enospc'; readonly aim?: DiskAim | undefined }
  | { readonly stalls: DiskAim }

/** The faults of a disk; `flip`: one of its bits was flipped; `truncate`: a file lost its end. */
export type DiskFault = 'slow' | 'stall' | 'eio' | 'enospc' | 'flip' | 'truncate'

/** What a fault did to one call or one file. */
export interface DiskHit {
  /**
   * - `eio`, `enospc`: the call failed.
   * - `short-write`: the write filled the disk. It kept `keptBytes` of its `askedBytes`.
   * - `stall`: the call waits until the disk is repaired.
   * - `flip`: a bit of the byte at `offset` changed.
   * - `truncate`: the file lost all bytes from `offset` on.
   * - `power-cut`: the file had `askedBytes` unsynced bytes from `offset` on, and kept `keptBytes` of them.
   * - `lost-sync`: a power cut took the `askedBytes` bytes from `offset` on, whose sync had failed before a later one succeeded.
   */
  readonly effect: 'eio' | 'enospc' | 'short-write' | 'stall' | 'flip' | 'truncate' | 'power-cut' | 'lost-sync'
  /** Relative to the node's directory, which is `.` itself. A file outside of it has its whole path. */
  readonly file: string
  /** Absent if the fault changed the file of a dead node. */
  readonly call?: 'open' | 'read' | 'write' | 'truncate' | 'sync' | 'rename' | 'remove'
  /** These three fields are absent where they do not apply, or the runtime does not know them. */
  readonly offset?: number
  readonly askedBytes?: number
  readonly keptBytes?: number
  /** The model lets this call succeed: it needed no space, or its file is outside the directory. `strace` cannot spare each one. */
  readonly isStray?: true
}

/** The calls that fail until the repair. On a full disk, a write fails only if it needs space. */
export const failingCalls: Readonly<Record<'eio' | 'enospc', readonly NonNullable<DiskHit['call']>[]>> = {
  eio: ['read', 'write', 'sync', 'rename'],
  enospc: ['write'],
}

/** The calls that a fault has met. */
export interface DiskCounts {
  /** Were slow or stalled. */
  slowed: number
  /** Failed, or were short. */
  failed: number
  /** Would have filled the disk, but needed no space. Absent if there were none. */
  fitted?: number
}

export function faultOf(impairment: DiskImpairment): DiskFault {
  return 'fails' in impairment ? impairment.fails : 'stalls' in impairment ? 'stall' : 'slow'
}

/** The length of the prefix that fills the disk. It has at least one byte, and lacks at least one. */
export function keptBytes(askedBytes: number, { keptShare = 0.5 }: Pick<DiskAim, 'keptShare'> = {}): number {
  return Math.max(0, Math.min(askedBytes - 1, Math.max(1, Math.floor(askedBytes * keptShare))))
}

const maxHits = 12

/** Wraps `report` for one fault or one power cut. It passes only the first hit of each kind on each file, and few in all. */
export function boundedHits(report: (hit: DiskHit) => void): (hit: DiskHit) => void {
  const seen = new Set<string>()
  return (hit) => {
    const kind = `${hit.effect} ${hit.call} ${hit.file}`
    if (seen.size >= maxHits || seen.has(kind)) return
    seen.add(kind)
    report(hit)
  }
}
