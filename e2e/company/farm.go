package company

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
)

const (
	// maxJobSeats is the size of the farm's largest job.
	maxJobSeats = 16
	// keepAliveInterval is how often a waiting job keeps its ticket alive, as the client does by default.
	keepAliveInterval = pools.DefaultTicketTTL * time.Second / 3
	// claimDelay is how long a job takes to claim an offer.
	claimDelay = time.Second
	// seatsPerHour is the farm's demand for each 1,000 people.
	seatsPerHour = 20
	// The farm's jobs all have this user, who belongs to this department.
	farmUser, farmGroup = "farm", "simulation"
)

// job is a batch job on the company's compute farm. Jobs queue for their seats; ticket is 0 unless the job waits.
type job struct {
	program
	ticket uint64
}

// runFarm submits a job to a pool, and plans the next one.
func (c *company) runFarm(pool *Pool) {
	c.submitJob(pool, uint64(1+c.random.IntN(maxJobSeats)))
	const meanJobSeats = (1 + maxJobSeats) / 2.0
	jobsPerHour := seatsPerHour * float64(c.People) / 1000 / float64(len(c.farmPools)) / meanJobSeats
	delay := time.Duration(c.random.ExpFloat64() / jobsPerHour * float64(time.Hour))
	c.scheduleAfter(delay, func() { c.runFarm(pool) })
}

func (c *company) submitJob(pool *Pool, seats uint64) {
	j := &job{program: program{
		Request: Request{Pool: pool, User: farmUser, Group: farmGroup, CostCentre: "cc-farm", Count: seats},
		machine: fmt.Sprint("node-", c.random.IntN(100)), duration: c.randomBetween(20*time.Minute, 3*time.Hour),
	}}
	checkout := c.newCheckout(&j.program)
	checkout.Queue = true
	j.firstRequest = c.now
	c.updateStats(&j.program, func(s *Service) { s.Jobs++ })
	outcome := c.must(c.sendFrom(pool.Site, j.duration, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}}))
	if outcome.GetLease() != nil {
		pool.used += seats
		c.runJob(j, outcome, c.recordSeat(j.Request))
		return
	}
	const queued = true
	c.recordDenial(j.Request, queued)
	j.ticket = outcome.GetTicket().GetTicket().GetId()
	pool.queue = append(pool.queue, j)
	if c.sendsHeartbeats() {
		c.keepTicketAlive(j)
	}
}

func (c *company) keepTicketAlive(j *job) {
	c.scheduleAfter(keepAliveInterval, func() {
		if j.ticket != 0 {
			keep := &fsmpb.KeepTicket{Ticket: j.ticket, Holder: j.holder}
			c.must(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: keep}}))
			c.keepTicketAlive(j)
		}
	})
}

// runJob holds a job's lease until the job ends, and then passes its seats on to the queue.
func (c *company) runJob(j *job, grant *fsmpb.Outcome, seat *Seat) {
	pool := j.Pool
	c.holdLease(&j.program, grant.GetLease(), seat, func() {
		pool.used -= j.Count
		c.startWaitingJobs(pool)
	})
}

// startWaitingJobs makes the waiting jobs that now fit claim their offers. It predicts the offers itself (rule Q2), so
// the simulation fails if the state machine decides otherwise.
func (c *company) startWaitingJobs(pool *Pool) {
	for len(pool.queue) > 0 && pool.used+pool.queue[0].Count <= pool.Size {
		next := pool.queue[0]
		claim := &fsmpb.ClaimOffer{Ticket: next.ticket, Holder: next.holder}
		offered := c.recordSeat(next.Request)
		pool.queue = pool.queue[1:]
		pool.used += next.Count
		next.ticket = 0
		c.updateStats(&next.program, func(s *Service) { s.JobWait += c.now.Sub(next.firstRequest) })
		c.scheduleAfter(claimDelay, func() {
			body := &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: claim}}
			claimed := c.sendFrom(pool.Site, next.duration, body)
			c.runJob(next, c.must(claimed), offered)
		})
	}
}

// overloadFarm submits more jobs than the farm's first pool can run.
func (c *company) overloadFarm() {
	const extraJobs = 3
	jobsThatFit := c.farmPools[0].Size / maxJobSeats
	for range jobsThatFit + extraJobs {
		c.submitJob(c.farmPools[0], maxJobSeats)
	}
}
