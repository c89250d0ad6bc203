/** Tells the user how far the simulated runs of a campaign have come, if they take long. */
import type { PlannedRun } from '../run/parallel/planned-run.ts'

const longMs = 5000
/** The simulated seconds that the start, the liveness checks and the recovery of a usual store stay below. */
const usualWaitsS = 60

interface Running {
  readonly sinceMs: number
  /** The simulated seconds so far, and those that the plan has for its main phase. */
  readonly seconds: number
  readonly plannedS: number
}

export class LongRuns {
  /** By the id of the run, oldest first. */
  readonly #running = new Map<string, Running>()

  update({ id, plan }: Pick<PlannedRun, 'id' | 'plan'>, seconds: number): void {
    const sinceMs = this.#running.get(id)?.sinceMs ?? performance.now()
    this.#running.set(id, { sinceMs, seconds, plannedS: plan.durationMs / 1000 })
  }

  end(id: string): void {
    this.#running.delete(id)
  }

  /** The end of the line of progress. Empty unless a run takes long. */
  progressText(): string {
    const [[id, run] = []] = this.#running
    if (!run || performance.now() - run.sinceMs < longMs || run.seconds === 0) return ''
    const hasLongWaits = run.seconds > run.plannedS + Math.max(run.plannedS, usualWaitsS)
    return `; ${id} is at ${simulatedText(run.seconds)}${hasLongWaits ? ', after long waits for the store' : ''}`
  }
}

export function simulatedText(seconds: number): string {
  return `${seconds.toFixed(1)} s of simulated time`
}
