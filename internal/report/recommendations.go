package report

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// This file gathers the data for recommendations. One of its steps is a replay, which simulates a pool's recorded
// requests with other numbers of seats.

// answerRecommendations makes the report "verdict", which says how many seats of each product to buy, move or drop.
// It reads the hourly statistics, replays each pool's requests, and leaves the decision to package recommend.
func (r *reportRun) answerRecommendations() error {
	products, err := r.readProductUsage()
	if err != nil {
		return err
	}
	r.markProtectedPools(products)
	if err := r.simulateDemand(products); err != nil {
		return err
	}
	if err := r.countDaysFilledTogether(products); err != nil {
		return err
	}
	prices := r.loadPrices()
	r.Recommendations = []recommend.Recommendation{}
	for _, product := range products {
		r.countOwnedSeats(product)
		product.PriceCents = float64(prices.Get(base.ProductKey(product.VendorID, product.Name)))
		result := product.Recommend(recommend.Recommendation{Target: r.target(), Currency: r.Currency}, r.Until)
		if slices.ContainsFunc(products, product.ClashesWithOtherVendor) {
			result.Vendor = r.vendorName(product.VendorID)
		}
		result.CountsUnits = product.SeatOrUnit == "unit"
		r.Recommendations = append(r.Recommendations, result)
	}
	if len(products) == 0 && r.question.Product != "" {
		r.notef("no pool had the product %s at the end of this period", r.question.Product)
	}
	return nil
}

// countDaysFilledTogether counts the days on which several products together filled a pool. The statistics of a single
// product don't show those days, so it reads the statistics of the whole pools.
func (r *reportRun) countDaysFilledTogether(products []*recommend.ProductUsage) error {
	usagesByPool := map[string][]*recommend.PoolUsage{}
	for _, product := range products {
		for _, pool := range product.PoolUsages {
			productsUnknown := pool.Definition == nil && !pool.Monitored
			if productsUnknown || len(pool.Definition.GetPool().GetProducts()) > 1 {
				usagesByPool[pool.Pool] = append(usagesByPool[pool.Pool], pool)
			}
		}
	}
	if len(usagesByPool) == 0 {
		return nil
	}
	span := core.Span{From: r.question.From, To: r.question.To}
	scan := &reportRun{source: r.source, question: Question{Span: span}, percentDone: r.percentDone}
	return scan.visitHours(r.question.From, stats.PerPool, func(hour *stats.Hour) {
		for _, pool := range usagesByPool[hour.Pool] {
			pool.CountFullDay(hour)
		}
	})
}

// settings returns the cluster's settings, or the defaults for a report without a running node.
func (r *reportRun) settings() base.Settings {
	if r.source.State == nil {
		return base.DefaultSettings
	}
	return r.source.State.Settings()
}

// target returns how many unserved requests, and how long a wait, the recommended seats may cause.
func (r *reportRun) target() replay.Target {
	return replay.Target{
		UnservedPerThousand: r.settings().MissedPerThousand,
		JobWaitMinutes:      r.settings().JobWaitMinutes,
	}
}

// markProtectedPools marks the hosted customers' pools for which the vendor forbids recommending fewer seats (rule
// M7).
func (r *reportRun) markProtectedPools(products []*recommend.ProductUsage) {
	for _, product := range products {
		for _, pool := range product.PoolUsages {
			pool.VendorForbidsFewerSeats = r.source.State != nil &&
				slices.ContainsFunc(pool.ContractIDs(), r.source.State.ForbidsFewerSeats)
		}
	}
}

// countOwnedSeats finds out how many seats a product's contracts grant, and how many of them are not allocated to a
// pool.
func (r *reportRun) countOwnedSeats(product *recommend.ProductUsage) {
	if r.source.UnallocatedSeats == nil {
		return
	}
	product.UnallocatedByContract = map[string]uint64{}
	for _, pool := range product.PoolUsages {
		// Shared resources, such as test rigs, have no vendor's contract, and so no unallocated seats.
		for _, contract := range slices.DeleteFunc(pool.ContractIDs(), contracts.IsResourceContract) {
			product.UnallocatedByContract[contract] = r.source.UnallocatedSeats(contract, product.Name)
		}
	}
	// The state has only today's contracts, so don't use it for a period that ended a day or more ago.
	endedLongAgo := r.isPastEnd(r.source.Now.Add(-calc.Day))
	if view := r.source.State; view != nil && !endedLongAgo {
		product.LoadBoughtSeats(view)
	}
}
