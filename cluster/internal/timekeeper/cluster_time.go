// Package timekeeper keeps the cluster's time as one node sees it: how long there was a leader, and whether a jump
// of the clocks is accepted (rules D2, D3).
package timekeeper

import (
	"time"

	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
)

// Timekeeper is the part of a node that tells the cluster's time. It is safe for concurrent use.
type Timekeeper struct {
	core    *core.Core
	upgrade *upgrade.Upgrade

	contact leaderContact
	// Stopwatches measure durations across leader changes and restarts.
	Stopwatches *Stopwatches
}

// New returns a Timekeeper. Call ResumeStopwatches before anything else.
func New(core *core.Core, upgrade *upgrade.Upgrade) *Timekeeper {
	return &Timekeeper{core: core, upgrade: upgrade}
}

// If the wall clocks jump so far forward that a contract would end, they may well be wrong. The cluster then "holds
// the jump back": it ignores the wall clocks, and advances its own time with the steady (monotonic) clock.
const (
	// minHeldJump is the smallest jump that can be held back. A shorter one may just be an outage
	// that spans a contract's end.
	minHeldJump = 10 * time.Minute
	// acceptJumpAfter is how long a jump that ends a contract must persist before the cluster accepts
	// it.
	acceptJumpAfter = 24 * time.Hour
)

// ClusterTime returns the state's wall clock advanced by the steady time since its last entry.
func (t *Timekeeper) ClusterTime() time.Time {
	view, appliedAt := t.core.Replica.LastApplied()
	if view.Clock().WallMs == 0 {
		return t.core.Clock.Wall()
	}
	elapsed := t.core.Clock.Since(appliedAt)
	// The leader's timestamps may run slow by one part in clock.Slew, so assume that they do.
	return view.Clock().Wall().Add(elapsed - elapsed/clock.Slew)
}

// endsContract reports whether a jump of the cluster's time is large and would end a contract.
func (t *Timekeeper) endsContract(from, to time.Time) bool {
	return to.Sub(from) >= minHeldJump && t.core.View().JumpAffectsContract(from.UnixMilli(), to.UnixMilli())
}

// ShouldHoldJump reports whether the cluster should hold a jump back and keep its own time (rule D3).
func (t *Timekeeper) ShouldHoldJump(from, to time.Time) bool {
	return t.endsContract(from, to) && t.Stopwatches.Read().JumpHeld < acceptJumpAfter
}

// hasJumpToHold reports whether this node's clock is trusted, and following it would end a
// contract.
func (t *Timekeeper) hasJumpToHold() bool {
	now := t.ClusterTime()
	return t.endsContract(now, t.core.Clock.Wall()) && t.core.Clock.Fault() == nil
}

// Wall returns the time that the node uses for dates. This is its wall clock, or the cluster's time
// while a jump is held back. It is safe for concurrent use.
func (t *Timekeeper) Wall() time.Time {
	wall := t.core.Clock.Wall()
	if clusterTime := t.ClusterTime(); t.ShouldHoldJump(clusterTime, wall) {
		return clusterTime
	}
	return wall
}

// TimeAhead returns how far the cluster's time is ahead of this node's clock. It is negative while
// a jump is held back. It is 0 if the difference is harmless, or if only this node's clock is
// wrong.
func (t *Timekeeper) TimeAhead() time.Duration {
	clusterTime := t.ClusterTime()
	wall := t.core.Clock.Wall()
	clockStatus := t.core.Clock.Status()
	ahead := clusterTime.Sub(wall)
	if clockStatus.Fault != nil {
		return 0
	}
	if ahead > base.ClockTolerance+clockStatus.MaxSkew || t.ShouldHoldJump(clusterTime, wall) {
		return ahead
	}
	return 0
}

// NowMs returns the state's wall clock as it would be after an entry stamped now. It never goes
// back.
func (t *Timekeeper) NowMs(v *fsm.View) int64 {
	return max(t.core.Clock.PeekStamp(), v.Clock().WallMs)
}

// LeaseNowMs returns the lease clock as it would be after an entry now. It uses the steady clock,
// because a jump of the wall clock doesn't count against leases (rule D2).
func (t *Timekeeper) LeaseNowMs() int64 {
	view, appliedAt := t.core.Replica.LastApplied()
	return view.Clock().LeaseMs() + t.core.Clock.Since(appliedAt).Milliseconds()
}
