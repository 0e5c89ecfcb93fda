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
