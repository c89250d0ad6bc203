/** Counts the hard cases of Raft that the messages show. The counts are lower bounds, and no rule depends on them. */

import type { NodeId } from '../../interfaces/system.ts'
import { hasSnapshot, none } from '../../messages/raft/positions.ts'
import type { RaftMessage } from '../../messages/raft/reader.ts'
import type { Cluster } from './cluster.ts'
import { isBehind } from './holdings.ts'
import type { Position } from './leader-log.ts'
import { lastOf } from './votes.ts'

export type ReachedCounts = Readonly<Reached['counts']>

export class Reached {
  readonly counts = {
    /** A candidate asked a node with a more complete log for its vote or pre-vote. It counts once in a term. */
    'stale-candidate': 0,
    /** A follower accepted entries that conflict with its log. */
    'log-truncated': 0,
    /** A reply reached a node that had campaigned or followed in a later term. */
    'late-reply': 0,
    /** A follower accepted entries after a snapshot had reached it. */
    'snapshot-installed': 0,
  }
  readonly #cluster: Cluster
  /** By node: the most complete entry that it has sent or accepted. */
  readonly #ends = new Map<NodeId, Position>()
  readonly #staleTerms = new Map<NodeId, number>()
  readonly #installing = new Set<NodeId>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  delivered(message: RaftMessage): void {
    const { kind, request, wire } = message
    const { term } = (request ?? message).fields
    if (term === undefined) return
    if (hasSnapshot(message)) this.#installing.add(wire.to)
    else if (kind === 'vote' || kind === 'pre-vote') {
      const [last, own] = [lastOf(message), this.#ends.get(wire.to)]
      if (!last || !own || !isBehind(last, own) || this.#staleTerms.get(wire.from) === term) return
      this.#staleTerms.set(wire.from, term)
      this.counts['stale-candidate']++
    } else if (kind.endsWith('-reply') && kind !== 'pre-vote-reply') {
      const { campaigned, promises } = this.#cluster.node(wire.to)
      if (term >= Math.max(campaigned, promises.at(-1)?.term ?? none)) return
      this.counts['late-reply']++
    }
  }

  wiped(node: NodeId): void {
    this.#ends.delete(node)
    this.#installing.delete(node)
  }

  /** The node has sent or accepted this append. */
  holds(node: NodeId, { entryTerms, fields, wire }: RaftMessage): void {
    if (this.#installing.delete(node)) this.counts['snapshot-installed']++
    const term = entryTerms.at(-1)
    if (term === undefined || fields.prevIndex === undefined) return
    const [before, end] = [this.#ends.get(node), { index: fields.prevIndex + entryTerms.length, term }]
    if (before && !isBehind(before, end)) return
    this.#ends.set(node, end)
    if (before === undefined || before.term === term || node === wire.from) return
    const leadersTerm = this.#cluster.termAt(fields.term ?? none, before.index) ?? before.term
    if (end.index > before.index && leadersTerm === before.term) return
    this.counts['log-truncated']++
  }
}
