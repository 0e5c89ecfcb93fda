package report

import (
	"cmp"
	"errors"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// This file makes the reports that are based on a pool's demand: its individual requests, which are stored by day. Each
// method fills in the Answer that the reportRun embeds.

// answerDenials makes the report "denials".
func (r *reportRun) answerDenials() error {
	groupings := map[string]func(*events.Event) string{
		"user":    func(e *events.Event) string { return r.source.DisplayName("person", e.User, e.At) },
		"pool":    func(e *events.Event) string { return e.Pool },
		"product": func(e *events.Event) string { return e.Product },
		"site":    func(e *events.Event) string { return e.Site },
		"hour":    func(e *events.Event) string { return calc.FormatTime(e.At.Truncate(time.Hour)) },
		"day":     func(e *events.Event) string { return e.At.Format(time.DateOnly) },
	}
	counts := &replay.DenialCounter{GroupOf: groupings[r.question.GroupBy]}
	const onlyDenied = true
	err := r.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
		return reader.eachPool(onlyDenied, func(pool string) error {
			demand, err := reader.readDemand(pool, r.question.Product, onlyDenied)
			return cmp.Or(err, counts.Add(demand, r.Until))
		})
	})
	r.Denials = counts.Counts()
	return err
}

// answerWhatIf makes the report "what-if", which replays one pool's requests with other numbers of seats.
func (r *reportRun) answerWhatIf() error {
	const onlyDenied = false
	var demand *replay.Demand
	if err := r.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) (err error) {
		demand, err = reader.readDemand(r.question.Pool, r.question.Product, onlyDenied)
		return err
	}); err != nil {
		return err
	}
	// A change of 0 is always simulated too, because it shows how accurate the simulation is.
	for _, change := range sortedWithZero(demand.WithWholeSeats(r.question.SeatChanges)) {
		scenario, err := demand.WhatIf(change, r.Until)
		switch {
		case errors.Is(err, replay.ErrNoPool):
			return core.Faultf(core.NoPool, "the audit trail has no record of pool %s", r.question.Pool)
		case err != nil:
			return core.Faultf(core.NoReplay, "licet could not simulate the demand: %v", err)
		default:
			r.Scenarios = append(r.Scenarios, scenario)
		}
	}
	recommend.WithAvoidedDenials(r.Scenarios)
	if demand.Definition.Watch != nil {
		r.notef("this is only an estimate: the monitored server lets users skip the queue and use its reserved seats, " +
			"which the simulation does not")
	}
	return nil
}
