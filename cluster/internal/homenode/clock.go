package homenode

import (
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// A lease's home node is the node that received its checkout. It may extend the lease on its own while a network
// partition isolates the node, but only if the lease can't have expired yet. Leases expire by the cluster's lease
// clock, which an isolated node can't read. So the node estimates it from its own wall clock and steady (monotonic)
// clock, and always errs on the late side.

// withDrift lengthens a duration by one part in DriftParts, because this node's clocks may run slower than the
// leader's.
func withDrift(d time.Duration) time.Duration { return d + d/seats.DriftParts }

// leaseClock keeps an upper bound for the cluster's lease clock, which never runs faster than real time (rule D2). For
// example, if the node sent a request 30 s ago, and the lease clock read 1000 s when the request was committed, then it
// now reads at most 1030 s, plus drift. leaseClock has its own lock, because every committed renewal updates it.
type leaseClock struct {
	options Options

	mu sync.Mutex
	// When the node's clocks showed wallAtReading and steadyAtReading, the lease clock showed at most readingMs.
	// readingMs is 0 until a request has been committed.
	readingMs                      int64
	wallAtReading, steadyAtReading time.Time
	// downtimeUnknown is set if the wall clock went back while the node was down, so the length of the outage is
	// unknown.
	downtimeUnknown bool
	// appliedBeforeRestart is the last Raft log entry that the node had recorded as applied before it restarted.
	// lastCommit is the entry of the last committed request that made this node a lease's home node.
	appliedBeforeRestart, lastCommit Entry
	// lapsedMs is a time on the lease clock, or 0. It is set if the node was down for so long that all its extensions
	// ran out. Leases that ended by this time have lost their holders, and must not be extended again. The next
	// committed request resets it.
	lapsedMs int64
	// extendedUntil is when the extensions since the last committed renewal run out.
	extendedUntil time.Time
}

// restore continues from a saved record, and adds the time for which the node was down.
func (c *leaseClock) restore(options Options, saved record) {
	c.options = options
	c.appliedBeforeRestart = saved.Applied
	c.lastCommit = saved.LastCommit
	c.lapsedMs = saved.LapsedMs
	if saved.LeaseMs == 0 {
		return // the previous process had no reading
	}
	c.wallAtReading, c.steadyAtReading = options.Now()
	// The wall clock may be off by up to MaxSkew in either direction, so the downtime is only known within bounds.
	measuredDowntime := c.wallAtReading.Sub(time.UnixMilli(saved.WallMs))
	maxDowntime := measuredDowntime + options.MaxSkew()
	if maxDowntime < 0 {
		// The wall clock was set back. Keep the saved reading until a committed request brings a new one.
		c.downtimeUnknown = true
		c.readingMs = saved.LeaseMs
		c.wallAtReading = time.UnixMilli(saved.WallMs)
		return
	}
	c.downtimeUnknown = false
	c.readingMs = saved.LeaseMs + withDrift(maxDowntime).Milliseconds()
	// The node may also have kept running for up to saveEvery after it last saved the record.
	minDowntime := measuredDowntime - options.MaxSkew() - saveEvery
	if minDowntime > saved.LongestExtension {
		c.lapsedMs = saved.LeaseMs + minDowntime.Milliseconds()
	}
}

// RecordOutcome updates the lease clock from a committed request, if the request made this node a home node. wall
// and steady are the node's clocks before it sent the request.
func (h *HomeNode) RecordOutcome(outcome *fsmpb.Outcome, wall, steady time.Time) {
	// The lease clock's reading comes with a lease, in the field Anchor. It also comes with the renewal of standby
	// seats, which the node holds in advance to grant them during a partition.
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
	// A retried request gets the outcome of its first attempt. That reading may be older than wall and steady, which
	// would make the bound too low.
	if !outcome.Repeated {
		c.readingMs = home.ClockMs
		c.wallAtReading = wall
		c.steadyAtReading = steady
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

// lapsedUntilMs returns the time on the lease clock up to which ended leases must not be extended, or 0.
func (c *leaseClock) lapsedUntilMs() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lapsedMs
}

// committedEntries returns the two log entries that this node knows to be committed.
func (c *leaseClock) committedEntries() [2]Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return [2]Entry{c.appliedBeforeRestart, c.lastCommit}
}

func (c *leaseClock) lastCommitEntry() Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastCommit
}

// upperBound returns the highest value that the lease clock can have now. known is false if the node can't tell how
// long it was down.
func (c *leaseClock) upperBound() (ms int64, known bool) {
	view, appliedAt := c.options.LastApplied()
	skew := c.options.MaxSkew()
	c.mu.Lock()
	defer c.mu.Unlock()
	wall, steady := c.options.Now()
	// There are two estimates, and the higher one counts. The first is the lease clock in the last applied log entry,
	// plus the time since the node applied it. The second normally starts from the last committed request.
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
	elapsed := max(wall.Sub(c.wallAtReading), steady.Sub(c.steadyAtReading))
	return c.readingMs + withDrift(elapsed).Milliseconds() + 1 // round up
}

// saveTo copies the current reading into a record that is about to be saved.
func (c *leaseClock) saveTo(saved *record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	saved.LastCommit = c.lastCommit
	saved.LapsedMs = c.lapsedMs
	if wall, steady := c.options.Now(); c.readingMs != 0 && !c.downtimeUnknown {
		saved.LeaseMs = c.extrapolate(wall, steady)
		saved.WallMs = wall.UnixMilli()
	}
}
