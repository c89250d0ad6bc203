/** The checks of a run, composed like the checkers of Jepsen. Each one returns its reasons against the outcome `valid`. */

import { summaryText } from '../../../results/headline/words.ts'
import { anomalyFailure, isAboutLiveness, ruleFailure } from '../../../results/store/failure.ts'
import type { Failure, Reason } from '../../../results/store/outcome.ts'
import { crashFailures, runawayFailures } from './crashes.ts'
import { raceFailures } from './data-races.ts'
import type { Facts } from './facts.ts'
import { withFailedElections } from './first-election.ts'
import { malformedFailure } from './malformed.ts'
import { misreadReason } from './misread-reason.ts'
import {
  absenceReasons,
  harnessReasons,
  reasonFor,
  recoveryFailures,
  setupReason,
  unknownReasons,
  untriedReasons,
  vacuousReasons,
} from './reasons.ts'
import { mainEndUs, type NodeResult, type SessionResult } from './session-result.ts'
import { stoppedReasons } from './stopped-operations.ts'

/** A failure of the system, or the reason why a run is no pass without one. */
export type Objection = Failure | Reason

type Check<Known = Facts> = (facts: Known) => readonly Objection[]

type NodeFacts = { readonly result: NodeResult }

const nodeChecks: readonly Check<NodeFacts>[] = [crashes, runaways, harnessFailures]

/** In rank order. The first reason gives a run its outcome. */
const checks: readonly Check[] = [
  faultMistakes,
  anomalies,
  malformedResponses,
  ...nodeChecks,
  workloadMistakes,
  absentNodes,
  rulesAndRecovery,
  availability,
  liveness,
  dataRaces,
  undecidedLiveness,
  misreadResponses,
  undecidedHistory,
  tooLittleEvidence,
  untestedAvailability,
  untestedOperations,
  nothingToCheck,
]

export function isOfSystem(objection: Objection): objection is Failure {
  return 'type' in objection
}

export function reasonsOf(facts: Facts): Objection[] {
  const reasons = checks
    .flatMap((check) => check(facts))
    .map((each) => (isOfSystem(each) ? each : withFailedElections(each, facts)))
  return withStrayHit(withWriteError(reasons, facts.result), facts.result)
}

/** The part of the judge that the probe shares with runs. */
export function nodeReasonsOf(result: NodeResult): Objection[] {
  return withWriteError(
    nodeChecks.flatMap((check) => check({ result })),
    result,
  )
}

/** Any failure may follow from a write that faultline has prevented. A node that ignores a refusal has not been tested either. */
function withWriteError(reasons: Objection[], { writeError }: NodeResult): Objection[] {
  if (writeError === undefined || (writeError.kind !== 'write' && reasons.length === 0)) return reasons
  const reason = setupReason(writeError.kind, writeError.message)
  // A store that has seen an error may exit or stall, but must not respond wrongly.
  if (writeError.kind === 'signal' && reasons.some(isWrongResponse)) return [...reasons.filter(isWrongResponse), reason]
  return writeError.kind === 'write' || reasons.some((each) => isOfSystem(each) || each.setupError)
    ? [reason]
    : [...reasons, reason]
}

function isWrongResponse(reason: Objection): boolean {
  return isOfSystem(reason) && reason.type === 'anomaly' && !isAboutLiveness(reason.name)
}

/** A store may rely on a call that the model lets succeed, so a failure proves nothing once faultline has failed such a call. */
function withStrayHit(reasons: Objection[], { events }: NodeResult): Objection[] {
  const hit = events.filter((event) => event.type === 'disk-hit').find(({ isStray }) => isStray)
  const failure = reasons.find(isOfSystem)
  if (hit === undefined || failure === undefined) return reasons
  const isEarlier = (reason: Objection): boolean => isOfSystem(reason) && (reason.timesUs[0] ?? Infinity) < hit.timeUs
  if (reasons.some(isEarlier)) return reasons.filter((each) => isEarlier(each) || !isOfSystem(each))
  const why = hit.effect === 'enospc' ? 'although it needed no space' : "which is outside the node's directory"
  const cause =
    `a disk fault failed a ${hit.call} of ${hit.node} on ${hit.file}, ${why}. strace cannot spare such a call. ` +
    `If the store need not survive that, name \`disk\` in \`vary.exclude\`. Otherwise this is a bug: ${summaryText(failure)}`
  return [
    reasonFor('unknown', cause, 'a disk fault failed a call that should succeed'),
    ...reasons.filter((each) => !isOfSystem(each)),
  ]
}

function faultMistakes({ result }: NodeFacts): Objection[] {
  return result.evidence.flatMap(({ mistake }) => (mistake === undefined ? [] : setupReason('fault', mistake)))
}

function anomalies({ decided }: Facts): readonly Objection[] {
  return decided.failures ?? []
}

function malformedResponses({ recorded, result }: Facts): Objection[] {
  const failure = malformedFailure(result, recorded)
  return failure ? [failure] : []
}

function crashes({ result }: NodeFacts): Objection[] {
  return crashFailures(result.crashes)
}

function runaways({ result }: NodeFacts): Objection[] {
  return runawayFailures(result.crashes, result.evidence)
}

function harnessFailures({ result }: NodeFacts): Objection[] {
  return harnessReasons(result)
}

function workloadMistakes({ decided, measured }: Facts): Objection[] {
  return [decided.problem ?? [], measured.mistake ?? []].flat().map((message) => setupReason('workload', message))
}

function absentNodes({ result }: Facts): Objection[] {
  return absenceReasons(result)
}

/** Without traces, a broken rule is all that explains why a system does not recover, so it comes first. */
function rulesAndRecovery({ audited, conditions, result }: Facts): Objection[] {
  const broken = (audited.invariants ?? [audited.invariant ?? []].flat()).map(ruleFailure)
  const stuck = recoveryFailures(result)
  return conditions.audited?.invariant === undefined ? [...broken, ...stuck] : [...stuck, ...broken]
}

function availability({ available }: Facts): Objection[] {
  return available.anomaly ? [anomalyFailure(available.anomaly, available.timesUs)] : []
}

function liveness(facts: Facts): readonly Objection[] {
  return facts.liveness.failures
}

function undecidedLiveness(facts: Facts): Objection[] {
  return facts.liveness.undecided.map((cause) => reasonFor('unknown', cause, 'a majority made no progress'))
}

function dataRaces({ conditions }: Facts): Objection[] {
  return raceFailures(conditions.races ?? [])
}

function misreadResponses({ conditions, misread, result }: Facts): Objection[] {
  return misread ? [misreadReason(misread, result.responses, conditions.kind?.written)] : []
}

function undecidedHistory({ decided, guarantee, misread, result }: Facts): Objection[] {
  if (misread) return []
  const { isVacuous, problem, reason } = decided
  return problem === undefined && !isVacuous && hasBegun(result) ? unknownReasons(decided, guarantee, reason) : []
}

function tooLittleEvidence({ decided, plan, result }: Facts): Objection[] {
  return decided.problem === undefined ? vacuousReasons(decided, plan, result) : []
}

function untestedAvailability({ available }: Facts): Objection[] {
  return available.untested ? [reasonFor('vacuous', available.untested, 'availability was not tested')] : []
}

function untestedOperations({ changes, plan, recorded, result, workload }: Facts): readonly Objection[] {
  const untried = workload.trial === undefined ? untriedReasons(recorded) : []
  if (untried.length > 0) return untried
  // The recovery has not blamed the system for the writes that failed during its wait.
  const endUs = result.recovery?.isWriteUntested ? mainEndUs(plan, result) : Infinity
  const judged = changes.filter(({ invocation }) => invocation.timeUs < endUs)
  return stoppedReasons({ plan, recorded, changes: judged, evidence: result.evidence, responses: result.responses })
}

function nothingToCheck({ decided: { isVacuous, reason }, result }: Facts): Objection[] {
  return isVacuous && reason && hasBegun(result) ? [reasonFor('vacuous', reason)] : []
}

function hasBegun(result: SessionResult): boolean {
  return result.history.length > 0 || result.harness.length + result.crashes.length === 0
}
