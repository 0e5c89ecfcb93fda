package raftnet

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// maxPause limits a pause, because a restarted follower has forgotten the commit index and needs it again.
const maxPause = time.Second

// idleState pauses replication while there are no new entries, to save CPU time. It is safe for concurrent use.
//
// Raft wakes every 10 to 20 ms for each follower to repeat the commit index. The transport can only prevent that by
// blocking the call. A pause lasts while heartbeats go out on time. A late heartbeat means that the link is slow or
// has lost a packet, and the leader then needs the replies to its commit updates to keep its quorum.
type idleState struct {
	// heartbeatDeadline is the time after which the next heartbeat should have gone out.
	heartbeatDeadline time.Duration
	// stopped ends every pause.
	stopped <-chan struct{}

	mu sync.Mutex
	// lastIndex is the last entry that Raft has begun to store.
	lastIndex uint64
	// blockers counts the callers of PreventPauses that are not done yet.
	blockers int
	pauses   map[*pause]raft.ServerID
}

// pause is one blocked call. Each heartbeat restarts its timer, but not beyond until.
type pause struct {
	timer *time.Timer
	until time.Time
	woken chan struct{}
}

// pauseWhileIdle blocks for as long as the log ends at index. It reports whether the pause has timed out, in which
// case the follower should get the commit index again.
func (l *idleState) pauseWhileIdle(follower raft.ServerID, index uint64) (due bool) {
	l.mu.Lock()
	if l.lastIndex != index || l.blockers > 0 {
		l.mu.Unlock()
		return false
	}
	s := &pause{
		timer: time.NewTimer(min(l.heartbeatDeadline, maxPause)),
		until: time.Now().Add(maxPause),
		woken: make(chan struct{}),
	}
	l.pauses[s] = follower
	l.mu.Unlock()
	select {
	case <-s.timer.C:
		due = true
	case <-s.woken:
	case <-l.stopped:
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	s.timer.Stop()
	delete(l.pauses, s)
	return due
}

// recordHeartbeat extends a follower's pause after a healthy heartbeat, and ends the pause otherwise.
func (l *idleState) recordHeartbeat(follower raft.ServerID, healthy bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for s, id := range l.pauses {
		switch {
		case id != follower:
		case healthy:
			s.timer.Reset(min(l.heartbeatDeadline, time.Until(s.until)))
		default:
			s.timer.Reset(0)
			delete(l.pauses, s)
		}
	}
}

// updateAndWake calls update under the lock, and ends all pauses.
func (l *idleState) updateAndWake(update func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	update()
	for s := range l.pauses {
		close(s.woken)
	}
	clear(l.pauses)
}

// PreventPauses keeps replication from pausing until the caller is done. A transfer of leadership needs that,
// because it asks for appends without storing an entry.
func (t Transport) PreventPauses() (done func()) {
	t.idle.updateAndWake(func() { t.idle.blockers++ })
	return func() { t.idle.updateAndWake(func() { t.idle.blockers-- }) }
}

// Logs returns the log that Raft must use, so that a new entry ends all pauses.
func (t Transport) Logs() raft.LogStore { return wakingLogs{t.options.Logs, t.idle} }

// wakingLogs is a log store that ends all pauses when Raft stores an entry.
type wakingLogs struct {
	raft.LogStore
	idle *idleState
}

func (w wakingLogs) StoreLog(entry *raft.Log) error { return w.StoreLogs([]*raft.Log{entry}) }

func (w wakingLogs) StoreLogs(entries []*raft.Log) error {
	if len(entries) > 0 {
		w.idle.updateAndWake(func() { w.idle.lastIndex = entries[len(entries)-1].Index })
	}
	return w.LogStore.StoreLogs(entries)
}
