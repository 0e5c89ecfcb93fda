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
	renewEvery = 100 * time.Second
	// patience is how long a refused person keeps trying.
	patience = 30 * time.Minute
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
	machine string
	runs    time.Duration
	crashes bool
	// borrowDays is 0 for an ordinary seat.
	borrowDays uint32
	// retry is the pause after a refusal, until givesUp.
	retry   time.Duration
	givesUp time.Time
	holder  []byte
	// asked is when it first did.
	asked  time.Time
	served bool
}

func (c *company) hire() {
	for i := range c.People {
		p := &person{site: sites[i%len(sites)], group: groups[c.random.IntN(len(groups))], retries: i%2 == 0, borrows: i%20 == 0}
		// Some programs don't name a cost centre.
		if i%10 != 9 {
			p.costCentre = fmt.Sprint("cc-", 4100+c.random.IntN(4+c.People/100))
		}
		for j := range p.pools {
			p.pools[j] = c.local[p.site][c.random.IntN(len(c.local[p.site]))]
			p.pools[j].users += 1 / float64(len(p.pools))
		}
		c.name(p)
		c.people = append(c.people, p)
	}
}

// name gives a job to somebody new.
func (c *company) name(p *person) {
	c.hired++
	p.user = fmt.Sprintf("user-%d@acme.example", c.hired)
	p.machine = fmt.Sprint("ws-", c.hired)
}

// synchronise sends each site's people to its instance, after a few have left and others come.
func (c *company) synchronise() {
	lists := make([][]*fsmpb.ListedAccount, len(sites))
	for _, p := range c.people {
		if c.chance(0.005 / 30) {
			c.name(p)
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

// work plans the programs of the day that begins now.
func (c *company) work(share float64) {
	// Two programs a day are the average over the whole history.
	middle := c.From.Add(c.Until.Sub(c.From) / 2)
	programs := 2 * math.Pow(1+cmp.Or(c.Growth, 0.2), c.now.Sub(middle).Hours()/(365*24))
	for _, p := range c.people {
		if !c.chance(share) {
			continue
		}
		starts := c.between(7*time.Hour, 10*time.Hour)
		for range int(programs + c.random.Float64()) {
			c.plan(p, starts)
			starts += c.between(time.Hour, 4*time.Hour)
		}
		if p.borrows && c.chance(12.0/220) {
			x := p.program(p.pools[0])
			x.borrowDays = uint32(1 + c.random.IntN(3))
			c.after(c.between(15*time.Hour, 17*time.Hour), func() { c.start(x) })
		}
	}
	if share > 0 {
		c.after(13*time.Hour, c.script)
	}
}

func (p *person) program(pool *Pool) *program {
	return &program{Request: Request{Pool: pool, User: p.user, Group: p.group, CostCentre: p.costCentre, Count: 1}, machine: p.machine}
}

// plan has a person open a program at a time of the day.
func (c *company) plan(p *person, starts time.Duration) {
	x := p.program(p.pools[c.random.IntN(len(p.pools))])
	if c.chance(0.2 / float64(c.People)) {
		x.Pool = c.rare[c.random.IntN(len(c.rare))]
	}
	// The exponent makes the average four hours.
	x.runs = (20*time.Minute + time.Duration(math.Pow(c.random.Float64(), 1.364)*float64(520*time.Minute))).Truncate(time.Millisecond)
	if c.chance(0.1) {
		x.runs = day + c.between(7*time.Hour, 10*time.Hour) - starts
	}
	x.crashes = c.chance(0.02)
	if p.retries {
		x.retry = time.Minute
		x.givesUp = c.now.Add(starts + patience)
	}
	c.after(starts, func() { c.start(x) })
}

// script needs a seat of a full pool each afternoon, and asks until it gets one.
func (c *company) script() {
	pool := c.history.Pools[len(c.farm)]
	x := &program{Request: Request{Pool: pool, User: "export-script", Count: 1}, machine: "build-1", runs: 20 * time.Minute}
	x.retry = 5 * time.Minute
	x.givesUp = c.now.Add(5 * time.Hour)
	if c.beating() {
		x.retry = time.Second
	}
	c.start(x)
}

// forget starts a program that nobody closes.
func (c *company) forget() {
	c.start(&program{Request: Request{Pool: c.rare[0], User: "display-wall", Count: 1}, machine: "lobby", runs: 30 * day})
}

// checkout builds a request with a new handle. Without heartbeats, its lease must last for the
// whole run.
func (c *company) checkout(x *program) *fsmpb.Checkout {
	x.holder = c.secret(seats.HolderSize)
	ask := &fsmpb.Checkout{
		Pool: x.Pool.Name, Product: x.Pool.Product, User: x.User, Client: x.machine, Count: x.Count,
		CostCentre: x.CostCentre, BorrowDays: x.borrowDays, Holder: x.holder,
	}
	if x.Group != "" {
		ask.Groups = []string{x.Group}
	}
	switch {
	case x.borrowDays > 0 || c.beating():
	case c.Busy && c.now.Add(x.runs).After(c.Until):
		ask.Ttl = uint32(c.Until.Add(7*day).Sub(c.now) / time.Second)
	default:
		ask.Ttl = uint32(x.runs/time.Second) + seats.DefaultTTL
	}
	return ask
}

// start asks for a program's seat.
func (c *company) start(x *program) {
	o := c.request(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: c.checkout(x)}})
	x.served = o.GetRefusal().GetCode() != string(refusals.PoolFull)
	if x.asked.IsZero() {
		x.asked = c.now
		c.count(x, func(s *Service) { s.Needs++ })
		c.after(10*time.Minute+time.Millisecond, func() {
			if !x.served {
				c.count(x, func(s *Service) { s.Missed++ })
			}
		})
	}
	if x.served {
		c.run(x, c.must(o).GetLease(), c.take(x.Request), func() {})
		return
	}
	c.deny(x.Request, false)
	if c.now.Add(x.retry).Before(x.givesUp) {
		c.after(x.retry, func() { c.start(x) })
	}
}

// run holds a lease until its program ends, and then calls ended.
func (c *company) run(x *program, lease *fsmpb.LeaseStatus, seat *Seat, ended func()) {
	id := lease.GetLease().GetId()
	stops := c.now.Add(x.runs)
	renews := lease.GetLease().GetTtl() == seats.DefaultTTL
	end := func(o *fsmpb.Outcome) {
		c.must(o)
		seat.Until = c.now
		ended()
	}
	var next func()
	next = func() {
		switch {
		case renews && c.now.Add(renewEvery).Before(stops):
			c.after(renewEvery, func() {
				lease = c.must(c.request(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: id, Holder: x.holder}}})).GetLease()
				c.history.Renewals++
				next()
			})
		case x.crashes || x.borrowDays > 0:
			c.at(time.UnixMilli(lease.GetEndsMs()), func() {
				end(c.send("", "", &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}}))
			})
		default:
			c.at(stops, func() {
				end(c.request(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: id, Holder: x.holder}}}))
			})
		}
	}
	next()
}
