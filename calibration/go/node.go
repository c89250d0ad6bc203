package main

import (
	"context"
	"log"
	"math/rand/v2"
	"sync"
	"time"
)

const (
	heartbeatInterval = 100 * time.Millisecond
	// electionTimeout is the shortest one. The longest is twice as long.
	electionTimeout = 500 * time.Millisecond
	// leaseDuration leaves a margin for clocks that run at slightly different speeds.
	leaseDuration = electionTimeout * 4 / 5
	// quorumTimeout is the time without contact to a quorum after which a leader steps down.
	quorumTimeout = 4 * electionTimeout
	// maxBatch limits the entries of one write to the leader's log, and of one append.
	maxBatch = 64
)

// Node is one member of a cluster. Its exported methods are the remote procedures of Raft.
type Node struct {
	id            string
	peers         []*peer
	storage       *storage
	snapshotEvery int
	proposals     chan *proposal
	compactions   chan struct{}

	// snapshotMu is held while the snapshot is replaced. It is locked before mu.
	snapshotMu sync.Mutex

	// mu guards the fields below, and the file of the log.
	mu          sync.Mutex
	term        int
	votedFor    string
	log         raftLog
	snapshot    Snapshot
	commitIndex int
	lastApplied int
	data        keyValues
	isCandidate bool
	// leadership is nil unless the node leads.
	leadership *leadership
	// heardLeaderAt is the time of the last request of a leader.
	heardLeaderAt time.Time
	electionAt    time.Time
	// waiters has the pending writes of clients, by the index of their entries.
	waiters map[int]*proposal
	// changed is closed and replaced when a condition of await may have become true.
	changed chan struct{}
}

func startNode(id string, peers []*peer, storage *storage, snapshotEvery int) *Node {
	n := &Node{
		id:            id,
		peers:         peers,
		storage:       storage,
		snapshotEvery: snapshotEvery,
		proposals:     make(chan *proposal, maxBatch),
		compactions:   make(chan struct{}, 1),
		waiters:       map[int]*proposal{},
		changed:       make(chan struct{}),
	}
	snapshot, saved := storage.load()
	n.term, n.votedFor, n.log = saved.Term, saved.VotedFor, saved.Entries
	n.restore(snapshot)
	// The node may have extended a lease just before it died.
	n.heardLeaderAt = time.Now()
	n.resetElectionTimer()

	go n.runElections()
	go n.runProposals()
	go n.runApplier()
	go n.runCompactions()
	return n
}

func (n *Node) quorum() int {
	return (len(n.peers)+1)/2 + 1
}

// await waits until the condition holds. The caller holds mu, which is released meanwhile.
func (n *Node) await(ctx context.Context, condition func() bool) error {
	for !condition() {
		if err := ctx.Err(); err != nil {
			return err
		}
		changed := n.changed
		n.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		n.mu.Lock()
	}
	return nil
}

// The callers of the following methods hold mu.

func (n *Node) broadcast() {
	close(n.changed)
	n.changed = make(chan struct{})
}

// persist stores the term and the vote. The entries replace the stored log from their first index on.
func (n *Node) persist(entries ...Entry) {
	n.storage.append(record{n.term, n.votedFor, entries})
}

func (n *Node) resetElectionTimer() {
	n.electionAt = time.Now().Add(electionTimeout + rand.N(electionTimeout))
}

func (n *Node) observeTerm(term int) {
	if term <= n.term {
		return
	}
	n.becomeFollower()
	n.term, n.votedFor = term, ""
	n.persist()
}

func (n *Node) becomeFollower() {
	n.isCandidate = false
	if n.leadership == nil {
		return
	}
	log.Printf("stepped down in term %d", n.term)
	close(n.leadership.ended)
	n.leadership = nil
	for index, waiter := range n.waiters {
		waiter.finish(result{}, errDeposed)
		if planted != waiterClosedTwice {
			delete(n.waiters, index)
		}
	}
	n.resetElectionTimer()
	n.broadcast()
}

func (n *Node) commit(index int) {
	if index > n.commitIndex {
		n.commitIndex = index
		n.broadcast()
	}
}
