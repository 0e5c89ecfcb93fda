package company

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

const (
	// mostSeats is the size of the farm's largest job.
	mostSeats = 16
	// keepEvery is how often a waiting job keeps its ticket alive, as the client does by default.
	keepEvery = seats.DefaultTicketTTL * time.Second / 3
	// claimAfter is how long a job takes to claim an offer.
	claimAfter = time.Second
)

// job is a program of the farm. Its ticket is 0 unless it waits.
type job struct {
	program
	ticket uint64
}

// runFarm submits a job to a pool, and plans the next one.
func (c *company) runFarm(p *Pool) {
	c.submit(p, uint64(1+c.random.IntN(mostSeats)))
	jobsAnHour := 20 * float64(c.People) / 1000 / float64(len(c.farm)) / ((1 + mostSeats) / 2.0)
	c.after(time.Duration(c.random.ExpFloat64()/jobsAnHour*float64(time.Hour)), func() { c.runFarm(p) })
}

func (c *company) submit(p *Pool, seats uint64) {
	x := &job{program: program{
		Request: Request{Pool: p, User: "farm", Group: "simulation", CostCentre: "cc-farm", Count: seats},
		machine: fmt.Sprint("node-", c.random.IntN(100)), runs: c.between(20*time.Minute, 3*time.Hour),
	}}
	ask := c.checkout(&x.program)
	ask.Queue = true
	x.asked = c.now
	c.count(&x.program, func(s *Service) { s.Jobs++ })
	o := c.must(c.request(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: ask}}))
	if o.GetLease() != nil {
		p.used += seats
		c.runJob(x, o, c.take(x.Request))
		return
	}
	c.deny(x.Request, true)
	x.ticket, p.queue = o.GetTicket().GetTicket().GetId(), append(p.queue, x)
	if c.beating() {
		c.keep(x)
	}
}

func (c *company) keep(x *job) {
	c.after(keepEvery, func() {
		if x.ticket != 0 {
			c.must(c.request(&fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: x.ticket, Holder: x.holder}}}))
			c.keep(x)
		}
	})
}

// runJob runs a job, and then has those that fit claim their offers. It works the offers out itself
// (rule Q2), so the play fails if the state machine decides otherwise.
func (c *company) runJob(x *job, grant *fsmpb.Outcome, seat *Seat) {
	p := x.Pool
	c.run(&x.program, grant.GetLease(), seat, func() {
		p.used -= x.Count
		for len(p.queue) > 0 && p.used+p.queue[0].Count <= p.Size {
			next := p.queue[0]
			claim := &fsmpb.ClaimOffer{Ticket: next.ticket, Holder: next.holder}
			offered := c.take(next.Request)
			p.queue = p.queue[1:]
			p.used += next.Count
			next.ticket = 0
			c.count(&next.program, func(s *Service) { s.JobWait += c.now.Sub(next.asked) })
			c.after(claimAfter, func() {
				c.runJob(next, c.must(c.request(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: claim}})), offered)
			})
		}
	})
}

// flood submits more jobs than the farm's first pool can run.
func (c *company) flood() {
	for range c.farm[0].Size/mostSeats + 3 {
		c.submit(c.farm[0], mostSeats)
	}
}
