/** The time limit and the progress reports of one check. */
import type { StepContext } from '../../base/model.ts'

export interface Progress {
  /** Partitions that have their verdict. */
  readonly partitionsDone: number
  readonly partitions: number
  /** Configurations expanded, without those of the current attempt. */
  readonly explored: number
  /** The key that is being checked. */
  readonly key: string | undefined
}

export interface WatchOptions {
  readonly timeLimitMs?: number
  readonly now?: () => number
  readonly onProgress?: (progress: Progress) => void
}

/** The minimum work between two progress reports, in configurations and operations. */
const workPerReport = 1 << 16
/** The number of configurations that an engine expands between two calls of `isOver`, roughly. */
const workPerTimeCheck = 1 << 10

let onWork: (() => void) | undefined

/** Sets a function that all checks of this thread call regularly, also those within an explanation. */
export function observeWork(listener: (() => void) | undefined): void {
  onWork = listener
}

export class Watch implements StepContext {
  readonly #now: () => number
  readonly #end: number
  readonly #onProgress: ((progress: Progress) => void) | undefined
  #progress: Progress = { partitionsDone: 0, partitions: 0, explored: 0, key: undefined }
  #work = 0
  #isOver = false
  /** Whether a step of the model learned that the time is up. Its result is then meaningless. */
  hasStepSeenExpiry = false

  constructor({ timeLimitMs, now: given, onProgress }: WatchOptions) {
    this.#onProgress = onProgress
    // Without a limit no clock is needed, and the first use of `performance` in Node.js loads ten modules.
    if (timeLimitMs === undefined) {
      this.#now = () => 0
      this.#end = Number.POSITIVE_INFINITY
      return
    }
    const now = given ?? defaultClock()
    if (now === undefined) throw new TypeError('timeLimitMs was given without now, a monotonic clock in milliseconds')
    if (!(timeLimitMs >= 0)) throw new TypeError(`timeLimitMs is ${timeLimitMs}, but must be at least 0`)
    this.#now = now
    this.#end = now() + timeLimitMs
  }

  /** Whether the time is up. Called by the engines. Once true, it stays true. */
  readonly isOver = (): boolean => {
    onWork?.()
    if (this.#onProgress !== undefined) this.#addWork(workPerTimeCheck)
    return this.#isTimeUp()
  }

  /** Whether the time is up. Called by the model's steps. */
  expired(): boolean {
    if (this.#isTimeUp()) this.hasStepSeenExpiry = true
    return this.hasStepSeenExpiry
  }

  /** Called before each attempt. */
  begin(progress: Progress): void {
    this.#progress = progress
  }

  /** Called after each attempt. */
  end(progress: Progress, work: number): void {
    this.#progress = progress
    if (this.#onProgress !== undefined) this.#addWork(work)
  }

  #addWork(work: number): void {
    this.#work += work
    if (this.#work < workPerReport) return
    this.#work = 0
    this.#onProgress?.(this.#progress)
  }

  #isTimeUp(): boolean {
    this.#isOver ||= this.#end < Number.POSITIVE_INFINITY && this.#now() >= this.#end
    return this.#isOver
  }
}

function defaultClock(): (() => number) | undefined {
  const { performance } = globalThis as { readonly performance?: { now(): number } }
  return performance === undefined ? undefined : () => performance.now()
}
