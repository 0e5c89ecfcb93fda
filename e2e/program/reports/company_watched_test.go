package reports

import (
	"math"
	"testing"
	"time"

	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// blurred returns the books of a feature in which each seat is held for so much longer at both ends.
func blurred(f *company.Feature, span core.Span, by time.Duration) books {
	b := books{&company.History{}, core.Span{From: span.From, To: span.To}}
	for _, s := range f.Seats {
		x := &company.Seat{Request: s.Request, From: s.From.Add(-by)}
		if !s.Until.IsZero() {
			x.Until = s.Until.Add(by)
		}
		if x.Until.IsZero() || x.Until.After(x.From) {
			b.Seats = append(b.Seats, x)
		}
	}
	return b
}

// watchWeek plays a week of a FlexNet server, and compares the reports with what that server saw.
func watchWeek(t *testing.T, direct bool) *company.Feature {
	t.Helper()
	const week = 7 * 24 * time.Hour
	// It ends on a Monday, so that the same things happen on whichever day the test runs.
	c, until := StartCluster(t, Setup{Nodes: Sites[:1]}), time.Now().UTC().Add(-time.Hour).Truncate(week)
	history := c.Fill(company.Options{
		Size: company.Small, From: until.Add(-week), Until: until, Watched: week, Direct: direct,
	})
	c.StartAll()
	for _, f := range history.Features {
		span := core.Span{Pool: pools.MonitoredPoolName(company.Server, f.Name), From: until.Add(-week), To: until}
		a := audited{books{history, span}, t, c}
		leastPeaks, leastHours := blurred(f, span, -time.Minute).use(keys["hour"])
		mostPeaks, mostHours := blurred(f, span, time.Minute).use(keys["hour"])
		points := a.ask(report.Question{Kind: "usage", GroupBy: "hour"}).Points
		for _, p := range points {
			hour := keys["hour"](company.Request{}, p.From)
			// A job that the server refuses has had licet's seats for some seconds.
			for _, x := range f.RefusedJobs {
				if !direct && x.At.After(p.From) && x.At.Sub(p.From) < time.Hour+time.Minute {
					mostPeaks[hour] += float64(x.Count)
				}
			}
			if peak := float64(p.Peak); peak < leastPeaks[hour] || peak > mostPeaks[hour] {
				t.Errorf("%s, %s: the peak is %v, and not %v to %v", f.Name, hour, peak, leastPeaks[hour], mostPeaks[hour])
			}
			if p.Average < leastHours[hour]-1e-6 || p.Average > mostHours[hour]+1e-6 {
				t.Errorf("%s, %s: %v seat hours, and not %v to %v", f.Name, hour, p.Average, leastHours[hour], mostHours[hour])
			}
		}
		peaks, hours := blurred(f, span, 0).use(keys["all"])
		charged := 0.0
		for _, x := range a.ask(report.Question{Kind: "seat-hours", GroupBy: "user"}).Charges {
			charged += x.SeatHours
		}
		t.Logf("%s, direct %t: peak %v, reported %d; %.1f seat hours, reported %.1f; refused %d of %d jobs, and %d people",
			f.Name, direct, peaks[""],
			a.ask(report.Question{Kind: "usage", GroupBy: "all"}).Points[0].Peak, hours[""], charged,
			len(f.RefusedJobs),
			f.Jobs, f.RefusedPeople)
		if len(points) != 7*24 || math.Abs(charged/hours[""]-1) > 0.01 {
			t.Errorf("%s: %d hours have %.1f seat hours instead of %.1f", f.Name, len(points), charged, hours[""])
		}
		replay := a.ask(report.Question{Kind: "what-if", SeatChanges: []int64{0}}).Scenarios[0]
		if direct && (replay.RequestCount == 0 || replay.Unserved > 0) {
			t.Errorf("%s: with the seats that there were, all who were seen must get theirs: %+v", f.Name, replay)
		}
	}
	return history.Features[0]
}

// O2, O3, O7: reports of a watched server are right but for what a minute hides, and jobs that ask licet first are
// seldom refused.
func TestWatchedWeek(t *testing.T) {
	t.Parallel()
	without, with := watchWeek(t, true), watchWeek(t, false)
	if with.Jobs != without.Jobs || 10*len(with.RefusedJobs) >= len(without.RefusedJobs) {
		t.Errorf("the server refused %d of %d jobs with licet in front, and %d of %d without",
			len(with.RefusedJobs), with.Jobs, len(without.RefusedJobs), without.Jobs)
	}
}
