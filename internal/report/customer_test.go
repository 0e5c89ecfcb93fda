package report_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// hosting is a node on which Acme and so many others have the same people, who do the same.
func hosting(t *testing.T, others, days int) *node {
	t.Helper()
	c, _ := reporttest.NewOffice(t, 90)
	files, _, err := audit.Open(
		auditdir.Options{Dir: t.TempDir(), Node: "lyon", MaxFileBytes: 1 << 26, MaxTotalBytes: 1 << 30},
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { files.Close() })
	n, pools := &node{Recorder: reporttest.Recorder{Cluster: c, Files: files}}, []string{"hers"}
	n.restart()
	n.PutPool(sited("hers", "", 3))
	for i := range others {
		p := sited(fmt.Sprint("other-", i), "", 3)
		p.Contract, p.Products, pools = p.Name, p.Products[:1], append(pools, p.Name)
		document, err := (&signed.Contract{
			ID:       p.Name,
			Revision: 1,
			Customer: p.Name,
			Email:    "it@example.com",
			Start:    reporttest.Epoch,
			Expiry:   reporttest.Epoch.AddDate(1, 0, 0),
			Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 3}},
		}).Sign(reporttest.VendorKey)
		if err != nil {
			t.Fatal(err)
		}
		n.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
		n.PutPool(p)
	}
	for i := range days {
		n.Wait(time.Duration(min(i, 1)) * day)
		for _, pool := range pools {
			n.RequestSeats(pool, "ann", 2)
			n.RequestSeats(pool, "bob", 2)
		}
		// Only the history tells that ann has been at another machine since.
		n.Wait(time.Minute)
		elsewhere := reporttest.Checkout(&fsmpb.Checkout{Pool: "hers", Product: "cad", User: "ann"})
		elsewhere.GetCheckout().Client = "laptop"
		n.Do(reporttest.CheckIn(n.Do(elsewhere).GetLease().GetLease().GetId()))
		n.upkeep()
	}
	if err := report.UpdateDayRecords(n.source()); err != nil {
		t.Fatal(err)
	}
	return n
}

func (n *node) sourceOf(customer string) report.Source {
	s, v := n.source(), n.State.View().ForCustomer(customer)
	pools := v.VisiblePoolNames()
	s.State, s.MaySeePool = v, func(p *fsmpb.Pool, _ time.Time) bool { return slices.Contains(pools, p.Name) }
	return s
}

var customerQuestions = []report.Question{
	{Kind: "usage", GroupBy: "all"},
	{Kind: "usage", GroupBy: "hour", SplitBy: "total", Span: core.Span{Product: "cad"}},
	{Kind: "week"},
	{Kind: "forecast"},
	{Kind: "verdict"},
	{Kind: "denials", GroupBy: "user"},
	{Kind: "holders"},
	{Kind: "seat-hours", GroupBy: "user"},
	{Kind: "what-if", Span: core.Span{Pool: "hers"}},
}

func differ(a, b *report.Answer) string {
	return cmp.Diff(a, b, cmpopts.IgnoreFields(report.Holder{}, "Lease"),
		cmpopts.IgnoreUnexported(replay.DenialCount{}, replay.Scenario{}), cmpopts.EquateApprox(0, 1e-9))
}

// M1. It counts allocations, so it must not run beside other tests.
func TestCustomerReportsAreAsIfAlone(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs every report for several customers")
	}
	for _, days := range []int{1, 4} {
		alone, among := hosting(t, 0, days).sourceOf("Acme"), hosting(t, 410, days).sourceOf("Acme")
		unaided := alone
		unaided.State, unaided.Stats = alone.State.ForCustomer(""), nil
		questions := customerQuestions
		if days > 1 {
			// Today, east of Greenwich.
			questions = append(slices.Clip(questions), report.Question{
				Kind: "seat-hours", GroupBy: "user", Span: core.Span{From: alone.Now.Truncate(day).Add(-time.Hour)},
			})
		}
		for _, q := range questions {
			want := answer(t, unaided, q)
			want.Rows = 0
			if diff := differ(want, answer(t, among, q)); diff != "" {
				t.Errorf("%d days, %+v: %s", days, q, diff)
			}
			cost := func(s report.Source) float64 { return testing.AllocsPerRun(2, func() { answer(t, s, q) }) }
			if a, b := cost(alone), cost(among); b > 1.2*a+100 {
				t.Errorf("%d days, %+v: %.0f allocations alone, and %.0f among others", days, q, a, b)
			}
		}
	}
}

// Her report is the first after a start, so it fills all that the node keeps for the next.
func TestCustomerReportLeavesTheOthersWhole(t *testing.T) {
	n := hosting(t, 2, 4)
	for _, q := range customerQuestions {
		n.restart()
		answer(t, n.sourceOf("Acme"), q)
		q.Pool = strings.Replace(q.Pool, "hers", "other-1", 1)
		for _, s := range []report.Source{n.sourceOf("other-1"), n.source()} {
			got := answer(t, s, q)
			s.Stats = nil
			want := answer(t, s, q)
			want.Rows = got.Rows
			if differ(want, got) != "" {
				t.Errorf("the answer to %+v differs (-want +got):\n%s", q, differ(want, got))
			}
		}
	}
}

func TestTheNodeReadsTodaysEntriesForItsCustomers(t *testing.T) {
	n, q := hosting(t, 1, 3), report.Question{Kind: "seat-hours", GroupBy: "user"}
	q.From = n.Now.Truncate(day)
	for _, kept := range []bool{false, true} {
		n.RequestSeats("other-0", "eve", 3)
		n.upkeep()
		if kept {
			n.figures.UpdateToday(n.source())
		}
		if rows := answer(t, n.source(), q).Rows; (rows == 0) != kept {
			t.Errorf("the node has read them: %v; the report read %d rows", kept, rows)
		}
	}
}

// It counts allocations, so it must not run beside other tests.
func TestTheFirstCustomerAfterAStartPaysNoMore(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs a large history")
	}
	n := hosting(t, 410, 4)
	n.restart()
	n.upkeep()
	n.figures.WarmCaches(n.source(), n.State.View())
	cost := func() uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for _, q := range customerQuestions {
			answer(t, n.sourceOf("Acme"), q)
		}
		runtime.ReadMemStats(&after)
		return after.Mallocs - before.Mallocs
	}
	if first, second := cost(), cost(); first > second*5/4 {
		t.Errorf("%d allocations at first, and then %d", first, second)
	}
}

// Her day may begin within an hour of UTC, which only everybody's audit entries could divide.
func TestCustomerUsageHasWholeHours(t *testing.T) {
	n := hosting(t, 1, 4)
	for _, customer := range []string{"Acme", "other-0"} {
		n.Do(&fsmpb.Body{
			Kind: &fsmpb.Body_ChangeGroup{
				ChangeGroup: &fsmpb.ChangeGroup{Group: "all", Customer: customer, Replace: true},
			},
		})
	}
	n.upkeep()
	hour := reporttest.Epoch.Add(day).Truncate(time.Hour)
	a := answer(t, n.sourceOf("Acme"), report.Question{
		Kind: "usage",
		Span: core.Span{From: hour.Add(30 * time.Minute)},
	})
	if !a.From.Equal(hour) || !strings.Contains(fmt.Sprint(a.Notes), "counts the whole hour") {
		t.Errorf("from %s: %q", a.From, a.Notes)
	}
}

func TestCustomerReportTellsOfNoEntriesOrFiles(t *testing.T) {
	n := &node{Recorder: reporttest.NewRecorder(t, 1<<30)}
	n.RunHours(3, true)
	n.RunHours(5, false)
	n.RunHours(3, true)
	a := answer(t, n.sourceOf("Acme"), report.Question{})
	if a.Rows != 0 || !strings.HasPrefix(fmt.Sprint(a.Notes), "[history is missing from") {
		t.Errorf("%d rows; %q", a.Rows, a.Notes)
	}
	saves, _ := filepath.Glob(filepath.Join(n.Files.Dir, "seats-*"))
	for _, path := range saves {
		if err := os.Truncate(path, 0); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := n.sourceOf("Acme").Answer(report.Question{Kind: "usage"}); err == nil ||
		strings.Contains(err.Error(), "seats-") {
		t.Error(err)
	}
}

// M7.
func TestCustomerIsToldToDropSeatsOnlyIfTheVendorAllows(t *testing.T) {
	n := hosting(t, 1, 40)
	n.Do(&fsmpb.Body{
		Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: &fsmpb.ChangeGroup{Customer: "Acme", Group: "staff", Replace: true}},
	})
	for _, allowed := range []bool{false, true} {
		change := &fsmpb.ChangeCustomer{Customer: "Acme", RecommendFewerSeats: &allowed}
		n.Do(&fsmpb.Body{Kind: &fsmpb.Body_ChangeCustomer{ChangeCustomer: change}})
		verdicts := answer(t, n.sourceOf("Acme"), report.Question{Kind: "verdict"}).Recommendations
		drops := slices.ContainsFunc(verdicts, func(x recommend.Recommendation) bool {
			return x.SeatsToDrop+x.UnusedSeats+x.Pools[0].SpareSeats > 0 || x.Advice == recommend.HardlyUsed
		})
		if drops != allowed {
			t.Errorf("allowed: %t; %+v", allowed, verdicts)
		}
	}
}
