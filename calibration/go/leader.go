package main

import (
	"log"
	"slices"
	"time"
)

// maxBatchBytes limits an append, except for its first entry.
const maxBatchBytes = 64 << 10

// leadership is the state of a leader in one term. The node's mu guards it.
type leadership struct {
	beganAt time.Time
	// firstIndex is that of the first entry of this term.
	firstIndex int
	// round rises with each read that needs the confirmation of a quorum.
	round     int
	followers []*follower
	ended     chan struct{}
}

// follower is what a leader knows about one peer.
type follower struct {
	*peer
	nextIndex, matchIndex int
	// contact belongs to the last request to which the peer has replied in this term.
	contact contact
	wake    chan struct{}
}

// contact says when a request was built.
type contact struct {
	at    time.Time
	round int
}

// becomeLeader is called with mu held.
func (n *Node) becomeLeader() {
	log.Printf("leads term %d", n.term)
	l := &leadership{beganAt: time.Now(), firstIndex: n.log.last().Index + 1, ended: make(chan struct{})}
	for _, peer := range n.peers {
		f := &follower{peer: peer, nextIndex: l.firstIndex, wake: make(chan struct{}, 1)}
		l.followers = append(l.followers, f)
		go n.replicate(l, f)
	}
	n.isCandidate, n.leadership = false, l
	n.appendCommands(Command{})
}

// appendCommands is called on a leader, with mu held.
func (n *Node) appendCommands(commands ...Command) {
	end := n.log.last().Index
	for _, command := range commands {
		n.log = append(n.log, Entry{n.log.last().Index + 1, n.term, command})
	}
	n.persist(n.log.after(end)...)
	n.advanceCommit()
	n.leadership.wakeFollowers()
}

func (l *leadership) wakeFollowers() {
	for _, f := range l.followers {
		select {
		case f.wake <- struct{}{}:
		default:
		}
	}
}

// replicate sends one request at a time to a follower, until the leadership ends.
func (n *Node) replicate(l *leadership, f *follower) {
	for {
		hasMore, err := n.sendNext(l, f)
		if hasMore {
			continue
		}
		wake := f.wake
		if err != nil {
			wake = nil // Writes must not speed up the retries.
		}
		select {
		case <-l.ended:
			return
		case <-wake:
		case <-time.After(heartbeatInterval):
		}
	}
}

// sendNext sends the follower's next entries, or the snapshot if the log no longer has them.
func (n *Node) sendNext(l *leadership, f *follower) (hasMore bool, err error) {
	n.mu.Lock()
	if n.leadership != l {
		n.mu.Unlock()
		return false, errDeposed
	}
	if planted == appendAfterStepdown {
		n.mu.Unlock()
		n.mu.Lock()
	}
	sent := contact{now(), l.round}
	var reply AppendReply
	var lastIndex int
	if f.nextIndex <= n.log.first().Index {
		args := &SnapshotArgs{n.term, n.id, n.snapshot.Index, n.snapshot.Term, n.snapshot.Data}
		lastIndex = args.LastIncludedIndex
		n.mu.Unlock()
		err = f.call("Raft.InstallSnapshot", args, &reply, snapshotTimeout)
	} else {
		args := n.appendArgs(f)
		lastIndex = args.PrevLogIndex + len(args.Entries)
		n.mu.Unlock()
		err = f.call("Raft.AppendEntries", args, &reply, rpcTimeout)
	}
	if err != nil {
		return false, err
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(reply.Term)
	if n.leadership != l {
		return false, errDeposed
	}
	if planted == oldReplyConfirmsRead {
		sent.round = l.round
	}
	if sent.round > f.contact.round {
		n.broadcast()
	}
	f.contact = sent
	if reply.Success {
		f.matchIndex, f.nextIndex = lastIndex, lastIndex+1
		n.advanceCommit()
	} else {
		f.nextIndex = reply.ConflictIndex
	}
	return f.nextIndex <= n.log.last().Index, nil
}

// appendArgs is called with mu held.
func (n *Node) appendArgs(f *follower) *AppendArgs {
	previous := n.log.at(f.nextIndex - 1)
	entries := n.log.after(previous.Index)
	count := 0
	for bytes := 0; count < min(len(entries), maxBatch) && bytes < maxBatchBytes; count++ {
		bytes += entries[count].Command.size()
	}
	entries = entries[:count]
	if planted != requestSharesLog {
		entries = slices.Clone(entries)
	}
	return &AppendArgs{n.term, n.id, previous.Index, previous.Term, entries, n.commitIndex}
}

// advanceCommit is called on a leader, with mu held.
func (n *Node) advanceCommit() {
	stored := n.ofQuorum(n.log.last().Index, func(f *follower) int { return f.matchIndex })
	if stored >= n.leadership.firstIndex {
		n.commit(stored)
	}
}

// ofQuorum returns the highest number that a quorum has reached. It is called on a leader, with mu held.
func (n *Node) ofQuorum(own int, ofFollower func(*follower) int) int {
	numbers := []int{own}
	for _, f := range n.leadership.followers {
		numbers = append(numbers, ofFollower(f))
	}
	slices.Sort(numbers)
	return numbers[len(numbers)-n.quorum()]
}
