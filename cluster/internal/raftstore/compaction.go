package raftstore

import (
	"math"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/raftconfig"
)

const (
	// markBytes is the unit in which the log is measured.
	markBytes = 1 << 20
	// minBudget is the budget of a small state, in that unit.
	minBudget = 64
	// entryOverhead is about what Raft's encoding adds to an entry, on disk and between nodes.
	entryOverhead = 75
)

// compactor adjusts Raft's limits, which count entries, to the log's bytes. It is safe for concurrent use.
//
// A snapshot is due when the log has grown by its budget, and leaves at most that much of the log. The budget is at
// least twice the newest snapshot, so these snapshots cost less than the log itself, however large the state is.
//
// While a member is catching up, two budgets stay, whatever the number of entries. The snapshot that the member gets is
// about one budget old at most. On a link that can keep up at all, the log grows by less than that snapshot's size
// during the transfer. So the member finds the entries that follow, and needs no second snapshot.
type compactor struct {
	anyoneBehind func() bool

	mu sync.Mutex
	// raft is nil until it has started. configured has its original limits.
	raft       *raftconfig.Raft
	configured raft.ReloadableConfig
	snapshot   raft.SnapshotMeta
	lastIndex  uint64
	bytes      int64
	// marks has the index of each recent entry that took bytes past a multiple of markBytes.
	marks []uint64
}

func (c *compactor) attach(r *raftconfig.Raft) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.raft, c.configured = r, r.ReloadableConfig()
	return c.adjust()
}

// add counts entries at the end of the log.
func (c *compactor) add(entries ...*raft.Log) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	marked := false
	for _, l := range entries {
		if l.Index <= c.lastIndex { // it replaces the end of the log
			c.marks = slices.DeleteFunc(c.marks, func(index uint64) bool { return index >= l.Index })
		}
		c.lastIndex = l.Index
		before := c.bytes
		c.bytes += int64(len(l.Data)) + entryOverhead
		for range c.bytes/markBytes - before/markBytes {
			c.marks = append(c.marks, l.Index)
			marked = true
		}
	}
	if !marked {
		return nil
	}
	return c.adjust()
}

// setSnapshot notes the newest snapshot. Raft compacts the log right afterwards.
func (c *compactor) setSnapshot(newest *raft.SnapshotMeta) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.snapshot = *newest
	return c.adjust()
}

func (c *compactor) adjust() error {
	if c.raft == nil {
		return nil
	}
	budget := max(minBudget, int(2*c.snapshot.Size/markBytes))
	c.marks = c.marks[max(0, len(c.marks)-2*budget):]
	limits := c.configured
	if len(c.marks) >= budget && c.marks[len(c.marks)-budget] > c.snapshot.Index {
		limits.SnapshotThreshold = 1
	}
	limits.TrailingLogs = min(limits.TrailingLogs, c.entriesWithin(budget))
	if c.anyoneBehind() {
		limits.TrailingLogs = c.entriesWithin(2 * budget)
	}
	return c.raft.SetCompaction(limits.SnapshotThreshold, limits.TrailingLogs)
}

// entriesWithin returns how many of the newest entries fit into a budget.
func (c *compactor) entriesWithin(budget int) uint64 {
	if len(c.marks) < budget {
		return math.MaxUint64
	}
	return c.lastIndex - c.marks[len(c.marks)-budget] + 1
}
