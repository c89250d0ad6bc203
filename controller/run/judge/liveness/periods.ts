/** The facts about the main phase of a run that the checks of liveness share. */

import type { Matched } from 'porcupine-ts/formats'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { majorityOf } from '../../../../cluster/messages/audit/rules/elections.ts'
import type { Absence, Idleness, LivenessResult } from '../../../../nemesis/plan/liveness-check.ts'
import { type FaultEvidence, nodeNames, type Plan } from '../../../../nemesis/plan/plan.ts'
import { traitsOf } from '../../../../nemesis/registry.ts'
import { type Phase, peersOf, phasesOf } from '../../../../results/analysis/timeline/phases.ts'
import type { Reign } from '../../../../results/analysis/timeline/reigns.ts'
import { type Period, timelineOf } from '../../../../results/analysis/timeline/timeline.ts'
import { type SettledVoters, settledVotersOf } from './settled-voters.ts'

export interface LivenessRun {
  readonly plan: Pick<Plan, 'system' | 'recoveryMs' | 'scenarios' | 'world'>
  readonly events: readonly SystemEvent[]
  readonly evidence: readonly FaultEvidence[]
  readonly livenessResults?: readonly LivenessResult[] | undefined
  /** The end of the main phase, or the present moment. */
  readonly endUs: number
  /** The operations that can change data, in the order of their invocations. */
  readonly changes: readonly Matched[]
  /** The longest delay of the tester's event loop. Absent in a simulation. */
  readonly lagMs?: number | undefined
}

export interface RunPeriods extends LivenessRun {
  /** The phases end at the first event after which the majority is unknown. */
  readonly phases: readonly Phase[]
  /** The later periods in which the majority is known again, and their phases. Those have only the voters as nodes. */
  readonly settled: readonly SettledVoters[]
  readonly settledPhases: readonly Phase[]
  /** The faults that the phases do not show, such as slow links and disks, wrong clocks and held messages. */
  readonly disturbances: readonly Period[]
  readonly reigns: readonly Reign[]
  readonly absences: readonly Absence[]
  readonly idle: readonly Idleness[]
  readonly busy: readonly Period[]
  /** The changes that succeeded, from request to response. Those of liveness checks count too. */
  readonly writes: readonly Period[]
  readonly majority: number
  /** The longest failover of the run, and at least the time that its plan expects. */
  readonly failoverUs: number
}

/** A faster failover has not waited for a timeout. */
const shortestFailoverUs = 100_000

export function periodsOfRun(run: LivenessRun): RunPeriods {
  const { changes, endUs, events, evidence, livenessResults = [], plan } = run
  const lastUs = Math.min(endUs, events.find(isFileDamage)?.timeUs ?? Infinity)
  const toUs = Math.min(lastUs, events.find(({ type }) => type === 'member')?.timeUs ?? Infinity)
  const timeline = timelineOf(events)
  const phases = phasesOf(timeline, nodeNames(plan.system), { fromUs: 0, toUs })
  const disturbances = evidence.flatMap(({ beganUs, endedUs = Infinity, isOwn, planned }) =>
    beganUs === undefined || traitsOf(planned.fault, isOwn).isInTimeline ? [] : { fromUs: beganUs, toUs: endedUs },
  )
  const absences = livenessResults.flatMap((each) => each.absences)
  const writes = [
    ...changes.flatMap(({ invocation, completion }) =>
      completion?.type === 'ok' ? { fromUs: invocation.timeUs, toUs: completion.timeUs } : [],
    ),
    ...absences.flatMap(({ servedBy, toUs }) => (servedBy === undefined ? [] : { fromUs: toUs, toUs })),
  ]
  const facts = { phases, writes, reigns: timeline.reigns, majority: majorityOf(plan.system.nodes) }
  const failovers = failoversIn(facts).filter(({ fromUs, toUs }) => toUs - fromUs >= shortestFailoverUs)
  const settled = settledVotersOf(events, writes, nodeNames(plan.system))
  return {
    ...run,
    ...facts,
    settled,
    settledPhases: settled.flatMap(({ fromUs, toUs, voters }) =>
      fromUs < lastUs ? phasesOf(timeline, voters, { fromUs, toUs: Math.min(toUs, lastUs) }) : [],
    ),
    disturbances,
    absences,
    idle: livenessResults.flatMap(({ idle = [] }) => idle),
    busy: livenessResults.flatMap(({ busy = [] }) => busy),
    failoverUs: Math.max(
      (plan.scenarios?.failoverMs ?? 1000) * 1000,
      firstElectionUs(events, facts.reigns),
      ...failovers.map(({ fromUs, toUs }) => toUs - fromUs),
    ),
  }
}

/** Each shard has its own majority and its own terms, so the checks of liveness do not apply. */
export function isSharded(reigns: readonly Reign[]): boolean {
  return new Set(reigns.flatMap(({ shard }) => shard ?? [])).size > 1
}

/** A node may never serve again after one of its files was damaged. */
function isFileDamage(event: SystemEvent): boolean {
  return event.type === 'disk-broken' && (event.how === 'flip' || event.how === 'truncate')
}

/**
 * A rough lower bound of a failover, since some stores skip the timeout of their first election. Only half of the time
 * counts, because it includes the start of the processes.
 */
function firstElectionUs(events: readonly SystemEvent[], [first]: readonly Reign[]): number {
  const start = first && events.findLast(({ timeUs, type }) => type === 'node-started' && timeUs <= first.fromUs)
  return start ? (first.fromUs - start.timeUs) / 2 : 0
}

/** Each time from a leader's loss of its majority to the first write without it, even if other faults came in between. */
function failoversIn(facts: Pick<RunPeriods, 'phases' | 'writes' | 'reigns' | 'majority'>): Period[] {
  const { majority, phases, reigns, writes } = facts
  return phases.flatMap(({ fromUs }, at) => {
    const leader = reigns.findLast((reign) => reign.fromUs <= fromUs)?.node
    if (leader === undefined) return []
    const isLost = (phase: Phase | undefined): boolean =>
      phase !== undefined && peersOf(phase, leader).length < majority
    if (!isLost(phases[at]) || isLost(phases[at - 1])) return []
    const toUs = writes.reduce((us, write) => (write.fromUs > fromUs ? Math.min(us, write.toUs) : us), Infinity)
    const during = phases.slice(at).filter((phase) => phase.fromUs < toUs)
    if (toUs > (during.at(-1)?.toUs ?? 0) || !during.every(isLost)) return []
    return { fromUs, toUs }
  })
}
