package raftnet

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// absenceCheckInterval is how often a call that waits for an absent follower checks whether this node still
// replicates to that follower.
const absenceCheckInterval = time.Second

// errFollowerAbsent is returned for a message that was held for an absent follower and not sent.
var errFollowerAbsent = errors.New("the follower was unreachable")

// absences tracks unreachable followers, from a failed message until the next successful heartbeat.
// It is safe for concurrent use.
//
// Raft backs off after each failed message, for up to ten seconds, and doesn't notice when the follower returns.
// The follower then gets heartbeats but no entries. To avoid that, only heartbeats are sent to an absent follower,
// at most half a heartbeat timeout apart. The next message waits until one of them gets through.
type absences struct {
	mu         sync.Mutex
	byFollower map[raft.ServerAddress]absence
}

// absence is one follower's absence during a term. The channel is closed when the absence ends.
type absence struct {
	term     uint64
	returned chan struct{}
}

func (a *absences) markAbsent(follower raft.ServerAddress, term uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byFollower == nil {
		a.byFollower = map[raft.ServerAddress]absence{}
	}
	if a.byFollower[follower].term != term {
		a.markReturnedLocked(follower)
		a.byFollower[follower] = absence{term, make(chan struct{})}
	}
}

func (a *absences) markReturned(follower raft.ServerAddress) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.markReturnedLocked(follower)
}

func (a *absences) markReturnedLocked(follower raft.ServerAddress) {
	if absent, found := a.byFollower[follower]; found {
		close(absent.returned)
		delete(a.byFollower, follower)
	}
}

// returnSignal returns a channel that is closed when the follower is back, or nil if it is not absent in
// this term.
func (a *absences) returnSignal(follower raft.ServerAddress, term uint64) <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	if absent, found := a.byFollower[follower]; found && absent.term == term {
		return absent.returned
	}
	return nil
}

// isReplicatingTo reports whether this node still leads the term, and still has the follower at that
// address.
func (t Transport) isReplicatingTo(id raft.ServerID, address raft.ServerAddress, term uint64) bool {
	if r := t.attachedRaft.Load(); r == nil || r.State() != raft.Leader || r.CurrentTerm() != term {
		return false
	}
	return slices.ContainsFunc(t.servers(), func(m raft.Server) bool { return m.ID == id && m.Address == address })
}
