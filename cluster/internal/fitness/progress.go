package fitness

import (
	"sync/atomic"
	"time"
)

// A node can stop for reasons that nobody has listed, such as a deadlock or a blocked system call, while its heartbeats
// go on. So the Meter also watches the result: whether work that has begun comes to an end.

const (
	// Tick is how often CheckProgress must be called.
	Tick = time.Second
	// suspectAfter is early enough that the followers report a long command before their leader is blamed for it.
	suspectAfter = 3 * time.Second
)

// Work counts the calls of one step in the path of a write. It is safe for concurrent use, and takes no lock.
type Work struct{ begun, ended atomic.Uint64 }

// Begin counts a call, as in `defer w.Begin().End()`.
func (w *Work) Begin() *Work {
	w.begun.Add(1)
	return w
}

// End counts the end of a call.
func (w *Work) End() { w.ended.Add(1) }

func (w *Work) isUnderWay() bool { return w.begun.Load() > w.ended.Load() }

// stall measures how long something has waited without any progress. It counts ticks instead of time, so that a node
// that was suspended or starved doesn't seem stalled.
type stall struct {
	position uint64
	lasted   time.Duration
}

func (s *stall) tick(position uint64, waiting bool) time.Duration {
	if !waiting || position != s.position {
		s.position, s.lasted = position, 0
	} else {
		s.lasted += Tick
	}
	return s.lasted
}

func (s *stall) tickWork(w *Work) time.Duration { return s.tick(w.ended.Load(), w.isUnderWay()) }

// progress is the part of a Meter that watches the path of a write.
type progress struct {
	// Applying is for entries on every node. Batching and Committing are a leader's work.
	Applying, Batching, Committing Work

	// refusedAt is one more than the number of applied entries when Raft last failed to take a new one in time.
	refusedAt atomic.Uint64

	applying, batching, committing, leading stall
	// blamed is set from Blame until the work goes on.
	blamed bool
	// stalledFor is the longest stall that is this node's own fault.
	stalledFor time.Duration
}

// CheckProgress returns how long this node's work has stood still. opening says that the node has been elected, but
// doesn't serve yet. A leader's work also stands still if its followers are slow, so that alone doesn't make it
// unhealthy.
func (m *Meter) CheckProgress(opening bool) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stalledFor = m.applying.tickWork(&m.Applying)
	applied := m.Applying.ended.Load()
	wantsEntry := opening || m.Committing.isUnderWay() || m.refusedAt.Load() > applied
	longest := max(m.stalledFor, m.batching.tickWork(&m.Batching), m.committing.tickWork(&m.Committing),
		m.leading.tick(applied, wantsEntry))

	m.blamed = m.blamed && longest > 0
	if m.blamed {
		m.stalledFor = longest
	}
	return longest
}

// Blame records that the other nodes are not the reason why this leader's work stands still.
func (m *Meter) Blame() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.blamed = true
}

// RecordRefusal notes that Raft has not taken an entry in time. That ends a call, but is no progress.
func (m *Meter) RecordRefusal() { m.refusedAt.Store(m.Applying.ended.Load() + 1) }
