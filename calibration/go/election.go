package main

import "time"

type VoteArgs struct {
	Term                      int
	CandidateID               string
	LastLogIndex, LastLogTerm int
}

type VoteReply struct {
	Term        int
	VoteGranted bool
}

// RequestVote is refused while a leader may hold a lease (section 6.4.1 of Ongaro's thesis).
func (n *Node) RequestVote(args *VoteArgs, reply *VoteReply) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leadership != nil || time.Since(n.heardLeaderAt) < electionTimeout {
		reply.Term = n.term
		return nil
	}
	n.observeTerm(args.Term)
	last := n.log.last()
	isUpToDate := args.LastLogTerm > last.Term || args.LastLogTerm == last.Term && args.LastLogIndex >= last.Index
	mayVote := n.votedFor == "" || n.votedFor == args.CandidateID
	*reply = VoteReply{n.term, args.Term == n.term && isUpToDate && mayVote}
	if reply.VoteGranted {
		n.votedFor = args.CandidateID
		n.persist()
		n.resetElectionTimer()
	}
	return nil
}

// runElections starts an election at each timeout, and deposes a leader that has lost its quorum.
func (n *Node) runElections() {
	for {
		n.mu.Lock()
		switch {
		case n.leadership != nil && n.sinceQuorum() > quorumTimeout && time.Since(n.leadership.beganAt) > quorumTimeout:
			n.becomeFollower()
		case n.leadership != nil:
			n.resetElectionTimer()
		case !time.Now().Before(n.electionAt):
			n.campaign()
		}
		wakeAt := n.electionAt
		n.mu.Unlock()
		time.Sleep(time.Until(wakeAt))
	}
}

// campaign is called with mu held.
func (n *Node) campaign() {
	n.term++
	n.votedFor = n.id
	n.isCandidate = true
	n.persist()
	n.resetElectionTimer()

	last := n.log.last()
	args := &VoteArgs{n.term, n.id, last.Index, last.Term}
	votes := 0
	countVote := func() {
		if votes++; votes == n.quorum() {
			n.becomeLeader()
		}
	}
	countVote()
	for _, peer := range n.peers {
		go func() {
			var reply VoteReply
			if peer.call("Raft.RequestVote", args, &reply, rpcTimeout) != nil {
				return
			}
			n.mu.Lock()
			defer n.mu.Unlock()
			n.observeTerm(reply.Term)
			if reply.VoteGranted && n.isCandidate && n.term == args.Term {
				countVote()
			}
		}()
	}
}
