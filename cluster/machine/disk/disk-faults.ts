/** Decides which calls a failing or stalling disk strikes, as `docs/disks.md` states it. The caller gives each its effect. */
import {
  boundedHits,
  type DiskAim,
  type DiskCounts,
  type DiskHit,
  type DiskImpairment,
  failingCalls,
  keptBytes,
} from '../../interfaces/disk.ts'
import { LogFiles } from './log-files.ts'

export type Failure = Extract<DiskImpairment, { fails: unknown }>

/** A call that is about to take effect. */
export type DiskCall = Pick<DiskHit, 'file' | 'offset' | 'askedBytes'> & { readonly call: NonNullable<DiskHit['call']> }

/** The place of a write in its file. */
export interface WriteSpace {
  /** How many of its first bytes fall into allocated space. */
  readonly allocatedBytes: number
  /** Whether it extends the file. */
  readonly isExtending: boolean
}

const appending: WriteSpace = { allocatedBytes: 0, isExtending: true }

/** The faults of one disk. They outlast the processes of its node. */
export class DiskFaults {
  /** The calls that were hit since the last repair. */
  counts: DiskCounts = { slowed: 0, failed: 0 }
  readonly #onHit: (hit: DiskHit) => void
  #report: (hit: DiskHit) => void
  /** The error of the calls in `failingCalls`. */
  #error: Failure['fails'] | undefined
  /** The faults that wait for their call. `nth` counts down. */
  #failure: { readonly fails: Failure['fails']; readonly aim: Countdown } | undefined
  #stall: Countdown | undefined
  readonly #stalled = new Set<() => void>()
  readonly #log = new LogFiles()

  constructor(onHit: (hit: DiskHit) => void = () => {}) {
    this.#onHit = onHit
    this.#report = boundedHits(onHit)
  }

  fail({ fails, aim = fails === 'enospc' ? { call: 'write', nth: 1 } : undefined }: Failure): void {
    if (aim === undefined) this.#error = fails
    else this.#failure = { fails, aim: { ...aim } }
  }

  stall(aim: DiskAim): void {
    this.#stall = { ...aim }
  }

  /** Ends all faults, and lets the stalled calls return. Returns the counts. */
  repair(): DiskCounts {
    const { counts } = this
    this.counts = { slowed: 0, failed: 0 }
    this.#error = this.#failure = this.#stall = undefined
    this.#report = boundedHits(this.#onHit)
    for (const end of [...this.#stalled]) end()
    return counts
  }

  /** Calls `done` at the next repair, or earlier if the returned function is called. */
  untilRepair(done: () => void): () => void {
    const end = (): void => {
      if (this.#stalled.delete(end)) done()
    }
    this.#stalled.add(end)
    return end
  }

  /** Must be called when a call begins. Returns whether it must wait for the repair. */
  stalls(call: DiskCall): boolean {
    if (call.call === 'sync') this.#log.countSyncs(call.file)
    if (this.#stall === undefined || !this.#isMeant(this.#stall, call) || --this.#stall.nth > 0) return false
    this.#stall = undefined
    this.counts.slowed++
    this.#report({ effect: 'stall', ...call })
    return true
  }

  /** The error with which the disk fails each call of this kind now. `enospc` applies only if it needs space. */
  errorOf(call: DiskCall['call']): Failure['fails'] | undefined {
    return this.#error && failingCalls[this.#error].includes(call) ? this.#error : undefined
  }

  /** Must be called before a call takes effect. Returns its error, or the number of bytes that a short write keeps. */
  strike(call: DiskCall, space = appending): Failure['fails'] | number | undefined {
    const result = this.#resultOf(call, space)
    if (result === undefined) return undefined
    this.counts.failed++
    this.#report(
      typeof result === 'number' ? { effect: 'short-write', ...call, keptBytes: result } : { effect: result, ...call },
    )
    return result
  }

  isLog(file: string): boolean {
    return this.#log.has(file)
  }

  #resultOf(call: DiskCall, { allocatedBytes, isExtending }: WriteSpace): Failure['fails'] | number | undefined {
    const isFitting = allocatedBytes > 0 && allocatedBytes === call.askedBytes
    const error = this.errorOf(call.call)
    if (error === 'enospc') return isFitting ? undefined : allocatedBytes || error
    if (error !== undefined || this.#failure === undefined || !this.#isMeant(this.#failure.aim, call)) return error
    const { aim, fails } = this.#failure
    if (fails === 'enospc' && isFitting) {
      if (aim.nth === 1) this.counts.fitted = (this.counts.fitted ?? 0) + 1
      return undefined
    }
    if (--aim.nth > 0) return undefined
    this.#failure = undefined
    if (fails === 'eio') return fails
    this.#error = fails
    // Linux fills a hole page by page, so it does not tear a record within one.
    return Math.max(allocatedBytes, isExtending ? keptBytes(call.askedBytes ?? 0, aim) : 0) || fails
  }

  #isMeant(aim: Countdown, { call, file }: DiskCall): boolean {
    return call === aim.call && !(aim.sparesLog && this.isLog(file))
  }
}

type Countdown = Omit<DiskAim, 'nth'> & { nth: number }
