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
	"github.com/licet/licet/internal/report"
)

const (
	day       = 24 * time.Hour
	allLevels = report.PerPool | report.PerPoolProduct | report.PerProduct | report.PerSite
)

// node is a recorded cluster that keeps statistics.
type node struct {
	recorder
	figures *report.HourlyStats
}

func newNode(t *testing.T) *node {
	t.Helper()
	n := &node{recorder: newRecorder(t, 1<<30)}
	n.keepAllEntries()
	n.restart()
	return n
}

func (n *node) restart() { n.figures = report.NewHourlyStats(n.files.Dir) }

func (n *node) upkeep() {
	n.t.Helper()
	n.flush()
	if err := n.figures.Update(n.state.View(), n.files.Last(), n.state.View().ClockSetbacks(), context.Background().Err); err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) source() report.Source {
	return report.Source{
		Path: n.files.Dir, Last: n.files.Last(), Now: n.now, Setbacks: n.state.View().ClockSetbacks(), Figures: n.figures,
		Yield: func(int) error { return nil },
	}
}

// rowsAlone reads every audit entry, and neither saves nor statistics.
func (n *node) rowsAlone() report.Source {
	s := n.source()
	s.Last, s.Figures = 0, nil
	return s
}

func answer(t tb, s report.Source, q report.Question) *report.Answer {
	t.Helper()
	q.Kind = cmp.Or(q.Kind, "usage")
	a, err := s.Answer(q)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func (n *node) remove(pattern string, keep int) {
	list, _ := filepath.Glob(filepath.Join(n.files.Dir, pattern))
	for _, path := range list[:len(list)-keep] {
		if err := os.Remove(path); err != nil {
			n.t.Fatal(err)
		}
	}
}

// loseRows leaves only the newest file of audit entries and the newest save.
func (n *node) loseRows() {
	n.remove("*.jsonl", 1)
	n.remove("seats-*", 1)
}

func sited(pool, site string, size uint64) *fsmpb.Pool {
	p := definition(pool, size)
	p.Site, p.TtlDefault = site, 24*3600
	return p
}

// requestSeats checks out seats of cad in a pool. It returns the lease's ID, or 0 after a denial.
func (c *cluster) requestSeats(pool, user string, count uint64) uint64 {
	c.t.Helper()
	return c.do(checkout(&fsmpb.Checkout{Pool: pool, Product: "cad", User: user, Count: count})).GetLease().GetLease().GetId()
}

// workdays has ann keep two seats from 8 to 18 each day, and bob refused at 8.
func (n *node) workdays(pool string, days int) {
	for range days {
		lease := n.requestSeats(pool, "ann", 2)
		n.requestSeats(pool, "bob", 1)
		n.wait(10 * time.Hour)
		n.do(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}})
		n.wait(14 * time.Hour)
		n.upkeep()
	}
}

// Whatever mixture of files, memory and audit entries a node uses, and whenever it restarts, it reports what
// all audit entries say.
func TestStatisticsAreThoseOfTheEntries(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		n := newNode(t)
		n.t = rt
		n.putPool(sited("design", "lyon", 4))
		n.putPool(sited("lab", "lyon", 2))
		for range rapid.IntRange(10, 50).Draw(rt, "commands") {
			n.do(randomCommand(rt, n.cluster))
			n.wait(rapid.SampledFrom([]time.Duration{0, time.Second, 7 * time.Minute, time.Hour, 11 * time.Hour}).Draw(rt, "wait"))
			switch rapid.IntRange(0, 30).Draw(rt, "upkeep") {
			case 0, 1:
				n.upkeep()
			case 2:
				n.restart()
			case 3:
				n.do(deletePool("lab"))
			}
		}
		n.upkeep()
		minutes := rapid.IntRange(0, int(n.now.Sub(epoch).Minutes()))
		for range 3 {
			span := report.Span{
				Pool:    rapid.SampledFrom([]string{"", "lab"}).Draw(rt, "pool"),
				Product: rapid.SampledFrom([]string{"", "cad"}).Draw(rt, "product"),
				From:    epoch.Add(time.Duration(minutes.Draw(rt, "from")) * time.Minute),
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

func hoursOf(t tb, s report.Source, span report.Span) (lines []string) {
	t.Helper()
	list, err := s.Hours(span, allLevels)
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range list {
		lines = append(lines, fmt.Sprintf("%+v", h))
	}
	slices.Sort(lines)
	return lines
}

func TestStatisticsOfAnHour(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.putPool(sited("design", "lyon", 3))
	n.putPool(sited("lab", "paris", 2))
	first := n.requestSeats("design", "ann", 3)
	n.requestSeats("design", "bob", 1)
	n.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "nothing", User: "bob"}))
	n.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "cho", Queue: true}))
	n.wait(6 * time.Minute)
	n.do(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: 1, Holder: handle}}})
	n.wait(14 * time.Minute)
	n.do(checkIn(first))
	n.wait(10 * time.Minute)
	n.requestSeats("lab", "dan", 2)
	n.wait(3 * day)
	for range 30 {
		n.requestSeats("nowhere", "eve", 1)
	}
	n.upkeep()
	n.loseRows()
	n.restart()

	list, err := n.source().Hours(report.Span{From: epoch, To: epoch.Add(time.Hour)}, allLevels)
	got := map[string]string{}
	for _, h := range list {
		if h.Peak > 0 {
			got[fmt.Sprint(h.Pool, "/", h.Product, "/", h.Site)] = fmt.Sprint(h.Peak, h.Size, h.SeatHours(), h.Denials,
				h.Scarce, h.Queued, h.WaitMs)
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
	n.putPool(sited("lab", "lyon", 2))
	n.workdays("lab", 23)
	n.requestSeats("nowhere", "ann", 1)
	n.upkeep()
	n.wait(time.Minute)
	questions := []report.Question{{}, {By: "hour", Per: "site"}, {By: "all", Per: "product"}, {Kind: "forecast"}}
	var want []*report.Answer
	for _, q := range questions {
		want = append(want, answer(t, n.rowsAlone(), q))
	}
	n.loseRows()
	n.restart()
	for i, q := range questions {
		for _, s := range []report.Source{n.source(), n.rowsAlone()} {
			if diff := gocmp.Diff(want[i], answer(t, s, q), cmpopts.IgnoreFields(report.Answer{}, "Rows")); diff != "" {
				t.Errorf("%+v, up to row %d: %s", q, s.Last, diff)
			}
		}
	}
	a := answer(t, n.source(), report.Question{Span: report.Span{Pool: "lab", From: epoch.Add(9*time.Hour + 30*time.Minute)}})
	if !a.From.Equal(epoch.Add(9*time.Hour)) || !strings.Contains(fmt.Sprint(a.Notes), "counts that whole hour") {
		t.Errorf("from %s: %q", a.From, a.Notes)
	}
}

func TestFromIsExact(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.putPool(sited("lab", "lyon", 2))
	n.workdays("lab", 4)
	for _, days := range []time.Duration{0, 3 * day} {
		from := epoch.Add(days + 9*time.Hour + 30*time.Minute)
		for _, s := range []report.Source{n.source(), n.rowsAlone()} {
			a := answer(t, s, report.Question{Span: report.Span{Pool: "lab", From: from}})
			// Two seats for half an hour of the 6.5 hours that are left of the day.
			if p := a.Points[0]; p.Denials != 0 || p.Peak != 2 || p.Average != 1/6.5 || !a.From.Equal(from) || a.Notes != nil {
				t.Errorf("from %s: %+v, %q", a.From, p, a.Notes)
			}
		}
	}
}

func TestSiteCountsFromItsFirstPool(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.putPool(sited("lab", "lyon", 2))
	n.wait(3 * time.Hour)
	n.requestSeats("lab", "ann", 2)
	n.wait(time.Hour)
	a := answer(t, n.source(), report.Question{Per: "site"})
	if p := a.Points[len(a.Points)-1]; p.Site != "lyon" || p.Average != 0.5 {
		t.Errorf("points are %+v, want the last for lyon with an average of 0.5", a.Points)
	}
}

func TestLastHourReadsNoEntries(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.putPool(sited("lab", "lyon", 2))
	n.workdays("lab", 3)
	n.requestSeats("lab", "ann", 1)
	n.wait(10 * time.Minute)
	n.upkeep()
	n.remove("*.jsonl", 0)
	n.remove("seats-*", 0)
	a := answer(t, n.source(), report.Question{By: "all", Span: report.Span{Pool: "lab", From: n.now.Add(-time.Hour)}})
	if len(a.Points) != 1 || a.Points[0].Average != 1.0/6 || a.Notes != nil {
		t.Errorf("usage is %+v, want one point with an average of 1/6, and no note", a)
	}
}

func TestStatisticsShowAReaderItsOwnPools(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.putPool(sited("lab", "paris", 2))
	n.workdays("lab", 2)
	n.putPool(sited("lab", "lyon", 2))
	n.putPool(sited("other", "paris", 3))
	n.requestSeats("other", "cho", 3)
	n.workdays("lab", 3)
	n.putPool(sited("other", "lyon", 3))
	n.requestSeats("other", "cho", 3)
	n.workdays("lab", 4)
	s := n.source()
	s.Covers = func(p *fsmpb.Pool, _ time.Time) bool { return p.Name == "lab" && p.Site == "lyon" }
	for _, per := range []string{"pool", "site"} {
		a := answer(t, s, report.Question{By: "all", Per: per})
		if len(a.Points) != 1 || a.Points[0].Peak != 2 || a.Points[0].Denials != 7 ||
			!a.Points[0].From.Equal(epoch.Add(2*day)) || a.Notes != nil {
			t.Errorf("per %s: %+v", per, a)
		}
	}
	// Without audit entries, the site's sum is there for the days on which it had no other pool.
	n.loseRows()
	a := answer(t, s, report.Question{Per: "site", Span: report.Span{To: epoch.Add(7 * day)}})
	if len(a.Points) != 3 || a.Points[2].Peak != 2 || !strings.Contains(fmt.Sprint(a.Notes), "may not see") {
		t.Errorf("usage is %+v, want 3 points, the last with a peak of 2, and a note on hidden pools", a)
	}
}

// The statistics keep sums in place of leases once the rules allow it, also while a pool moves to another site.
func TestStatisticsKeepNoLeases(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.putPool(sited("design", "lyon", 4))
	first := n.requestSeats("design", "ann", 2)
	n.upkeep()
	n.requestSeats("design", "bob", 1)
	n.wait(2 * time.Hour)
	n.putPool(sited("design", "paris", 4))
	n.wait(time.Hour)
	// This peak lasts no time.
	n.do(checkIn(n.requestSeats("design", "eve", 1)))
	n.do(checkIn(first))
	n.wait(time.Hour)
	n.requestSeats("design", "joe", 1)
	n.upkeep()
	if kept := n.figures.Leases(); kept != 0 {
		t.Errorf("the figures keep %d leases", kept)
	}
	if diff := gocmp.Diff(hoursOf(t, n.rowsAlone(), report.Span{}), hoursOf(t, n.source(), report.Span{})); diff != "" {
		t.Errorf("hours differ (-from entries +from statistics):\n%s", diff)
	}
}

func TestStatisticsRememberAGap(t *testing.T) {
	t.Parallel()
	n := &node{recorder: newRecorder(t, 1<<30)}
	n.restart()
	n.runHours(3, true)
	n.upkeep()
	n.runHours(5, false)
	if _, err := n.files.Append(n.state.View()); err != nil {
		t.Fatal(err)
	}
	if err := n.figures.Update(n.state.View(), n.files.Last(), nil, t.Context().Err); err != nil || n.figures.NeedsSave() == 0 {
		t.Fatal("the figures went on without knowing who has seats", err)
	}
	for range 40 {
		n.upkeep()
		n.runHours(1, true)
	}
	n.upkeep()
	q := report.Question{By: "hour"}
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
		n.runHours(30, true)
		right := n.now
		n.now = right.Add(ahead)
		n.runHours(3, true)
		n.upkeep()
		if days, _ := os.ReadDir(filepath.Join(n.files.Dir, "figures")); len(days) > 5 {
			t.Errorf("%d days have figures", len(days))
		}
		n.now = right
		n.do(&fsmpb.Body{Kind: &fsmpb.Body_SetClock{SetClock: new(fsmpb.SetClock)}})
		n.runHours(3, true)
		n.upkeep()
		if diff := gocmp.Diff(hoursOf(t, n.rowsAlone(), report.Span{}), hoursOf(t, n.source(), report.Span{})); diff != "" {
			t.Errorf("%s ahead: %s", ahead, diff)
		}
	}
}

// A replaced node has statistics from its first save on, or those that are copied from another node.
func TestStatisticsOfAReplacedNode(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.putPool(sited("lab", "lyon", 2))
	n.workdays("lab", 3)
	files, _, err := audit.Open(audit.Options{Dir: t.TempDir(), Node: "paris", FileBytes: 1 << 20, TotalBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	fresh := &node{recorder: recorder{n.cluster, files}}
	fresh.restart()
	n.workdays("lab", 1)
	for range 2 {
		n.wait(time.Hour)
		n.requestSeats("lab", "ann", 1)
		n.upkeep()
		fresh.upkeep()
	}
	q := report.Question{Span: report.Span{Pool: "lab"}}
	a := answer(t, fresh.source(), q)
	if len(a.Points) != 1 || a.Points[0].Peak != 2 || !strings.Contains(fmt.Sprint(a.Notes), "has no data before") {
		t.Errorf("usage is %+v, want one point with a peak of 2, and a note on missing data", a)
	}
	to := filepath.Join(files.Dir, "figures")
	if err := cmp.Or(os.RemoveAll(to), os.CopyFS(to, os.DirFS(filepath.Join(n.files.Dir, "figures")))); err != nil {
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
	n.putPool(sited("lab", "lyon", 2))
	n.workdays("lab", 12)
	q := report.Question{Span: report.Span{Pool: "lab"}}
	want := answer(t, n.source(), q).Points
	if err := os.Truncate(filepath.Join(n.files.Dir, "figures", "2026-03-04.zip"), 100); err != nil {
		t.Fatal(err)
	}
	if a := answer(t, n.source(), q); !slices.Equal(a.Points, want) || a.Notes != nil {
		t.Errorf("with rows: %+v", a)
	}
	n.loseRows()
	a := answer(t, n.source(), q)
	if !slices.Equal(a.Points, slices.Delete(want, 2, 3)) || !strings.Contains(fmt.Sprint(a.Notes), "2026-03-04 can't be read") {
		t.Errorf("without rows: %+v", a)
	}
}

func TestStatisticsAreBounded(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.runHours(2, true)
	n.upkeep()
	dir := filepath.Join(n.files.Dir, "figures")
	for i := 1; i < report.MaxDays; i++ {
		if err := os.WriteFile(filepath.Join(dir, epoch.AddDate(0, 0, -i).Format(time.DateOnly)+".zip"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, oldest := range []int{1 - report.MaxDays, 2 - report.MaxDays} {
		n.runHours(10, true)
		n.upkeep()
		days, _ := os.ReadDir(dir)
		if len(days) != report.MaxDays || !strings.HasPrefix(days[0].Name(), epoch.AddDate(0, 0, oldest).Format(time.DateOnly)) {
			t.Errorf("%d days from %s", len(days), days[0].Name())
		}
	}
}

// A trail gives the same reports after its heartbeats and repeated refusals are folded.
func TestCompactionChangesNoReport(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.putPool(definition("design", 1))
	lease := n.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "ann", Ttl: 300})).GetLease().Lease.Id
	if err := n.files.Rotate(); err != nil {
		t.Fatal(err)
	}
	n.files.FileBytes = 1 << 20
	for minute := range 200 {
		n.do(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: handle}}})
		if minute < 50 {
			n.request("bob", "cad")
		}
		n.wait(time.Minute)
	}
	if err := n.files.Rotate(); err != nil {
		t.Fatal(err)
	}
	n.request("bob", "cad")
	questions := []report.Question{{By: "hour"}, {Kind: "denials"}, {Kind: "what-if", More: []int64{1}, Span: report.Span{Pool: "design"}}}
	var want []*report.Answer
	for _, q := range questions {
		want = append(want, answer(t, n.rowsAlone(), q))
	}
	o := n.files.Options
	o.Seal = func(uint64, uint64, audit.Hash, audit.Hash) (string, error) { return "unsigned", nil }
	if err := (&audit.Packer{Options: o}).Pack(n.now.Add(day).UnixMilli(), t.Context().Err); err != nil {
		t.Fatal(err)
	}
	for i, q := range questions {
		got := answer(t, n.rowsAlone(), q)
		if got.Rows > 30 {
			t.Fatalf("%d rows are left", got.Rows)
		}
		diff := gocmp.Diff(want[i], got, cmpopts.IgnoreFields(report.Answer{}, "Rows"),
			cmpopts.IgnoreUnexported(report.DenialCount{}, report.Scenario{}))
		if diff != "" {
			t.Errorf("compaction changed the answer to %+v (-want +got):\n%s", q, diff)
		}
	}
	if c := want[1].Denials[0]; c.Requests != 51 || c.True != 1 {
		t.Errorf("denials are %+v, want 51 with 1 true denial", c)
	}
	a := answer(t, n.rowsAlone(), report.Question{Kind: "holders", Span: report.Span{To: epoch.Add(3 * time.Hour)}})
	if len(a.Holders) != 1 || !strings.Contains(fmt.Sprint(a.Notes), "renewed later") {
		t.Errorf("holders are %+v, want one, and a note on compacted renewals", a)
	}
	live := n.rowsAlone()
	live.State = n.state.View()
	a = answer(t, live, report.Question{Kind: "holders"})
	if !a.Holders[0].Sign.Equal(n.now.Add(-time.Minute)) || a.Notes != nil {
		t.Errorf("holders are %+v, want a renewal a minute ago, and no note", a)
	}
}

// Seats that were taken or offered under the first rules are freed by audit entries of the newest.
func TestLedgerAcrossAnUpgrade(t *testing.T) {
	t.Parallel()
	var used int64
	c, _ := newOfficeWith(t, 0, 1, func(e *report.Event) { used += e.Seats })
	lease := c.request("ann", "cad")
	c.do(checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "bob", Queue: true}))
	for _, body := range []*fsmpb.Body{
		{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}},
		{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Newest}}},
		{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: 1, Holder: handle}}},
		{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease + 1}}},
	} {
		if o := c.do(body); o.Refusal != nil || used != int64(c.seatsInUse("design", "")) {
			t.Fatalf("%v: %v; %d seats are in use by the rows", body, o, used)
		}
	}
}

// BenchmarkYear reports on a year of 220 busy pools, by day.
func BenchmarkYear(b *testing.B) {
	dir := b.TempDir()
	from := epoch.Truncate(day)
	if err := report.WriteBusyYear(dir, from, 220); err != nil {
		b.Fatal(err)
	}
	s := report.Source{Path: dir, Last: 1, Now: from.Add(365 * day), Yield: func(int) error { return nil }}
	for b.Loop() {
		if a := answer(b, s, report.Question{}); len(a.Points) != 220*365 {
			b.Fatal(len(a.Points))
		}
	}
}
