/**
 * The rules of Raft that messages can prove broken. Each belongs to an invariant, whose name findings use. Traces and
 * reported leaders can break some of the same rules.
 */
import type { MessageRule } from '../../../interfaces/audit-settings.ts'

export interface Rule {
  readonly invariant: string
  /** What the messages show if the rule is broken, for the manual. */
  readonly shown: string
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
    shown: 'two nodes sent appends in one term',
    demand: 'A term has at most one leader',
    section: '5.2',
  },
  'two-votes': {
    invariant: 'election-safety',
    shown: 'a node granted two votes in one term, or granted one and led',
    demand: 'A node votes once in a term, and a leader has voted for itself',
    section: '5.2',
  },
  'leader-without-majority': {
    invariant: 'election-safety',
    shown: 'a node sent an append before the votes of a majority had reached it',
    demand: 'A leader needs the votes of a majority in its own term',
    section: '5.2',
  },
  'term-went-back': {
    invariant: 'term-went-back',
    shown:
      'a node voted, acknowledged or led in a term, and later acted in a lower one, or began an election for that term after a restart',
    demand: 'The term of a node never decreases, not even by a restart',
    section: '5.1',
  },
  'accepted-older-term': {
    invariant: 'accepted-older-term',
    shown: 'a node accepted an append or granted a vote, although it had a higher term before the request arrived',
    demand: 'A node refuses each request whose term is below its own',
    section: '5.1',
  },
  'vote-for-stale-log': {
    invariant: 'leader-completeness',
    shown: 'a node voted for a log that is behind an entry that it had acknowledged',
    demand: "A node refuses its vote if its log is more up to date than the candidate's",
    section: '5.4.1',
  },
  'acknowledged-entry-forgotten': {
    invariant: 'acknowledged-entry-forgotten',
    shown:
      "a node campaigned without an entry or a snapshot that it had acknowledged, or refused the same leader's request that follows it",
    demand: 'A follower keeps what it has acknowledged, unless a later leader sends a conflicting entry',
    section: '5.3',
  },
  'leader-contradicts-itself': {
    invariant: 'leader-append-only',
    shown: 'the appends of one leader fit no single log, by their terms or their commands',
    demand: 'A leader only appends to its log, and prevLogTerm is the term of its entry at prevLogIndex',
    section: '5.3',
  },
  'accepted-without-previous-entry': {
    invariant: 'log-matching',
    shown: 'a follower accepted entries after one that never reached it',
    demand: 'A follower refuses entries unless its log has the entry before them',
    section: '5.3',
  },
  'invented-entry': {
    invariant: 'log-matching',
    shown: "a candidate's last entry never reached it, or two leaders sent different commands with one index and term",
    demand: 'A log holds only entries that its node made as leader, or received at that index',
    section: '5.3',
  },
  'acknowledged-too-much': {
    invariant: 'log-matching',
    shown:
      'a follower acknowledged an index beyond all requests that fit its log, and beyond the committed entries that it may hold',
    demand: 'A follower acknowledges only what the request has confirmed',
    section: '5.3',
  },
  'commit-without-majority': {
    invariant: 'leader-completeness',
    shown: 'a leader sent a commit index that no message to it justifies',
    demand: 'A leader commits an entry only when a majority has stored it',
    section: '5.3',
  },
  'commit-of-old-term': {
    invariant: 'leader-completeness',
    shown: 'a leader committed an entry of an older term by counting replicas',
    demand: 'A leader counts replicas only for entries of its own term',
    section: '5.4.2',
  },
  'committed-entry-replaced': {
    invariant: 'leader-completeness',
    shown: 'a later leader has another entry at a committed index',
    demand: 'Every later leader has each committed entry',
    section: '5.4',
  },
  'acknowledged-snapshot-refused': {
    invariant: 'acknowledged-entry-forgotten',
    shown: 'a follower acknowledged a whole snapshot, and then refused the appends that follow it for 0.5 s',
    demand: "After a snapshot, a follower's log continues at the snapshot's last entry",
    section: '7',
  },
}

export function ruleNamed(name: string | undefined): Rule | undefined {
  return name !== undefined && Object.hasOwn(rules, name) ? rules[name as MessageRule] : undefined
}
