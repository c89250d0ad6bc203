/**
 * The bugs of the store. Each adapts the mechanism in a public report, and contains no code of that project.
 * The search was tuned on `leader-counts-unsynced-entries`, `truncation-leaves-gap` and `recovery-compares-only-index`.
 * So were the scenarios for disks on the last seven.
 * The others measure it on unfamiliar bugs, so do not tune it on them.
 */

interface Bug {
  readonly mistake: string
  /** Issues and pull requests on GitHub. Not all of them are confirmed by the maintainers. */
  readonly source: string
}

export type BugName = keyof typeof bugs

export const bugs = {
  'own-vote-not-recorded': {
    mistake: 'a candidate does not record its vote for itself, and can also vote for a rival',
    source: 'vesoft-inc/nebula#3415',
  },
  'pre-candidate-keeps-leader': {
    mistake: 'a follower remembers its leader after an election timeout, and refuses the pre-votes of other nodes',
    source: 'etcd-io/etcd#8334',
  },
  'stepdown-drops-uncommitted': {
    mistake: 'a leader that steps down removes the entries above its commit index',
    source: 'vesoft-inc/nebula#1303',
  },
  'queued-write-outlives-leader': {
    mistake: "a deposed leader appends its queued writes with its successor's term",
    source: 'camunda/camunda#5360',
  },
  'rejection-backs-off': {
    mistake: 'a rejected append counts as a failure, so each step back in the log waits for the back-off',
    source: 'hashicorp/raft#73',
  },
  'pipeline-hangs-after-refusal': {
    mistake: 'a pipeline that is refused with more requests in flight never ends, while the heartbeats go on',
    source: 'hashicorp/raft#612, grafana/pyroscope#5518',
  },
  'duplicate-batch-not-counted': {
    mistake: 'a follower reports no progress for a batch that it already has, so the leader repeats that batch',
    source: 'yugabyte/yugabyte-db#32876',
  },
  'leader-counts-unsynced-entries': {
    mistake: 'a leader counts itself in the quorum for entries that it is still writing',
    source: 'deventlab/d-engine#329',
  },
  'stored-index-survives-truncation': {
    mistake: 'a truncation does not lower the stored index, so new entries are acknowledged before they are written',
    source: 'rabbitmq/ra#637',
  },
  'read-index-before-own-commit': {
    mistake: "a read waits for the new leader's first commit, but then uses the older commit index",
    source: 'tikv/tikv#9239',
  },
  'truncation-leaves-gap': {
    mistake: 'a truncation shortens a segment before it removes the later ones, so a crash leaves a gap',
    source: 'baidu/braft#119, #132',
  },
  'truncation-lost-during-snapshot': {
    mistake: 'a truncation never reaches the disk if a snapshot is being saved',
    source: 'canonical/raft#372',
  },
  'failed-batch-skipped': {
    mistake: 'after a failed write, the log continues with the next batch and has a hole on disk',
    source: 'canonical/raft#466',
  },
  'empty-segment-fatal': {
    mistake: 'a node cannot start with a segment that has no header yet',
    source: 'rabbitmq/ra#170',
  },
  'recovered-log-unsynced': {
    mistake: 'recovery takes entries in the page cache for durable',
    source: 'kuzudb/kuzu#5843 (the log of a database, not of a Raft library)',
  },
  'recovery-compares-only-index': {
    mistake: 'after a crash during the installation of a snapshot, recovery keeps a conflicting log that is longer',
    source: 'tikv/tikv#12618',
  },
  'snapshot-shares-live-keys': {
    mistake: 'a snapshot reads the keys when it is written, and so contains writes after its index',
    source: 'libp2p/go-libp2p-raft#69',
  },
  'snapshot-at-commit-index': {
    mistake: 'a snapshot is labelled with the commit index, although the apply queue lags behind',
    source: 'MartinKalema/horizontal-scaling-convex#145, #183',
  },
  'snapshots-sorted-as-strings': {
    mistake: 'the newest snapshot is chosen by the alphabetical order of the file names',
    source: 'goraft/raft#235, openstack-experimental/keystone#1296',
  },
  'timed-out-connection-reused': {
    mistake: 'a connection returns to the pool after a timeout, so a forwarded request gets the previous response',
    source: 'basho/riak-python-client#425 (a client, not a Raft library)',
  },
  'sessions-only-on-leader': {
    mistake: 'only the leader remembers the id of a request, so its successor applies a repetition',
    source: 'CurvineIO/curvine#676',
  },
  'removed-entry-says-not-leader': {
    mistake: 'a write is reported as refused when its entry leaves the local log, although other nodes may commit it',
    source: 'databendlabs/openraft#2095',
  },
  'short-write-kept': {
    mistake: 'after a short write, the next record is appended behind its remains',
    source: 'timeplus-io/proton#1229',
  },
  'failed-sync-repeated': {
    mistake: 'a failed sync of the log is repeated without writing the data again',
    source: 'rostamlabs/rostam#94',
  },
  'timed-out-write-goes-on': {
    mistake: 'a write of the log is repeated after a timeout, while the first attempt goes on',
    source: 'grafana/pyroscope#5307',
  },
  // The twin for real processes, where the bug above does harm only if the attempts return in a certain order.
  'timed-out-write-counted-twice': {
    mistake: 'a write of the log is repeated after a timeout, and each attempt advances the end of the segment',
    source: 'grafana/pyroscope#5307',
  },
  'segment-without-header-fatal': {
    mistake: 'a node cannot start after a death between the creation of a segment and the write of its header',
    source: 'logcabin/logcabin#191',
  },
  'failed-snapshot-blocks-later-ones': {
    mistake: 'a node survives a disk error while it installs a snapshot, but never saves a snapshot again',
    source: 'RedisLabs/raft#162',
  },
  'running-sync-outlives-truncation': {
    mistake: 'a sync that ends after a truncation raises the stored index to the end of the removed entries',
    source: 'redpanda-data/redpanda#3114',
  },
} as const satisfies Record<string, Bug>
