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
	interval := "hour"
	if r.Pool == "" {
		interval = "all"
	}
	a, err := r.ask(report.Question{Kind: "usage", By: interval})
	if err != nil {
		return err
	}
	columns := reportnoun.Usage(stats.ByPool, "hour")
	firstHeading := "Time (" + r.zone.String() + ")"
	if r.Pool == "" {
		firstHeading = "Pool"
	}
	s.Head = append([]string{firstHeading}, columns.Titles()...)
	if r.Pool == "" {
		for _, x := range a.Points {
			r.add(s, append([]any{x.Pool}, columns.Values(x)...)).To = r.with("pool", x.Pool)
		}
		s.Figure = chart.Busiest(a.Points).Figure()
		return nil
	}
	// Package report counts days in UTC, so days in the visitor's time zone are added up from hours.
	step := chart.Daily
	if r.To.Sub(r.From) <= 2*day+time.Hour {
		step = chart.Hourly
	}
	for _, x := range step.Sum(a.Points, r.zone) {
		var start any = noun.Day(x.From)
		if step == chart.Hourly {
			start = x.From
		}
		r.add(s, append([]any{start}, columns.Values(x)...))
	}
	unit := "seat"
	if r.inUnits[r.Pool] {
		unit = "unit"
	}
	s.Figure = chart.Timeline(a.Points, r.zone, unit)
	return nil
}

func refusalReport(r *reading, s *section) error {
	a, err := r.ask(report.Question{Kind: "denials"})
	if err != nil {
		return err
	}
	columns := reportnoun.Denials("reason")
	s.Head = columns.Titles()
	s.Figure = chart.Denials(a.Denials, "reason").Figure()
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
	s.Head = columns.Titles("")
	s.Empty = "No seat seems idle."
	s.Figure = chart.Held(idle, r.now).Figure()
	const userColumn, poolColumn, productColumn = 0, 2, 3
	for _, x := range idle {
		lease := apiv1.Lease{ID: x.Lease, User: x.User, Client: x.Client, Lingering: x.Idle == report.Lingers}
		row := columns.Values(x, r.endLink(lease))
		row[userColumn] = r.reported(x.User)
		row[poolColumn] = r.linked(roles.MayReadPool, x.Pool, address("pools", x.Pool))
		row[productColumn] = cell{Text: x.Product, To: address("products", x.Product)}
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
		poolCell := v.add(s, values)
		*poolCell = v.linked(roles.MayReadPool, x.Pool, address("pools", x.Pool))
	}
}

func whatIfReport(r *reading, s *section) error {
	q := report.Question{Kind: "what-if", SeatChanges: replay.DefaultChanges()}
	a, err := r.ask(q)
	if err == nil && r.seats > 0 && len(a.Scenarios) > 0 {
		// The question takes changes in size, and only the first answer reveals the pool's size.
		q.SeatChanges = append(q.SeatChanges, int64(r.seats)-int64(min(a.Scenarios[0].Size, math.MaxInt32)))
		a, err = r.ask(q)
	}
	if err != nil {
		return err
	}
	s.Head = reportnoun.Scenarios.Titles()
	s.Figure = chart.Unserved(a.Scenarios).Figure()
	for _, x := range a.Scenarios {
		r.add(s, reportnoun.Scenarios.Values(x))
	}
	return nil
}
