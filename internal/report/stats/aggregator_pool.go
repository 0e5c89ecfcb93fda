package stats

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file connects pools to the Aggregator's hourly counters. For example, the pool design at the site lyon feeds its
// own counter and the sum for lyon. If the pool moves to paris, its seats are detached from those counters and attached
// to new ones.

// trackedPool is what the aggregator knows about a pool. The audit trail may begin after the pool was defined:
//
//	the trail has shown                  isUndefined  deleted
//	its definition                       false        false
//	its definition and its deletion      false        true
//	only that it is in use               true         false
//	only denials, so it may not exist    true         true
//
// Independently of that, a pool is excluded if the report leaves it out. It then feeds no counter.
type trackedPool struct {
	// definition has only a name if no audit entry has defined the pool.
	definition        *fsmpb.PoolRecord
	deleted, excluded bool
	// contributions are by product, with one more under wholePool.
	contributions map[string]*contribution
}

// isUndefined reports whether only the pool's name is known. Every real definition has a contract.
func (p *trackedPool) isUndefined() bool { return p.definition.Pool.Contract == "" }

// isKnownOnlyFromDenials reports whether nothing has shown yet that the pool exists. See findOrAddPool.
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

// contribution is what a pool, or one of its products, adds to its counters. It remembers the values, so that
// detachContribution can subtract exactly what was added.
//
// isLive is true while the pool exists and has the product. Afterwards its remaining seats still count, but its size is
// left out of the sums. origin says whether licet grants the seats, or only monitors another license server
// (definition.Watch), and hasLog whether licet reads that server's log.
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
	if pool == nil || (knownToExist && pool.isKnownOnlyFromDenials()) {
		nameOnly := &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}}
		treatAsDeleted := !knownToExist
		a.definePool(name, nameOnly, treatAsDeleted, atMs)
	}
	return a.pools[name]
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
		a.detachContribution(part)
	}
	pool.definition = definition
	pool.deleted = deleted
	pool.excluded = a.IncludesPool != nil && !a.IncludesPool(definition.Pool, calc.TimeFromMs(ms))
	for _, product := range definition.Pool.Products {
		if pool.contributions[product.Name] == nil {
			pool.contributions[product.Name] = new(contribution)
		}
	}
	for _, product := range slices.Sorted(maps.Keys(pool.contributions)) {
		a.attachContribution(pool, product)
	}
}

// attachContribution updates the contribution of a product, or of wholePool, from the pool's definition. It then adds
// the contribution to its counters, unless the aggregator is to leave that pool or product out.
func (a *Aggregator) attachContribution(pool *trackedPool, product string) {
	part := pool.contributions[product]
	poolHasProduct := pool.hasProduct(product)
	part.size = pool.capacityFor(product)
	part.isLive = poolHasProduct && !pool.deleted
	otherProduct := a.Product != "" && a.Product != product
	if pool.excluded || otherProduct {
		return
	}
	for _, label := range LabelsOf(pool.definition, product) {
		if wanted := a.Levels&label.Level != 0; !wanted {
			continue
		}
		counter := a.findOrAddCounter(label)
		counter.adjustUsage(a.nowMs, part.seatsInUse, part.queueLength)
		counter.contributionCount++
		switch {
		case counter.isSum() && part.isLive:
			counter.Size += part.size
		case !counter.isSum() && poolHasProduct:
			// Unlike a sum, a pool's own counter shows its size even after the pool was deleted.
			counter.Size = part.size
		}
		if part.isLive {
			// A counter counts its live contributions by origin and hasLog. Both depend only on the definition, so
			// every pass of the loop sets the same values.
			counter.monitoring = pool.definition.Watch
			part.origin = originOf(pool.definition)
			part.hasLog = counter.monitoring.GetLogged()
			counter.adjustLiveCounts(part, 1)
		}
		part.counters = append(part.counters, counter)
	}
}

// detachContribution takes a contribution out of its counters.
func (a *Aggregator) detachContribution(part *contribution) {
	for _, counter := range part.counters {
		counter.adjustUsage(a.nowMs, -part.seatsInUse, -part.queueLength)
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

func (a *Aggregator) findOrAddCounter(label Label) *hourCounter {
	counter := a.counters[label]
	if counter == nil {
		counter = &hourCounter{Hour: Hour{Label: label, From: calc.TimeFromMs(a.nowMs)}, countedUntilMs: a.nowMs}
		a.counters[label] = counter
		a.orderedCounters = append(a.orderedCounters, counter)
	}
	return counter
}

// forgetDeleted forgets deleted pools and products once their last seat is free.
func (a *Aggregator) forgetDeleted() {
	isUnusedOrHasDeleted := func(c *hourCounter) bool {
		return c.contributionCount == 0 || c.liveCount < c.contributionCount
	}
	if !slices.ContainsFunc(a.orderedCounters, isUnusedOrHasDeleted) {
		return
	}
	for name, pool := range a.pools {
		for product, part := range pool.contributions {
			if !part.isLive && part.seatsInUse == 0 && part.queueLength == 0 {
				a.detachContribution(part)
				delete(pool.contributions, product)
			}
		}
		if wholePoolGone := pool.contributions[wholePool] == nil; wholePoolGone {
			for _, part := range pool.contributions {
				a.detachContribution(part)
			}
			delete(a.pools, name)
		}
	}
	maps.DeleteFunc(a.counters, func(_ Label, c *hourCounter) bool { return c.contributionCount == 0 })
	a.orderedCounters = slices.DeleteFunc(a.orderedCounters, func(c *hourCounter) bool {
		return c.contributionCount == 0
	})
}
