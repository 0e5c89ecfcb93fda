package homenode

import (
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// A lease's home node may extend the lease on its own while a network partition isolates the node. For that, it has to
// estimate the cluster's time from its own two clocks: the wall clock, and the steady (monotonic) clock.

// withDrift lengthens a time by as much as this node's clocks may be slower than the leader's.
func withDrift(d time.Duration) time.Duration { return d + d/seats.DriftParts }

// leaseClock gives an isolated node an upper bound for the cluster's lease clock, by which leases expire. That
// clock never runs faster than real time (rule D2). So the bound is the reading in the last committed request, plus
// the time since this node sent the request. leaseClock has its own lock, because every committed renewal updates
// it.
type leaseClock struct {
	options Options

	mu sync.Mutex
	// When the node's clocks showed wall and steady, the lease clock showed at most readingMs. readingMs is 0 until
	// a request has been committed.
	readingMs    int64
	wall, steady time.Time
	// downtimeUnknown is set if the wall clock went back while the node was down, so the length of the outage is
	// unknown.
	downtimeUnknown bool
	// applied is the last log entry that the previous process recorded as applied. lastCommit is the last entry that
	// made this node a lease's home node.
	applied, lastCommit Entry
	// lapsedAtMs is set if the node was down for longer than any extension lasts. Leases that ended by this time on
	// the lease clock are no longer extended. The next committed request resets it.
	lapsedAtMs int64
	// extendedUntil is when the extensions since the last committed renewal run out.
	extendedUntil time.Time
}

// restore continues from a saved record, and adds the time for which the node was down.
func (c *leaseClock) restore(options Options, saved record) {
	c.options = options
	c.applied = saved.Applied
	c.lastCommit = saved.LastCommit
	c.lapsedAtMs = saved.LapsedMs
	if saved.LeaseMs == 0 {
		return // the previous process had no reading
	}
	c.wall, c.steady = options.Now()
	// Skew is how far clocks may be apart, so adding it gives the longest possible downtime.
	downtime := c.wall.Sub(time.UnixMilli(saved.WallMs)) + options.Skew()
	c.downtimeUnknown = downtime < 0
	if c.downtimeUnknown {
		c.readingMs = saved.LeaseMs
		c.wall = time.UnixMilli(saved.WallMs)
		return
	}
	c.readingMs = saved.LeaseMs + withDrift(downtime).Milliseconds()
	// downtime is an upper bound. For the lower bound, assume the opposite clock skew, and that the node kept running
	// for a while after it last saved the record.
	minDowntime := downtime - 2*options.Skew() - saveEvery
	if minDowntime > saved.LongestExtension {
		c.lapsedAtMs = saved.LeaseMs + minDowntime.Milliseconds()
	}
}

// RecordOutcome updates the lease clock from a committed request, if the request made this node a home node. wall
// and steady are the node's clocks before it sent the request.
func (h *HomeNode) RecordOutcome(outcome *fsmpb.Outcome, wall, steady time.Time) {
	// The home node's status (the "anchor") comes either with a lease, or with the renewal of standby seats.
	home := outcome.GetLease().GetAnchor()
	if home == nil {
		home = outcome.GetStandbyKept()
	}
	if home == nil {
		return
	}
	c := &h.clock
	c.mu.Lock()
	defer c.mu.Unlock()
	if outcome.Index < c.lastCommit.Index {
		return // a later outcome has already been recorded
	}
	c.lastCommit = Entry{outcome.Term, outcome.Index}
	c.extendedUntil = time.Time{}
	// A retry gets the first attempt's outcome, whose reading may be from before wall and steady.
	if !outcome.Repeated {
		c.readingMs = home.ClockMs
		c.wall = wall
		c.steady = steady
		c.downtimeUnknown = false
		c.lapsedAtMs = 0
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
	return c.lapsedAtMs
}

// committedEntries returns the two log entries that this node knows to be committed.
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
	// One estimate starts from the last applied entry, and another from the last committed request. The higher counts.
	ms = view.Clock().LeaseMs() + withDrift(steady.Sub(appliedAt)).Milliseconds()
	if c.readingMs == 0 {
		// The node never got the outcome of the request that made it a home node, so the second estimate starts
		// from the last entry's wall time instead.
		sinceEntry := wall.Sub(view.Clock().Wall()) + skew
		return max(ms, view.Clock().LeaseMs()+withDrift(sinceEntry).Milliseconds()), true
	}
	return max(ms, c.extrapolate(wall, steady)), !c.downtimeUnknown
}

// extrapolate adds the time since the last committed request to readingMs. The steady clock may stop while a machine
// is suspended, and the wall clock may be set back, so the faster one counts.
func (c *leaseClock) extrapolate(wall, steady time.Time) int64 {
	elapsed := max(wall.Sub(c.wall), steady.Sub(c.steady))
	return c.readingMs + withDrift(elapsed).Milliseconds() + 1 // round up
}

// saveTo copies the current reading into a record that is about to be saved.
func (c *leaseClock) saveTo(saved *record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	saved.LastCommit = c.lastCommit
	saved.LapsedMs = c.lapsedAtMs
	if wall, steady := c.options.Now(); c.readingMs != 0 && !c.downtimeUnknown {
		saved.LeaseMs = c.extrapolate(wall, steady)
		saved.WallMs = wall.UnixMilli()
	}
}
