package report_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

func TestReportBeginsWithASnapshot(t *testing.T) {
	r := reporttest.NewRecorder(t, 1<<30)
	r.RunHours(20, true)
	if a := r.CheckUsage(r.Now.Add(-time.Hour)); a.Rows != 6 || a.Notes != nil {
		t.Errorf("%d rows were read; %q", a.Rows, a.Notes)
	}
}

func TestReportBeginsLaterWhereHistoryIsGone(t *testing.T) {
	r := reporttest.NewRecorder(t, 16<<10)
	r.RunHours(20, true)
	a := r.CheckUsage(reporttest.Epoch)
	if a.From.Sub(reporttest.Epoch) < 10*time.Hour ||
		!strings.Contains(fmt.Sprint(a.Notes), "no data before "+a.From.Format(time.RFC3339)) {
		t.Errorf("from %s; %q", a.From, a.Notes)
	}
}

func TestReportLeavesOutAGap(t *testing.T) {
	r := reporttest.NewRecorder(t, 1<<30)
	r.RunHours(3, true)
	r.RunHours(5, false)
	r.RunHours(3, true)
	if a := r.CheckUsage(reporttest.Epoch); len(a.Points) != 5 ||
		!strings.Contains(fmt.Sprint(a.Notes), "leaves that period out") {
		t.Errorf("usage across a gap is %+v, want 5 points and a note on the gap", a)
	}
}

// Nodes save seats at different moments, and files are read without saves.
func TestSnapshotsChangeNoAnswer(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		r := reporttest.NewRecorder(t, 1<<30)
		r.T = rt
		r.KeepAllEntries()
		r.PutPool(reporttest.PoolDefinition("design", 4))
		r.PutPool(reporttest.PoolDefinition("lab", 2))
		for range rapid.IntRange(20, 90).Draw(rt, "commands") {
			if rapid.IntRange(0, 40).Draw(rt, "delete") == 0 {
				r.Do(reporttest.DeletePool("lab"))
			}
			// Long bulk commands are recorded without users.
			if body := reporttest.RandomCommand(rt, r.Cluster); body.GetBulk() == nil {
				r.Do(body)
			}
			r.Wait(rapid.SampledFrom([]time.Duration{
				time.Second,
				time.Minute,
				time.Hour,
				4 * time.Hour,
			}).Draw(rt, "wait"))
			if rapid.IntRange(0, 9).Draw(rt, "save") == 0 {
				r.Flush()
			}
		}
		r.Do(reporttest.Activate("design", true))
		r.Flush()
		from := core.Span{From: r.Now.Add(-20 * time.Hour)}
		for _, q := range []report.Question{
			{Kind: "usage", GroupBy: "hour", Span: from},
			{Kind: "usage", GroupBy: "hour", SplitBy: "product", Span: from},
			{Kind: "denials", Span: from},
			{Kind: "holders", IdleAfter: 2 * time.Hour},
			{Kind: "what-if", SeatChanges: []int64{1}, Span: core.Span{Pool: "design", From: from.From}},
		} {
			diff := cmp.Diff(r.Answer(q, 0), r.Answer(q, r.Files.LastSeq()),
				cmpopts.IgnoreUnexported(replay.DenialCount{}, replay.Scenario{}), cmpopts.EquateApprox(0, 1e-9))
			if diff != "" {
				rt.Fatalf("%+v, from the first row and from a save: %s", q, diff)
			}
		}
	})
}

func TestDeletedPoolEnds(t *testing.T) {
	r := reporttest.NewRecorder(t, 1<<30)
	r.KeepAllEntries()
	r.PutPool(reporttest.PoolDefinition("lab", 2))
	r.Wait(90 * time.Minute)
	r.Do(reporttest.DeletePool("lab"))
	r.RunHours(3, true)
	if a := r.Answer(
		report.Question{Kind: "usage", GroupBy: "hour", Span: core.Span{Pool: "lab"}},
		0,
	); len(
		a.Points,
	) != 2 ||
		a.Notes != nil {
		t.Errorf("usage of the deleted pool is %+v, want 2 points and no note", a)
	}
	a := r.Answer(report.Question{Kind: "usage", Span: core.Span{Pool: "lap"}}, 0)
	if !strings.Contains(fmt.Sprint(a.Notes), "no pool lap") {
		t.Errorf("usage of an unknown pool is %+v, want a note that there was no such pool", a)
	}
}

// The office opens at 8:00 UTC all year, and Paris changes to summer time on 29 March.
func TestWeek(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 4)
	r.AddSite("paris", 10)
	r.RunWorkdays(35, 5, 2)
	paris, err := report.Zone("Europe/Paris")
	if err != nil {
		t.Fatal(err)
	}
	week := r.Answer(report.Question{Kind: "week", Zone: paris}, r.Files.LastSeq()).Week
	want := []stats.WeekHour{
		{Weekday: "Tue", Hour: 8, Hours: 5},
		{Weekday: "Tue", Hour: 9, Hours: 5, Average: 4.8, Peak: 6, Denials: 4},
		{Weekday: "Tue", Hour: 10, Hours: 5, Average: 6, Peak: 6, Denials: 1},
	}
	if diff := cmp.Diff(want, week[24+8:24+11]); diff != "" {
		t.Errorf("Tuesday morning (-want +got):\n%s", diff)
	}
	got := r.Answer(report.Question{Kind: "week", Span: core.Span{Pool: "paris"}}, 0).Week[6*24+8]
	if got != (stats.WeekHour{Weekday: "Sun", Hour: 8, Hours: 5, Average: 2, Peak: 2}) {
		t.Errorf("the hour is %+v, want Sunday 8:00, 5 times, with an average and a peak of 2", got)
	}
	for _, name := range []string{"", "Local", "Paris", "../zone"} {
		if _, err := report.Zone(name); err == nil {
			t.Errorf("%q is taken for a zone", name)
		}
	}
}
