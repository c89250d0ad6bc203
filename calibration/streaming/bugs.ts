/** The bugs of the store. They contain no code of the projects that they cite. */

interface Bug {
  readonly mistake: string
  /** Issues and pull requests on GitHub, or the mutation that produced the bug. */
  readonly source: string
}

export type BugName = keyof typeof allBugs

/** Each adapts the mechanism in a public report. */
export const bugs = {
  'empty-log-votes-as-term-zero': {
    mistake: 'a voter with no entry after its snapshot takes its last term for 0',
    source: 'eBay/NuRaft#668',
  },
  'read-counter-outlives-term': {
    mistake: 'followers echo the read counter of an earlier leader, which confirms reads in advance',
    source: 'rabbitmq/ra#340, #483',
  },
  'compacted-position-refused': {
    mistake: 'a follower refuses a position that it has compacted, and the leader ignores the refusal',
    source: 'scylladb/scylladb#9552',
  },
  'rollover-skips-sync': {
    mistake: 'the batch that fills a segment is never synced',
    source: 'yugabyte/yugabyte-db#3490',
  },
  'new-segment-lacks-state': {
    mistake: 'the term and the vote vanish when old segments are deleted',
    source: 'etcd-io/etcd#1826',
  },
  'install-takes-current-term': {
    mistake: 'a received snapshot is labelled with the current term',
    source: 'microsoft/CCF#2648 (there, on a joining node)',
  },
  'window-slots-leak': {
    mistake: 'lost appends keep their slots in the window, until the leader sends that follower no more entries',
    source: 'matrixarkai/TemporalStore#114',
  },
  'forward-repeated': {
    mistake: 'a follower forwards a pending write again, to the next leader',
    source: 'fluree/db#1839 (there, after a lost response)',
  },
  'second-snapshot-asserts': {
    mistake: 'a snapshot that arrives while another is being stored fails an assertion',
    source: 'scylladb/scylladb#15222',
  },
  'cut-before-term-check': {
    mistake: 'a late append of a deposed leader truncates the log before it is refused',
    source: 'nats-io/nats-server#7209 (there, only in catch-up)',
  },
} satisfies Record<string, Bug>

/** Mechanical changes of one line, chosen from random mutants of the store because their harm is hard to see. */
export const mutants = {
  'commit-needs-extra-node': {
    mistake: 'commits and reads need one node more than a majority',
    source: 'mutant m35: off by one',
  },
  'heartbeat-commit-ignored': {
    mistake: 'followers do not learn the last commit until the next write',
    source: 'mutant m45: dropped statement',
  },
  'idle-leader-silent': {
    mistake: 'an idle leader sends no heartbeats',
    source: 'mutant m56: dropped statement',
  },
  'reset-record-ignored': {
    mistake: 'a restart restores the entries that an installed snapshot has replaced',
    source: 'mutant m58: dropped statement',
  },
  'election-needs-extra-vote': {
    mistake: 'an election needs one vote more than a majority',
    source: 'mutant m62: shifted boundary',
  },
  'outdated-snapshot-installed': {
    mistake: 'an outdated snapshot replaces a newer log and state',
    source: 'mutant m63: dropped condition',
  },
} satisfies Record<string, Bug>

export const allBugs = { ...bugs, ...mutants }
