package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
)

// people returns the administrator and the desktops of a new customer.
func (f *fixture) people(x apiv1.CustomerSetup) (admin, desktops visitor) {
	return visitor{f, x.Administrator.Token, x.Contract}, visitor{f, x.Desktops.Token, x.Contract}
}

// wantSeats checks that exactly n seats of cad are free, in whichever pools.
func (x visitor) wantSeats(n int) {
	x.f.t.Helper()
	var taken []*reply
	for a := x.seat("", "u0"); a.status == 201; a = x.seat("", fmt.Sprint("u", len(taken))) {
		taken = append(taken, a)
	}
	if len(taken) != n {
		x.f.t.Errorf("%d seats instead of %d", len(taken), n)
	}
	for _, a := range taken {
		x.f.returned(a).want(200)
	}
}

// interrupt sends a request whose given step finds no leader.
func (f *fixture) interrupt(step int, method, path string, body any) {
	f.t.Helper()
	f.atStep(step-1, func() { f.node.fail = codedError{"no_leader", "nobody leads", time.Second} })
	r := request{method: method, path: path}
	if body != nil {
		r.body = fmt.Sprintf(`{"document":%q,"existing":%t}`, body.(shopOrder).Document, body.(shopOrder).Existing)
	}
	f.do(r).refused(apiv1.CodeOutcomeUnknown)
	f.node.fail = nil
}

func perPerson(c *signed.Contract) {
	c.Terms = map[string]signed.Terms{"cad": {Seat: signed.SeatPerson}}
}

// M11: the customer has 4 seats, and buys more.
func TestFurtherOrdersJoinThePool(t *testing.T) {
	const rules = `,"restriction":{"exclude_users":["intern"]}`
	more := func(id string, edit ...func(*signed.Contract)) shopOrder {
		return shopOrder{Document: purchase(t, id, 1, "Bolt", 2, edit...), Existing: true}
	}
	revised := shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 6)}
	named, limited, part := more("more"), more("more"), more("more")
	named.Pool, limited.ValidUntil, part.Size = "lab", new(epoch.AddDate(0, 1, 0)), 1
	for name, x := range map[string]struct {
		size  int
		pool  string
		order shopOrder
		// pools has the name and size of each pool afterwards, and a star if it is shared.
		pools string
		seats int
	}{
		"shared":               {4, `,"shared":true`, more("more"), "bolt 6*", 6},
		"allocated":            {4, "", more("more"), "bolt 6", 6},
		"smaller":              {3, "", more("more"), "bolt 3, more 2*", 5},
		"a part of the order":  {4, "", part, "bolt 5", 5},
		"revision":             {4, `,"shared":true`, revised, "bolt 6*", 6},
		"revision, allocated":  {4, "", revised, "bolt 6", 6},
		"revision, smaller":    {3, "", revised, "bolt 3", 3},
		"named pool":           {4, "", named, "bolt 4, lab 2*", 6},
		"another expiry":       {4, "", limited, "bolt 4, more 2*", 6},
		"another kind of seat": {4, "", more("more", perPerson), "bolt 4, more 2*", 6},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			admin, desktops := f.people(f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 4)}))
			admin.define("PUT", "bolt", x.size, x.pool+rules).want(200)
			if first, again := f.onboard(x.order), f.onboard(x.order); len(first.Pools) != 1 || !again.Repeated {
				t.Errorf("first %+v, then %+v", first, again)
			}
			if got := f.poolSizes(); got != x.pools {
				t.Errorf("the pools are %s", got)
			}
			desktops.seat("", "intern").refused(apiv1.CodeUserBarred)
			desktops.wantSeats(x.seats)
		})
	}
}

func (f *fixture) poolSizes() string {
	var list []string
	for _, p := range f.node.view().PoolDefinitions() {
		list = append(list, fmt.Sprint(p.Name, " ", p.Size, map[bool]string{true: "*"}[p.Shared]))
	}
	return strings.Join(list, ", ")
}

// M11.
func TestOrderKeepsCapsAndAddsProducts(t *testing.T) {
	f := newFixture(t)
	first := f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 4)})
	admin, desktops := f.people(first)
	admin.ask("PUT", "pools/bolt", `{"name":"bolt","contract":"bolt","size":4,"shared":true,"products":{"cad":{"cap":4}}}`).want(200)
	f.onboard(shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 5)})
	f.onboard(shopOrder{Document: purchase(t, "more", 1, "Bolt", 2), Existing: true})
	f.onboard(shopOrder{Existing: true, Document: purchase(t, "fem", 1, "Bolt", 0, func(c *signed.Contract) {
		c.Products = map[string]signed.Product{"fem": {Model: signed.Floating, Quantity: 1}}
	})})
	f.fromDesktop(first, "fem", `,"pool":"bolt"`).want(201)
	desktops.wantSeats(4)
}

// M11: a pool holds only so many contracts.
func TestManyOrders(t *testing.T) {
	if testing.Short() {
		t.Skip("long: fills a pool with contracts")
	}
	f := newFixture(t)
	admin, desktops := f.people(f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 1, expiringIn(5))}))
	admin.define("PUT", "bolt", 1, `,"shared":true,"restriction":{"exclude_users":["intern"]}`).want(200)
	for i := range pools.MaxMoreContracts + 2 {
		f.onboard(shopOrder{Document: purchase(t, fmt.Sprint("m", i), 1, "Bolt", 1, expiringIn(5)), Existing: true})
	}
	desktops.wantSeats(pools.MaxMoreContracts + 3)
	desktops.seat("", "intern").refused(apiv1.CodeUserBarred)
	f.daysPass(30)
	x := f.onboard(shopOrder{Document: purchase(t, "next", 1, "Bolt", 3), Existing: true})
	if d := x.Pools[0].Definition; d.Name != "bolt" || d.Size != 3 || len(d.MoreContracts) > 0 {
		t.Errorf("pool = %+v, want bolt with size 3 and a single contract", d)
	}
	desktops.wantSeats(3)
}

// M11.
func TestFurtherOrderIsDeliveredOnce(t *testing.T) {
	f := newFixture(t)
	admin, desktops := f.people(f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 4)}))
	more := shopOrder{Document: purchase(t, "more", 1, "Bolt", 2), Existing: true}
	f.atStep(0, func() {
		f.onboard(more)
		f.onboard(shopOrder{Document: purchase(t, "other", 1, "Bolt", 1), Existing: true})
	})
	f.onboard(more)
	f.wantPools("bolt 7*")
	desktops.wantSeats(7)

	admin.ask("DELETE", "pools/bolt", "").want(200)
	f.daysPass(9)
	if again := f.onboard(more); !again.Repeated || f.poolSizes() != "" {
		t.Errorf("a late repeat makes %s", f.poolSizes())
	}
}

// U3.
func TestPurchaseTakesOverFromTheTrial(t *testing.T) {
	edition := func(name string, days uint32) func(*signed.Contract) {
		return func(c *signed.Contract) {
			c.TrialDays, c.Terms = days, map[string]signed.Terms{"cad": {Values: map[string]string{"edition": name}}}
		}
	}
	isFull := func(values *map[string]string) bool { return values != nil && (*values)["edition"] == "full" }
	for _, pool := range []string{"", "z-bought"} {
		f := newFixture(t)
		_, desktops := f.people(f.onboard(shopOrder{Document: purchase(t, "trial", 1, "Bolt", 3, edition("trial", 30))}))
		running := leaseIn(desktops.seat("", "ann"))
		f.notices(0)
		f.onboard(shopOrder{Document: purchase(t, "bought", 1, "Bolt", 5, edition("full", 0)), Existing: true, Pool: pool})
		if l := leaseIn(desktops.seat("", "bob")); !isFull(l.Values) {
			t.Errorf("pool %q: a new program gets %+v", pool, l)
		}
		if renewed := into[apiv1.Renewed](desktops.renews(running).want(200)); pool == "" && !isFull(renewed.Values) {
			t.Errorf("a running program gets %+v", renewed)
		}
		for _, days := range []int{25, 10, 20} {
			f.daysPass(days)
			if got := f.notices(0); len(got) > 0 {
				t.Errorf("pool %q: a customer who has bought gets %q", pool, got)
			}
		}
		desktops.wantSeats(5)
	}
}

// M11: the vendor sells by the month after a trial.
func TestMonthsAfterATrial(t *testing.T) {
	f := newFixture(t)
	trial := purchase(t, "trial", 1, "Bolt", 1, func(c *signed.Contract) { c.TrialDays = 9 })
	_, desktops := f.people(f.onboard(shopOrder{Document: trial}))
	for month := range 2 {
		until := epoch.AddDate(0, 0, 30*(month+1))
		f.onboard(shopOrder{Document: purchase(t, "bolt", uint64(month+1), "Bolt", 2), Existing: true, ValidUntil: &until, Fixed: true})
		// The trial's seat lasts into the first month.
		desktops.wantSeats(3 - month)
		f.daysPass(30)
		desktops.wantSeats(0)
	}
	if got := f.poolSizes(); got != "trial 2*" {
		t.Errorf("the pools are %s", got)
	}
}

func withCam(c *signed.Contract) {
	c.Products["cam"] = signed.Product{Model: signed.Floating, Quantity: 1}
}

// M11: an order has two products, which the customer has in pools with different rules.
func TestEachProductGoesToItsPool(t *testing.T) {
	for _, x := range []shopOrder{
		{Document: purchase(t, "both", 1, "Bolt", 2, withCam), Existing: true}, {Document: purchase(t, "bolt", 2, "Bolt", 6, withCam)},
	} {
		f := newFixture(t)
		first := f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 4)})
		admin, desktops := f.people(first)
		onlyCam := purchase(t, "cam", 1, "Bolt", 0, withCam, func(c *signed.Contract) { delete(c.Products, "cad") })
		f.onboard(shopOrder{Document: onlyCam, Existing: true, Pool: "cam"})
		admin.ask("PUT", "pools/cam",
			`{"name":"cam","contract":"cam","size":1,"products":{"cam":{}},"restriction":{"exclude_users":["ann"]}}`).want(200)
		if got := f.onboard(x); got.Warnings != nil || f.poolSizes() != "bolt 6*, cam 2" || !f.onboard(x).Repeated {
			t.Errorf("pools = %s after order %+v, want \"bolt 6*, cam 2\", no warnings, and a repeatable order",
				f.poolSizes(), got)
		}
		f.fromDesktop(first, "cam", "").refused(apiv1.CodeUserBarred)
		desktops.wantSeats(6)
	}
}

// M11.
func TestOrderWarnsOfSeatsThatDoNotArrive(t *testing.T) {
	revised := shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 6)}
	for want, before := range map[string]func(visitor){
		"is inactive": func(x visitor) { x.ask("POST", "pools/bolt/deactivate", "").want(200) },
		"expires on":  func(x visitor) { x.define("PUT", "bolt", 4, `,"valid_until":"2026-09-01T00:00:00Z"`).want(200) },
		"4 of the 6": func(x visitor) {
			x.define("PUT", "bolt", 4, `,"follow":false`).want(200)
		},
	} {
		f := newFixture(t)
		first := f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 4)})
		admin, _ := f.people(first)
		before(admin)
		if got := f.onboard(revised).Warnings; len(got) != 1 || !strings.Contains(got[0], want) || first.Warnings != nil {
			t.Errorf("%q instead of %q", got, want)
		}
	}
}

// M11.
func TestOrderFindsAFreePoolName(t *testing.T) {
	f := newFixture(t)
	admin, _ := f.people(f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 4)}))
	admin.open("order-2", `,"shared":true`)
	x := shopOrder{Document: purchase(t, "order-2", 1, "Crane", 1)}
	if got := f.onboard(x); got.Pools[0].Definition.Name != "order-2.2" || !f.onboard(x).Repeated {
		t.Errorf("order = %+v, want pool order-2.2, and a repeatable order", got)
	}
}

// U3.
func TestRevisionLiftsTheLimitsOfATrial(t *testing.T) {
	f := newFixture(t)
	trial := purchase(t, "bolt", 1, "Bolt", 4, func(c *signed.Contract) { c.TrialDays = 9 })
	_, desktops := f.people(f.onboard(shopOrder{Document: trial, Size: 2, Fixed: true, ValidUntil: new(epoch.AddDate(0, 0, 5))}))
	f.onboard(shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 7)})
	f.daysPass(30)
	desktops.wantSeats(7)
}
