/** Tells the user how far the runs of a campaign have come, and what they wait for, if they take long. */
import type { PlannedRun } from '../../../run/parallel/planned-run.ts'
import { type RunProgress, waitText } from '../../../run/progress.ts'

const longMs = 5000
/** The simulated seconds that the start, the liveness checks and the recovery of a usual store stay below. */
const usualWaitsS = 60

interface Running {
  readonly sinceMs: number
  /** The simulated seconds so far, and those that the plan has for its main phase. */
  readonly seconds: number
  readonly plannedS: number
  readonly wait: string | undefined
}

export class LongRuns {
  /** By the id of the run, oldest first. */
  readonly #running = new Map<string, Running>()

  /** A real run has no simulated seconds. */
  update({ id, mode, plan }: Pick<PlannedRun, 'id' | 'mode' | 'plan'>, progress: RunProgress): void {
    const seconds = mode === 'real' ? 0 : progress.nowUs / 1e6
    const sinceMs = this.#running.get(id)?.sinceMs ?? performance.now()
    this.#running.set(id, { sinceMs, seconds, plannedS: plan.durationMs / 1000, wait: waitText(progress) })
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
    const hasLongWaits = run.seconds > run.plannedS + Math.max(run.plannedS, usualWaitsS)
    const why = run.wait ?? (hasLongWaits && 'after long waits for the store')
    return `; ${id} is ${[run.seconds > 0 && `at ${simulatedText(run.seconds)}`, why].filter(Boolean).join(', ')}`
  }
}

export function simulatedText(seconds: number): string {
  return `${seconds.toFixed(1)} s of simulated time`
}
