package main

import (
	"encoding/json"
	"log"
)

// Snapshot is the state of the keys after the entry with its index and term.
type Snapshot struct {
	Index, Term int
	Data        json.RawMessage
}

func (n *Node) runCompactions() {
	for range n.compactions {
		n.compact()
	}
}

// compact takes a snapshot, and shortens the log. The node goes on serving while the snapshot is written.
func (n *Node) compact() {
	n.snapshotMu.Lock()
	defer n.snapshotMu.Unlock()

	n.mu.Lock()
	if !n.isSnapshotDue() {
		n.mu.Unlock()
		return
	}
	data, err := json.Marshal(n.data)
	check(err)
	snapshot := Snapshot{n.lastApplied, n.log.at(n.lastApplied).Term, data}
	n.mu.Unlock()

	n.storage.saveSnapshot(snapshot)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.snapshot = snapshot
	// Some entries stay, so that a follower that lags a little needs no snapshot.
	n.log = n.log.from(snapshot.Index - n.snapshotEvery/2)
	n.storage.rewrite(record{n.term, n.votedFor, n.log})
	log.Printf("took snapshot %d", snapshot.Index)
}

// isSnapshotDue is called with mu held.
func (n *Node) isSnapshotDue() bool {
	return n.lastApplied-n.snapshot.Index >= n.snapshotEvery
}

// restore continues from a snapshot that is on disk, and drops a log that conflicts with it. The caller holds mu.
func (n *Node) restore(snapshot Snapshot) {
	n.data = keyValues{}
	check(json.Unmarshal(snapshot.Data, &n.data))
	n.snapshot, n.commitIndex, n.lastApplied = snapshot, snapshot.Index, snapshot.Index
	if !n.log.has(snapshot.Index, snapshot.Term) {
		n.log = raftLog{{Index: snapshot.Index, Term: snapshot.Term}}
	}
	n.storage.rewrite(record{n.term, n.votedFor, n.log})
	n.broadcast()
}
