/** The checks of a run, composed like the checkers of Jepsen. Each one returns its reasons against the outcome `valid`. */

import {
  anomalyProblem,
  isAboutLiveness,
  isProblem,
  type Reason,
  ruleProblem,
} from '../../../results/store/problems.ts'
import { crashProblems, runawayProblems } from './crashes.ts'
import { raceProblems } from './data-races.ts'
import type { Facts } from './facts.ts'
import { withFailedElections } from './first-election.ts'
import { malformedProblem } from './malformed.ts'
import { misreadReason } from './misread-reason.ts'
import {
  absenceReasons,
  harnessReasons,
  reasonFor,
  recoveryProblems,
  setupReason,
  unknownReasons,
  untriedReasons,
  vacuousReasons,
} from './reasons.ts'
import { mainEndUs, type NodeResult, type SessionResult } from './session-result.ts'
import { stoppedReasons } from './stopped-operations.ts'

type Check<Known = Facts> = (facts: Known) => readonly Reason[]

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

export function reasonsOf(facts: Facts): Reason[] {
  const reasons = checks.flatMap((check) => check(facts)).map((reason) => withFailedElections(reason, facts))
  return withStrayHit(withWriteError(reasons, facts.result), facts.result)
}

/** The part of the judge that the probe shares with runs. */
export function nodeReasonsOf(result: NodeResult): Reason[] {
  return withWriteError(
    nodeChecks.flatMap((check) => check({ result })),
    result,
  )
}

/** Any failure may follow from a write that faultline has prevented. A node that ignores a refusal has not been tested either. */
function withWriteError(reasons: Reason[], { writeError }: NodeResult): Reason[] {
  if (writeError === undefined || (writeError.kind !== 'write' && reasons.length === 0)) return reasons
  const reason = setupReason(writeError.kind, writeError.message)
  // A store that has seen an error may exit or stall, but must not respond wrongly.
  if (writeError.kind === 'signal' && reasons.some(isWrongResponse)) return [...reasons.filter(isWrongResponse), reason]
  return writeError.kind === 'write' || reasons.some((each) => isProblem(each) || each.setupError)
    ? [reason]
    : [...reasons, reason]
}

function isWrongResponse(reason: Reason): boolean {
  return isProblem(reason) && reason.type === 'anomaly' && !isAboutLiveness(reason.name)
}

/** A store may rely on a call that the model lets succeed, so a failure proves nothing once faultline has failed such a call. */
function withStrayHit(reasons: Reason[], { events }: NodeResult): Reason[] {
  const hit = events.filter((event) => event.type === 'disk-hit').find(({ isStray }) => isStray)
  const problem = reasons.find(isProblem)
  if (hit === undefined || problem === undefined) return reasons
  const isEarlier = (reason: Reason): boolean => isProblem(reason) && (reason.timesUs[0] ?? Infinity) < hit.timeUs
  if (reasons.some(isEarlier)) return reasons.filter((each) => isEarlier(each) || !isProblem(each))
  const why = hit.effect === 'enospc' ? 'although it needed no space' : "which is outside the node's directory"
  const cause =
    `a disk fault failed a ${hit.call} of ${hit.node} on ${hit.file}, ${why}. strace cannot spare such a call. ` +
    `If the store need not survive that, name \`disk\` in \`vary.exclude\`. Otherwise this is a bug: ${problem.cause}`
  return [
    reasonFor('unknown', cause, 'a disk fault failed a call that should succeed'),
    ...reasons.filter((each) => !isProblem(each)),
  ]
}

function faultMistakes({ result }: NodeFacts): Reason[] {
  return result.evidence.flatMap(({ mistake }) => (mistake === undefined ? [] : setupReason('fault', mistake)))
}

function anomalies({ decided }: Facts): readonly Reason[] {
  return decided.problems ?? []
}

function malformedResponses({ recorded, result }: Facts): Reason[] {
  const problem = malformedProblem(result, recorded)
  return problem ? [problem] : []
}

function crashes({ result }: NodeFacts): Reason[] {
  return crashProblems(result.crashes)
}

function runaways({ result }: NodeFacts): Reason[] {
  return runawayProblems(result.crashes, result.evidence)
}

function harnessFailures({ result }: NodeFacts): Reason[] {
  return harnessReasons(result).filter(({ cause }) => !result.evidence.some(({ mistake }) => mistake === cause))
}

function workloadMistakes({ decided, measured }: Facts): Reason[] {
  return [decided.problem ?? [], measured.mistake ?? []].flat().map((message) => setupReason('workload', message))
}

function absentNodes({ result }: Facts): Reason[] {
  return absenceReasons(result)
}

/** Without traces, a broken rule is all that explains why a system does not recover, so it comes first. */
function rulesAndRecovery({ audited, conditions, result }: Facts): Reason[] {
  const broken = (audited.invariants ?? [audited.invariant ?? []].flat()).map(ruleProblem)
  const stuck = recoveryProblems(result)
  return conditions.audited?.invariant === undefined ? [...broken, ...stuck] : [...stuck, ...broken]
}

function availability({ available }: Facts): Reason[] {
  return available.anomaly ? [anomalyProblem(available.anomaly, available.timesUs)] : []
}

function liveness(facts: Facts): readonly Reason[] {
  return facts.liveness.problems
}

function undecidedLiveness(facts: Facts): Reason[] {
  return facts.liveness.undecided.map((cause) => reasonFor('unknown', cause, 'a majority made no progress'))
}

function dataRaces({ conditions }: Facts): Reason[] {
  return raceProblems(conditions.races ?? [])
}

function misreadResponses({ conditions, misread, result }: Facts): Reason[] {
  return misread ? [misreadReason(misread, result.responses, conditions.kind?.written)] : []
}

function undecidedHistory({ decided, guarantee, misread, result }: Facts): Reason[] {
  if (misread) return []
  const { isVacuous, problem, reason } = decided
  return problem === undefined && !isVacuous && hasBegun(result) ? unknownReasons(decided, guarantee, reason) : []
}

function tooLittleEvidence({ decided, plan, result }: Facts): Reason[] {
  return decided.problem === undefined ? vacuousReasons(decided, plan, result) : []
}

function untestedAvailability({ available }: Facts): Reason[] {
  return available.untested ? [reasonFor('vacuous', available.untested, 'availability was not tested')] : []
}

function untestedOperations({ changes, plan, recorded, result, workload }: Facts): readonly Reason[] {
  const untried = workload.trial === undefined ? untriedReasons(recorded) : []
  if (untried.length > 0) return untried
  // The recovery has not blamed the system for the writes that failed during its wait.
  const endUs = result.recovery?.isWriteUntested ? mainEndUs(plan, result) : Infinity
  const judged = changes.filter(({ invocation }) => invocation.timeUs < endUs)
  return stoppedReasons({ plan, recorded, changes: judged, evidence: result.evidence, responses: result.responses })
}

function nothingToCheck({ decided: { isVacuous, reason }, result }: Facts): Reason[] {
  return isVacuous && reason && hasBegun(result) ? [reasonFor('vacuous', reason)] : []
}

function hasBegun(result: SessionResult): boolean {
  return result.history.length > 0 || result.harness.length + result.crashes.length === 0
}
