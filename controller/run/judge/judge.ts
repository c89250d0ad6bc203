import { effectsText, noDataText } from '../../../nemesis/faults/node-faults.ts'
import { planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import { effectiveKinds, type Plan, tookEffect } from '../../../nemesis/plan/plan.ts'
import { exposingTest } from '../../../results/analysis/coverage/exposing-test.ts'
import { aimNotes, shownPlays } from '../../../results/analysis/coverage/scenario-aims.ts'
import { timedOutPlays } from '../../../results/analysis/coverage/timed-out-plays.ts'
import { originOf } from '../../../results/analysis/origin/origin.ts'
import { moment, plural } from '../../../results/format/figures.ts'
import { warningText } from '../../../results/headline/headline.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { type Failure, withFaults, withUniqueIds } from '../../../results/store/failure.ts'
import { faultCounts } from '../../../results/store/fault-counts.ts'
import { hasNotBegun, type Outcome, type Reason } from '../../../results/store/outcome.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { isOfSystem, type Objection, reasonsOf } from './checks.ts'
import { expectedCrashes } from './crashes.ts'
import { type Conditions, type Facts, factsOf } from './facts.ts'
import { originOfFailedTrial } from './first-election.ts'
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
import { expectsFailover, warningsOf } from './warnings.ts'

/** Without final reads, two stale reads just before the end of a history look the same as a lost write. */
const unprovenLossNote =
  'the run ended before the final reads, so the write may still exist and the reads may only have been stale'

export function judge(plan: Plan, workload: Workload, result: SessionResult, conditions: Conditions = {}): Outcome {
  const facts = factsOf(plan, workload, result, conditions)
  return withAlarm(outcomeOf(facts, reasonsOf(facts)), result, conditions.kept ?? '')
}

function outcomeOf(facts: Facts, reasons: readonly Objection[]): Outcome {
  const { audited, changes, conditions, decided, guarantee, liveness, plan, result } = facts
  const {
    problem: _problem,
    reason: _reason,
    isVacuous: _isVacuous,
    notes: _notes,
    failures: _failures,
    ...verdict
  } = decided
  const { events, evidence, livenessResults, isInterrupted, repetitions } = result
  const { durations } = facts.measured
  const { rules } = conditions
  const [worst] = reasons
  const failures = withUniqueIds(withOrigins(reasons.filter(isOfSystem), facts))
  const outcome = worst?.outcome ?? 'valid'
  // Only a black box has a baseline. The faults of the built-in store fit its timeouts.
  const absences = livenessResults?.flatMap((each) => each.absences) ?? []
  const failover = result.baseline && failoverOf({ changes, evidence, events, absences, nodes: plan.system.nodes })
  const warnings =
    outcome === 'valid' && failover
      ? warningsOf({ counts: verdict.counts, events, failover, kind: conditions.kind, liveness: liveness.warnings })
      : []
  const hasMissedFailover = failover && (failover.missed || failover.outages.length > 0)
  const isFailoverTested = failover && (failover.isSeen || (hasMissedFailover && expectsFailover(conditions.kind)))
  const plays = rules?.messages?.situations && shownPlays(plan, evidence, rules.messages.situations)
  const timedOut = plays && rules?.messages?.timeouts && timedOutPlays(evidence, plays, rules.messages.timeouts)
  const missedAims = outcome === 'valid' && rules?.messages ? aimNotes(plan, evidence, plays) : []
  // The audit has recognized no append because there was none, so its advice on fields would mislead.
  const isLeaderless = result.startError !== undefined && rules?.messages?.leaderlessVotingMs !== undefined
  const tolerated = expectedCrashes(events).flatMap(({ name, symptoms }) => [name, ...symptoms])
  const cause = (): string => `${validCause(plan, verdict, result)}. The history shows that ${guarantee.text}`
  // Faults depose leaders, so it says little that one is elected again and again.
  const readings = audited.readings?.filter(({ name }) => name !== 'flapping-leader') ?? []
  return {
    ...verdict,
    ...(worst === undefined
      ? { outcome: 'valid', cause: cause(), ...(warnings.length > 0 && { warnings }) }
      : decidedBy(worst, facts)),
    failures: failures.map((failure, at) => {
      const payloadNeed = at === 0 && failure.outcome === outcome && payloadNeedOf(plan, failure, result.payloads)
      return payloadNeed ? { ...failure, payloadNeed } : failure
    }),
    ...(readings.length > 0 && { readings }),
    ...(tolerated.length > 0 && { expectedCrashes: tolerated }),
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
        ...(isLeaderless && { blindSpots: [], limits: [] }),
      },
    }),
    ...(repetitions && { repeatedWrites: repetitions.writes.length }),
    ...(durations.length > 0 && { durations }),
    nodes: result.nodes,
    faults: faultCounts(evidence),
    notes: [...allNotes(facts, reasons, failures), ...missedAims],
  }
}

function decidedBy(worst: Objection, facts: Facts): Reason | Pick<Failure, 'outcome'> {
  if (isOfSystem(worst)) return { outcome: worst.outcome }
  return { ...worst, ...(worst.setupError?.kind === 'trial' && originOfFailedTrial(facts)) }
}

function withOrigins(failures: readonly Failure[], { conditions, outside, plan, result }: Facts): Failure[] {
  const { begunScenarios, evidence } = result
  // A killed controller leaves no record of when its faults began.
  const areFaultsKnown = evidence.length === 0 || result.events.length > 0
  const observed = {
    ...outside,
    ...conditions.inside,
  }
  const withTest = (failure: Failure): Failure => {
    const test = begunScenarios && exposingTest(plan, { begun: begunScenarios, evidence }, failure)
    return test ? { ...failure, test } : failure
  }
  // The cause of a data race is in its two stacks, and not in the state of the cluster.
  const hasOrigin = ({ type }: Failure): boolean => type !== 'race' && result.events.length > 0
  return failures
    .map(withTest)
    .map((each) => (areFaultsKnown ? withFaults(each, evidence) : each))
    .map((each) => (hasOrigin(each) ? { ...each, origin: originOf(each, observed) } : each))
}

function allNotes(facts: Facts, reasons: readonly Objection[], failures: readonly Failure[]): string[] {
  const { available, conditions, decided, liveness, plan, result } = facts
  const { counts, notes = [], verdict } = decided
  const [worst] = reasons
  const outcome = worst?.outcome ?? 'valid'
  const hasFailed = worst !== undefined && isOfSystem(worst)
  return [
    ...(facts.misread ? [] : misreadNotes(plan, failures)),
    ...notes,
    ...payloadNotes(plan, failures, result.payloads),
    ...progressNotes(result),
    ...(outcome === 'valid' && lacksData(result) ? [noDataText] : []),
    // Only a valid run has warnings, but an exempt stall may be the reason why a run proves nothing.
    ...(outcome === 'vacuous' ? liveness.warnings.filter(({ kind }) => kind === 'no-progress').map(warningText) : []),
    ...shortenedNotes(result, plan),
    ...(failures.length > 0 ? [...undoneNameNotes(failures, result.events), ...segmentNotes(plan, failures)] : []),
    ...reasons
      .slice(1)
      .filter((each): each is Reason => !isOfSystem(each))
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
  const isLost = judged.failures[0]?.name === 'lost acknowledged write'
  const notes = [note, ...(isLost ? [unprovenLossNote] : []), ...judged.notes]
  if (judged.verdict !== 'valid') return { ...judged, notes }
  const cause = `the monitor reported a violation${where} at ${moment(alarm.time)}, but the history is linearizable`
  const { setupError: _replaced, origin: _origin, warnings: _ofValid, ...others } = judged
  return {
    ...others,
    outcome: 'harness',
    title: 'Bug in faultline',
    cause,
    notes: judged.failures.length > 0 ? notes : [`also ${judged.outcome}: ${summaryText(judged)}`, ...notes],
  }
}
