/**
 * The valid runs that a campaign keeps: one for each hint, and one of each mode that its page offers as a passed run. A valid
 * simulation leaves no files, so it is repeated.
 */
import type { Plan } from '../../nemesis/plan/plan.ts'
import { type CampaignRun, isPlanned } from '../../results/findings/finding.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import { Interrupted, runSimulated } from '../run/simulate/simulate.ts'
import { storeSimulated } from '../run/simulate/store-simulated.ts'
import type { RunTotals } from './run-totals.ts'

/** With fewer valid simulations, the repetition of one would take too much of the campaign's time. */
const fewestValid = 4

export class ValidExamples {
  readonly #totals: Pick<RunTotals, 'hints' | 'passedRuns'>
  readonly #root: string
  /** The examples of hints that are not stored yet, by their ids. */
  readonly #plans = new Map<string, Plan>()
  /** The valid simulation with the lowest seed. */
  #first: Pick<FinishedRun, 'plan' | 'run'> | undefined
  #valid = 0

  constructor(totals: Pick<RunTotals, 'hints' | 'passedRuns'>, root: string) {
    this.#totals = totals
    this.#root = root
  }

  /** The totals must already have this run. */
  add({ plan, run }: FinishedRun): void {
    if (run.mode === 'sim' && run.hints && this.#totals.hints.needs(run.id)) this.#plans.set(run.id, plan)
    if (run.outcome !== 'valid' || !isPlanned(run) || this.#hasPassedRun(run.mode)) return
    if (run.dir !== undefined) this.#totals.passedRuns.push({ id: run.id, mode: run.mode ?? 'real', dir: run.dir })
    if (run.mode !== 'sim') return
    this.#valid++
    if ((run.seedNumber ?? 0) < (this.#first?.run.seedNumber ?? Infinity)) this.#first = { plan, run }
  }

  /** Whether the files of this real run must stay. */
  needs(id: string): boolean {
    return this.#totals.hints.needs(id) || this.#totals.passedRuns.some((each) => each.id === id)
  }

  /** `wantsPassedRun` is false if the user waits only for the first failure, and has got it. */
  async store(signal: AbortSignal, { wantsPassedRun = false } = {}): Promise<void> {
    for (const { id, repeat } of this.#totals.hints.rows()) {
      const plan = this.#plans.get(id)
      if (plan === undefined || signal.aborted) continue
      this.#plans.delete(id)
      const dir = await this.#stored(plan, repeat, signal)
      if (dir === undefined) continue
      this.#totals.hints.stored(id, dir)
      if (!this.#hasPassedRun('sim')) this.#totals.passedRuns.push({ id, mode: 'sim', dir })
    }
    const first = this.#first
    if (!first || !wantsPassedRun || this.#valid < fewestValid || this.#hasPassedRun('sim') || signal.aborted) return
    const dir = await this.#stored(first.plan, first.run.repeat, signal)
    if (dir !== undefined) this.#totals.passedRuns.push({ id: first.run.id, mode: 'sim', dir })
  }

  #hasPassedRun(mode: CampaignRun['mode']): boolean {
    return this.#totals.passedRuns.some((each) => each.mode === mode)
  }

  /** Returns the directory of the run, unless it was interrupted. */
  async #stored(plan: Plan, repeat: string | undefined, signal: AbortSignal): Promise<string | undefined> {
    try {
      const run = await runSimulated(plan, { signal, isStored: true })
      // After a campaign, `replay latest` and `shrink latest` must get its failure.
      return storeSimulated(plan, run, { root: this.#root, keepsLatest: true, ...(repeat && { repeat }) }).dir
    } catch (error) {
      if (error instanceof Interrupted) return undefined
      throw error
    }
  }
}
