package report_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

func eurosAnHour(prices figures) map[string]base.Terms {
	terms := map[string]base.Terms{}
	for product, euros := range prices {
		terms[product] = base.Always(uint64(euros*100*24*365), "")
	}
	return terms
}

func centsOf(amount float64) int64 { return int64(math.Round(100 * amount)) }

// checkBalance checks that each product's charges and its unused cost add up to its cost, to the cent.
func checkBalance(t reporttest.TB, a *report.Answer, boughtAs func(product string) string) {
	t.Helper()
	charged := map[string]int64{}
	for _, x := range a.Charges {
		charged[boughtAs(x.Product)] += centsOf(x.Amount)
		if x.Amount < 0 {
			t.Fatalf("the charge is negative: %+v", x)
		}
	}
	for _, x := range a.Costs {
		sum := charged[x.Product]
		if sum != centsOf(x.Charged) || sum+centsOf(x.Unused) != centsOf(x.Total) || x.Unused < 0 {
			t.Fatalf("the charges %+v don't add up to %+v", a.Charges, x)
		}
		delete(charged, x.Product)
	}
	for product, cents := range charged {
		if cents != 0 {
			t.Fatalf("%s has charges, but no cost: %+v", product, a.Charges)
		}
	}
}

// sameAmounts allows for a rounded cent in each of a few pools.
func sameAmounts(t reporttest.TB, what string, got, want figures) {
	t.Helper()
	for _, row := range slices.AppendSeq(slices.Collect(maps.Keys(got)), maps.Keys(want)) {
		if math.Abs(got[row]-want[row]) > 0.05 {
			t.Fatalf("%s are %v, want %v", what, got, want)
		}
	}
}

// firm is a company whose solver costs 1 euro an hour.
type firm struct {
	*node
	revision uint64
}

func newFirm(t *testing.T) *firm {
	t.Helper()
	f := &firm{node: &node{Recorder: reporttest.NewCompany(t)}}
	f.restart()
	return f
}

func hourAt(n int) time.Time { return reporttest.Epoch.Add(time.Duration(n) * time.Hour) }

// buy loads a contract with 18 viewers and some named users beside its solvers. It may be refused.
func (f *firm) buy(c signed.Contract, solver signed.Product) bool {
	f.revision++
	c.Revision, c.Customer, c.Email = f.revision, "Solvers", "it@example.com"
	c.Start, c.Expiry = cmp.Or(c.Start, hourAt(-100)), cmp.Or(c.Expiry, hourAt(10_000))
	solver.Model = signed.Floating
	c.Products = map[string]signed.Product{"solver": solver, "viewer": {Model: signed.Floating, Quantity: 18}}
	c.Users = map[string]uint64{"primary": 7}
	document, err := c.Sign(reporttest.VendorKey)
	if err != nil {
		f.T.Fatal(err)
	}
	put := &fsmpb.PutContract{Document: document, Waits: true}
	return f.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: put}}).Refusal == nil
}

func (f *firm) buySolvers(id string, n uint64) {
	if !f.buy(signed.Contract{ID: id}, signed.Product{Quantity: n}) {
		f.T.Fatal("the contract was refused")
	}
}

// solverPool completes a pool, which is at a site of the same name. A following pool has the viewer too.
func solverPool(pool *fsmpb.Pool) *fsmpb.Pool {
	pool.Site, pool.TtlDefault, pool.TtlMax = pool.Name, base.MaxTTL, base.MaxTTL
	pool.Contract = cmp.Or(pool.Contract, "a")
	pool.Products = []*fsmpb.PoolProduct{{Name: "solver"}}
	if pool.GetFollow() {
		pool.Products = append(pool.Products, &fsmpb.PoolProduct{Name: "viewer"})
	}
	return pool
}

// work has a user, who is named after the pool, hold a solver for some hours.
func (f *firm) work(pool string, hours int) {
	got := f.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: pool, Product: "solver", User: pool}))
	f.Wait(time.Duration(hours) * time.Hour)
	f.Do(reporttest.CheckIn(got.GetLease().GetLease().GetId()))
}

func (f *firm) ask(q report.Question) *report.Answer {
	f.upkeep()
	source := f.source()
	source.State, source.Prices = f.State.View(), eurosAnHour(figures{"solver": 1})
	result, err := source.Answer(q)
	if err != nil {
		f.T.Fatal(err)
	}
	return result
}

func (f *firm) bill(by string, span core.Span) string {
	a := f.ask(report.Question{Kind: "seat-hours", GroupBy: by, Span: span})
	checkBalance(f.T, a, strings.ToLower)
	var rows []string
	for _, x := range a.Charges {
		rows = append(rows, fmt.Sprintf("%s=%g", x.Payer, x.Amount))
		if !x.Priced {
			f.T.Fatalf("the charge lacks its price: %+v", x)
		}
	}
	for _, x := range a.Costs {
		rows = append(rows, fmt.Sprintf("unused=%g", x.Unused))
	}
	return strings.Join(rows, " ")
}

// sizes lists how the solver's size has changed. An empty pool stands for all.
func (f *firm) sizes(pool string) string {
	var sizes []uint64
	span := core.Span{Pool: pool, Product: "solver", To: f.Now}
	question := report.Question{Kind: "usage", GroupBy: "hour", SplitBy: "product", Span: span}
	for _, point := range f.ask(question).Points {
		sizes = append(sizes, point.Size)
	}
	return fmt.Sprint(slices.Compact(sizes))
}

// C12
func TestCostsAreDivided(t *testing.T) {
	t.Parallel()
	follow := new(true)
	for name, c := range map[string]struct {
		story       func(f *firm)
		bill, sizes string
	}{
		"a pool has two products": {func(f *firm) {
			f.buySolvers("a", 2)
			f.PutPool(solverPool(&fsmpb.Pool{Name: "all", Follow: follow}))
			f.work("all", 10)
		}, "all=20 unused=0", "[2]"},
		"two pools share the seats": {func(f *firm) {
			f.buySolvers("a", 4)
			f.buySolvers("spare", 1)
			f.PutPool(solverPool(&fsmpb.Pool{Name: "east", Size: 4, Shared: true}))
			f.PutPool(solverPool(&fsmpb.Pool{Name: "west", Size: 4, Shared: true}))
			f.work("east", 9)
			f.work("west", 1)
		}, "east=36 west=4 unused=10", "[4]"},
		"pools of each kind": {func(f *firm) {
			f.buySolvers("a", 10)
			f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 4}))
			f.PutPool(solverPool(&fsmpb.Pool{Name: "nice", Size: 1}))
			f.PutPool(solverPool(&fsmpb.Pool{Name: "open", Size: 3, Shared: true}))
			f.work("lyon", 5)
			f.work("open", 5)
		}, "lyon=40 open=30 unused=30", "[8]"},
		"a following pool has what a fixed one leaves": {func(f *firm) {
			f.buySolvers("a", 3)
			f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 2}))
			f.PutPool(solverPool(&fsmpb.Pool{Name: "rest", Follow: follow}))
			f.work("lyon", 10)
			f.buySolvers("a", 4)
			f.work("rest", 10)
			if sizes := f.sizes("rest"); !strings.HasSuffix(sizes, " 2]") {
				t.Errorf("the following pool has the sizes %s, want 2 in the end", sizes)
			}
		}, "lyon=40 rest=30 unused=0", "[3 4]"},
		"a revision adds seats": {func(f *firm) {
			f.buySolvers("a", 2)
			f.PutPool(solverPool(&fsmpb.Pool{Name: "all", Follow: follow}))
			f.work("all", 10)
			f.buySolvers("a", 5)
			f.work("all", 10)
		}, "all=70 unused=0", "[2 5]"},
		"a revision leaves less than is allocated": {func(f *firm) {
			f.buySolvers("a", 8)
			f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 6}))
			f.PutPool(solverPool(&fsmpb.Pool{Name: "nice", Size: 2}))
			f.work("lyon", 10)
			f.buySolvers("a", 6)
			f.work("nice", 10)
		}, "lyon=105 nice=35 unused=0", "[8 6]"},
		"a purchase ends and leaves its pool": {func(f *firm) {
			f.buySolvers("a", 2)
			f.buySolvers("other", 1)
			f.buy(signed.Contract{ID: "b", Expiry: hourAt(10)}, signed.Product{Quantity: 3})
			f.PutPool(solverPool(&fsmpb.Pool{Name: "paris", Contract: "other", Size: 1}))
			f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", MoreContracts: []string{"b"}, Follow: follow}))
			f.work("lyon", 20)
			f.work("paris", 10)
		}, "lyon=90 paris=30 unused=0", "[6 3]"},
		"the first purchase ends within an hour": {func(f *firm) {
			f.buy(signed.Contract{ID: "a", Expiry: hourAt(1).Add(30 * time.Minute)}, signed.Product{Quantity: 4})
			f.buySolvers("b", 2)
			f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", MoreContracts: []string{"b"}, Follow: follow}))
			f.work("lyon", 3)
		}, "lyon=12 unused=0", "[6 2]"},
		"a renewal is loaded late": {func(f *firm) {
			f.buy(signed.Contract{ID: "a", Expiry: hourAt(10), GraceDays: 1}, signed.Product{Quantity: 2})
			f.PutPool(solverPool(&fsmpb.Pool{Name: "all", Follow: follow}))
			f.work("all", 15)
			f.buy(signed.Contract{ID: "a", Start: hourAt(10)}, signed.Product{Quantity: 3})
			f.work("all", 5)
		}, "all=45 unused=5", "[2 3]"}, // the third seat was in no pool for five hours
		"the only purchase ends": {func(f *firm) {
			f.buy(signed.Contract{ID: "a", Expiry: hourAt(10)}, signed.Product{Quantity: 2, Overdraft: 1})
			f.PutPool(solverPool(&fsmpb.Pool{Name: "open", Size: 3, Shared: true}))
			f.work("open", 20)
		}, "open=20 unused=0", "[3 0]"},
	} {
		f := newFirm(t)
		c.story(f)
		if bill, sizes := f.bill("user", core.Span{}), f.sizes(""); bill != c.bill || sizes != c.sizes {
			t.Errorf("%s: the bill is %s with the sizes %s, want %s and %s", name, bill, sizes, c.bill, c.sizes)
		}
	}
}

// C12, P3: a pool pays only while it is valid, and neither its extension nor its deletion changes an earlier bill.
func TestExpiredPoolPaysNothing(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 4)
	expiry := hourAt(1).Add(30 * time.Minute)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 3, ValidUntilMs: expiry.UnixMilli()}))
	f.PutPool(solverPool(&fsmpb.Pool{Name: "nice", Size: 1}))
	f.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lyon", Product: "solver", User: "lyon"}))
	f.Now = expiry.Add(5 * time.Millisecond) // the lease ends a moment after its pool
	f.Wait(hourAt(2).Sub(f.Now))
	f.work("nice", 8)

	check := func(from, to time.Time, want string) {
		t.Helper()
		for _, by := range []string{"user", "site"} {
			if got := f.bill(by, core.Span{From: from, To: to}); got != want {
				t.Errorf("at %s, the bill by %s from %s to %s is %s, want %s", f.Now, by, from, to, got, want)
			}
		}
	}
	checkEarlierBills := func() {
		t.Helper()
		check(hourAt(0), hourAt(10), "lyon=4.5 nice=10 unused=25.5")
		check(expiry, hourAt(10), "lyon=0 nice=8.5 unused=25.5")
	}
	checkEarlierBills()

	f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 3}))
	f.Wait(50 * time.Hour)
	f.upkeep()
	f.restart() // the hours now come from the files
	checkEarlierBills()
	check(hourAt(0), hourAt(20), "lyon=34.5 nice=20 unused=25.5")
	check(expiry, hourAt(20), "lyon=0 nice=18.5 unused=55.5")

	f.Do(reporttest.DeletePool("lyon"))
	checkEarlierBills()
}

func TestCostsOfAShorterPeriodHaveANote(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 1)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 1}))
	f.work("lyon", 10)

	note := "only " + hourAt(0).Format(time.RFC3339) + " to " + hourAt(10).Format(time.RFC3339)
	for span, want := range map[core.Span]bool{
		{}: false, {From: hourAt(0), To: hourAt(10)}: false, {From: hourAt(-50)}: true, {To: hourAt(11)}: true,
	} {
		for _, by := range []string{"user", "site"} {
			notes := f.ask(report.Question{Kind: "seat-hours", GroupBy: by, Span: span}).Notes
			if strings.Contains(fmt.Sprint(notes), note) != want || (notes != nil) != want {
				t.Errorf("by %s, %+v: the notes are %q", by, span, notes)
			}
		}
	}
}

// The recommendation and the replay start from the 3 solvers, and not from the pool's 21 seats.
func TestReplayKnowsAProductsOwnSeats(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 3)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "all", Follow: new(true)}))
	for range 25 {
		checkout := &fsmpb.Checkout{Pool: "all", Product: "solver", User: "ann", Count: 2}
		lease := f.Do(reporttest.Checkout(checkout)).GetLease().GetLease().GetId()
		f.Wait(4 * time.Hour)
		f.Do(reporttest.CheckIn(lease))
		f.Wait(20 * time.Hour)
	}

	got := f.ask(report.Question{Kind: "verdict", Span: core.Span{Product: "solver"}}).Recommendations[0]
	if got.Seats != 3 || got.SeatsNeeded() != 2 || got.SeatsToDrop != 1 {
		t.Errorf("want 2 of 3 seats: %+v", got)
	}
	span := core.Span{Pool: "all", Product: "solver"}
	if today := f.ask(report.Question{Kind: "what-if", Span: span}).Scenarios[0]; today.Size != 3 {
		t.Errorf("want a replay with 3 seats: %+v", today)
	}
	files := answer(t, f.rowsAlone(), report.Question{Kind: "usage", SplitBy: "product", GroupBy: "all", Span: span})
	if files.Points[0].Size != 3 {
		t.Errorf("want the size 3 from the audit files: %+v", files.Points)
	}
}

// purchase is a revision of a contract, as the recount of costs knows it.
type purchase struct {
	signed.Contract
	solvers signed.Product
}

func (p purchase) boughtAt(at time.Time) (n uint64) {
	if p.TrialDays > 0 || at.Before(p.Start) || !at.Before(p.Expiry) {
		return 0
	}
	for _, x := range p.Extra {
		if !at.Before(x.Start) && at.Before(x.Expiry) {
			n += x.Quantity
		}
	}
	return n + p.solvers.Quantity
}

func drawPurchase(rt *rapid.T, id string, start time.Time, now int) purchase {
	p := purchase{Contract: signed.Contract{ID: id, Start: start}}
	p.Expiry = hourAt(now + rapid.IntRange(10, 60).Draw(rt, "term"))
	p.solvers.Quantity = rapid.Uint64Range(1, 9).Draw(rt, "solvers")
	switch rapid.IntRange(0, 5).Draw(rt, "terms") {
	case 1:
		p.GraceDays = 1
	case 2:
		p.solvers.Overdraft = 2
	case 3:
		p.Extra = []signed.Extra{{Product: "solver", Quantity: 3, Start: hourAt(now + 5), Expiry: hourAt(now + 8)}}
	case 4:
		p.TrialDays = 1
	}
	return p
}

// poolHour has the pools of an hour, as the recount of costs knows them.
type poolHour struct {
	// sizes lacks the pools that have expired.
	sizes map[string]uint64
	// paysInFull names a pool that was in use, and whose contract had bought enough for all pools.
	paysInFull string
}

// workAndWatch is like work, and returns the pools of each hour.
func (f *firm) workAndWatch(name string, hours int, purchases map[string]purchase) (list []poolHour) {
	lease := f.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: name, Product: "solver", User: name})).GetLease()
	for i := range hours {
		hour := poolHour{sizes: map[string]uint64{}}
		var sum uint64
		for _, pool := range f.State.View().PoolDefinitions() {
			if pool.ValidUntilMs == 0 || f.Now.UnixMilli() < pool.ValidUntilMs {
				hour.sizes[pool.Name] = pool.Size
				sum += pool.Size
			}
		}
		// In the first hour, a pool's former size or contract may still count.
		if i > 0 && lease != nil && f.SeatsInUse(name, "solver") > 0 &&
			sum <= purchases[f.State.View().PoolDefinition(name).Contract].boughtAt(f.Now) {
			hour.paysInFull = name
		}
		list = append(list, hour)
		f.Wait(time.Hour)
	}
	f.Do(reporttest.CheckIn(lease.GetLease().GetId()))
	return list
}

// checkBounds checks that the pools pay for their seats while they are valid, and for no others.
func (f *firm) checkBounds(charges []report.Charge, hours []poolHour, from, to int) {
	least, most, paid := figures{}, figures{}, figures{}
	const all = ""
	for i := from; i < to; i++ {
		least[hours[i].paysInFull] += float64(hours[i].sizes[hours[i].paysInFull])
		sizes := maps.Clone(hours[max(i-1, 0)].sizes) // a pool's size counts by the hour
		for name, size := range hours[i].sizes {
			sizes[name] = max(sizes[name], size)
		}
		for name, size := range sizes {
			most[name] += float64(size)
			most[all] += float64(size)
		}
	}
	for _, x := range charges {
		paid[x.Payer] += x.Amount
		paid[all] += x.Amount
	}

	names := []string{all}
	for _, pool := range f.State.View().PoolDefinitions() {
		if !pool.Shared && !pool.GetFollow() {
			names = append(names, pool.Name)
		}
	}
	for _, name := range names {
		if paid[name] < least[name]-0.05 || paid[name] > most[name]+0.05 {
			f.T.Fatalf("pool %q pays %v, want %v to %v", name, paid[name], least[name], most[name])
		}
	}
}

// C12: whatever happens to contracts and pools, a period costs what was bought, hour by hour. The reports on single
// pools agree with the whole, and a later purchase doesn't change an earlier bill.
func TestCostsEqualARecount(t *testing.T) {
	t.Parallel()
	ids, pools := []string{"a", "b", "c"}, []string{"east", "lyon", "nice", "west"}
	rapid.Check(t, func(rt *rapid.T) {
		f := newFirm(t)
		f.T = rt
		purchases := map[string]purchase{}
		var boughtByHour []uint64
		var poolsByHour []poolHour
		for range rapid.IntRange(15, 30).Draw(rt, "steps") {
			now := len(boughtByHour)
			id, name := rapid.SampledFrom(ids).Draw(rt, "contract"), rapid.SampledFrom(pools).Draw(rt, "pool")
			switch what := rapid.IntRange(0, 6).Draw(rt, "what"); {
			case what == 0 || purchases[id].ID == "":
				start := cmp.Or(purchases[id].Start, hourAt(now+rapid.IntRange(0, 3).Draw(rt, "delay")))
				if p := drawPurchase(rt, id, start, now); f.buy(p.Contract, p.solvers) {
					purchases[id] = p
				}
			case what == 1:
				f.Do(reporttest.DeletePool(name))
			default:
				pool := &fsmpb.Pool{Name: name, Contract: id, Shared: name == "east" || name == "west"}
				pool.Follow = new(what == 2)
				if what > 2 {
					pool.Size = rapid.Uint64Range(1, 4).Draw(rt, "size")
				}
				if what == 3 && id != "a" {
					pool.MoreContracts = []string{"a"}
				}
				if rapid.Bool().Draw(rt, "expires") {
					pool.ValidUntilMs = hourAt(now + rapid.IntRange(1, 9).Draw(rt, "validity")).UnixMilli()
				}
				put := &fsmpb.PutPool{Pool: solverPool(pool), Create: f.State.View().PoolDefinition(name) == nil}
				f.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: put}}) // it may not fit
				f.Do(reporttest.Activate(name, true))
			}

			hours := rapid.IntRange(1, 7).Draw(rt, "hours")
			for hour := now; hour < now+hours; hour++ {
				boughtByHour = append(boughtByHour, 0)
				for _, p := range purchases {
					boughtByHour[hour] += p.boughtAt(hourAt(hour))
				}
			}
			poolsByHour = append(poolsByHour, f.workAndWatch(name, hours, purchases)...)
		}

		from := rapid.IntRange(0, len(boughtByHour)/2).Draw(rt, "from")
		to := rapid.IntRange(from+1, len(boughtByHour)).Draw(rt, "to")
		var want, got float64
		for _, n := range boughtByHour[from:to] {
			want += float64(n)
		}
		span := core.Span{From: hourAt(from), To: hourAt(to)}
		whole := f.ask(report.Question{Kind: "seat-hours", GroupBy: "user", Span: span})
		checkBalance(rt, whole, strings.ToLower)
		for _, x := range whole.Costs {
			got += x.Total
		}
		if got != want {
			rt.Fatalf("the cost is %v, want %v", got, want)
		}
		f.checkBounds(whole.Charges, poolsByHour, from, to)

		for _, x := range whole.Charges {
			span.Pool = x.Payer
			part := f.ask(report.Question{Kind: "seat-hours", GroupBy: "site", Span: span})
			checkBalance(rt, part, strings.ToLower)
			if len(part.Charges) != 1 || part.Charges[0].Amount != x.Amount {
				rt.Fatalf("pool %s alone has %+v, and in the whole report %+v", x.Payer, part.Charges, x)
			}
		}
	})
}

// Shared resources have no contract from a vendor, and cost their size.
func TestCostOfSharedResources(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "lab", Contract: "own:lab", Size: 3}))
	f.work("lab", 10)

	source := f.source()
	source.State, source.Prices = f.State.View(), eurosAnHour(figures{"own:solver": 1})
	got := answer(t, source, report.Question{Kind: "seat-hours"})
	checkBalance(t, got, strings.ToLower)
	if len(got.Costs) != 1 || got.Costs[0].Total != 30 || got.Costs[0].Unused != 0 {
		t.Errorf("want a cost of 30, all of it charged: %+v", got.Costs)
	}
}
