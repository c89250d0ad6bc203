package main

import (
	"context"
	"math"
	"time"
)

// read serves from the leader's lease. After the lease has expired, a quorum must confirm the leader first (ReadIndex).
// Both are in section 6.4 of Ongaro's thesis.
func (n *Node) read(ctx context.Context, key string) (string, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.leadership
	if l == nil {
		return "", errNotLeader
	}
	if planted != readBeforeOwnCommit {
		if err := n.awaitAsLeader(ctx, l, func() bool { return n.commitIndex >= l.firstIndex }); err != nil {
			return "", err
		}
	}
	readIndex := n.commitIndex
	if n.sinceQuorum() >= leaseDuration {
		if err := n.confirmLeadership(ctx, l); err != nil {
			return "", err
		}
	}
	if err := n.await(ctx, func() bool { return n.lastApplied >= readIndex }); err != nil {
		return "", err
	}
	return n.data.get(key), nil
}

// The following methods are called on a leader, with mu held.

// confirmLeadership waits until a quorum has replied to requests that were built after this call.
func (n *Node) confirmLeadership(ctx context.Context, l *leadership) error {
	l.round++
	round := l.round
	l.wakeFollowers()
	return n.awaitAsLeader(ctx, l, func() bool {
		return n.ofQuorum(round, func(f *follower) int { return f.contact.round }) >= round
	})
}

func (n *Node) awaitAsLeader(ctx context.Context, l *leadership, condition func() bool) error {
	err := n.await(ctx, func() bool { return n.leadership != l || condition() })
	if n.leadership != l {
		return errNotLeader
	}
	return err
}

// sinceQuorum is the age of the newest requests to which a quorum has replied.
func (n *Node) sinceQuorum() time.Duration {
	// The youngest ages are the highest numbers once they are negated.
	return -time.Duration(n.ofQuorum(0, func(f *follower) int {
		if f.contact.at.IsZero() {
			return -math.MaxInt
		}
		return -int(now().Sub(f.contact.at))
	}))
}

// now is the clock of the lease.
func now() time.Time {
	if planted == leaseOnWallClock {
		return time.Now().Round(0) // This strips the reading of the monotonic clock.
	}
	return time.Now()
}
