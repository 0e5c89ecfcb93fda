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

// Source is where a report's rows come from, and what its reader may see. Only Path and Yield are required.
type Source struct {
	// Path is a directory of the trail, or a file of copied rows.
	Path string
	// Last and Now are the newest row and the time of a node that runs. Without them the report ends with the files, and
	// prefers rows, which can be verified, to saves.
	Last uint64
	Now  time.Time
	// Setbacks are those that such a node knows. Without Last, they are looked for in the files.
	Setbacks base.ClockSetbacks
	// Figures are those of such a node. They make reports of the last hours fast.
	Figures *Figures
	// State is the state of such a node. It has the last renewals, which the trail may have compacted. If
	// it is one customer's view, the report reads only that customer's pools.
	State *fsm.View
	// Covers reports whether the reader may see a pool, as it was defined at a time. If the trail lacks the
	// definition, the pool has only a name.
	Covers func(pool *fsmpb.Pool, at time.Time) bool
	// Unpooled returns how many of a contract's seats of a product are in no pool. Only a node knows.
	Unpooled func(contract, product string) uint64
	// Prices are those that the reader may know.
	Prices base.Quantities
	// Name is what a person, or a machine, is called in what happened at a time.
	Name func(what, name string, at time.Time) string
	// Yield is called between small steps, with how much is read. Its error ends the report.
	Yield func(percent int) error

	own ownPools
}

// YearBefore returns the default start of the period that a recommendation is based on.
func YearBefore(end time.Time) time.Time { return end.UTC().AddDate(-1, 0, 0).Truncate(day) }

// Answer makes a report. Its errors are a *Fault, or those of Yield.
func (s Source) Answer(q Question) (*Answer, error) {
	s.own = ownPoolsOf(s.State)
	hide := s.Name
	s.Name = func(what, name string, at time.Time) string {
		if hide == nil || name == seats.UnnamedUser {
			return name
		}
		return hide(what, name, at)
	}
	q.Within = cmp.Or(q.Within, UsualWithin)
	q.Idle = cmp.Or(q.Idle, UsualIdle)
	defaultsToYear := slices.Contains([]string{"verdict", "what-if", "forecast"}, q.Kind)
	if end := cmp.Or(q.To, s.Now); defaultsToYear && q.From.IsZero() && !end.IsZero() {
		q.From = YearBefore(end)
	}
	r := &reading{
		source:    s,
		q:         q,
		covered:   map[string]bool{},
		unitPools: unitPoolsOf(s.State),
		scoped:    s.Covers != nil,
		sights:    new(sights),
	}
	r.narrow()
	fill := map[string]func() error{
		"usage":      r.usage,
		"forecast":   r.usage,
		"denials":    r.denials,
		"holders":    r.holders,
		"what-if":    r.whatIf,
		"verdict":    r.verdict,
		"week":       r.week,
		"seat-hours": r.seatHours,
	}[q.Kind]
	err := fill()
	r.noteRemarks()
	r.noteUnits()
	if err == nil {
		r.noteWatched()
	}
	if err == nil && q.Pool != "" && !r.found {
		r.note("there was no pool %s in this period", q.Pool)
	}
	if _, known := errors.AsType[*Fault](err); err != nil && !known {
		err = faultf(Unreadable, "licet could not read the audit trail: %v", err)
	}
	return &r.Answer, cmp.Or(r.stopped, r.keepApart(err))
}

func (r *reading) usage() (err error) {
	u := &Usage{Step: r.q.Step(), Whole: r.q.By == "all", Until: r.end(r.source.Now)}
	from := r.q.From
	yield := r.source.Yield
	if r.q.Kind == "forecast" {
		from = from.Truncate(day)
	}
	r.source.Yield = func(percent int) error { return cmp.Or(u.TooLong(), yield(percent)) }
	if split := cmp.Or(Split(r.q.Per), ByPool); split != Total {
		err = r.hours(from, split.level(), u.Take)
	} else {
		var sums []*Hour
		sums, err = r.hourSums()
		for _, h := range sums {
			u.Take(h)
		}
	}
	if err != nil {
		return err
	}
	if r.q.Kind == "usage" {
		r.Points, err = u.Points(r.Until)
		r.Points = slices.DeleteFunc(r.Points, func(p Point) bool {
			return !u.Whole && r.unknown.touch(later(p.From, from), p.From.Add(u.Step))
		})
		return err
	}
	r.Points, err = u.WholeDays(r.Until)
	for _, gap := range r.unknown {
		// A trend needs consecutive days, so only the days after the last gap are kept.
		r.Points = slices.DeleteFunc(r.Points, func(p Point) bool { return p.From.Before(gap[1]) })
	}
	r.From = later(r.From, r.q.From)
	r.Forecasts = Forecasts(r.Points)
	return err
}

func (r *reading) denials() error {
	counts := &Denials{By: map[string]func(*Event) string{
		"user":    func(e *Event) string { return r.source.Name("person", e.User, e.At) },
		"pool":    func(e *Event) string { return e.Pool },
		"product": func(e *Event) string { return e.Product },
		"site":    func(e *Event) string { return e.Site },
		"hour":    func(e *Event) string { return moment(e.At.Truncate(time.Hour)) },
		"day":     func(e *Event) string { return e.At.Format(time.DateOnly) },
	}[r.q.By]}
	err := r.withBook(requests, func(b *book) error {
		return b.eachPool(true, func(pool string) error {
			d, err := b.demand(pool, r.q.Product, true)
			return cmp.Or(err, counts.Add(d, r.Until))
		})
	})
	r.Denials = counts.Counts()
	return err
}

func (r *reading) holders() error {
	// Earlier checkouts don't matter: a seat that has been held for longer than Idle counts as idle anyway.
	if err := r.begin(r.end(r.source.Now).Add(-r.q.Idle)); err != nil {
		return err
	}
	h := &Holders{Span: r.q.Span, Idle: r.q.Idle}
	read := r.read
	if r.source.own != nil && !r.over(r.source.Now) {
		read = r.readOwnSeats
	}
	if err := read(r.onlyCovered(h.Take)); err != nil {
		return err
	}
	r.hearHolders()
	r.hearIdleness()
	isHidden := func(x Holder) bool { return !r.covers(x.Pool, x.Since) }
	r.Holders = slices.DeleteFunc(h.List(r.ledger, r.Until), isHidden)
	for i := range r.Holders {
		x := &r.Holders[i]
		x.User = r.source.Name("person", x.User, r.Until)
		x.Client = r.source.Name("machine", x.Client, r.Until)
		if x.Elsewhere != "" {
			x.Elsewhere = r.source.Name("machine", x.Elsewhere, r.Until)
		}
	}
	return nil
}

func (r *reading) whatIf() error {
	var d *Demand
	if err := r.withBook(requests, func(b *book) (err error) {
		d, err = b.demand(r.q.Pool, r.q.Product, false)
		return err
	}); err != nil {
		return err
	}
	for _, n := range withZero(d.withWholeSeats(r.q.More)) {
		switch x, err := d.WhatIf(n, r.Until); {
		case errors.Is(err, ErrNoPool):
			return faultf(NoPool, "the audit trail has no record of pool %s", r.q.Pool)
		case err != nil:
			return faultf(NoReplay, "licet could not simulate the demand: %v", err)
		default:
			r.Scenarios = append(r.Scenarios, x)
		}
	}
	compared(r.Scenarios)
	if d.pool.Watch != nil {
		r.note("this is only an estimate: the monitored server lets users skip the queue and use its reserved seats, " +
			"which the simulation does not")
	}
	return nil
}
