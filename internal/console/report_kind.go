package console

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

func usageReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "usage", By: either(r.Pool == "", "all", "hour")})
	if err != nil {
		return err
	}
	columns := reportnoun.Usage(stats.ByPool, "hour")
	s.Head = append([]string{either(r.Pool == "", "Pool", "Time ("+r.zone.String()+")")}, columns.Titles()...)
	if r.Pool == "" {
		for _, x := range a.Points {
			r.add(s, append([]any{x.Pool}, columns.Values(x)...)).To = r.with("pool", x.Pool)
		}
		s.Figure = chart.Busiest(a.Points).Figure()
		return nil
	}
	// Package report counts days in UTC, so days in the visitor's time zone are added up from hours.
	step := either(r.To.Sub(r.From) <= 2*day+time.Hour, chart.Hourly, chart.Daily)
	for _, x := range step.Sum(a.Points, r.zone) {
		r.add(s, append([]any{either[any](step == chart.Hourly, x.From, noun.Day(x.From))}, columns.Values(x)...))
	}
	s.Figure = chart.Timeline(a.Points, r.zone, either(r.inUnits[r.Pool], "unit", "seat"))
	return nil
}

func refusalReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "denials"})
	if err != nil {
		return err
	}
	columns := reportnoun.Denials("reason")
	s.Head, s.Figure = columns.Titles(), chart.Denials(a.Denials, "reason").Figure()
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
	columns := reportnoun.Holders(r.now)
	idle := slices.DeleteFunc(a.Holders, func(x report.Holder) bool { return x.Idle == "" })
	s.Head, s.Empty, s.Figure = columns.Titles(""), "No seat seems idle.", chart.Held(idle, r.now).Figure()
	for _, x := range idle {
		row := columns.Values(x, r.endLink(apiv1.Lease{ID: x.Lease, User: x.User, Client: x.Client, Lingering: x.Idle == report.Lingers}))
		row[0] = r.reported(x.User)
		row[2] = r.linked(roles.MayReadPool, x.Pool, address("pools", x.Pool))
		row[3] = cell{Text: x.Product, To: address("products", x.Product)}
		r.add(s, row)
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

func (v *visit) forecasts(s *section, days []stats.Point) {
	columns := reportnoun.Forecasts(stats.ByPool)
	list := stats.Forecasts(days)
	if v.query.Has("download") {
		// Spreadsheets keep their released columns.
		columns = columns[:len(columns)-1]
	}
	s.Head = columns.Titles()
	s.Empty = "No full day of usage has been recorded for this selection."
	s.Figure = chart.Future(days, list)
	for _, x := range list {
		values := columns.Values(x)
		for i, value := range values {
			if date, is := value.(string); is && !v.query.Has("download") {
				values[i] = spokenDates(date)
			}
		}
		*v.add(s, values) = v.linked(roles.MayReadPool, x.Pool, address("pools", x.Pool))
	}
}

func whatIfReport(r *reading, s *section) error {
	q := report.Question{Kind: "what-if", SeatChanges: replay.DefaultChanges()}
	a, err := r.ask(q)
	if err == nil && r.seats > 0 && len(a.Scenarios) > 0 {
		// Only the answer tells how many seats there were.
		q.SeatChanges = append(q.SeatChanges, int64(r.seats)-int64(min(a.Scenarios[0].Size, math.MaxInt32)))
		a, err = r.ask(q)
	}
	if err != nil {
		return err
	}
	s.Head, s.Figure = reportnoun.Scenarios.Titles(), chart.Unserved(a.Scenarios).Figure()
	for _, x := range a.Scenarios {
		r.add(s, reportnoun.Scenarios.Values(x))
	}
	return nil
}
