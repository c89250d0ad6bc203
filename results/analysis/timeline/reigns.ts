/** The elections of a run, and who led at a given time. */
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { Election } from '../../store/origin.ts'
import { type Leadership, leadershipsOf, pollLagUs } from './leaderships.ts'

/** A period of leadership. After a restart in the same term, a new period has the election of the earlier one. */
export interface Reign extends Leadership {
  readonly shard: string | undefined
  readonly election: Election
}

/** All periods of leadership, in the order of their beginnings. */
export function reignsOf(events: readonly SystemEvent[]): Reign[] {
  const roles = events.flatMap((each) =>
    each.type === 'trace' && each.event.type === 'role' ? [{ node: each.node, ...each.event }] : [],
  )
  // Lines of a log name no shard.
  const shards = new Map(roles.filter(({ group }) => group !== undefined).map(({ node, group }) => [node, group]))
  const ambiguous = new Set(roles.flatMap(({ node, term, isAmbiguous }) => (isAmbiguous ? `${node} ${term}` : [])))
  const reigns: Reign[] = []
  for (const leadership of leadershipsOf(events)) {
    const { node, term, fromUs } = leadership
    const shard = shards.get(node)
    const previous = reigns.findLast((each) => each.shard === shard)
    // Term 0 is unknown. Such a leader continues its reign unless another node has led since.
    const continued =
      term === 0
        ? [previous].find((each) => each?.node === node)
        : reigns.find((each) => each.node === node && each.term === term)
    const isKnown = term !== 0 && !ambiguous.has(`${node} ${term}`)
    const election = continued?.election ?? { node, ...(isKnown && { term }), timeUs: fromUs }
    reigns.push({ ...leadership, shard, election })
  }
  return reigns
}

export function electionsOf(reigns: readonly Reign[]): Election[] {
  return [...new Set(reigns.map(({ election }) => election))]
}

/** Whether two nodes led one shard in the same term. */
export function shareTerm(a: Reign, b: Reign): boolean {
  const { term } = a.election
  return a.node !== b.node && a.shard === b.shard && term !== undefined && term === b.election.term
}

/** The last term that had a second leader. */
export function twoLeaders(
  reigns: readonly Reign[],
): { readonly first: Election; readonly second: Election } | undefined {
  const elected = reigns.filter(({ fromUs, election }) => fromUs === election.timeUs)
  return elected
    .flatMap((second, place) => {
      const first = elected.slice(0, place).find((each) => shareTerm(each, second))
      return first === undefined ? [] : [{ first: first.election, second: second.election }]
    })
    .at(-1)
}

/** The terms decide. If they are equal, or cannot be compared, the times of the elections do. */
export function isNewer({ election: one }: Reign, { election: other }: Reign): boolean {
  const isByTerm = one.term !== undefined && other.term !== undefined && one.term !== other.term
  return isByTerm ? (one.term ?? 0) > (other.term ?? 0) : one.timeUs > other.timeUs
}

/** Whether the node is known to have led at this time. A step-down is recorded up to `lagUs` late. */
export function hasLedAt({ confirmedUs, fromUs, observedUs }: Reign, timeUs: number, lagUs = 0): boolean {
  return fromUs < timeUs && (timeUs + lagUs < observedUs || timeUs <= confirmedUs)
}

/** The reigns for a picture. A reign whose end was not observed lasts only until another node takes over. */
export function drawnReigns(reigns: readonly Reign[]): Reign[] {
  return reigns.map((own) => {
    if (own.observedUs === own.toUs) return own
    const next = reigns.find((each) => each.shard === own.shard && each.fromUs > own.fromUs && isNewer(each, own))
    return { ...own, toUs: Math.min(own.toUs, Math.max(own.observedUs, next?.fromUs ?? Infinity)) }
  })
}

/** The reign that the node may have had at this time, and that of the newest leader if this was another node. */
export function leadersAt(
  reigns: readonly Reign[],
  { node, timeUs }: { readonly node: string; readonly timeUs: number },
): { readonly own: Reign | undefined; readonly other: Reign | undefined } {
  // The leader of another shard is no successor. The shard of a node is known only if it has led.
  const shard = reigns.find((each) => each.node === node)?.shard
  const current = reigns.filter((each) => each.shard === shard && each.fromUs < timeUs && timeUs <= each.toUs)
  const newest = current.reduce<Reign | undefined>(
    (best, each) => (best && !isNewer(each, best) ? best : each),
    undefined,
  )
  return { own: current.find((each) => each.node === node), other: newest?.node === node ? undefined : newest }
}

/**
 * The nodes that said at this time that they led, when they were asked. Their logs may say otherwise. Of a system with
 * shards, only the nodes of this one count.
 */
export function claimantsAt(
  events: readonly SystemEvent[],
  { node, timeUs }: { node: string; timeUs: number },
): string[] {
  const polls = events.filter((each) => !(each.type === 'trace' && 'isLogged' in each.event))
  const reigns = reignsOf(polls).filter((each) => hasLedAt(each, timeUs, lagOf(events)))
  const own = reigns.find((each) => each.node === node)
  return own === undefined ? [] : reigns.flatMap((each) => (each.shard === own.shard ? each.node : [])).sort()
}

export function lagOf(events: readonly SystemEvent[]): number {
  return hasTerms(events) ? 0 : pollLagUs
}

/** Nodes that report candidates report their own terms. For other systems, a term may only count the leaders. */
export function hasTerms(events: readonly SystemEvent[]): boolean {
  return events.some((each) => each.type === 'trace' && each.event.type === 'role' && each.event.role === 'candidate')
}
