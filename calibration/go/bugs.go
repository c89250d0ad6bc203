package main

// A bug adapts the mechanism in a public report about a Go store, and contains no code of that project.
// The sources are issues and pull requests on GitHub.
type bug string

const (
	noBug bug = "none"

	// The installation of a snapshot holds the node's lock while it waits for a compaction, which needs that lock.
	// etcd-io/etcd#11817
	installWaitsUnderLock bug = "install-waits-under-lock"

	// A node checks that it leads in one critical section, and builds its append in the next one, in a newer term.
	// nats-io/nats-server#7297
	appendAfterStepdown bug = "append-after-stepdown"

	// The leader measures the time since its last contact with the followers on the wall clock.
	// hashicorp/raft#108
	leaseOnWallClock bug = "lease-on-wall-clock"

	// A new leader serves reads before it has committed an entry of its own term.
	// etcd-io/etcd#7331
	readBeforeOwnCommit bug = "read-before-own-commit"

	// The reply to a request from before a read counts as proof that the node still leads.
	// etcd-io/etcd#20418, #21399
	oldReplyConfirmsRead bug = "old-reply-confirms-read"

	// A candidate accepts an append of an older term that is not older than its log, and returns to that term.
	// nats-io/nats-server#5671
	candidateTakesOlderTerm bug = "candidate-takes-older-term"

	// The channel of a pending write is closed when the leader changes, and again when its index is applied.
	// cockroachdb/cockroach#281, #283
	waiterClosedTwice bug = "waiter-closed-twice"

	// An append shares its array with the log, which reuses the array before the request is encoded.
	// cockroachdb/cockroach#14776, where a patch for etcd-io/etcd#7746 had this mistake
	requestSharesLog bug = "request-shares-log"

	// A snapshot is renamed into place without an fsync.
	// hashicorp/raft#229
	snapshotNotSynced bug = "snapshot-not-synced"

	// A node cannot start if its log ends in a part of a record.
	// tendermint/tendermint#573
	tornRecordFatal bug = "torn-record-fatal"
)

var bugs = []bug{
	installWaitsUnderLock,
	appendAfterStepdown,
	leaseOnWallClock,
	readBeforeOwnCommit,
	oldReplyConfirmsRead,
	candidateTakesOlderTerm,
	waiterClosedTwice,
	requestSharesLog,
	snapshotNotSynced,
	tornRecordFatal,
}

// planted is set once, before any goroutine starts.
var planted = noBug
