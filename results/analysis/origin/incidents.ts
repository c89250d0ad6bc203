/**
 * Collects what happened to each node, from the timeline, its own reports, its messages and its log. The facts about a
 * response and the incidents that a report lists both choose from this list.
 */
import type { NodeId } from '../../../cluster/interfaces/system.ts'
import { type Deaths, type Incident, togetherUs } from '../../store/origin.ts'
import type { Records } from '../records/records.ts'
import { isolationsOf } from '../timeline/isolations.ts'
import { electionsOf } from '../timeline/reigns.ts'
import { ofNode, type Period, type Span } from '../timeline/timeline.ts'

/** In order of time. Faults react to the other incidents, so they come last within one instant. */
export function incidentsOf(node: NodeId, records: Records): Incident[] {
  const { sightings = [], logErrors = [] } = records
  return [
    ...roleChanges(node, records),
    ...ofNode(sightings, node),
    ...reported(node, records),
    ...ofNode(logErrors, node).map(({ timeUs, text }): Incident => ({ type: 'error', timeUs, error: text })),
    ...machineFaults(node, records),
    ...networkFaults(node, records),
  ].sort((a, b) => a.timeUs - b.timeUs)
}

/** The deaths of a period. Those of different nodes count as one if they had the same reason and were close in time. */
export function deathsIn({ dead, nodes }: Records, { fromUs, toUs }: Period): Deaths[] {
  const groups: [Death, ...Death[]][] = []
  for (const event of dead.filter(({ timeUs }) => fromUs <= timeUs && timeUs <= toUs)) {
    const group = groups.findLast(([first]) => first.how === event.how && event.timeUs - first.timeUs < togetherUs)
    if (group === undefined || group.some(({ node }) => node === event.node)) groups.push([event])
    else group.push(event)
  }
  return groups.map((group) => deathsOf(group, nodes))
}

type Death = Span<'node-dead'>

function deathsOf(all: readonly [Death, ...Death[]], nodes: readonly NodeId[]): Deaths {
  const [{ timeUs, how, cause, stop }] = all
  const counted = all.flatMap(({ lostBytes }) => lostBytes ?? [])
  const lostBytes = counted.reduce((sum, bytes) => sum + bytes, 0)
  const undoneNames = [...new Set(all.flatMap((each) => each.undoneNames ?? []))]
  return {
    nodes: all.map(({ node }) => node).sort(),
    areAll: all.length === nodes.length && nodes.length > 1,
    timeUs,
    how,
    isPowerCut: cause === 'power-cut',
    isShutdown: stop === 'exited',
    ...(counted.length > 0 && { lostBytes }),
    hadUnsyncedData: lostBytes > 0 || all.some(({ hadUnsyncedData }) => hadUnsyncedData),
    ...(undoneNames.length > 0 && { undoneNames }),
  }
}

function machineFaults(node: NodeId, { clocks, dead, disks, down, events, nodes, paused }: Records): Incident[] {
  const readiesUs = events.flatMap((event) => (event.type === 'node-ready' && event.node === node ? event.timeUs : []))
  const wasReady = (fromUs: number, toUs: number): boolean => readiesUs.some((us) => fromUs <= us && us <= toUs)
  const died = (span: Death): Incident => {
    const readyUs = ofNode(down, node).find(({ fromUs }) => fromUs === span.fromUs)?.toUs ?? Infinity
    const wasStarting = ofNode(dead, node).some(({ toUs }) => toUs <= span.fromUs && !wasReady(toUs, span.fromUs))
    return {
      type: 'died',
      deaths: deathsOf([span], nodes),
      ...timesOf(span),
      ...(readyUs < Infinity && { readyUs }),
      ...(wasStarting && { wasStarting }),
    }
  }
  // A power cut changes nothing on a node that has had no power since the last one.
  const isFelt = (span: Death): boolean =>
    !ofNode(dead, node).some(
      ({ cause, fromUs, toUs }) => cause === 'power-cut' && fromUs < span.fromUs && span.fromUs < toUs,
    )
  return [
    ...ofNode(dead, node).filter(isFelt).map(died),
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

function networkFaults(node: NodeId, records: Records): Incident[] {
  const isolations = isolationsOf(records, node).map(({ parts, ...period }): Incident => {
    const isIsolated =
      parts.every((part) => part.isIsolated || part.toUs - part.fromUs < oneByOneUs) &&
      parts.some((part) => part.isIsolated)
    return { type: 'cut', isIsolated, ...timesOf(period) }
  })
  const holds = records.holds
    .filter(({ link }) => link.to === node || link.from === node)
    .filter(({ fromUs }) => !isolations.some(({ timeUs }) => timeUs === fromUs))
    .map(({ link, message, ...span }): Incident => ({ type: 'held', link, message, ...timesOf(span) }))
  const weather = records.faults.flatMap(
    ({ planned, resolved, effect, beganUs = 0, endedUs = Infinity }): Incident[] => {
      const isHit = effect !== undefined && resolved?.links.some(({ from, to }) => from === node || to === node)
      return planned.fault === 'weather' && isHit
        ? [{ type: 'weather', ...timesOf({ fromUs: beganUs, toUs: endedUs }) }]
        : []
    },
  )
  return [...isolations, ...holds, ...weather]
}

/** Real links are cut and healed one by one, within about this time. */
export const oneByOneUs = 50_000

function roleChanges(node: NodeId, { dead, reigns }: Records): Incident[] {
  const own = ofNode(reigns, node)
  // A reign also ends with a death, or with another report as leader. An unobserved step-down has no known time.
  const otherEndsUs = new Set([Infinity, ...[...ofNode(dead, node), ...own].map(({ fromUs }) => fromUs)])
  return [
    ...electionsOf(own).map((election): Incident => ({ type: 'elected', ...election })),
    ...own.flatMap(({ observedUs, toUs }): Incident[] =>
      otherEndsUs.has(toUs) || observedUs < toUs ? [] : [{ type: 'deposed', timeUs: toUs }],
    ),
  ]
}

function reported(node: NodeId, { events }: Records): Incident[] {
  return events.flatMap((each): Incident[] => {
    if (!('node' in each) || each.node !== node) return []
    const { timeUs } = each
    if (each.type === 'node-wiped' || (each.type === 'member' && each.state === 'wiped'))
      return [{ type: 'wiped', timeUs }]
    if (each.type === 'member') return [{ type: 'member', timeUs, state: each.state }]
    if (each.type === 'leadership-transferred') return [{ type: 'transferred', timeUs, to: each.to }]
    if (each.type !== 'trace') return []
    const { type } = each.event
    const isTold =
      type === 'snapshot-taken' || type === 'snapshot-installed' || type === 'log-truncated' || type === 'wal-repaired'
    return isTold ? [{ type, timeUs }] : []
  })
}

function timesOf({ fromUs, toUs }: Period): Pick<Incident, 'timeUs' | 'endedUs'> {
  return { timeUs: fromUs, ...(toUs < Infinity && { endedUs: toUs }) }
}
