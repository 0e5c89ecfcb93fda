package homenode

import (
	"cmp"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// withDrift lengthens a time by as much as this node's clocks may be slower than the leader's.
func withDrift(d time.Duration) time.Duration { return d + d/seats.DriftParts }

// leaseClock tells how late the cluster's lease clock can be, without asking the cluster. That
// clock never runs faster than time (rule D2), so the node counts as a holder does: from when it
// sent a request that was committed. It has a lock of its own, because every committed renewal
// sets it.
type leaseClock struct {
	options Options

	mu sync.Mutex
	// The lease clock was at most leaseMs at these readings of the node's clocks. It is 0 if the
	// node has had no answer yet.
	leaseMs      int64
	wall, steady time.Time
	// downtimeUnknown is set if the wall clock went back while the node was down, so the length of the outage is
	// unknown.
	downtimeUnknown     bool
	applied, lastCommit Entry
	// lapsedMs is as in promises. It counts until the node has the next answer.
	lapsedMs int64
	// extendedUntil is when the extensions since the last committed renewal run out.
	extendedUntil time.Time
}

func (c *leaseClock) restore(node Options, saved record) {
	c.options = node
	c.applied = saved.Applied
	c.lastCommit = saved.LastCommit
	c.lapsedMs = saved.LapsedMs
	if saved.LeaseMs == 0 {
		return
	}
	c.wall, c.steady = node.Now()
	downtime := c.wall.Sub(time.UnixMilli(saved.WallMs)) + node.Skew()
	c.downtimeUnknown = downtime < 0
	if c.downtimeUnknown {
		c.leaseMs = saved.LeaseMs
		c.wall = time.UnixMilli(saved.WallMs)
		return
	}
	c.leaseMs = saved.LeaseMs + withDrift(downtime).Milliseconds()
	if minDowntime := downtime - 2*node.Skew() - saveEvery; minDowntime > saved.LongestExtension {
		c.lapsedMs = saved.LeaseMs + minDowntime.Milliseconds()
	}
}

// RecordOutcome notes the outcome of a request that may have anchored a lease here. wall and steady are
// the node's clocks before it sent the request.
func (h *HomeNode) RecordOutcome(outcome *fsmpb.Outcome, wall, steady time.Time) {
	home := cmp.Or(outcome.GetLease().GetAnchor(), outcome.GetStandbyKept())
	c := &h.clock
	if home == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if outcome.Index < c.lastCommit.Index {
		return
	}
	c.lastCommit = Entry{outcome.Term, outcome.Index}
	c.extendedUntil = time.Time{}
	if !outcome.Repeated {
		c.leaseMs = home.ClockMs
		c.wall = wall
		c.steady = steady
		c.downtimeUnknown = false
		c.lapsedMs = 0
	}
}

// IsExtending reports whether the node has extended a lease since it last committed a renewal, and
// that extension still runs.
func (h *HomeNode) IsExtending() bool {
	h.clock.mu.Lock()
	defer h.clock.mu.Unlock()
	_, steady := h.options.Now()
	return steady.Before(h.clock.extendedUntil)
}

// MaxLeaseClockMs returns the latest that the cluster's lease clock can be.
func (h *HomeNode) MaxLeaseClockMs() int64 {
	ms, _ := h.clock.upperBound()
	return ms
}

func (c *leaseClock) recordExtension(until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.extendedUntil = until
}

func (c *leaseClock) lapsedUntilMs() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lapsedMs
}

func (c *leaseClock) committedEntries() [2]Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return [2]Entry{c.applied, c.lastCommit}
}

func (c *leaseClock) upperBound() (ms int64, known bool) {
	view, applied := c.options.Applied()
	skew := c.options.Skew()
	c.mu.Lock()
	defer c.mu.Unlock()
	wall, steady := c.options.Now()
	ms = view.Clock().LeaseMs() + withDrift(steady.Sub(applied)).Milliseconds()
	if c.leaseMs == 0 {
		// The answer to the request that anchored the lease got lost.
		return max(ms, view.Clock().LeaseMs()+withDrift(wall.Sub(view.Clock().Wall())+skew).Milliseconds()), true
	}
	return max(ms, c.extrapolate(wall, steady)), !c.downtimeUnknown
}

// extrapolate counts on from the last answer. The steady clock may stop while a machine is suspended, and the
// wall clock may be set back, so the faster one counts.
func (c *leaseClock) extrapolate(wall, steady time.Time) int64 {
	return c.leaseMs + withDrift(max(wall.Sub(c.wall), steady.Sub(c.steady))).Milliseconds() + 1
}

// saveTo puts the present reading into promises that are about to be saved.
func (c *leaseClock) saveTo(p *record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p.LastCommit = c.lastCommit
	p.LapsedMs = c.lapsedMs
	if wall, steady := c.options.Now(); c.leaseMs != 0 && !c.downtimeUnknown {
		p.LeaseMs, p.WallMs = c.extrapolate(wall, steady), wall.UnixMilli()
	}
}
