package report_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

const (
	day       = 24 * time.Hour
	allLevels = stats.PerPool | stats.PerPoolProduct | stats.PerProduct | stats.PerSite
)

// node is a recorded cluster that keeps statistics.
type node struct {
	reporttest.Recorder
	figures *report.HourlyStats
}

func newNode(t *testing.T) *node {
	t.Helper()
	n := &node{Recorder: reporttest.NewRecorder(t, 1<<30)}
	n.KeepAllEntries()
	n.restart()
	return n
}

func (n *node) restart() { n.figures = report.NewHourlyStats(n.Files.Dir) }

func (n *node) upkeep() {
	n.T.Helper()
	n.Flush()
	if err := n.figures.Update(n.State.View(), n.Files.LastSeq(), n.State.View().ClockSetbacks(),
		context.Background().Err); err != nil {
		n.T.Fatal(err)
	}
}

func (n *node) source() report.Source {
	return report.Source{
		Path:          n.Files.Dir,
		LastSeq:       n.Files.LastSeq(),
		Now:           n.Now,
		ClockSetbacks: n.State.View().ClockSetbacks(),
		Stats:         n.figures,
		OnProgress:    func(int) error { return nil },
	}
}

// rowsAlone reads every audit entry, and neither saves nor statistics.
func (n *node) rowsAlone() report.Source {
	s := n.source()
	s.LastSeq, s.Stats = 0, nil
	return s
}

func answer(t reporttest.TB, s report.Source, q report.Question) *report.Answer {
	t.Helper()
	q.Kind = cmp.Or(q.Kind, "usage")
	a, err := s.Answer(q)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func (n *node) remove(pattern string, keep int) {
	list, _ := filepath.Glob(filepath.Join(n.Files.Dir, pattern))
	for _, path := range list[:len(list)-keep] {
		if err := os.Remove(path); err != nil {
			n.T.Fatal(err)
		}
	}
}

// loseRows leaves only the newest file of audit entries and the newest save.
func (n *node) loseRows() {
	n.remove("*.jsonl", 1)
	n.remove("seats-*", 1)
}

func sited(pool, site string, size uint64) *fsmpb.Pool {
	p := reporttest.PoolDefinition(pool, size)
	p.Site, p.TtlDefault = site, 24*3600
	return p
}

// workdays has ann keep two seats from 8 to 18 each day, and bob refused at 8.
func (n *node) workdays(pool string, days int) {
	for range days {
		lease := n.RequestSeats(pool, "ann", 2)
		n.RequestSeats(pool, "bob", 1)
		n.Wait(10 * time.Hour)
		n.Do(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}})
		n.Wait(14 * time.Hour)
		n.upkeep()
	}
}

// Whatever mixture of files, memory and audit entries a node uses, and whenever it restarts, it reports what
// all audit entries say.
func TestStatisticsAreThoseOfTheEntries(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		n := newNode(t)
		n.T = rt
		n.PutPool(sited("design", "lyon", 4))
		n.PutPool(sited("lab", "lyon", 2))
		for range rapid.IntRange(10, 50).Draw(rt, "commands") {
			n.Do(reporttest.RandomCommand(rt, n.Cluster))
			n.Wait(rapid.SampledFrom([]time.Duration{
				0,
				time.Second,
				7 * time.Minute,
				time.Hour,
				11 * time.Hour,
			}).Draw(rt, "wait"))
			switch rapid.IntRange(0, 30).Draw(rt, "upkeep") {
			case 0, 1:
				n.upkeep()
			case 2:
				n.restart()
			case 3:
				n.Do(reporttest.DeletePool("lab"))
			}
		}
		n.upkeep()
		minutes := rapid.IntRange(0, int(n.Now.Sub(reporttest.Epoch).Minutes()))
		for range 3 {
			span := core.Span{
				Pool:    rapid.SampledFrom([]string{"", "lab"}).Draw(rt, "pool"),
				Product: rapid.SampledFrom([]string{"", "cad"}).Draw(rt, "product"),
				From:    reporttest.Epoch.Add(time.Duration(minutes.Draw(rt, "from")) * time.Minute),
			}
			if rapid.Bool().Draw(rt, "ends") {
				span.To = span.From.Add(time.Duration(1+minutes.Draw(rt, "to")) * time.Minute)
			}
			if diff := gocmp.Diff(hoursOf(rt, n.rowsAlone(), span), hoursOf(rt, n.source(), span)); diff != "" {
				rt.Fatalf("%+v, from the rows and from the figures: %s", span, diff)
			}
		}
	})
}

func hoursOf(t reporttest.TB, s report.Source, span core.Span) (lines []string) {
	t.Helper()
	levels := allLevels
	if span.Pool != "" {
		levels &^= stats.SumLevels
	}
	list, err := s.Hours(span, levels)
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range list {
		lines = append(lines, fmt.Sprintf("%+v", h))
	}
	slices.Sort(lines)
	return lines
}

func seatHoursOf(h *stats.Hour) float64 { return float64(h.SeatMs) / 3_600_000 }

func TestStatisticsOfAnHour(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("design", "lyon", 3))
	n.PutPool(sited("lab", "paris", 2))
	first := n.RequestSeats("design", "ann", 3)
	n.RequestSeats("design", "bob", 1)
	n.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "nothing", User: "bob"}))
	n.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "cho", Queue: true}))
	n.Wait(6 * time.Minute)
	n.Do(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: 1, Holder: reporttest.Handle}}})
	n.Wait(14 * time.Minute)
	n.Do(reporttest.CheckIn(first))
	n.Wait(10 * time.Minute)
	n.RequestSeats("lab", "dan", 2)
	n.Wait(3 * day)
	for range 30 {
		n.RequestSeats("nowhere", "eve", 1)
	}
	n.upkeep()
	n.loseRows()
	n.restart()

	list, err := n.source().Hours(core.Span{From: reporttest.Epoch, To: reporttest.Epoch.Add(time.Hour)}, allLevels)
	got := map[string]string{}
	for _, h := range list {
		if h.Peak > 0 {
			got[fmt.Sprint(h.Pool, "/", h.Product, "/", h.Site)] = fmt.Sprint(h.Peak, h.Size, seatHoursOf(&h),
				h.Denials, h.ShortageDenials, h.Queued, h.WaitMs)
		}
	}
	want := map[string]string{
		"design//lyon": "3 3 1 2 1 1 360000", "design/cad/lyon": "3 3 1 1 1 1 360000", "//lyon": "3 3 1 2 1 1 360000",
		"lab//paris": "2 2 1 0 0 0 0", "lab/cad/paris": "2 2 1 0 0 0 0", "//paris": "2 2 1 0 0 0 0",
		// The pools were never full at the same time.
		"/cad/": "3 5 2 1 1 1 360000",
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("the hour's statistics: error %v, difference (-want +got):\n%s", err, gocmp.Diff(want, got))
	}
}

func TestUsageOutlivesTheEntries(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("lab", "lyon", 2))
	n.workdays("lab", 23)
	n.RequestSeats("nowhere", "ann", 1)
	n.upkeep()
	n.Wait(time.Minute)
	questions := []report.Question{
		{},
		{GroupBy: "hour", SplitBy: "site"},
		{GroupBy: "all", SplitBy: "product"},
		{Kind: "forecast"},
	}
	var want []*report.Answer
	for _, q := range questions {
		want = append(want, answer(t, n.rowsAlone(), q))
	}
	n.loseRows()
	n.restart()
	for i, q := range questions {
		for _, s := range []report.Source{n.source(), n.rowsAlone()} {
			if diff := gocmp.Diff(want[i], answer(t, s, q), cmpopts.IgnoreFields(report.Answer{}, "Rows")); diff != "" {
				t.Errorf("%+v, up to row %d: %s", q, s.LastSeq, diff)
			}
		}
	}
	a := answer(t, n.source(), report.Question{
		Span: core.Span{Pool: "lab", From: reporttest.Epoch.Add(9*time.Hour + 30*time.Minute)},
	})
	if !a.From.Equal(reporttest.Epoch.Add(9*time.Hour)) ||
		!strings.Contains(fmt.Sprint(a.Notes), "counts that whole hour") {
		t.Errorf("from %s: %q", a.From, a.Notes)
	}
}

func TestFromIsExact(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("lab", "lyon", 2))
	n.workdays("lab", 4)
	for _, days := range []time.Duration{0, 3 * day} {
		from := reporttest.Epoch.Add(days + 9*time.Hour + 30*time.Minute)
		for _, s := range []report.Source{n.source(), n.rowsAlone()} {
			a := answer(t, s, report.Question{Span: core.Span{Pool: "lab", From: from}})
			// Two seats for half an hour of the 6.5 hours that are left of the day.
			if p := a.Points[0]; p.Denials != 0 || p.Peak != 2 || p.Average != 1/6.5 || !a.From.Equal(from) ||
				a.Notes != nil {
				t.Errorf("from %s: %+v, %q", a.From, p, a.Notes)
			}
		}
	}
}

func TestSiteCountsFromItsFirstPool(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("lab", "lyon", 2))
	n.Wait(3 * time.Hour)
	n.RequestSeats("lab", "ann", 2)
	n.Wait(time.Hour)
	a := answer(t, n.source(), report.Question{SplitBy: "site"})
	if p := a.Points[len(a.Points)-1]; p.Site != "lyon" || p.Average != 0.5 {
		t.Errorf("points are %+v, want the last for lyon with an average of 0.5", a.Points)
	}
}

func TestLastHourReadsNoEntries(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("lab", "lyon", 2))
	n.workdays("lab", 3)
	n.RequestSeats("lab", "ann", 1)
	n.Wait(10 * time.Minute)
	n.upkeep()
	n.remove("*.jsonl", 0)
	n.remove("seats-*", 0)
	a := answer(
		t,
		n.source(),
		report.Question{GroupBy: "all", Span: core.Span{Pool: "lab", From: n.Now.Add(-time.Hour)}},
	)
	if len(a.Points) != 1 || a.Points[0].Average != 1.0/6 || a.Notes != nil {
		t.Errorf("usage is %+v, want one point with an average of 1/6, and no note", a)
	}
}

func TestStatisticsShowAReaderItsOwnPools(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("lab", "paris", 2))
	n.workdays("lab", 2)
	n.PutPool(sited("lab", "lyon", 2))
	n.PutPool(sited("other", "paris", 3))
	n.RequestSeats("other", "cho", 3)
	n.workdays("lab", 3)
	n.PutPool(sited("other", "lyon", 3))
	n.RequestSeats("other", "cho", 3)
	n.workdays("lab", 4)
	s := n.source()
	s.MaySeePool = func(p *fsmpb.Pool, _ time.Time) bool { return p.Name == "lab" && p.Site == "lyon" }
	for _, per := range []string{"pool", "site"} {
		a := answer(t, s, report.Question{GroupBy: "all", SplitBy: per})
		if len(a.Points) != 1 || a.Points[0].Peak != 2 || a.Points[0].Denials != 7 ||
			!a.Points[0].From.Equal(reporttest.Epoch.Add(2*day)) || a.Notes != nil {
			t.Errorf("per %s: %+v", per, a)
		}
	}
	// Without audit entries, the site's sum still has only the reader's pool.
	n.loseRows()
	a := answer(t, s, report.Question{SplitBy: "site", Span: core.Span{To: reporttest.Epoch.Add(7 * day)}})
	if len(a.Points) != 6 || a.Points[4].Peak != 2 || a.Notes != nil {
		t.Errorf("usage is %+v, want 6 points with a peak of 2, and no note", a)
	}
}

// The statistics keep sums in place of leases once the rules allow it, also while a pool moves to another site.
func TestStatisticsKeepNoLeases(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("design", "lyon", 4))
	first := n.RequestSeats("design", "ann", 2)
	n.upkeep()
	n.RequestSeats("design", "bob", 1)
	n.Wait(2 * time.Hour)
	n.PutPool(sited("design", "paris", 4))
	n.Wait(time.Hour)
	// This peak lasts no time.
	n.Do(reporttest.CheckIn(n.RequestSeats("design", "eve", 1)))
	n.Do(reporttest.CheckIn(first))
	n.Wait(time.Hour)
	n.RequestSeats("design", "joe", 1)
	n.upkeep()
	if kept := n.figures.Leases(); kept != 0 {
		t.Errorf("the figures keep %d leases", kept)
	}
	if diff := gocmp.Diff(hoursOf(t, n.rowsAlone(), core.Span{}), hoursOf(t, n.source(), core.Span{})); diff != "" {
		t.Errorf("hours differ (-from entries +from statistics):\n%s", diff)
	}
}

func TestStatisticsRememberAGap(t *testing.T) {
	t.Parallel()
	n := &node{Recorder: reporttest.NewRecorder(t, 1<<30)}
	n.restart()
	n.RunHours(3, true)
	n.upkeep()
	n.RunHours(5, false)
	if _, err := n.Files.Append(n.State.View()); err != nil {
		t.Fatal(err)
	}
	if err := n.figures.Update(n.State.View(), n.Files.LastSeq(), nil, t.Context().Err); err != nil ||
		n.figures.NeededSnapshot() == 0 {
		t.Fatal("the figures went on without knowing who has seats", err)
	}
	for range 40 {
		n.upkeep()
		n.RunHours(1, true)
	}
	n.upkeep()
	q := report.Question{GroupBy: "hour"}
	want := answer(t, n.rowsAlone(), q)
	n.loseRows()
	got := answer(t, n.source(), q)
	if len(got.Notes) != 1 || !slices.Equal(got.Notes, want.Notes) || !slices.Equal(got.Points, want.Points) {
		t.Errorf("%+v\nand the rows say\n%+v", got, want)
	}
}

// A clock that was years ahead leaves no statistics behind, and pushes none out.
func TestStatisticsAcrossASetback(t *testing.T) {
	t.Parallel()
	for _, ahead := range []time.Duration{2 * day, 3650 * day} {
		n := newNode(t)
		n.RunHours(30, true)
		right := n.Now
		n.Now = right.Add(ahead)
		n.RunHours(3, true)
		n.upkeep()
		if days, _ := os.ReadDir(filepath.Join(n.Files.Dir, "figures")); len(days) > 5 {
			t.Errorf("%d days have figures", len(days))
		}
		n.Now = right
		n.Do(&fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: new(fsmpb.SetClock)}})
		n.RunHours(3, true)
		n.upkeep()
		if diff := gocmp.Diff(hoursOf(t, n.rowsAlone(), core.Span{}), hoursOf(t, n.source(), core.Span{})); diff != "" {
			t.Errorf("%s ahead: %s", ahead, diff)
		}
	}
}

// A replaced node has statistics from its first save on, or those that are copied from another node.
func TestStatisticsOfAReplacedNode(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("lab", "lyon", 2))
	n.workdays("lab", 3)
	files, _, err := audit.Open(
		auditdir.Options{Dir: t.TempDir(), Node: "paris", MaxFileBytes: 1 << 20, MaxTotalBytes: 1 << 30},
	)
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	fresh := &node{Recorder: reporttest.Recorder{Cluster: n.Cluster, Files: files}}
	fresh.restart()
	n.workdays("lab", 1)
	for range 2 {
		n.Wait(time.Hour)
		n.RequestSeats("lab", "ann", 1)
		n.upkeep()
		fresh.upkeep()
	}
	q := report.Question{Span: core.Span{Pool: "lab"}}
	a := answer(t, fresh.source(), q)
	if len(a.Points) != 1 || a.Points[0].Peak != 2 || !strings.Contains(fmt.Sprint(a.Notes), "has no data before") {
		t.Errorf("usage is %+v, want one point with a peak of 2, and a note on missing data", a)
	}
	to := filepath.Join(files.Dir, "figures")
	if err := cmp.Or(os.RemoveAll(to), os.CopyFS(to, os.DirFS(filepath.Join(n.Files.Dir, "figures")))); err != nil {
		t.Fatal(err)
	}
	fresh.restart()
	if a := answer(t, fresh.source(), q); !slices.Equal(a.Points, answer(t, n.source(), q).Points) || a.Notes != nil {
		t.Errorf("with a copy: %+v", a)
	}
}

func TestDamagedStatistics(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(sited("lab", "lyon", 2))
	n.workdays("lab", 12)
	q := report.Question{Span: core.Span{Pool: "lab"}}
	want := answer(t, n.source(), q).Points
	if err := os.Truncate(filepath.Join(n.Files.Dir, "figures", "2026-03-04.zip"), 100); err != nil {
		t.Fatal(err)
	}
	if a := answer(t, n.source(), q); !slices.Equal(a.Points, want) || a.Notes != nil {
		t.Errorf("with rows: %+v", a)
	}
	n.loseRows()
	a := answer(t, n.source(), q)
	if !slices.Equal(a.Points, slices.Delete(want, 2, 3)) ||
		!strings.Contains(fmt.Sprint(a.Notes), "2026-03-04 can't be read") {
		t.Errorf("without rows: %+v", a)
	}
}

func TestStatisticsAreBounded(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.RunHours(2, true)
	n.upkeep()
	dir := filepath.Join(n.Files.Dir, "figures")
	for i := 1; i < report.MaxDays; i++ {
		if err := os.WriteFile(filepath.Join(dir, reporttest.Epoch.AddDate(0, 0, -i).Format(time.DateOnly)+".zip"), nil,
			0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, oldest := range []int{1 - report.MaxDays, 2 - report.MaxDays} {
		n.RunHours(10, true)
		n.upkeep()
		days, _ := os.ReadDir(dir)
		if len(days) != report.MaxDays ||
			!strings.HasPrefix(days[0].Name(), reporttest.Epoch.AddDate(0, 0, oldest).Format(time.DateOnly)) {
			t.Errorf("%d days from %s", len(days), days[0].Name())
		}
	}
}

// A trail gives the same reports after its heartbeats and repeated refusals are folded.
func TestCompactionChangesNoReport(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPool(reporttest.PoolDefinition("design", 1))
	lease := n.Do(reporttest.Checkout(&fsmpb.Checkout{
		Pool:    "design",
		Product: "cad",
		User:    "ann",
		Ttl:     300,
	})).GetLease().Lease.Id
	if err := n.Files.Rotate(); err != nil {
		t.Fatal(err)
	}
	n.Files.MaxFileBytes = 1 << 20
	for minute := range 200 {
		n.Do(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: reporttest.Handle}}})
		if minute < 50 {
			n.Request("bob", "cad")
		}
		n.Wait(time.Minute)
	}
	if err := n.Files.Rotate(); err != nil {
		t.Fatal(err)
	}
	n.Request("bob", "cad")
	questions := []report.Question{{GroupBy: "hour"}, {Kind: "denials"}, {
		Kind:        "what-if",
		SeatChanges: []int64{1},
		Span:        core.Span{Pool: "design"},
	}}
	var want []*report.Answer
	for _, q := range questions {
		want = append(want, answer(t, n.rowsAlone(), q))
	}
	o := n.Files.Options
	o.SignPack = func(uint64, uint64, auditfile.Hash, auditfile.Hash) (string, error) { return "unsigned", nil }
	if err := (&audit.Packer{Options: o}).Pack(n.Now.Add(day).UnixMilli(), t.Context().Err); err != nil {
		t.Fatal(err)
	}
	for i, q := range questions {
		got := answer(t, n.rowsAlone(), q)
		if got.Rows > 30 {
			t.Fatalf("%d rows are left", got.Rows)
		}
		diff := gocmp.Diff(want[i], got, cmpopts.IgnoreFields(report.Answer{}, "Rows"),
			cmpopts.IgnoreUnexported(replay.DenialCount{}, replay.Scenario{}))
		if diff != "" {
			t.Errorf("compaction changed the answer to %+v (-want +got):\n%s", q, diff)
		}
	}
	if c := want[1].Denials[0]; c.Attempts != 51 || c.TrueDenials != 1 {
		t.Errorf("denials are %+v, want 51 with 1 true denial", c)
	}
	a := answer(t, n.rowsAlone(), report.Question{
		Kind: "holders",
		Span: core.Span{To: reporttest.Epoch.Add(3 * time.Hour)},
	})
	if len(a.Holders) != 1 || !strings.Contains(fmt.Sprint(a.Notes), "renewed later") {
		t.Errorf("holders are %+v, want one, and a note on compacted renewals", a)
	}
	live := n.rowsAlone()
	live.State = n.State.View()
	a = answer(t, live, report.Question{Kind: "holders"})
	if !a.Holders[0].LastRenewal.Equal(n.Now.Add(-time.Minute)) || a.Notes != nil {
		t.Errorf("holders are %+v, want a renewal a minute ago, and no note", a)
	}
}

// Seats that were taken or offered under the first rules are freed by audit entries of the newest.
func TestLedgerAcrossAnUpgrade(t *testing.T) {
	t.Parallel()
	var used int64
	c, _ := reporttest.NewOfficeWith(t, 0, 1, func(e *events.Event) { used += e.Seats })
	lease := c.Request("ann", "cad")
	c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "bob", Queue: true}))
	for _, body := range []*fsmpb.Body{
		{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}},
		{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Newest}}},
		{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: 1, Holder: reporttest.Handle}}},
		{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease + 1}}},
	} {
		if o := c.Do(body); o.Refusal != nil || used != int64(c.SeatsInUse("design", "")) {
			t.Fatalf("%v: %v; %d seats are in use by the rows", body, o, used)
		}
	}
}

// BenchmarkYear reports on a year of 220 busy pools, by day.
func BenchmarkYear(b *testing.B) {
	dir := b.TempDir()
	from := reporttest.Epoch.Truncate(day)
	if err := report.WriteBusyYear(dir, from, 220); err != nil {
		b.Fatal(err)
	}
	s := report.Source{Path: dir, LastSeq: 1, Now: from.Add(365 * day), OnProgress: func(int) error { return nil }}
	for b.Loop() {
		if a := answer(b, s, report.Question{}); len(a.Points) != 220*365 {
			b.Fatal(len(a.Points))
		}
	}
}
