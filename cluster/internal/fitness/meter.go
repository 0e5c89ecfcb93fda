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
	end := t.beginWrite()
	defer end()
	return t.LogStore.StoreLogs(entries)
}

// TimeVotes returns a store whose writes are measured, and also reported to onWrite.
func (m *Meter) TimeVotes(votes raft.StableStore, onWrite func(took time.Duration)) raft.StableStore {
	return timedVotes{votes, m, onWrite}
}

type timedVotes struct {
	raft.StableStore
	*Meter
	onWrite func(time.Duration)
}

// SetUint64 writes a term. Each vote has two such writes, and a third that is no slower.
func (t timedVotes) SetUint64(key []byte, value uint64) error {
	end := t.beginWrite()
	defer func() { t.onWrite(end()) }()
	return t.StableStore.SetUint64(key, value)
}

// beginWrite measures a write until end is called. Raft writes from one goroutine.
func (m *Meter) beginWrite() (end func() time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writingSince = time.Now()

	return func() time.Duration {
		m.mu.Lock()
		defer m.mu.Unlock()
		took := time.Since(m.writingSince)
		m.disk.recordWrite(took)
		m.writingSince = time.Time{}
		return took
	}
}
