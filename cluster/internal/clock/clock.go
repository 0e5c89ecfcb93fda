// Package clock reads a node's clocks, decides whether its wall clock can be trusted, and stamps
// log entries (rules D2, D3).
package clock

import (
	"maps"
	"sync"
	"time"

	"github.com/licet/licet/cluster/internal/failure"
)

// Source is a node's source of time. Raft's own timers don't use it.
type Source interface {
	// Now reads the wall clock and the steady clock together. The steady clock is monotonic and unaffected by changes
	// to the wall clock. Only differences between its readings are meaningful.
	Now() (wall, steady time.Time)
}

// System is the machine's clock. Its steady time is Go's monotonic reading.
type System struct{}

// Now implements Source.
func (System) Now() (wall, steady time.Time) {
	now := time.Now()
	// gofail: var clockOffset int
	// return now.Round(0).Add(time.Duration(clockOffset) * time.Millisecond), now
	return now.Round(0), now // Round(0) strips the monotonic reading
}

// Clock supplies the timestamps for log entries, as long as the node's wall clock is trusted (rule
// D3). The wall clock is trusted if it agreed with the other nodes at the last comparison, and has
// not jumped against the steady clock since.
//
// Leases expire by these timestamps (stamps), so setting the wall clock must not change how long a lease lasts. If the
// wall clock is set back, the stamps keep advancing. If it is set forward, the stamps jump too, but the log entry
// reports the size of the jump, and the state machine doesn't count that time against leases. For example, if all
// clocks are set from 10:00 to 11:00, the next entry has the stamp 11:00 and a jump of one hour. A lease that had five
// minutes left still has five.
//
// It is safe for concurrent use.
type Clock struct {
	Source
	// ShouldHoldJump reports whether stamps must not yet follow a forward jump of the wall clock, because the jump is
	// large and would end a contract. It must not call the clock's methods.
	ShouldHoldJump func(from, to time.Time) bool

	mu             sync.Mutex
	maxSkew        time.Duration
	offsets        map[string]time.Duration // how far ahead each clock was when last compared
	comparedSteady time.Time                // steady time of the last comparison
	comparedWall   time.Time                // wall time of the last comparison
	fault          *failure.Error

	// smoothed is the time used for stamps. It advances with the steady clock, so it doesn't follow the wall clock
	// backwards. smoothedAt is the steady time at which it was last updated.
	smoothed, smoothedAt time.Time
	// unreportedJumpMs is the part of a jump that no entry has reported yet, in milliseconds.
	unreportedJumpMs int64
	// These fields detect a hang, such as a paused virtual machine. lastPulse is when the process was last seen to run,
	// by the machine's own clock. resumedAt is the steady time at which it last resumed after a hang.
	lastPulse, resumedAt time.Time
}

// Slew sets the rate at which stamps that are ahead of the wall clock fall back to it: by one second in every Slew
// seconds. adjtime(3) uses the same rate.
const Slew = 2000

// New returns a Clock that reads source, and may differ from other nodes by up to maxSkew.
func New(source Source, maxSkew time.Duration) *Clock {
	c := &Clock{Source: source, maxSkew: maxSkew, ShouldHoldJump: func(_, _ time.Time) bool { return false }}
	c.markCompared()
	c.smoothed, c.smoothedAt = c.Now()
	return c
}

// ContinueFrom makes the stamps continue from the cluster's time ms, or from the wall clock if ms is 0. If the wall
// clock is ahead of ms, the next stamp treats the difference as a jump.
func (c *Clock) ContinueFrom(ms int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.smoothed, c.smoothedAt = c.Now()
	c.unreportedJumpMs = 0
	if ms != 0 {
		c.smoothed = time.UnixMilli(ms)
	}
}

// AdvanceTo moves the stamps forward to the cluster's time ms if they are behind it.
func (c *Clock) AdvanceTo(ms int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now, steady := c.Now(); c.smoothedTime(now, steady).UnixMilli() < ms {
		c.smoothed = time.UnixMilli(ms)
		c.smoothedAt = steady
	}
}

// Wall reads the wall clock.
func (c *Clock) Wall() time.Time {
	wall, _ := c.Now()
	return wall
}

// Steady reads the steady clock.
func (c *Clock) Steady() time.Time {
	_, steady := c.Now()
	return steady
}

// Since returns the time elapsed since a reading of the steady clock.
func (c *Clock) Since(t time.Time) time.Duration { return c.Steady().Sub(t) }

// Stamp returns the timestamp for a log entry in milliseconds, or an error if the wall clock is not trusted. Normally
// the stamp is the wall time, and jumpMs is 0.
//
// If the wall clock is behind earlier stamps, the stamps keep advancing at almost full speed until it catches up.
// Stopping them would make leases last longer (rule D2).
//
// If the wall clock is ahead, the stamp jumps forward to it by jumpMs, unless c.ShouldHoldJump returns true.
func (c *Clock) Stamp() (ms, jumpMs int64, fault *failure.Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fault != nil {
		return 0, 0, c.fault
	}
	now, steady := c.Now()
	c.skipHang(steady) // time in which the process hung counts as a jump
	expected := c.comparedWall.Add(steady.Sub(c.comparedSteady))
	if jump := now.Sub(expected); jump.Abs() > c.maxSkew {
		return 0, 0, failure.Errorf(failure.ClockSkew,
			"This node's clock jumped by %s, which is more than the limit of %s. "+
				"The node accepts no writes until other nodes confirm its time.",
			jump.Round(time.Millisecond), c.maxSkew)
	}
	smoothed := c.smoothedTime(now, steady)
	if c.ShouldHoldJump(smoothed, now) {
		now = smoothed // ignore the wall clock
	}
	if lead := now.Sub(smoothed); lead > time.Millisecond {
		// The wall clock is ahead, so jump forward to it in whole milliseconds.
		jumpMs = lead.Milliseconds()
		smoothed = smoothed.Add(time.Duration(jumpMs) * time.Millisecond)
	}
	c.smoothed = smoothed
	c.smoothedAt = steady
	jumpMs += c.unreportedJumpMs
	c.unreportedJumpMs = 0
	// The wall clock may still be up to a millisecond ahead of smoothed.
	return Later(now, smoothed).UnixMilli(), jumpMs, nil
}

// ReportJumpAgain makes the next stamp report a jump whose entry didn't reach the log.
func (c *Clock) ReportJumpAgain(jumpMs int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unreportedJumpMs += jumpMs
}

// PeekStamp returns the time that a stamp would have now, in milliseconds.
func (c *Clock) PeekStamp() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, steady := c.Now()
	smoothed := c.smoothedTime(now, steady)
	if c.ShouldHoldJump(smoothed, now) {
		return smoothed.UnixMilli()
	}
	return Later(now, smoothed).UnixMilli()
}

// smoothedTime returns c.smoothed plus the steady time that has elapsed since. If the result is ahead of the wall time
// now, it is reduced a little (see Slew), but never to before now. The caller holds c.mu.
func (c *Clock) smoothedTime(now, steady time.Time) time.Time {
	elapsed := steady.Sub(c.smoothedAt)
	smoothed := c.smoothed.Add(elapsed)
	if smoothed.After(now) {
		smoothed = Later(now, smoothed.Add(-elapsed/Slew))
	}
	return smoothed
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// RecordComparison records how far the other nodes' clocks differ from this one, and keeps the map. This clock is
// trusted only if more nodes agree with it than disagree, counting this node. Nodes that didn't answer don't count.
func (c *Clock) RecordComparison(differences map[string]time.Duration) (disagreeCount int, fault *failure.Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var worst time.Duration
	var worstNode string
	for node, offset := range differences {
		if offset.Abs() > c.maxSkew {
			disagreeCount++
			if offset.Abs() > worst.Abs() {
				worst = offset
				worstNode = node
			}
		}
	}
	agreeCount := 1 + len(differences) - disagreeCount
	c.fault = nil
	c.offsets = differences
	if disagreeCount >= agreeCount {
		c.fault = failure.Errorf(failure.ClockSkew,
			"This node's clock disagrees with %d of the %d nodes that responded. "+
				"The largest difference is with node %s (%s), and the limit is %s.",
			disagreeCount, len(differences), worstNode, worst.Round(time.Millisecond), c.maxSkew)
	}
	c.markCompared()
	return disagreeCount, c.fault
}

// Fault returns the reason why the clock is not trusted, or nil.
func (c *Clock) Fault() *failure.Error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fault
}

func (c *Clock) markCompared() { c.comparedWall, c.comparedSteady = c.Now() }

// SetMaxSkew changes how far this clock may differ from the others.
func (c *Clock) SetMaxSkew(limit time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.maxSkew = limit
}

// AgreesWith reports whether a node's clock was within the limit at the last comparison.
func (c *Clock) AgreesWith(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, known := c.offsets[node]
	return known && d.Abs() <= c.maxSkew
}

// Status returns the result of the last comparison.
func (c *Clock) Status() Status {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := Status{MaxSkew: c.maxSkew, Offsets: maps.Clone(c.offsets), Fault: failure.AsError(c.fault)}
	if s.Offsets != nil {
		s.Age = c.Since(c.comparedSteady)
	}
	return s
}

// Status describes how a node's clock compares with those of the other nodes (rule D3).
type Status struct {
	// Offsets maps each other node to how far its clock was ahead at the last comparison. It omits
	// nodes that didn't answer in time, and is nil before the first comparison.
	Offsets map[string]time.Duration
	Age     time.Duration // since the last comparison
	MaxSkew time.Duration // the largest allowed difference
	// Fault is an *Error that says why this node's clock is not trusted, or nil.
	Fault error
}

// LargestOffset returns the node whose clock differs most, and how far that clock is ahead. node is empty
// if no clocks were compared.
func (s Status) LargestOffset() (node string, ahead time.Duration) {
	for id, offset := range s.Offsets {
		winsTie := offset.Abs() == ahead.Abs() && id < node
		if node == "" || offset.Abs() > ahead.Abs() || winsTie {
			node = id
			ahead = offset
		}
	}
	return node, ahead
}

// A process can hang, for example in a paused virtual machine, and still be the leader when it resumes. Clients
// could not renew their leases meanwhile, so the length of the hang must not count against leases (rule D2).

// minHang is the shortest gap that counts as a hang. It is far longer than a busy machine keeps a process waiting,
// and shorter than the shortest TTL of a lease.
const minHang = 5 * time.Second

// Pulse tells the clock that the process runs, and returns the steady time at which it last resumed after a hang.
// After the first call, call it at least each second.
func (c *Clock) Pulse() (resumedAt time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lastPulse.IsZero() {
		c.lastPulse = time.Now()
	}
	c.skipHang(c.Steady())
	return c.resumedAt
}

// skipHang records a pulse, and treats a long gap since the previous pulse as a hang. The caller holds c.mu.
//
// The timestamps of log entries advance by the steady (monotonic) time that has passed since c.smoothedAt. Moving
// c.smoothedAt forward leaves the hang out of that time. To Stamp, the hang then looks like a jump of the wall clock,
// and such jumps don't count against leases.
func (c *Clock) skipHang(steady time.Time) {
	if c.lastPulse.IsZero() {
		return // hangs are only detected after the first call of Pulse
	}
	gap := time.Since(c.lastPulse)
	c.lastPulse = c.lastPulse.Add(gap) // the present, without a second reading of the clock
	if gap >= minHang {
		skipped := min(gap, steady.Sub(c.smoothedAt)) // c.smoothedAt must not move into the future
		c.smoothedAt = c.smoothedAt.Add(skipped)
		c.resumedAt = steady
	}
}
