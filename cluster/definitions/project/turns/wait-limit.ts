/** Ends the waits for other commands. Any check of a plan can wait, so the limit belongs to the process and is no argument. */
import { UsageError } from '../../../base/usage.ts'

/** The wait was ended by a signal or a time limit. This is no `UsageError`, which callers take for an invalid plan. */
export class WaitInterrupted extends Error {
  readonly #project: string

  constructor(project: string) {
    super(`Stopped while another faultline command was using ${project}. Try again later, or use another checkout.`)
    this.#project = project
  }

  /** The error with which the library rejects. */
  asUsage(): UsageError {
    return new UsageError({
      given: `an interruption while another command used ${this.#project}`,
      expected: 'time to wait for its run or build',
    })
  }
}

export interface WaitLimit {
  isOver(): boolean
  /** Calls `wait`, which blocks the thread, in such a way that a signal still has an effect. */
  block(wait: () => void): void
}

/** The library sets no limit, because the process belongs to its caller. */
export let waitLimit: WaitLimit = { isOver: () => false, block: (wait) => wait() }

export function limitWaits(limit: WaitLimit): void {
  waitLimit = limit
}
