/** Tells the user how far the runs of a campaign have come, and what they wait for, if they take long. */
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun } from '../run/parallel/planned-run.ts'
import { type RunProgress, waitText } from '../run/progress.ts'

const longMs = 5000
/** The simulated seconds that the start, the liveness checks and the recovery of a usual store stay below. */
const usualWaitsS = 60

interface Running {
  readonly sinceMs: number
  /** The simulated seconds so far, and those that the plan has for its main phase. */
  readonly seconds: number
  readonly plannedS: number
  readonly wait: string | undefined
  /** Present if the run was stopped, and had the time to check its history. */
  readonly checked?: FinishedRun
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

  /** Takes a run that was stopped before it had failed. */
  cutShort(checked: FinishedRun): void {
    const { id, seconds } = checked.run
    const running = this.#running.get(id)
    if (running) this.#running.set(id, { ...running, seconds, checked })
  }

  /** The end of the line of progress. Empty unless a run takes long. */
  progressText(): string {
    const [id, run] = [...this.#running].find(([, each]) => isLong(each) && (each.seconds > 0 || each.wait)) ?? []
    if (run === undefined) return ''
    const why = run.wait ?? (hasLongWaits(run) && 'after long waits for the store')
    return `; ${id} is ${[run.seconds > 0 && `at ${simulatedText(run.seconds)}`, why].filter(Boolean).join(', ')}`
  }

  /** The lines for the runs that have not ended. `isFirst`: the time limit has left the campaign without a run. */
  stoppedLines({ isFirst }: { isFirst: boolean }): string[] {
    return [...this.#running].flatMap(([id, run]) => {
      if (!isFirst && !isLong(run)) return []
      const result = run.checked ? 'without a failure so far' : 'and its history was not checked'
      const sentences = [
        `${id} was stopped at ${simulatedText(run.seconds)}, ${result}`,
        run.checked?.recorded?.cutoff?.inCallback,
        hasLongWaits(run) &&
          `Its --time is ${run.plannedS} s, but a run also waits for the store's failovers and recovery`,
        isFirst &&
          `A longer --for or a shorter ${hasLongWaits(run) ? 'timeout in the store' : '--time'} lets a run finish`,
      ]
      return sentences.filter(Boolean).join('. ')
    })
  }
}

export function simulatedText(seconds: number): string {
  return `${seconds.toFixed(1)} s of simulated time`
}

function isLong({ sinceMs }: Running): boolean {
  return performance.now() - sinceMs >= longMs
}

function hasLongWaits({ plannedS, seconds }: Running): boolean {
  return seconds > plannedS + Math.max(plannedS, usualWaitsS)
}
