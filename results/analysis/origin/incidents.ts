/** Collects what happened to each node. The facts that name a finding choose from this list. */
import type { NodeId } from '../../../cluster/interfaces/system.ts'
import type { Deaths } from '../../store/origin.ts'
import type { Records } from '../records/records.ts'
import { isolationsOf } from '../timeline/isolations.ts'
import { electionsOf } from '../timeline/reigns.ts'
import { ofNode, type Period, type Span, wasDead } from '../timeline/timeline.ts'

/** `endedUs`: only a pause that is over has it. `readyUs`: when the node accepted requests again. */
type Incident = { readonly timeUs: number; readonly endedUs?: number } & (
  | { readonly type: 'died'; readonly deaths: Deaths; readonly readyUs?: number }
  | { readonly type: 'paused' | 'cut' | 'elected' | 'deposed' }
)

/** In order of time. Faults react to the other incidents, so they come last within one instant. */
export function incidentsOf(node: NodeId, records: Records): Incident[] {
  return [...roleChanges(node, records), ...machineFaults(node, records), ...cuts(node, records)].sort(
    (a, b) => a.timeUs - b.timeUs,
  )
}

/** Real processes that one fault kills are reported dead one after the other. */
const togetherUs = 500_000

/** The deaths of a period. Those of different nodes count as one if they had the same reason and were close in time. */
export function deathsIn({ dead, nodes }: Records, { fromUs, toUs }: Period): Deaths[] {
  const groups: [Death, ...Death[]][] = []
  for (const event of dead.filter(({ timeUs }) => fromUs <= timeUs && timeUs <= toUs)) {
    const group = groups.findLast(([first]) => first.how === event.how && event.timeUs - first.timeUs < togetherUs)
    if (group === undefined || group.some(({ node }) => node === event.node)) groups.push([event])
    else group.push(event)
  }
  return groups.map((group) => {
    const alreadyDead = group.filter((each) => wasDead(dead, each)).map(({ node }) => node)
    return { ...deathsOf(group, nodes), ...(alreadyDead.length > 0 && { alreadyDead }) }
  })
}

type Death = Span<'node-dead'>

function deathsOf(all: readonly [Death, ...Death[]], nodes: readonly NodeId[]): Deaths {
  const [{ timeUs, how }] = all
  return {
    nodes: all.map(({ node }) => node).sort(),
    areAll: all.length === nodes.length && nodes.length > 1,
    timeUs,
    how,
    hadUnsyncedData: all.some(({ hadUnsyncedData, lostBytes = 0 }) => hadUnsyncedData || lostBytes > 0),
  }
}

function machineFaults(node: NodeId, { dead, down, nodes, paused }: Records): Incident[] {
  const died = (span: Death): Incident => {
    const readyUs = ofNode(down, node).find(({ fromUs }) => fromUs === span.fromUs)?.toUs ?? Infinity
    return {
      type: 'died',
      deaths: deathsOf([span], nodes),
      timeUs: span.fromUs,
      ...(readyUs < Infinity && { readyUs }),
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
  ]
}

function cuts(node: NodeId, records: Records): Incident[] {
  return isolationsOf(records, node).map(({ fromUs }) => ({ type: 'cut', timeUs: fromUs }))
}

function roleChanges(node: NodeId, { dead, reigns }: Records): Incident[] {
  const own = ofNode(reigns, node)
  // A reign also ends with a death, or with another report as leader. An unobserved step-down has no known time.
  const otherEndsUs = new Set([Infinity, ...[...ofNode(dead, node), ...own].map(({ fromUs }) => fromUs)])
  return [
    ...electionsOf(own).map(({ timeUs }): Incident => ({ type: 'elected', timeUs })),
    ...own.flatMap(({ observedUs, toUs }): Incident[] =>
      otherEndsUs.has(toUs) || observedUs < toUs ? [] : [{ type: 'deposed', timeUs: toUs }],
    ),
  ]
}

function timesOf({ fromUs, toUs }: Period): Pick<Incident, 'timeUs' | 'endedUs'> {
  return { timeUs: fromUs, ...(toUs < Infinity && { endedUs: toUs }) }
}
