/**
 * Raft's invariants (figure 3 of the extended paper) and the rules that they rest on. Each check looks at one event
 * before the cluster adopts it, and describes what the event breaks.
 */
import { committedByCounting, termWentBack, withoutMajority } from '../../messages/audit/rules/elections.ts'
import type { Break } from '../../messages/audit/rules/rules.ts'
import type { NodeId } from '../raft/message.ts'
import { type AuditedCluster, type AuditedNode, commandsIn, type Election } from './cluster.ts'
import type { RaftEvent } from './events.ts'
import { changedTooEarly, committedByTooFew, obeysAnother, storesAnother } from './membership.ts'

type Check = (cluster: AuditedCluster, node: AuditedNode, event: RaftEvent) => Break | undefined

export const invariants = {
  /** At most one leader is elected in a term, as each node votes once. Raft 5.2. */
  'election-safety': (cluster, { id }, event) => {
    if (event.type === 'role' && event.role === 'leader') return cluster.ballot(event.term).led(id, undefined)
    if (event.type === 'vote' && event.vote !== undefined)
      return cluster.ballot(event.term).voted(id, event.vote, undefined)
    return event.type === 'vote-received' ? cluster.ballot(event.term).voted(event.from, id, undefined) : undefined
  },

  /** A leader never replaces or removes entries of its log. Raft 5.3. */
  'leader-append-only': (_cluster, { id, term, isLeader, log }, event) => {
    if (event.type !== 'append' || !isLeader || event.index > log.last) return undefined
    const { index } = event
    return { term, index, sentence: `${id} replaced entry ${index} of its log while it was the leader of term ${term}` }
  },

  /** Entries with the same index and term are equal, and so are all entries before them. Raft 5.3. */
  'log-matching': (cluster, node, event) => {
    if (event.type === 'reveal') return acknowledgedWithout(node, event)
    if (event.type !== 'append') return undefined
    for (const { term, index, previousTerm } of node.log.beginnings(event.index, event.terms)) {
      const first = cluster.firstEntries.get(term)
      if (first && first.index !== index) {
        const sentence = `${node.id} has the first entry of term ${term} at index ${index}, but its leader wrote it at index ${first.index}`
        return { term, index, sentence }
      }
      if (first && first.previousTerm !== previousTerm) {
        const sentence = `${node.id} has an entry of term ${previousTerm} before index ${index}, where the leader of term ${term} has one of term ${first.previousTerm}`
        return { term, index: index - 1, sentence }
      }
    }
    const other = commandsIn(event).find(({ term, index, sum }) => (cluster.sums.get(term)?.get(index) ?? sum) !== sum)
    if (other === undefined) return undefined
    const { term, index } = other
    return {
      term,
      index,
      sentence: `${node.id} differs from the other nodes in the command at index ${index} of term ${term}`,
    }
  },

  /** Committed entries are in the logs of all leaders of later terms. Raft 5.4. */
  'leader-completeness': (cluster, node, event) => {
    const missing = missingInLeader(cluster, node, event)
    if (missing?.wasCommitted) {
      const { leader, term, index, entryTerm } = missing
      const sentence = `${leader} became leader of term ${term} without entry ${index} of term ${entryTerm}, which was committed before`
      return { term, index, sentence }
    }
    if (event.type !== 'apply') return undefined
    const { id, leadsFrom, log, term } = node
    const index = event.commit ?? event.index
    if (leadsFrom === undefined || index <= leadsFrom) return undefined
    return committedByCounting({ node: id, term, index, entryTerm: log.termAt(index) })
  },

  /** No two nodes apply different entries at the same index. Raft 5.4.3. */
  'state-machine-safety': (cluster, node, event) => {
    const { id, applied, log } = node
    if (event.type === 'snapshot' && event.index !== applied) {
      const sentence = `${id} labelled a snapshot with index ${event.index}, but it had applied entries up to ${applied}`
      return { term: log.termAt(event.index) ?? 0, index: event.index, sentence }
    }
    const missing = missingInLeader(cluster, node, event)
    if (missing && !missing.wasCommitted) {
      const { leader, term, index, entryTerm } = missing
      const sentence = `entry ${index} of term ${entryTerm} was applied although no leader had committed it, and ${leader}, the leader of term ${term}, does not have it`
      return { term, index, sentence }
    }
    if (event.type === 'install') return differs(cluster, id, event.index, event.term)
    if (event.type === 'start') return differs(cluster, id, event.snapshot.index, event.snapshot.term)
    if (event.type !== 'apply') return undefined
    const index = log.firstConflict(cluster.committed, applied + 1, event.index)
    return index === undefined ? undefined : differs(cluster, id, index, log.termAt(index))
  },

  /** A node's term never decreases, not even by a restart. Raft 5.1. */
  'term-went-back': (_cluster, { id, savedTerm }, event) => {
    if (event.type !== 'start' && event.type !== 'vote') return undefined
    const how = event.type === 'start' ? 'restarted in' : 'went back to'
    const sentence = () => `${id} ${how} term ${event.term}, although it had term ${savedTerm} on its disk`
    return termWentBack({ stored: savedTerm, term: event.term }, sentence)
  },

  /** A commit index never decreases, so applied entries are never replaced. Raft 5.3, figure 2. */
  'commit-went-back': (_cluster, { id, term, applied }, event) => {
    if (event.type === 'apply' && event.index < applied) {
      return { term, index: event.index, sentence: `the commit index of ${id} fell from ${applied} to ${event.index}` }
    }
    if (event.type !== 'append' || event.index > applied) return undefined
    const { index } = event
    return {
      term,
      index,
      sentence: `${id} replaced entry ${index} of its log, although it had applied entries up to ${applied}`,
    }
  },

  /** Terms, votes and entries are on disk before a message reveals them. Raft figure 2, "persistent state". */
  'revealed-before-durable': (_cluster, node, event) => {
    if (event.type === 'start') return lostEntries(node, event)
    if (event.type !== 'reveal') return undefined
    const { id, savedTerm, vote, log } = node
    const { term, index } = event
    if (term > savedTerm) {
      const sentence = `${id} sent a message in term ${term} before that term was on its disk, where it still had term ${savedTerm}`
      return { term, sentence }
    }
    if (term < savedTerm) return undefined
    if (event.vote !== undefined && event.vote !== vote) {
      return {
        term,
        sentence:
          event.vote === id
            ? `${id} asked for votes in term ${term} before the vote for itself was on its disk`
            : `${id} told ${event.vote} that it has its vote in term ${term} before that vote was on its disk`,
      }
    }
    if (index === undefined || index <= log.last) return undefined
    return {
      term,
      index,
      sentence: `${id} acknowledged entry ${index} before it was on its disk, where the log ended at ${log.last}`,
    }
  },

  /** Quorums are those of the newest configuration in a node's log or snapshot. Thesis 4.1. */
  'configuration-in-force': (cluster, node, event) => {
    if (event.type === 'configuration') return breakOf(node, obeysAnother(node, event), event.configuration?.index)
    if (event.type === 'snapshot') return breakOf(node, storesAnother(node, event), event.index)
    return event.type === 'apply' ? breakOf(node, committedByTooFew(cluster, node, event), event.index) : undefined
  },

  /** At most one change of the members is under way, over all terms. Thesis 4.1, with its correction of 2015. */
  'one-change-at-a-time': (_cluster, node, event) =>
    event.type === 'configuration'
      ? breakOf(node, changedTooEarly(node, event), event.configuration?.index)
      : undefined,
} as const satisfies Record<string, Check>

export type InvariantName = keyof typeof invariants

/** What breaks each invariant, for the manual. */
export const violations: Readonly<Record<InvariantName, string>> = {
  'election-safety': 'a term has two leaders, a node voted twice, or a leader has no majority of votes',
  'leader-append-only': 'a leader replaced entries of its own log',
  'log-matching': 'two logs have the same entry, but differ before it',
  'leader-completeness': 'a leader lacks an entry that was committed earlier',
  'state-machine-safety': 'two nodes applied different entries at one index',
  'term-went-back': 'a term decreased',
  'commit-went-back': 'a commit index decreased',
  'revealed-before-durable': 'a message promised a term, vote or entry that was not on disk',
  'configuration-in-force':
    'a node used or stored a configuration that differs from its log, or committed without a majority of that configuration',
  'one-change-at-a-time':
    'a leader changed the members before the previous change and an entry of its own term were committed',
}

/** A leader needs the votes of a majority: the second half of Election Safety, known only when all votes are. Raft 5.2. */
export function electedWithoutMajority(cluster: AuditedCluster, election: Election): Break | undefined {
  const { node, term, configuration, voters = cluster.nodes.size < cluster.voters ? 0 : cluster.voters } = election
  const { votes } = cluster.ballot(term)
  const isFor = (voter: NodeId): boolean => voter === node || votes.get(voter)?.candidate === node
  if (configuration !== undefined) {
    // After a change, only the voters in force count. The leader need not be one of them. Thesis 4.2.2.
    const given = configuration.voters.filter((voter) => isFor(voter) || !cluster.nodes.has(voter)) // Its trace is missing.
    return withoutMajority({ node, term, votes: given.length, voters: configuration.voters })
  }
  if (voters === 0) return undefined // Some votes may be missing.
  return withoutMajority({ node, term, votes: [...new Set([node, ...votes.keys()])].filter(isFor).length, voters })
}

function breakOf({ term }: AuditedNode, sentence: string | undefined, index: number | undefined): Break | undefined {
  return sentence === undefined ? undefined : { term, ...(index === undefined ? {} : { index }), sentence }
}

interface MissingEntry {
  readonly leader: NodeId
  readonly term: number
  readonly index: number
  readonly entryTerm: number
  /** False if only followers have applied the entry, as after a wrong restart. */
  readonly wasCommitted: boolean
}

/** An applied entry that the leader of a later term does not have. */
function missingInLeader(cluster: AuditedCluster, node: AuditedNode, event: RaftEvent): MissingEntry | undefined {
  if (event.type === 'role' && event.role === 'leader') {
    const { term } = event
    const index = node.log.firstDifference(cluster.committed, cluster.committedBefore(term))
    if (index === undefined) return undefined
    const entryTerm = cluster.committed.termAt(index) ?? 0
    return {
      leader: node.id,
      term,
      index,
      entryTerm,
      wasCommitted: cluster.committedByLeaders.termAt(index) === entryTerm,
    }
  }
  if (event.type !== 'apply') return undefined
  for (const { node: leader, term, log } of cluster.electionsAfter(node.term)) {
    const index = log.firstDifference(node.log, event.index)
    if (index === undefined) continue
    const entryTerm = node.log.termAt(index) ?? 0
    const wasCommitted = node.isLeader || cluster.committedByLeaders.termAt(index) === entryTerm
    return { leader, term, index, entryTerm, wasCommitted }
  }
  return undefined
}

/** A follower may only accept a request if it has the entry before the new ones. Raft 5.3. */
function acknowledgedWithout(
  { id }: AuditedNode,
  { term, index, last }: RaftEvent & { type: 'reveal' },
): Break | undefined {
  if (index === undefined || last === undefined || index <= last) return undefined
  return { term, index, sentence: `${id} acknowledged entry ${index}, but its log ended at index ${last}` }
}

function differs(cluster: AuditedCluster, id: NodeId, index: number, term: number | undefined): Break | undefined {
  const other = cluster.committed.termAt(index)
  if (!term || !other || other === term) return undefined
  const sentence = `${id} applied an entry of term ${term} at index ${index}, where another node had applied one of term ${other}`
  return { term, index, sentence }
}

/** A log may only be shorter after a restart if another leader's entries have replaced its end. */
function lostEntries(
  { id, log }: AuditedNode,
  { snapshot, terms, term }: RaftEvent & { type: 'start' },
): Break | undefined {
  const last = terms.reduce((end, [, count]) => end + count, snapshot.index)
  const lastTerm = terms.at(-1)?.[0] ?? snapshot.term
  if (last >= log.last || log.termAt(last) !== lastTerm) return undefined
  const sentence = `${id} restarted with a log that ends at index ${last}, although it had entries up to ${log.last} on its disk`
  return { term, index: last + 1, sentence }
}
