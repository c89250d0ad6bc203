/** The result of one run of a campaign: plain data, so that it can be sent between threads and machines. */

import type { Sighting } from '../../../nemesis/failpoints/failpoints.ts'
import { parseFaultId } from '../../../nemesis/plan/fault-id.ts'
import { planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import { effectiveKinds, type FaultEvidence, type Plan, tookEffect } from '../../../nemesis/plan/plan.ts'
import { allScenarios } from '../../../nemesis/scenarios/scenarios.ts'
import { coveragePointsOf } from '../../../results/analysis/coverage/of-run.ts'
import { tallyOf } from '../../../results/analysis/coverage/tally.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import type { CampaignRun } from '../../../results/findings/finding.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { explanationOf, storedHeadlineOf } from '../../../results/headline/headline.ts'
import { explain as causeOf } from '../../../results/headline/why.ts'
import { failureIn } from '../../../results/store/failure.ts'
import { DamagedRunError, readRun } from '../../../results/store/load.ts'
import { isFailure, type Outcome, outcomes } from '../../../results/store/outcome.ts'
import { hintsOf } from '../../../results/text/campaign/hints.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { numberOf } from '../../planning/inputs/seed.ts'
import type { SessionResult } from '../judge/session-result.ts'
import { newlyRefused } from '../payload-probe.ts'
import type { ProbeOptions } from '../probe.ts'
import { endingSoon } from '../session/end-policy.ts'
import { type ExplainOptions, explain } from '../simulate/explain.ts'
import { probers } from '../simulate/probers.ts'
import { planAsRun, runSimulated, type SimulatedRun, type SimulateOptions } from '../simulate/simulate.ts'
import { asWord, type PlannedRun } from './planned-run.ts'

export interface FinishedRun {
  readonly run: CampaignRun
  readonly plan: Plan
  readonly outcome: Outcome
  /** The kinds of faults that took effect. */
  readonly effects?: readonly string[]
  /** Names the payloads of the plan that the store no longer takes. Only a run with `repeatsProbe` has it. */
  readonly refusedPayloads?: string
  /** Only a failed run has it, to guide a search. */
  readonly evidence?: readonly FaultEvidence[]
  /** The failpoints that simulated programs have met. */
  readonly sightings?: readonly Sighting[]
  /** By the id of a scenario, if its last strike has taken place. */
  readonly strikes?: Readonly<Record<string, { readonly hasExited: boolean }>>
  /** The length of the main phase, if it ended early. */
  readonly mainMs?: number
  /** The main phase has ended with its last scenario, as planned. */
  readonly hasPlayedAll?: true
  /** The signal has ended the run before it had a result. It does not count, and a resumed campaign repeats it. */
  readonly isCutShort?: true
  /** See `SimulatedRun`. */
  readonly unrepeatedFailure?: string
  readonly functions?: SimulatedRun['functions']
  /** A failed simulation of the user's programs on this machine. It can be stored as it is, if there is no time to explain it. */
  readonly simulated?: SimulatedRun
}

/** Simulates a run once. Rejects with `Interrupted` if the signal ends it, unless `keepsInterrupted` is set. */
export async function simulate(
  planned: PlannedRun,
  options: Pick<SimulateOptions, 'signal' | 'keepsInterrupted' | 'onProgress' | 'onFailure'> = {},
): Promise<FinishedRun> {
  const refusal = await refusalIn(planned, options)
  const { plan, run } = await simulateWithEnding(planned, { ...options, coversFunctions: !planned.isTry })
  const isCutShort = run.isCutShort && outcomes[run.outcome.outcome].exitCode !== 1
  return { ...finishedSimulation({ ...planned, plan }, run), ...refusal, ...(isCutShort && { isCutShort }) }
}

/** A failed simulation with the result of `explain`, which may be a pass. */
export async function explainFinished(finished: FinishedRun, options: ExplainOptions): Promise<FinishedRun> {
  const { plan, run, simulated = finished } = finished
  const planned = { ...run, mode: 'sim', plan, ...(run.isSteered && { hasAddedOptions: true }) } as const
  return { ...finished, ...finishedSimulation(planned, await explain(plan, simulated, options)) }
}

function finishedSimulation(planned: PlannedRun, run: SimulatedRun): FinishedRun {
  const { plan } = planned
  const { codeFingerprint, functions, outcome, seconds, unrepeatedFailure } = run
  const finished = finishedRun({ ...planned, plan: planAsRun(plan, run) }, outcome, {
    seconds,
    ...(codeFingerprint && { codeFingerprint }),
    situations: coveragePointsOf({ ...run, mode: 'sim', plan, kind: systemNamed(plan.system.name) }),
    tally: tallyOf({ ...run, plan }, allScenarios),
  })
  return {
    ...withFaults(finished, run),
    ...(unrepeatedFailure && { unrepeatedFailure }),
    ...(functions && { functions }),
    ...(run.sightings && planned.tests && { sightings: run.sightings, strikes: strikesIn(run.evidence) }),
    ...(run.logs && isFailure(outcome.outcome) && { simulated: run }),
  }
}

/** The fault of the last strike of a scenario begins first. */
function strikesIn(evidence: readonly FaultEvidence[]): NonNullable<FinishedRun['strikes']> {
  const firsts = [...Map.groupBy(evidence, ({ planned }) => parseFaultId(planned.id).play)]
  return Object.fromEntries(
    firsts.flatMap(([play, [first]]) =>
      first?.planned.target.failpoint && tookEffect(first) && !first.hasMoved
        ? [[play, { hasExited: first.hasExited === true }]]
        : [],
    ),
  )
}

/** Returns the run with the plan that repeats it exactly. So an early end becomes a field of the plan, if it has taken place. */
async function simulateWithEnding(
  { plan: whole, atFailure, ending }: PlannedRun,
  options: SimulateOptions,
): Promise<{ readonly plan: Plan; readonly run: SimulatedRun }> {
  if (atFailure !== 'end') return { plan: whole, run: await runSimulated(whole, { ...options, ending }) }
  const plan = endingSoon(whole)
  const run = await runSimulated(plan, { ...options, ending })
  if (!run.hasNoticedFailure) return { plan: whole, run }
  if (outcomes[run.outcome.outcome].exitCode === 1 || run.isCutShort) return { plan, run }
  // The judge has not upheld the failure, so the rest of the plan has yet to be tested.
  return { plan: whole, run: await runSimulated(whole, { ...options, ending, onFailure: undefined }) }
}

export async function refusalIn(
  { mode, plan, repeatsProbe }: PlannedRun,
  { root, signal }: Pick<ProbeOptions, 'root' | 'signal'>,
): Promise<Pick<FinishedRun, 'refusedPayloads'>> {
  const refusedPayloads = repeatsProbe && (await newlyRefused(plan, { prober: probers[mode], root, signal }))
  return refusedPayloads ? { refusedPayloads } : {}
}

/** Adds what became of the faults of a run. */
export function withFaults(
  finished: FinishedRun,
  { evidence, shortened }: Pick<SessionResult, 'evidence' | 'shortened'>,
): FinishedRun {
  return {
    ...finished,
    effects: effectiveKinds(evidence),
    ...(isFailure(finished.run.outcome) && { evidence }),
    ...(shortened && { mainMs: planTimeUs(shortened.timeUs, finished.outcome.examinations) / 1000 }),
    ...(shortened?.hasPlayedAll && { hasPlayedAll: true }),
  }
}

/** Counts what a stored real run has tested. Returns nothing if its files are removed, or damaged as on a full disk. */
export function storedCounts(dir: string): Pick<CampaignRun, 'situations' | 'tally'> {
  try {
    const run = readRun(dir)
    const { outcome, plan } = run
    const coveragePoints = coveragePointsOf({ ...run, mode: 'real', kind: systemNamed(plan.system.name) })
    return { situations: coveragePoints, ...(outcome && { tally: tallyOf({ ...run, outcome }, allScenarios) }) }
  } catch (error) {
    if (error instanceof DamagedRunError) return {}
    throw error
  }
}

export function finishedRun(
  { id, mode, group, plan, repeat, hasAddedOptions, isRerun, tests }: PlannedRun,
  outcome: Outcome,
  more: Pick<CampaignRun, 'seconds' | 'spent' | 'dir' | 'systemVersion' | 'codeFingerprint' | 'situations' | 'tally'>,
): FinishedRun {
  const { bug } = plan.system
  const failures = failuresOf(labelOf(plan), outcome)
  const hints = hintsOf(outcome)
  const run: CampaignRun = {
    id,
    mode,
    group,
    workload: asWord(plan.workload.name),
    outcome: outcome.outcome,
    ...(outcome.outcome !== 'valid' && { traits: causeOf(failureIn(outcome) ?? outcome).traits }),
    ...(outcome.outcome !== 'valid' || outcome.warnings
      ? storedHeadlineOf(outcome)
      : { cause: explanationOf(outcome) }),
    ...(failures[0] && { signature: failures[0].signature }),
    failures,
    ...(bug === undefined ? {} : { bug }),
    ...(outcome.audited?.limits && { auditLimits: outcome.audited.limits }),
    ...(outcome.isDiskFull && { isDiskFull: true }),
    ...(outcome.setupError && { setupErrorKind: outcome.setupError.kind }),
    ...(outcome.setupWarnings && { setupWarnings: outcome.setupWarnings }),
    ...(outcome.untestedInHost && { untestedInHost: outcome.untestedInHost }),
    ...(outcome.hidesDataRaces && { hidesDataRaces: true }),
    ...(plan.acceptedPayloads && { acceptedPayloads: plan.acceptedPayloads }),
    ...(hints.length > 0 && { hints }),
    ...(outcome.hasFailedOver !== undefined && { hasFailedOver: outcome.hasFailedOver }),
    ...(outcome.usualLogErrors && { usualLogErrors: outcome.usualLogErrors }),
    ...more,
    ...(repeat && { repeat }),
    ...((repeat || tests) && { seedNumber: numberOf(plan.seed) }),
    ...(tests && { tests }),
    ...(isRerun && { isRerun }),
    ...(hasAddedOptions && { isSteered: true }),
  }
  return { run, plan, outcome }
}
