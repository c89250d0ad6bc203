/**
 * The invariants of membership changes (thesis chapter 4). The audit derives a node's configuration from the entries on
 * its disk, and does not rely on what the node believes. A cluster whose members never change breaks none of them.
 */
import type { AuditedCluster, AuditedNode } from './cluster.ts'
import type { RaftEvent, Voters } from './events.ts'

type Apply = RaftEvent & { type: 'apply' }
type InForce = RaftEvent & { type: 'configuration' }

/** The configuration as of an index of the node's log. `undefined` stands for the founding one. */
export function votersAt({ configurations }: AuditedNode, index = Number.POSITIVE_INFINITY): Voters | undefined {
  return configurations.findLast((configuration) => configuration.index <= index)
}

/** A node obeys the newest configuration in its log or snapshot. Thesis 4.1. */
export function obeysAnother(node: AuditedNode, { configuration }: InForce): string | undefined {
  const newest = votersAt(node)
  if (describe(configuration) === describe(newest)) return undefined
  return `${node.id} uses ${describe(configuration)}, although the newest configuration on its disk has ${describe(newest)}`
}

/** A snapshot stores the configuration as of its last entry. Raft 7. */
export function storesAnother(node: AuditedNode, event: RaftEvent & { type: 'snapshot' }): string | undefined {
  const [stored, actual] = [describe(event.configuration), describe(votersAt(node, event.index))]
  if (stored === actual) return undefined
  return `${node.id} stored ${stored} in its snapshot of index ${event.index}, where the cluster had ${actual}`
}

/** A leader makes a change after the previous one and an entry of its own term are committed. Thesis 4.1, corrected. */
export function changedTooEarly(node: AuditedNode, { configuration, commit }: InForce): string | undefined {
  const { id, isLeader, log, term } = node
  if (!isLeader || configuration === undefined || log.termAt(configuration.index) !== term) return undefined
  const change = `${id}, the leader of term ${term}, changed the members at index ${configuration.index}`
  const previous = votersAt(node, configuration.index - 1)?.index ?? 0
  if (commit < previous) return `${change} before the change at index ${previous} was committed`
  return (log.termAt(commit) ?? term) < term ? `${change} before it had committed an entry of its term` : undefined
}

/**
 * A leader commits what a majority of the voters in force has on disk, and it need not be one of them. Thesis 4.2.2.
 * A voter traces its entries before it acknowledges them, so the audit has seen them by now.
 */
export function committedByTooFew(cluster: AuditedCluster, node: AuditedNode, { index }: Apply): string | undefined {
  const { id, isLeader, log, term } = node
  const inForce = votersAt(node)
  // An earlier entry may have been committed under an earlier configuration.
  if (!isLeader || inForce === undefined || index < inForce.index || log.termAt(index) !== term) return undefined
  const holders = inForce.voters.filter((voter) => {
    const theirs = cluster.nodes.get(voter)?.log // Without its trace, a voter may have the entry.
    return theirs === undefined || theirs.base.index > index || theirs.termAt(index) === term
  })
  if (holders.length > inForce.voters.length / 2) return undefined
  const who = holders.length === 0 ? 'none' : `only ${holders.join(', ')}`
  return `${id}, the leader of term ${term}, committed entry ${index} although ${who} of the voters ${inForce.voters.join(', ')} had it`
}

function describe(configuration: Voters | undefined): string {
  if (configuration === undefined) return 'the initial voters'
  return `the voters ${configuration.voters.join(', ') || '(none)'} of index ${configuration.index}`
}
