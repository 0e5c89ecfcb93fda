package e2e

import (
	"flag"
	"fmt"
	"math"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/e2e/company"
	"github.com/licet/licet/internal/report"
)

var companies = flag.Uint64("companies", 1, "for how many seeds TestAdviceComesTrue plays a year")

// withAdvice plays a year again with the seats that the verdicts advise, less so many in each pool that can spare them.
func withAdvice(t *testing.T, year *company.History, verdicts []report.Verdict, less int64) map[string]*company.Pool {
	t.Helper()
	sizes, pools := map[string]uint64{}, map[string]*company.Pool{}
	for _, v := range verdicts {
		for _, p := range v.Pools {
			sizes[p.Pool] = p.Trial.At(p.Change() - less).Size
		}
	}
	again, err := year.Again(sizes)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range again.Pools {
		pools[p.Name] = p
	}
	return pools
}

// The company knows what its people wanted, so it can live the same year with the advised seats.
func TestAdviceComesTrue(t *testing.T) {
	t.Parallel()
	for seed := range *companies {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			from := time.Date(2025, 3, 10, 0, 0, 0, 0, time.UTC)
			span, c := report.Span{From: from, To: from.AddDate(1, 0, 0)}, startCluster(t, setup{nodes: sites[:1]})
			year := c.fill(company.Options{Size: company.Small, From: from, Until: span.To, Seed: seed})
			c.startAll()
			verdicts := audited{books{year, span}, t, c}.ask(report.Question{Kind: "verdict"}).Verdicts
			if len(verdicts) != company.Small.Products {
				t.Fatal(verdicts)
			}
			advised, fewer := withAdvice(t, year, verdicts, 0), withAdvice(t, year, verdicts, 1)
			for _, v := range verdicts {
				checkAdvice(t, v, advised, fewer)
			}
		})
	}
}

func checkAdvice(t *testing.T, v report.Verdict, advised, fewer map[string]*company.Pool) {
	t.Helper()
	var promised, lived, withFewer, allowed float64
	var each []string
	for _, p := range v.Pools {
		// A farm has only jobs, whose minutes of waiting stand in for missed needs.
		lost := func(x *company.Pool) float64 { return float64(x.Missed) + x.JobWait.Minutes() }
		point, x := p.Trial.At(p.Change()), fewer[p.Pool]
		promised, lived = promised+float64(point.Unmet)+point.JobWait/60*float64(point.Jobs), lived+lost(advised[p.Pool])
		// Without a point for one seat fewer, the largest request would never be served.
		if p.Trial.At(p.Change()-1).Size != 0 {
			target := float64(x.Needs*v.Target.MissedPerThousand)/1000 + float64(x.Jobs*v.Target.JobWaitMinutes)
			withFewer, allowed, each = withFewer+lost(x), allowed+target, append(each, fmt.Sprintf("%.0f/%.1f", lost(x), target))
		}
	}
	t.Logf("%s: promised %.0f, lived %.0f; with one seat fewer, against the target: %s", v.Product, promised, lived, each)
	// Where one seat fewer misses the target by a few needs, chance decides on which side a year ends.
	if math.Abs(lived-promised) > promised/5 || withFewer < 0.95*allowed {
		t.Errorf("the advice on %s has not come true: %s", v.Product, v.Sentence)
	}
}

// Each figure is the same in all reports, over HTTP, on the command line and on the pages.
func TestFiguresAgree(t *testing.T) {
	t.Parallel()
	c, until := startCluster(t, setup{nodes: sites[:1]}), time.Now().Add(-time.Hour)
	a := audited{books{History: c.fill(company.Options{Size: company.Small, From: until.AddDate(0, 0, -40), Until: until, Busy: true})}, t, c}
	c.startAll()
	n, page := c.nodes[0], signedIn(c.nodes[0], token)
	says := func(want string, args ...string) {
		t.Helper()
		if got := c.on(n, args...); !strings.Contains(got, want) {
			t.Errorf("%s: wanted %q in %s", args, want, got)
		}
	}
	// The kept verdicts must not outlast the target and the price.
	page.reads("/products", "costs ")
	c.on(n, "settings", "set", "missed_per_thousand=20", "currency=CHF")
	c.on(n, "price", "set", "render", "1000,5")
	says("render,first,1000.50,CHF", "price", "list", "-o", "csv")
	a.Product = "render"
	v := a.ask(report.Question{Kind: "verdict"}).Verdicts[0]
	if v.Buy == 0 || v.Cost != 1000.5*float64(v.Buy) || v.Target.MissedPerThousand != 20 {
		t.Fatalf("%+v", v)
	}
	says(fmt.Sprintf("render,buy,%d,%d,%d,", v.Seats, v.Peak, v.Buy), "report", "verdict", "--vendor", "first", "-o", "csv")
	says(v.Sentence, "report", "verdict")
	for _, path := range []string{"/products", "/", "/reports/renewal"} {
		page.reads(path, "costs "+report.Money(v.Cost, "CHF"))
	}
	c.on(n, "report", "renewal", c.path("renewal.html"), "--contract", "gamma")
	saved, err := os.ReadFile(c.path("renewal.html"))
	if shown := page.send("/reports/renewal?contract=gamma", "").body; err != nil || cellsOf(string(saved)) != cellsOf(shown) || !strings.Contains(string(saved), v.Sentence) {
		t.Errorf("the file has %s, and the page %s: %v", cellsOf(string(saved)), cellsOf(shown), err)
	}
	for _, p := range v.Pools {
		a.Pool = p.Pool
		a.poolAgrees(p, page, says)
	}
}

// cellsOf returns the cells of a page's tables, with bars between them.
func cellsOf(page string) string {
	return anyTag.ReplaceAllString(strings.Join(regexp.MustCompile(`<td.*?</td>`).FindAllString(page, -1), "|"), "") + "|"
}

func (a audited) poolAgrees(p report.PoolVerdict, page *visitor, says func(string, ...string)) {
	shows := func(path, format string, args ...any) {
		a.t.Helper()
		if cells, want := cellsOf(page.send(path+"pool="+p.Pool, "").body), fmt.Sprintf(format, args...); !regexp.MustCompile(strings.ReplaceAll(want, "|", `\|`)).MatchString(cells) {
			a.t.Errorf("%s: wanted %q in %s", path, want, cells)
		}
	}
	csv := func(want string, args ...string) {
		a.t.Helper()
		says(want, append([]string{"report", args[0], "--pool", p.Pool, "-o", "csv"}, args[1:]...)...)
	}
	today := p.Trial.At(0)
	for _, x := range []report.Scenario{today, p.Trial.At(p.Change())} {
		line := fmt.Sprintf("%+d,%d,%d,%d,%d,", x.More, x.Size, x.Needs, x.Unmet, x.Denials)
		csv(line, "what-if", "--seats", fmt.Sprint(x.More))
		says(line, "report", "verdict", "--curve", "-o", "csv")
		shows(fmt.Sprintf("/reports/what-if?seats=%d&", x.Size), "%d|%d|%d|%d|%d|", x.Size, x.More, x.Needs, x.Unmet, x.Denials)
		shows("/products/render?", "|%d|%d|%.1f|", x.Size, x.Unmet, x.PeopleWait/3600)
	}
	csv(fmt.Sprintf("pool_full,%d,%d,", today.Denials, today.Unmet), "denials")
	shows("/reports/refusals?days=60&", "pool full|%d|%d|", today.Denials, today.Unmet)
	page.reads("/products/render?pool="+p.Pool, fmt.Sprint(today.Unmet, " requests unserved"), p.Why)

	days, full := a.ask(report.Question{Kind: "usage"}).Points, map[string]int{}
	for i, x := range days {
		if x.Peak == x.Size {
			if full["year"]++; i >= len(days)-7 {
				full["week"]++
			}
		}
	}
	if p.FullDays != full["year"] || full["week"] == 0 {
		a.t.Errorf("the verdict has %d full days, and usage %v", p.FullDays, full)
	}
	for period, n := range full {
		shows("/products/render?time="+period+"&", "%s|[^|]*|[^|]*|%d|", p.Pool, n)
	}
	f := a.ask(report.Question{Kind: "forecast"}).Forecasts[0]
	csv(fmt.Sprintf(",%d,%d,%d,%d,", f.Size, f.Peak, f.FullDays, f.Days), "forecast")
	shows("/reports/forecast?", "|%d|%d|%d|", f.Size, f.Peak, f.FullDays)

	// Amounts grow with the time, so they are compared for a month that is over.
	month := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 1-time.Now().UTC().Day())
	a.From, a.To = month.AddDate(0, -1, 0), month
	x := a.ask(report.Question{Kind: "seat-hours", By: "site"}).Charges[0]
	csv(fmt.Sprintf("%.2f,100.00,%.2f", x.SeatHours, x.Amount), "seat-hours", "--from", a.From.Format(time.RFC3339), "--to", a.To.Format(time.RFC3339))
	shows("/products/render?time=last-month&by=site&", "100.0 %%|%.2f|", x.Amount)
}
