package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// Source says where a report's data comes from, and what the user who asked for it may see. Only Path and Yield are
// required.
type Source struct {
	// Path is the directory of the audit trail, or a file of exported audit entries.
	Path string
	// Last and Now are the newest audit entry and the time of a running node. If they are zero, the report ends where
	// the files end, and prefers audit entries, which can be verified, to derived files.
	Last uint64
	Now  time.Time
	// Setbacks are the times at which the cluster's clock was set back. If Last is 0, they are read from the files.
	Setbacks base.ClockSetbacks
	// Figures holds the node's hourly statistics and caches, which make reports fast.
	Figures *HourlyStats
	// State is the node's state. It has each lease's last renewal, which the audit trail may have compacted. If it is
	// one hosted customer's view, the report reads only that customer's pools.
	State *fsm.View
	// Covers reports whether the user may see a pool, as it was defined at a time. If the audit trail lacks the
	// definition, the pool has only a name.
	Covers func(pool *fsmpb.Pool, at time.Time) bool
	// Unpooled returns how many of a contract's seats of a product are in no pool. Only a node knows.
	Unpooled func(contract, product string) uint64
	// Prices are the prices that the user may see.
	Prices base.Quantities
	// Name returns the name or the pseudonym to show for an event at a given time. what is "person" or "machine".
	Name func(what, name string, at time.Time) string
	// Yield is called between small steps, with the progress so far. If it returns an error, the report stops.
	Yield func(percent int) error

	ownPools customerPools
}

// YearBefore returns the default start of the period that a recommendation is based on.
func YearBefore(end time.Time) time.Time { return end.UTC().AddDate(-1, 0, 0).Truncate(day) }

// Answer runs a report. It returns a *core.Fault, or the error of Yield.
func (s Source) Answer(q Question) (*Answer, error) {
	s.ownPools = customerPoolsOf(s.State)
	pseudonymise := s.Name
	s.Name = func(what, name string, at time.Time) string {
		if pseudonymise == nil || name == seats.UnnamedUser {
			return name
		}
		return pseudonymise(what, name, at)
	}
	q.Within = cmp.Or(q.Within, DefaultWithin)
	q.Idle = cmp.Or(q.Idle, DefaultIdle)
	defaultsToYear := slices.Contains([]string{"verdict", "what-if", "forecast"}, q.Kind)
	if end := cmp.Or(q.To, s.Now); defaultsToYear && q.From.IsZero() && !end.IsZero() {
		q.From = YearBefore(end)
	}
	r := &reportRun{
		source:       s,
		question:     q,
		visiblePools: map[string]bool{},
		unitPools:    unitPoolsOf(s.State),
		scoped:       s.Covers != nil,
		monitored:    new(monitoredSummary),
	}
	r.applyFilters()
	build := map[string]func() error{
		"usage":      r.answerUsage,
		"forecast":   r.answerUsage,
		"denials":    r.answerDenials,
		"holders":    r.answerHolders,
		"what-if":    r.answerWhatIf,
		"verdict":    r.answerRecommendations,
		"week":       r.answerWeek,
		"seat-hours": r.answerSeatHours,
	}[q.Kind]
	err := build()
	r.noteRemarks()
	r.noteUnits()
	if err == nil {
		r.noteMonitored()
	}
	if err == nil && q.Pool != "" && !r.poolFound {
		r.notef("there was no pool %s in this period", q.Pool)
	}
	if _, known := errors.AsType[*Fault](err); err != nil && !known {
		err = faultf(Unreadable, "licet could not read the audit trail: %v", err)
	}
	return &r.Answer, cmp.Or(r.stopErr, r.hideOtherCustomers(err))
}

// answerUsage makes the reports "usage" and "forecast".
func (r *reportRun) answerUsage() (err error) {
	usage := &Usage{Step: r.question.Step(), SinglePoint: r.question.By == "all", Until: r.endTime(r.source.Now)}
	from := r.question.From
	yield := r.source.Yield
	if r.question.Kind == "forecast" {
		from = from.Truncate(day)
	}
	r.source.Yield = func(percent int) error { return cmp.Or(usage.CheckSize(), yield(percent)) }
	if split := cmp.Or(Split(r.question.Per), ByPool); split != Total {
		err = r.visitHours(from, split.level(), usage.Add)
	} else {
		var sums []*Hour
		sums, err = r.sumHours()
		for _, hour := range sums {
			usage.Add(hour)
		}
	}
	if err != nil {
		return err
	}
	if r.question.Kind == "usage" {
		r.Points, err = usage.Points(r.Until)
		r.Points = slices.DeleteFunc(r.Points, func(point Point) bool {
			return !usage.SinglePoint && r.gaps.overlap(later(point.From, from), point.From.Add(usage.Step))
		})
		return err
	}
	r.Points, err = usage.WholeDays(r.Until)
	for _, gap := range r.gaps {
		// A trend needs consecutive days, so only the days after the last gap are kept.
		r.Points = slices.DeleteFunc(r.Points, func(p Point) bool { return p.From.Before(gap[1]) })
	}
	r.From = later(r.From, r.question.From)
	r.Forecasts = Forecasts(r.Points)
	return err
}

// answerDenials makes the report "denials".
func (r *reportRun) answerDenials() error {
	counts := &DenialCounter{By: map[string]func(*Event) string{
		"user":    func(e *Event) string { return r.source.Name("person", e.User, e.At) },
		"pool":    func(e *Event) string { return e.Pool },
		"product": func(e *Event) string { return e.Product },
		"site":    func(e *Event) string { return e.Site },
		"hour":    func(e *Event) string { return formatTime(e.At.Truncate(time.Hour)) },
		"day":     func(e *Event) string { return e.At.Format(time.DateOnly) },
	}[r.question.By]}
	err := r.withDayReader(requestsPage, func(reader *dayReader) error {
		return reader.eachPool(true, func(pool string) error {
			demand, err := reader.readDemand(pool, r.question.Product, true)
			return cmp.Or(err, counts.Add(demand, r.Until))
		})
	})
	r.Denials = counts.Counts()
	return err
}

// answerHolders makes the report "holders".
func (r *reportRun) answerHolders() error {
	// Earlier checkouts don't matter: a seat that has been held for longer than Idle counts as idle anyway.
	if err := r.seek(r.endTime(r.source.Now).Add(-r.question.Idle)); err != nil {
		return err
	}
	holders := &HolderList{Span: r.question.Span, Idle: r.question.Idle}
	read := r.readEvents
	if r.source.ownPools != nil && !r.isPastEnd(r.source.Now) {
		read = r.readCustomerSeats
	}
	if err := read(r.onlyVisible(holders.Add)); err != nil {
		return err
	}
	r.updateRenewals()
	r.markIdleLeases()
	isHidden := func(h Holder) bool { return !r.isVisible(h.Pool, h.Since) }
	r.Holders = slices.DeleteFunc(holders.List(r.ledger, r.Until), isHidden)
	for i := range r.Holders {
		holder := &r.Holders[i]
		holder.User = r.source.Name("person", holder.User, r.Until)
		holder.Client = r.source.Name("machine", holder.Client, r.Until)
		if holder.Elsewhere != "" {
			holder.Elsewhere = r.source.Name("machine", holder.Elsewhere, r.Until)
		}
	}
	return nil
}

// answerWhatIf makes the report "what-if", which replays one pool's requests with other numbers of seats.
func (r *reportRun) answerWhatIf() error {
	var demand *Demand
	if err := r.withDayReader(requestsPage, func(reader *dayReader) (err error) {
		demand, err = reader.readDemand(r.question.Pool, r.question.Product, false)
		return err
	}); err != nil {
		return err
	}
	for _, more := range withZero(demand.withWholeSeats(r.question.More)) {
		switch scenario, err := demand.WhatIf(more, r.Until); {
		case errors.Is(err, ErrNoPool):
			return faultf(NoPool, "the audit trail has no record of pool %s", r.question.Pool)
		case err != nil:
			return faultf(NoReplay, "licet could not simulate the demand: %v", err)
		default:
			r.Scenarios = append(r.Scenarios, scenario)
		}
	}
	withAvoidedDenials(r.Scenarios)
	if demand.definition.Watch != nil {
		r.notef("this is only an estimate: the monitored server lets users skip the queue and use its reserved seats, " +
			"which the simulation does not")
	}
	return nil
}
