/**
 * All known bugs by name. Each replaces rules of the correct algorithm or steps of the node around it, so these have no
 * code for bugs.
 */
import type { KnownBug } from '../../base/settings.ts'
import { type Rules, rules } from '../raft/rules.ts'
import { membershipBugs } from './membership.ts'
import type { Steps } from './steps.ts'

export interface Bug extends KnownBug {
  /** The wrong rules of the Raft core. */
  readonly rules?: Partial<Rules>
  /** The wrong steps of a node outside the core. */
  readonly steps?: Partial<Steps>
}

/**
 * All rules of a node with a bug, without the assertions that stop a node before it damages data. Published
 * implementations had no such assertions, and a node that stops in time would hide the bug from its clients.
 */
export function rulesWith(bug: Bug): Rules {
  return { ...rules, mayTruncate: () => true, mayMeetLeader: () => true, ...bug.rules }
}

/** Options of Raft as in the paper. PreVote and CheckQuorum would hide many bugs. */
const plain = { preVote: false, checkQuorum: false }

export const bugs: Readonly<Record<string, Bug>> = {
  /**
   * A higher term learned from a message stays in memory until the next vote. A restart takes the node back to an older
   * term, where it follows a deposed leader and drops entries that were committed since.
   */
  'stepdown-term-not-durable': {
    summary: 'a higher term learned from a message is not written to disk; only votes are',
    rules: {
      mustPersist: (saved, current) =>
        current.vote !== undefined && (saved.vote !== current.vote || saved.term !== current.term),
    },
    // A deposed leader must believe that it leads until it meets the node that forgot the newer term.
    reproduction: { faults: ['partition', 'kill'], options: plain },
  },

  /**
   * The leader looks up the term of the previous entry once, for the first follower, and sends it to all. Followers at
   * another index refuse their heartbeats. Usually they only commit their entries late. But a follower whose own entry
   * has that term accepts the heartbeat and commits an entry that the leader does not have, so writes can be lost.
   */
  'heartbeat-stale-prev-term': {
    summary: 'heartbeats to all followers carry the previous term of the first follower',
    rules: {
      prevTerms(nexts, termAt) {
        const term = termAt((nexts[0] ?? 1) - 1)
        return nexts.map(() => term)
      },
    },
    // Refusals appear only while followers are at different indexes: here one of them was cut off and has to catch up.
    reproduction: { faults: ['partition:isolate-one'] },
  },

  /**
   * A vote request that failed or timed out counts as granted, so a node that is cut off from all others elects itself.
   * Once it is connected again, it leads a higher term with an old log, and the others drop committed entries.
   */
  'rpc-failure-counts-as-vote': {
    summary: 'a vote request that failed or timed out counts as a vote',
    rules: { countsAsGrant: (answer) => answer !== 'refused' },
    // With CheckQuorum this leader would step down again, perhaps just before its partition heals.
    reproduction: {
      faults: ['partition:isolate-one'],
      nodes: 3,
      options: { ...plain, maxEntriesPerAppend: 1 },
      timeLimitS: 30,
    },
  },

  /**
   * A candidate that learns of a higher term keeps the votes of its old term there, and still counts late replies to its
   * old requests. It becomes leader of a term in which it was never a candidate, perhaps beside another leader.
   */
  'stepdown-mid-election-still-counts': {
    summary: 'a candidate that stepped down still counts late votes and becomes leader of the new term',
    rules: {
      carriedIntoTerm: (role, ballot) => (role === 'candidate' ? ballot : { vote: undefined, granted: [] }),
      voteReplyCounts: (mine, reply) => (reply.pre ? rules.voteReplyCounts(mine, reply) : mine.role !== 'leader'),
    },
    // Elections must overlap: messages take longer than the election time-out, and PreVote would delay the candidates.
    reproduction: {
      faults: ['weather:crawling'],
      options: { ...plain, tickMs: 10, heartbeatTicks: 2, electionTicks: 6 },
      timeLimitS: 45,
    },
  },

  /**
   * A follower accepts entries without checking that its log has the one before them. It fills the gap with no-ops, like
   * an array with empty places, and acknowledges those as well.
   */
  'append-no-prev-check': {
    summary: 'a follower accepts entries without checking the previous one',
    rules: {
      matchesPrev: () => true,
      withoutGap(lastIndex, entries) {
        const first = entries[0]
        if (first === undefined) return entries
        const holes = Array.from({ length: Math.max(0, first.index - lastIndex - 1) }, (_, i) => {
          return { index: lastIndex + 1 + i, term: first.term, kind: 'noop', payload: '' } as const
        })
        return [...holes, ...entries]
      },
    },
    // Without CheckQuorum a leader that is cut off keeps accepting entries that no other node gets.
    reproduction: { faults: ['partition:isolate-leader', 'partition:isolate-one'], nodes: 3, options: plain },
  },

  /**
   * Figure 8 of the Raft paper: a leader commits an entry of an older term as soon as a majority has it. A candidate
   * whose last entry has a term between the two can still win and replace that entry.
   */
  'commit-old-term': {
    summary: 'entries of older terms are committed by counting replicas',
    rules: { mayCommit: () => true },
    // A leader's no-op, or a large batch, would correctly commit the old entries together with one of the new term.
    reproduction: {
      workload: 'append',
      faults: ['partition', 'kill'],
      options: { preVote: false, noopOnElection: false, maxEntriesPerAppend: 1 },
    },
  },

  /**
   * A vote goes to the first candidate, however old its log. A node that returns from a partition is elected and makes
   * the others drop entries that were committed without it.
   */
  'vote-no-log-check': {
    summary: 'votes are granted without comparing the logs',
    rules: { grantsVote: () => true },
    // PreVote and CheckQuorum would keep the returning node from campaigning before it has caught up.
    reproduction: {
      faults: ['partition:isolate-one'],
      nodes: 3,
      options: { ...plain, maxEntriesPerAppend: 1 },
      timeLimitS: 30,
    },
  },

  /**
   * After each refusal the leader goes back by only one entry, and it never sends a snapshot. A follower catches up
   * slowly, and never if it needs compacted entries. Clients notice it only when that follower is needed for a quorum.
   */
  'slow-backtrack-no-snapshot': {
    summary: 'a leader goes back one entry per refusal, and never sends a snapshot',
    rules: { nextAfterRefusal: ({ refused }) => refused, needsSnapshot: () => false },
    // The leader compacts its log so soon that a node misses entries even if a busy machine serves few requests.
    reproduction: {
      workload: 'append',
      faults: ['kill:one'],
      nodes: 3,
      options: { snapshotEvery: 50, keepEntries: 5 },
    },
  },

  /**
   * A leader answers reads from its own state without confirming that it still leads. If it was cut off or paused while
   * the others elected a new leader, it returns old values.
   */
  'leader-local-read': {
    summary: 'a leader serves reads without confirming its leadership',
    rules: { readNeedsQuorum: () => false },
    // With CheckQuorum a leader that is cut off would step down before it has served many stale reads.
    reproduction: {
      faults: ['partition:isolate-leader', 'pause:leader'],
      nodes: 3,
      options: { checkQuorum: false },
      timeLimitS: 30,
    },
  },

  /**
   * A vote is never written to disk. A voter that restarts within a term votes again, perhaps for another candidate, and
   * the term gets two leaders.
   */
  'vote-not-persisted': {
    summary: 'a vote is not written to disk; only terms are',
    steps: {
      work: (ready) =>
        ready.hardState === undefined ? ready : { ...ready, hardState: { ...ready.hardState, vote: undefined } },
    },
    reproduction: { faults: ['partition', 'kill'], nodes: 3, options: plain },
  },

  /** A voter forgets that it has already voted in a term, so that two candidates can win the same term. */
  'double-vote': {
    summary: 'a node votes for each candidate that asks, several times in a term',
    rules: { mayVoteFor: () => true },
    reproduction: { faults: ['partition', 'pause'], nodes: 3, options: plain },
  },

  /**
   * A candidate counts replies, not voters. A vote request that was sent twice, or a reply that arrives twice, gives it
   * two votes of one voter.
   */
  'duplicate-vote-counted': {
    summary: 'a candidate counts a repeated reply of one voter as another vote',
    rules: { addVote: (granted, voter) => [...granted, voter] },
    reproduction: { faults: ['partition', 'weather'], options: plain },
  },

  /**
   * Voters compare only the lengths of the logs. A deposed leader with many entries that were never committed wins
   * against nodes with fewer, but newer ones.
   */
  'vote-length-only': {
    summary: 'a vote goes to the longer log, regardless of the term of its last entry',
    rules: { grantsVote: (mine, theirs) => theirs.index >= mine.index },
    reproduction: { faults: ['partition:isolate-leader'], nodes: 3, options: plain },
  },

  /** An entry counts as committed with one replica too few, and the next leader need not have it. */
  'commit-minority': {
    summary: 'an entry is committed with one replica fewer than a majority',
    rules: { commitQuorum: (voters) => Math.max(1, rules.quorum(voters) - 1) },
    reproduction: { faults: ['partition:isolate-leader', 'kill:leader'], nodes: 3, options: { checkQuorum: false } },
  },

  /**
   * A leader acknowledges a write when it is in its own log. If the leader dies or is cut off before the others have the
   * entry, the acknowledged write is lost.
   */
  'ack-before-commit': {
    summary: 'a leader acknowledges writes before they are committed',
    steps: {
      answerFor(request, answer, { role }) {
        // The result of a compare-and-set or a transaction is not known before it is applied.
        if (role !== 'leader' || ['read', 'cas', 'txn'].includes(request.f)) return answer
        answer({ status: 200, body: {} })
        return () => undefined
      },
    },
    reproduction: { faults: ['partition:isolate-leader', 'kill:leader'], nodes: 3 },
  },

  /**
   * Nodes send their replies before the entries and votes in them are synced to disk. Killing a process loses nothing, as
   * the kernel still writes its data, but a power cut on a majority of the nodes loses acknowledged writes.
   */
  'ack-before-fsync': {
    summary: 'nodes acknowledge entries and votes before they are synced to disk',
    steps: {
      work: (ready) => ({ ...ready, send: [...ready.send, ...ready.sendAfterSync], sendAfterSync: [] }),
    },
    reproduction: { faults: ['power:majority', 'power:all'], nodes: 3 },
  },

  /**
   * A follower adopts the leader's commit index up to the end of its own log, although the request has confirmed only a
   * part of it. The entries behind that part may be left over from a deposed leader.
   */
  'commit-beyond-verified': {
    summary: 'a follower commits entries that it has not compared with the log of the leader',
    rules: { followerCommit: (leaderCommit) => leaderCommit },
    // With large batches, one request replaces all the entries that differ.
    reproduction: { faults: ['partition:isolate-leader'], nodes: 3, options: { ...plain, maxEntriesPerAppend: 1 } },
  },

  /**
   * A follower acknowledges its whole log, not only the part that the request has confirmed. The leader counts entries of
   * a deposed leader as copies of its own, and commits with too few copies.
   */
  'ack-last-index': {
    summary: 'a follower acknowledges its last entry, not the last one that the request confirmed',
    rules: { acknowledged: (_verified, lastIndex) => lastIndex },
    reproduction: { faults: ['partition:isolate-leader'], nodes: 3, options: { ...plain, maxEntriesPerAppend: 1 } },
  },

  /**
   * A follower replaces everything after the previous entry, even if its own entries are equal to those of the request. A
   * late or repeated request removes newer entries that it has already acknowledged.
   */
  'unconditional-truncate': {
    summary: 'a follower drops entries after those of each request, even without a conflict',
    rules: { conflicts: () => true },
    reproduction: { faults: ['weather', 'kill:leader'], nodes: 3 },
  },

  /** Each node answers reads from its own state. Followers are always a little behind. */
  'follower-local-read': {
    summary: 'every node serves reads from its own state, without asking the leader',
    steps: {
      answerFor(request, answer, { store }) {
        if (request.f !== 'read') return answer
        answer({ status: 200, body: { ...store.read(request.key) } })
        return () => undefined
      },
    },
    reproduction: { faults: ['partition:isolate-one'], nodes: 3, workloadOptions: { anyReads: 0.5 } },
  },

  /**
   * A new leader adds no entry of its own and answers reads at once. It does not know yet which entries of older terms
   * are committed, so it leaves out acknowledged writes.
   */
  'no-noop-on-election': {
    summary: 'a new leader serves reads before it has committed an entry of its term',
    rules: { mayRead: () => true },
    reproduction: { faults: ['kill:leader', 'kill:all'], nodes: 3, options: { noopOnElection: false } },
  },

  /**
   * A snapshot is labelled with the entry before its last one. A node that continues from it applies the last entry a
   * second time.
   */
  'snapshot-index-behind-state': {
    summary: 'a snapshot contains one more entry than its index says',
    steps: { snapshotPosition: ({ index, term }) => ({ index: index - 1, term }) },
    // Applying a write twice changes only the version of its key; applying an append twice is obvious.
    reproduction: { workload: 'append', faults: ['kill'], nodes: 3, options: { snapshotEvery: 20, keepEntries: 0 } },
  },

  /**
   * A write in a session that has expired counts as new. A client that missed the response to its write, and retries after
   * its session has expired, has the write applied twice.
   */
  'expired-session-accepted': {
    summary: 'a write in an expired session counts as new, so a late retry is applied twice',
    steps: { replaceSession: () => ({ ttl: 10, usedAt: 0 }) },
    // Slow links let a write commit after its attempt has timed out. Other writes then make its session expire.
    reproduction: {
      workload: 'append',
      faults: ['weather:crawling', 'kill:leader'],
      nodes: 3,
      workloadOptions: { rate: 100 },
      opTimeoutMs: 4000,
    },
    sessionTtl: 10,
  },

  /**
   * A node that restarts treats its whole log as committed. Entries that never reached a majority are applied, and a
   * later leader has others in their place.
   */
  'restart-applies-uncommitted': {
    summary: 'after a restart, a node applies its whole log, committed or not',
    rules: { committedAtStart: (_snapshotIndex, lastIndex) => lastIndex },
    reproduction: { faults: ['partition:isolate-leader', 'kill:leader'], nodes: 3, options: plain },
  },

  ...membershipBugs,
}
