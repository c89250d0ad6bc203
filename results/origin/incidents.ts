/** Collects what happened to one node, from the timeline, its own reports, its messages and its log. */
import type { Sighting } from '../../cluster/audit/messages/sightings.ts'
import type { NodeId, QuotedLine } from '../../cluster/system/system.ts'
import { isolationsOf } from '../store/isolations.ts'
import type { Incident } from '../store/origin.ts'
import { electionsOf } from '../store/reigns.ts'
import { ofNode, type Period, type Span } from '../store/timeline.ts'
import { deathsIn } from './nodes.ts'
import type { Records } from './responses.ts'

export interface Sources extends Records {
  readonly sightings: readonly Sighting[]
  readonly logErrors: readonly QuotedLine[]
}

/** In order of time. Faults react to the other incidents, so they come last within one instant. */
export function incidentsOf(node: NodeId, sources: Sources): Incident[] {
  return [
    ...roleChanges(node, sources),
    ...ofNode(sources.sightings, node),
    ...reported(node, sources),
    ...ofNode(sources.logErrors, node).map(({ timeUs, text }): Incident => ({ type: 'error', timeUs, error: text })),
    ...machineFaults(node, sources),
    ...networkFaults(node, sources),
  ].sort((a, b) => a.timeUs - b.timeUs)
}

function machineFaults(node: NodeId, { clocks, dead, disks, nodes, paused }: Records): Incident[] {
  return [
    ...ofNode(dead, node).flatMap((span) =>
      deathsIn({ dead: [span], nodes }, span).map((deaths): Incident => ({ type: 'died', deaths, ...timesOf(span) })),
    ),
    ...ofNode(paused, node).map((span): Incident => ({ type: 'paused', ...timesOf(span) })),
    ...ofNode(disks, node)
      .filter(hasHitDisk)
      .map((span): Incident => ({ type: 'disk', how: span.how, ...timesOf(span) })),
    ...ofNode(clocks, node).map(
      ({ offsetUs, ratePpm, ...span }): Incident => ({ type: 'clock', offsetUs, ratePpm, ...timesOf(span) }),
    ),
  ]
}

function hasHitDisk({ how, end }: Span<'disk-broken'>): boolean {
  return how === 'flip' || how === 'truncate' || end?.type !== 'disk-healed' || end.slowed + end.failed > 0
}

function networkFaults(node: NodeId, scene: Records): Incident[] {
  const isolations = isolationsOf(scene, node).map(({ parts, ...period }): Incident => {
    const isIsolated =
      parts.every((part) => part.isIsolated || part.toUs - part.fromUs < oneByOneUs) &&
      parts.some((part) => part.isIsolated)
    return { type: 'cut', isIsolated, ...timesOf(period) }
  })
  const holds = scene.holds
    .filter(({ link }) => link.to === node || link.from === node)
    .filter(({ fromUs }) => !isolations.some(({ timeUs }) => timeUs === fromUs))
    .map(({ link, message, ...span }): Incident => ({ type: 'held', link, message, ...timesOf(span) }))
  const weather = scene.faults.flatMap(({ planned, resolved, effect, beganUs = 0, endedUs = Infinity }): Incident[] => {
    const isHit = effect !== undefined && resolved?.links.some(({ from, to }) => from === node || to === node)
    return planned.fault === 'weather' && isHit
      ? [{ type: 'weather', ...timesOf({ fromUs: beganUs, toUs: endedUs }) }]
      : []
  })
  return [...isolations, ...holds, ...weather]
}

/** Real links are cut and healed one by one, within about this time. */
const oneByOneUs = 50_000

function roleChanges(node: NodeId, { dead, reigns }: Records): Incident[] {
  const own = ofNode(reigns, node)
  // A reign also ends with a death, or with another report as leader.
  const otherEndsUs = new Set([Infinity, ...[...ofNode(dead, node), ...own].map(({ fromUs }) => fromUs)])
  return [
    ...electionsOf(own).map((election): Incident => ({ type: 'elected', ...election })),
    ...own.flatMap(({ toUs }): Incident[] => (otherEndsUs.has(toUs) ? [] : [{ type: 'deposed', timeUs: toUs }])),
  ]
}

function reported(node: NodeId, { events }: Records): Incident[] {
  return events.flatMap((each): Incident[] => {
    if (each.type !== 'trace' || each.node !== node) return []
    const { type } = each.event
    const isTold =
      type === 'snapshot-taken' || type === 'snapshot-installed' || type === 'log-truncated' || type === 'wal-repaired'
    return isTold ? [{ type, timeUs: each.timeUs }] : []
  })
}

function timesOf({ fromUs, toUs }: Period): Pick<Incident, 'timeUs' | 'endedUs'> {
  return { timeUs: fromUs, ...(toUs < Infinity && { endedUs: toUs }) }
}
