package reports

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
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

var companies = flag.Uint64("companies", 1, "for how many seeds TestAdviceComesTrue plays a year")

// withAdvice plays a year again with the seats that the verdicts advise, less so many in each pool that can spare them.
func withAdvice(
	t *testing.T,
	year *company.History,
	verdicts []recommend.Recommendation,
	less int64,
) map[string]*company.Pool {
	t.Helper()
	sizes, pools := map[string]uint64{}, map[string]*company.Pool{}
	for _, v := range verdicts {
		for _, p := range v.Pools {
			sizes[p.Pool] = p.Simulation.ScenarioFor(p.SeatChange() - less).Size
		}
	}
	again, err := year.Replay(sizes)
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
		for name, growth := range map[string]float64{"a fifth": 0.2, "a third": 1.0 / 3} {
			t.Run(fmt.Sprint("grows by ", name, " ", seed), func(t *testing.T) {
				t.Parallel()
				followAdvice(t, company.Options{Size: company.Small, Seed: seed, Growth: growth})
			})
		}
	}
}

func followAdvice(t *testing.T, o company.Options) {
	o.From = time.Date(2025, 3, 10, 0, 0, 0, 0, time.UTC)
	o.Until = o.From.AddDate(1, 0, 0)
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	year := c.Fill(o)
	c.StartAll()
	verdicts := askReport(c,
		report.Question{Kind: "verdict", Span: core.Span{From: o.From, To: o.Until}}).Recommendations
	if len(verdicts) != company.Small.Products {
		t.Fatalf("got the recommendations %+v, want one for each product", verdicts)
	}
	advised, fewer := withAdvice(t, year, verdicts, 0), withAdvice(t, year, verdicts, 1)
	for _, v := range verdicts {
		checkAdvice(t, v, advised, fewer)
		// The farm doesn't grow, and the plotter is used too rarely to tell.
		growing := strings.Contains(v.Why, "is growing")
		if o.Growth > 0.3 && growing == (v.Product == "solver" || v.Product == "plotter") {
			t.Errorf("the trend of %s is wrong: %s", v.Product, v.Why)
		}
	}
}

// lost is the unserved requests. A farm has only jobs, whose minutes of waiting stand in for them.
func lost(x company.Service) float64 { return float64(x.Unserved) + x.JobWait.Minutes() }

// ofTarget is 1 for a service that just meets the target, and more for one that misses it.
func ofTarget(x company.Service, target replay.Target) float64 {
	return lost(x) / (float64(x.Requests*target.UnservedPerThousand)/1000 + float64(x.Jobs*target.JobWaitMinutes))
}

func checkAdvice(t *testing.T, v recommend.Recommendation, advised, fewer map[string]*company.Pool) {
	t.Helper()
	var promised, lived, quarters, tight, pools float64
	for _, p := range v.Pools {
		point := p.Simulation.ScenarioFor(p.SeatChange())
		promised += float64(point.Unserved) + point.JobWaitSeconds/60*float64(point.Jobs)
		lived += lost(advised[p.Pool].Service)
		quarter := ofTarget(advised[p.Pool].LastQuarter, v.Target)
		withFewer := max(ofTarget(fewer[p.Pool].Service, v.Target), ofTarget(fewer[p.Pool].LastQuarter, v.Target))
		t.Logf("%s: the last quarter is at %.2f of the target; one seat fewer gives %.2f", p.Pool, quarter, withFewer)
		quarters += quarter
		// In one pool's quarter, a handful of requests makes that much difference.
		if quarter > 1.25 {
			t.Errorf("with %d seats, %s misses the target in its last quarter", point.Size, p.Pool)
		}
		// Without a point for one seat fewer, the largest request would never be served.
		if p.Simulation.ScenarioFor(p.SeatChange()-1).Size != 0 {
			tight, pools = tight+withFewer, pools+1
		}
	}
	if quarters > float64(len(v.Pools)) {
		t.Errorf("%s misses the target in its last quarter: %s", v.Product, v.Sentence)
	}
	// One seat fewer must come close to missing the target. The company counts requests, which is more lenient.
	if tight < 0.75*pools {
		t.Errorf("%s needs fewer seats: %s", v.Product, v.Sentence)
	}
	t.Logf("%s: promised %.0f, lived %.0f", v.Product, promised, lived)
	// Small counts vary by twice their square root.
	if math.Abs(lived-promised) > max(promised/5, 2*math.Sqrt(promised)) {
		t.Errorf("the advice on %s has not come true: %s", v.Product, v.Sentence)
	}
}

// Each figure is the same in all reports, over HTTP, on the command line and on the pages.
func TestFiguresAgree(t *testing.T) {
	t.Parallel()
	c, until := StartCluster(t, Setup{Nodes: Sites[:1]}), time.Now().Add(-time.Hour)
	a := audited{
		books{
			History: c.Fill(company.Options{
				Size: company.Small, From: until.AddDate(0, 0, -40), Until: until, Busy: true,
			}),
		}, t, c,
	}
	c.StartAll()
	n, page := c.Nodes[0], SignedIn(c.Nodes[0], Token)
	says := func(want string, args ...string) {
		t.Helper()
		if got := c.On(n, args...); !strings.Contains(got, want) {
			t.Errorf("%s: wanted %q in %s", args, want, got)
		}
	}
	// The kept verdicts must not outlast the target and the price.
	page.Reads("/products", "costs ")
	c.On(n, "settings", "set", "missed_per_thousand=20")
	c.On(n, "settings", "set", "currency=CHF", "--from", "2020-01-01") // also for last month
	c.On(n, "settings", "price", "set", "render", "1000,5")
	says("render,first,1000.50,CHF", "settings", "price", "list", "-o", "csv")
	a.Product = "render"
	v := a.ask(report.Question{Kind: "verdict"}).Recommendations[0]
	if v.SeatsToBuy == 0 || v.Cost != 1000.5*float64(v.SeatsToBuy) || v.Target.UnservedPerThousand != 20 {
		t.Fatalf("recommendation = %+v, want seats to buy at 1000.5 each, and a target of 20 per thousand", v)
	}
	says(fmt.Sprintf("render,buy,%d,%d,%d,", v.Seats, v.Peak, v.SeatsToBuy),
		"report", "recommend", "--vendor", "first", "-o", "csv")
	says(v.Sentence, "report", "recommend")
	for _, path := range []string{"/products", "/", "/reports/renewal"} {
		page.Reads(path, "costs "+recommend.Money(v.Cost, "CHF"))
	}
	a.totalsAgree(page, says)
	c.On(n, "report", "recommend", "--html", c.Path("renewal.html"), "--contract", "gamma")
	saved, err := os.ReadFile(c.Path("renewal.html"))
	shown := page.Send("/reports/renewal?contract=gamma", "").Body
	if err != nil || cellsOf(string(saved)) != cellsOf(shown) || !strings.Contains(string(saved), v.Sentence) {
		t.Errorf("the file has %s, and the page %s: %v", cellsOf(string(saved)), cellsOf(shown), err)
	}
	for _, p := range v.Pools {
		a.Pool = p.Pool
		a.poolAgrees(p, page, says)
	}

	page.Reads("/products/render", " CHF a year.")
	c.On(n, "settings", "price", "set", "render", "1200", "--from", "2099-01-01")
	page.Reads("/products/render", "costs 1,200 CHF a year from ")
	c.On(n, "settings", "set", "departments=ops", "--from", "2099-01-01")
	env := []string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN_FILE=" + c.Path("token")}
	if _, _, notes := RunLicet(t, env, "settings", "show"); !strings.Contains(notes, "departments applies only from") {
		t.Errorf("the settings don't say that the departments are only scheduled: %q", notes)
	}
}

// totalsAgree checks that the saving is the net one everywhere, and that its trade-off stands beside it.
func (a audited) totalsAgree(page *Visitor, says func(string, ...string)) {
	a.Product = ""
	var net float64
	for _, v := range a.ask(report.Question{Kind: "verdict"}).Recommendations {
		net += v.Saving - v.Cost
		if v.Product == "mesh" {
			saving, tradeOff := recommend.Money(v.Saving, "CHF"), recommend.TradeOff(v)
			page.Reads("/reports/renewal", "saves "+saving, tradeOff)
			page.Reads("/products/mesh", saving+" a year. With fewer seats, ", tradeOff)
			says(saving+" a year. "+tradeOff, "report", "recommend")
		}
	}
	page.Reads("/", "You could save "+recommend.Money(net, "CHF"), "users would find no seat in time")
	page.Reads("/reports/renewal", recommend.Money(net, "CHF"))
	says("saves "+recommend.Money(net, "CHF"), "report", "recommend")
}

// cellsOf returns the cells of a page's tables, with bars between them.
func cellsOf(page string) string {
	return AnyTag.ReplaceAllString(
		strings.Join(regexp.MustCompile(`<td.*?</td>`).FindAllString(page, -1), "|"),
		"",
	) + "|"
}

func (a audited) poolAgrees(p recommend.PoolResult, page *Visitor, says func(string, ...string)) {
	shows := func(path, format string, args ...any) {
		a.t.Helper()
		cells, want := cellsOf(page.Send(path+"pool="+p.Pool, "").Body), fmt.Sprintf(format, args...)
		if !regexp.MustCompile(strings.ReplaceAll(want, "|", `\|`)).MatchString(cells) {
			a.t.Errorf("%s: wanted %q in %s", path, want, cells)
		}
	}
	csv := func(want string, args ...string) {
		a.t.Helper()
		says(want, append([]string{"report", args[0], "--pool", p.Pool, "-o", "csv"}, args[1:]...)...)
	}
	today := p.Simulation.ScenarioFor(0)
	for _, x := range []replay.Scenario{today, p.Simulation.ScenarioFor(p.SeatChange())} {
		line := fmt.Sprintf("%+d,%d,%d,%d,%d,", x.SeatChange, x.Size, x.RequestCount, x.Unserved, x.Denials)
		csv(line, "what-if", "--seats", fmt.Sprint(x.SeatChange))
		says(line, "report", "recommend", "--curve", "-o", "csv")
		shows(
			fmt.Sprintf("/reports/what-if?seats=%d&", x.Size),
			"%d|%d|%d|%d|%d|",
			x.Size,
			x.SeatChange,
			x.RequestCount,
			x.Unserved,
			x.Denials,
		)
		shows("/products/render?", "|%d|%d|%.1f|", x.Size, x.Unserved, x.PeopleWaitSeconds/3600)
	}
	says(fmt.Sprintf("pool_full,%d,%d,", today.Denials, today.Unserved),
		"denials", "--summary", "--pool", p.Pool, "-o", "csv")
	shows("/reports/refusals?days=60&", "pool full|%d|%d|", today.Denials, today.Unserved)
	page.Reads("/products/render?pool="+p.Pool, fmt.Sprint(today.Unserved, " requests unserved"), p.Why)

	days, full := a.ask(report.Question{Kind: "usage"}).Points, map[string]int{}
	for i, x := range days {
		if x.Peak == x.Size {
			full["year"]++
			if i >= len(days)-7 {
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
	x := a.ask(report.Question{Kind: "seat-hours", GroupBy: "site"}).Charges[0]
	csv(fmt.Sprintf("%.2f,100.00,%.2f", x.SeatHours, x.Amount), "seat-hours", "--from", a.From.Format(time.RFC3339),
		"--to", a.To.Format(time.RFC3339))
	shows("/products/render?time=last-month&by=site&", "100.0 %%|%s|", recommend.Money(x.Amount, "CHF"))
}
