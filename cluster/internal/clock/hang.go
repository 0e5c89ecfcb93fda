package clock

import "time"

// A process that hangs, as in a paused virtual machine, leads nobody, though it may wake up as the leader. That time
// doesn't count against leases (rule D2).

// leastHang is far more than a busy machine keeps a process waiting, and less than the shortest TTL.
const leastHang = 5 * time.Second

// Pulse tells the clock that the process runs, and returns the steady time at which it last went on after it hung.
// After the first call, call it at least each second.
func (c *Clock) Pulse() (woke time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ran.IsZero() {
		c.ran = time.Now()
	}
	c.skipHang(c.Steady())
	return c.woke
}

// skipHang leaves a gap between two pulses out of the smoothed time, so that the next stamp reports it as a jump.
// The caller holds c.mu.
func (c *Clock) skipHang(steady time.Time) {
	if c.ran.IsZero() {
		return
	}
	gap := time.Since(c.ran)
	c.ran = c.ran.Add(gap)
	if gap >= leastHang {
		c.evenAt = c.evenAt.Add(min(gap, steady.Sub(c.evenAt)))
		c.woke = steady
	}
}
