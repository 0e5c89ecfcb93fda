package report

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// A product's cost is its price for the seats that were bought. It is divided in whole cents, so it always adds up:
//
//	10 seats bought ─┬─ 4 allocated to lyon ─── lyon's users, by their seat time
//	                 ├─ 1 allocated to nice ─── unused, because nobody used that pool
//	                 ├─ 3 for shared pools ──── their users, by their seat time
//	                 └─ 2 in no pool ────────── unused
//
// The division always covers all pools, so a payer's amount doesn't depend on who asks, or on the report's filters.

const msPerYear = float64(365 * core.Day / time.Millisecond)

// Cost is what a product cost in a report's period. In a report on only some pools, it is their part of that.
type Cost struct {
	// Product grants the units, for products that cost units. Vendor is empty for the cluster's first vendor.
	Product string `json:"product"`
	Vendor  string `json:"vendor,omitempty"`
	// Total is the sum of Charged, which adds up the amounts of the report's charges, and Unused.
	Total   float64 `json:"total"`
	Charged float64 `json:"charged"`
	Unused  float64 `json:"unused"`
}

// pricedProduct is a product that is bought, with its vendor's ID.
type pricedProduct struct{ product, vendor string }

// poolSeries sums up the hours of one stats.Label.
type poolSeries struct {
	stats.Label
	sizes []*sizeSpan
	// kind is that of the last hour.
	kind stats.PoolKind
	// usedMs and paidMs are the seat time that was used, and that the series pays for at the highest price.
	usedMs, paidMs float64
	// firstUseMs is the end of the first hour with any use, or 0. It ignores the hours after the pool's expiry, because
	// the last leases end a moment later than the pool.
	firstUseMs int64
	// users are the series that share the cost: this one, or the products of a pool of units.
	users []*poolSeries
}

type sizeSpan struct {
	fromMs, untilMs int64
	seats           uint64
	// recorded is true if the statistics say which seats were allotted to the pool, and seats has only those.
	recorded bool
}

// costShare is the part of a product's cost that a series has. cost is shared by all parts of the product.
type costShare struct {
	*poolSeries
	cents float64
	cost  *Cost
}

// divideCosts returns the costs in cents, with nothing charged yet, and the shares of the report's pools.
func (r *reportRun) divideCosts() (costs []*Cost, shares []costShare, err error) {
	r.loadTariffs()
	if len(r.tariffs) == 0 {
		return nil, nil, nil
	}
	pools, err := r.readPoolSeries()
	bought := r.contractsByPricedProduct()
	keys := slices.AppendSeq(slices.Collect(maps.Keys(pools)), maps.Keys(bought))
	slices.SortFunc(keys, func(a, b pricedProduct) int {
		return cmp.Or(cmp.Compare(a.product, b.product), cmp.Compare(a.vendor, b.vendor))
	})

	for _, key := range slices.Compact(keys) {
		cost := &Cost{Product: key.product}
		if key.vendor != "" {
			cost.Vendor = r.vendorName(key.vendor)
		}
		cents := r.divideCost(key, bought[key], pools[key])
		if r.coversAllSeatsOf(key) {
			cost.Total = cents[len(cents)-1]
		}
		for i, pool := range pools[key] {
			for j, part := range apportion(cents[i], pool.users, func(x *poolSeries) float64 { return x.usedMs }) {
				if r.coversSeries(pool.users[j].Label) {
					cost.Total += part
					shares = append(shares, costShare{pool.users[j], part, cost})
				}
			}
		}
		if cost.Total > 0 {
			costs = append(costs, cost)
		}
	}
	return costs, shares, err
}

// coversAllSeatsOf reports whether the report includes a product's seats that are in no pool.
func (r *reportRun) coversAllSeatsOf(key pricedProduct) bool {
	q := r.question
	return !r.seesOnlySomePools && q.Pool == "" && q.Server == "" &&
		cmp.Or(q.Product, r.unitsProduct, key.product) == key.product &&
		(q.Vendor == "" || r.vendorID(q.Vendor) == key.vendor)
}

func (r *reportRun) coversSeries(label stats.Label) bool {
	return r.question.Matches(label.Pool, label.Product) && r.source.maySeeSeries(&label)
}

func (r *reportRun) contractsByPricedProduct() map[pricedProduct]drawings {
	found := map[pricedProduct]drawings{}
	for _, c := range allContracts(r.source.purchases.view) {
		for product := range r.source.purchases.historyOf(c.Key()) {
			if key := (pricedProduct{product, c.Vendor}); r.tariffOf(key).highest > 0 {
				if found[key] == nil {
					found[key] = drawings{}
				}
				found[key][c.Key()] = always
			}
		}
	}
	return found
}

// readPoolSeries returns the series that pay for each product with a price, in a fixed order.
func (r *reportRun) readPoolSeries() (map[pricedProduct][]*poolSeries, error) {
	knownUnitPools := len(r.unitPools)
	part := r.partFor(core.Span{From: r.From, To: r.question.To})
	part.source.MaySeePool = nil
	if knownUnitPools == 0 { // otherwise, other products may share the cost
		part.question.Product = r.question.Product
	}
	var byLabel map[stats.Label]*poolSeries
	err := part.visitHours(stats.PerPool|stats.PerPoolProduct, func(hour *stats.Hour) {
		core.Entry(&byLabel, hour.Label).add(hour, r.From, r.Until)
	})
	if err == nil && part.question.Product != "" && len(r.unitPools) > knownUnitPools {
		return r.readPoolSeries() // the statistics have revealed a deleted pool of units
	}

	list := slices.SortedFunc(maps.Values(byLabel), func(a, b *poolSeries) int {
		return cmp.Or(cmp.Compare(a.Pool, b.Pool), cmp.Compare(a.Product, b.Product),
			cmp.Compare(a.CreatedMs, b.CreatedMs), cmp.Compare(a.Contract, b.Contract), cmp.Compare(a.Site, b.Site))
	})
	trimOverlaps(list)
	payers := map[pricedProduct][]*poolSeries{}
	for _, series := range list {
		units := r.unitPools[series.Pool].GetUnits()
		payer := series.Label
		if units != "" {
			payer.Level, payer.Product = stats.PerPool, ""
		}
		if pool := byLabel[payer]; pool != nil && pool != series && series.usedMs > 0 {
			// A pool of units is its own user only until one of its products takes its place.
			pool.users = append(slices.DeleteFunc(pool.users, func(x *poolSeries) bool { return x == pool }), series)
		}
		key := pricedProduct{cmp.Or(units, series.Product), contracts.VendorOf(series.Contract)}
		if payer == series.Label && r.tariffOf(key).highest > 0 {
			series.users = []*poolSeries{series}
			payers[key] = append(payers[key], series)
		}
	}
	return payers, err
}

func (s *poolSeries) add(hour *stats.Hour, from, until time.Time) {
	s.Label, s.kind = hour.Label, hour.Kind
	s.usedMs += float64(hour.SeatMs)
	if s.firstUseMs == 0 && hour.SeatMs > 0 && hour.ExpiredTime() < hour.To.Sub(hour.From) {
		s.firstUseMs = hour.To.UnixMilli()
	}

	span := sizeSpan{
		fromMs:   max(hour.From.UnixMilli(), from.UnixMilli()),
		untilMs:  min(hour.To.Add(-hour.StaleTime()-hour.ExpiredTime()).UnixMilli(), until.UnixMilli()),
		seats:    core.SubOrZero(hour.Size, hour.Withheld),
		recorded: hour.Kind != 0,
	}
	if n := len(s.sizes); n > 0 && s.sizes[n-1].isContinuedBy(span) {
		s.sizes[n-1].untilMs = span.untilMs
	} else if span.fromMs < span.untilMs {
		s.sizes = append(s.sizes, new(span))
	}
}

func (s *sizeSpan) isContinuedBy(next sizeSpan) bool {
	return s.untilMs == next.fromMs && s.seats == next.seats && s.recorded == next.recorded
}

func (s *poolSeries) wasUsed() bool { return s.firstUseMs != 0 }

// trimOverlaps handles a pool that changes its site or contract. Its former series runs on to the end of the hour.
func trimOverlaps(list []*poolSeries) {
	byPool := map[poolProduct][]*sizeSpan{}
	for _, series := range list {
		key := poolProduct{series.Pool, series.Product}
		byPool[key] = append(byPool[key], series.sizes...)
	}
	for _, spans := range byPool {
		slices.SortStableFunc(spans, func(a, b *sizeSpan) int {
			return cmp.Or(cmp.Compare(a.fromMs, b.fromMs), cmp.Compare(a.untilMs, b.untilMs))
		})
		for i := 1; i < len(spans); i++ {
			spans[i-1].untilMs = min(spans[i-1].untilMs, spans[i].fromMs)
		}
	}
}

// divideCost returns the cents of each pool, followed by those that are left over.
func (r *reportRun) divideCost(key pricedProduct, bought drawings, pools []*poolSeries) []float64 {
	var totalMs, paidMs float64
	price := r.tariffOf(key)
	r.source.purchases.sum(key.product, bought).eachBought(r.From.UnixMilli(), r.Until.UnixMilli(),
		func(fromMs, untilMs, seats int64) { totalMs += float64(seats) * price.weighedMs(fromMs, untilMs) })
	for _, group := range r.groupByContracts(key.product, pools) {
		r.divideSeatTime(key.product, price, group)
	}

	for _, pool := range pools {
		if contracts.IsResourceContract(pool.Contract) { // shared resources and monitored pools cost what they have
			for _, size := range pool.sizes {
				pool.paidMs += float64(size.seats) * price.weighedMs(size.fromMs, size.untilMs)
			}
			totalMs += pool.paidMs
		}
		paidMs += pool.paidMs
	}
	rest := &poolSeries{paidMs: max(totalMs-paidMs, 0)}
	cents := math.Round(price.highest * totalMs / msPerYear)
	return apportion(cents, append(slices.Clip(pools), rest), func(x *poolSeries) float64 { return x.paidMs })
}

func (r *reportRun) supplyOf(product string, pool *poolSeries) *supply {
	return r.source.purchases.supplyOf(supplyKey{pool.Pool, pool.Contract, product})
}

// contractsOf returns the contracts from which a pool has drawn a product in the report's period.
func (r *reportRun) contractsOf(product string, pool *poolSeries) (keys []string) {
	for key, drawn := range r.supplyOf(product, pool).contracts {
		if drawn.overlap(r.From.UnixMilli(), r.Until.UnixMilli()) {
			keys = append(keys, key)
		}
	}
	return keys
}

// groupByContracts groups the pools that have contracts in common, directly or through other pools.
func (r *reportRun) groupByContracts(product string, pools []*poolSeries) map[string][]*poolSeries {
	parents := map[string]string{}
	root := func(key string) string {
		for parents[key] != "" {
			key = parents[key]
		}
		return key
	}
	// A pool's first contract may lack the product, so each pool is represented by one that has it.
	members := map[*poolSeries]string{}
	for _, pool := range pools {
		for _, key := range r.contractsOf(product, pool) {
			members[pool] = cmp.Or(members[pool], key)
			if a, b := root(key), root(members[pool]); a != b {
				parents[max(a, b)] = min(a, b)
			}
		}
	}

	groups := map[string][]*poolSeries{}
	for _, pool := range pools {
		groups[root(members[pool])] = append(groups[root(members[pool])], pool)
	}
	return groups
}

// kindOf returns what kind a pool was in the period. Releases up to 0.9.0 didn't record that, so for their hours it is
// today's kind. A deleted pool then counts as shared: it may have been, and so must not displace the others.
func (r *reportRun) kindOf(pool *poolSeries) stats.PoolKind {
	if definition := r.source.pools[pool.Pool].GetPool(); definition != nil {
		return cmp.Or(pool.kind, stats.KindOf(definition))
	}
	return cmp.Or(pool.kind, stats.SharedPool)
}

// divideSeatTime sets the paidMs of pools that have contracts in common. At each moment, a pool claims its size, as far
// as its own contracts have bought it. Each kind of pool gets what the earlier kinds leave, in proportion if that is
// too little. The shared pools that were used then split their total by their use.
func (r *reportRun) divideSeatTime(product string, price tariff, pools []*poolSeries) {
	const bought, poolKinds = 0, stats.SharedPool + 1 // no kind has the index 0
	var changes map[int64]*[poolKinds]int64
	adder := func(kind stats.PoolKind) func(fromMs, untilMs, seats int64) {
		return func(fromMs, untilMs, seats int64) {
			core.Entry(&changes, fromMs)[kind] += seats
			core.Entry(&changes, untilMs)[kind] -= seats
		}
	}
	isIdle := func(x *poolSeries) bool { return r.kindOf(x) == stats.SharedPool && !x.wasUsed() }
	pools = slices.DeleteFunc(pools, isIdle)
	all := drawings{}
	for _, pool := range pools {
		for _, key := range r.contractsOf(product, pool) {
			all[key] = always
		}
		r.eachClaim(product, pool, adder(r.kindOf(pool)))
		r.noteUnknownPurchase(product, pool)
	}
	r.source.purchases.sum(product, all).eachBought(r.From.UnixMilli(), r.Until.UnixMilli(), adder(bought))

	// paidBy has the time for which a claimed seat of each kind has paid up to each change.
	paidBy := map[int64][poolKinds]float64{}
	var seats [poolKinds]int64
	var lastMs int64
	for _, ms := range slices.Sorted(maps.Keys(changes)) {
		paid, left := paidBy[lastMs], seats[bought]
		for kind := stats.FixedPool; kind < poolKinds; kind++ {
			given := min(left, seats[kind])
			paid[kind] += price.weighedMs(lastMs, ms) * float64(given) / float64(max(seats[kind], 1))
			left -= given
		}
		for kind, change := range changes[ms] {
			seats[kind] += change
		}
		paidBy[ms], lastMs = paid, ms
	}

	var shared poolSeries
	for _, pool := range pools {
		kind, payer := r.kindOf(pool), pool
		if kind == stats.SharedPool {
			payer = &shared
			shared.usedMs += pool.usedMs
		}
		r.eachClaim(product, pool, func(fromMs, untilMs, seats int64) {
			payer.paidMs += float64(seats) * (paidBy[untilMs][kind] - paidBy[fromMs][kind])
		})
	}
	for _, pool := range pools {
		if r.kindOf(pool) == stats.SharedPool {
			pool.paidMs = shared.paidMs * pool.usedMs / shared.usedMs
		}
	}
}

func (r *reportRun) eachClaim(product string, pool *poolSeries, visit func(fromMs, untilMs, seats int64)) {
	for _, size := range pool.sizes {
		allotted := size.seats
		if !size.recorded {
			allotted = r.allottedSeats(pool.Pool, product, size.seats)
		}
		seats := int64(allotted & core.Mask48)
		r.supplyOf(product, pool).steps.eachBought(size.fromMs, size.untilMs, func(fromMs, untilMs, bought int64) {
			visit(fromMs, untilMs, min(seats, bought))
		})
	}
}

func (r *reportRun) noteUnknownPurchase(product string, pool *poolSeries) {
	x := r.supplyOf(product, pool)
	if len(x.steps) > 0 && pool.wasUsed() && !x.isKnownAt(pool.firstUseMs) && r.coversSeries(pool.Label) {
		r.notef("the cost of %s may be too low before %s, because an earlier release didn't record what was bought",
			product, humanize.FormatTime(core.TimeFromMs(max(x.certainFromMs, x.steps[0].fromMs))))
	}
}

// apportion divides whole cents by weight. It rounds the running sum, so the parts add up, and each is within a cent of
// its exact value. If nothing has any weight, the last item gets all.
func apportion[T any](cents float64, items []T, weightOf func(T) float64) []float64 {
	var total, sum, given float64
	for _, item := range items {
		total += weightOf(item)
	}
	parts := make([]float64, len(items))
	for i, item := range items {
		sum += weightOf(item)
		if i == len(items)-1 {
			parts[i] = cents - given
		} else if total > 0 {
			parts[i] = math.Round(cents*(sum/total)) - given
		}
		given += parts[i]
	}
	return parts
}
