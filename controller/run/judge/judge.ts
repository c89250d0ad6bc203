/** Decides the outcome of a run. `facts.ts` analyses the run, and `checks.ts` ranks what is wrong with it. */
import type { AuditResult } from '../../../cluster/interfaces/system.ts'
import { effectsText, noDataText } from '../../../nemesis/faults/node-faults.ts'
import { planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import { effectiveKinds, type Plan, tookEffect } from '../../../nemesis/plan/plan.ts'
import { exposingTest } from '../../../results/analysis/coverage/exposing-test.ts'
import { aimNotes, shownPlays } from '../../../results/analysis/coverage/scenario-aims.ts'
import { timedOutPlays } from '../../../results/analysis/coverage/timed-out-plays.ts'
import { originOf } from '../../../results/analysis/origin/origin.ts'
import { moment, plural } from '../../../results/format/figures.ts'
import { warningText } from '../../../results/headline/headline.ts'
import { explain } from '../../../results/headline/why.ts'
import { faultCounts } from '../../../results/store/fault-counts.ts'
import { hasNotBegun, type Outcome } from '../../../results/store/outcome.ts'
import { isProblem, type Problem, type Reason, withFaults } from '../../../results/store/problems.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { reasonsOf } from './checks.ts'
import { expectedCrashes } from './crashes.ts'
import { type Conditions, type Facts, factsOf } from './facts.ts'
import { explainFailedTrial } from './first-election.ts'
import type { Verdict } from './key-value.ts'
import { failoverOf } from './liveness/failover.ts'
import { maelstromNotes } from './maelstrom-notes.ts'
import { suspectsIn } from './misread/misread.ts'
import { lagNotes, misreadNotes, notesOf, progressNotes, segmentNotes, shortenedNotes } from './notes.ts'
import { payloadNeedOf, payloadNotes } from './payloads.ts'
import { needlessFaults } from './reasons.ts'
import { coverageOf } from './rules/message-notes.ts'
import type { SessionResult } from './session-result.ts'
import { undoneNameNotes } from './undone-names.ts'
import { warningsOf } from './warnings.ts'

/** Without final reads, two stale reads just before the end of a history look the same as a lost write. */
const unprovenLossNote =
  'the run ended before the final reads, so the write may still exist and the reads may only have been stale'

export function judge(plan: Plan, workload: Workload, result: SessionResult, conditions: Conditions = {}): Outcome {
  const facts = factsOf(plan, workload, result, conditions)
  return withAlarm(outcomeOf(facts, reasonsOf(facts)), result, conditions.kept ?? '')
}

function outcomeOf(facts: Facts, reasons: readonly Reason[]): Outcome {
  const { audited, changes, conditions, decided, guarantee, liveness, plan, result } = facts
  const {
    problem: _problem,
    reason: _reason,
    isVacuous: _isVacuous,
    notes: _notes,
    problems: anomalies = [],
    ...verdict
  } = decided
  const { events, evidence, livenessResults, isInterrupted, repetitions } = result
  const { durations } = facts.measured
  const { rules } = conditions
  const [worst] = reasons
  const problems = withOrigins(reasons.filter(isProblem), facts)
  const outcome = worst?.outcome ?? 'valid'
  const [headline] = worst !== undefined && isProblem(worst) ? problems : []
  // Only a black box has a baseline. The faults of the built-in store fit its timeouts.
  const absences = livenessResults?.flatMap((each) => each.absences) ?? []
  const failover = result.baseline && failoverOf({ changes, evidence, events, absences, nodes: plan.system.nodes })
  const warnings =
    outcome === 'valid' && failover
      ? warningsOf({ counts: verdict.counts, events, failover, kind: conditions.kind, liveness: liveness.warnings })
      : []
  const isFailoverTested = failover && (failover.isSeen || failover.missed || failover.outages.length > 0)
  const plays = rules?.messages?.situations && shownPlays(plan, evidence, rules.messages.situations)
  const timedOut = plays && rules?.messages?.timeouts && timedOutPlays(evidence, plays, rules.messages.timeouts)
  const missedAims = outcome === 'valid' && rules?.messages ? aimNotes(plan, evidence, plays) : []
  // The audit has recognized no append because there was none, so its advice on fields would mislead.
  const isLeaderless = result.startError !== undefined && rules?.messages?.leaderlessVotingMs !== undefined
  const tolerated = expectedCrashes(events).flatMap(({ name, symptoms }) => [name, ...symptoms])
  const payloadNeed = headline && payloadNeedOf(plan, headline, result.payloads)
  return {
    ...verdict,
    ...(headline?.anomaly && anomalies.length === 0 && { anomaly: headline.anomaly }),
    ...withoutFlapping(audited),
    outcome,
    ...(worst?.title && { title: worst.title }),
    ...(worst?.isOfIdleFault && { isOfIdleFault: true }),
    cause: worst?.cause ?? `${validCause(plan, verdict, result)}. The history shows that ${guarantee.text}`,
    problems,
    ...(warnings.length > 0 && { warnings }),
    ...(tolerated.length > 0 && { expectedCrashes: tolerated }),
    traits: [],
    ...(headline && explain(headline)),
    ...(payloadNeed && { payloadNeed }),
    ...(worst?.setupError?.kind === 'trial' && explainFailedTrial(facts)),
    ...(worst?.setupError && { setupError: worst.setupError }),
    ...(facts.misread && { misreadResponses: suspectsIn(facts.misread.splits).length }),
    ...(isInterrupted && { isInterrupted }),
    ...(result.openWaitMs !== undefined && { openWaitMs: result.openWaitMs }),
    ...(result.recovery ? { recovery: result.recovery } : {}),
    ...(livenessResults && { examinations: livenessResults }),
    ...(plan.scenarios?.endsMain &&
      result.shortened && { playedMs: Math.ceil(planTimeUs(result.shortened.timeUs, livenessResults) / 1000) }),
    ...(isFailoverTested && { hasFailedOver: failover.isSeen }),
    ...(result.traffic && { messages: result.traffic }),
    ...(rules?.messages && {
      audited: {
        ...coverageOf(rules.messages),
        ...(plays && { plays }),
        ...(timedOut && { timedOut }),
        ...(isLeaderless && { blindSpots: [] }),
      },
    }),
    ...(repetitions && { repeatedWrites: repetitions.writes.length }),
    ...(durations.length > 0 && { durations }),
    nodes: result.nodes,
    faults: faultCounts(evidence),
    notes: [...allNotes(facts, reasons, problems), ...missedAims],
  }
}

function withOrigins(problems: readonly Problem[], { conditions, outside, plan, result }: Facts): Problem[] {
  const { begunScenarios, evidence } = result
  // A killed controller leaves no record of when its faults began.
  const areFaultsKnown = evidence.length === 0 || result.events.length > 0
  const observed = {
    ...outside,
    ...conditions.inside,
  }
  const withTest = (problem: Problem): Problem => {
    const test = begunScenarios && exposingTest(plan, begunScenarios, problem)
    return test ? { ...problem, test } : problem
  }
  // The cause of a data race is in its two stacks, and not in the state of the cluster.
  const hasOrigin = ({ type }: Problem): boolean => type !== 'race' && result.events.length > 0
  return problems
    .map(withTest)
    .map((each) => (areFaultsKnown ? withFaults(each, evidence) : each))
    .map((each) => (hasOrigin(each) ? { ...each, origin: originOf(each, observed) } : each))
}

function allNotes(facts: Facts, reasons: readonly Reason[], problems: readonly Problem[]): string[] {
  const { available, conditions, decided, liveness, plan, result } = facts
  const { counts, notes = [], verdict } = decided
  const [worst] = reasons
  const outcome = worst?.outcome ?? 'valid'
  const hasFailed = worst !== undefined && isProblem(worst)
  return [
    ...(facts.misread ? [] : misreadNotes(plan, problems)),
    ...notes,
    ...payloadNotes(plan, problems, result.payloads),
    ...progressNotes(result),
    ...(outcome === 'valid' && lacksData(result) ? [noDataText] : []),
    // Only a valid run has warnings, but an exempt stall may be the reason why a run proves nothing.
    ...(outcome === 'vacuous' ? liveness.warnings.filter(({ kind }) => kind === 'no-progress').map(warningText) : []),
    ...shortenedNotes(result, plan),
    ...(problems.length > 0 ? [...undoneNameNotes(problems, result.events), ...segmentNotes(plan, problems)] : []),
    ...reasons
      .slice(1)
      .filter((each) => !isProblem(each))
      // A failure can end a run before its faults take effect. It is proved all the same.
      .filter((each) => !hasFailed || !each.isOfIdleFault)
      // A run with a proven failure is not vacuous, so these notes do not say so.
      .map(({ outcome, cause }) => (outcome === 'vacuous' ? cause : `also ${outcome}: ${cause}`))
      // A note has one line.
      .flatMap((note) => (facts.misread ? note.split('\n') : note)),
    ...(conditions.rules?.notes ?? []),
    ...(available.notes ?? []),
    ...maelstromNotes(plan, result, verdict === 'valid'),
    ...notesOf(plan, result),
    ...(verdict === 'illegal' || hasNotBegun({ outcome, counts }) ? [] : lagNotes(conditions.lagMs)),
  ]
}

/** Whether no power cut has met data. A single one may only have come before a node's first write. */
function lacksData({ evidence }: SessionResult): boolean {
  return evidence.some(({ hasNoData }) => hasNoData) && !effectiveKinds(evidence).includes('power')
}

/** Faults depose leaders, so it says little that one is elected again and again. */
function withoutFlapping({ readings = [], ...rest }: AuditResult): AuditResult {
  const kept = readings.filter(({ name }) => name !== 'flapping-leader')
  return kept.length === 0 ? rest : { ...rest, readings: kept }
}

function validCause(plan: Plan, { counts }: Omit<Verdict, 'problem'>, result: SessionResult): string {
  const { evidence } = result
  const needless = needlessFaults(plan, result)
  const faults = evidence.some(tookEffect)
    ? `under ${effectsText(evidence, (effects) => `${plural(effects, 'fault')} that took effect`)}`
    : needless.length > 0
      ? `under ${needless.join(' and ')}, which could not affect them`
      : `without any fault${lacksData(result) ? ' that took effect' : ''}`
  const { name, nodes } = plan.system
  const keys = counts.keys > 1 ? `${plural(counts.keys, 'key')} of ` : ''
  return `${plural(counts.ok, 'operation')} succeeded on ${keys}${name} (${plural(nodes, 'node')}), ${faults}`
}

/**
 * Adds the alarm of `--fail-fast` that ended the run. If
 * the whole history is valid after all, the alarm was a bug in the tester.
 */
function withAlarm(outcome: Outcome, { frozen }: SessionResult, kept: string): Outcome {
  if (frozen === undefined) return outcome
  const { alarm, timeUs } = frozen
  const judged = { ...outcome, frozenAtUs: timeUs }
  if ('rule' in alarm) {
    const note = `--fail-fast: a message broke the rule ${alarm.rule} at ${moment(alarm.time)}, and all nodes were frozen at ${moment(timeUs)}${kept}`
    return { ...judged, notes: [note, ...judged.notes] }
  }
  const where = alarm.key === undefined ? '' : ` on key ${alarm.key}`
  const note =
    `--fail-fast: the history became illegal${where} at ${moment(alarm.time)}, and all nodes were frozen at ` +
    `${moment(timeUs)}${kept}`
  const isLost = judged.anomaly?.class === 'lost acknowledged write'
  const notes = [note, ...(isLost ? [unprovenLossNote] : []), ...judged.notes]
  if (judged.verdict !== 'valid') return { ...judged, notes }
  const cause = `the monitor reported a violation${where} at ${moment(alarm.time)}, but the history is linearizable`
  const { setupError: _replaced, warnings: _ofValid, ...others } = judged
  return {
    ...others,
    outcome: 'harness',
    title: 'Bug in faultline',
    cause,
    notes: judged.problems.length > 0 ? notes : [`also ${judged.outcome}: ${judged.cause}`, ...notes],
  }
}
