package fitness

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/internal/health/threshold"
	"github.com/licet/licet/internal/system/pace"
)

const (
	slowWrite, stuckWrite, slowWakeUp = threshold.SlowWrite, threshold.StuckWrite, threshold.SlowWakeUp
	// A node is slow once long waits have cost it tolerance. One wait counts for at most maxCharge, so a single hiccup
	// or a suspended machine is not enough.
	tolerance, maxCharge = threshold.Tolerance, 4 * time.Second
)

// gauge adds up long waits. Each short wait halves the sum.
type gauge struct {
	lost time.Duration
	// lastWasLong is set until the next short wait.
	lastWasLong bool
	// delay is the last long wait while the node is slow, and otherwise 0.
	delay time.Duration
}

func (g *gauge) record(wait, limit time.Duration) {
	g.lastWasLong = wait >= limit
	if wait < limit {
		g.lost /= 2
	} else {
		g.lost = min(g.lost+min(wait, maxCharge), 2*tolerance)
	}

	if g.lost < tolerance/3 {
		g.delay = 0
	} else if g.lost >= tolerance && g.lastWasLong {
		g.delay = wait
	}
}

func (g *gauge) recordWrite(wait time.Duration) {
	if wait >= stuckWrite {
		g.lost = tolerance
	}
	g.record(wait, slowWrite)
}

func (g *gauge) isCalm() bool { return g.delay == 0 && !g.lastWasLong }

// Meter measures how long this node waits for its disk and for a processor, and whether its work goes on. It is safe
// for concurrent use.
type Meter struct {
	mu              sync.Mutex
	disk, processor gauge
	writingSince    time.Time // zero between writes
	lastWrite       time.Duration
	progress
}

// Delays returns the measurements, or nil if the node is not slow and its latest waits were short.
func (m *Meter) Delays() *clusterpb.Delays {
	m.mu.Lock()
	defer m.mu.Unlock()
	disk := m.disk
	if !m.writingSince.IsZero() && time.Since(m.writingSince) >= slowWrite {
		disk.recordWrite(time.Since(m.writingSince)) // as if the write ended now
		disk.delay = max(disk.delay, m.disk.delay)
	}

	if disk.isCalm() && m.processor.isCalm() && m.stalledFor < suspectAfter {
		return nil
	}
	delays := &clusterpb.Delays{DiskMs: disk.delay.Milliseconds(), ProcessorMs: m.processor.delay.Milliseconds()}
	if m.stalledFor >= threshold.Stall {
		delays.StalledMs = m.stalledFor.Milliseconds()
	}
	return delays
}

// WatchProcessor measures how late timers fire, until ctx ends. It looks more closely after a late one.
func (m *Meter) WatchProcessor(ctx context.Context) {
	interval := time.Second
	for began := time.Now(); pace.Sleep(ctx, interval); began = time.Now() {
		m.mu.Lock()
		m.processor.record(time.Since(began)-interval, slowWakeUp)
		interval = pace.UntilBeat(time.Second)
		if m.processor.lost >= slowWakeUp {
			interval = slowWakeUp
		}
		m.mu.Unlock()
	}
}

// TimeWrites returns a log whose appends are measured.
func (m *Meter) TimeWrites(logs raft.LogStore) raft.LogStore { return timedLogs{logs, m} }

type timedLogs struct {
	raft.LogStore
	*Meter
}

func (t timedLogs) StoreLogs(entries []*raft.Log) error {
	defer t.beginWrite().endWrite()
	return t.LogStore.StoreLogs(entries)
}

// TimeVotes returns a store whose writes are measured. It calls onVote when a vote is complete.
func (m *Meter) TimeVotes(votes raft.StableStore, onVote func()) raft.StableStore {
	return timedVotes{votes, m, onVote}
}

type timedVotes struct {
	raft.StableStore
	*Meter
	onVote func()
}

// SetUint64 writes a term.
func (t timedVotes) SetUint64(key []byte, value uint64) error {
	defer t.beginWrite().endWrite()
	return t.StableStore.SetUint64(key, value)
}

// Set writes the candidate, which is the last part of a vote.
func (t timedVotes) Set(key, value []byte) error {
	defer t.onVote()
	defer t.beginWrite().endWrite()
	return t.StableStore.Set(key, value)
}

// LastWrite returns how long the last write took, or the one that is under way if that is longer.
func (m *Meter) LastWrite() (took time.Duration, underWay bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.writingSince.IsZero() {
		return m.lastWrite, false
	}
	return max(m.lastWrite, time.Since(m.writingSince)), true
}

// beginWrite starts to measure a write. Raft writes from one goroutine.
func (m *Meter) beginWrite() *Meter {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writingSince = time.Now()
	return m
}

func (m *Meter) endWrite() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastWrite = time.Since(m.writingSince)
	m.disk.recordWrite(m.lastWrite)
	m.writingSince = time.Time{}
}
