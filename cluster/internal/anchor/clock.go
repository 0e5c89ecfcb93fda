package anchor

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
	node Node

	mu sync.Mutex
	// The lease clock was at most leaseMs at these readings of the node's clocks. It is 0 if the
	// node has had no answer yet.
	leaseMs      int64
	wall, steady time.Time
	// lost is set if the wall clock went back while the node was down, so the length of the outage is
	// unknown.
	lost              bool
	applied, answered Entry
	// lapsedMs is as in promises. It counts until the node has the next answer.
	lapsedMs int64
	// extending is when the extensions since the last committed renewal run out.
	extending time.Time
}

func (c *leaseClock) resume(node Node, p promises) {
	c.node = node
	c.applied = p.Applied
	c.answered = p.Answered
	c.lapsedMs = p.LapsedMs
	if p.LeaseMs == 0 {
		return
	}
	c.wall, c.steady = node.Now()
	down := c.wall.Sub(time.UnixMilli(p.WallMs)) + node.Skew()
	c.lost = down < 0
	if c.lost {
		c.leaseMs = p.LeaseMs
		c.wall = time.UnixMilli(p.WallMs)
		return
	}
	c.leaseMs = p.LeaseMs + withDrift(down).Milliseconds()
	if surely := down - 2*node.Skew() - saveEvery; surely > p.Owed {
		c.lapsedMs = p.LeaseMs + surely.Milliseconds()
	}
}

// Answered notes the outcome of a request that may have anchored a lease here. wall and steady are
// the node's clocks before it sent the request.
func (a *Anchor) Answered(o *fsmpb.Outcome, wall, steady time.Time) {
	x := cmp.Or(o.GetLease().GetAnchor(), o.GetStandbyKept())
	c := &a.clock
	if x == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if o.Index < c.answered.Index {
		return
	}
	c.answered = Entry{o.Term, o.Index}
	c.extending = time.Time{}
	if !o.Repeated {
		c.leaseMs = x.ClockMs
		c.wall = wall
		c.steady = steady
		c.lost = false
		c.lapsedMs = 0
	}
}

// Extending reports whether the node has extended a lease since it last committed a renewal, and
// that extension still runs.
func (a *Anchor) Extending() bool {
	a.clock.mu.Lock()
	defer a.clock.mu.Unlock()
	_, steady := a.node.Now()
	return steady.Before(a.clock.extending)
}

// LeaseMs returns the latest that the cluster's lease clock can be.
func (a *Anchor) LeaseMs() int64 {
	ms, _ := a.clock.latest()
	return ms
}

func (c *leaseClock) extended(until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.extending = until
}

func (c *leaseClock) lapsed() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lapsedMs
}

func (c *leaseClock) committed() [2]Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return [2]Entry{c.applied, c.answered}
}

func (c *leaseClock) latest() (ms int64, known bool) {
	view, applied := c.node.Applied()
	skew := c.node.Skew()
	c.mu.Lock()
	defer c.mu.Unlock()
	wall, steady := c.node.Now()
	ms = view.Clock().LeaseMs() + withDrift(steady.Sub(applied)).Milliseconds()
	if c.leaseMs == 0 {
		// The answer to the request that anchored the lease got lost.
		return max(ms, view.Clock().LeaseMs()+withDrift(wall.Sub(view.Clock().Wall())+skew).Milliseconds()), true
	}
	return max(ms, c.at(wall, steady)), !c.lost
}

// at counts on from the last answer. The steady clock may stop while a machine is suspended, and the
// wall clock may be set back, so the faster one counts.
func (c *leaseClock) at(wall, steady time.Time) int64 {
	return c.leaseMs + withDrift(max(wall.Sub(c.wall), steady.Sub(c.steady))).Milliseconds() + 1
}

// describe puts the present reading into promises that are about to be saved.
func (c *leaseClock) describe(p *promises) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p.Answered = c.answered
	p.LapsedMs = c.lapsedMs
	if wall, steady := c.node.Now(); c.leaseMs != 0 && !c.lost {
		p.LeaseMs, p.WallMs = c.at(wall, steady), wall.UnixMilli()
	}
}
