package console

import (
	"fmt"
	"math"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/report"
)

// usageReport adds up hours, because the days of package report are those of UTC.
func usageReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "usage", By: either(r.Pool == "", "all", "hour")})
	if err != nil {
		return err
	}
	points := a.Points
	format := either(r.To.Sub(r.From) <= 2*day+time.Hour, "2006-01-02 15:04", time.DateOnly)
	name := func(x report.Point) string {
		if r.Pool == "" {
			return x.Pool
		}
		return x.From.In(r.zone).Format(format)
	}
	s.Head = []string{either(r.Pool == "", "Pool", "Time ("+r.zone.String()+")"), "Most in use", "Average", "Seats", "Refusals"}
	s.Chart = &chart{Label: "Most seats in use at once", Columns: r.Pool != ""}
	sum, hours := report.Point{}, 0.0
	for i, x := range points {
		sum, hours = report.Point{Peak: max(sum.Peak, x.Peak), Average: sum.Average + x.Average, Denials: sum.Denials + x.Denials}, hours+1
		if i+1 == len(points) || name(points[i+1]) != name(x) {
			s.add(cell{Text: name(x), To: either(r.Pool == "", r.with("pool", x.Pool), "")}, sum.Peak, sum.Average/hours, x.Size, sum.Denials)
			s.Chart.add(name(x), sum.Peak, x.Size)
			sum, hours = report.Point{}, 0
		}
	}
	return nil
}

func refusalReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "denials"})
	if err != nil {
		return err
	}
	s.Head = []string{"Reason", "Requests", "People", "Got no seat", "Got one within 10 minutes", "Too early to say", "More seats would help"}
	s.Chart = &chart{Label: "Requests that got no seat at once"}
	for _, x := range a.Denials {
		s.add(spoken(x.Reason), x.Requests, x.Users, x.True, x.Later, x.Open, either(x.Scarce, "yes", "no"))
		s.Chart.add(spoken(x.Reason), x.Requests, 0)
	}
	return nil
}

func idleReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "holders"})
	if err != nil {
		return err
	}
	s.Head, s.Empty = []string{"Person", "Machine", "Pool", "Product", "Hours held", "Why it seems idle", ""}, "No seat seems idle."
	s.Chart = &chart{Label: "Hours for which the seat is held"}
	signs := map[report.Idleness]string{report.Unbroken: "held for 12 hours without a break", report.Elsewhere: "has since taken a seat on ", report.Lingers: "given back, and still kept"}
	for _, x := range a.Holders {
		if hours := max(0, r.now.Sub(x.Since).Hours()); x.Idle != "" {
			s.add(x.User, x.Client, x.Pool, x.Product, hours, signs[x.Idle]+either(x.Idle == report.Elsewhere, x.Elsewhere, ""),
				r.endLink(apiv1.Lease{ID: x.Lease, User: x.User, Client: x.Client, Lingering: x.Idle == report.Lingers}))
			s.Chart.add(x.User, uint64(hours), 0)
		}
	}
	return nil
}

func forecastReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "forecast"})
	if err != nil {
		return err
	}
	forecasts(s, a.Points)
	return nil
}

func forecasts(s *section, days []report.Point) {
	s.Head, s.Empty = []string{"Pool", "Outlook", "Seats", "Most in use lately", "Growth a week", "Runs out", "At the earliest", "At the latest"}, "No whole day of use is recorded for this choice."
	s.Chart = &chart{Label: "Most seats in use in the last four weeks"}
	outlooks := map[report.Outlook]string{report.Unknown: "too few days to say", report.Full: "is full at times", report.Grows: "will run out", report.Enough: "has enough"}
	date := func(t *time.Time) string {
		if t == nil {
			return ""
		}
		return t.Format(time.DateOnly)
	}
	for _, x := range report.Forecasts(days) {
		growth := cell{Text: either(x.Outlook == report.Unknown || x.Outlook == report.Full, "", fmt.Sprintf("%.1f", x.PerWeek)), Number: true}
		s.add(x.Pool, outlooks[x.Outlook], x.Size, x.Peak, growth, date(x.Exhausted), date(x.Earliest), date(x.Latest))
		s.Chart.add(x.Pool, x.Peak, x.Size)
	}
}

func whatIfReport(r *reading, s *section) error {
	q := report.Question{Kind: "what-if", More: []int64{1, 2, 5, 10}}
	a, err := r.ask(q)
	if err == nil && r.seats > 0 && len(a.Scenarios) > 0 {
		// Only the answer tells how many seats there were.
		q.More = append(q.More, int64(r.seats)-int64(min(a.Scenarios[0].Size, math.MaxInt32)))
		a, err = r.ask(q)
	}
	if err != nil {
		return err
	}
	s.Head = []string{"Seats", "Difference", "Needed a seat", "Got none", "Refusals", "Waited", "Average wait in minutes"}
	s.Chart = &chart{Label: "Needs that got no seat"}
	for _, x := range a.Scenarios {
		s.add(x.Size, x.More, x.Needs, x.Unmet, x.Denials, x.Waited, x.Wait/60)
		s.Chart.add(count(x.Size, "seat"), x.Unmet, 0)
	}
	return nil
}
