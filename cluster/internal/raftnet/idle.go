package raftnet

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// maxPause is how long a follower goes without the commit index, which it may have forgotten.
const maxPause = time.Second

// idleState lets replication rest while the log is quiet. It is safe for concurrent use.
//
// Raft wakes every 10 to 20 ms for each follower to repeat the commit index, and only the transport
// can keep it from that: by not returning. A rest lasts while heartbeats go out on time. Once one is
// late, the link is slow or has lost a packet, and the leader needs the answers to its notices to keep
// its majority.
type idleState struct {
	// heartbeatDeadline is the time after which the next heartbeat should have gone out.
	heartbeatDeadline time.Duration
	// stopped ends every rest.
	stopped <-chan struct{}

	mu sync.Mutex
	// lastIndex is the last entry that Raft has begun to store.
	lastIndex uint64
	// blockers counts the callers who forbid rests.
	blockers int
	pauses   map[*pause]raft.ServerID
}

// pause is one rest. Heartbeats put its timer back, up to until.
type pause struct {
	timer *time.Timer
	until time.Time
	woken chan struct{}
}

// pauseWhileIdle waits, unless the log goes beyond index. It reports whether the follower is due a notice.
func (l *idleState) pauseWhileIdle(follower raft.ServerID, index uint64) (due bool) {
	l.mu.Lock()
	if l.lastIndex != index || l.blockers > 0 {
		l.mu.Unlock()
		return false
	}
	s := &pause{time.NewTimer(min(l.heartbeatDeadline, maxPause)), time.Now().Add(maxPause), make(chan struct{})}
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

// recordHeartbeat notes a heartbeat to a follower. Unless all is well, it ends the rest.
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

// updateAndWake makes a change that ends all rests.
func (l *idleState) updateAndWake(update func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	update()
	for s := range l.pauses {
		close(s.woken)
	}
	clear(l.pauses)
}

// PreventPauses keeps replication from resting until the caller is done. A transfer of leadership needs
// that, because it asks for appends without storing an entry.
func (t Transport) PreventPauses() (done func()) {
	t.idle.updateAndWake(func() { t.idle.blockers++ })
	return func() { t.idle.updateAndWake(func() { t.idle.blockers-- }) }
}

// Logs returns the log that Raft must use, so that a new entry ends the rest.
func (t Transport) Logs() raft.LogStore { return wakingLogs{t.options.Logs, t.idle} }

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
