/** Tries the findings of a simulation on real processes. A miss proves nothing, so it changes no status or exit code. */
import { basename } from 'node:path'
import { UsageError } from '../../cluster/base/usage.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { findingNamed } from '../../results/findings/causes.ts'
import type { CampaignRun, Confirmation, Finding } from '../../results/findings/finding.ts'
import { failuresIn, findingOf } from '../../results/findings/grouping.ts'
import { resolveRunOrFinding } from '../../results/findings/resolve.ts'
import { storeFindings } from '../../results/findings/store.ts'
import type { Wanted } from '../../results/findings/wanted.ts'
import { plural } from '../../results/report/figures.ts'
import { DamagedRunError, readWithoutHistory } from '../../results/store/load.ts'
import { outcomes } from '../../results/store/outcome.ts'
import type { FinishedRun } from '../batch/finished-run.ts'
import { endingAtViolation, keepingOthers, showing, type Trials, tryPlans, withSeed } from '../batch/try-plans.ts'
import { soughtIn } from '../findings/example.ts'
import { focusedPlans } from '../findings/focus.ts'
import { showProgress } from '../terminal/display.ts'
import { runnablePlan } from '../verify/options.ts'
import type { ExamplesOptions, ReviewOptions } from './examples.ts'
import type { CampaignResults } from './results.ts'

/** The most tries of one finding in one campaign. */
const mostTries = 12
/** The tries take the reproducer and this many focused plans in turn. */
const mostFocused = 3
/** A simulated reproducer is often too short for real timing. The focused plans repeat its faults for up to this time. */
const focusedMs = 15_000

export class Confirmations {
  readonly #results: CampaignResults
  readonly #options: ExamplesOptions

  constructor(results: CampaignResults, options: ExamplesOptions) {
    this.#results = results
    this.#options = options
  }

  /** How many findings the next review would try. */
  get pending(): number {
    return this.#open().filter((finding) => !this.#isTried(finding) && !this.#realRunOf(finding)).length
  }

  /** `forMs` returns the time for the next finding. Throws a `StoreError` if a result cannot be stored. */
  async review(forMs: () => number, onOther: ReviewOptions['onOther']): Promise<void> {
    const { root, signal, jobs, nowMs, doTries } = this.#options
    for (const finding of this.#open()) {
      let tries = finding.confirmation?.tries ?? 0
      const run = this.#realRunOf(finding)
      if (run !== undefined) this.#store(finding, { tries, ...confirmedBy(run) })
      if (run !== undefined || this.#isTried(finding)) continue
      const progress = showProgress(
        () => `trying ${finding.signature} on real processes: ${plural(tries, 'try', 'tries')}`,
      )
      const isKept = keepingOthers(this.#results.findings(), (other) => progress.print(onOther(other)))
      const trials: Trials = {
        ...{ mode: 'real', root, signal, jobs, isKept },
        ...{ ...(nowMs && { nowMs }), ...(doTries && { doRuns: doTries }) },
      }
      const onTry = (finished: FinishedRun): void => {
        tries += Number(isMeaningful(finished))
      }
      const result = await this.#try(finding, trials, { forMs: forMs(), onTry }).finally(progress.stop)
      this.#store(finding, { tries, ...result })
    }
  }

  /** The failures of the system that this campaign has seen, but only in simulation so far. */
  #open(): Finding[] {
    return this.#results
      .findings()
      .filter(({ outcome, sightings }) => outcomes[outcome].exitCode === 1 && sightings.at(-1)?.hits !== 0)
      .filter(({ confirmation, example }) => (confirmation ? !confirmation.isConfirmed : example.mode === 'sim'))
  }

  #isTried({ confirmation }: Finding): boolean {
    return confirmation?.campaign === basename(this.#options.dir)
  }

  #realRunOf({ signature }: Finding): CampaignRun | undefined {
    const findings = this.#results.findings()
    return this.#results
      .runs()
      .filter(({ mode }) => mode === 'real')
      .find((run) => failuresIn(run).some((failure) => findingOf(failure, findings)?.signature === signature))
  }

  async #try(
    finding: Finding,
    trials: Trials,
    options: { readonly forMs: number; readonly onTry: (finished: FinishedRun) => void },
  ): Promise<Result> {
    try {
      const { plans, wanted } = realTriesOf(finding, this.#options)
      const [hit] = (
        await tryPlans(plans, trials, {
          ...options,
          isHit: showing(wanted),
          isOver: ({ hits }) => hits.length > 0,
          keepsHit: () => true,
        })
      ).hits
      return hit === undefined ? { isConfirmed: false } : confirmedBy(hit.run)
    } catch (error) {
      if (error instanceof UsageError) return { isConfirmed: false, problem: error.usage.given }
      if (error instanceof DamagedRunError) return { isConfirmed: false, problem: error.message }
      throw error
    }
  }

  #store({ signature }: Finding, result: Omit<Confirmation, 'campaign'>): void {
    const results = this.#results
    const finding = findingNamed(results.findings(), signature)
    if (finding === undefined) return // The tries have joined it to another finding.
    const changed = { ...finding, confirmation: { campaign: basename(this.#options.dir), ...result } }
    results.known = [...results.known.filter((each) => !findingNamed([each], signature)), changed]
    storeFindings(this.#options.root, [changed])
  }
}

type Result = Omit<Confirmation, 'campaign' | 'tries'>

function confirmedBy({ dir }: CampaignRun): Result {
  return { isConfirmed: true, ...(dir !== undefined && { run: basename(dir) }) }
}

/** A try that tested nothing is no evidence against the finding. */
function isMeaningful({ run: { outcome } }: FinishedRun): boolean {
  return outcome === 'valid' || outcomes[outcome].exitCode === 1
}

/** Throws a `UsageError` if real processes lack a fault of the reproducer. */
function realTriesOf(finding: Finding, { root, system }: ExamplesOptions): { plans: Plan[]; wanted: Wanted } {
  const run = readWithoutHistory(resolveRunOrFinding(root, finding.signature).dir)
  const { world: _world, ...simulated } = run.plan
  // The definition may have been moved.
  const plan = runnablePlan({ ...simulated, system: { ...simulated.system, name: system } }, 'real', {})
  const sought = run.outcome && soughtIn(plan, run.outcome, root, finding)
  const longer = { ...plan, durationMs: Math.max(plan.durationMs, focusedMs) }
  const focused = sought ? focusedPlans({ ...run, plan: longer }, sought).slice(0, mostFocused) : []
  const turn = [endingAtViolation(plan), ...focused]
  const before = finding.confirmation?.tries ?? 0
  const plans = Array.from({ length: mostTries }, (_none, at) =>
    withSeed(turn[at % turn.length] ?? plan, `try-${before + at + 1}`),
  )
  return { plans, wanted: sought?.finding ?? finding }
}
