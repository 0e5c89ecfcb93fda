package company

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// This file simulates the employees of a company, to generate a realistic history of seat usage. Time is simulated:
// each working day schedules the programs that people open, and each program schedules its own next step.

const (
	renewInterval = 100 * time.Second
	// retryPeriod is how long a person keeps trying after a denial.
	retryPeriod = 30 * time.Minute

	// One person in 200 leaves each month.
	dailyLeaveChance = 0.005 / 30
	// A person who borrows seats does so on 12 of their 220 working days.
	dailyBorrowChance = 12.0 / 220
	// These shares of the programs stay open overnight, or crash.
	overnightChance = 0.1
	crashChance     = 0.02
)

var groups = []string{"design", "simulation", "testing", "sales"}

// person is a simulated employee, who runs programs from three pools at their site.
type person struct {
	user, machine, site, group, costCentre string
	pools                                  [3]*Pool
	// retries is true if they try again after a denial, and borrows if they sometimes borrow a seat.
	retries, borrows bool
}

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

func (c *company) createPeople() {
	for i := range c.People {
		p := &person{
			site:    sites[i%len(sites)],
			group:   groups[c.random.IntN(len(groups))],
			retries: i%2 == 0,
			borrows: i%20 == 0,
		}
		// One person in ten names no cost centre.
		if i%10 != 9 {
			const firstCostCentre = 4100
			costCentres := 4 + c.People/100
			p.costCentre = fmt.Sprint("cc-", firstCostCentre+c.random.IntN(costCentres))
		}
		sitePools := c.sitePools[p.site]
		for j := range p.pools {
			pool := sitePools[c.random.IntN(len(sitePools))]
			pool.users += 1 / float64(len(p.pools)) // a person counts as a third of a user in each of their pools
			p.pools[j] = pool
		}
		c.assignNewUser(p)
		c.people = append(c.people, p)
	}
}

// assignNewUser gives a position to a new employee, who has a new user name and machine.
func (c *company) assignNewUser(p *person) {
	c.hired++
	p.user = fmt.Sprintf("user-%d@acme.example", c.hired)
	p.machine = fmt.Sprint("ws-", c.hired)
}

// syncDirectory replaces the few people who leave today, and then sends licet each site's list of named users. Each
// site has one instance, and their serial numbers count from 1 in the order of the sites.
func (c *company) syncDirectory() {
	lists := make([][]*fsmpb.ListedAccount, len(sites))
	for _, p := range c.people {
		if c.chance(dailyLeaveChance) {
			c.assignNewUser(p)
		}
		i := slices.Index(sites, p.site)
		lists[i] = append(lists[i], &fsmpb.ListedAccount{Name: p.user, Area: area})
	}
	for i, list := range lists {
		sync := &fsmpb.SyncAccounts{Serial: uint64(i + 1), Accounts: list, BlockMissing: uint32(c.People)}
		c.must(c.send("directory", c.requestID(), &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: sync}}))
	}
}

// attendance is the share of the people who work on a day. It adds up to 220 days a year.
func (c *company) attendance(date time.Time) float64 {
	// The option Busy asks for full pools at the end of the history. A short history could fall mostly into the
	// holidays, so it then has none.
	isShort := c.Until.Sub(c.From) <= 60*day
	skipHolidays := c.Busy && isShort
	_, month, dayOfMonth := date.Date()
	isYearEnd := month == time.December && dayOfMonth > 24
	switch {
	case date.Weekday() == time.Saturday || date.Weekday() == time.Sunday:
		return 0
	case !skipHolidays && (month == time.August || isYearEnd):
		return 0.3
	}
	return 0.9
}

// planWorkday plans the programs of the day that begins now.
func (c *company) planWorkday(attendance float64) {
	programs := c.programsPerPersonToday()
	for _, p := range c.people {
		if !c.chance(attendance) {
			continue
		}
		starts := c.randomBetween(7*time.Hour, 10*time.Hour)
		// Round up or down at random, which preserves the average.
		for range int(programs + c.random.Float64()) {
			c.planProgram(p, starts)
			starts += c.randomBetween(time.Hour, 4*time.Hour)
		}
		if p.borrows && c.chance(dailyBorrowChance) {
			run := p.program(p.pools[0])
			run.borrowDays = uint32(1 + c.random.IntN(3))
			c.scheduleAfter(c.randomBetween(15*time.Hour, 17*time.Hour), func() { c.requestSeat(run) })
		}
	}
	if attendance > 0 {
		c.scheduleAfter(13*time.Hour, c.startExportScript)
	}
}

// programsPerPersonToday returns how many programs a person opens on average. The number grows steadily, and is 2 in
// the middle of the history.
func (c *company) programsPerPersonToday() float64 {
	middle := c.From.Add(c.Until.Sub(c.From) / 2)
	yearsFromMiddle := c.now.Sub(middle).Hours() / (365 * 24)
	const defaultGrowth = 0.2
	yearlyFactor := 1 + cmp.Or(c.Growth, defaultGrowth)
	return 2 * math.Pow(yearlyFactor, yearsFromMiddle)
}

func (p *person) program(pool *Pool) *program {
	return &program{
		Request: Request{Pool: pool, User: p.user, Group: p.group, CostCentre: p.costCentre, Count: 1},
		machine: p.machine,
	}
}

// planProgram has a person open a program at a time of the day.
func (c *company) planProgram(p *person, starts time.Duration) {
	run := p.program(p.pools[c.random.IntN(len(p.pools))])
	// The rarely used pools get a request every few days, whatever the company's size.
	if c.chance(0.2 / float64(c.People)) {
		run.Pool = c.rarePools[c.random.IntN(len(c.rarePools))]
	}
	// A run takes between 20 minutes and nine hours. The exponent makes the average four hours.
	extra := time.Duration(math.Pow(c.random.Float64(), 1.364) * float64(520*time.Minute))
	run.duration = (20*time.Minute + extra).Truncate(time.Millisecond)
	if c.chance(overnightChance) {
		// The person closes the program when they arrive the next morning.
		run.duration = day + c.randomBetween(7*time.Hour, 10*time.Hour) - starts
	}
	run.crashes = c.chance(crashChance)
	if p.retries {
		run.retryInterval = time.Minute
		run.retryUntil = c.now.Add(starts + retryPeriod)
	}
	c.scheduleAfter(starts, func() { c.requestSeat(run) })
}

// startExportScript starts a script that needs a seat from a full pool, and retries until it gets one.
func (c *company) startExportScript() {
	// The list starts with the pools of the compute farm. The next pool is deliberately too small.
	pool := c.history.Pools[len(c.farmPools)]
	run := &program{
		Request:  Request{Pool: pool, User: "export-script", Count: 1},
		machine:  "build-1",
		duration: 20 * time.Minute,
	}
	run.retryInterval = 5 * time.Minute
	run.retryUntil = c.now.Add(5 * time.Hour)
	if c.sendsHeartbeats() {
		run.retryInterval = time.Second
	}
	c.requestSeat(run)
}

// startForgottenProgram starts a program that nobody closes.
func (c *company) startForgottenProgram() {
	c.requestSeat(
		&program{
			Request:  Request{Pool: c.rarePools[0], User: "display-wall", Count: 1},
			machine:  "lobby",
			duration: 30 * day,
		},
	)
}

// newCheckout builds a request with a new handle. Programs send renewals (heartbeats) only in the last part of the
// history. Before that, a lease must last for the whole run.
func (c *company) newCheckout(run *program) *fsmpb.Checkout {
	run.holder = c.randomBytes(seats.HandleHashSize)
	checkout := &fsmpb.Checkout{
		Pool: run.Pool.Name, Product: run.Pool.Product, User: run.User, Client: run.machine, Count: run.Count,
		CostCentre: run.CostCentre, BorrowDays: run.borrowDays, Holder: run.holder,
	}
	if run.Group != "" {
		checkout.Groups = []string{run.Group}
	}
	switch {
	case run.borrowDays > 0 || c.sendsHeartbeats():
		// The default lease time is enough.
	case c.Busy && c.now.Add(run.duration).After(c.Until):
		// The program is still running when the history ends. It keeps its seat for a week, so that pools stay full.
		checkout.Ttl = uint32(c.Until.Add(7*day).Sub(c.now) / time.Second)
	default:
		checkout.Ttl = uint32(run.duration/time.Second) + seats.DefaultTTL
	}
	return checkout
}

// requestSeat asks for a program's seat. It then holds the lease, or schedules a retry after a denial.
func (c *company) requestSeat(run *program) {
	outcome := c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: c.newCheckout(run)}})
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
	renews := lease.GetLease().GetTtl() == seats.DefaultTTL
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
