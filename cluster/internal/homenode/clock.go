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

// leaseClock gives an isolated node an upper bound for the cluster's lease clock, by which leases expire. That
// clock never runs faster than real time (rule D2). So the bound is the reading in the last committed request, plus
// the time since this node sent the request. leaseClock has its own lock, because every committed renewal updates
// it.
type leaseClock struct {
	options Options

	mu sync.Mutex
	// The lease clock was at most leaseMs at these readings of the node's clocks. leaseMs is 0 until a request has
	// been committed.
	leaseMs      int64
	wall, steady time.Time
	// downtimeUnknown is set if the wall clock went back while the node was down, so the length of the outage is
	// unknown.
	downtimeUnknown bool
	// applied is the last log entry that the previous process recorded as applied. lastCommit is the last entry that
	// made this node a lease's home node.
	applied, lastCommit Entry
	// lapsedMs is set if the node was down for longer than any extension lasts. Leases that ended by this time on the
	// lease clock are no longer extended. The next committed request resets it.
	lapsedMs int64
	// extendedUntil is when the extensions since the last committed renewal run out.
	extendedUntil time.Time
}

// restore continues from a saved record, and adds the time for which the node was down.
func (c *leaseClock) restore(options Options, saved record) {
	c.options = options
	c.applied = saved.Applied
	c.lastCommit = saved.LastCommit
	c.lapsedMs = saved.LapsedMs
	if saved.LeaseMs == 0 {
		return
	}
	c.wall, c.steady = options.Now()
	downtime := c.wall.Sub(time.UnixMilli(saved.WallMs)) + options.Skew()
	c.downtimeUnknown = downtime < 0
	if c.downtimeUnknown {
		c.leaseMs = saved.LeaseMs
		c.wall = time.UnixMilli(saved.WallMs)
		return
	}
	c.leaseMs = saved.LeaseMs + withDrift(downtime).Milliseconds()
	// downtime is an upper bound. For the lower bound, assume the opposite clock skew, and that the node kept running
	// for a while after it last saved the record.
	minDowntime := downtime - 2*options.Skew() - saveEvery
	if minDowntime > saved.LongestExtension {
		c.lapsedMs = saved.LeaseMs + minDowntime.Milliseconds()
	}
}

// RecordOutcome updates the lease clock from a committed request, if the request made this node a home node. wall
// and steady are the node's clocks before it sent the request.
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

// MaxLeaseClockMs returns an upper bound for the cluster's lease clock.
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

func (c *leaseClock) lastCommitEntry() Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastCommit
}

// upperBound returns the highest value that the lease clock can have now. known is false if the node can't tell how
// long it was down.
func (c *leaseClock) upperBound() (ms int64, known bool) {
	view, appliedAt := c.options.Applied()
	skew := c.options.Skew()
	c.mu.Lock()
	defer c.mu.Unlock()
	wall, steady := c.options.Now()
	ms = view.Clock().LeaseMs() + withDrift(steady.Sub(appliedAt)).Milliseconds()
	if c.leaseMs == 0 {
		// The node never got the outcome of the request that made it a home node, so use the last entry's time.
		sinceEntry := wall.Sub(view.Clock().Wall()) + skew
		return max(ms, view.Clock().LeaseMs()+withDrift(sinceEntry).Milliseconds()), true
	}
	return max(ms, c.extrapolate(wall, steady)), !c.downtimeUnknown
}

// extrapolate adds the time since the last committed request to leaseMs. The steady clock may stop while a machine
// is suspended, and the wall clock may be set back, so the faster one counts.
func (c *leaseClock) extrapolate(wall, steady time.Time) int64 {
	elapsed := max(wall.Sub(c.wall), steady.Sub(c.steady))
	return c.leaseMs + withDrift(elapsed).Milliseconds() + 1 // round up
}

// saveTo copies the current reading into a record that is about to be saved.
func (c *leaseClock) saveTo(saved *record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	saved.LastCommit = c.lastCommit
	saved.LapsedMs = c.lapsedMs
	if wall, steady := c.options.Now(); c.leaseMs != 0 && !c.downtimeUnknown {
		saved.LeaseMs = c.extrapolate(wall, steady)
		saved.WallMs = wall.UnixMilli()
	}
}
