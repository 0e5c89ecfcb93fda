package company

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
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
			leaver := p.user
			c.assignNewUser(p)
			c.replaceInDepartment(leaver, p)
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
