/** Finds out whether a run shows a failover: in a liveness check, or in the writes that the clients sent during a fault. */

import type { Matched } from 'porcupine-ts/formats'
import type { NodeId } from '../../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import {
  type Absence,
  isOfLivenessCheck,
  type Majority,
  measuredFailoverUs,
} from '../../../../nemesis/plan/liveness-check.ts'
import type { FaultEvidence } from '../../../../nemesis/plan/plan.ts'
import { traitsOf } from '../../../../nemesis/registry.ts'
import { isAcknowledgedWrite } from '../../../../nemesis/triggers.ts'

export interface FailoverRun {
  /** The operations that can change data, in the order of their invocations. */
  readonly changes: readonly Matched[]
  readonly evidence: readonly FaultEvidence[]
  readonly events: readonly SystemEvent[]
  readonly absences?: readonly Absence[]
  readonly nodes: number
}

export interface Failover {
  readonly isSeen: boolean
  /** The longest one that a liveness check has measured. */
  readonly measuredUs?: number
  /** The longest wait of a liveness check in which no node took over. */
  readonly missed?: Absence
  /** The losses of a minority that stopped all writes until they ended. Empty if the clients saw a failover. */
  readonly outages: readonly Outage[]
}

export interface Outage extends Omit<Majority, 'nodes'>, Period {}

/** Until a fault has taken effect, acknowledgements say nothing about it. */
const settleUs = 120_000
/** Writes that pause for less than this time have not waited for an election. */
const electionUs = 500_000
/** A shorter fault is not expected to outlast a failover. */
const shortestFaultUs = 1_000_000

interface Period {
  readonly fromUs: number
  readonly untilUs: number
}

interface Write extends Period {
  readonly node: NodeId | undefined
}

interface Fault extends Period {
  readonly name: string
  readonly nodes: readonly NodeId[]
}

export function failoverOf(run: FailoverRun): Failover {
  const { absences = [] } = run
  const measuredUs = measuredFailoverUs(absences)
  const [missed] = absences
    .filter(({ leader = '', nodes, servedBy }) => servedBy === undefined && !nodes.includes(leader))
    .sort((a, b) => lengthOf(b) - lengthOf(a))
  const outages = outagesIn(run)
  return {
    isSeen: outages === undefined || measuredUs !== undefined,
    ...(measuredUs !== undefined && { measuredUs }),
    ...(missed && { missed }),
    outages: outages ?? [],
  }
}

function lengthOf({ fromUs, toUs }: Absence): number {
  return toUs - fromUs
}

/** Returns `undefined` if a fault shows a failover. The clients are silent during the faults of liveness checks. */
function outagesIn({ changes, events, evidence, nodes }: FailoverRun): Outage[] | undefined {
  const writes = changes.flatMap(({ invocation, completion }): Write[] =>
    completion && isAcknowledgedWrite(completion)
      ? [{ fromUs: invocation.timeUs, untilUs: completion.timeUs, node: completion.node ?? invocation.node }]
      : [],
  )
  const all = evidence.flatMap(({ beganUs, effect, endedUs, isOwn, planned, resolved }) =>
    effect === undefined || beganUs === undefined || endedUs === undefined || resolved === undefined
      ? []
      : {
          name: planned.fault,
          isOutage: traitsOf(planned.fault, isOwn).isOutage,
          nodes: resolved.nodes,
          fromUs: beganUs,
          untilUs: endedUs,
          planned,
        },
  )
  const faults = all.filter((each) => !isOfLivenessCheck(each))
  const healthy = writes.slice(0, firstFrom(Math.min(...all.map(({ fromUs }) => fromUs)), writes))
  const hasOneWriter = new Set(healthy.map(({ node }) => node)).size === 1
  const outages: Outage[] = []
  for (const fault of faults.filter(({ isOutage }) => isOutage)) {
    const { fromUs, untilUs } = fault
    const resumedUs = resumptionUs(fault, writes)
    const before = writes.slice(firstFrom(fromUs - shortestFaultUs, writes), firstFrom(fromUs, writes))
    if (resumedUs !== undefined && before.length > 0) {
      // If only the leader accepts writes, they show whether it was hit. If nodes forward them, only their pause does.
      if (hasOneWriter ? before.every((write) => isHit(write, fault)) : resumedUs - fromUs >= electionUs)
        return undefined
    }
    const overlapping = faults.filter((other) => other.fromUs < untilUs && other.untilUs > fromUs)
    const absent = [...new Set(overlapping.flatMap((each) => each.nodes))]
    const outside = nonVotersDuring(fault, events)
    const hasQuorum = absent.filter((node) => !outside.has(node)).length * 2 < nodes - outside.size
    if (resumedUs !== undefined || !hasQuorum || untilUs - fromUs < shortestFaultUs) continue
    const leader = electionsIn(events).findLast(({ timeUs }) => timeUs <= fromUs)?.node
    const faultsOfOutage = [{ fault: fault.name, text: fault.nodes.join(', ') }]
    outages.push({ fromUs, untilUs, absent, faults: faultsOfOutage, ...(leader && { leader }) })
  }
  return writes.length === 0 ? [] : outages
}

/** The nodes that were not surely voters at some moment of this period. */
function nonVotersDuring({ fromUs, untilUs }: Period, events: readonly SystemEvent[]): Set<NodeId> {
  const changes = events.filter((event) => event.type === 'member').filter(({ timeUs }) => timeUs < untilUs)
  const atStart = new Map(changes.filter(({ timeUs }) => timeUs <= fromUs).map((change) => [change.node, change]))
  const relevant = [...atStart.values(), ...changes.filter(({ timeUs }) => timeUs > fromUs)]
  return new Set(relevant.flatMap(({ node, state }) => (state === 'member' ? [] : node)))
}

export function electionsIn(events: readonly SystemEvent[]): { readonly node: NodeId; readonly timeUs: number }[] {
  return events
    .filter((each) => each.type === 'trace')
    .filter(({ event }) => event.type === 'role' && event.role === 'leader')
}

/** When the first write succeeded that was sent during the fault to a node that it did not hit. Absent if none did in time. */
function resumptionUs(fault: Fault, writes: readonly Write[]): number | undefined {
  const during = writes.slice(firstFrom(fault.fromUs + settleUs, writes), firstFrom(fault.untilUs, writes))
  const firstUs = during.reduce((us, write) => (isHit(write, fault) ? us : Math.min(us, write.untilUs)), Infinity)
  return firstUs <= fault.untilUs ? firstUs : undefined
}

function isHit({ node }: Write, { nodes }: Fault): boolean {
  return node !== undefined && nodes.includes(node)
}

/** The index of the first write that began at this time or later. */
function firstFrom(timeUs: number, writes: readonly Write[]): number {
  let [low, high] = [0, writes.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((writes[middle]?.fromUs ?? Infinity) < timeUs) low = middle + 1
    else high = middle
  }
  return low
}
