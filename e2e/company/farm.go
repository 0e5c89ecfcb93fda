package company

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

const (
	// maxJobSeats is the size of the farm's largest job.
	maxJobSeats = 16
	// keepAliveInterval is how often a waiting job keeps its ticket alive, as the client does by default.
	keepAliveInterval = seats.DefaultTicketTTL * time.Second / 3
	// claimDelay is how long a job takes to claim an offer.
	claimDelay = time.Second
)

// job is a program of the farm. Its ticket is 0 unless it waits.
type job struct {
	program
	ticket uint64
}

// runFarm submits a job to a pool, and plans the next one.
func (c *company) runFarm(p *Pool) {
	c.submitJob(p, uint64(1+c.random.IntN(maxJobSeats)))
	jobsAnHour := 20 * float64(c.People) / 1000 / float64(len(c.farmPools)) / ((1 + maxJobSeats) / 2.0)
	c.scheduleAfter(time.Duration(c.random.ExpFloat64()/jobsAnHour*float64(time.Hour)), func() { c.runFarm(p) })
}

func (c *company) submitJob(p *Pool, seats uint64) {
	x := &job{program: program{
		Request: Request{Pool: p, User: "farm", Group: "simulation", CostCentre: "cc-farm", Count: seats},
		machine: fmt.Sprint("node-", c.random.IntN(100)), duration: c.randomBetween(20*time.Minute, 3*time.Hour),
	}}
	ask := c.newCheckout(&x.program)
	ask.Queue = true
	x.firstRequest = c.now
	c.updateStats(&x.program, func(s *Service) { s.Jobs++ })
	o := c.must(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: ask}}))
	if o.GetLease() != nil {
		p.used += seats
		c.runJob(x, o, c.recordSeat(x.Request))
		return
	}
	c.recordDenial(x.Request, true)
	x.ticket, p.queue = o.GetTicket().GetTicket().GetId(), append(p.queue, x)
	if c.sendsHeartbeats() {
		c.keepTicketAlive(x)
	}
}

func (c *company) keepTicketAlive(x *job) {
	c.scheduleAfter(keepAliveInterval, func() {
		if x.ticket != 0 {
			c.must(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: x.ticket, Holder: x.holder}}}))
			c.keepTicketAlive(x)
		}
	})
}

// runJob runs a job, and then has those that fit claim their offers. It works the offers out itself
// (rule Q2), so the play fails if the state machine decides otherwise.
func (c *company) runJob(x *job, grant *fsmpb.Outcome, seat *Seat) {
	p := x.Pool
	c.holdLease(&x.program, grant.GetLease(), seat, func() {
		p.used -= x.Count
		for len(p.queue) > 0 && p.used+p.queue[0].Count <= p.Size {
			next := p.queue[0]
			claim := &fsmpb.ClaimOffer{Ticket: next.ticket, Holder: next.holder}
			offered := c.recordSeat(next.Request)
			p.queue = p.queue[1:]
			p.used += next.Count
			next.ticket = 0
			c.updateStats(&next.program, func(s *Service) { s.JobWait += c.now.Sub(next.firstRequest) })
			c.scheduleAfter(claimDelay, func() {
				c.runJob(next, c.must(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: claim}})), offered)
			})
		}
	})
}

// overloadFarm submits more jobs than the farm's first pool can run.
func (c *company) overloadFarm() {
	for range c.farmPools[0].Size/maxJobSeats + 3 {
		c.submitJob(c.farmPools[0], maxJobSeats)
	}
}
