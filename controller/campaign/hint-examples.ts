/** Stores one simulated run for each hint of a campaign. A valid simulation leaves no files, so it is repeated. */
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { HintTally } from '../../results/summaries/hints.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import { Interrupted, runSimulated } from '../run/simulate/simulate.ts'
import { storeSimulated } from '../run/simulate/store-simulated.ts'

export class HintExamples {
  readonly #hints: HintTally
  readonly #root: string
  /** The examples that are not stored yet, by their ids. */
  readonly #plans = new Map<string, Plan>()

  constructor(hints: HintTally, root: string) {
    this.#hints = hints
    this.#root = root
  }

  /** The tally must already have this run. */
  add({ plan, run }: FinishedRun): void {
    if (run.mode === 'sim' && run.hints && this.#hints.needs(run.id)) this.#plans.set(run.id, plan)
  }

  async store(signal: AbortSignal): Promise<void> {
    for (const { id, repeat } of this.#hints.rows()) {
      const plan = this.#plans.get(id)
      if (plan === undefined || signal.aborted) continue
      this.#plans.delete(id)
      try {
        const run = await runSimulated(plan, { signal })
        // After a campaign, `replay latest` and `shrink latest` must get its failure.
        const { dir } = await storeSimulated(plan, run, {
          root: this.#root,
          keepsLatest: true,
          ...(repeat && { repeat }),
        })
        this.#hints.stored(id, dir)
      } catch (error) {
        if (!(error instanceof Interrupted)) throw error
      }
    }
  }
}
