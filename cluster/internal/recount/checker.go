// Package recount finds out whether a node's derived data (its counts and indexes) still matches the stored rows from
// which it is computed (rule D6).
//
// A node never fixes wrong counts by itself, because it would then decide requests differently from the other nodes.
// It reports them, and the leader proposes a Recount command, which all nodes apply at the same log index.
package recount

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// A check reads the whole state. The pause after it is pauseFactor times as long as it took, within these bounds.
	minPause    = 10 * time.Second
	maxPause    = time.Hour
	pauseFactor = 1000
	// timePerRow is roughly what a check takes. It lengthens the pause if the state has grown since the last check.
	timePerRow = 5 * time.Microsecond
	// maxSnapshotDelay is how long wrong counts hold snapshots back. The log grows meanwhile.
	maxSnapshotDelay = time.Hour
)

// Checker checks one node's state, and remembers what it has found. It is safe for concurrent use.
type Checker struct {
	Log   hclog.Logger
	Pacer *pace.Pacer
	// OnMiscount is called whenever a check finds new wrong counts.
	OnMiscount func()

	mu          sync.Mutex
	lastResult  checkResult
	lastCheckAt time.Time
	nextCheckAt time.Time
	// snapshotsPausedSince is since when CheckBeforeSnapshot has been rejecting snapshots, or zero if it allowed the
	// last one.
	snapshotsPausedSince time.Time
}

type checkResult struct {
	// index is the log index of the view that was checked, and countedAt the index at which its counts were last
	// rebuilt.
	index, countedAt uint64
	wrongCounts      []string
}

// Watch checks the state from time to time, until ctx ends. current returns nil while the node has
// not caught up with the cluster.
func (c *Checker) Watch(ctx context.Context, current func() *fsm.View) {
	// A node has just computed its counts when it starts, and has more urgent work.
	c.mu.Lock()
	c.lastCheckAt = time.Now()
	c.mu.Unlock()

	for pace.SleepUntilBeat(ctx, time.Second) {
		if v := current(); v != nil {
			c.CheckIfDue(ctx, v)
		}
	}
}

// CheckIfDue checks a view, unless it is no newer than the last one or the pause has not ended.
func (c *Checker) CheckIfDue(ctx context.Context, v *fsm.View) {
	c.mu.Lock()
	due := v.Index() > c.lastResult.index && !time.Now().Before(c.nextCheckAt) &&
		time.Since(c.lastCheckAt) >= pauseFor(expectedDuration(v))
	c.mu.Unlock()
	if !due {
		return
	}
	if _, err := c.checkAndRecord(ctx, v); err != nil && ctx.Err() == nil {
		c.Log.Error("failed to check this node's counts; this is a bug, please report it",
			"index", v.Index(), "reason", err)
	}
}

func pauseFor(check time.Duration) time.Duration {
	return min(max(pauseFactor*check, minPause), maxPause)
}

func expectedDuration(v *fsm.View) (sum time.Duration) {
	for _, rows := range v.Counts() {
		sum += time.Duration(rows.N) * timePerRow
	}
	return sum
}

// checkAndRecord returns the names of a view's wrong counts. It records the result, and reports new findings.
func (c *Checker) checkAndRecord(ctx context.Context, v *fsm.View) ([]string, error) {
	began := time.Now()
	wrongCounts, err := findWrongCounts(v, c.Pacer.Job(ctx))
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	result := checkResult{index: v.Index(), countedAt: v.CountedAt(), wrongCounts: wrongCounts}
	if c.recordResult(result, time.Since(began)) {
		c.OnMiscount()
		c.Log.Warn("this node's counts don't match its data; the cluster will recount",
			"counts", strings.Join(wrongCounts, ", "), "index", v.Index())
	}
	return wrongCounts, err
}

// findWrongCounts recomputes a view's counts, and names those that differ. It turns a panic into an error, because
// the same bug would otherwise stop all nodes.
func findWrongCounts(v *fsm.View, yield func() error) (wrongCounts []string, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("rebuild the state from its rows: %v\n%s", p, debug.Stack())
		}
	}()
	return v.Miscounted(yield)
}

// recordResult schedules the next check, and keeps the result unless a newer view has been checked meanwhile. It
// reports whether the result has wrong counts that have not been reported yet.
func (c *Checker) recordResult(result checkResult, duration time.Duration) (isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastCheckAt = time.Now()
	c.nextCheckAt = c.lastCheckAt.Add(pauseFor(duration))
	if result.index < c.lastResult.index {
		return false
	}
	changed := result.countedAt != c.lastResult.countedAt || !slices.Equal(result.wrongCounts, c.lastResult.wrongCounts)
	c.lastResult = result
	return len(result.wrongCounts) > 0 && changed
}

// WrongCounts returns the names of the counts that were found wrong, unless v has been recounted since.
func (c *Checker) WrongCounts(v *fsm.View) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lastResult.countedAt != v.CountedAt() {
		return nil
	}
	return c.lastResult.wrongCounts
}

// CheckBeforeSnapshot returns an error if a view has wrong counts, or can't be checked.
//
// All nodes must have the same counts, even if those are wrong. Loading a snapshot computes the counts afresh, so a
// node that restarted from a snapshot of this view would be the only one with the right counts. Without the snapshot,
// the node replays the log and repeats the others' mistake. After maxSnapshotDelay, a snapshot is allowed anyway.
func (c *Checker) CheckBeforeSnapshot(v *fsm.View) error {
	wrongCounts, err := c.checkAndRecord(context.Background(), v)
	if len(wrongCounts) > 0 {
		err = fmt.Errorf("snapshots are paused until the cluster has recounted; these counts are wrong: %s",
			strings.Join(wrongCounts, ", "))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	heldTooLong := !c.snapshotsPausedSince.IsZero() && time.Since(c.snapshotsPausedSince) >= maxSnapshotDelay
	switch {
	case err == nil, heldTooLong:
		c.snapshotsPausedSince = time.Time{}
		return nil
	case c.snapshotsPausedSince.IsZero():
		c.snapshotsPausedSince = time.Now()
	}
	return err
}
