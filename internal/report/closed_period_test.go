package report_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// setPrice sets the solver's price in euros an hour. from may be zero.
func (f *firm) setPrice(euros uint64, from time.Time) {
	prices := []*fsmpb.Quantity{{Name: "solver", N: euros * 100 * 24 * 365}}
	f.must(fsm.BodyOf(&fsmpb.PutSettings{Settings: &fsmpb.Settings{Prices: prices}, FromMs: max(from.UnixMilli(), 0)}))
}

func (f *firm) setCurrency(name string) {
	f.must(fsm.BodyOf(&fsmpb.PutSettings{Settings: &fsmpb.Settings{Currency: &name}}))
}

// book returns a period's charges at the cluster's own prices.
func (f *firm) book(by string, span core.Span) *report.Answer {
	f.upkeep()
	source := f.withState()
	source.Prices = source.State.PriceTerms()
	a := answer(f.T, source, report.Question{Kind: "seat-hours", GroupBy: by, Span: span})
	return &report.Answer{Currency: a.Currency, Charges: a.Charges, Costs: a.Costs, Totals: a.Totals}
}

// C14: two seats, of which Lyon always uses one.
func TestChangesApplyFromTheirTime(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 2)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 2}))
	putGroup(f.Recorder, "", "Design", "lyon")
	putGroup(f.Recorder, "", "Styling", "lyon")
	want := func(from, to int, want string) {
		t.Helper()
		a := f.book("department", core.Span{From: hourAt(from), To: hourAt(to)})
		if got := fmt.Sprint(a.Totals, a.Currency); got != want {
			t.Errorf("the hours %d to %d have the totals %s, want %s", from, to, got, want)
		}
	}

	f.work("lyon", 10)
	f.setPrice(1, time.Time{})
	f.must(fsmtest.DepartmentsBody("design"))
	want(0, 10, "[{Design 20}]EUR")

	f.setPrice(3, time.Time{})
	f.must(fsmtest.DepartmentsBody("styling"))
	f.work("lyon", 30)
	want(0, 10, "[{Design 20}]EUR")
	want(10, 40, "[{Styling 180}]EUR")
	want(0, 40, "[{Design 50} {Styling 150}]EUR")

	f.setPrice(2, hourAt(5))
	f.setPrice(0, hourAt(45))
	f.work("lyon", 10)
	want(0, 10, "[{Design 30}]EUR")
	want(40, 50, "[{Styling 20}]EUR")
	want(45, 50, "[]")

	f.setCurrency("JPY")
	f.setPrice(300, time.Time{})
	f.work("lyon", 1)
	want(40, 50, "[{Styling 20}]EUR")
	want(40, 51, "[{Styling 600}]JPY")
}

// C12: a shared pool of 4 pays for a's 2 seats, and for 2 of b's 3 only while it draws on b. The bills outlast
// restores, the pool and the vendor.
func TestAPoolPaysForAContractWhileItHasIt(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 2)
	f.buySolvers("b", 3)
	drawOn := func(more ...string) *fsmpb.Body {
		pool := solverPool(&fsmpb.Pool{Name: "open", Size: 4, Shared: true, MoreContracts: more})
		return fsm.BodyOf(&fsmpb.PutPool{Pool: pool})
	}
	f.PutPool(solverPool(&fsmpb.Pool{Name: "open", Size: 4, Shared: true}))
	restore := fsmtest.RestoreCommands(t, f.State)
	for _, changes := range [][]*fsmpb.Body{nil, {drawOn("b")}, {drawOn()}, {drawOn("b")}, restore, {drawOn("b")}} {
		for _, body := range changes {
			f.must(body)
		}
		f.Flush()
		f.work("open", 10)
	}

	f.must(reporttest.DeletePool("open"))
	f.must(fsm.BodyOf(&fsmpb.RemoveVendor{Name: f.State.View().AllVendors()[0].Name}))
	for _, body := range restore {
		f.must(body)
	}
	f.Flush()
	for i, want := range slices.Repeat([]string{"open=20 unused=30", "open=40 unused=10"}, 3) {
		if got := f.bill("site", core.Span{From: hourAt(10 * i), To: hourAt(10*i + 10)}); got != want {
			t.Errorf("period %d has the bill %s, want %s", i, got, want)
		}
	}
}

// C14, R4: the user whose amount was rounded up doesn't depend on the names, which an erasure changes.
func TestErasureMovesNoCent(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 1)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 1}))
	f.setPrice(1, time.Time{})
	for i, user := range []string{"max", "nia", "zoe"} {
		lease := f.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lyon", Product: "solver", User: user, Client: "ws"}))
		f.Wait(time.Duration([]int{408, 606, 986}[i]) * time.Second) // 20.4, 30.3 and 49.3 of 100 cents
		f.Do(reporttest.CheckIn(lease.GetLease().GetLease().GetId()))
	}
	span := core.Span{From: hourAt(0), To: hourAt(1)}
	f.Wait(span.To.Sub(f.Now))
	amounts := func() (list []float64) {
		for _, x := range f.book("user", span).Charges {
			list = append(list, x.Amount)
		}
		return slices.Sorted(slices.Values(list))
	}

	before := amounts()
	f.erase("zoe")
	if after := amounts(); len(before) != 3 || !slices.Equal(before, after) {
		t.Errorf("the amounts were %v, and are %v after the erasure", before, after)
	}
}

// R11: a node that has yet to get a period's history doesn't claim that there is none.
func TestReportOnHistoryThatIsOnItsWay(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 1)
	f.upkeep()
	source := f.withState()
	question := report.Question{Kind: "denials", Span: core.Span{To: hourAt(-24)}}
	for before, want := range map[time.Time]string{{}: "has no entries", hourAt(0): "is fetching it"} {
		source.Stats.SetFetching(before)
		if _, err := source.Answer(question); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want one that says %q", err, want)
		}
	}
}

// reorganisation changes a firm at random.
type reorganisation struct {
	*firm
	rt      *rapid.T
	leases  map[uint64]string
	restore []*fsmpb.Body
	// price is the solver's price in euros an hour, and backedUp that in the backup.
	price, backedUp uint64
}

func (r *reorganisation) changePool() {
	name := fsmtest.Pick(r.rt, "pool", "lyon", "nice", "open")
	kind := fsmtest.Pick(r.rt, "kind", "fixed", "shared", "following", "deleted")
	if kind == "deleted" {
		r.Do(reporttest.DeletePool(name))
		return
	}
	pool := &fsmpb.Pool{Name: name, Shared: kind == "shared", Follow: new(kind == "following")}
	if kind != "following" {
		pool.Size = fsmtest.Pick[uint64](r.rt, "size", 2, 5)
	}
	keys := strings.Fields(fsmtest.Pick(r.rt, "contracts", "a", "a b", "b a", "b"))
	pool.Contract, pool.MoreContracts = keys[0], keys[1:]
	r.putPool(pool)
}

// putPool may be refused. The reservation makes the pool record addresses.
func (r *reorganisation) putPool(pool *fsmpb.Pool) {
	pool = solverPool(pool)
	pool.Products[0].Reservations = []*fsmpb.Reservation{{Name: "vpn", Seats: 1, Networks: []string{"10.0.0.0/8"}}}
	r.Do(fsm.BodyOf(&fsmpb.PutPool{Pool: pool, Create: r.State.View().PoolDefinition(pool.Name) == nil}))
	r.Do(reporttest.Activate(pool.Name, true))
}

func (r *reorganisation) changeGroup() {
	name := fsmtest.Pick(r.rt, "group", "Design", "dept-a", "dept-b")
	members := fsmtest.Pick(r.rt, "members",
		&fsmpb.Members{Machines: []string{"lab-*"}}, &fsmpb.Members{Networks: []string{"10.1.0.0/16"}},
		&fsmpb.Members{Users: []string{"ann"}, Machines: []string{"ws-1.acme.example", "f*"}},
		&fsmpb.Members{Users: []string{"bob", "cho"}, Machines: []string{"*.acme.example"}}, nil)
	r.Do(fsm.BodyOf(&fsmpb.ChangeGroup{Group: name, Replace: members != nil, Add: members, Delete: members == nil}))
}

func (r *reorganisation) checkOut(user string) {
	r.IP = fsmtest.Pick(r.rt, "address", "10.1.2.3", "10.2.0.1")
	lease := r.Do(reporttest.Checkout(&fsmpb.Checkout{
		Pool: fsmtest.Pick(r.rt, "pool", "lyon", "nice", "open"), Product: "solver", User: user,
		Client: fsmtest.Pick(r.rt, "host", "lab-7", "ws-1", "ws-2.acme.example"),
	})).GetLease()
	r.leases[lease.GetLease().GetId()] = user
}

func (r *reorganisation) checkIn(user string) {
	for _, id := range slices.Sorted(maps.Keys(r.leases)) {
		if r.leases[id] == user {
			r.Do(reporttest.CheckIn(id))
		}
	}
}

func (r *reorganisation) backUp() {
	r.restore, r.backedUp = fsmtest.RestoreCommands(r.rt, r.State), r.price
}

func (r *reorganisation) step() {
	user := fsmtest.Pick(r.rt, "user", "ann", "bob", "cho")
	switch fsmtest.Pick(r.rt, "what", "erase", "group", "out", "price", "departments", "pool", "in", "rename",
		"backup", "restore", "records") {
	case "price":
		r.price = fsmtest.Pick[uint64](r.rt, "price", 0, 1, 2, 7)
		r.setPrice(r.price, time.Time{})
	case "departments":
		r.must(fsmtest.DepartmentsBody(fsmtest.Pick(r.rt, "list", "dept-*, design", "design, dept-*", "dept-a", "")))
	case "group":
		r.changeGroup()
	case "pool":
		r.changePool()
	case "in":
		r.checkIn(user)
	case "erase":
		r.checkIn(user)
		r.erase(user)
	case "rename":
		r.checkIn(user)
		r.Do(fsmtest.RenamePersonBody(&fsmpb.RenamePerson{User: user, NewName: user + "-lee", SamePerson: true}))
	case "backup":
		r.backUp()
	case "restore":
		for _, body := range r.restore {
			r.must(body)
		}
		r.price = r.backedUp
		r.Flush()
	case "records":
		r.check(report.UpdateDayRecords(r.withState()))
	}
	r.checkOut(user)
}

// C14, R4: whatever happens later, a closed period keeps its charges, and costs each hour's own price for 12 seats.
func TestClosedPeriodsKeepTheirCharges(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs many reports")
	}
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		r := &reorganisation{firm: newFirm(t), rt: rt, leases: map[uint64]string{}, price: 1}
		r.T = rt
		r.buySolvers("a", 8)
		r.buySolvers("b", 4)
		r.putPool(&fsmpb.Pool{Name: "lyon", Size: 2})
		r.putPool(&fsmpb.Pool{Name: "nice", Size: 5})
		r.setPrice(1, time.Time{})
		r.must(fsmtest.DepartmentsBody("design, dept-*"))
		r.changeGroup()
		r.backUp()

		type question struct {
			By   string
			Span core.Span
		}
		booked := map[question]*report.Answer{}
		for range 4 {
			span, cost := core.Span{From: r.Now}, 0.0
			r.setCurrency(fsmtest.Pick(rt, "currency", "EUR", "CHF"))
			currency := r.State.View().Settings().Currency
			for range 5 {
				began := r.Now
				r.step()
				r.Wait(began.Add(fsmtest.Pick(rt, "wait", time.Hour, 90*time.Minute, 17*time.Hour)).Sub(r.Now))
				if next := r.State.View().Settings().Currency; next != currency {
					cost = math.NaN() // a restore has changed the currency, which another test covers
				}
				cost += 12 * float64(r.price) * r.Now.Sub(began).Hours()
			}

			span.To = r.Now
			for _, by := range []string{"department", "group", "site"} {
				a := r.book(by, span)
				booked[question{by, span}] = a
				if got := append(a.Costs, report.Cost{})[0].Total; math.Abs(got-cost) > 0.011 {
					rt.Fatalf("%v costs %v, want %v", span, got, cost)
				}
			}
		}

		r.restart()
		for q, want := range booked {
			if diff := cmp.Diff(want, r.book(q.By, q.Span)); diff != "" {
				rt.Fatalf("the charges %+v have changed, -booked +now:\n%s", q, diff)
			}
		}
	})
}
