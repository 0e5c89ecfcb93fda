package stats

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file computes the hourly statistics of seats in use, queues and denials. A pool has seats of one or more
// products, and a ticket is a request in the pool's queue.

// wholePool takes the place of a product's name where all products of a pool are meant together.
const wholePool = ""

// Change is the part of an event that matters for the statistics. It has no names of people.
type Change struct {
	pool, product          string
	atMs                   int64
	seatDelta, ticketDelta int64
	denials                uint64
	// partitionSeatMs is seat time from a network partition that has only now become known.
	partitionSeatMs uint64
	// definition is set if the change defines or deletes the pool.
	definition *fsmpb.PoolRecord
	// A shortage is a lack of seats, as opposed to a rule of the pool.
	deniedForShortage, queuedForShortage bool
	poolDeleted                          bool
}

// ChangeOf converts an event. ok is false if the event doesn't affect the statistics.
func ChangeOf(event *events.Event) (c Change, ok bool) {
	c = Change{pool: event.Pool, product: event.Product, atMs: event.At.UnixMilli()}
	switch event.Kind {
	case events.PoolDefined:
		c.definition = event.Definition
		c.poolDeleted = event.PoolDeleted
	case events.UsageChanged:
		c.seatDelta = event.Seats
		c.partitionSeatMs = event.PartitionSeatMs
	case events.Queued:
		c.ticketDelta = 1
		c.queuedForShortage = events.IsShortage(event.Reason)
	case events.ServerQueued: // the request waits in another license server's queue, so it has no ticket
		c.queuedForShortage = true
	case events.TicketMoved: // the ticket comes from another pool's queue, so it is not a new request
		c.ticketDelta = 1
	case events.Dequeued:
		c.ticketDelta = -1
	case events.Denied:
		c.denials = 1 + event.Repeats
		c.deniedForShortage = events.IsShortage(event.Reason)
	default:
		return c, false
	}
	return c, c.pool != ""
}

// Aggregator turns a stream of changes into Hours. It has one counter for each Label, and a change affects several
// counters. For example, a checkout of cad from the pool design at the site lyon counts twice over:
//
//   - the contribution of the whole pool adds it to the counters for design and for lyon;
//   - the contribution of the product adds it to those for cad in design, for cad at lyon, and for cad anywhere.
type Aggregator struct {
	// Span chooses the pool and product. Changes before its From only set up the seats in use.
	core.Span
	// Levels is a bit mask of the kinds of counters to keep, such as PerPool and PerSite.
	Levels Level
	// IncludesPool reports whether to count a pool. If it is nil, all pools count.
	IncludesPool func(*fsmpb.Pool, time.Time) bool
	// VisitHour is called with each finished Hour, which is valid only during the call.
	VisitHour func(*Hour)
	// AfterHour, if set, is called after each whole hour. Its error stops the aggregator, and is kept in Err.
	AfterHour func(end time.Time) error
	Err       error

	pools           map[string]*trackedPool
	counters        map[Label]*hourCounter
	orderedCounters []*hourCounter
	// nowMs is the time of the last change. hourEndMs is the end of the current hour, or 0 before From.
	nowMs, hourEndMs int64
}

// AddEvent counts an event. Events must come in order of time.
func (a *Aggregator) AddEvent(event *events.Event) {
	if change, ok := ChangeOf(event); ok {
		a.AddChange(&change)
	}
}

// ignores reports whether a change is in another pool, or after the end of the period.
func (a *Aggregator) ignores(c *Change) bool {
	otherPool := a.Pool != "" && a.Pool != c.pool
	afterEnd := !a.To.IsZero() && c.atMs >= a.To.UnixMilli()
	return otherPool || afterEnd
}

// AddChange counts a change. Changes must come in order of time.
func (a *Aggregator) AddChange(c *Change) {
	if a.ignores(c) {
		return
	}
	// A ticket with a time in the past comes from a snapshot of the seats. It lengthens the queue, but doesn't count
	// as a newly queued request.
	isOldTicket := c.ticketDelta != 0 && c.atMs < a.nowMs
	queued := c.queuedForShortage && !isOldTicket
	a.AdvanceTo(c.atMs)
	if c.definition != nil {
		a.definePool(c.pool, c.definition, c.poolDeleted, c.atMs)
		return
	}
	// A denied request may name a pool or a product that doesn't exist. Any other change proves that they do.
	provesExistence := c.denials == 0
	pool := a.findOrAddPool(c.pool, provesExistence, c.atMs)
	a.addToCounters(pool.contributions[wholePool], c, queued)
	if c.product == wholePool {
		return
	}
	if pool.contributions[c.product] == nil && provesExistence {
		pool.contributions[c.product] = new(contribution)
		a.attachContribution(pool, c.product)
	}
	if part := pool.contributions[c.product]; part != nil {
		a.addToCounters(part, c, queued)
	}
}

func (a *Aggregator) addToCounters(part *contribution, c *Change, queued bool) {
	part.seatsInUse += c.seatDelta
	part.queueLength += c.ticketDelta
	for _, counter := range part.counters {
		counter.adjustUsage(a.nowMs, c.seatDelta, c.ticketDelta)
		counter.SeatMs += c.partitionSeatMs
		counter.Denials += c.denials
		if c.deniedForShortage {
			counter.ShortageDenials += c.denials
		}
		if queued {
			counter.Queued++
		}
	}
}

// hasStarted reports whether the first hour has been opened.
func (a *Aggregator) hasStarted() bool { return a.hourEndMs != 0 }

// AdvanceTo closes the hours that end at or before a time. It opens the first hour once the time has reached From.
func (a *Aggregator) AdvanceTo(ms int64) {
	if !a.hasStarted() && ms >= a.From.UnixMilli() {
		a.openFirstHour(ms)
	}
	for a.hasStarted() && a.hourEndMs <= ms && a.Err == nil {
		end := a.hourEndMs
		a.closeHour(end)
		if a.AfterHour != nil {
			a.Err = a.AfterHour(calc.TimeFromMs(end))
		}
	}
	a.nowMs = max(a.nowMs, ms)
}

// openFirstHour starts to count at From, now that the time has reached reachedMs. If no pool is known yet, the hours in
// between have nothing to report, so counting starts at reachedMs instead.
func (a *Aggregator) openFirstHour(reachedMs int64) {
	startMs := a.From.UnixMilli()
	if a.pools == nil {
		startMs = reachedMs
	}
	a.forgetDeleted()
	a.openHour(max(startMs, a.nowMs))
}

// SkipSilence skips a period without changes that ends at the time to, if the period is longer than limit. Otherwise
// AdvanceTo would report each of its hours.
func (a *Aggregator) SkipSilence(to time.Time, limit time.Duration) {
	switch {
	case a.hasStarted() && to.Sub(calc.TimeFromMs(a.nowMs)) > limit:
		a.AdvanceTo(a.hourEndMs) // close the current hour
		a.openHour(to.Truncate(time.Hour).UnixMilli())
	case !a.hasStarted() && a.pools != nil && to.Sub(a.From) > limit:
		// Pools are known, so openFirstHour would start at From. Move From to the end of the silence.
		a.From = to.Truncate(time.Hour)
	}
}

// Finish closes the last hour, which may be incomplete.
func (a *Aggregator) Finish(until time.Time) error {
	a.AdvanceTo(until.UnixMilli())
	if a.hasStarted() && a.Err == nil {
		a.closeHour(a.nowMs)
	}
	return a.Err
}

// closeHour visits the current hour of all counters, and opens the next one.
func (a *Aggregator) closeHour(at int64) {
	a.nowMs = at
	for _, counter := range a.orderedCounters {
		counter.addElapsedTime(at)
		counter.To = calc.TimeFromMs(at)
		counter.Deleted = counter.liveCount == 0
		hasDuration := counter.To.After(counter.From) // false if Finish closes an hour that has only just begun
		if counter.changedThisHour || hasDuration {
			a.VisitHour(&counter.Hour)
		}
	}
	a.forgetDeleted()
	a.openHour(at)
}

// openHour resets the counters for the hour, or the rest of the hour, that starts at a time.
func (a *Aggregator) openHour(at int64) {
	a.nowMs = at
	a.hourEndMs = at - at%calc.HourMs + calc.HourMs
	for _, counter := range a.orderedCounters {
		counter.Hour = Hour{
			Label: counter.Label,
			From:  calc.TimeFromMs(at),
			Peak:  uint64(max(counter.seatsInUse, 0)),
			Size:  counter.Size,
		}
		counter.countedUntilMs = at
		counter.changedThisHour = false
	}
}
