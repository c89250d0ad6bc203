/**
 * Finds what a valid run of a black box has hardly tested. Such a run stays `valid`: its history is, and a system with a
 * fixed primary never fails over. The warnings become part of its headline.
 */
import type { Matched } from 'porcupine-ts/formats'
import type { NodeId } from '../../cluster/system/system.ts'
import type { SystemEvent } from '../../cluster/system/system-event.ts'
import type { FaultEvidence } from '../../nemesis/plan.ts'
import { isAcknowledgedWrite } from '../../nemesis/schedule.ts'
import type { Outcome, Warning } from '../../results/store/outcome.ts'

export interface ValidRun {
  readonly counts: Pick<Outcome['counts'], 'ok' | 'fail' | 'info'>
  /** The operations that can change data, in the order of their invocations. */
  readonly changes: readonly Matched[]
  readonly evidence: readonly FaultEvidence[]
  readonly events: readonly SystemEvent[]
  readonly nodes: number
  /** The warnings of `livenessOf`. */
  readonly liveness?: readonly Warning[]
}

/** A run gets a warning if it is below both this number of successful operations and this share of all. */
const fewOks = 500
const fewOksShare = 1 / 3

/** The faults that take a node away from its cluster. */
const outages = ['partition', 'kill', 'pause', 'power']
/** Until a fault has taken effect, acknowledgements say nothing about it. */
const settleUs = 120_000
/** Writes that pause for less than this time have not waited for an election. */
const electionUs = 500_000
/** A shorter fault is not expected to outlast a failover. */
const shortestFaultUs = 1_000_000

export function warningsOf(run: ValidRun): Warning[] {
  const { ok, fail, info } = run.counts
  const total = ok + fail + info
  const few: Warning[] = ok < fewOks && ok < total * fewOksShare ? [{ kind: 'few-successes', ok, total }] : []
  const { liveness = [] } = run
  // A partial partition can prevent a failover forever, so the advice to use longer faults would mislead.
  const hasStalled = liveness.some((each) => each.kind === 'no-progress' && each.isPartial)
  return [...few, ...(hasStalled ? [] : failoverWarnings(run)), ...liveness]
}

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

/** Warns if the loss of a minority has stopped all writes until the fault ended, and no fault shows a failover. */
function failoverWarnings({ changes, events, evidence, nodes }: ValidRun): Warning[] {
  const writes = changes.flatMap(({ invocation, completion }): Write[] =>
    completion && isAcknowledgedWrite(completion)
      ? [{ fromUs: invocation.timeUs, untilUs: completion.timeUs, node: completion.node ?? invocation.node }]
      : [],
  )
  const faults = evidence.flatMap(({ beganUs, effect, endedUs, planned, resolved }): Fault[] =>
    effect === undefined || beganUs === undefined || endedUs === undefined || resolved === undefined
      ? []
      : [{ name: planned.fault, nodes: resolved.nodes, fromUs: beganUs, untilUs: endedUs }],
  )
  const healthy = writes.slice(0, firstFrom(Math.min(...faults.map(({ fromUs }) => fromUs)), writes))
  const hasOneWriter = new Set(healthy.map(({ node }) => node)).size === 1
  const stalls: Fault[] = []
  for (const fault of faults.filter(({ name }) => outages.includes(name))) {
    const resumedUs = resumptionUs(fault, writes)
    const before = writes.slice(firstFrom(fault.fromUs - shortestFaultUs, writes), firstFrom(fault.fromUs, writes))
    if (resumedUs !== undefined && before.length > 0) {
      // If only the leader accepts writes, they show whether it was hit. If nodes forward them, only their pause does.
      if (hasOneWriter ? before.every((write) => isHit(write, fault)) : resumedUs - fault.fromUs >= electionUs)
        return []
    }
    const lengthUs = fault.untilUs - fault.fromUs
    const overlapping = faults.filter(({ fromUs, untilUs }) => fromUs < fault.untilUs && untilUs > fault.fromUs)
    const isMinority = new Set(overlapping.flatMap((each) => each.nodes)).size * 2 < nodes
    if (resumedUs === undefined && isMinority && lengthUs >= shortestFaultUs) stalls.push(fault)
  }
  if (writes.length === 0 || stalls.length === 0) return []
  const longestFaultUs = Math.max(...stalls.map(({ fromUs, untilUs }) => untilUs - fromUs))
  const elected = electionsIn(events).find(({ node, timeUs }) =>
    stalls.some((fault) => fault.fromUs <= timeUs && timeUs <= fault.untilUs && !fault.nodes.includes(node)),
  )
  return [{ kind: 'no-failover', longestFaultUs, ...(elected && { elected: elected.node }) }]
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
