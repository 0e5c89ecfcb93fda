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

const (
	renewInterval = 100 * time.Second
	// retryPeriod is how long a refused person keeps trying.
	retryPeriod = 30 * time.Minute
)

var groups = []string{"design", "simulation", "testing", "sales"}

type person struct {
	user, machine, site, group, costCentre string
	pools                                  [3]*Pool
	retries, borrows                       bool
}

// program is one run of a program that needs a seat.
type program struct {
	Request
	machine  string
	duration time.Duration
	crashes  bool
	// borrowDays is 0 for an ordinary seat.
	borrowDays uint32
	// retryInterval is the pause after a refusal, until retryUntil.
	retryInterval time.Duration
	retryUntil    time.Time
	holder        []byte
	// firstRequest is when it first did.
	firstRequest time.Time
	served       bool
}

func (c *company) createPeople() {
	for i := range c.People {
		p := &person{site: sites[i%len(sites)], group: groups[c.random.IntN(len(groups))], retries: i%2 == 0, borrows: i%20 == 0}
		// Some programs don't name a cost centre.
		if i%10 != 9 {
			p.costCentre = fmt.Sprint("cc-", 4100+c.random.IntN(4+c.People/100))
		}
		for j := range p.pools {
			p.pools[j] = c.sitePools[p.site][c.random.IntN(len(c.sitePools[p.site]))]
			p.pools[j].users += 1 / float64(len(p.pools))
		}
		c.assignNewUser(p)
		c.people = append(c.people, p)
	}
}

// assignNewUser gives a job to somebody new.
func (c *company) assignNewUser(p *person) {
	c.hired++
	p.user = fmt.Sprintf("user-%d@acme.example", c.hired)
	p.machine = fmt.Sprint("ws-", c.hired)
}

// syncDirectory sends each site's people to its instance, after a few have left and others come.
func (c *company) syncDirectory() {
	lists := make([][]*fsmpb.ListedAccount, len(sites))
	for _, p := range c.people {
		if c.chance(0.005 / 30) {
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
	// A short busy history must show its shortages at any time of the year.
	holidays := !c.Busy || c.Until.Sub(c.From) > 60*day
	switch _, month, n := date.Date(); {
	case date.Weekday() == time.Saturday || date.Weekday() == time.Sunday:
		return 0
	case holidays && (month == time.August || month == time.December && n > 24):
		return 0.3
	}
	return 0.9
}

// planWorkday plans the programs of the day that begins now.
func (c *company) planWorkday(share float64) {
	// Two programs a day are the average over the whole history.
	middle := c.From.Add(c.Until.Sub(c.From) / 2)
	programs := 2 * math.Pow(1+cmp.Or(c.Growth, 0.2), c.now.Sub(middle).Hours()/(365*24))
	for _, p := range c.people {
		if !c.chance(share) {
			continue
		}
		starts := c.randomBetween(7*time.Hour, 10*time.Hour)
		for range int(programs + c.random.Float64()) {
			c.planProgram(p, starts)
			starts += c.randomBetween(time.Hour, 4*time.Hour)
		}
		if p.borrows && c.chance(12.0/220) {
			x := p.program(p.pools[0])
			x.borrowDays = uint32(1 + c.random.IntN(3))
			c.scheduleAfter(c.randomBetween(15*time.Hour, 17*time.Hour), func() { c.requestSeat(x) })
		}
	}
	if share > 0 {
		c.scheduleAfter(13*time.Hour, c.startExportScript)
	}
}

func (p *person) program(pool *Pool) *program {
	return &program{Request: Request{Pool: pool, User: p.user, Group: p.group, CostCentre: p.costCentre, Count: 1}, machine: p.machine}
}

// planProgram has a person open a program at a time of the day.
func (c *company) planProgram(p *person, starts time.Duration) {
	x := p.program(p.pools[c.random.IntN(len(p.pools))])
	if c.chance(0.2 / float64(c.People)) {
		x.Pool = c.rarePools[c.random.IntN(len(c.rarePools))]
	}
	// The exponent makes the average four hours.
	x.duration = (20*time.Minute + time.Duration(math.Pow(c.random.Float64(), 1.364)*float64(520*time.Minute))).Truncate(time.Millisecond)
	if c.chance(0.1) {
		x.duration = day + c.randomBetween(7*time.Hour, 10*time.Hour) - starts
	}
	x.crashes = c.chance(0.02)
	if p.retries {
		x.retryInterval = time.Minute
		x.retryUntil = c.now.Add(starts + retryPeriod)
	}
	c.scheduleAfter(starts, func() { c.requestSeat(x) })
}

// startExportScript needs a seat of a full pool each afternoon, and asks until it gets one.
func (c *company) startExportScript() {
	pool := c.history.Pools[len(c.farmPools)]
	x := &program{Request: Request{Pool: pool, User: "export-script", Count: 1}, machine: "build-1", duration: 20 * time.Minute}
	x.retryInterval = 5 * time.Minute
	x.retryUntil = c.now.Add(5 * time.Hour)
	if c.sendsHeartbeats() {
		x.retryInterval = time.Second
	}
	c.requestSeat(x)
}

// startForgottenProgram starts a program that nobody closes.
func (c *company) startForgottenProgram() {
	c.requestSeat(&program{Request: Request{Pool: c.rarePools[0], User: "display-wall", Count: 1}, machine: "lobby", duration: 30 * day})
}

// newCheckout builds a request with a new handle. Without heartbeats, its lease must last for the
// whole run.
func (c *company) newCheckout(x *program) *fsmpb.Checkout {
	x.holder = c.randomBytes(seats.HolderSize)
	ask := &fsmpb.Checkout{
		Pool: x.Pool.Name, Product: x.Pool.Product, User: x.User, Client: x.machine, Count: x.Count,
		CostCentre: x.CostCentre, BorrowDays: x.borrowDays, Holder: x.holder,
	}
	if x.Group != "" {
		ask.Groups = []string{x.Group}
	}
	switch {
	case x.borrowDays > 0 || c.sendsHeartbeats():
	case c.Busy && c.now.Add(x.duration).After(c.Until):
		ask.Ttl = uint32(c.Until.Add(7*day).Sub(c.now) / time.Second)
	default:
		ask.Ttl = uint32(x.duration/time.Second) + seats.DefaultTTL
	}
	return ask
}

// requestSeat asks for a program's seat.
func (c *company) requestSeat(x *program) {
	o := c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: c.newCheckout(x)}})
	x.served = o.GetRefusal().GetCode() != string(refusals.PoolFull)
	if x.firstRequest.IsZero() {
		x.firstRequest = c.now
		c.updateStats(x, func(s *Service) { s.Needs++ })
		c.scheduleAfter(10*time.Minute+time.Millisecond, func() {
			if !x.served {
				c.updateStats(x, func(s *Service) { s.Missed++ })
			}
		})
	}
	if x.served {
		c.holdLease(x, c.must(o).GetLease(), c.recordSeat(x.Request), func() {})
		return
	}
	c.recordDenial(x.Request, false)
	if c.now.Add(x.retryInterval).Before(x.retryUntil) {
		c.scheduleAfter(x.retryInterval, func() { c.requestSeat(x) })
	}
}

// holdLease holds a lease until its program ends, and then calls ended.
func (c *company) holdLease(x *program, lease *fsmpb.LeaseStatus, seat *Seat, onEnd func()) {
	id := lease.GetLease().GetId()
	stops := c.now.Add(x.duration)
	renews := lease.GetLease().GetTtl() == seats.DefaultTTL
	end := func(o *fsmpb.Outcome) {
		c.must(o)
		seat.Until = c.now
		onEnd()
	}
	var planNextStep func()
	planNextStep = func() {
		switch {
		case renews && c.now.Add(renewInterval).Before(stops):
			c.scheduleAfter(renewInterval, func() {
				lease = c.must(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: id, Holder: x.holder}}})).GetLease()
				c.history.Renewals++
				planNextStep()
			})
		case x.crashes || x.borrowDays > 0:
			c.scheduleAt(time.UnixMilli(lease.GetEndsMs()), func() {
				end(c.send("", "", &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}}))
			})
		default:
			c.scheduleAt(stops, func() {
				end(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: id, Holder: x.holder}}}))
			})
		}
	}
	planNextStep()
}
