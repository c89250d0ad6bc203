package main

import (
	"context"
	"errors"
)

var (
	errNotLeader = errors.New("not the leader")
	// errDeposed leaves open whether a write takes effect, because the next leader may commit its entry.
	errDeposed = errors.New("no longer the leader")
)

// proposal is the write of a client. Its result and its error are set when done is closed.
type proposal struct {
	command Command
	result  result
	err     error
	done    chan struct{}
}

func (p *proposal) finish(result result, err error) {
	p.result, p.err = result, err
	close(p.done)
}

func (n *Node) write(ctx context.Context, command Command) (result, error) {
	p := &proposal{command: command, done: make(chan struct{})}
	select {
	case n.proposals <- p:
	case <-ctx.Done():
		return result{}, ctx.Err()
	}
	select {
	case <-p.done:
		return p.result, p.err
	case <-ctx.Done():
		return result{}, ctx.Err()
	}
}

// runProposals appends all waiting writes with one fsync.
func (n *Node) runProposals() {
	for first := range n.proposals {
		batch := []*proposal{first}
		for len(batch) < maxBatch && len(n.proposals) > 0 {
			batch = append(batch, <-n.proposals)
		}
		n.propose(batch)
	}
}

func (n *Node) propose(batch []*proposal) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leadership == nil {
		for _, p := range batch {
			p.finish(result{}, errNotLeader)
		}
		return
	}
	var commands []Command
	for i, p := range batch {
		n.waiters[n.log.last().Index+1+i] = p
		commands = append(commands, p.command)
	}
	n.appendCommands(commands...)
}

// runApplier applies committed entries, and completes their writes.
func (n *Node) runApplier() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for n.await(context.Background(), func() bool { return n.lastApplied < n.commitIndex }) == nil {
		for n.lastApplied < n.commitIndex {
			n.lastApplied++
			result := n.data.apply(n.log.at(n.lastApplied).Command)
			if waiter, ok := n.waiters[n.lastApplied]; ok {
				delete(n.waiters, n.lastApplied)
				waiter.finish(result, nil)
			}
		}
		if n.isSnapshotDue() {
			select {
			case n.compactions <- struct{}{}:
			default:
			}
		}
		n.broadcast()
	}
}
