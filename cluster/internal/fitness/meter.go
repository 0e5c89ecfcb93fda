package fitness

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/threshold"
)

const (
	slowWrite, stuckWrite, slowWakeUp = threshold.SlowWrite, threshold.StuckWrite, threshold.SlowWakeUp
	// A node is slow once long waits have cost it tolerance. One wait counts for at most maxCharge, so a single hiccup
	// or a suspended machine is not enough.
	tolerance, maxCharge = threshold.Tolerance, 4 * time.Second
	// wakeUpInterval is well below slowWakeUp, because a wait that falls within a sleep would go unnoticed. The process
	// wakes this often anyway.
	wakeUpInterval = 100 * time.Millisecond
)

// gauge adds up the time that a node has lost in long waits.
type gauge struct {
	lost time.Duration
	// lastWasLong is set until the next short wait.
	lastWasLong bool
	// delay is the last long wait while the node is slow, and otherwise 0.
	delay time.Duration
}

// recordWrite adds a long write to the sum. A short one halves it.
func (g *gauge) recordWrite(wait time.Duration) {
	if wait >= stuckWrite {
		g.lost = tolerance
	}
	g.lastWasLong = wait >= slowWrite
	if g.lastWasLong {
		g.lost = min(g.lost+min(wait, maxCharge), 2*tolerance)
	} else {
		g.lost /= 2
	}
	g.judge(wait)
}

// recordWakeUp adds a long gap between two wake-ups to the sum, and subtracts a short one. So the sum grows whenever
// the node waits for more than half of the time, however its waits and its turns alternate.
func (g *gauge) recordWakeUp(gap time.Duration) {
	g.lastWasLong = gap >= slowWakeUp
	if g.lastWasLong {
		g.lost = min(g.lost+min(gap, maxCharge), tolerance)
	} else {
		g.lost = max(g.lost-gap, 0)
	}
	g.judge(gap)
}

func (g *gauge) judge(wait time.Duration) {
	if g.lost < tolerance/3 {
		g.delay = 0
	} else if g.lost >= tolerance && g.lastWasLong {
		g.delay = wait
	}
}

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

	if disk.delay == 0 && !disk.lastWasLong && m.processor.lost == 0 && m.stalledFor < suspectAfter {
		return nil
	}
	delays := &clusterpb.Delays{DiskMs: disk.delay.Milliseconds(), ProcessorMs: m.processor.delay.Milliseconds()}
	if m.stalledFor >= threshold.Stall {
		delays.StalledMs = m.stalledFor.Milliseconds()
	}
	return delays
}

// WatchProcessor measures the gaps between this node's wake-ups, until ctx ends.
func (m *Meter) WatchProcessor(ctx context.Context) {
	m.watchProcessor(func(d time.Duration) bool { return pace.Sleep(ctx, d) })
}

func (m *Meter) watchProcessor(sleep func(time.Duration) bool) {
	for last := time.Now(); sleep(pace.UntilBeat(wakeUpInterval)); {
		gap := time.Since(last)
		last = last.Add(gap)
		m.mu.Lock()
		m.processor.recordWakeUp(gap)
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
