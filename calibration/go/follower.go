package main

import (
	"log"
	"time"
)

type AppendArgs struct {
	Term                      int
	LeaderID                  string
	PrevLogIndex, PrevLogTerm int
	Entries                   []Entry
	LeaderCommit              int
}

type SnapshotArgs struct {
	Term                                int
	LeaderID                            string
	LastIncludedIndex, LastIncludedTerm int
	Data                                []byte
}

// AppendReply is also the reply to a snapshot.
type AppendReply struct {
	Term    int
	Success bool
	// ConflictIndex is where the leader should continue after a refusal.
	ConflictIndex int
}

func (n *Node) AppendEntries(args *AppendArgs, reply *AppendReply) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.follow(args.Term, reply) {
		return nil
	}
	defer n.resetElectionTimer() // The disk may take longer than an election timeout.

	// Committed entries match those of every later leader, and may be gone from the log.
	if args.PrevLogIndex > n.commitIndex && !n.log.has(args.PrevLogIndex, args.PrevLogTerm) {
		reply.ConflictIndex = n.conflictIndex(args.PrevLogIndex)
		return nil
	}
	for i, entry := range args.Entries {
		if entry.Index > n.commitIndex && !n.log.has(entry.Index, entry.Term) {
			n.log = n.log.with(args.Entries[i:])
			n.persist(args.Entries[i:]...)
			break
		}
	}
	n.commit(min(args.LeaderCommit, args.PrevLogIndex+len(args.Entries)))
	reply.Success = true
	return nil
}

func (n *Node) InstallSnapshot(args *SnapshotArgs, reply *AppendReply) error {
	if planted == installWaitsUnderLock {
		n.mu.Lock()
		n.snapshotMu.Lock()
	} else {
		n.snapshotMu.Lock()
		n.mu.Lock()
	}
	defer n.snapshotMu.Unlock()
	defer n.mu.Unlock()
	if !n.follow(args.Term, reply) {
		return nil
	}
	defer n.resetElectionTimer()

	if args.LastIncludedIndex > n.commitIndex {
		snapshot := Snapshot{args.LastIncludedIndex, args.LastIncludedTerm, args.Data}
		n.storage.saveSnapshot(snapshot)
		n.restore(snapshot)
		log.Printf("installed snapshot %d", snapshot.Index)
	}
	reply.Success = true
	return nil
}

// follow reports whether a request is from the current leader, and sets the term of its reply. The caller holds mu.
func (n *Node) follow(term int, reply *AppendReply) bool {
	if planted == candidateTakesOlderTerm && n.isCandidate && term < n.term && term >= n.log.last().Term {
		n.term = term
		n.persist()
	}
	n.observeTerm(term)
	reply.Term = n.term
	if term < n.term {
		return false
	}
	n.becomeFollower()
	n.heardLeaderAt = time.Now()
	return true
}

// conflictIndex skips all entries of the term that did not match at an index. The caller holds mu.
func (n *Node) conflictIndex(index int) int {
	if end := n.log.last().Index; index > end {
		return end + 1
	}
	term := n.log.at(index).Term
	for index-1 > n.commitIndex && n.log.at(index-1).Term == term {
		index--
	}
	return index
}
