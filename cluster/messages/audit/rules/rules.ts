/**
 * The rules of Raft that messages can prove broken. Each belongs to an invariant, whose name findings use. Traces and
 * reported leaders can break some of the same rules.
 */
import type { MessageRule } from '../../../interfaces/audit-settings.ts'

export interface Rule {
  readonly invariant: string
  /** What the paper demands. */
  readonly demand: string
  /** In Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm" (extended version). */
  readonly section: string
}

/** How a rule or an invariant was broken. */
export interface Break {
  readonly rule?: MessageRule
  readonly term: number
  readonly index?: number
  readonly sentence: string
}

/** Leaves out what an audit has attached to a break, such as its evidence. */
export function factsOf({ rule, term, index, sentence }: Break): Break {
  return { ...(rule && { rule }), term, ...(index !== undefined && { index }), sentence }
}

export const rules: Readonly<Record<MessageRule, Rule>> = {
  'two-leaders': {
    invariant: 'election-safety',
    demand: 'A term has at most one leader',
    section: '5.2',
  },
  'two-votes': {
    invariant: 'election-safety',
    demand: 'A node votes once in a term, and a leader has voted for itself',
    section: '5.2',
  },
  'leader-without-majority': {
    invariant: 'election-safety',
    demand: 'A leader needs the votes of a majority in its own term',
    section: '5.2',
  },
  'term-went-back': {
    invariant: 'term-went-back',
    demand: 'The term of a node never decreases, not even by a restart',
    section: '5.1',
  },
  'accepted-older-term': {
    invariant: 'accepted-older-term',
    demand: 'A node refuses each request whose term is below its own',
    section: '5.1',
  },
  'vote-for-stale-log': {
    invariant: 'leader-completeness',
    demand: "A node refuses its vote if its log is more up to date than the candidate's",
    section: '5.4.1',
  },
  'acknowledged-entry-forgotten': {
    invariant: 'acknowledged-entry-forgotten',
    demand: 'A follower keeps what it has acknowledged, unless a later leader sends a conflicting entry',
    section: '5.3',
  },
  'leader-contradicts-itself': {
    invariant: 'leader-append-only',
    demand: 'A leader only appends to its log, and prevLogTerm is the term of its entry at prevLogIndex',
    section: '5.3',
  },
  'accepted-without-previous-entry': {
    invariant: 'log-matching',
    demand: 'A follower refuses entries unless its log has the entry before them',
    section: '5.3',
  },
  'invented-entry': {
    invariant: 'log-matching',
    demand: 'A log holds only entries that its node made as leader, or received at that index',
    section: '5.3',
  },
  'acknowledged-too-much': {
    invariant: 'log-matching',
    demand: 'A follower acknowledges only what the request has confirmed',
    section: '5.3',
  },
  'commit-without-majority': {
    invariant: 'leader-completeness',
    demand: 'A leader commits an entry only when a majority has stored it',
    section: '5.3',
  },
  'commit-of-old-term': {
    invariant: 'leader-completeness',
    demand: 'A leader counts replicas only for entries of its own term',
    section: '5.4.2',
  },
  'committed-entry-replaced': {
    invariant: 'leader-completeness',
    demand: 'Every later leader has each committed entry',
    section: '5.4',
  },
  'acknowledged-snapshot-refused': {
    invariant: 'acknowledged-entry-forgotten',
    demand: "After a snapshot, a follower's log continues at the snapshot's last entry",
    section: '7',
  },
}

export function ruleNamed(name: string | undefined): Rule | undefined {
  return name !== undefined && Object.hasOwn(rules, name) ? rules[name as MessageRule] : undefined
}
