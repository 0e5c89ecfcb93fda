package console

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/chart"
	"github.com/licet/licet/noun"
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
	columns := noun.Usage(report.ByPool, "hour")
	s.Head = append([]string{either(r.Pool == "", "Pool", "Time ("+r.zone.String()+")")}, columns.Titles()...)
	s.Chart = &chart.Bars{Label: "Most seats in use at once", Columns: r.Pool != ""}
	sum, hours := report.Point{}, 0.0
	for i, x := range points {
		sum, hours = report.Point{Peak: max(sum.Peak, x.Peak), Average: sum.Average + x.Average, Denials: sum.Denials + x.Denials}, hours+1
		if i+1 == len(points) || name(points[i+1]) != name(x) {
			sum.Average, sum.Size = sum.Average/hours, x.Size
			r.add(s, append([]any{name(x)}, columns.Values(sum)...)).To = either(r.Pool == "", r.with("pool", x.Pool), "")
			s.Chart.Add(name(x), sum.Peak, x.Size)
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
	columns := noun.Denials("reason")
	s.Head, s.Chart = columns.Titles(), chart.Denials(a.Denials, "reason")
	for _, x := range a.Denials {
		r.add(s, columns.Values(x))
	}
	return nil
}

func idleReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "holders"})
	if err != nil {
		return err
	}
	columns, idle := noun.Holders(r.now), slices.DeleteFunc(a.Holders, func(x report.Holder) bool { return x.Idle == "" })
	s.Head, s.Empty, s.Chart = columns.Titles(""), "No seat seems idle.", chart.Held(idle, r.now)
	for _, x := range idle {
		r.add(s, columns.Values(x, r.endLink(apiv1.Lease{ID: x.Lease, User: x.User, Client: x.Client, Lingering: x.Idle == report.Lingers})))
	}
	return nil
}

func forecastReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "forecast"})
	if err != nil {
		return err
	}
	r.forecasts(s, a.Points)
	return nil
}

func (v *visit) forecasts(s *section, days []report.Point) {
	columns, list := noun.Forecasts(report.ByPool), report.Forecasts(days)
	s.Head, s.Empty, s.Chart = columns.Titles(), "No whole day of use is recorded for this choice.", chart.Peaks(list)
	for _, x := range list {
		v.add(s, columns.Values(x))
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
	s.Head, s.Chart = noun.Scenarios.Titles(), chart.Unmet(a.Scenarios)
	for _, x := range a.Scenarios {
		r.add(s, noun.Scenarios.Values(x))
	}
	return nil
}
