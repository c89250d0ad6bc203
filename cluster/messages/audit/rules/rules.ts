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
  /** Where such a bug usually lies. It continues "Look at". */
  readonly lookAt: string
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
    lookAt:
      'how votes are given and counted. A candidate must store its vote for itself, and needs more than half of all nodes.',
  },
  'two-votes': {
    invariant: 'election-safety',
    demand: 'A node votes once in a term, and a leader has voted for itself',
    section: '5.2',
    lookAt:
      'every place that sets or clears votedFor. Only a higher term may clear it, and it must be on disk before the ' +
      'reply. Check also for an await between the test and the assignment, for an id 0 that counts as no vote, and for a candidate that takes the votes of an older term into a newer one.',
  },
  'leader-without-majority': {
    invariant: 'election-safety',
    demand: 'A leader needs the votes of a majority in its own term',
    section: '5.2',
    lookAt:
      'how the candidate counts. Only a granted reply of the same term counts, once for each voter; a request that ' +
      'failed or timed out does not. A node that has seen a higher term must stop counting, and stop its heartbeats if it led.',
  },
  'term-went-back': {
    invariant: 'term-went-back',
    demand: 'The term of a node never decreases, not even by a restart',
    section: '5.1',
    lookAt:
      'every place that changes the term or the vote, above all the one where a node sees a higher term and becomes a ' +
      'follower. Both must be on disk before the node responds.',
  },
  'accepted-older-term': {
    invariant: 'accepted-older-term',
    demand: 'A node refuses each request whose term is below its own',
    section: '5.1',
    lookAt:
      'the start of the handlers of AppendEntries and RequestVote. If the term of the request is below currentTerm, ' +
      'they must refuse it before they change the log, the vote or the role.',
  },
  'vote-for-stale-log': {
    invariant: 'leader-completeness',
    demand: "A node refuses its vote if its log is more up to date than the candidate's",
    section: '5.4.1',
    lookAt:
      'the comparison in RequestVote: the terms of the last entries first, and their indexes only if those are equal. ' +
      'If it is right, the voter has lost entries, in a restart or by truncating its log without a conflict.',
  },
  'acknowledged-entry-forgotten': {
    invariant: 'acknowledged-entry-forgotten',
    demand: 'A follower keeps what it has acknowledged, unless a later leader sends a conflicting entry',
    section: '5.3',
    lookAt:
      'where a follower truncates its log. A late or repeated AppendEntries must not remove entries that match. After ' +
      'a restart, check that entries are synced before the reply, and that all of them are loaded in order. A leader ' +
      'must sync an entry before it counts its own copy.',
  },
  'leader-contradicts-itself': {
    invariant: 'leader-append-only',
    demand: 'A leader only appends to its log, and prevLogTerm is the term of its entry at prevLogIndex',
    section: '5.3',
    lookAt:
      'where the leader builds AppendEntries. prevLogTerm must be the term at nextIndex - 1 of that follower, read ' +
      'when the request is made. A value from before a loop or a wait goes stale under write load. If an ' +
      'entry has a higher term than its request, the node has read its log after it was deposed. A batch must ' +
      'end at the first entry that does not fit.',
  },
  'accepted-without-previous-entry': {
    invariant: 'log-matching',
    demand: 'A follower refuses entries unless its log has the entry before them',
    section: '5.3',
    lookAt:
      'the consistency check of AppendEntries. It must refuse if the log ends before prevLogIndex, and if the entry ' +
      'there has another term than prevLogTerm.',
  },
  'invented-entry': {
    invariant: 'log-matching',
    demand: 'A log holds only entries that its node made as leader, or received at that index',
    section: '5.3',
    lookAt:
      'where a follower stores entries: a repeated request must not append them twice. Check also that lastLogTerm is ' +
      'the term of the last entry, and not the current term.',
  },
  'acknowledged-too-much': {
    invariant: 'log-matching',
    demand: 'A follower acknowledges only what the request has confirmed',
    section: '5.3',
    lookAt:
      'the index in the reply to AppendEntries. It must be prevLogIndex plus the number of entries. The end of the ' +
      "follower's log may still hold entries of an older leader.",
  },
  'commit-without-majority': {
    invariant: 'leader-completeness',
    demand: 'A leader commits an entry only when a majority has stored it',
    section: '5.3',
    lookAt:
      'how the leader sets matchIndex and commitIndex. Only a successful reply counts, for the entries of its own ' +
      'request. A new leader resets matchIndex, and a majority is more than half of all nodes.',
  },
  'commit-of-old-term': {
    invariant: 'leader-completeness',
    demand: 'A leader counts replicas only for entries of its own term',
    section: '5.4.2',
    lookAt:
      'where the leader advances commitIndex. The entry at the new index must have the current term. A no-op at the ' +
      'start of each term commits the older entries.',
  },
  'committed-entry-replaced': {
    invariant: 'leader-completeness',
    demand: 'Every later leader has each committed entry',
    section: '5.4',
    lookAt:
      'how the later leader won: the comparison of logs in RequestVote, and whether its voters kept their entries ' +
      'through restarts. Then check how the earlier leader committed.',
  },
  'acknowledged-snapshot-refused': {
    invariant: 'acknowledged-entry-forgotten',
    demand: "After a snapshot, a follower's log continues at the snapshot's last entry",
    section: '7',
    lookAt:
      'where a follower installs a snapshot. It must discard its whole log, unless that has the last entry of the snapshot ' +
      'with the same term. The check of AppendEntries must then use the index and term of the snapshot.',
  },
}

export function ruleNamed(name: string | undefined): Rule | undefined {
  return name !== undefined && Object.hasOwn(rules, name) ? rules[name as MessageRule] : undefined
}
