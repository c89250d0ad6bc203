/** The known bugs of membership changes. All were published for real implementations, or for the algorithm itself. */
import type { KnownBug } from '../../base/settings.ts'
import type { Rules } from '../raft/rules.ts'

/** Without CheckQuorum, an isolated leader accepts changes for as long as its partition lasts. */
const plain = { preVote: false, checkQuorum: false }

export const membershipBugs: Readonly<Record<string, KnownBug & { readonly rules: Partial<Rules> }>> = {
  /**
   * The algorithm of the thesis before its correction of 2015. Two leaders of different terms each derive a
   * configuration from the same one. With an even number of voters, majorities of the two can be disjoint.
   */
  'change-before-own-commit': {
    summary: 'a new leader changes the members before it has committed an entry of its term',
    rules: {
      mayChangeInTerm: () => true,
    },
    reproduction: {
      faults: ['membership', 'partition', 'weather:slow'],
      nodes: 4,
      options: { ...plain, noopOnElection: false },
    },
    scenarios: ['rivals'],
  },

  /** An isolated leader that is asked to remove all others becomes the only voter, and commits alone. */
  'overlapping-changes': {
    summary: 'a leader changes the members before the previous change is committed',
    rules: { previousChangeIsDone: () => true },
    reproduction: { faults: ['membership', 'partition'], nodes: 3, options: plain },
    scenarios: ['purge'],
  },

  /** A deposed leader goes on obeying its own change after the new leader has replaced that entry. */
  'truncation-keeps-configuration': {
    summary: 'a configuration stays in force after its entry was truncated',
    rules: { survivesTruncation: () => true },
    reproduction: { faults: ['membership', 'partition'], nodes: 4, options: plain },
    scenarios: ['revoked'],
  },

  /** The same damage, if a snapshot replaces the deposed leader's log and ends before the index of its change. */
  'snapshot-keeps-configuration': {
    summary: 'a configuration with a higher index stays in force after a snapshot has replaced the log',
    rules: { survivesSnapshot: (configurationIndex, snapshotIndex) => configurationIndex > snapshotIndex },
    reproduction: {
      faults: ['membership', 'partition', 'kill'],
      nodes: 4,
      opTimeoutMs: 200,
      options: { ...plain, snapshotEvery: 20, keepEntries: 0 },
    },
    scenarios: ['backlog'],
  },

  /**
   * A snapshot stores only the members that the node knows from its log or as a founder, and the node itself. After two
   * snapshots and two restarts the node is the only voter, and elects itself. A change in between hides the bug.
   */
  'snapshot-forgets-members': {
    summary: 'members that were loaded from a snapshot are missing in the next snapshot',
    rules: { isInSnapshot: ({ isSelf, isLoaded }) => isSelf || !isLoaded },
    reproduction: { faults: ['kill', 'partition'], nodes: 3, options: { snapshotEvery: 20 } },
  },

  /** A leader that removes itself commits with one voter too few, and the next leader need not have these entries. */
  'removed-leader-counts-itself': {
    summary: 'a leader that is removing itself still counts itself in quorums',
    rules: { leaderCountsItself: () => true },
    reproduction: { faults: ['membership', 'partition', 'pause'], nodes: 4, options: plain },
    scenarios: ['farewell'],
  },
}
