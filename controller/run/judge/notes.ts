/** The notes of a run: what it did not test, and what may point to a mistake in its setup. They change no outcome. */

import { crashText, failedExitsIn, joinNotes } from '../../../cluster/interfaces/crashes.ts'
import { lacksResponse, type Refusal } from '../../../cluster/interfaces/operation.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { sparedNotes } from '../../../nemesis/faults/node-faults.ts'
import { stopNotes } from '../../../nemesis/faults/restart-faults.ts'
import { hasFailed, planTimeUs } from '../../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import { baselineNotes, isFollowersRefusal, unservedNote } from '../../../nemesis/recovery/baseline.ts'
import { unclearNotes } from '../../../nemesis/recovery/refusals.ts'
import { moment, plural } from '../../../results/format/figures.ts'
import { quoted } from '../../../results/format/shell.ts'
import type { Failure } from '../../../results/store/failure.ts'
import { isAboutLiveness } from '../../../results/store/failure.ts'
import { noticeableLagMs } from '../../../results/store/outcome.ts'
import { contactIn } from '../../../workloads/clients/responses.ts'
import { expectedCrashNotes } from './crashes.ts'
import { electionsIn } from './liveness/failover.ts'
import { hungNotes, needlessFaults, shortWaitNotes } from './reasons.ts'
import type { SessionResult } from './session-result.ts'

const untestedWriteNote =
  'only reads have shown the recovery, because the clients did not go on writing at the leader, or at every node'

/** Loopback rarely splits or merges segments, so such a failure may look impossible. */
export function segmentNotes({ world }: Plan, failures: readonly Failure[]): string[] {
  // A broken rule, a storm and a wrong result have their own evidence.
  const isUnexplained = ({ name, outcome }: Failure): boolean =>
    outcome === 'node-crash' || outcome === 'stuck' || name === 'damaged value' || isAboutLiveness(name)
  if (!failures.some(isUnexplained) || failures.some(({ type }) => type === 'rule')) return []
  const how = [...(world?.splitsSegments ? ['split'] : []), ...(world?.mergesSegments ? ['merged'] : [])]
  if (how.length === 0) return []
  return [
    `the simulated network ${how.join(' and ')} TCP segments between the nodes, so one read from a socket need not be one whole message`,
  ]
}

export function notesOf(plan: Plan, result: SessionResult): string[] {
  const { baseline, events, evidence, onlyLeader } = result
  // A liveness check that waited in vain has tested the failover.
  const isUnserved = result.livenessResults?.some(({ absences }) => absences.some(({ servedBy }) => !servedBy))
  const hadFaults = !isUnserved && plan.system.nodes > 1 && evidence.some(({ effect }) => effect !== undefined)
  return [
    ...(onlyLeader !== undefined && hadFaults ? [`only ${onlyLeader} was ever leader, so no failover was tested`] : []),
    ...(baseline ? baselineNotes(baseline) : []),
    ...unconfirmedNotes(evidence),
    ...needlessFaults(plan, result).map(
      (kind) => `the nodes sent each other no message, so the fault ${kind} could not affect them`,
    ),
    ...(result.recovery?.isWriteUntested ? [untestedWriteNote] : []),
    ...hungNotes(result),
    ...shortWaitNotes(result),
    ...unclearNotes(result.recovery?.unclear ?? []),
    ...silentNotes(result),
    ...sparedNotes(events),
    ...stopNotes(events),
    ...expectedCrashNotes(events),
    ...removedExitNotes(result),
    ...joinNotes(events),
    ...nonVoterNotes(result),
    ...Object.entries(plan.planning?.leftOut ?? {}).map(([fault, why]) => `the fault ${fault} was left out: ${why}`),
  ]
}

/** The recovery does not wait for a node that joins by itself, as its system has promised no time for that. */
function nonVoterNotes({ events }: SessionResult): string[] {
  const last = new Map(events.flatMap((event) => (event.type === 'member' ? [[event.node, event]] : [])))
  return [...last.values()]
    .filter(({ joinsByItself, state }) => joinsByItself && (state === 'joining' || state === 'learner'))
    .map(
      ({ node, state, timeUs }) =>
        `${node} was ${state === 'joining' ? 'joining' : 'a learner'} from ${moment(timeUs)} until the end of the run`,
    )
}

/** A definition that takes a refusal for a success makes a correct system look illegal, and needs no fault for that. */
export function misreadNotes({ system, workload }: Plan, failures: readonly Failure[]): string[] {
  const isEarly = ({ isAfterFault, type }: Failure): boolean => type === 'anomaly' && isAfterFault === false
  if (!isDefinitionFile(system.name) || !failures.some(isEarly)) return []
  return [
    `an anomaly showed before any fault, so the definition may misread a response. To test that, run: npx faultline check-system ${quoted(system.name)} --workload ${quoted(workload.name)}`,
  ]
}

/** The tester cannot know the timeouts and the quorums of a system, so it says how to correct its assumptions. */
export function progressNotes({ livenessResults = [], isHurried, isRecoveryUndecided }: SessionResult): string[] {
  if (isRecoveryUndecided)
    return [
      'the system had not recovered after a short wait. The run had already failed, so it did not test for a stall',
    ]
  if (isHurried)
    return [
      'this is a try of a stall that an earlier run has shown, so its waits were short. `run --plan` waits for the whole bound',
    ]
  if (!livenessResults.some(({ absences }) => absences.some(hasFailed))) return []
  return [
    'if a failover may take longer, raise `defaults.recoveryMs` or --recovery to a quarter of that time. ' +
      'If the system does not claim to serve with any majority, write `promises: { progress: false }`',
  ]
}

/** If the tester runs late, operations seem to take longer than they did. That can hide an anomaly, but never cause one. */
export function lagNotes(lagMs = 0): string[] {
  if (lagMs < noticeableLagMs) return []
  return [`the tester's event loop ran up to ${Math.round(lagMs)} ms late, so shorter anomalies may have been missed`]
}

/** Names nodes at which no operation succeeded, which may show a mistake in the definition of the system. */
function silentNotes({ baseline, crashes, events, history, recovery, responses }: SessionResult): string[] {
  const errors = new Map<string, Map<string, Refusal>>()
  const died = new Set(events.flatMap((event) => (event.type === 'node-dead' ? event.node : [])))
  const changed = events.flatMap((event) => (event.type === 'member' ? event.node : []))
  // After a recovery, a death does not explain why a member of a black box has never responded.
  const areAllBack = recovery?.servedMs !== undefined && !recovery.absent && !recovery.hung && crashes.length === 0
  const known = [...changed, ...(baseline?.responding ?? [])]
  const explained = new Set([...died].filter((node) => !baseline || !areAllBack || known.includes(node)))
  const leaders = new Set(electionsIn(events).map(({ node }) => node))
  // If only leaders served requests, the refusals of the other nodes are normal.
  const isLeaderOnly = leaders.size > 0 && history.every(({ node = '', type }) => type !== 'ok' || leaders.has(node))
  const asked = new Map<number, string>()
  for (const event of history) {
    const { type, process, node, error = '' } = event
    const contact = contactIn(event, responses)
    if (node === undefined) continue
    if (type === 'invoke') asked.set(process, node)
    // A node that has redirected a client has done its part.
    if (type === 'ok') explained.add(asked.get(process) ?? node)
    if (contact) errors.getOrInsertComputed(node, () => new Map()).set(error, { node, error, contact })
    if (type === 'ok' || isFollowersRefusal(error)) explained.add(node)
    if (contact && !lacksResponse(contact) && died.has(node)) explained.add(node)
    if (isLeaderOnly && !leaders.has(node) && type === 'fail' && !lacksResponse(contact)) explained.add(node)
  }
  return [...errors]
    .filter(([node]) => !explained.has(node))
    .map(([node, seen]) => unservedNote(node, [...seen.values()]))
}

/** One note for each kind of fault, with the reason of its first occurrence. */
function unconfirmedNotes(evidence: readonly FaultEvidence[]): string[] {
  const unconfirmed = evidence.filter(({ unconfirmed }) => unconfirmed !== undefined)
  return [...Map.groupBy(unconfirmed, ({ planned }) => planned.fault)].map(([kind, same]) => {
    const what =
      kind === 'membership'
        ? `${plural(same.length, 'membership change')} did not complete`
        : `${plural(same.length, `${kind} fault`)} could not be confirmed`
    return `${what} (${same.length > 1 ? 'for example, ' : ''}${same[0]?.unconfirmed})`
  })
}

/** Our own nodes must keep running after their removal, so their exits are among the crashes. */
function removedExitNotes({ crashes, events }: SessionResult): string[] {
  const exits = failedExitsIn(events).filter((exit) => !crashes.includes(exit))
  if (exits.length === 0) return []
  const list = exits.map((exit) => `${exit.node} at ${moment(exit.timeUs)} (${crashText(exit)})`).join(', ')
  return [
    `removed nodes exited with an error: ${list}. This does not count as a crash, because no panic or failed assertion was found`,
  ]
}

export function shortenedNotes(
  { livenessResults, shortened }: SessionResult,
  { durationMs, scenarios }: Plan,
): string[] {
  if (shortened === undefined) return []
  // The plan's clock stands still during liveness checks, and all other times of a report are on the history's clock.
  const percent = Math.floor(planTimeUs(shortened.timeUs, livenessResults) / (10 * durationMs))
  const when = `at ${moment(shortened.timeUs)}${scenarios?.endsMain ? '' : `, after ${percent} % of its planned time`}`
  const advice = shortened.isPlanned ? '' : '. To test for longer, use a campaign of several runs'
  return [`the main phase ended ${when}, because ${shortened.reason}${advice}`]
}
