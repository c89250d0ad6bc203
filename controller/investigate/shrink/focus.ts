/**
 * Lists the loops that may repeat the failure of a run: the scenario that was playing at the moment of the damage, its
 * neighbours, and pairs. Timed faults give windows in the same way. The weights only order the first tries.
 */

import { measuredFailoverUs } from '../../../nemesis/plan/liveness-check.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { failuresOf, type RunFailure } from '../../../results/findings/failures.ts'
import { isAmbiguousLoss } from '../../../results/findings/origins.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { type Sought, shows } from '../../../results/findings/wanted.ts'
import type { Failure } from '../../../results/store/failure.ts'
import { brokenRules } from '../../../results/store/failure.ts'
import type { Loss } from '../../../results/store/origin.ts'
import { withOnlyScenarios } from '../../planning/inputs/fewer-faults.ts'
import { endingAtViolation } from '../try-plans.ts'
import {
  beginMs,
  changed,
  type Loop,
  roundedMs,
  shifted,
  unrolled,
  withoutFaults,
  withoutLivenessChecks,
} from './loop.ts'
import { type FailedRun, type Play, planMsOf, playsOf, withPlayedLength } from './plays.ts'

export interface Candidate {
  /** The ids of its scenarios or faults. The same in all runs of one plan. */
  readonly key: string
  readonly loop: Loop
  /** How likely it fails. The best guess has 1. */
  readonly weight: number
  /** The candidate has all faults of the plan. Its failures show where else to look. */
  readonly isBroad?: boolean
}

/** The plans of the candidates, the most promising first, and the whole plan last. All end at their first violation. */
export function focusedPlans(run: FailedRun, sought: Sought): Plan[] {
  const focused = candidatesOf(run, sought).filter(({ isBroad }) => !isBroad)
  return [...focused.map(({ loop }) => unrolled(loop)), run.plan].map(endingAtViolation)
}

/** The few plans that real processes get beside a failed one. A short plan is first extended to `leastMs`. */
export function focusedTries(failed: FailedRun, sought: Sought, leastMs = 0): Plan[] {
  const run = withPlayedLength(failed)
  const mostTries = 3
  const durationMs = Math.max(run.plan.durationMs, leastMs)
  const plans = focusedPlans({ ...run, plan: { ...run.plan, durationMs } }, sought)
  // The whole plan is worth another try only if it has become longer.
  return (durationMs > run.plan.durationMs ? plans : plans.slice(0, -1)).slice(0, mostTries)
}

/** Whether the run allows another cause than the one in the name of its failure. */
export function isAmbiguous(run: FailedRun, sought: Sought): boolean {
  return lossesOf(soughtFailures(run, sought)).some(isAmbiguousLoss)
}

/** The time of the plan at which the failure first showed. It lies after the main phase for most lost writes and stalls. */
export function firstPlanMs(run: FailedRun, sought: Sought): number {
  return Math.max(0, planMsOf(run, firstMsOf(soughtFailures(run, sought)) * 1000))
}

/** Whether tries should end at the broken rule of this failure, because clients noticed it much later or never. */
export function aimsAtRule(run: FailedRun, sought: Sought): boolean {
  if (sought.failure.outcome === 'invariant') return true
  const { isFromEvents, lines, timeUs = 0 } = brokenRules(run.outcome)[0] ?? {}
  // The audit of built-in nodes cannot end a run.
  if (sought.failure.layer !== 'rule' || !(isFromEvents || lines)) return false
  const symptoms = soughtFailures(run, sought).filter(({ type }) => type !== 'rule')
  return firstMsOf(symptoms) - timeUs / 1000 > promptSymptomMs
}

/** A symptom within this time of the broken rule is worth waiting for, as it shows the harm. */
const promptSymptomMs = 2_000

function firstMsOf(problems: readonly Failure[]): number {
  return Math.min(...problems.flatMap(({ timesUs }) => timesUs.slice(0, 1))) / 1000
}

/** The heaviest comes first. */
export function candidatesOf(run: FailedRun, sought: Sought): Candidate[] {
  const { plan } = run
  const problems = soughtFailures(run, sought)
  const firstMs = firstPlanMs(run, sought)
  const moments = momentsOf(run, problems, firstMs)
  const { sweep: _sweep, ...unswept } = plan
  const whole: Loop = { plan: mayNeedSweep(run, problems, firstMs) ? plan : unswept }
  const hasLivenessCheck = isShownByLivenessCheck(run, problems)
  const { examination: opening, ...unopened } = whole.plan
  const short = hasLivenessCheck ? { plan: unopened } : withoutLivenessChecks(whole)
  // The loops of a slow system need the liveness check that stretches their times.
  const base =
    opening && run.outcome?.examinations?.[0]?.pace
      ? changed(short, { examination: opening })
      : withFailoverOf(run, short)
  const plays = playsOf(run, base.plan)
  const weights = weightsOf(plays, moments)
  const singles = plays.map((play, at) => candidateOf(base, [play], weights[at] ?? 0))
  const pairs = plays.slice(1).flatMap((play, at) => {
    const before = plays[at]
    const isPair = before !== undefined && before.id !== play.id && !before.scenario === !play.scenario
    if (!isPair) return []
    // If the second play showed the failure, the first pair repeats the run exactly.
    const isStart = at === 0 && play.fromMs <= firstMs && firstMs < (plays[2]?.fromMs ?? 0)
    const share = isStart ? 1 : pairShare
    return candidateOf(base, [before, play], share * Math.sqrt((weights[at] ?? 0) * (weights[at + 1] ?? 0)))
  })
  const timed = plays.filter(({ scenario }) => scenario === undefined)
  const windows = moments.flatMap(({ atMs, weight }) =>
    windowShares.flatMap(({ ms, share }) => {
      const active = timed.filter(({ fromMs, toMs }) => fromMs <= atMs && toMs >= atMs - ms)
      return active.length === 0 ? [] : candidateOf(base, active, weight * share)
    }),
  )
  const until = (ms: number, loop = whole): Loop =>
    changed(loop, { durationMs: Math.min(plan.durationMs, roundedMs(ms)) })
  const isBeforeFaults = run.evidence !== undefined && plays.every(({ fromMs }) => fromMs > firstMs)
  const faultless = until(2 * firstMs + 2_000, withoutFaults(whole))
  // A kill of the sweep may be all that a broken rule needs. The sweep begins only after a failover.
  const isBySweep = whole.plan.sweep === true && sought.failure.layer === 'rule'
  const onlySweep = changed(until(2_000, withoutFaults(whole)), opening ? { examination: opening } : {})
  const all: Candidate[] = [
    ...(isBeforeFaults ? [{ key: 'no faults', loop: faultless, weight: hasLivenessCheck ? 0.4 : 2 }] : []),
    ...(isBeforeFaults && opening
      ? [{ key: 'opening', loop: changed(faultless, { examination: opening }), weight: hasLivenessCheck ? 2 : 1 }]
      : []),
    ...(isBySweep ? [{ key: 'sweep', loop: onlySweep, weight: 1.5 }] : []),
    ...windows,
    ...singles,
    ...pairs,
    ...[...windows, ...singles].flatMap(withLongTimeouts),
    ...(firstMs + 5_000 < plan.durationMs
      ? [{ key: 'start', loop: until(firstMs + 5_000), weight: 0.45, isBroad: true }]
      : []),
    { key: 'whole', loop: { plan }, weight: 0.36, isBroad: true },
  ].sort((a, b) => b.weight - a.weight)
  return all.filter((candidate) => all.find(({ key }) => key === candidate.key) === candidate)
}

/** The waits of a scenario are multiples of the failover that the opening has measured. A loop without it keeps that time. */
function withFailoverOf({ outcome, plan }: FailedRun, loop: Loop): Loop {
  const { scenarios } = loop.plan
  const failoverUs = plan.examination && measuredFailoverUs(outcome?.examinations?.[0]?.absences ?? [])
  if (!scenarios || !failoverUs) return loop
  return changed(loop, { scenarios: { ...scenarios, measuredFailoverMs: Math.ceil(failoverUs / 1000) } })
}

/** Other failures get loops without liveness checks, which are shorter and have fewer faults. */
function isShownByLivenessCheck({ outcome }: FailedRun, problems: readonly Failure[]): boolean {
  const firstUs = firstMsOf(problems) * 1000
  return (outcome?.examinations ?? []).some(
    ({ fromUs, isLast, toUs }) => isLast || (fromUs <= firstUs && firstUs <= toUs + 1),
  )
}

/** The usual time of the recovery and the final reads. */
const finalReadsMs = 2_000
/** The weight of a pair, relative to those of its two parts. */
const pairShare = 0.5
/** The weight of a loop with longer timeouts, relative to the same one without. */
const longTimeoutShare = 0.45
/** The windows of timed faults that end at a moment of damage. */
const windowShares = [
  { ms: 1_000, share: 1 },
  { ms: 4_000, share: 0.7 },
  { ms: 10_000, share: 0.4 },
]
/** The weight of the play at a moment of damage, and of those before it. */
const nearShares = [1, 0.6, 0.35]
/** Damage can stay hidden for long. A later play may also show the same bug. */
const farShares = { before: 0.2, after: 0.08 }

/** The problems of a run that belong to the sought finding. */
function soughtFailures({ outcome, plan }: FailedRun, { finding }: Sought): readonly Failure[] {
  if (outcome === undefined) return []
  const failures = failuresOf(labelOf(plan), outcome).filter((failure) => shows(failure, finding))
  const isPart = ({ name, type }: Failure, { layer, symptoms }: RunFailure): boolean => {
    if (type === 'anomaly') return symptoms.includes(name)
    // One bug often breaks several rules, and the first of them is closest to the damage.
    return type === layer
  }
  return outcome.failures.filter((problem) => failures.some((failure) => isPart(problem, failure)))
}

/** A sweep can take longer than the main phase, so it stays only if the failure first showed after one of its kills. */
function mayNeedSweep(run: FailedRun, problems: readonly Failure[], firstMs: number): boolean {
  const { durationMs, opTimeoutMs } = run.plan
  const outagesMs = lossesOf(problems).flatMap(({ outages }) => outages.map(({ timeUs }) => planMsOf(run, timeUs)))
  const isAfterKill = outagesMs.some((ms) => ms > durationMs && ms < firstMs)
  return isAfterKill || firstMs > durationMs + opTimeoutMs + finalReadsMs
}

function lossesOf(problems: readonly Failure[]): Loss[] {
  return problems.flatMap(({ origin }) => origin?.facts.filter((fact) => fact.type === 'loss') ?? [])
}

interface Moment {
  readonly atMs: number
  readonly weight: number
}

/** The first violation counts most. Later ones may be its effects. The final reads show only that damage was done. */
function momentsOf(run: FailedRun, problems: readonly Failure[], firstMs: number): Moment[] {
  const { durationMs } = run.plan
  const at = (weight: number, timeUs = Infinity): Moment[] =>
    planMsOf(run, timeUs) > durationMs ? [] : [{ atMs: planMsOf(run, timeUs), weight }]
  const moments = problems.flatMap((problem) => {
    const { anomaly, timesUs } = problem
    const example = anomaly?.core.filter((_op, place) => anomaly.mentioned?.includes(place) ?? true) ?? []
    const [loss] = lossesOf([problem])
    // The damage came after the value was last seen.
    const lastGoodUs = loss?.had.timeUs ?? Math.min(...example.flatMap(({ returnUs }) => returnUs ?? []))
    return [...at(0.5, timesUs[0]), ...at(0.5, loss?.lacked.timeUs), ...at(0.65, lastGoodUs)]
  })
  return [firstMs <= durationMs ? { atMs: firstMs, weight: 1 } : { atMs: durationMs, weight: 0.5 }, ...moments]
}

/** Each play gets the weight of the moment that points to it most clearly. */
function weightsOf(plays: readonly Play[], moments: readonly Moment[]): number[] {
  const playing = moments.map(({ atMs, weight }) => ({
    weight,
    at: plays.findLastIndex(({ fromMs }) => fromMs <= atMs),
  }))
  return plays.map(({ scenario }, place) => {
    const near = playing.map(({ at, weight }) => weight * (nearShares[at - place] ?? 0))
    const far = place <= (playing[0]?.at ?? 0) ? farShares.before : farShares.after
    // Timed faults overlap, so a window is a better guess than one of them.
    return Math.max(far, ...near) * (scenario === undefined ? 0.6 : 1)
  })
}

/** The clients write for this time before the first timed fault, and at least as long between two rounds. */
const leadMs = 1_000
/** A first try lasts for about three rounds, within these bounds. It has at least one whole round. */
const tryMs = { least: 8_000, most: 15_000 }
/** The waits of a test for its cluster are a share of this estimate. */
const leastTestMs = 6_000

/**
 * A request that times out hides what the system then does with it, so some failures need a lucky moment. Clients that
 * wait for longer than the faults last see each response.
 */
function withLongTimeouts({ key, loop, weight }: Candidate): Candidate[] {
  const { faults, opTimeoutMs } = loop.plan
  const longTimeoutMs = roundedMs(leadMs + Math.max(0, ...faults.map(({ forMs }) => forMs)))
  if (longTimeoutMs < 2 * opTimeoutMs) return []
  return [
    { key: `${key}, patient`, loop: changed(loop, { opTimeoutMs: longTimeoutMs }), weight: weight * longTimeoutShare },
  ]
}

/** The plays are all scenarios, or all timed faults. */
function candidateOf(base: Loop, plays: readonly Play[], weight: number): Candidate {
  const list = plays.flatMap(({ scenario }) => scenario ?? [])
  const faults = plays.flatMap((play) => play.faults)
  const last = plays.reduce((a, b) => (b.toMs > a.toMs ? b : a))
  // A fault that waits for an event may have begun long after its earliest time.
  const fromMs = Math.min(...plays.map((play) => play.fromMs), ...faults.map(beginMs))
  const roundMs = roundedMs(last.toMs - fromMs + Math.max(leadMs, last.calmMs))
  const wantedMs = Math.max(Math.min(3 * roundMs, tryMs.most), tryMs.least, 1.5 * roundMs)
  const durationMs = base.plan.scenarios?.endsMain
    ? Math.max(leastTestMs, roundMs)
    : Math.min(base.plan.durationMs, roundedMs(wantedMs))
  const byMs = Math.min(0, leadMs - Math.min(...faults.map(beginMs)))
  const plan = withOnlyScenarios({ ...base.plan, durationMs, faults: faults.map((each) => shifted(each, byMs)) }, list)
  return { key: plays.map(({ id }) => id).join(' '), loop: { plan, ...(faults.length > 0 && { roundMs }) }, weight }
}
