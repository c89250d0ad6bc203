package main

import (
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	follower = iota
	candidate
	leader
)

type entry struct {
	Term    int
	IsWrite bool
	Key     string
	Value   any
}

type peer struct {
	url                   string
	nextIndex, matchIndex int
	wake                  chan struct{}
}

type node struct {
	id    string
	peers []*peer

	mu          sync.Mutex // guards the fields below, and the indexes of the peers
	file        *os.File
	role        int
	term        int
	votedFor    string
	log         []entry // begins with an empty entry at index 0
	commitIndex int
	electionAt  time.Time
	data        map[string]any
	waiting     map[int]chan<- entry // the requests of clients, by the index of their entries
}

func startNode(id string, addresses []string, dir string) *node {
	n := &node{id: id, log: []entry{{}}, data: map[string]any{}, waiting: map[int]chan<- entry{}}
	n.load(dir)
	n.resetElectionTimer()
	for _, address := range addresses {
		p := &peer{url: "http://" + address, wake: make(chan struct{}, 1)}
		n.peers = append(n.peers, p)
		go n.runReplication(p)
	}
	go n.runElections()
	return n
}

// Elections

type voteRequest struct {
	Term, LastLogIndex, LastLogTerm int
	CandidateID                     string
}

type voteReply struct {
	Term        int
	VoteGranted bool
}

func (n *node) resetElectionTimer() {
	n.electionAt = time.Now().Add(500*time.Millisecond + rand.N(500*time.Millisecond))
}

func (n *node) observeTerm(term int) {
	if term > n.term {
		n.role, n.term, n.votedFor = follower, term, ""
		n.save(len(n.log))
	}
}

func (n *node) runElections() {
	for {
		n.mu.Lock()
		if !time.Now().Before(n.electionAt) {
			if n.role != leader {
				n.campaign()
			}
			n.resetElectionTimer()
		}
		wait := time.Until(n.electionAt)
		n.mu.Unlock()
		time.Sleep(wait)
	}
}

func (n *node) campaign() {
	n.role, n.term, n.votedFor = candidate, n.term+1, n.id
	n.save(len(n.log))
	last := len(n.log) - 1
	request := voteRequest{n.term, last, n.log[last].Term, n.id}
	votes := 1
	for _, p := range n.peers {
		go func() {
			var reply voteReply
			if !call(p.url+"/vote", request, &reply) {
				return
			}
			n.mu.Lock()
			defer n.mu.Unlock()
			n.observeTerm(reply.Term)
			if reply.VoteGranted && n.role == candidate && n.term == request.Term {
				if votes++; 2*votes > len(n.peers)+1 {
					n.lead()
				}
			}
		}()
	}
}

func (n *node) lead() {
	log.Printf("%s leads term %d", n.id, n.term)
	n.role = leader
	for _, p := range n.peers {
		p.nextIndex, p.matchIndex = len(n.log), 0
	}
	n.add(entry{})
}

func (n *node) requestVote(r voteRequest) voteReply {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(r.Term)
	last := len(n.log) - 1
	isUpToDate := r.LastLogTerm > n.log[last].Term || r.LastLogTerm == n.log[last].Term && r.LastLogIndex >= last
	if r.Term < n.term || !isUpToDate || n.votedFor != "" && n.votedFor != r.CandidateID {
		return voteReply{n.term, false}
	}
	n.votedFor = r.CandidateID
	n.save(len(n.log))
	n.resetElectionTimer()
	return voteReply{n.term, true}
}

// Replication

type appendRequest struct {
	Term, PrevLogIndex, PrevLogTerm, LeaderCommit int
	Entries                                       []entry
}

type appendReply struct {
	Term, CommitIndex int
	Success           bool
}

// propose adds an entry to the leader's log. The channel gets the entry that is committed at its index.
func (n *node) propose(e entry, applied chan<- entry) (term int, isLeader bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.role == leader {
		n.waiting[len(n.log)] = applied
		n.add(e)
	}
	return n.term, n.role == leader
}

func (n *node) add(e entry) {
	e.Term = n.term
	n.log = append(n.log, e)
	n.save(len(n.log) - 1)
	for _, p := range n.peers {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

func (n *node) runReplication(p *peer) {
	for {
		select {
		case <-p.wake:
		case <-time.After(100 * time.Millisecond):
		}
		for n.replicate(p) {
		}
	}
}

// replicate sends one request to a follower, and reports whether it needs another one at once.
func (n *node) replicate(p *peer) bool {
	n.mu.Lock()
	if n.role != leader {
		n.mu.Unlock()
		return false
	}
	previous := p.nextIndex - 1
	entries := slices.Clone(n.log[p.nextIndex:min(p.nextIndex+64, len(n.log))])
	request := appendRequest{n.term, previous, n.log[previous].Term, n.commitIndex, entries}
	n.mu.Unlock()

	var reply appendReply
	if !call(p.url+"/append", request, &reply) {
		return false
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(reply.Term)
	if n.term != request.Term {
		return false
	}
	if !reply.Success {
		p.nextIndex = reply.CommitIndex + 1
		return true
	}
	p.matchIndex = previous + len(entries)
	p.nextIndex = p.matchIndex + 1
	stored := []int{len(n.log) - 1}
	for _, each := range n.peers {
		stored = append(stored, each.matchIndex)
	}
	slices.Sort(stored)
	if ofMajority := stored[len(n.peers)/2]; n.log[ofMajority].Term == n.term {
		n.commit(ofMajority)
	}
	return p.nextIndex < len(n.log)
}

func (n *node) appendEntries(r appendRequest) appendReply {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(r.Term)
	if r.Term < n.term {
		return appendReply{n.term, n.commitIndex, false}
	}
	n.role = follower
	defer n.resetElectionTimer()
	if r.PrevLogIndex >= len(n.log) || n.log[r.PrevLogIndex].Term != r.PrevLogTerm {
		return appendReply{n.term, n.commitIndex, false}
	}
	for i, e := range r.Entries {
		if index := r.PrevLogIndex + 1 + i; index == len(n.log) || n.log[index].Term != e.Term {
			n.log = append(n.log[:index], r.Entries[i:]...)
			n.save(index)
			break
		}
	}
	n.commit(min(r.LeaderCommit, r.PrevLogIndex+len(r.Entries)))
	return appendReply{n.term, n.commitIndex, true}
}

// commit applies the entries up to an index, and passes each to its client, with the value of its key.
func (n *node) commit(index int) {
	for n.commitIndex < index {
		n.commitIndex++
		e := n.log[n.commitIndex]
		if e.IsWrite {
			n.data[e.Key] = e.Value
		}
		if applied, ok := n.waiting[n.commitIndex]; ok {
			delete(n.waiting, n.commitIndex)
			e.Value = n.data[e.Key]
			applied <- e
		}
	}
}
