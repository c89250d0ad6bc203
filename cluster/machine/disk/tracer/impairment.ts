/**
 * One fault of a traced disk: what `strace` must inject for it now, and what it has done to the node's calls.
 *
 * `strace` can pick calls only by their names and by paths that it knows in advance. So a fault that aims at one call has
 * three stages, each with its own `strace`:
 *
 * 1. `search` counts the calls, and waits until the node works on a file that may be struck.
 * 2. `trap` holds back the next call of its kind, and lets it fail if the fault says so. A new file leads back to `search`.
 * 3. `done` leaves the disk alone, or keeps it full.
 *
 * `full-disk.ts` and `failing-disk.ts` choose the calls of the faults that last.
 */
import {
  boundedHits,
  type DiskAim,
  type DiskCounts,
  type DiskHit,
  type DiskImpairment,
} from '../../../interfaces/disk.ts'
import type { LogFiles } from '../log-files.ts'
import { filesIn, type NodeEntry } from '../node-files.ts'
import type { FileUse } from './calls.ts'
import { FailingDisk } from './failing-disk.ts'
import { FullDisk } from './full-disk.ts'
import { callsOf, type Injection, kindOf, maxHoldUs, otherChanges, socketCalls, streams } from './options.ts'
import { mapsFileIn } from './proc-files.ts'
import { shorten } from './short-write.ts'
import { type HeldWrite, heldWriteOf, isInAllocatedSpace } from './space.ts'

export interface ImpairmentOptions {
  readonly directory: string
  /** Counts the syncs that any trace of the node has shown. */
  readonly log: LogFiles
  /** Whether the run has power cuts, which learn less from a filtered trace. */
  readonly isWatched: boolean
  count(effect: keyof DiskCounts): void
  report(hit: DiskHit): void
  /** A call has failed that the model lets succeed. The node may exit, but the fault has not taken effect. */
  onStray(): void
}

/** `replace`: the fault needs another `strace`. `stall`: the present one must stay, as it holds the call back. */
export type Reaction = 'replace' | 'stall' | undefined

const changing = [...callsOf.write, ...streams, ...callsOf.rename, ...callsOf.sync, ...otherChanges]
/** Longer than any run. */
const untilDetached = 'delay_enter=4000000000'
/** In this time, the node is frozen before it writes to the file that it has opened. */
const afterOpen = 'delay_exit=50000'
/** If no sync was seen yet, the file that changed last counts as the log until another one has more syncs than this. */
const headStart = 3

export class Impairment {
  readonly #fault: DiskImpairment
  readonly #options: ImpairmentOptions
  readonly #report: (hit: DiskHit) => void
  readonly #aim: DiskAim | undefined
  #stage: 'search' | 'trap' | 'done' = 'done'
  /** How many calls must pass before the one that is struck. */
  #skips = 0
  #hasStrayed = false
  readonly #full: FullDisk | undefined
  readonly #failing: FailingDisk | undefined
  /** The writes that the trap of a full disk holds back. `filling` exists for those that need space. */
  readonly #held: { readonly file: string; readonly filling?: HeldWrite | undefined }[] = []

  constructor(fault: DiskImpairment, options: ImpairmentOptions) {
    this.#fault = fault
    this.#options = options
    this.#report = boundedHits(options.report)
    const nextWrite = 'fails' in fault && fault.fails === 'enospc' ? ({ call: 'write', nth: 1 } as const) : undefined
    this.#aim = 'stalls' in fault ? fault.stalls : 'fails' in fault ? (fault.aim ?? nextWrite) : undefined
    if (nextWrite) this.#full = new FullDisk(options.directory)
    if ('fails' in fault && this.#aim === undefined) this.#failing = new FailingDisk(options.directory)
    if (this.#aim === undefined) return
    this.#skips = this.#aim.nth - 1
    this.#stage = this.#skips > 0 || (this.#aim.sparesLog && this.#aim.call !== 'rename') ? 'search' : 'trap'
    if (!options.log.isUnknown) return
    const [newest] = filesIn(options.directory).sort((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)
    if (newest) options.log.countSyncs(newest.name, headStart)
  }

  /** Must be called once for each `strace`, with the processes of the node. */
  injection(pids: readonly number[]): Injection | undefined {
    const [fault, aim] = [this.#fault, this.#aim]
    const { directory, isWatched, log } = this.#options
    if ('slowUs' in fault) {
      // The filter hides `msync`.
      const isFiltered = !isWatched && !mapsFileIn(directory, pids)
      const calls = changing.filter((call) => isFiltered || !socketCalls.includes(call))
      return { calls, delay: `delay_enter=${fault.slowUs}`, isFiltered }
    }
    if (aim === undefined) return this.#failing?.injection(pids)
    if (this.#stage === 'done') return this.#full?.injection(pids)
    if (this.#stage === 'search') {
      const seen = [...callsOf.sync, ...callsOf[aim.call], ...(this.#full ? streams : [])]
      return { calls: callsOf.open, delay: afterOpen, isFiltered: false, seen }
    }
    const trap = this.#full?.trap()
    const isError = 'fails' in fault && fault.fails === 'eio'
    const needsMsync = aim.call === 'sync' && !aim.sparesLog && mapsFileIn(directory, pids)
    return {
      calls: trap?.calls ?? callsOf[aim.call],
      ...(isError ? { error: 'eio', delay: `delay_exit=${maxHoldUs}` } : { delay: untilDetached }),
      // The filter compares the names in a rename as they are written.
      isFiltered: aim.call !== 'rename' && !needsMsync,
      spares: (file: NodeEntry) => Boolean((aim.sparesLog && log.has(file.name)) || trap?.spares?.(file)),
    }
  }

  /** Whether calls fail until the repair, so that none may pass between one `strace` and the next. */
  get isLasting(): boolean {
    return this.#full !== undefined || this.#failing !== undefined
  }

  /** Whether the filter must learn the names of new files. */
  get followsNames(): boolean {
    return this.isAiming || this.#full !== undefined
  }

  /** Must be called regularly if the fault is lasting. Returns whether the node has done something that needs another `strace`. */
  review(pids: readonly number[]): boolean {
    return this.#failing?.endTurn(pids) ?? (this.#stage !== 'search' && this.#full?.findGrowth() === true)
  }

  /** Whether the fault still waits for its call. */
  get isAiming(): boolean {
    return this.#stage !== 'done'
  }

  /** A file has appeared that the trap does not cover. */
  searchAgain(): void {
    if (this.#stage === 'trap') this.#stage = 'search'
  }

  /** Returns the function for the calls that begin under this `injection`. */
  observer(injection: Injection | undefined): (use: FileUse) => Reaction {
    const stage = this.#stage
    const calls = injection?.calls ?? []
    return (use) => {
      if (stage === 'search') return this.#search(use)
      const isInjected = calls.some((name) => name.replace('?', '') === use.call.name)
      if (this.#full && stage === 'trap') return isInjected ? this.#examine(use, this.#full) : undefined
      this.#failing?.see(use)
      const reaction = isInjected ? this.#strike(use, stage === 'trap') : undefined
      return this.#full?.learn(use) ? 'replace' : reaction
    }
  }

  /**
   * Called when the node is frozen, before its `strace` lets go of the calls that it holds back. Returns the function to
   * call after them. Several writes at once stay whole, as the limit that shortens one could fail another with a wrong error.
   */
  release(): () => void {
    const [use, ...others] = this.#held.splice(0)
    const lift = use?.filling && this.#aim && others.length === 0 ? shorten(use.filling, this.#aim) : undefined
    return () => {
      const write = lift?.()
      if (use === undefined || write === undefined) return
      this.#options.count('failed')
      this.#report({ effect: 'short-write', file: use.file, call: 'write', ...write })
    }
  }

  #search({ call, file }: FileUse): Reaction {
    const kind = streams.includes(call.name) ? 'write' : kindOf(call.name)
    if (this.#stage !== 'search' || file.startsWith('/')) return undefined
    if (this.#aim?.sparesLog && this.#options.log.has(file)) return undefined
    const isAimed = kind === this.#aim?.call
    if (isAimed) this.#skips--
    if (this.#skips > 0 || !(isAimed || (kind === 'open' && /\bO_(WRONLY|RDWR)\b/.test(call.text)))) return undefined
    this.#stage = 'trap'
    return 'replace'
  }

  #examine(use: FileUse, full: FullDisk): Reaction {
    const write = heldWriteOf(use.call, use.thread)
    const need = full.examine(use, write)
    this.#held.push({ file: use.file, filling: need === 'fills' ? write : undefined })
    if (need === 'fills') this.#stage = 'done'
    if (need === 'fits') this.#options.count('fitted')
    return 'replace'
  }

  #strike(use: FileUse, isTrapped: boolean): Reaction {
    const fault = this.#fault
    // An injection without a filter also meets files outside the node's directory.
    if (use.file.startsWith('/') && 'slowUs' in fault) return undefined
    this.#stage = 'done'
    if ('slowUs' in fault) return void this.#options.count('slowed')
    const effect = 'fails' in fault ? fault.fails : 'stall'
    const hit = { effect, file: use.file, call: kindOf(use.call.name) ?? 'write' } as const
    if (effect !== 'stall' && this.#isStray(use)) this.#reportStray(hit)
    else {
      this.#options.count(effect === 'stall' ? 'slowed' : 'failed')
      if (isTrapped || use.file !== '/') this.#report(hit)
    }
    if (effect === 'stall') return 'stall'
    return isTrapped ? 'replace' : undefined
  }

  /** Whether the model lets a call succeed that `strace` has failed. */
  #isStray({ call, file, thread }: FileUse): boolean {
    if (file.startsWith('/')) return file !== '/'
    const write = this.#full && heldWriteOf(call, thread)
    return write !== undefined && isInAllocatedSpace(write)
  }

  /** The verdict of the run depends on this hit, so the limit of hits does not apply. */
  #reportStray(hit: DiskHit): void {
    if (!this.#hasStrayed) this.#options.report({ ...hit, isStray: true })
    this.#hasStrayed = true
    this.#options.onStray()
  }
}
