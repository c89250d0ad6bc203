/** Tells the user how far the simulated runs of a campaign have come, if they take long. */
import type { FinishedRun } from '../run/parallel/finished-run.ts'

const longMs = 5000

export class LongRuns {
  /** By the id of the run, oldest first. */
  readonly #running = new Map<string, { readonly sinceMs: number; readonly seconds: number }>()

  update(id: string, seconds: number): void {
    this.#running.set(id, { sinceMs: this.#running.get(id)?.sinceMs ?? performance.now(), seconds })
  }

  end(id: string): void {
    this.#running.delete(id)
  }

  /** The end of the line of progress. Empty unless a run takes long. */
  progressText(): string {
    const [[id, run] = []] = this.#running
    return run && isLong(run) ? `; ${id} is at ${simulatedText(run.seconds)}` : ''
  }

  /** The line for a run that was stopped before it had failed. `isFirst`: the time limit has left the campaign without a run. */
  cutShortText({ run, recorded }: FinishedRun, { isFirst }: { isFirst: boolean }): string | undefined {
    if (!isFirst && !isLong(this.#running.get(run.id))) return undefined
    const advice = isFirst ? '. A longer --for or a shorter --time lets a run finish' : ''
    const where = recorded?.cutoff?.inCallback ? `. ${recorded.cutoff.inCallback}` : ''
    return `${run.id} was stopped at ${simulatedText(run.seconds)}, without a failure so far${where}${advice}`
  }
}

export function simulatedText(seconds: number): string {
  return `${seconds.toFixed(1)} s of simulated time`
}

function isLong(run: { readonly sinceMs: number } | undefined): boolean {
  return run !== undefined && performance.now() - run.sinceMs >= longMs
}
