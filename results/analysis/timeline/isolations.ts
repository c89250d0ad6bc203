/**
 * When a node was cut off. Each question has its own answer:
 *
 * - `isolationsOf`, `isolationAt`: partitions or holds left no majority on its side. Explanations show this.
 * - `cutOff`: the same for partitions alone. Findings are named by it, and released names must not change.
 * - `deafPeriodsOf`: it could receive nothing, so it surely fell behind. Coverage counts this.
 *
 * Verdicts ask `phases.ts` instead which links surely worked.
 */
import { isMember, type MemberState } from '../../../cluster/interfaces/members.ts'
import type { NodeId } from '../../../cluster/interfaces/system.ts'
import type { Cut, MemberChange } from '../../store/origin.ts'
import { joined, type LinkPeriod, type Period, slicesOf, spansAt, type Timeline } from './timeline.ts'

export interface Isolation extends Period {
  /** Its parts, in each of which the node lacked the same links. */
  readonly parts: readonly (Period & Cut)[]
}

/** The periods in which partitions or holds left no majority on the side of a node. */
export function isolationsOf(timeline: Timeline, node: NodeId): Isolation[] {
  const own = [...timeline.cuts, ...timeline.blocked].filter(({ link }) => link.from === node || link.to === node)
  return joined(
    slicesOf(own).flatMap(({ active, ...period }) => {
      const cut = cutBy(active, node, timeline)
      return cut === undefined ? [] : { ...period, ...cut }
    }),
  )
}

/** The peers that a node lacked at this time, and since when, even if a partition took over from a hold. */
export function isolationAt(timeline: Timeline, node: NodeId, timeUs: number): Cut | undefined {
  const parts = spansAt(isolationsOf(timeline, node), timeUs).flatMap((each) => each.parts)
  const [now] = spansAt(parts, timeUs)
  if (now === undefined) return undefined
  const { peers, isIsolated } = now
  const alike = parts.filter((part) => peers.every((peer) => part.peers.includes(peer)))
  const [whole = now] = spansAt(joined(alike), timeUs)
  return { peers, isIsolated, sinceUs: whole.fromUs }
}

/** The partition of a node at this time, if it left no majority on its side. Holds do not count. */
export function cutOff(timeline: Timeline, node: NodeId, timeUs: number): Cut | undefined {
  return cutBy(spansAt(timeline.cuts, timeUs), node, timeline)
}

export function deafPeriodsOf({ cuts, nodes }: Timeline, node: NodeId): Period[] {
  const between = cuts.filter(({ link }) => link.from !== 'clients' && link.to !== 'clients')
  const peers = new Set([node, ...nodes, ...between.flatMap(({ link }) => [link.from, link.to])]).size - 1
  return slicesOf(between.filter(({ link }) => link.to === node)).filter(
    ({ active }) => active.length > 0 && new Set(active.map(({ link }) => link.from)).size === peers,
  )
}

/** The members are those at the first cut. A removal that an isolated leader has confirmed since does not isolate the others. */
function cutBy(links: readonly LinkPeriod[], node: NodeId, timeline: Timeline): Cut | undefined {
  const cuts = new Map<NodeId, number>()
  for (const { link, fromUs } of links) {
    const peer = link.from === node ? link.to : link.to === node ? link.from : undefined
    if (peer !== undefined && timeline.nodes.includes(peer) && !cuts.has(peer)) cuts.set(peer, fromUs)
  }
  const outside = lastChanges(timeline, Math.min(...cuts.values())).filter(
    (change) => change.what === 'removed' && change.node !== node,
  )
  for (const each of outside) cuts.delete(each.node)
  const members = timeline.nodes.length - outside.length
  if (cuts.size === 0 || members - cuts.size > members / 2) return undefined
  return { peers: [...cuts.keys()].sort(), isIsolated: cuts.size === members - 1, sinceUs: Math.max(...cuts.values()) }
}

/** The newest change of each node until `untilUs`, oldest first. Refused requests changed nothing and do not count. */
export function lastChanges({ members }: Timeline, untilUs: number): MemberChange[] {
  const states = new Map<string, MemberState>()
  const done = new Map<string, MemberChange>()
  const requested = new Map<string, MemberChange>()
  for (const { node, state, timeUs } of members) {
    if (timeUs > untilUs) continue
    const wasMember = isMember(states.get(node))
    states.set(node, state)
    requested.delete(node)
    if (state === 'leaving') requested.set(node, { node, timeUs, what: 'leaving' })
    if (wasMember === isMember(state)) continue
    done.set(node, { node, timeUs, what: wasMember ? 'removed' : 'added' })
  }
  return [...new Map([...done, ...requested]).values()].sort((a, b) => a.timeUs - b.timeUs)
}
