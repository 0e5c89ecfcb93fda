package fitness

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// A vote needs three writes, so a slower disk misses elections.
	slowWrite  = 500 * time.Millisecond
	slowWakeUp = 250 * time.Millisecond
	// A node is slow once long waits have cost it tolerance. One wait counts for at most maxCharge, so a single hiccup
	// or a suspended machine is not enough.
	tolerance, maxCharge = 6 * time.Second, 4 * time.Second
	// A write that takes stuckWrite is enough by itself, because the cluster grants nothing meanwhile.
	stuckWrite = 7 * time.Second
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

// Meter measures how long this node waits for its disk and for a processor. It is safe for concurrent use.
type Meter struct {
	mu              sync.Mutex
	disk, processor gauge
	writingSince    time.Time // zero between writes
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

	if disk.isCalm() && m.processor.isCalm() {
		return nil
	}
	return &clusterpb.Delays{DiskMs: disk.delay.Milliseconds(), ProcessorMs: m.processor.delay.Milliseconds()}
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
	t.mu.Lock()
	t.writingSince = time.Now() // Raft appends from one goroutine
	t.mu.Unlock()

	err := t.LogStore.StoreLogs(entries)

	t.mu.Lock()
	defer t.mu.Unlock()
	t.disk.recordWrite(time.Since(t.writingSince))
	t.writingSince = time.Time{}
	return err
}
