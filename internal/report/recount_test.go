package report_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// In the recounted company, a person's sessions share a seat of cad, and a machine's sessions a seat of term. The
// products fem and cfd cost units. Only paris trusts the groups that callers claim. Lyon reserves one cad for wings.
var (
	recountPools = map[string][]string{
		"lyon": {"cad", "term"}, "paris": {"cad", "term"}, "nice": {"cad"}, "east": {"fem", "cfd"}, "west": {"fem"},
	}
	recountSites = map[string]string{
		"lyon": "south", "nice": "south", "east": "south", "paris": "north", "west": "north",
	}
	recountCosts = map[string]float64{"cad": 1, "term": 1, "fem": 5, "cfd": 3}
)

// share is the part of a seat that one person has, or a denial.
type share struct {
	pool, product, user, host string
	groups                    []string
	seats                     float64
}

// moment lists all shares from a command until the next one.
type moment struct {
	at     time.Time
	shares []share
	denied *share
}

// books keeps a history without any of the reports' code.
type books struct {
	*node
	moments []moment
	members map[string][]string
}

type figures map[string]float64

func newBooks(t *testing.T, rt reporttest.TB) *books {
	t.Helper()
	b := &books{node: &node{Recorder: reporttest.NewCompany(t)}, members: map[string][]string{}}
	b.T = rt
	b.restart()
	many := signed.Product{Model: signed.Floating, Quantity: 100}
	document, err := (&signed.Contract{
		ID: "acme", Revision: 2, Customer: "Acme", Email: "it@example.com",
		Start: reporttest.Epoch.AddDate(0, -1, 0), Expiry: reporttest.Epoch.AddDate(5, 0, 0),
		Products: map[string]signed.Product{"cad": many, "term": many, "units": many, "fem": many, "cfd": many},
		Terms: map[string]signed.Terms{
			"cad": {Seat: signed.SeatPerson}, "term": {Seat: signed.SeatMachine},
			"fem": {Uses: "units", Cost: 5}, "cfd": {Uses: "units", Cost: 3},
		},
	}).Sign(reporttest.VendorKey)
	if err != nil {
		t.Fatal(err)
	}
	b.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	for _, name := range slices.Sorted(maps.Keys(recountPools)) {
		pool := &fsmpb.Pool{
			Name: name, Site: recountSites[name], Size: 3 * uint64(recountCosts[recountPools[name][0]]),
			TtlDefault: 30 * 3600, TtlMax: base.MaxTTL, TrustCallerGroups: new(name == "paris"),
		}
		for _, product := range recountPools[name] {
			pool.Products = append(pool.Products, &fsmpb.PoolProduct{Name: product, MaxCheckoutDays: 3})
		}
		if name == "lyon" {
			pool.Products[0].Reservations = []*fsmpb.Reservation{{Name: "wings", Seats: 1, Groups: []string{"wings"}}}
		}
		b.PutPool(pool)
	}
	write := b.OnEntry
	b.OnEntry = func(entry *trail.Write) {
		write(entry)
		b.moments = append(b.moments, moment{at: b.Now, shares: b.shares()})
	}
	b.moments = []moment{{at: b.Now}}
	return b
}

func (b *books) leases() []*fsmpb.LeaseStatus {
	return b.State.View().Leases(leases.LeaseFilter{Limit: 1000})
}

// shares splits each seat among the people who have it now.
func (b *books) shares() (list []share) {
	bySeat := map[string]map[[2]string]share{}
	for _, status := range b.leases() {
		l := status.Lease
		seat := fmt.Sprint(l.Id)
		switch {
		case l.Borrow:
		case len(status.SharedWith) > 0:
			continue // H4: the borrow has the seat
		case l.Product == "cad":
			seat = l.Pool + " cad " + l.User
		case l.Product == "term":
			seat = l.Pool + " term " + l.Client
		}
		x := share{pool: l.Pool, product: l.Product, user: l.User, host: l.Client}
		for group, members := range b.members {
			if slices.Contains(members, l.User) || slices.Contains(members, l.Client) {
				x.groups = append(x.groups, group)
			}
		}
		if l.Pool == "paris" {
			x.groups = slices.Compact(slices.Sorted(slices.Values(append(x.groups, l.Groups...))))
		}
		if bySeat[seat] == nil {
			bySeat[seat] = map[[2]string]share{}
		}
		bySeat[seat][[2]string{l.User, l.Client}] = x
	}
	for _, people := range bySeat {
		for _, x := range people {
			x.seats = recountCosts[x.product] / float64(len(people))
			list = append(list, x)
		}
	}
	return list
}

func (b *books) act(rt *rapid.T) {
	pick := func(what string, from ...string) string { return rapid.SampledFrom(from).Draw(rt, what) }
	leases := b.leases()
	switch what := rapid.IntRange(0, 11).Draw(rt, "what"); {
	case what == 0:
		group := pick("group", "wings", "tails")
		user := pick("member", "ann", "bob")
		host := pick("member's host", "ws-1", "ws-9")
		b.members[group] = []string{user, host}
		b.Do(&fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: &fsmpb.ChangeGroup{
			Group: group, Replace: true, Add: &fsmpb.Members{Users: []string{user}, Machines: []string{host}},
		}}})
	case what <= 4 && len(leases) > 0:
		l := rapid.SampledFrom(leases).Draw(rt, "lease").Lease
		if what > 1 {
			b.Do(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: l.Id}}})
			return
		}
		b.ask(&fsmpb.Checkout{
			Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, BorrowDays: 2,
			Replaces: &fsmpb.Replaced{Lease: l.Id, Holder: reporttest.Handle},
		})
	default:
		pool := pick("pool", "lyon", "paris", "east", "west", "nice")
		b.ask(&fsmpb.Checkout{
			Pool: pool, Product: pick("product", recountPools[pool]...),
			User: pick("user", "ann", "bob", "student"), Client: pick("host", "ws-1", "ws-2", "ws-3"),
		})
	}
}

func (b *books) ask(checkout *fsmpb.Checkout) {
	checkout.Holder = reporttest.Handle
	if checkout.User == "student" {
		checkout.Groups = []string{"wings"}
	}
	if b.Do(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}}).Refusal != nil {
		b.moments[len(b.moments)-1].denied = &share{
			pool: checkout.Pool, product: checkout.Product, user: checkout.User, host: checkout.Client,
		}
	}
}

// count returns the peaks, hours and denials of the rows in which rowsOf puts a share at a time.
func (b *books) count(rowsOf func(share, time.Time) []string) (peaks, hours, denials figures) {
	peaks, hours, denials = figures{}, figures{}, figures{}
	for i, m := range b.moments {
		end := b.Now
		if i+1 < len(b.moments) {
			end = b.moments[i+1].at
		}
		if m.denied != nil {
			for _, row := range rowsOf(*m.denied, m.at) {
				denials[row]++
			}
		}
		// Seats that are freed on the hour are in use as that hour begins.
		for at := m.at; !at.After(end); at = at.Truncate(time.Hour).Add(time.Hour) {
			length := min(end.Sub(at), at.Truncate(time.Hour).Add(time.Hour).Sub(at))
			inUse := figures{}
			for _, x := range m.shares {
				for _, row := range rowsOf(x, at) {
					inUse[row] += x.seats
					peaks[row] = max(peaks[row], inUse[row])
					hours[row] += x.seats * length.Hours()
				}
			}
		}
	}
	return peaks, hours, denials
}

// recount compares the reports of one source with the books.
type recount struct {
	*books
	rt      *rapid.T
	source  report.Source
	span    core.Span
	visible []string
}

func (a recount) covers(x share) bool {
	return slices.Contains(a.visible, x.pool) && a.span.Matches(x.pool, x.product)
}

func (a recount) ask(q report.Question) *report.Answer {
	q.Span = a.span
	result := answer(a.rt, a.source, q)
	if notes := fmt.Sprint(result.Notes); strings.Contains(notes, "too high") {
		a.rt.Fatalf("%+v: %s", q, notes)
	}
	return result
}

func (a recount) same(what string, got, want figures) {
	for _, x := range []figures{got, want} {
		maps.DeleteFunc(x, func(_ string, n float64) bool { return n < 1e-5 })
	}
	if diff := gocmp.Diff(want, got, cmpopts.EquateApprox(0, 1e-4)); diff != "" {
		a.rt.Fatalf("%s of %+v in %v (-want +got):\n%s", what, a.span, a.visible, diff)
	}
}

// productsOf returns the products under which a share is listed.
func (a recount) productsOf(x share) []string {
	if recountCosts[x.product] > 1 && a.span.Product == "" {
		return []string{x.product, "units"}
	}
	return []string{x.product}
}

func (a recount) usage(by, per string) {
	layout := map[string]string{"hour": "01-02 15 ", "day": "01-02 ", "month": "01 "}[by]
	peaks, denials := figures{}, figures{}
	for _, p := range a.ask(report.Question{GroupBy: by, SplitBy: per}).Points {
		row := p.From.Format(layout) + map[string]string{
			"pool": p.Pool, "product": p.Product, "pool-product": p.Pool + p.Product, "site": p.Site,
		}[per]
		peaks[row] += float64(p.Peak)
		denials[row] += float64(p.Denials)
	}
	wantPeaks, _, wantDenials := a.count(func(x share, at time.Time) (rows []string) {
		subjects := []string{map[string]string{
			"pool": x.pool, "pool-product": x.pool + x.product, "site": recountSites[x.pool],
		}[per]}
		if per == "product" {
			subjects = a.productsOf(x)
		}
		for _, subject := range subjects {
			if a.covers(x) {
				rows = append(rows, at.Format(layout)+subject)
			}
		}
		return rows
	})
	a.same("peaks by "+by+" per "+per, peaks, wantPeaks)
	a.same("denials by "+by+" per "+per, denials, wantDenials)
}

// rowsBy recounts with one row for each share that the report covers.
func (a recount) rowsBy(rowOf func(share, time.Time) string) (peaks, hours, denials figures) {
	return a.count(func(x share, at time.Time) []string {
		if !a.covers(x) {
			return nil
		}
		return []string{rowOf(x, at)}
	})
}

func (a recount) week() {
	peaks, hours := figures{}, figures{}
	for _, x := range a.ask(report.Question{Kind: "week"}).Week {
		row := fmt.Sprintf("%s %02d", x.Weekday, x.Hour)
		peaks[row] = float64(x.Peak)
		hours[row] = x.Average * x.Hours
	}
	wantPeaks, wantHours, _ := a.rowsBy(func(_ share, at time.Time) string { return at.Format("Mon 15") })
	a.same("the week's peaks", peaks, wantPeaks)
	a.same("the week's hours", hours, wantHours)
}

func (a recount) recommendations() {
	a.span = core.Span{}
	peaks := figures{}
	for _, x := range a.ask(report.Question{Kind: "verdict"}).Recommendations {
		peaks[x.Product] = float64(x.Peak)
	}
	want, _, _ := a.rowsBy(func(x share, _ time.Time) string { return slices.Max(a.productsOf(x)) })
	a.same("the recommendations' peaks", peaks, want)
}

func (a recount) charges(by string) (got figures) {
	got = figures{}
	for _, x := range a.ask(report.Question{Kind: "seat-hours", GroupBy: by}).Charges {
		got[x.Payer+" "+x.Product] = x.SeatHours
		if x.Pool != "" {
			got["reserved"] = x.ReservedHours
		}
	}
	return got
}

func (a recount) seatHours() {
	_, users, _ := a.rowsBy(func(x share, _ time.Time) string { return x.user + " " + x.product })
	a.same("hours by user", a.charges("user"), users)
	_, sites, _ := a.rowsBy(func(x share, _ time.Time) string { return recountSites[x.pool] + " " + x.product })
	a.same("hours by site", a.charges("site"), sites)

	groups, reservation := figures{}, figures{}
	for i, m := range a.moments {
		end := a.Now
		if i+1 < len(a.moments) {
			end = a.moments[i+1].at
		}
		hours, wings := end.Sub(m.at).Hours(), 0.0
		for _, x := range slices.DeleteFunc(slices.Clone(m.shares), func(x share) bool { return !a.covers(x) }) {
			if len(x.groups) == 0 {
				groups[" "+x.product] += x.seats * hours
			}
			for _, group := range x.groups {
				groups[group+" "+x.product] += x.seats * hours / float64(len(x.groups))
			}
			if x.pool == "lyon" && x.product == "cad" && slices.Contains(x.groups, "wings") {
				wings += x.seats
			}
		}
		if a.covers(share{pool: "lyon", product: "cad"}) {
			reservation["wings cad"] += min(wings, 1) * hours
			reservation["reserved"] += hours
		}
	}
	a.same("hours by group", a.charges("group"), groups)
	a.same("hours of the reservation", a.charges("reservation"), reservation)
}

// recountPrices are in euros an hour.
var recountPrices = figures{"cad": 1, "term": 2, "units": 3}

func boughtAs(product string) string {
	if recountCosts[product] > 1 {
		return "units"
	}
	return product
}

// money recounts the amounts. All pools are unshared, so each costs its size, and its users split that by their hours.
func (a recount) money() {
	a.source.Prices = eurosAnHour(recountPrices)
	hours := a.Now.Sub(reporttest.Epoch).Hours()
	_, poolHours, _ := a.count(func(x share, _ time.Time) []string { return []string{x.pool + boughtAs(x.product)} })
	_, used, _ := a.rowsBy(func(x share, _ time.Time) string { return x.pool + " " + x.product + " " + x.user })
	poolCost := func(pool, product string) float64 {
		return 3 * recountCosts[recountPools[pool][0]] * recountPrices[product] * hours
	}

	want := map[string]figures{"user": {}, "site": {}}
	totals := figures{}
	for row, n := range used {
		if fields := strings.Fields(row); n > 0 {
			pool, product, user := fields[0], fields[1], fields[2]
			amount := poolCost(pool, boughtAs(product)) * n / poolHours[pool+boughtAs(product)]
			want["user"][user+" "+product] += amount
			want["site"][recountSites[pool]+" "+product] += amount
			totals[boughtAs(product)] += amount
		}
	}
	for pool, products := range recountPools {
		for product := range recountPrices {
			listed := product == boughtAs(products[0]) || slices.Contains(products, product)
			if listed && poolHours[pool+product] == 0 && a.covers(share{pool: pool, product: product}) {
				totals[product] += poolCost(pool, product)
			}
			if a.source.MaySeePool == nil && a.span.Matches("", product) {
				totals[product] = 100 * recountPrices[product] * hours
			}
		}
	}

	for _, by := range []string{"user", "site", "group", "cost-centre"} {
		result := a.ask(report.Question{Kind: "seat-hours", GroupBy: by})
		checkBalance(a.rt, result, boughtAs)
		amounts, costs := figures{}, figures{}
		for _, x := range result.Charges {
			amounts[x.Payer+" "+x.Product] = x.Amount
		}
		for _, x := range result.Costs {
			costs[x.Product] = x.Total
		}
		sameAmounts(a.rt, "the costs by "+by, costs, totals)
		if want[by] != nil {
			sameAmounts(a.rt, "the amounts by "+by, amounts, want[by])
		}
	}
}

func (a recount) denials() {
	attempts, people := figures{}, figures{}
	for _, x := range a.ask(report.Question{Kind: "denials"}).Denials {
		attempts[""] += float64(x.Attempts)
		people[""] = max(people[""], float64(x.Users))
		people["at most"] += float64(x.Users)
	}
	_, _, want := a.rowsBy(func(share, time.Time) string { return "" })
	a.same("denials", attempts, want)
	// A person is listed once for each reason.
	_, _, byPerson := a.rowsBy(func(x share, _ time.Time) string { return x.user + " " + x.host })
	if n := float64(len(byPerson)); n < people[""] || n > people["at most"] {
		a.rt.Fatalf("%v people were denied, and the report says %v", n, people)
	}
}

// H1, H4, U2, W2, P7: every report equals a naive recount, for any set of pools.
func TestReportsEqualARecount(t *testing.T) {
	t.Parallel()
	waits := []time.Duration{0, time.Second, 7 * time.Minute, 7 * time.Minute, 53 * time.Minute, 9 * time.Hour}
	rapid.Check(t, func(rt *rapid.T) {
		b := newBooks(t, rt)
		for i := range rapid.IntRange(20, 60).Draw(rt, "commands") {
			b.act(rt)
			b.Wait(rapid.SampledFrom(waits).Draw(rt, "wait"))
			if i%20 == 10 {
				b.upkeep()
				b.restart()
			}
		}
		b.Wait(time.Second)
		b.Do(reporttest.Activate("lyon", true))
		b.upkeep()
		a := recount{books: b, rt: rt, source: b.rowsAlone(), visible: slices.Sorted(maps.Keys(recountPools))}
		if rapid.Bool().Draw(rt, "on a node") {
			a.source = b.source()
			a.source.State = b.State.View()
			if err := report.UpdateDayRecords(a.source); err != nil {
				rt.Fatal(err)
			}
		}
		if rapid.Bool().Draw(rt, "restricted") {
			hidden := rapid.SampledFrom(a.visible).Draw(rt, "hidden")
			a.visible = slices.DeleteFunc(a.visible, func(name string) bool { return name == hidden })
			a.source.MaySeePool = func(p *fsmpb.Pool, _ time.Time) bool { return p.Name != hidden }
		}
		spans := []core.Span{{}, {}, {Product: "cad"}, {Product: "fem"}, {Pool: "lyon"}}
		a.span = rapid.SampledFrom(spans).Draw(rt, "span")
		for _, per := range []string{"pool", "product", "pool-product", "site", "total"} {
			a.usage(rapid.SampledFrom([]string{"hour", "day", "month"}).Draw(rt, "by"), per)
		}
		a.week()
		a.recommendations()
		a.seatHours()
		a.denials()
		if a.source.State != nil { // only a node has the prices and the contracts
			a.money()
		}
	})
}
