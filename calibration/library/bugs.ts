/** The bugs of the store. Each imitates the mechanism in a public report, and contains no code of that project. */

interface Bug {
  readonly mistake: string
  /** Issues and pull requests on GitHub, or an article. Not all of them are confirmed by the maintainers. */
  readonly source: string
}

export type BugName = keyof typeof allBugs

export const bugs = {
  'old-snapshot-installed': {
    mistake: 'an old snapshot replaces newer state',
    source: 'databendlabs/openraft#543',
  },
  'snapshot-keeps-conflict': {
    mistake: 'a conflicting log survives a snapshot',
    source: 'hashicorp/raft#697, #704',
  },
  'own-snapshot-replaces-newer': {
    mistake: 'a slow own snapshot replaces a received one',
    source: 'hashicorp/raft#248',
  },
  'snapshot-sets-term': {
    mistake: 'a snapshot lowers the current term',
    source: 'jgroups-extras/jgroups-raft#23',
  },
  'failed-snapshot-pauses-follower': {
    mistake: 'after a failed snapshot, a follower gets no entries',
    source: 'dgraph-io/dgraph#2707, etcd-io/etcd#10225',
  },
  'sessions-not-in-snapshot': {
    mistake: 'snapshots lack the sessions',
    source: 'atomix/atomix#417, #1101',
  },
  'torn-tail-fatal': {
    mistake: 'a node cannot start with half a record',
    source: 'uwplse/verdi-raft#50, cubefs/cubefs#1039',
  },
  'snapshot-in-place': {
    mistake: 'the snapshot file is overwritten in place',
    source: 'uwplse/verdi-raft#51',
  },
  'restart-refuses-short-log': {
    mistake: 'a node cannot start after a crash between snapshot and log',
    source: 'canonical/raft#199, etcd-io/etcd#10219',
  },
  'replay-keeps-old-suffix': {
    mistake: 'truncated entries return after a restart',
    source: 'etcd-io/etcd#22442, qdrant/qdrant#1108',
  },
  'no-folder-sync': {
    mistake: 'no fsync of the directory',
    source: 'ClickHouse/ClickHouse#111339, RedisLabs/redisraft#548',
  },
  'vote-and-term-apart': {
    mistake: 'the vote is cleared before the new term is stored',
    source: 'willemt/raft#47, hashicorp/raft#661',
  },
  'disk-error-reuses-index': {
    mistake: 'a leader takes back a sent entry after a disk error',
    source: 'canonical/raft#320',
  },
  'read-counts-old-heartbeat': {
    mistake: 'an old reply confirms a later read',
    source: 'antflydb/antfly#599',
  },
  'read-before-apply': {
    mistake: 'a follower reads before it has applied the read index',
    source: 'sofastack/sofa-jraft#738 (describes the wait; no bug report)',
  },
  'lease-in-ticks': {
    mistake: 'the lease is counted in timer ticks',
    source: 'tikv/tikv#964, etcd-io/etcd#6005',
  },
  'lease-on-wall-clock': {
    mistake: 'the lease uses the wall clock',
    source: 'sofastack/sofa-jraft#26, vesoft-inc/nebula#2723',
  },
  'reply-by-index': {
    mistake: 'a client gets the result of another entry at its index',
    source: "Students' Guide to Raft (thesquareplanet.com), re-appearing indices",
  },
  'match-from-own-log-end': {
    mistake: "a reply sets the match index to the leader's own last index",
    source: "Students' Guide to Raft (thesquareplanet.com), term confusion",
  },
  'reply-of-old-term-counts': {
    mistake: 'a re-elected leader counts a reply of its old term',
    source: "Students' Guide to Raft (thesquareplanet.com), term confusion",
  },
  'stepdown-says-refused': {
    mistake: 'a deposed leader tells waiting writers that they failed',
    source: 'RedisLabs/redisraft#23',
  },
  'commit-stops-at-old-term': {
    mistake: 'the commit index stops at an entry of an old term',
    source: 'zhebrak/raftos#30',
  },
  'same-term-clears-vote': {
    mistake: 'stepping down within a term clears the vote',
    source: 'microsoft/CCF#8094',
  },
  'no-check-quorum': {
    mistake: 'a leader without a majority keeps a follower from voting',
    source: 'databendlabs/openraft#2080, RedisLabs/raft#24',
  },
  'no-pre-vote': {
    mistake: 'a returning node deposes the leader',
    source: 'etcd-io/etcd#8499',
  },
} as const satisfies Record<string, Bug>

/** A second set, which the benchmark runs with `--set further`. */
export const furtherBugs = {
  'empty-log-has-term-zero': {
    mistake: 'a voter whose log is fully compacted takes 0 as its last term',
    source: 'eBay/NuRaft#668',
  },
  'vote-of-old-term-counts': {
    mistake: 'a candidate counts a vote from its previous election',
    source: 'andreev-io/little-raft#44',
  },
  'restore-keeps-deleted-keys': {
    mistake: 'a received snapshot is merged into the old state',
    source: 'jgroups-extras/jgroups-raft#301',
  },
  'chunk-without-start': {
    mistake: 'a restarted follower accepts a snapshot from its middle',
    source: 'apache/ratis#1145, logcabin/logcabin#174 (combined)',
  },
  'append-after-torn-tail': {
    mistake: 'recovery leaves a torn record in the file, and the next replay stops there',
    source: 'pmcfadin/cqlite#1390, amelielabs/amelie#17 (logs of stores, not of Raft libraries)',
  },
  'received-snapshot-unsynced': {
    mistake: 'the log is compacted although the received snapshot is not synced',
    source: 'nats-io/nats-server#8425',
  },
  'read-joins-pending-index': {
    mistake: 'a read on a follower shares the pending request for a read index',
    source: 'tikv/tikv#7995',
  },
  'lease-ignored-by-voter': {
    mistake: 'a follower votes while its leader holds a lease',
    source: 'sofastack/sofa-jraft#25',
  },
  'window-leaks-at-snapshot': {
    mistake: 'requests in flight when a snapshot begins never free their slots',
    source: 'etcd-io/raft#54',
  },
  'unwritten-entries-acknowledged': {
    mistake: 'a follower keeps entries in memory after a failed write, and acknowledges their repetition',
    source: 'cloud-software-foundation/c5#263, camunda/camunda#30354 (combined)',
  },
} as const satisfies Record<string, Bug>

/** Measures the fault search on unfamiliar bugs, with `--set held-out`. Do not tune the search on this set. */
export const heldOutBugs = {
  'pre-vote-counts-as-vote': {
    mistake: 'a candidate counts a late pre-vote as a vote',
    source: 'canonical/raft#196',
  },
  'pre-vote-drops-lower-term': {
    mistake: 'pre-vote messages of a lower term are dropped, so nodes in different terms elect no leader',
    source: 'etcd-io/etcd#8243',
  },
  'conflict-hint-is-log-end': {
    mistake: 'a follower reports its log end after a conflict, so the leader repeats the same request',
    source: 'cubefs/cubefs#2428',
  },
  'match-survives-stepdown': {
    mistake: 'a re-elected leader keeps the match indexes of its old term',
    source: 'nats-io/nats-server#6512',
  },
  'compacted-term-unchecked': {
    mistake: 'a compacted previous entry is sent with term 0, which a follower does not check',
    source: 'atomix/atomix#1070',
  },
  'partial-snapshot-blocks-next': {
    mistake: 'an unfinished snapshot from an old leader blocks the snapshots of later leaders',
    source: 'vesoft-inc/nebula#4019',
  },
  'unsaved-snapshot-compacts-log': {
    mistake: 'the log is compacted although writing the snapshot failed',
    source: 'baidu/braft#461, #462',
  },
  'temporary-snapshot-loaded': {
    mistake: 'recovery reads a temporary snapshot file, which may be incomplete',
    source: 'nats-io/nats-server#8101',
  },
  'lease-forgotten-at-restart': {
    mistake: 'a restarted follower votes before the lease that it confirmed has expired',
    source: 'tikv/tikv#15035',
  },
  'relay-retries-as-new-write': {
    mistake: 'a node retries a relayed write with an unknown outcome as a new write',
    source: 'fluree/db#1839',
  },
} as const satisfies Record<string, Bug>

/** These bugs need a change of members, a transfer of leadership, a shutdown or a wipe. Run them with `--set members`. */
export const memberBugs = {
  'uncommitted-members-in-snapshot': {
    mistake: 'a snapshot stores the newest configuration, so a truncation cannot bring the previous one back',
    source: 'canonical/raft#250, #354',
  },
  'learner-refuses-vote': {
    mistake: 'a learner does not vote, although it may have been promoted without its knowledge',
    source: 'tikv/raft-rs#57',
  },
  'transfer-survives-stepdown': {
    mistake: 'a leader that is deposed while its target catches up refuses all writes in its later terms',
    source: 'hashicorp/raft#696',
  },
  'lease-resumes-after-transfer': {
    mistake: 'a leader that gives up a transfer uses its lease again, although TimeoutNow may still arrive',
    source: 'tikv/raft-rs#234',
  },
  'append-after-shutdown': {
    mistake: 'a request on an open connection reaches the storage after the shutdown has closed it',
    source: 'hashicorp/raft#717',
  },
  'heartbeat-misses-wipe': {
    mistake: 'the leader ignores a refused heartbeat, so a wiped follower stays empty until the next write',
    source: 'baidu/braft#292, #340',
  },
} as const satisfies Record<string, Bug>

/** More bugs of the same kinds, for `--set further-members`. The search was tuned on them too. */
export const furtherMemberBugs = {
  'installed-snapshot-keeps-members': {
    mistake: 'a follower that installs a snapshot keeps its old configuration',
    source: 'apache/ratis#253',
  },
  'removed-leader-counts-itself': {
    mistake: 'a leader that removes itself still counts its own log toward a commit',
    source: 'RedisLabs/raft#5, #13',
  },
  'lease-counts-learners': {
    mistake: 'replies of learners keep a leader in office and extend its lease',
    source: 'hashicorp/raft#308 (its lease only keeps the leader in office)',
  },
  'snapshot-sent-only-once': {
    mistake: 'the leader remembers that a follower installed its snapshot, and does not send it again after a wipe',
    source: 'atomix/atomix#1027, #1069',
  },
  'transfer-never-expires': {
    mistake: 'a transfer has no timeout, so the leader refuses all writes if its target never takes over',
    source: 'databendlabs/openraft#1747',
  },
  'shutdown-in-replay-deletes-state': {
    mistake: 'a shutdown before the recovered log is applied counts as a failed start, which deletes the Raft state',
    source: 'nats-io/nats-server#6061, #5687',
  },
} as const satisfies Record<string, Bug>

/** These bugs need a particular load. Run them with `load.yaml`, as the README describes. */
export const loadBugs = {
  'new-leader-sends-whole-log': {
    mistake: 'a new leader sends its whole log in one request, which followers refuse above 1,000 entries',
    source: 'adapted from a public store',
  },
  'snapshot-ahead-of-apply': {
    mistake: 'a leader takes a snapshot between two batches of its apply loop, and labels it with the commit index',
    source: 'adapted from a public store',
  },
  'lease-ignored-when-idle': {
    mistake: 'a follower without new entries for three election timeouts votes, although heartbeats renew the lease',
    source: 'adapted from a public store',
  },
} as const satisfies Record<string, Bug>

export const allBugs = { ...bugs, ...furtherBugs, ...heldOutBugs, ...memberBugs, ...furtherMemberBugs, ...loadBugs }
