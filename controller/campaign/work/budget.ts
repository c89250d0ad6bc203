/** Divides the time of one part of a campaign between its runs and the work on its findings. */

import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { isIsolated } from '../../run/simulate/simulate.ts'
import type { TaskName } from './task.ts'

/** The most time for shrinking, retesting or confirming one finding. */
const mostMs = { sim: 20_000, real: 300_000 }
/** The same for a simulation of the user's programs, whose tries take about ten times as long. */
const mostProgramsMs = 100_000
/** Enough for a few short real runs. */
const leastMs = { sim: 0, real: 60_000 }
/** A simulated search with less of its usual time rarely gets to a small plan. */
const searchShare = 0.4
/** A long campaign can afford more time for a reproducer that rarely fails. */
const retestShare = 0.01
/** The runs keep at least this share of the time. */
const runsShare = 0.5

/** The usual time for the work on one finding. */
export function findingMs(mode: Mode, system: string): number {
  return mode === 'sim' && isIsolated(system) ? mostProgramsMs : mostMs[mode]
}

interface Part {
  readonly mode: Mode
  readonly system: string
}

export class Budget {
  /** `Infinity` without a limit. */
  readonly endMs: number
  readonly mode: Mode
  readonly #forMs: number
  readonly #mostMs: number
  readonly #nowMs: () => number
  readonly #startMs: number
  #runsEndedMs = 0
  /** The number of the runs that have ended, and the sum of their durations. */
  #runs = 0
  #runsMs = 0

  constructor({ mode, system }: Part, forMs: number, nowMs: () => number) {
    this.mode = mode
    this.#mostMs = findingMs(mode, system)
    this.#forMs = forMs
    this.#nowMs = nowMs
    this.#startMs = nowMs()
    this.endMs = this.#startMs + forMs
  }

  get leftMs(): number {
    return Math.max(0, this.endMs - this.#nowMs())
  }

  /** `seconds` is the duration of a run that has just ended. */
  addRun(seconds: number): void {
    this.#runsEndedMs = this.#nowMs()
    this.#runs++
    this.#runsMs += seconds * 1000
  }

  /** Whether a run of the usual length would end before the time that is reserved for the pending work. */
  hasTimeForRun(pending: readonly TaskName[]): boolean {
    const runMs = this.mode === 'real' ? this.#runsMs / Math.max(1, this.#runs) : 0
    return this.leftMs > runMs + this.#reservedMs(pending)
  }

  #reservedMs(pending: readonly TaskName[]): number {
    const neededMs = pending.reduce((sum, task) => sum + this.#usualMs(task), 0)
    return Math.min(neededMs, this.#forMs * (1 - runsShare))
  }

  /** The time for the next finding. If the time is too short for all, the first ones get enough for a few runs. */
  msFor(work: TaskName, pending: readonly TaskName[]): number {
    const enoughMs = this.mode === 'sim' && work === 'shrink' ? this.#mostMs * searchShare : leastMs[this.mode]
    const shareMs = Math.max(this.leftMs / Math.max(1, pending.length), enoughMs)
    return Math.min(this.#usualMs(work), shareMs, this.leftMs)
  }

  /** Without a limit, a finding gets no more time than the runs took, except for the cheap retests of a simulation. */
  #usualMs(work: TaskName): number {
    const mode = this.mode
    if (Number.isFinite(this.#forMs)) return Math.max(this.#mostMs, work === 'retest' ? this.#forMs * retestShare : 0)
    if (mode === 'sim' && (work === 'retest' || work === 'recheck')) return this.#mostMs
    return Math.min(this.#mostMs, Math.max(leastMs[mode], this.#runsEndedMs - this.#startMs))
  }
}
