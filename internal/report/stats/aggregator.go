package stats

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file computes the hourly statistics of seats in use, queues and denials. A pool has seats of one or more
// products, and a ticket is a request in the pool's queue. A monitored pool mirrors another license server, which
// grants the seats while licet only observes it.

// wholePool takes the place of a product's name where all products of a pool are meant together.
const wholePool = ""

// Change is the part of an event that matters for the statistics. It has no names of people.
type Change struct {
	pool, product string
	atMs          int64
	// seats and tickets are the changes in seats in use and in the length of the queue.
	seats, tickets int64
	denials        uint64
	// earlierSeatMs is seat time from a network partition that has only now become known.
	earlierSeatMs uint64
	// definition is set if the change defines or deletes the pool.
	definition *fsmpb.PoolRecord
	// shortage is true if the denials were for lack of seats. queued is true if a request had to wait for that reason.
	shortage, queued bool
	deleted          bool
}

// ChangeOf converts an event. ok is false if the event doesn't affect the statistics.
func ChangeOf(event *events.Event) (c Change, ok bool) {
	c = Change{pool: event.Pool, product: event.Product, atMs: event.At.UnixMilli()}
	switch event.Kind {
	case events.Defined:
		c.definition = event.Definition
		c.deleted = event.Deleted
	case events.UsageChanged:
		c.seats = event.Seats
		c.earlierSeatMs = event.EarlierSeatMs
	case events.Queued:
		c.tickets = 1
		c.queued = events.IsShortage(event.Code)
	case events.ServerQueued: // the request waits in a monitored server's own queue, so it has no ticket
		c.queued = true
	case events.Moved: // the ticket comes from another pool's queue, so it is not a new request
		c.tickets = 1
	case events.Dequeued:
		c.tickets = -1
	case events.Denied:
		c.denials = 1 + event.Repeats
		c.shortage = events.IsShortage(event.Code)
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
	// Covers reports whether to count a pool. If it is nil, all pools count.
	Covers func(*fsmpb.Pool, time.Time) bool
	// Visit is called with each finished Hour, which is valid only during the call.
	Visit func(*Hour)
	// AfterHour, if set, is called after each whole hour. Its error stops the aggregator, and is kept in Err.
	AfterHour func(end time.Time) error
	Err       error

	pools    map[string]*trackedPool
	counters map[Label]*hourCounter
	// order has the counters, the oldest first.
	order []*hourCounter
	// nowMs is the time of the last change. hourEndMs is the end of the current hour, or 0 before From.
	nowMs, hourEndMs int64
}

// hourCounter counts the current hour of one Label.
type hourCounter struct {
	Hour
	// seats are in use and tickets are queued now. Their time has been added to Hour up to countedUntilMs.
	seats, tickets, countedUntilMs int64
	// attached counts the contributions to this counter, and existing those whose pool or product still exists. A
	// deleted pool stays attached until its last seat is free.
	attached, existing int
	// changed is true if anything has happened in the current hour.
	changed bool
	// byOrigin counts the existing contributions by where their data comes from: licet itself, a monitored server, or
	// a monitored server whose data is out of date (stale).
	byOrigin [OriginStale + 1]int
	// logged counts the existing contributions from monitored servers whose logs licet reads.
	logged int
	// watch is the monitoring state of the counter's pool. It means nothing for sums.
	watch *fsmpb.Watch
}

// isSum reports whether the counter adds up several pools.
func (c *hourCounter) isSum() bool { return c.Level&SumLevels != 0 }

// trackedPool is what the aggregator knows about a pool. A hidden pool is one that Aggregator.Covers excludes.
type trackedPool struct {
	// definition has only a name if no audit entry has defined the pool.
	definition      *fsmpb.PoolRecord
	deleted, hidden bool
	// contributions are by product, with one more under wholePool.
	contributions map[string]*contribution
}

// isUndefined reports whether only the pool's name is known. Every real definition has a contract.
func (p *trackedPool) isUndefined() bool { return p.definition.Pool.Contract == "" }

// isKnownOnlyFromDenials reports whether nothing has shown yet that the pool exists. See ensurePool.
func (p *trackedPool) isKnownOnlyFromDenials() bool { return p.deleted && p.isUndefined() }

// hasProduct reports whether the pool's definition lists a product. An undefined pool may have any product.
func (p *trackedPool) hasProduct(product string) bool {
	if product == wholePool || p.isUndefined() {
		return true
	}
	isProduct := func(listed *fsmpb.PoolProduct) bool { return listed.Name == product }
	return slices.ContainsFunc(p.definition.Pool.Products, isProduct)
}

// capacityFor returns how many of the pool's seats a product can use.
func (p *trackedPool) capacityFor(product string) uint64 {
	if isMonitored := p.definition.Watch != nil; isMonitored {
		// The product's cap doesn't apply to the users of a monitored server.
		return p.definition.Pool.Size
	}
	return seats.UsableSeats(p.definition.Pool, product)
}

// contribution is what a pool, or one of its products, adds to its counters.
type contribution struct {
	seats, tickets int64
	size           uint64
	exists, logged bool
	origin         Origin
	counters       []*hourCounter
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
	isOldTicket := c.tickets != 0 && c.atMs < a.nowMs
	queued := c.queued && !isOldTicket
	a.Advance(c.atMs)
	if c.definition != nil {
		a.definePool(c.pool, c.definition, c.deleted, c.atMs)
		return
	}
	// A denied request may name a pool or a product that doesn't exist. Any other change proves that they do.
	provesExistence := c.denials == 0
	pool := a.ensurePool(c.pool, provesExistence, c.atMs)
	a.addToCounters(pool.contributions[wholePool], c, queued)
	if c.product == wholePool {
		return
	}
	if pool.contributions[c.product] == nil && provesExistence {
		pool.contributions[c.product] = new(contribution)
		a.attach(pool, c.product)
	}
	if part := pool.contributions[c.product]; part != nil {
		a.addToCounters(part, c, queued)
	}
}

// ensurePool returns the pool with a name. The audit trail may begin after a pool was defined, so an unknown pool gets
// a definition with only its name. Until it is known to exist, it is treated like a deleted pool: its denials count,
// and it is forgotten at the end of the hour.
func (a *Aggregator) ensurePool(name string, knownToExist bool, atMs int64) *trackedPool {
	pool := a.pools[name]
	if pool == nil || (knownToExist && pool.isKnownOnlyFromDenials()) {
		nameOnly := &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}}
		treatAsDeleted := !knownToExist
		a.definePool(name, nameOnly, treatAsDeleted, atMs)
	}
	return a.pools[name]
}

func (a *Aggregator) addToCounters(part *contribution, c *Change, queued bool) {
	part.seats += c.seats
	part.tickets += c.tickets
	for _, counter := range part.counters {
		counter.adjust(a.nowMs, c.seats, c.tickets)
		counter.SeatMs += c.earlierSeatMs
		counter.Denials += c.denials
		if c.shortage {
			counter.ShortageDenials += c.denials
		}
		if queued {
			counter.Queued++
		}
	}
}

// adjust changes the seats in use and the length of the queue.
func (c *hourCounter) adjust(now, seats, tickets int64) {
	c.accumulate(now)
	c.seats += seats
	c.tickets += tickets
	c.changed = true
	c.Peak = max(c.Peak, uint64(max(c.seats, 0)))
}

// accumulate adds the seat time and the waiting time up to a moment.
func (c *hourCounter) accumulate(until int64) {
	c.SeatMs += uint64(max(c.seats*(until-c.countedUntilMs), 0))
	c.WaitMs += uint64(max(c.tickets*(until-c.countedUntilMs), 0))
	if c.countMonitoredPools() > 0 {
		c.accumulateMonitored(uint64(max(until-c.countedUntilMs, 0)))
	}
	c.countedUntilMs = until
}

func (c *hourCounter) countMonitoredPools() int { return c.existing - c.byOrigin[OriginLicet] }

// accumulateMonitored adds a length of time in which at least one of the counter's pools was monitored.
func (c *hourCounter) accumulateMonitored(ms uint64) {
	// One stale pool marks the whole hour as stale, but StaleMs counts only the time in which all pools were stale.
	stalePools := c.byOrigin[OriginStale]
	if stalePools > 0 && ms > 0 {
		c.Origin = OriginStale
	} else if c.Origin == OriginLicet {
		c.Origin = OriginMonitored
	}
	if stalePools == c.existing {
		c.StaleMs += ms
		return
	}
	if allLogsAreRead := c.logged == c.countMonitoredPools(); allLogsAreRead {
		c.LoggedMs += ms
	}
	if !c.isSum() && c.isMonitoredPoolFull() {
		c.FullMs += ms
	}
}

// isMonitoredPoolFull reports whether all seats are in use or reserved, or the free ones are too few for any request.
func (c *hourCounter) isMonitoredPoolFull() bool {
	allTaken := c.seats > 0 && uint64(c.seats)+c.watch.GetReserved() >= c.Size
	return allTaken || c.watch.GetNoRoom()
}

// definePool moves a pool's seats to the counters of its new definition.
func (a *Aggregator) definePool(name string, definition *fsmpb.PoolRecord, deleted bool, ms int64) {
	if a.pools == nil {
		a.pools = map[string]*trackedPool{}
		a.counters = map[Label]*hourCounter{}
	}
	pool := a.pools[name]
	if pool == nil {
		pool = &trackedPool{contributions: map[string]*contribution{wholePool: {}}}
		a.pools[name] = pool
	}
	for _, part := range pool.contributions {
		a.detach(part)
	}
	pool.definition = definition
	pool.deleted = deleted
	pool.hidden = a.Covers != nil && !a.Covers(definition.Pool, calc.TimeFromMs(ms))
	for _, product := range definition.Pool.Products {
		if pool.contributions[product.Name] == nil {
			pool.contributions[product.Name] = new(contribution)
		}
	}
	for _, product := range slices.Sorted(maps.Keys(pool.contributions)) {
		a.attach(pool, product)
	}
}

// attach updates the contribution of a product, or of wholePool, from the pool's definition. It then adds the
// contribution to its counters, unless the aggregator is to leave that pool or product out.
func (a *Aggregator) attach(pool *trackedPool, product string) {
	part := pool.contributions[product]
	inPool := pool.hasProduct(product)
	part.size = pool.capacityFor(product)
	part.exists = inPool && !pool.deleted
	otherProduct := a.Product != "" && a.Product != product
	if pool.hidden || otherProduct {
		return
	}
	for _, label := range LabelsOf(pool.definition, product) {
		if wanted := a.Levels&label.Level != 0; !wanted {
			continue
		}
		counter := a.counterFor(label)
		counter.adjust(a.nowMs, part.seats, part.tickets)
		counter.attached++
		switch {
		case counter.isSum() && part.exists:
			counter.Size += part.size
		case !counter.isSum() && inPool:
			// Unlike a sum, a pool's own counter shows its size even after the pool was deleted.
			counter.Size = part.size
		}
		if part.exists {
			counter.watch = pool.definition.Watch
			part.origin = originOf(pool.definition)
			part.logged = counter.watch.GetLogged()
			counter.countExisting(part, 1)
		}
		part.counters = append(part.counters, counter)
	}
}

// countExisting adds a contribution to the counts of existing ones, or takes it out if delta is -1.
func (c *hourCounter) countExisting(part *contribution, delta int) {
	c.existing += delta
	c.byOrigin[part.origin] += delta
	if part.logged {
		c.logged += delta
	}
}

// detach takes a contribution out of its counters.
func (a *Aggregator) detach(part *contribution) {
	for _, counter := range part.counters {
		counter.adjust(a.nowMs, -part.seats, -part.tickets)
		counter.attached--
		if part.exists {
			counter.countExisting(part, -1)
		}
		if part.exists && counter.isSum() {
			counter.Size -= part.size
		}
	}
	part.counters = nil
}

// LabelsOf returns the labels under which a product of a pool counts, or the whole pool if product is empty. The
// pool's own label is first, and the sums follow.
func LabelsOf(record *fsmpb.PoolRecord, product string) []Label {
	site := record.Pool.Site
	own := Label{
		Level:     PerPool,
		Pool:      record.Pool.Name,
		Product:   product,
		Site:      site,
		Contract:  record.Pool.Contract,
		CreatedMs: record.CreatedMs,
	}
	if product == wholePool {
		return []Label{own, {Level: PerSite, Site: site}}
	}
	own.Level = PerPoolProduct
	return []Label{own, {Level: PerProduct, Product: product}, {Level: PerSiteProduct, Product: product, Site: site}}
}

func (a *Aggregator) counterFor(label Label) *hourCounter {
	counter := a.counters[label]
	if counter == nil {
		counter = &hourCounter{Hour: Hour{Label: label, From: calc.TimeFromMs(a.nowMs)}, countedUntilMs: a.nowMs}
		a.counters[label] = counter
		a.order = append(a.order, counter)
	}
	return counter
}

// hasStarted reports whether the first hour has been opened.
func (a *Aggregator) hasStarted() bool { return a.hourEndMs != 0 }

// Advance closes the hours that end at or before a time. It opens the first hour once the time has reached From.
func (a *Aggregator) Advance(ms int64) {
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
	a.prune()
	a.openHour(max(startMs, a.nowMs))
}

// SkipSilence skips a period without changes that ends at the time to, if the period is longer than limit. Otherwise
// Advance would report each of its hours.
func (a *Aggregator) SkipSilence(to time.Time, limit time.Duration) {
	switch {
	case a.hasStarted() && to.Sub(calc.TimeFromMs(a.nowMs)) > limit:
		a.Advance(a.hourEndMs) // close the current hour
		a.openHour(to.Truncate(time.Hour).UnixMilli())
	case !a.hasStarted() && a.pools != nil && to.Sub(a.From) > limit:
		// Pools are known, so openFirstHour would start at From. Move From to the end of the silence.
		a.From = to.Truncate(time.Hour)
	}
}

// Finish closes the last hour, which may be incomplete.
func (a *Aggregator) Finish(until time.Time) error {
	a.Advance(until.UnixMilli())
	if a.hasStarted() && a.Err == nil {
		a.closeHour(a.nowMs)
	}
	return a.Err
}

// closeHour visits the current hour of all counters, and opens the next one.
func (a *Aggregator) closeHour(at int64) {
	a.nowMs = at
	for _, counter := range a.order {
		counter.accumulate(at)
		counter.To = calc.TimeFromMs(at)
		counter.Gone = counter.existing == 0
		hasDuration := counter.To.After(counter.From) // false if Finish closes an hour that has only just begun
		if counter.changed || hasDuration {
			a.Visit(&counter.Hour)
		}
	}
	a.prune()
	a.openHour(at)
}

// openHour resets the counters for the hour, or the rest of the hour, that starts at a time.
func (a *Aggregator) openHour(at int64) {
	a.nowMs = at
	a.hourEndMs = at - at%calc.HourMs + calc.HourMs
	for _, counter := range a.order {
		counter.Hour = Hour{
			Label: counter.Label,
			From:  calc.TimeFromMs(at),
			Peak:  uint64(max(counter.seats, 0)),
			Size:  counter.Size,
		}
		counter.countedUntilMs = at
		counter.changed = false
	}
}

// prune forgets deleted pools and products once their last seat is free.
func (a *Aggregator) prune() {
	isUnusedOrHasDeleted := func(c *hourCounter) bool { return c.attached == 0 || c.existing < c.attached }
	if !slices.ContainsFunc(a.order, isUnusedOrHasDeleted) {
		return
	}
	for name, pool := range a.pools {
		for product, part := range pool.contributions {
			if !part.exists && part.seats == 0 && part.tickets == 0 {
				a.detach(part)
				delete(pool.contributions, product)
			}
		}
		if wholePoolGone := pool.contributions[wholePool] == nil; wholePoolGone {
			for _, part := range pool.contributions {
				a.detach(part)
			}
			delete(a.pools, name)
		}
	}
	maps.DeleteFunc(a.counters, func(_ Label, c *hourCounter) bool { return c.attached == 0 })
	a.order = slices.DeleteFunc(a.order, func(c *hourCounter) bool { return c.attached == 0 })
}
