package clock

import "time"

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

// skipHang leaves a gap between two pulses out of the smoothed time, so that the next stamp reports it as a jump.
// The caller holds c.mu.
func (c *Clock) skipHang(steady time.Time) {
	if c.lastPulse.IsZero() {
		return
	}
	gap := time.Since(c.lastPulse)
	c.lastPulse = c.lastPulse.Add(gap)
	if gap >= minHang {
		c.smoothedAt = c.smoothedAt.Add(min(gap, steady.Sub(c.smoothedAt)))
		c.resumedAt = steady
	}
}
