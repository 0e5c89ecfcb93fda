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

// Change is the part of an event that matters for the statistics. It has no names of people.
type Change struct {
	pool, product string
	atMs          int64
	// seats and tickets are the changes in seats in use and in the length of the queue.
	seats, tickets int64
	// earlierSeatMs is seat time from a network partition that has only now become known.
	denials, earlierSeatMs uint64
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
	case events.ServerQueued:
		c.queued = true
	case events.Moved:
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

// Aggregator turns a stream of changes into Hours. It has one counter for each Label. Each pool, and each product in
// a pool, contributes to several counters: its own, and the sums for its site and its product.
type Aggregator struct {
	// Span chooses the pool and product. Changes before its From only set up the seats in use.
	core.Span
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
	seats, tickets, countedUntilMs int64
	// attached counts the contributions to this counter, and existing those whose pool or product still exists.
	attached, existing int
	changed            bool
	// byOrigin counts the existing contributions by Origin, and logged those whose server's log is read.
	byOrigin [OriginStale + 1]int
	logged   int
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
	// contributions are by product. The whole pool's is under "".
	contributions map[string]*contribution
}

// isUndefined reports whether only the pool's name is known. Every real definition has a contract.
func (p *trackedPool) isUndefined() bool { return p.definition.Pool.Contract == "" }

// isConfirmedBy reports whether a change proves the existence of a pool that only denials have mentioned so far. Such
// a pool is tracked as deleted.
func (p *trackedPool) isConfirmedBy(c *Change) bool {
	return p.deleted && p.isUndefined() && c.denials == 0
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
	// The audit trail may begin after the pool was defined. A denial may name a pool or product that doesn't exist.
	mayNotExist := c.denials > 0
	if pool := a.pools[c.pool]; pool == nil || pool.isConfirmedBy(c) {
		nameOnly := &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: c.pool}}
		a.definePool(c.pool, nameOnly, mayNotExist, c.atMs)
	}
	pool := a.pools[c.pool]
	a.addToCounters(pool.contributions[""], c, queued)
	if pool.contributions[c.product] == nil && !mayNotExist {
		pool.contributions[c.product] = new(contribution)
		a.attach(pool, c.product)
	}
	if part := pool.contributions[c.product]; part != nil && c.product != "" {
		a.addToCounters(part, c, queued)
	}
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
	hasMonitoredPool := c.byOrigin[OriginLicet] < c.existing
	if hasMonitoredPool {
		c.accumulateMonitored(uint64(max(until-c.countedUntilMs, 0)))
	}
	c.countedUntilMs = until
}

// accumulateMonitored adds time in which at least one of the counter's pools was monitored, which means that
// another license server grants its seats. The hour gets the highest Origin of its pools. The time counts as stale
// only if the data of all pools is stale, and as logged only if licet reads the logs of all monitored pools.
func (c *hourCounter) accumulateMonitored(ms uint64) {
	c.Origin = max(c.Origin, OriginMonitored)
	if c.byOrigin[OriginStale] > 0 && ms > 0 {
		c.Origin = OriginStale
	}
	if c.byOrigin[OriginStale] == c.existing {
		c.StaleMs += ms
		return
	}
	monitoredPools := c.existing - c.byOrigin[OriginLicet]
	if c.logged == monitoredPools {
		c.LoggedMs += ms
	}
	allInUse := c.seats > 0 && uint64(c.seats)+c.watch.GetReserved() >= c.Size
	if !c.isSum() && (allInUse || c.watch.GetNoRoom()) {
		c.FullMs += ms
	}
}

// definePool moves a pool's seats to the counters of its new definition.
func (a *Aggregator) definePool(name string, definition *fsmpb.PoolRecord, deleted bool, ms int64) {
	if a.pools == nil {
		a.pools = map[string]*trackedPool{}
		a.counters = map[Label]*hourCounter{}
	}
	pool := a.pools[name]
	if pool == nil {
		pool = &trackedPool{contributions: map[string]*contribution{"": {}}}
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

// attach connects the contribution of a product, or of the whole pool if product is empty, to its counters.
func (a *Aggregator) attach(pool *trackedPool, product string) {
	definition := pool.definition.Pool
	part := pool.contributions[product]
	isProduct := func(p *fsmpb.PoolProduct) bool { return p.Name == product }
	inPool := product == "" || pool.isUndefined() || slices.ContainsFunc(definition.Products, isProduct)
	part.size = seats.UsableSeats(definition, product)
	if pool.definition.Watch != nil {
		// The product's cap doesn't apply to the users of a monitored server.
		part.size = definition.Size
	}
	part.exists = inPool && !pool.deleted
	otherProduct := a.Product != "" && a.Product != product
	if pool.hidden || otherProduct {
		return
	}
	for _, label := range LabelsOf(pool.definition, product) {
		if a.Levels&label.Level == 0 {
			continue
		}
		counter := a.counterFor(label)
		counter.adjust(a.nowMs, part.seats, part.tickets)
		counter.attached++
		switch {
		case !counter.isSum() && inPool:
			// A pool's own counter shows its size even after the pool was deleted. Sums include only what exists.
			counter.Size = part.size
		case part.exists:
			counter.Size += part.size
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
	if product == "" {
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
	if from := a.From.UnixMilli(); !a.hasStarted() && ms >= from {
		if a.pools == nil {
			// No pool is known yet, so the hours since From have nothing to report.
			from = ms
		}
		a.prune()
		a.openHour(max(from, a.nowMs))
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

// SkipSilence jumps to the hour of a time without reporting the hours in between, if it is more than limit ahead.
func (a *Aggregator) SkipSilence(to time.Time, limit time.Duration) {
	switch {
	case a.hasStarted() && to.Sub(calc.TimeFromMs(a.nowMs)) > limit:
		a.Advance(a.hourEndMs) // close the current hour
		a.openHour(to.Truncate(time.Hour).UnixMilli())
	case !a.hasStarted() && a.pools != nil && to.Sub(a.From) > limit:
		// Advance would report the known pools for every hour since From.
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
		if counter.changed || counter.To.After(counter.From) {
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
	needsPruning := func(c *hourCounter) bool { return c.existing == 0 || c.existing < c.attached }
	if !slices.ContainsFunc(a.order, needsPruning) {
		return
	}
	for name, pool := range a.pools {
		for product, part := range pool.contributions {
			if !part.exists && part.seats == 0 && part.tickets == 0 {
				a.detach(part)
				delete(pool.contributions, product)
			}
		}
		if wholePoolGone := pool.contributions[""] == nil; wholePoolGone {
			for _, part := range pool.contributions {
				a.detach(part)
			}
			delete(a.pools, name)
		}
	}
	maps.DeleteFunc(a.counters, func(_ Label, c *hourCounter) bool { return c.attached == 0 })
	a.order = slices.DeleteFunc(a.order, func(c *hourCounter) bool { return c.attached == 0 })
}
