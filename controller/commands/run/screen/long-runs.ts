/** Tells the user how far the runs of a campaign have come, and what they wait for, if they take long. */
import type { PlannedRun } from '../../../run/parallel/planned-run.ts'
import { type RunProgress, waitText } from '../../../run/progress.ts'

const longMs = 5000

interface Running {
  readonly sinceMs: number
  /** The simulated seconds so far. */
  readonly seconds: number
  readonly wait: string | undefined
}

export class LongRuns {
  /** By the id of the run, oldest first. */
  readonly #running = new Map<string, Running>()

  /** A real run has no simulated seconds. */
  update({ id, mode }: Pick<PlannedRun, 'id' | 'mode'>, progress: RunProgress): void {
    const seconds = mode === 'real' ? 0 : progress.nowUs / 1e6
    const sinceMs = this.#running.get(id)?.sinceMs ?? performance.now()
    this.#running.set(id, { sinceMs, seconds, wait: waitText(progress) })
  }

  end(id: string): void {
    this.#running.delete(id)
  }

  /** The end of the line of progress. Empty unless a run takes long. */
  progressText(): string {
    const isLong = ({ seconds, sinceMs, wait }: Running): boolean =>
      performance.now() - sinceMs >= longMs && (seconds > 0 || wait !== undefined)
    const [id, run] = [...this.#running].find(([, each]) => isLong(each)) ?? []
    if (run === undefined) return ''
    return `; ${id} is ${[run.seconds > 0 && `at ${simulatedText(run.seconds)}`, run.wait].filter(Boolean).join(', ')}`
  }
}

export function simulatedText(seconds: number): string {
  return `${seconds.toFixed(1)} s of simulated time`
}
