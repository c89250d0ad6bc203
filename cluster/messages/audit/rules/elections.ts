/**
 * The rules that several kinds of evidence can break: traces, reported leaders and messages. Each audit establishes the
 * facts in its own way, and passes them here. `Source` is the record that shows a fact, such as a message.
 */
import type { Break } from './rules.ts'

export interface Conflict<Source> extends Break {
  /** What showed the fact that the new one contradicts. */
  readonly earlier: Source
}

/** The leader and the votes of one term. Both hold for all time, so the order of the facts does not matter. */
export class Election<Source = undefined> {
  readonly term: number
  /** The first vote of each voter. */
  readonly votes = new Map<string, { readonly candidate: string; readonly source: Source }>()
  #leader: { readonly node: string; readonly source: Source } | undefined

  constructor(term: number) {
    this.term = term
  }

  /** Two leaders would each have a majority. Majorities overlap, and each node votes once. Raft 5.2. */
  led(node: string, source: Source): Conflict<Source> | undefined {
    this.#leader ??= { node, source }
    const { node: other, source: earlier } = this.#leader
    if (other === node) return undefined
    const { term } = this
    return { rule: 'two-leaders', term, sentence: `${other} and ${node} both became leader of term ${term}`, earlier }
  }

  /** A vote is on disk before it is sent, so not even a restart allows another one. Raft 5.2 and figure 2. */
  voted(voter: string, candidate: string, source: Source): Conflict<Source> | undefined {
    const first = this.votes.getOrInsert(voter, { candidate, source })
    if (first.candidate === candidate) return undefined
    const { term } = this
    const sentence = `${voter} voted for both ${first.candidate} and ${candidate} in term ${term}`
    return { rule: 'two-votes', term, sentence, earlier: first.source }
  }
}

export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1
}

interface Tally {
  readonly node: string
  readonly term: number
  /** The most that it can have received, with its own. */
  readonly votes: number
  /** Their number, or their names after a change of the members. */
  readonly voters: number | readonly string[]
  /** Some nodes have not shown yet whether they are voters. */
  readonly mayBeMore?: boolean
}

/** A leader needs the votes of a majority. Raft 5.2. */
export function withoutMajority(
  { node, term, votes, voters, mayBeMore }: Tally,
  act = 'became leader',
): Break | undefined {
  const needed = majorityOf(typeof voters === 'number' ? voters : voters.length)
  if (votes >= needed) return undefined
  const all = typeof voters === 'number' ? `${voters} votes` : `the votes of ${voters.join(', ')}`
  const tally = mayBeMore
    ? `${votes === 1 ? 'only its own vote' : `${votes} votes`}; it needed at least ${needed}`
    : `${votes} of ${all}; it needed ${needed}`
  const sentence = `${node} ${act} of term ${term} with ${tally}`
  return { rule: 'leader-without-majority', term, sentence }
}

/**
 * A node's term never decreases, not even by a restart. Raft 5.1. `stored` must have been on its disk before the node
 * was in `term`. `sentence` says what shows that.
 */
export function termWentBack(
  { stored, term }: { stored: number; term: number },
  sentence: () => string,
): Break | undefined {
  return term < stored ? { rule: 'term-went-back', term, sentence: sentence() } : undefined
}

interface Commit {
  readonly node: string
  readonly term: number
  /** The highest index that the leader has committed by counting its replicas. */
  readonly index: number
  readonly entryTerm: number | undefined
}

/**
 * A leader may count replicas only for entries of its own term, which also commits all earlier ones. An older entry that
 * is committed alone can be missing in the log of a later leader. Raft 5.4.2, figure 8.
 */
export function committedByCounting({ node, term, index, entryTerm }: Commit): Break | undefined {
  if (entryTerm === undefined || entryTerm === term) return undefined
  const sentence =
    `${node}, the leader of term ${term}, committed entry ${index} of term ${entryTerm} without one of its own term: ` +
    'a later leader may lack it'
  return { rule: 'commit-of-old-term', term, index, sentence }
}
