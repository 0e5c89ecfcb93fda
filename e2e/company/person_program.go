package company

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
)

// This file simulates the programs that a company's employees run, to generate a history of seat usage. A program
// checks out a seat, renews its lease, and checks in or crashes. Each step schedules the next in simulated time.

// program is one run of a program that needs a seat.
type program struct {
	Request
	machine  string
	duration time.Duration
	crashes  bool
	// borrowDays is 0 for an ordinary seat.
	borrowDays uint32
	// After a denial, the program tries again every retryInterval until retryUntil.
	retryInterval time.Duration
	retryUntil    time.Time
	// holder is the hash of the lease's secret handle.
	holder []byte
	// firstRequest is when the program first asked for its seat.
	firstRequest time.Time
	served       bool
}

// requestSeat asks for a program's seat. It then holds the lease, or schedules a retry after a denial.
func (c *company) requestSeat(run *program) {
	checkout := &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: c.newCheckout(run)}}
	outcome := c.sendFrom(run.Pool.Site, run.duration, checkout)
	run.served = outcome.GetRefusal().GetCode() != string(refusals.PoolFull)
	if run.firstRequest.IsZero() {
		c.countFirstRequest(run)
	}
	if run.served {
		c.holdLease(run, c.must(outcome).GetLease(), c.recordSeat(run.Request), func() {})
		return
	}
	const notQueued = false
	c.recordDenial(run.Request, notQueued)
	if c.now.Add(run.retryInterval).Before(run.retryUntil) {
		c.scheduleAfter(run.retryInterval, func() { c.requestSeat(run) })
	}
}

// newCheckout builds a request with a new handle. Programs send renewals (heartbeats) only in the last part of the
// history. Before that, a lease must last for the whole run.
func (c *company) newCheckout(run *program) *fsmpb.Checkout {
	run.holder = c.randomBytes(leases.HandleHashSize)
	checkout := &fsmpb.Checkout{
		Pool: run.Pool.Name, Product: run.Pool.Product, User: run.User, Client: run.machine, Count: run.Count,
		CostCentre: run.CostCentre, BorrowDays: run.borrowDays, Holder: run.holder,
	}
	if run.Group != "" && !c.Model {
		checkout.Groups = []string{run.Group}
	}
	switch {
	case run.borrowDays > 0 || c.sendsHeartbeats():
		// The default lease time is enough.
	case c.Busy && c.now.Add(run.duration).After(c.Until):
		// The program is still running when the history ends. It keeps its seat for a week, so that pools stay full.
		checkout.Ttl = uint32(c.Until.Add(7*day).Sub(c.now) / time.Second)
	default:
		checkout.Ttl = uint32(run.duration/time.Second) + pools.DefaultTTL
	}
	return checkout
}

// countFirstRequest adds a program to the statistics. It counts as unserved if it has no seat after ten minutes.
func (c *company) countFirstRequest(run *program) {
	run.firstRequest = c.now
	c.updateStats(run, func(s *Service) { s.Requests++ })
	c.scheduleAfter(10*time.Minute+time.Millisecond, func() {
		if !run.served {
			c.updateStats(run, func(s *Service) { s.Unserved++ })
		}
	})
}

// holdLease holds a lease until its program ends, and then calls onEnd. seat is the lease's record in the history.
func (c *company) holdLease(run *program, lease *fsmpb.LeaseStatus, seat *Seat, onEnd func()) {
	id := lease.GetLease().GetId()
	stops := c.now.Add(run.duration)
	// Any lease time but the default was chosen by newCheckout to last without renewals.
	renews := lease.GetLease().GetTtl() == pools.DefaultTTL
	end := func(outcome *fsmpb.Outcome) {
		c.must(outcome)
		seat.Until = c.now
		onEnd()
	}
	// planNextStep schedules either a renewal, after which it runs again, or the end of the lease.
	var planNextStep func()
	planNextStep = func() {
		switch {
		case renews && c.now.Add(renewInterval).Before(stops):
			c.scheduleAfter(renewInterval, func() {
				renew := &fsmpb.Renew{Lease: id, Holder: run.holder}
				lease = c.must(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: renew}})).GetLease()
				c.history.Renewals++
				planNextStep()
			})
		case run.crashes || run.borrowDays > 0:
			// Nobody checks the seat in. The cluster expires it, with a command that has no actor or request id.
			c.scheduleAt(time.UnixMilli(lease.GetEndsMs()), func() {
				end(c.send("", "", &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}}))
			})
		default:
			c.scheduleAt(stops, func() {
				checkIn := &fsmpb.CheckIn{Lease: id, Holder: run.holder}
				end(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: checkIn}}))
			})
		}
	}
	planNextStep()
}
