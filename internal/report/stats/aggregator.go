package stats

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// wholePool takes the place of a product's name where all products of a pool are meant together.
const wholePool = ""

// Change is the part of an event that matters for the statistics. It has no names of people.
type Change struct {
	pool, product          string
	atMs                   int64
	seatDelta, ticketDelta int64
	denials                uint64
	partitionSeatMs        uint64
	// definition is set if the change defines or deletes the pool.
	definition                           *fsmpb.PoolRecord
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
	case events.ServerQueued:
		c.queuedForShortage = true
	case events.TicketMoved: // not a new request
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
	turns           turns
	// nowMs is the time of the last change. hourEndMs is the end of the current hour, or 0 before From.
	nowMs, hourEndMs int64
}

// AddEvent counts an event. Events must come in order of time.
func (a *Aggregator) AddEvent(event *events.Event) {
	if change, ok := ChangeOf(event); ok {
		a.AddChange(&change)
	}
}

// AddChange counts a change. Changes must come in order of time.
func (a *Aggregator) AddChange(c *Change) {
	if (a.Pool != "" && a.Pool != c.pool) || (!a.To.IsZero() && c.atMs >= a.To.UnixMilli()) {
		return
	}
	// A ticket with a time in the past comes from a snapshot of the seats. It lengthens the queue, but doesn't count
	// as a newly queued request.
	queued := c.queuedForShortage && (c.ticketDelta == 0 || c.atMs >= a.nowMs)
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
		a.adjustUsage(counter, c.seatDelta, c.ticketDelta)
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

func (a *Aggregator) hasStarted() bool { return a.hourEndMs != 0 }

// AdvanceTo closes the hours that end at or before a time. It opens the first hour once the time has reached From.
func (a *Aggregator) AdvanceTo(ms int64) {
	if !a.hasStarted() && ms >= a.From.UnixMilli() {
		startMs := a.From.UnixMilli()
		if a.pools == nil {
			startMs = ms // the hours before the first pool have nothing to report
		}
		a.forgetDeleted()
		a.openHour(max(startMs, a.nowMs))
	}
	for a.hasStarted() && a.hourEndMs <= ms && a.Err == nil {
		end := a.hourEndMs
		a.closeHour(end)
		if a.AfterHour != nil {
			a.Err = a.AfterHour(core.TimeFromMs(end))
		}
	}
	a.nowMs = max(a.nowMs, ms)
}

// SkipSilence skips a period without changes that ends at the time to, if the period is longer than limit. Otherwise
// AdvanceTo would report each of its hours.
func (a *Aggregator) SkipSilence(to time.Time, limit time.Duration) {
	switch {
	case a.hasStarted() && to.Sub(core.TimeFromMs(a.nowMs)) > limit:
		a.AdvanceTo(a.hourEndMs) // close the current hour
		a.openHour(to.Truncate(time.Hour).UnixMilli())
	case !a.hasStarted() && a.pools != nil && to.Sub(a.From) > limit:
		// Pools are known, so AdvanceTo would start at From. Move From to the end of the silence.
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

func (a *Aggregator) closeHour(at int64) {
	a.nowMs = at
	for _, counter := range a.orderedCounters {
		counter.addElapsedTime(at)
		counter.To = core.TimeFromMs(at)
		counter.Deleted = counter.liveCount == 0
		counter.Steps = encodeSteps(counter.steps)
		if counter.changedThisHour || counter.To.After(counter.From) { // Finish may close an hour that has just begun
			a.VisitHour(&counter.Hour)
		}
	}
	a.forgetDeleted()
	a.openHour(at)
}

// openHour resets the counters for the hour, or the rest of the hour, that starts at a time.
func (a *Aggregator) openHour(at int64) {
	a.nowMs = at
	a.hourEndMs = at - at%core.HourMs + core.HourMs
	a.turns = turns{}
	for _, counter := range a.orderedCounters {
		counter.Hour = Hour{
			Label: counter.Label,
			From:  core.TimeFromMs(at),
			Peak:  uint64(max(counter.seatsInUse, 0)),
			Size:  counter.Size, Kind: counter.Kind, Withheld: counter.Withheld,
		}
		counter.countedUntilMs = at
		counter.changedThisHour = false
		counter.steps = counter.steps[:0]
	}
}

type hourCounter struct {
	Hour
	// Hour's SeatMs and WaitMs include the current seats and queue up to countedUntilMs.
	seatsInUse, queueLength, countedUntilMs int64
	// A contribution is live until its pool or product is deleted. After that, it stays in contributionCount until its
	// last seat is free.
	contributionCount, liveCount int
	changedThisHour              bool
	steps                        []step
	liveByOrigin                 [OriginStale + 1]int
	// liveWithLog counts the live contributions from monitored servers whose logs licet reads.
	liveWithLog int
	// monitoring is the monitoring state of the counter's pool. It means nothing for sums.
	monitoring *fsmpb.Watch
	// expiryMs is the valid_until of the counter's pool, or 0.
	expiryMs int64
}

func (c *hourCounter) isSum() bool { return c.Level&SumLevels != 0 }

func (a *Aggregator) adjustUsage(c *hourCounter, seats, tickets int64) {
	c.addElapsedTime(a.nowMs)
	if seats != 0 && !c.isSum() {
		c.steps = a.turns.record(c.steps, c.seatsInUse, c.seatsInUse+seats)
	}
	c.seatsInUse += seats
	c.queueLength += tickets
	c.changedThisHour = true
	c.Peak = max(c.Peak, uint64(max(c.seatsInUse, 0)))
}

func (c *hourCounter) addElapsedTime(until int64) {
	c.SeatMs += uint64(max(c.seatsInUse*(until-c.countedUntilMs), 0))
	c.WaitMs += uint64(max(c.queueLength*(until-c.countedUntilMs), 0))
	if monitoredPools := c.liveCount - c.liveByOrigin[OriginLicet]; monitoredPools > 0 {
		c.addMonitoredTime(uint64(max(until-c.countedUntilMs, 0)), monitoredPools)
	} else if c.expiryMs != 0 {
		c.ExpiredMs += uint64(max(until-max(c.countedUntilMs, c.expiryMs), 0))
	}
	c.countedUntilMs = until
}

func (c *hourCounter) addMonitoredTime(ms uint64, monitoredPools int) {
	// One stale pool marks the whole hour as stale, but StaleMs counts only the time in which all pools were stale.
	stalePools := c.liveByOrigin[OriginStale]
	if stalePools > 0 && ms > 0 {
		c.Origin = OriginStale
	} else if c.Origin == OriginLicet {
		c.Origin = OriginMonitored
	}
	if stalePools == c.liveCount {
		c.StaleMs += ms
		return
	}
	if c.liveWithLog == monitoredPools {
		c.LoggedMs += ms
	}
	// A pool is also full if its free seats are reserved, or too few for any request.
	allTaken := c.seatsInUse > 0 && uint64(c.seatsInUse)+c.monitoring.GetReserved() >= c.Size
	if !c.isSum() && (allTaken || c.monitoring.GetNoRoom()) {
		c.FullMs += ms
	}
}

func (c *hourCounter) adjustLiveCounts(part *contribution, delta int) {
	c.liveCount += delta
	c.liveByOrigin[part.origin] += delta
	if part.hasLog {
		c.liveWithLog += delta
	}
}

// trackedPool is what the aggregator knows about a pool. An excluded pool feeds no counter.
type trackedPool struct {
	definition        *fsmpb.PoolRecord
	allotments        Allotments
	deleted, excluded bool
	// contributions are by product, with one more under wholePool.
	contributions map[string]*contribution
}

// isUndefined reports whether only the pool's name is known. Every real definition has a contract.
func (p *trackedPool) isUndefined() bool { return p.definition.Pool.Contract == "" }

// hasProduct reports whether the pool's definition lists a product. An undefined pool may have any product.
func (p *trackedPool) hasProduct(product string) bool {
	return product == wholePool || p.isUndefined() || (&pools.Pool{Pool: p.definition.Pool}).Product(product) != nil
}

// contribution is what a pool, or one of its products, adds to its counters. It remembers the values, so that
// detachContribution can subtract exactly what was added.
// Once the pool or its product is deleted, it is no longer live: its seats still count, but sums leave out its size.
type contribution struct {
	seatsInUse, queueLength int64
	size                    uint64
	isLive, hasLog          bool
	origin                  Origin
	counters                []*hourCounter
}

// findOrAddPool returns the pool with a name. The audit trail may begin after a pool was defined, so an unknown pool
// gets a definition with only its name. Until it is known to exist, it is treated like a deleted pool: its denials
// count, and it is forgotten at the end of the hour.
func (a *Aggregator) findOrAddPool(name string, knownToExist bool, atMs int64) *trackedPool {
	pool := a.pools[name]
	if pool == nil || (knownToExist && pool.deleted && pool.isUndefined()) {
		a.definePool(name, &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}}, !knownToExist, atMs)
	}
	return a.pools[name]
}

func (a *Aggregator) definePool(name string, definition *fsmpb.PoolRecord, deleted bool, ms int64) {
	if a.pools == nil {
		a.counters = map[Label]*hourCounter{}
	}
	pool := core.Entry(&a.pools, name)
	if pool.contributions == nil {
		pool.contributions = map[string]*contribution{wholePool: {}}
	}
	for _, part := range pool.contributions {
		a.detachContribution(part)
	}
	pool.definition, pool.allotments = definition, AllotmentsOf(definition)
	pool.deleted = deleted
	pool.excluded = a.IncludesPool != nil && !a.IncludesPool(definition.Pool, core.TimeFromMs(ms))
	for _, product := range definition.Pool.Products {
		core.Entry(&pool.contributions, product.Name)
	}
	for _, product := range slices.Sorted(maps.Keys(pool.contributions)) {
		a.attachContribution(pool, product)
	}
}

func (a *Aggregator) attachContribution(pool *trackedPool, product string) {
	part := pool.contributions[product]
	poolHasProduct := pool.hasProduct(product)
	part.size = pool.definition.Pool.Size
	if pool.definition.Watch == nil { // the product's cap doesn't apply to the users of a monitored server
		part.size = pools.UsableSeats(pool.definition.Pool, product)
	}
	part.isLive = poolHasProduct && !pool.deleted
	if pool.excluded || (a.Product != "" && a.Product != product) {
		return
	}
	for _, label := range labelsOf(pool.definition, product) {
		if a.Levels&label.Level == 0 {
			continue
		}
		counter := a.counters[label]
		if counter == nil {
			counter = &hourCounter{Label: label, From: core.TimeFromMs(a.nowMs), countedUntilMs: a.nowMs}
			a.counters[label] = counter
			a.orderedCounters = append(a.orderedCounters, counter)
		}
		a.adjustUsage(counter, part.seatsInUse, part.queueLength)
		counter.contributionCount++
		switch {
		case counter.isSum() && part.isLive:
			counter.Size += part.size
		case !counter.isSum() && poolHasProduct:
			// Unlike a sum, a pool's own counter shows its size even after the pool was deleted.
			counter.Size, counter.Kind = part.size, KindOf(pool.definition.Pool)
			line := cmp.Or(product, pool.definition.Stock.GetUnits())
			counter.Withheld = part.size - pool.allotments.Seats(line, part.size)
			counter.expiryMs = pool.definition.Pool.ValidUntilMs
		}
		if part.isLive {
			counter.monitoring = pool.definition.Watch
			part.origin = originOf(pool.definition)
			part.hasLog = counter.monitoring.GetLogged()
			counter.adjustLiveCounts(part, 1)
		}
		part.counters = append(part.counters, counter)
	}
}

func (a *Aggregator) detachContribution(part *contribution) {
	for _, counter := range part.counters {
		a.adjustUsage(counter, -part.seatsInUse, -part.queueLength)
		counter.contributionCount--
		if part.isLive {
			counter.adjustLiveCounts(part, -1)
		}
		if part.isLive && counter.isSum() {
			counter.Size -= part.size
		}
	}
	part.counters = nil
}

func labelsOf(record *fsmpb.PoolRecord, product string) []Label {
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

// forgetDeleted forgets deleted pools and products once their last seat is free.
func (a *Aggregator) forgetDeleted() {
	isUnused := func(c *hourCounter) bool { return c.contributionCount == 0 }
	needsCleanup := func(c *hourCounter) bool { return isUnused(c) || c.liveCount < c.contributionCount }
	if !slices.ContainsFunc(a.orderedCounters, needsCleanup) {
		return
	}
	for name, pool := range a.pools {
		for product, part := range pool.contributions {
			if !part.isLive && part.seatsInUse == 0 && part.queueLength == 0 {
				a.detachContribution(part)
				delete(pool.contributions, product)
			}
		}
		if pool.contributions[wholePool] == nil {
			for _, part := range pool.contributions {
				a.detachContribution(part)
			}
			delete(a.pools, name)
		}
	}
	maps.DeleteFunc(a.counters, func(_ Label, c *hourCounter) bool { return isUnused(c) })
	a.orderedCounters = slices.DeleteFunc(a.orderedCounters, isUnused)
}
