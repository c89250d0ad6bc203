/** The elections of a run, and who led at a given time. */
import type { SystemEvent } from '../../cluster/system/system.ts'
import type { Election } from './origin.ts'
import { type Leadership, leaderships } from './statistics.ts'

/** A period of leadership. After a restart in the same term, a new period has the election of the earlier one. */
export interface Reign extends Leadership {
  readonly shard: string | undefined
  readonly election: Election
}

/** All periods of leadership, in the order of their beginnings. */
export function reignsOf(events: readonly SystemEvent[], endUs = Number.POSITIVE_INFINITY): Reign[] {
  const roles = events.flatMap((each) =>
    each.type === 'trace' && each.event.type === 'role' ? [{ node: each.node, ...each.event }] : [],
  )
  const shards = new Map(roles.map(({ node, group }) => [node, group]))
  const ambiguous = new Set(roles.flatMap(({ node, term, isAmbiguous }) => (isAmbiguous ? `${node} ${term}` : [])))
  const reigns: Reign[] = []
  for (const leadership of leaderships(events, endUs)) {
    const { node, term, fromUs } = leadership
    const shard = shards.get(node)
    const previous = reigns.findLast((each) => each.shard === shard)
    // Term 0 is unknown. Such a leader continues its reign unless another node has led since.
    const continued =
      term === 0
        ? [previous].find((each) => each?.node === node)
        : reigns.find((each) => each.node === node && each.term === term)
    const isKnown = term > 0 && !ambiguous.has(`${node} ${term}`)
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

/** The reign of the node at this time, and that of the newest leader if this was another node. */
export function leadersAt(
  reigns: readonly Reign[],
  { node, timeUs }: { readonly node: string; readonly timeUs: number },
): { readonly own: Reign | undefined; readonly other: Reign | undefined } {
  // The leader of another shard is no successor. The shard of a node is known only if it has led.
  const shard = reigns.find((each) => each.node === node)?.shard
  const current = reigns
    .filter((each) => each.shard === shard && each.fromUs < timeUs && timeUs <= each.toUs)
    .toSorted((a, b) => b.term - a.term || b.election.timeUs - a.election.timeUs)
  const [newest] = current
  return { own: current.find((each) => each.node === node), other: newest?.node === node ? undefined : newest }
}
