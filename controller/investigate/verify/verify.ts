/** `verify`: asks `next` for a step, and runs its tries, until there is an answer or the time is over. */

import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { explain } from '../../run/simulate/explain.ts'
import { storeSimulated } from '../../run/simulate/store-simulated.ts'
import { writeOriginal } from '../shrink/original.ts'
import { hurryFor } from '../stalls.ts'
import { keepingOnlyMisses, nowOf, showing, type Tried, tryPlans, withTimeLimit } from '../try-plans.ts'
import { judged, knownIssuesIn, tolerating } from './judged.ts'
import { next, type Step, type Verdict } from './next.ts'
import { runnablePlan } from './options.ts'
import { plannedTriesOf } from './planned-tries.ts'
import type { Reproducer } from './reproducer.ts'
import { type Progress, Verifier, type VerifierOptions } from './verifier.ts'

export const usualVerifyMs = 300_000

const nearbyPlans = { sim: { usual: 30, least: 6 }, real: { usual: 6, least: 2 } }

/** The nearby plans that a fix must pass. Any failure of such a plan shows, so the `findings` of one command share them. */
export function nearbyCount({ isFromFile, mode }: Reproducer, findings = 1): number {
  const { least, usual } = nearbyPlans[mode]
  return isFromFile ? least : Math.max(least, Math.ceil(usual / findings))
}

export interface VerifyOptions extends VerifierOptions {
  readonly forMs: number
  readonly onStep?: (step: Step, progress: Progress) => void
}

export type Verification = Progress &
  Verdict & {
    /** The first try with the named failure. Its run is stored. */
    readonly failure: FinishedRun | undefined
    readonly isInterrupted: boolean
    readonly spentMs: number
  }

/** Throws a `UsageError` if the reproducer cannot run with these options, and a `StoreError` if a try cannot be stored. */
export async function verify(reproducer: Reproducer, options: VerifyOptions): Promise<Verification> {
  const { forMs, onStep, trials } = options
  const startMs = nowOf(trials)
  const leftMs = (): number => startMs + forMs - nowOf(trials)
  const verifier = new Verifier(reproducer, options)
  let decision = next(verifier.progress)
  for (let hasTime = true; 'step' in decision && hasTime; decision = next(verifier.progress)) {
    if (leftMs() <= 0 || trials.signal.aborted) break
    onStep?.(decision.step, verifier.progress)
    hasTime = await verifier.run(decision.step, leftMs())
  }
  const { progress } = verifier
  const late: Verdict = progress.hasFailed ? { answer: 'still failing' } : { answer: 'undecided', doubt: 'time' }
  const verdict = 'step' in decision ? late : decision
  if (verdict.answer === 'fixed') verifier.mark('isProof')
  const failure = await stored(verifier.failure, trials.root, withTimeLimit(trials.signal, leftMs()))
  if (failure?.run.dir && progress.hasMoved)
    writeOriginal(failure.run.dir, reproducer.otherPlans?.[0] ?? reproducer.plan)
  return { ...progress, ...verdict, failure, isInterrupted: trials.signal.aborted, spentMs: nowOf(trials) - startMs }
}

/**
 * Whether the reproducer passes as for a fix, with code that still has its failure in other plans. A campaign may ask this
 * each night, so two more tries must pass. None is stored, because each failure would count as an attempt.
 */
export async function passesAgain(
  reproducer: Reproducer,
  { forMs, set = {}, trials }: Pick<VerifyOptions, 'forMs' | 'set' | 'trials'>,
): Promise<boolean> {
  const { finding, mode } = reproducer
  const { needed } = new Verifier(reproducer, { trials, set, nearby: 0 }).progress
  const plannedTries = [...plannedTriesOf(reproducer, { stored: 1, seeds: needed + 1 })]
  const plans = plannedTries.map(({ plan }) => runnablePlan(plan, mode, set))
  const isTolerated = tolerating(knownIssuesIn(trials.root))
  const isHit = (finished: FinishedRun): boolean => judged(reproducer, finished, isTolerated).result !== 'passed'
  const options = { forMs, isHit, isOver: ({ hits }: Tried) => hits.length > 0, hurry: hurryFor(finding, reproducer) }
  const { hits, tries } = await tryPlans(plans, keepingOnlyMisses({ ...trials, mode }, showing(finding)), options)
  return hits.length === 0 && tries === plans.length
}

/** What a finding keeps of the answer `fixed`. Code that has passed only with other options is not confirmed. */
export function confirmedIn({ changes, codeFingerprint }: Verification): { provedCode?: string } {
  return codeFingerprint === undefined || Object.keys(changes).length > 0 ? {} : { provedCode: codeFingerprint }
}

/** A simulated try has no files yet. The signal ends the second simulation that gives its trail. */
async function stored(
  finished: FinishedRun | undefined,
  root: string,
  signal: AbortSignal,
): Promise<FinishedRun | undefined> {
  if (finished?.run.mode !== 'sim') return finished
  const { plan, run, simulated = finished } = finished
  const explained = await explain(plan, simulated, { signal })
  const { dir } = storeSimulated(plan, explained, { root })
  // A new process may not repeat the failure.
  const { outcome } = explained.outcome.outcome === finished.outcome.outcome ? explained : finished
  return { ...finished, outcome, run: { ...run, dir } }
}
