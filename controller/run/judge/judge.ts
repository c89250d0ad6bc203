/** Decides the outcome of a run from its history, its faults and its recovery. */
import type { CheckOptions } from 'porcupine-ts'
import type { Matched } from 'porcupine-ts/formats'
import type { AuditResult } from '../../../cluster/interfaces/system.ts'
import { effectsText } from '../../../nemesis/faults/node-faults.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import { originOf } from '../../../results/origin/origin.ts'
import type { Inside, RunRecords } from '../../../results/origin/records/records.ts'
import { explain } from '../../../results/report/headline/why.ts'
import { moment, plural } from '../../../results/report/wording/figures.ts'
import { matchedOperations } from '../../../results/store/operations.ts'
import { hasNotBegun, type Outcome } from '../../../results/store/outcome.ts'
import { anomalyProblem, isProblem, type Reason, ruleProblem, withFaults } from '../../../results/store/problems.ts'
import { faultCounts } from '../../../results/store/statistics.ts'
import { guaranteeOf } from '../../../workloads/definition/guarantee.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { availabilityOf } from './availability.ts'
import { crashProblems, expectedCrashes, runawayProblems } from './crashes.ts'
import { decide } from './decide.ts'
import { measure } from './durations.ts'
import { withClearestExamples } from './examples.ts'
import type { Verdict } from './key-value.ts'
import type { Promising } from './liveness/exemptions.ts'
import { failoverOf } from './liveness/failover.ts'
import { livenessOf } from './liveness/liveness.ts'
import { maelstromNotes } from './maelstrom-notes.ts'
import { malformedProblem } from './malformed.ts'
import { lagNotes, misreadNotes, notesOf, progressNotes, segmentNotes, shortenedNotes } from './notes.ts'
import {
  absenceReasons,
  harnessReasons,
  needlessFaults,
  reasonFor,
  recoveryProblems,
  setupReason,
  unknownReasons,
  untriedReasons,
  vacuousReasons,
} from './reasons.ts'
import { withRepetitions } from './repetitions.ts'
import { coverageOf } from './rules/message-notes.ts'
import { type RuleResult, withRules } from './rules/rules.ts'
import { mainEndUs, type SessionResult } from './session-result.ts'
import { stoppedReasons } from './stopped-operations.ts'
import { undoneNameNotes } from './undone-names.ts'
import { warningsOf } from './warnings.ts'

/** Without final reads, two stale reads just before the end of a history look the same as a lost write. */
const unprovenLossNote =
  'the run ended before the final reads, so the write may still exist and the reads may only have been stale'

export interface Conditions {
  /** What the system promises. Without it, the time while faults lasted is not judged. */
  readonly kind?: Promising
  /** The longest delay of the tester's event loop. Absent in a simulation. */
  readonly lagMs?: number
  /** The audit of the nodes' traces. Absent if the system has none. */
  readonly audited?: AuditResult
  /** What the events and messages show of the rules of Raft and of member lists. Default: no violation. */
  readonly rules?: RuleResult
  /** The errors that the nodes logged only after the first fault. */
  readonly logErrors?: RunRecords['logErrors']
  /** The messages, logs and stacks of the nodes, as far as the run has recorded them. */
  readonly inside?: Inside
  /** Where the files of the nodes are that `--fail-fast` has frozen. */
  readonly kept?: string
  /** Default: those of `decide`. */
  readonly limits?: CheckOptions
}

export function judge(plan: Plan, workload: Workload, result: SessionResult, conditions: Conditions = {}): Outcome {
  const { lagMs, rules = { broken: [], notes: [] }, kept = '', limits } = conditions
  const audited = withRules(conditions.audited ?? {}, rules)
  const broken = (audited.invariants ?? [audited.invariant ?? []].flat()).map(ruleProblem)
  // Without traces, a broken rule is all that explains why a system does not recover.
  const isBeforeStuck = conditions.audited?.invariant === undefined
  const guarantee = guaranteeOf(workload, plan.workload.options, { faults: faultsOf(plan).map(({ fault }) => fault) })
  const recorded = matchedOperations(result.history)
  const { history, isInterrupted, repetitions } = result
  const outside = observedOf(plan, workload, { result, recorded, audited })
  const checked = decide(guarantee, { events: history, recorded, isInterrupted }, limits)
  const decided = withRepetitions(withClearestExamples(checked, outside), repetitions)
  const { problem, reason, isVacuous, notes = [], problems: anomalies = [], ...verdict } = decided
  const { durations, mistake: unmeasured } = measure(workload, recorded)
  const { evidence } = result
  const mistakes = evidence.flatMap(({ mistake }) => mistake ?? [])
  const available = availabilityOf(plan, result, recorded)
  const unavailable = available.anomaly && anomalyProblem(available.anomaly, available.timesUs)
  const changes = recorded.filter(({ invocation }) => !workload.operations[invocation.f]?.readOnly)
  const liveness =
    conditions.kind && !isInterrupted
      ? livenessOf({ ...result, plan, changes, lagMs, endUs: mainEndUs(plan, result) }, conditions.kind)
      : { problems: [], warnings: [] }
  const malformed = malformedProblem(result, recorded)
  const untried = workload.trial === undefined ? untriedReasons(recorded) : []
  const hasBegun = history.length > 0 || result.harness.length + result.crashes.length === 0
  const reasons: Reason[] = [
    ...mistakes.map((message) => setupReason('fault', message)),
    ...anomalies,
    ...(malformed ? [malformed] : []),
    ...crashProblems(result.crashes),
    ...runawayProblems(result.crashes, evidence),
    ...harnessReasons(result).filter(({ cause }) => !mistakes.includes(cause)),
    ...[problem ?? [], unmeasured ?? []].flat().map((message) => setupReason('workload', message)),
    ...absenceReasons(result),
    ...(isBeforeStuck ? [...broken, ...recoveryProblems(result)] : [...recoveryProblems(result), ...broken]),
    ...(unavailable ? [unavailable] : []),
    ...liveness.problems,
    ...(problem === undefined && !isVacuous && hasBegun ? unknownReasons(verdict, guarantee, reason) : []),
    ...(problem === undefined ? vacuousReasons(verdict, plan, result) : []),
    ...(available.untested ? [reasonFor('vacuous', available.untested, 'availability was not tested')] : []),
    ...untried,
    ...(untried.length === 0 ? stoppedReasons({ plan, recorded, changes, evidence }) : []),
    ...(isVacuous && reason && hasBegun ? [reasonFor('vacuous', reason)] : []),
  ]
  const [worst] = reasons
  // A killed controller leaves no record of when its faults began.
  const areFaultsKnown = evidence.length === 0 || result.events.length > 0
  const observed = {
    ...outside,
    sightings: rules.messages?.sightings,
    logErrors: conditions.logErrors,
    ...conditions.inside,
  }
  const problems = reasons
    .filter(isProblem)
    .map((each) => (areFaultsKnown ? withFaults(each, evidence) : each))
    .map((each) => (result.events.length === 0 ? each : { ...each, origin: originOf(each, observed) }))
  const outcome = worst?.outcome ?? 'valid'
  const [headline] = worst !== undefined && isProblem(worst) ? problems : []
  // Only a black box has a baseline. The faults of the built-in store fit its timeouts.
  const { events, examinations } = result
  const absences = examinations?.flatMap((each) => each.absences) ?? []
  const failover = result.baseline && failoverOf({ changes, evidence, events, absences, nodes: plan.system.nodes })
  const warnings =
    outcome === 'valid' && failover
      ? warningsOf({ counts: verdict.counts, events, failover, liveness: liveness.warnings })
      : []
  const isFailoverTested = failover && (failover.isSeen || failover.missed || failover.outages.length > 0)
  const tolerated = expectedCrashes(events).map(({ name }) => name)
  const judged: Outcome = {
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
    ...(worst?.setupError && { setupError: worst.setupError }),
    ...(isInterrupted && { isInterrupted }),
    ...(result.openWaitMs !== undefined && { openWaitMs: result.openWaitMs }),
    ...(result.recovery ? { recovery: result.recovery } : {}),
    ...(examinations && { examinations }),
    ...(isFailoverTested && { hasFailedOver: failover.isSeen }),
    ...(result.traffic && { messages: result.traffic }),
    ...(rules.messages && { audited: coverageOf(rules.messages) }),
    ...(repetitions && { repeatedWrites: repetitions.writes.length }),
    ...(durations.length > 0 && { durations }),
    nodes: result.nodes,
    faults: faultCounts(evidence),
    notes: [
      ...misreadNotes(plan, problems),
      ...notes,
      ...progressNotes(result),
      ...shortenedNotes(result, plan),
      ...(problems.length > 0 ? [...undoneNameNotes(problems, result.events), ...segmentNotes(plan)] : []),
      ...reasons
        .slice(1)
        .filter((each) => !isProblem(each))
        // A failure can end a run before its faults take effect. It is proved all the same.
        .filter((each) => headline === undefined || !each.isOfIdleFault)
        // A run with a proven failure is not vacuous, so these notes do not say so.
        .map(({ outcome, cause }) => (outcome === 'vacuous' ? cause : `also ${outcome}: ${cause}`)),
      ...rules.notes,
      ...(available.notes ?? []),
      ...maelstromNotes(plan, result, verdict.verdict === 'valid'),
      ...notesOf(plan, result),
      ...(verdict.verdict === 'illegal' || hasNotBegun({ outcome, counts: verdict.counts }) ? [] : lagNotes(lagMs)),
    ],
  }
  return withAlarm(judged, result, kept)
}

function observedOf(
  plan: Plan,
  workload: Workload,
  { result, recorded, audited }: { result: SessionResult; recorded: readonly Matched[]; audited: AuditResult },
): RunRecords {
  return {
    operations: recorded,
    events: result.events,
    faults: result.evidence,
    statuses: result.nodes,
    recovery: result.recovery,
    examinations: result.examinations,
    reads: Object.keys(workload.operations).filter((f) => workload.operations[f]?.readOnly),
    isolation: 'isolation' in plan.workload.options ? plan.system.options.isolation?.toString() : undefined,
    hasCutSegments: Boolean(plan.world?.splitsSegments || plan.world?.mergesSegments),
    invariant: audited.invariant,
    invariants: audited.invariants,
  }
}

/** Faults depose leaders, so it says little that one is elected again and again. */
function withoutFlapping({ readings = [], ...rest }: AuditResult): AuditResult {
  const kept = readings.filter(({ name }) => name !== 'flapping-leader')
  return kept.length === 0 ? rest : { ...rest, readings: kept }
}

function validCause(plan: Plan, { counts }: Omit<Verdict, 'problem'>, result: SessionResult): string {
  const { evidence } = result
  const needless = needlessFaults(plan, result)
  const faults = evidence.some(({ effect }) => effect !== undefined)
    ? `under ${effectsText(evidence, (effects) => `${plural(effects, 'fault')} that took effect`)}`
    : needless.length > 0
      ? `under ${needless.join(' and ')}, which could not affect them`
      : 'without any fault'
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
