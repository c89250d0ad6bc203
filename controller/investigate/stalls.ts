/**
 * Makes the tries of a stall affordable on real processes. The run that found the stall has waited for the whole bound. A
 * hurried try gives up after a few failovers, so its stall may be only a slow recovery. Three rules keep that harmless:
 *
 * 1. Only code that is known to stall is hurried. `verify` waits for the whole bound until the current code has failed.
 * 2. A hurried try reports no other failure that its short waits may have caused.
 * 3. Its stall counts in a rate only while no try has been served after a longer wait. For example, the old code failed
 *    five times after 8 s, and the new code serves after 20 s. The old code may have done so too.
 */
import { stallMs } from '../../nemesis/liveness/bound.ts'
import { hasFailed, type LivenessResult, measuredFailoverUs } from '../../nemesis/plan/liveness-check.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { RunFailure } from '../../results/findings/failures.ts'
import type { FindingName } from '../../results/findings/finding.ts'
import { failureNamed } from '../../results/findings/signatures.ts'
import { generalStall } from '../../results/findings/stalls.ts'
import { relationTo, type Wanted } from '../../results/findings/wanted.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'

/** The shorter wait for the tries of one stall. */
export interface Hurry {
  readonly stall: Wanted
  /** A try waits longer if its own start or failovers are slow. */
  readonly ms: number
}

/** A hurried try waits so many times as long as the slowest wait that has ended well. */
const margin = 2

/** Whether the failure is a majority that does not serve, or a failed recovery. Only a long wait shows these. */
export function isStall(failure: Pick<FindingName, 'signature'>): boolean {
  return waitOf(failure) !== undefined
}

/**
 * Returns `undefined` if the failure is no stall, or its plan has a short bound anyway. `failed` is a run that has shown
 * it, and `servedMs` is the longest wait of the tries that have passed.
 */
export function hurryFor(
  stall: Wanted,
  failed: { readonly plan: Plan; readonly outcome?: Outcome | undefined },
  servedMs = 0,
): Hurry | undefined {
  if (!hasLongBound(stall, failed.plan)) return undefined
  const failoverUs = measuredFailoverUs(absencesOf(failed.outcome)) ?? 0
  return { stall, ms: Math.ceil(Math.max(stallMs(failoverUs / 1000), margin * servedMs)) }
}

/** How long a real try has waited in vain for what this stall prevents. If it did not, its longest such wait. */
export function waitIn(stall: Wanted, { outcome, plan, run }: FinishedRun): { readonly waitMs?: number } {
  if (run.mode === 'sim' || !hasLongBound(stall, plan)) return {}
  const waitsMs = waitOf(stall) === 'majority' ? majorityWaitsMs(outcome) : recoveryWaitsMs(outcome)
  return { waitMs: Math.round(Math.max(0, ...waitsMs)) }
}

/** Whether an interrupted try had been waiting for so long that it may have been about to show this stall. */
export function mayHaveStalled(failure: Wanted, { outcome }: FinishedRun): boolean {
  return isStall(failure) && (outcome.openWaitMs ?? 0) >= stallMs(0)
}

/** A hurried try without the other failures that a longer wait might have prevented. */
export function withoutHasteFailures(finished: FinishedRun, { stall }: Pick<Hurry, 'stall'>): FinishedRun {
  // The final reads of a set may miss elements that were still on their way. A confirmed anomaly needs no such assumption.
  const areProven = finished.outcome.failures.every(({ anomaly, stall: kind }) => kind || anomaly?.confirmed !== false)
  const isCertain = (failure: RunFailure): boolean =>
    !isStall(failure) && (areProven || [undefined, 'crash', 'rule'].includes(failure.layer))
  const all = finished.run.failures
  const failures = all.filter((failure) => relationTo(stall, failure) === 'same' || isCertain(failure))
  if (failures.length === all.length) return finished
  const { signature: _signature, ...run } = finished.run
  const [first] = failures
  const kept = first
    ? { failures, signature: first.signature, outcome: first.outcome }
    : { failures, outcome: 'vacuous' as const }
  return { ...finished, run: { ...run, ...kept } }
}

function waitOf({ signature }: Pick<FindingName, 'signature'>): 'majority' | 'recovery' | undefined {
  const { cause, outcome } = failureNamed({ signature })
  if ((generalStall(cause)?.cause ?? cause) === 'no-progress') return 'majority'
  return outcome === 'stuck' ? 'recovery' : undefined
}

function hasLongBound(failure: Wanted, { end }: Plan): boolean {
  return waitOf(failure) === 'majority' || (waitOf(failure) === 'recovery' && end?.recovery !== undefined)
}

function absencesOf(outcome: Outcome | undefined): LivenessResult['absences'] {
  return outcome?.examinations?.flatMap(({ absences }) => absences) ?? []
}

function majorityWaitsMs(outcome: Outcome): number[] {
  const all = absencesOf(outcome)
  return (all.some(hasFailed) ? all.filter(hasFailed) : all.filter(({ servedBy }) => servedBy)).map(lengthMs)
}

/** A liveness check does not record its waits for the whole cluster. They lie within the time that it does not account for. */
function recoveryWaitsMs(outcome: Outcome): number[] {
  const { examinations: livenessResults = [], recovery } = outcome
  if (recovery === undefined) return []
  if (outcome.failures.some(({ type }) => type === 'recovery')) return [recovery.boundMs]
  const livenessCheckMs = livenessResults.map((each) =>
    [...each.absences, each.idle ?? [], each.busy ?? []]
      .flat()
      .reduce((left, part) => left - lengthMs(part), lengthMs(each)),
  )
  return [recovery.caughtUpMs ?? recovery.servedMs ?? 0, recovery.slowReadsMs ?? 0, ...livenessCheckMs]
}

function lengthMs({ fromUs, toUs }: Pick<LivenessResult, 'fromUs' | 'toUs'>): number {
  return (toUs - fromUs) / 1000
}
