package report_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

// payers has Ann hold two seats for 100 hours. Bob holds one for the first 10, and Cho one for the
// last 90. The day records of the whole days are stored.
func payers(t *testing.T) reporttest.Recorder {
	t.Helper()
	r := reporttest.NewCompany(t)
	r.PutLyon(&fsmpb.Pool{Site: "lyon", Size: 4, TrustCallerGroups: new(true)})
	r.AddSite("paris", 4)
	r.Do(reporttest.Checkout(&fsmpb.Checkout{
		Pool: "lyon", Product: "cad", User: "ann@acme.example", Count: 2, Groups: []string{"wings", "tails"},
		CostCentre: "4711",
	}))
	bob := r.Do(reporttest.Checkout(&fsmpb.Checkout{
		Pool: "lyon", Product: "cad", User: "bob@acme.example", Groups: []string{"wings"}, CostCentre: "4711",
	}))
	r.Wait(10 * time.Hour)
	r.Do(reporttest.CheckIn(bob.GetLease().Lease.Id))
	r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "paris", Product: "cad", User: "cho@acme.example"}))
	for range 9 {
		r.Wait(10 * time.Hour)
		r.Do(reporttest.Activate("lyon", true))
		r.Flush()
	}
	if err := report.UpdateDayRecords(r.Source()); err != nil {
		t.Fatal(err)
	}
	return r
}

func charged(t *testing.T, s report.Source, by string, span core.Span) (string, *report.Answer) {
	t.Helper()
	a, err := s.Answer(report.Question{Kind: "seat-hours", GroupBy: by, Span: span})
	if err != nil {
		t.Fatal(err)
	}
	var rows []string
	for _, x := range a.Charges {
		rows = append(rows, fmt.Sprintf("%s=%g", strings.TrimSuffix(x.Payer, "@acme.example"), x.SeatHours))
	}
	return strings.Join(rows, " "), a
}

func TestSeatHours(t *testing.T) {
	t.Parallel()
	r := payers(t)
	rows := r.Source()
	rows.LastSeq = 0
	for _, tt := range []struct {
		by   string
		span core.Span
		want string
	}{
		{"site", core.Span{}, "lyon=210 paris=90"},
		{"user", core.Span{}, "ann=200 bob=10 cho=90"},
		{"group", core.Span{}, "=90 tails=100 wings=110"},
		{"cost-centre", core.Span{}, "=90 4711=210"},
		{"user", core.Span{Pool: "paris"}, "cho=90"},
		{"user", core.Span{Product: "sim"}, ""},
		{"user", core.Span{
			From: reporttest.Epoch.Add(570 * time.Minute),
			To:   reporttest.Epoch.Add(70 * time.Hour),
		}, "ann=121 bob=0.5 cho=60"},
		{"user", core.Span{
			From: reporttest.Epoch.Add(16 * time.Hour),
			To:   reporttest.Epoch.Add(64 * time.Hour),
		}, "ann=96 cho=48"},
	} {
		for name, s := range map[string]report.Source{"sheets": r.Source(), "rows": rows} {
			if got, a := charged(t, s, tt.by, tt.span); got != tt.want || (a.Notes != nil) != (got == "") {
				t.Errorf("by %s, %+v, from %s: %s, want %s; %q", tt.by, tt.span, name, got, tt.want, a.Notes)
			}
		}
	}
	if _, a := charged(t, r.Source(), "cost-centre", core.Span{}); a.Charges[1].Percent != 70 || !a.Until.Equal(r.Now) {
		t.Errorf("charges by cost centre are %+v, want 70 percent for the second, up to now", a)
	}
}

func TestDayRecordsSpareTheEntriesOfWholeDays(t *testing.T) {
	t.Parallel()
	r, days := payers(t), core.Span{
		From: reporttest.Epoch.Add(16 * time.Hour),
		To:   reporttest.Epoch.Add(88 * time.Hour),
	}
	if got, a := charged(t, r.Source(), "user", days); got != "ann=144 cho=72" || a.Rows != 0 ||
		!a.Until.Equal(days.To) {
		t.Errorf("charges are %s in %+v, want ann=144 cho=72 up to the span's end, without reading entries", got, a)
	}
	if err := os.Truncate(filepath.Join(r.Files.Dir, "seat-hours", "2026-03-04.0.day"), 100); err != nil {
		t.Fatal(err)
	}
	if got, a := charged(t, r.Source(), "user", days); got != "ann=144 cho=72" || a.Rows == 0 {
		t.Errorf("with a damaged sheet: %s; %+v", got, a)
	}
}

// R5
func TestSeatHoursKeepToTheReadersRights(t *testing.T) {
	t.Parallel()
	r := payers(t)
	s := r.Source()
	s.MaySeePool = func(p *fsmpb.Pool, _ time.Time) bool { return p.Name == "paris" }
	s.DisplayName = func(what, name string, at time.Time) string {
		if at.Before(reporttest.Epoch.Add(64 * time.Hour)) {
			return fmt.Sprint(what, "-", len(name))
		}
		return name
	}
	got, a := charged(t, s, "user", core.Span{})
	if got != "cho=36 person-16=54" || !strings.Contains(fmt.Sprint(a.Notes), "ask for names") {
		t.Errorf("charges are %s with the notes %q, want cho=36 person-16=54 and a hint to ask for names", got, a.Notes)
	}
}

// R5
func TestAGroupNamedAfterItsUserIsHidden(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.PutLyon(&fsmpb.Pool{Size: 4, TrustCallerGroups: new(true)})
	r.Do(reporttest.Checkout(&fsmpb.Checkout{
		Pool: "lyon", Product: "cad", User: "ann@acme.example", Groups: []string{"ann", "wings"},
		CostCentre: "Ann@acme.example",
	}))
	r.Wait(2 * time.Hour)
	s := r.Source()
	s.DisplayName = func(what, _ string, _ time.Time) string { return what }
	for by, want := range map[string]string{"group": "person=1 wings=1", "cost-centre": "person=2"} {
		if got, _ := charged(t, s, by, core.Span{}); got != want {
			t.Errorf("by %s: %s", by, got)
		}
	}
}

// R3, R4
func TestDayRecordsAreErased(t *testing.T) {
	t.Parallel()
	r, days := payers(t), core.Span{
		From: reporttest.Epoch.Add(40 * time.Hour),
		To:   reporttest.Epoch.Add(88 * time.Hour),
	}
	err := report.EraseDayRecords(r.Files.Dir, trail.EraserOf([]string{"ann@acme.example"}, nil),
		reporttest.Epoch.Add(17*time.Hour).UnixMilli(), t.Context().Err)
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := charged(t, r.Source(), "user", days); strings.Contains(got, "ann") ||
		!strings.Contains(got, ".invalid=96") {
		t.Errorf("charges after the erasure are %s, want the 96 hours of ann under another name", got)
	}
	if left, _ := filepath.Glob(filepath.Join(r.Files.Dir, "seat-hours", "*")); len(left) != 2 {
		t.Errorf("the day records after the erasure are %q, want 2", left)
	}
}

// A node that stops does not wait for the day records of all the days between two audit entries.
func TestKeepingDayRecordsStopsBetweenDays(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 4)
	r.Wait(30 * 24 * time.Hour)
	r.Do(reporttest.Activate("lyon", true))
	stored := func() int {
		files, _ := filepath.Glob(filepath.Join(r.Files.Dir, "seat-hours", "*"))
		return len(files)
	}
	s, stop := r.Source(), errors.New("the node stops")
	s.OnProgress = func(int) error {
		if stored() > 0 {
			return stop
		}
		return nil
	}
	if err := report.UpdateDayRecords(s); !errors.Is(err, stop) || stored() != 1 {
		t.Errorf("it stored %d sheets: %v", stored(), err)
	}
}

func TestSeatHoursLeaveOutAGap(t *testing.T) {
	t.Parallel()
	r := reporttest.NewRecorder(t, 1<<30)
	r.RunHours(30, true)
	r.RunHours(50, false)
	r.RunHours(50, true)
	want, _ := charged(t, r.Source(), "user", core.Span{})
	if err := report.UpdateDayRecords(r.Source()); err != nil {
		t.Fatal(err)
	}
	got, a := charged(t, r.Source(), "user", core.Span{})
	if got != want || !strings.Contains(fmt.Sprint(a.Notes), "leaves that period out") {
		t.Errorf("%s, want %s; %q", got, want, a.Notes)
	}
}

// However seats are taken, offered or kept, people together use what the sites use.
func TestSeatHoursAddUp(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		r := reporttest.NewCompany(t)
		r.T = rt
		r.PutPool(reporttest.PoolDefinition("design", 4))
		r.PutPool(reporttest.PoolDefinition("lab", 2))
		for range rapid.IntRange(20, 50).Draw(rt, "commands") {
			r.Do(reporttest.RandomCommand(rt, r.Cluster))
			r.Wait(rapid.SampledFrom([]time.Duration{time.Second, time.Minute, 9 * time.Hour}).Draw(rt, "wait"))
		}
		r.Do(reporttest.Activate("design", true))
		if err := report.UpdateDayRecords(r.Source()); err != nil {
			rt.Fatal(err)
		}
		sums := func(by string) map[string]float64 {
			sums := map[string]float64{}
			for _, x := range r.Answer(report.Question{Kind: "seat-hours", GroupBy: by}, r.Files.LastSeq()).Charges {
				sums[x.Product] += x.SeatHours
			}
			return sums
		}
		if diff := cmp.Diff(sums("site"), sums("user"), cmpopts.EquateApprox(0, 1e-5)); diff != "" {
			rt.Fatalf("seat hours differ (-by site +by user):\n%s", diff)
		}
	})
}

// R4: a day record can't tell whose a request was if its pool has got an owner since, so it is made anew.
func TestDayRecordsAreErasedForOneCustomer(t *testing.T) {
	t.Parallel()
	for from, sheets := range map[uint64]int{0: 3, 1000: 0} {
		r, days := payers(t), core.Span{
			From: reporttest.Epoch.Add(40 * time.Hour),
			To:   reporttest.Epoch.Add(88 * time.Hour),
		}
		hers := &fsmpb.Belongings{Customer: "rose", Pools: []*fsmpb.Tenure{{Pool: "lyon", From: from}}}
		err := report.EraseDayRecords(r.Files.Dir,
			trail.EraserWithin(hers, []string{"ann@acme.example", "cho@acme.example"}, nil), 0, t.Context().Err)
		if err != nil {
			t.Fatal(err)
		}
		left, _ := filepath.Glob(filepath.Join(r.Files.Dir, "seat-hours", "*"))
		got, _ := charged(t, r.Source(), "user", days)
		if strings.Contains(got, "ann") != (from > 0) || !strings.Contains(got, "cho=48") || len(left) != sheets {
			t.Errorf("from row %d: %s in %d sheets", from, got, len(left))
		}
	}
}

func putGroup(r reporttest.Recorder, customer, name string, users ...string) {
	change := &fsmpb.ChangeGroup{Customer: customer, Group: name, Replace: true, Add: &fsmpb.Members{Users: users}}
	if o := r.Do(&fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: change}}); o.Refusal != nil {
		r.T.Fatal(o.Refusal)
	}
}

// M3: a hosted customer is charged by their own groups, and learns nothing of the cluster's or another customer's.
func TestSeatHoursOfHostedGroups(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	putGroup(r, "", "late-payers", "ann")
	putGroup(r, "", "staff", "ann")
	putGroup(r, "Acme", "wings", "ann")
	r.AddSite("lyon", 4, &fsmpb.Reservation{Name: "staff", Seats: 1, Groups: []string{"staff"}})
	r.RequestSeats("lyon", "ann", 1)
	r.Flush()
	r.Wait(4 * time.Hour)
	s := r.Source()
	s.State = r.State.View().ForCustomer("Acme")
	fromSnapshot := core.Span{From: reporttest.Epoch.Add(2 * time.Hour)}
	if got, _ := charged(t, s, "group", fromSnapshot); got != "staff=1 wings=1" {
		t.Errorf("the charges are %s", got)
	}
}

// P7: Ann's seat counts for her own reservation, because Bob needs the one that they have in common.
func TestSeatHoursOfOverlappingReservations(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	putGroup(r, "", "staff", "ann", "bob")
	putGroup(r, "", "leads", "ann")
	r.AddSite("lyon", 4,
		&fsmpb.Reservation{Name: "staff", Seats: 1, Groups: []string{"staff"}},
		&fsmpb.Reservation{Name: "leads", Seats: 1, Groups: []string{"leads"}})
	r.RequestSeats("lyon", "ann", 1)
	r.Flush()
	r.Wait(time.Hour)
	r.RequestSeats("lyon", "bob", 1)
	r.Flush()
	r.Wait(2 * time.Hour)
	span := core.Span{From: reporttest.Epoch, To: reporttest.Epoch.Add(2 * time.Hour)}
	if got, _ := charged(t, r.Source(), "reservation", span); got != "leads=1 staff=2" {
		t.Errorf("the reservations are %s", got)
	}
}

// An audit entry lists only a thousand members, and a seat snapshot must not keep a forgotten one (R4).
func TestSeatHoursOfALargeGroup(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 4)
	users := []string{"zoe"}
	for i := range 1500 {
		users = append(users, fmt.Sprint("user-", i))
	}
	putGroup(r, "", "all", users...)
	r.RequestSeats("lyon", "zoe", 1)
	r.Flush()
	r.Wait(2 * time.Hour)
	withState := r.Source()
	withState.State = r.State.View()
	if got, _ := charged(t, withState, "group", core.Span{}); got != "all=2" {
		t.Errorf("from the entries: %s", got)
	}
	if got, _ := charged(t, r.Source(), "group", core.Span{From: reporttest.Epoch.Add(time.Hour)}); got != "all=1" {
		t.Errorf("from the snapshot: %s", got)
	}
	eraser := trail.EraserOf([]string{"zoe"}, nil)
	snapshots := audit.ListSeatSnapshots(r.Files.Dir)
	err := snapshots[len(snapshots)-1].Read(func(item *fsmpb.Outcome) error {
		eraser.EraseOutcome(item, 0)
		if strings.Contains(item.String(), "zoe") {
			return errors.New("the name stays")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// R6
func TestALoginDomainAppliesToThePast(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.PutLyon(&fsmpb.Pool{Size: 4})
	for i, user := range []string{"kim", "kim@x.org", "kim@guest.org", "bob", "kim", "kim@x.org", "kim@guest.org"} {
		host := fmt.Sprint("pc", i)
		r.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lyon", Product: "cad", User: user, Client: host}))
	}
	day := storeOneDay(t, r)
	if got, _ := charged(t, r.Source(), "user", day); got != "bob=24 kim=24 kim@guest.org=24 kim@x.org=24" {
		t.Errorf("without a domain: %s", got)
	}

	put := &fsmpb.PutSettings{Settings: &fsmpb.Settings{LoginDomain: new("x.org")}}
	r.Do(&fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: put}})
	r.Flush()
	s := r.Source()
	s.State = r.State.View()
	if got, a := charged(t, s, "user", day); got != "bob=24 kim@guest.org=24 kim@x.org=48" || a.Rows != 0 {
		t.Errorf("with a domain: %s, from %d audit entries", got, a.Rows)
	}
	for _, source := range []report.Source{s, r.Source()} {
		question := report.Question{Kind: "denials", GroupBy: "user", User: "kim"}
		denials := reporttest.MustAnswer(t, source, question).Denials
		if len(denials) != 1 || denials[0].Attempts != 2 {
			t.Errorf("kim's denials are %v, want one row with two", denials)
		}
	}
	s.DisplayName = func(_, name string, _ time.Time) string { return fmt.Sprint(len(name)) }
	if x := reporttest.MustAnswer(t, s, report.Question{Kind: "holders"}).Holders; x[0].User != x[1].User {
		t.Errorf("kim has two pseudonyms in %+v", x)
	}
}

func storeOneDay(t *testing.T, r reporttest.Recorder) core.Span {
	t.Helper()
	for range 5 {
		r.Wait(10 * time.Hour)
		r.Do(reporttest.Activate("lyon", true))
		r.Flush()
	}
	if err := report.UpdateDayRecords(r.Source()); err != nil {
		t.Fatal(err)
	}
	return core.Span{From: reporttest.Epoch.Add(16 * time.Hour), To: reporttest.Epoch.Add(40 * time.Hour)}
}

// R4
func TestDayRecordsLoseAReservationsName(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	hers := []*fsmpb.Reservation{{Name: "zoe", Seats: 1, Users: []string{"zoe"}}}
	r.PutPool(&fsmpb.Pool{Name: "lyon", Size: 2, Products: []*fsmpb.PoolProduct{{Name: "cad", Reservations: hers}}})
	day := storeOneDay(t, r)
	record := &fsmpb.ForgottenRecord{Row: 99, RuleNames: [][]byte{trail.RuleMark("zoe")}}
	eraser := trail.NewEraser(&trail.Forgotten{ForgottenRecord: record})
	if err := report.EraseDayRecords(r.Files.Dir, eraser, 0, t.Context().Err); err != nil {
		t.Fatal(err)
	}
	if got, _ := charged(t, r.Source(), "reservation", day); got != "forgotten-99-1=0" {
		t.Errorf("the reservations are %s", got)
	}
}
