package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
)

// figures holds the numbers of a report, each under a name such as "cad-lyon 2025-03-04 peak".
type figures map[string]float64

// books works the reports out from what the company's programs saw, without any code of package
// report. They cover one span of time.
type books struct {
	*company.History
	core.Span
}

// key says to which line of a report a request belongs at a time.
type key func(r company.Request, at time.Time) string

func (b books) counts(r company.Request) bool {
	return (b.Pool == "" || b.Pool == r.Pool.Name) && (b.Product == "" || b.Product == r.Pool.Product)
}

// eachHour visits the span in pieces that end on the hour.
func (b books) eachHour(visit func(from, to time.Time)) {
	for from := b.From; from.Before(b.To); from = from.Truncate(time.Hour).Add(time.Hour) {
		visit(from, slices.MinFunc([]time.Time{from.Truncate(time.Hour).Add(time.Hour), b.To}, time.Time.Compare))
	}
}

// use returns the peak and the seat hours of each line.
func (b books) use(of key) (peaks, hours figures) {
	peaks, hours = figures{}, figures{}
	b.eachHour(func(from, to time.Time) {
		lines := map[string][]*company.Seat{}
		for _, s := range b.Seats {
			if s.From.Before(to) && (s.Until.IsZero() || s.Until.After(from)) && b.counts(s.Request) {
				lines[of(s.Request, from)] = append(lines[of(s.Request, from)], s)
			}
		}
		for line, seats := range lines {
			for _, s := range seats {
				begins, ends := slices.MaxFunc([]time.Time{s.From, from}, time.Time.Compare), to
				if !s.Until.IsZero() && s.Until.Before(to) {
					ends = s.Until
				}
				hours[line] += float64(s.Count) * ends.Sub(begins).Hours()
				peaks[line] = max(peaks[line], inUse(seats, begins))
			}
		}
	})
	return peaks, hours
}

func inUse(seats []*company.Seat, at time.Time) (n float64) {
	for _, s := range seats {
		if !s.From.After(at) && (s.Until.IsZero() || s.Until.After(at)) {
			n += float64(s.Count)
		}
	}
	return n
}

// denied counts each line's refusals, and if queued is set also its tickets.
func (b books) denied(of key, queued bool) figures {
	counts := figures{}
	for _, d := range b.Denials {
		if !d.At.Before(b.From) && d.At.Before(b.To) && b.counts(d.Request) && (queued || !d.Queued) {
			counts[of(d.Request, d.At)]++
		}
	}
	return counts
}

// averages divides the seat hours of each line by the hours that it covers.
func (b books) averages(of key) figures {
	_, averages := b.use(of)
	covered := figures{}
	b.eachHour(func(from, to time.Time) {
		lines := map[string]bool{}
		for _, p := range b.Pools {
			lines[of(company.Request{Pool: p}, from)] = true
		}
		for line := range lines {
			covered[line] += to.Sub(from).Hours()
		}
	})
	for line := range averages {
		averages[line] /= covered[line]
	}
	return averages
}

func sameFigures(t *testing.T, what string, got, want figures) {
	t.Helper()
	maps.DeleteFunc(got, func(_ string, n float64) bool { return n == 0 })
	if len(want) == 0 {
		t.Errorf("%s: the company gives nothing to compare", what)
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateApprox(0, 1e-6)); diff != "" {
		t.Errorf("%s (-company +report):\n%.1500s", what, diff)
	}
}

var keys = map[string]key{
	"pool":        func(r company.Request, _ time.Time) string { return r.Pool.Name },
	"product":     func(r company.Request, _ time.Time) string { return r.Pool.Product },
	"site":        func(r company.Request, _ time.Time) string { return r.Pool.Site },
	"user":        func(r company.Request, _ time.Time) string { return r.User },
	"group":       func(r company.Request, _ time.Time) string { return r.Group },
	"cost-centre": func(r company.Request, _ time.Time) string { return r.CostCentre },
	"day":         func(_ company.Request, at time.Time) string { return at.Format(time.DateOnly) },
	"hour":        func(_ company.Request, at time.Time) string { return at.Truncate(time.Hour).Format(time.RFC3339) },
	"all":         func(company.Request, time.Time) string { return "" },
}

func keyOfBoth(a, b string) key {
	return func(r company.Request, at time.Time) string { return keys[a](r, at) + " " + keys[b](r, at) }
}

// audited asks a node for reports, and compares them with the books.
type audited struct {
	books
	t *testing.T
	c *Cluster
}

func (a audited) ask(q report.Question) *report.Answer {
	a.t.Helper()
	q.Span = a.Span
	return askReport(a.c, q)
}

func (a audited) usage(by, per string) {
	peaks, averages, denials, of := figures{}, figures{}, figures{}, keyOfBoth(per, by)
	for _, p := range a.ask(report.Question{Kind: "usage", GroupBy: by, SplitBy: per}).Points {
		line := of(company.Request{Pool: &company.Pool{Name: p.Pool, Product: p.Product, Site: p.Site}}, p.From)
		peaks[line], averages[line], denials[line] = float64(p.Peak), p.Average, float64(p.Denials)
	}
	want, _ := a.use(of)
	what := fmt.Sprintf("usage by %s per %s: ", by, per)
	sameFigures(a.t, what+"peaks", peaks, want)
	sameFigures(a.t, what+"averages", averages, a.averages(of))
	sameFigures(a.t, what+"denials", denials, a.denied(of, false))
}

func (a audited) denials(by string) {
	got := figures{}
	for _, d := range a.ask(report.Question{Kind: "denials", GroupBy: by}).Denials {
		got[d.Group] += float64(d.Attempts)
	}
	sameFigures(a.t, "denials by "+by, got, a.denied(keys[by], true))
}

func (a audited) holders() {
	got, want := figures{}, figures{}
	for _, h := range a.ask(report.Question{Kind: "holders"}).Holders {
		got[h.Pool+" "+h.User] += float64(h.Seats)
	}
	for _, s := range a.Seats {
		if n := inUse([]*company.Seat{s}, a.To); n > 0 && a.counts(s.Request) {
			want[s.Pool.Name+" "+s.User] += n
		}
	}
	sameFigures(a.t, "holders", got, want)
}

func (a audited) seatHours(by string) {
	got := figures{}
	for _, x := range a.ask(report.Question{Kind: "seat-hours", GroupBy: by}).Charges {
		got[x.Payer+" "+x.Product] = x.SeatHours
	}
	_, want := a.use(keyOfBoth(by, "product"))
	sameFigures(a.t, "seat hours by "+by, got, want)
}

func (a audited) week(zone *time.Location) {
	peaks, averages, denials := figures{}, figures{}, figures{}
	for _, x := range a.ask(report.Question{Kind: "week", Zone: zone}).Week {
		line := fmt.Sprintf("%s %02d", x.Weekday, x.Hour)
		peaks[line], averages[line], denials[line] = float64(x.Peak), x.Average, float64(x.Denials)
	}
	of := func(_ company.Request, at time.Time) string { return at.In(zone).Format("Mon 15") }
	sameFigures(a.t, "the week's averages", averages, a.averages(of))
	sameFigures(a.t, "the week's denials", denials, a.denied(of, false))
	want, _ := a.use(of)
	sameFigures(a.t, "the week's peaks", peaks, want)
}

// verdict checks the figures of the verdicts, and returns them by product.
func (a audited) verdict() map[string]recommend.Recommendation {
	verdicts, peaks, refusals, fullDays := map[string]recommend.Recommendation{}, figures{}, figures{}, figures{}
	for _, v := range a.ask(report.Question{Kind: "verdict"}).Recommendations {
		a.t.Logf("%s (%s: %s)", v.Sentence, v.Certainty, v.Why)
		verdicts[v.Product], peaks[v.Product] = v, float64(v.Peak)
		for _, p := range v.Pools {
			peaks[p.Pool], refusals[p.Pool], fullDays[p.Pool] = float64(
				p.Peak,
			), float64(
				p.ShortageDenials,
			), float64(
				p.FullDays,
			)
		}
	}
	wantPeaks, _ := a.use(keys["product"])
	ofPools, _ := a.use(keys["pool"])
	maps.Copy(wantPeaks, ofPools)
	daily, _ := a.use(keyOfBoth("pool", "day"))
	wantDays := figures{}
	for _, p := range a.Pools {
		for line, peak := range daily {
			if strings.HasPrefix(line, p.Name+" ") && peak == float64(p.Size) {
				wantDays[p.Name]++
			}
		}
	}
	sameFigures(a.t, "the verdicts' peaks", peaks, wantPeaks)
	sameFigures(a.t, "the verdicts' refusals", refusals, a.denied(keys["pool"], true))
	sameFigures(a.t, "the verdicts' full days", fullDays, wantDays)
	return verdicts
}

// forecast checks what a forecast rests on.
func (a audited) forecast() {
	got := figures{}
	for _, f := range a.ask(report.Question{Kind: "forecast"}).Forecasts {
		got[f.Pool] = float64(f.Peak)
	}
	want, _ := a.use(keys["pool"])
	sameFigures(a.t, "the peaks of the forecast", got, want)
}

// whatIf checks that a replay with the same seats refuses what was refused.
func (a audited) whatIf() {
	got := figures{a.Pool: float64(a.ask(report.Question{Kind: "what-if"}).Scenarios[0].Denials)}
	sameFigures(a.t, "what-if without a change", got, a.denied(keys["pool"], false))
}

// The history spans a change of month and of summer time. Its last day has all heartbeats.
func TestReportsOfACompany(t *testing.T) {
	t.Parallel()
	from := time.Date(2025, 3, 10, 0, 0, 0, 0, time.UTC)
	to := from.AddDate(0, 0, 25)
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	history := c.Fill(company.Options{
		Size: company.Small, From: from, Until: to.Add(3 * time.Hour), Heartbeats: 27 * time.Hour, Record: true,
	})
	c.StartAll()
	if history.Renewals < 30_000 {
		t.Errorf("%d renewals were played", history.Renewals)
	}
	whole := audited{books{history, core.Span{From: from, To: to}}, t, c}
	part, pool, product := whole, whole, whole
	part.From, part.To = from.Add(60*time.Hour+30*time.Minute), to.Add(-9*time.Hour-15*time.Minute)
	pool.Pool, product.Product = "cad-lyon", "cad"
	paris, err := report.Zone("Europe/Paris")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range []audited{whole, part, pool, product} {
		a.week(paris)
		for _, by := range []string{"site", "group", "user", "cost-centre"} {
			a.seatHours(by)
		}
		a.usage("hour", "pool")
		a.usage("day", "pool")
		a.usage("day", "site")
		a.usage("all", "site")
		for _, by := range []string{"user", "pool", "product", "site", "hour", "day"} {
			a.denials(by)
		}
	}
	part.holders()
	whole.forecast()
	pool.whatIf()
	verdicts := whole.verdict()
	wanted := map[string]recommend.Advice{"cad": "move", "render": "buy", "mesh": "drop", "plotter": "hardly_used"}
	for product, want := range wanted {
		if v := verdicts[product]; v.Advice != want {
			t.Errorf("the advice for %s is %s instead of %s: %s", product, v.Advice, want, v.Sentence)
		}
	}

	c.On(c.Nodes[0], "cluster", "keys", "--out", c.Path("cluster.pem"))
	c.On(c.Nodes[0], "audit", "verify", "--dir", c.Nodes[0].DataDir(), "--public-key", c.Path("cluster.pem"))
	whole.To = time.Date(2025, 4, 1, 0, 0, 0, 0, time.UTC)
	whole.bill("alpha", "beta", "gamma")
}

// bill checks the vendors' pages for the month that the books cover.
func (a audited) bill(contracts ...string) {
	peaks, hours := figures{}, figures{}
	for _, id := range contracts {
		page, err := a.c.Client.ContractUsage(a.t.Context(), id, a.From)
		if err != nil {
			a.t.Fatal(err)
		}
		for product, x := range page.Value.Products {
			peaks[product], hours[product] = float64(x.Peak), float64(x.SeatSeconds)
		}
	}
	wantPeaks, wantHours := a.use(keys["product"])
	for product, n := range wantHours {
		wantHours[product] = float64(int64(n*3600 + 1e-4))
	}
	sameFigures(a.t, "the peaks on the bills", peaks, wantPeaks)
	sameFigures(a.t, "the seat seconds on the bills", hours, wantHours)
}
