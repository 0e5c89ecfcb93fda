package report_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
)

// A line has the statistics of its own size, whatever size the pool had at the time.
func TestWhatIfAcrossAResize(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 1)
	r.RunWorkdays(2, 3, 0)
	r.AddSite("lyon", 3)
	r.RunWorkdays(1, 3, 0)
	fewerSeats := report.Question{Kind: "what-if", SeatChanges: []int64{-2, -1}, Span: core.Span{Pool: "lyon"}}
	for i, x := range r.Answer(fewerSeats,
		r.Files.LastSeq()).Scenarios {
		if x.Size != uint64(i+1) || x.Unserved != 3*(3-x.Size) {
			t.Errorf("the scenario is %+v, want size %d with %d unserved requests", x, i+1, 3*(2-i))
		}
	}
}

// Stored day records, today's in memory and a damaged one all tell what the audit entries do.
func TestDayRecordsTellWhatEntriesDo(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		r := reporttest.NewCompany(t)
		r.T = rt
		r.PutPool(reporttest.PoolDefinition("design", 4))
		r.PutPool(reporttest.PoolDefinition("lab", 2))
		figures := report.NewHourlyStats(r.Files.Dir)
		for range 3 {
			for range rapid.IntRange(1, 20).Draw(rt, "commands") {
				r.Do(reporttest.RandomCommand(rt, r.Cluster))
				r.Wait(rapid.SampledFrom([]time.Duration{time.Second, time.Minute, 5 * time.Hour}).Draw(rt, "wait"))
			}
			r.Do(reporttest.Activate("design", true))
			s := r.Source()
			s.Stats = figures
			if report.UpdateDayRecords(s) != nil {
				rt.Fatal("no sheets")
			}
			if files, _ := filepath.Glob(filepath.Join(s.Path, "seat-hours", "*")); len(files) > 0 &&
				rapid.Bool().Draw(rt, "damage") {
				if info, err := os.Stat(files[0]); err != nil || os.Truncate(files[0], info.Size()-9) != nil {
					rt.Fatal(err)
				}
			}
			for _, q := range []report.Question{
				{Kind: "denials", GroupBy: "user"}, {Kind: "seat-hours", GroupBy: "user"}, {
					Kind: "what-if", SeatChanges: []int64{1}, Span: core.Span{Pool: "design"},
				},
			} {
				got, err := s.Answer(q)
				diff := cmp.Diff(r.Answer(q, 0), got, cmpopts.IgnoreFields(report.Answer{}, "Rows"),
					cmpopts.IgnoreUnexported(replay.DenialCount{}, replay.Scenario{}), cmpopts.EquateApprox(0, 1e-9))
				if diff != "" || err != nil {
					rt.Fatalf("report %s: error %v, difference (-want +got):\n%s", q.Kind, err, diff)
				}
			}
		}
	})
}

// Four seats at 876 a year cost 4 in ten hours. Those who used them share that.
func TestCostCentresShareTheCost(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 4)
	for i, centre := range []string{"r&d", "R&D", "Sales"} {
		r.Do(reporttest.Checkout(&fsmpb.Checkout{
			Pool:       "lyon",
			Product:    "cad",
			User:       fmt.Sprint("user", i),
			CostCentre: centre,
		}))
	}
	r.Wait(10 * time.Hour)
	s := r.Source()
	s.State = r.State.View()
	s.Prices = map[string]base.Terms{"cad": base.Always(87600, "")}
	got, a := charged(t, s, "cost-centre", core.Span{})
	if got != "R&D=20 Sales=10" || a.Charges[0].Amount != 2.67 || a.Charges[1].Amount != 1.33 || a.Currency != "EUR" {
		t.Errorf("charges are %+v, want 20 hours and 2.67 EUR for R&D, and 10 hours and 1.33 EUR for Sales", a)
	}
}

// R4
func TestForgottenPeopleLeaveTheDenials(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 1)
	r.RunWorkdays(4, 2, 0)
	if err := report.UpdateDayRecords(r.Source()); err != nil {
		t.Fatal(err)
	}
	if err := report.EraseDayRecords(r.Files.Dir, trail.EraserOf([]string{"user1"}, nil), 0,
		t.Context().Err); err != nil {
		t.Fatal(err)
	}
	a := r.Answer(report.Question{
		Kind:    "denials",
		GroupBy: "user",
		Span:    core.Span{From: reporttest.Epoch.Add(16 * time.Hour), To: reporttest.Epoch.Add(64 * time.Hour)},
	}, r.Files.LastSeq())
	if len(a.Denials) != 1 || !strings.HasPrefix(a.Denials[0].Group, "forgotten-") || a.Denials[0].TrueDenials != 2 {
		t.Errorf("denials are %+v, want 2 true denials of one forgotten user", a.Denials)
	}
}
