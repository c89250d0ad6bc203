/** Reports how far a node has committed and applied its log, at most ten times a second. */
import type { Env } from '../../interfaces/program/env.ts'

export interface Progress {
  readonly commit: number
  readonly applied: number
}

const intervalUs = 100_000

export class ProgressReporter {
  #env: Env
  #read: () => Progress
  #isWaiting = false

  constructor(env: Env, read: () => Progress) {
    this.#env = env
    this.#read = read
  }

  /** Must be called after each change. The state at the end of the interval is reported. */
  changed(): void {
    if (this.#isWaiting) return
    this.#isWaiting = true
    this.#env.clock.after(intervalUs, () => {
      this.#isWaiting = false
      const { commit, applied } = this.#read()
      this.#env.report({ type: 'progress', commit, applied })
    })
  }
}
