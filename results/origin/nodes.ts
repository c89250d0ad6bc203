/** What the events show of the nodes: partitions, deaths, and their last reports. */
import type { Matched } from 'porcupine-ts/formats'
import type { NodeStatus } from '../../cluster/system/system.ts'
import type { SystemEvent } from '../../cluster/system/system-event.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { shownOperation } from '../store/operations.ts'
import { type Cut, type Deaths, type LastReport, togetherUs } from '../store/origin.ts'
import { cutOff, lastChanges } from '../timeline/isolations.ts'
import { byBeginning, ofNode, type Period, type Timeline, timelineOf } from '../timeline/timeline.ts'

/** Only events within this time before or after a response are related to it. */
export const nearUs = 1_000_000

/** Removes the cuts of partitions that ended without any effect. Every other event is its own proof. */
export function withoutIdleCuts(events: readonly SystemEvent[], faults: readonly FaultEvidence[]): SystemEvent[] {
  return events.filter((event) => {
    if (event.type !== 'link-cut') return true
    const { link, timeUs } = event
    const holders = faults.filter(
      ({ beganUs = Number.POSITIVE_INFINITY, endedUs = Number.POSITIVE_INFINITY, resolved }) =>
        beganUs <= timeUs + nearUs &&
        timeUs < endedUs &&
        resolved?.links.some(({ from, to }) => from === link.from && to === link.to),
    )
    return holders.length === 0 || holders.some(({ effect, endedUs }) => effect !== undefined || endedUs === undefined)
  })
}

/** A leader learns of its successor only some time after the heal, so a partition that has just ended is still the cause. */
export function healedCut(timeline: Timeline, node: string, timeUs: number): Cut | undefined {
  const healsUs = timeline.cuts.map(({ toUs }) => toUs).filter((us) => us <= timeUs && timeUs - us <= nearUs)
  const ends = healsUs
    .sort((a, b) => a - b)
    .flatMap((healedUs) => {
      const cut = cutOff(timeline, node, healedUs - 1)
      return cut === undefined ? [] : [{ ...cut, healedUs }]
    })
  // Links heal one by one, and only the first heal of a partition sees all of it.
  return ends.find(({ sinceUs }) => sinceUs >= (ends.at(-1)?.sinceUs ?? 0))
}

type Death = Extract<SystemEvent, { type: 'node-dead' }>

/** The deaths of a period. Those of different nodes count as one if they had the same reason and were close in time. */
export function deathsIn({ dead, nodes }: Pick<Timeline, 'dead' | 'nodes'>, period: Period): Deaths[] {
  const groups: { first: Death; all: Death[] }[] = []
  for (const event of dead) {
    if (event.timeUs < period.fromUs || event.timeUs > period.toUs) continue
    const group = groups.findLast(({ first }) => first.how === event.how && event.timeUs - first.timeUs < togetherUs)
    if (group === undefined || group.all.some(({ node }) => node === event.node))
      groups.push({ first: event, all: [event] })
    else group.all.push(event)
  }
  const size = nodes.length
  return groups.map(({ first, all }) => {
    const counted = all.flatMap(({ lostBytes }) => lostBytes ?? [])
    const lostBytes = counted.reduce((sum, bytes) => sum + bytes, 0)
    const undoneNames = [...new Set(all.flatMap((each) => each.undoneNames ?? []))]
    return {
      nodes: all.map(({ node }) => node).sort(),
      areAll: all.length === size && size > 1,
      timeUs: first.timeUs,
      how: first.how,
      isPowerCut: first.cause === 'power-cut',
      isShutdown: first.stop === 'exited',
      ...(counted.length > 0 && { lostBytes }),
      hadUnsyncedData: lostBytes > 0 || all.some(({ hadUnsyncedData }) => hadUnsyncedData),
      ...(undoneNames.length > 0 && { undoneNames }),
    }
  })
}

/** Whether a node was down or paused at this time. */
export function stoppedAt({ down, paused }: Timeline, node: string, timeUs: number): LastReport['stopped'] {
  const found = ofNode([...paused, ...down], node)
    .sort(byBeginning)
    .findLast(({ fromUs, toUs }) => fromUs < timeUs && timeUs <= toUs)
  return found && { state: found.type === 'node-dead' ? 'dead' : 'paused', sinceUs: found.fromUs }
}

/** The last reports of the members, at the end of a run. */
export function lastReports(
  run: { events: readonly SystemEvent[]; operations: readonly Matched[]; statuses: readonly NodeStatus[] },
  endUs: number,
): LastReport[] {
  const { events, operations, statuses } = run
  const timeline = timelineOf(events)
  const removed = lastChanges(timeline, endUs).flatMap(({ node, what }) => (what === 'removed' ? node : []))
  const members = timeline.nodes.filter((node) => !removed.includes(node)).sort()
  return members.map((node) => {
    const stopped = stoppedAt(timeline, node, endUs)
    const status = statuses.find((each) => each.node === node)
    const role = status === undefined ? lastRole(node, events) : undefined
    const last = operations.findLast((each) => each.completion && shownOperation(each).node === node)?.completion
    const error = last?.type === 'ok' ? undefined : (last?.error ?? 'no response')
    return {
      node,
      ...(stopped && { stopped }),
      ...(status && { status: reportedPart(status, events) }),
      ...(role && { role }),
      ...(last && { operation: { timeUs: last.timeUs, ...(error !== undefined && { error }) } }),
    }
  })
}

/** Leaves out the fields that the tester has filled in. A node that does not lead may also be a candidate. */
function reportedPart(status: NodeStatus, events: readonly SystemEvent[]): NonNullable<LastReport['status']> {
  const { applied, commit, isPartial, node, role, term } = status
  if (!isPartial) return { role, term, commit, applied }
  const isTermReported = lastRole(node, events)?.term === term
  return { role: role === 'follower' ? 'non-leader' : role, term: isTermReported ? term : 0, applied }
}

function lastRole(node: string, events: readonly SystemEvent[]): LastReport['role'] {
  const roles = events.flatMap((each) =>
    each.type === 'trace' && each.node === node && each.event.type === 'role'
      ? { ...each.event, timeUs: each.timeUs }
      : [],
  )
  const [before, last] = [roles.at(-2), roles.at(-1)]
  if (last === undefined) return undefined
  const { role, term, isAmbiguous, timeUs } = last
  // A polled leader that steps down gives no term, so the event repeats the one in which it led.
  const isRepeated = role !== 'leader' && before?.role === 'leader' && before.term === term
  return { role, ...(term > 0 && !isAmbiguous && !isRepeated && { term }), timeUs }
}
