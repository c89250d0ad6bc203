/** Selects the events of the system that belong to one fault, from which its evidence is made. */

import type { Link } from '../cluster/interfaces/controls.ts'
import type { Action } from '../cluster/interfaces/fault.ts'
import type { NodeId } from '../cluster/interfaces/system.ts'
import type { SystemEvent } from '../cluster/interfaces/system-event.ts'
import type { BegunFault } from './faults/shared-controls.ts'
import type { ResolvedTarget } from './plan/plan.ts'

/** What a fault has hit, and when. */
interface FaultSpan {
  readonly resolved?: ResolvedTarget
  readonly begun: readonly BegunFault[]
  readonly beganUs?: number
  readonly endedUs?: number
}

/** Events of a fault may arrive up to this time after its end, for example the number of frames that a cut link held. */
const graceUs = 1_000_000

/**
 * The events that may prove that a fault took effect. If overlapping faults broke the same node or link, the first one
 * broke it and the last one repaired it, so the time of all of them counts.
 */
export function eventsOfFault(
  { begun: [begun], resolved, ...times }: FaultSpan,
  action: Action,
  all: { readonly faults: readonly FaultSpan[]; readonly events: readonly SystemEvent[] },
): SystemEvent[] {
  if (action.control === 'holds') return all.events.filter((event) => 'id' in event && event.id === begun?.id)
  let { beganUs: fromUs = 0, endedUs: untilUs = Number.POSITIVE_INFINITY } = times
  const same = all.faults
    .filter((other) => other.begun.flatMap(({ broken }) => [...broken]).some((thing) => begun?.broken.has(thing)))
    .map(({ beganUs = 0, endedUs = Number.POSITIVE_INFINITY }) => ({ beganUs, endedUs }))
    .sort((a, b) => a.beganUs - b.beganUs)
  for (const { beganUs, endedUs } of same.toReversed()) if (beganUs < fromUs && endedUs >= fromUs) fromUs = beganUs
  for (const { beganUs, endedUs } of same) if (beganUs <= untilUs) untilUs = Math.max(untilUs, endedUs)
  const events = all.events.filter(({ timeUs }) => timeUs >= fromUs && timeUs <= untilUs + graceUs)
  if (resolved === undefined) return events
  const later = all.events.filter(({ timeUs }) => timeUs > untilUs + graceUs)
  if (action.control === 'links' || action.control === 'weather') {
    const type = action.control === 'links' ? 'link-healed' : 'link-weather'
    const afterEnd = events.filter(({ timeUs }) => timeUs >= untilUs)
    return [...events, ...resolved.links.flatMap((link) => lateCount({ type, link }, afterEnd, later) ?? [])]
  }
  if (action.control !== 'disk' && action.control !== 'power') return events
  const lateEvent = action.control === 'disk' ? endOfStart : lateDeath
  return [...events, ...resolved.nodes.flatMap((node) => lateEvent(node, events, later) ?? [])]
}

/** A link counts what it stopped when it is repaired, which can take long on a busy machine. */
function lateCount(
  { link, type }: { readonly link: Link; readonly type: SystemEvent['type'] },
  events: readonly SystemEvent[],
  later: readonly SystemEvent[],
): SystemEvent | undefined {
  const isCount = (event: SystemEvent): boolean =>
    event.type === type && 'link' in event && event.link.from === link.from && event.link.to === link.to
  return events.some(isCount) ? undefined : later.find(isCount)
}

/** A node may need long to start with a damaged disk. Returns how a start ended that was not over in time, if any did. */
function endOfStart(
  node: NodeId,
  events: readonly SystemEvent[],
  later: readonly SystemEvent[],
): SystemEvent | undefined {
  const isStep = (event: SystemEvent): boolean =>
    (event.type === 'node-started' || event.type === 'node-ready' || event.type === 'node-dead') && event.node === node
  return events.findLast(isStep)?.type === 'node-started' ? later.find(isStep) : undefined
}

/** A power cut reports the death of a node after it has rolled back its files, which can outlast the fault. */
function lateDeath(
  node: NodeId,
  events: readonly SystemEvent[],
  later: readonly SystemEvent[],
): SystemEvent | undefined {
  const isStep = (event: SystemEvent): boolean =>
    (event.type === 'node-started' || event.type === 'node-dead') && event.node === node
  const next = events.some(isStep) ? undefined : later.find(isStep)
  return next?.type === 'node-dead' && next.lostBytes !== undefined ? next : undefined
}
