package report

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// This file works out what the use of a seat costs, so that a report can charge it to users. Most pools are priced by
// product. In a pool of units, all products take their seats from one supply, such as credits, and only that supply has
// a price.

// loadPrices returns the prices that the user may see, and sets the answer's currency.
func (r *reportRun) loadPrices() base.Quantities {
	if len(r.source.Prices) > 0 {
		r.Currency = r.settings().Currency
	}
	return r.source.Prices
}

// billedAs returns the pool and product that a seat is paid under. In a pool of units, that is the product that
// grants the units.
func (r *reportRun) billedAs(pool, product string) poolProduct {
	return poolProduct{pool, cmp.Or(r.unitPools[pool].GetUnits(), product)}
}

// centsPerSeatMs returns the price of using a seat for a millisecond, by pool and product. A pool's whole cost is
// spread over the time in which it was used, so its users also pay for its idle time.
func (r *reportRun) centsPerSeatMs() (map[poolProduct]float64, error) {
	if len(r.loadPrices()) == 0 {
		return nil, nil
	}
	knownUnitPools := len(r.unitPools)
	costs, err := r.sumPoolCosts()
	if err == nil && len(r.unitPools) > knownUnitPools {
		// The statistics have revealed a deleted pool of units, whose hours were not all read as such.
		costs, err = r.sumPoolCosts()
	}
	rates := map[poolProduct]float64{}
	for key, total := range costs {
		if r.isShared(key.Pool) {
			// A shared pool has no seats of its own, so it pays for its peak.
			total.ownedSeatHours = float64(total.peak) * total.hours
		}
		const hoursPerYear = 365 * 24
		periodCents := float64(total.centsPerSeatYear) * total.ownedSeatHours / hoursPerYear
		rates[key] = periodCents / max(total.usedSeatMs, 1)
	}
	return rates, err
}

// poolCost has the totals from which the cost of a pool's product is computed.
type poolCost struct {
	hours, ownedSeatHours, usedSeatMs float64
	peak, centsPerSeatYear            uint64
}

// sumPoolCosts adds up the seats that each pool owned and used in the report's period.
func (r *reportRun) sumPoolCosts() (map[poolProduct]*poolCost, error) {
	span := core.Span{Pool: r.question.Pool, Product: r.question.Product, From: r.From, To: r.question.To}
	levels := stats.PerPoolProduct
	if len(r.unitPools) > 0 {
		// All products of such a pool share its units.
		span.Product = ""
		levels = stats.PerPool | stats.PerPoolProduct
	}
	costs := map[poolProduct]*poolCost{}
	scan := &reportRun{source: r.source, question: Question{Span: span}, percentDone: r.percentDone}
	scan.unitPools = r.unitPools
	err := scan.visitHours(span.From, levels, func(hour *stats.Hour) {
		// A pool of units is priced as a whole, and any other pool by product.
		isWholePool := hour.Level == stats.PerPool
		countsUnits := r.unitPools[hour.Pool] != nil
		if isWholePool != countsUnits {
			return
		}
		key := r.billedAs(hour.Pool, hour.Product)
		total := costs[key]
		hours := hour.CoveredTime().Hours()
		if total == nil {
			product := base.ProductKey(contracts.VendorOf(hour.Contract), key.Product)
			total = &poolCost{centsPerSeatYear: r.source.Prices.Get(product)}
			costs[key] = total
		}
		total.hours += hours
		total.ownedSeatHours += float64(hour.Size) * hours
		total.usedSeatMs += float64(hour.SeatMs)
		total.peak = max(total.peak, hour.Peak)
	})
	return costs, err
}

func (r *reportRun) isShared(pool string) bool {
	if r.source.State == nil {
		return false
	}
	definition, refusal := r.source.State.Pool(pool)
	return refusal == nil && definition.Shared
}
