package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// answerRecommendations makes the report "verdict", which says how many seats of each product to buy, move or drop.
// It reads the hourly statistics, replays each pool's requests, and leaves the decision to package recommend.
func (r *reportRun) answerRecommendations() error {
	products, err := r.readProductUsage()
	if err != nil {
		return err
	}
	span := core.Span{Product: r.question.Product, From: r.From, To: r.question.To}
	err = r.runSubreport(span, 100, func(part *reportRun) error {
		return part.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
			return reader.simulatePools(products)
		})
	})
	if err != nil && !core.IsNoEntries(err) {
		return err
	}
	if err := r.countDaysFilledTogether(products); err != nil {
		return err
	}

	byName := map[string][]*recommend.ProductUsage{}
	for _, product := range products {
		byName[product.Name] = append(byName[product.Name], product)
	}

	r.loadLatestCurrency()
	bought := recommend.Purchases{}
	r.Recommendations = []recommend.Recommendation{}
	for _, product := range products {
		r.countOwnedSeats(product, bought)
		product.PriceCents = float64(r.source.Prices[base.ProductKey(product.VendorID, product.Name)].Latest().Cents)
		result := product.Recommend(recommend.Recommendation{Target: r.target(), Currency: r.Currency}, r.Until)
		ofOtherVendor := func(p *recommend.ProductUsage) bool { return p.VendorID != product.VendorID }
		if slices.ContainsFunc(byName[product.Name], ofOtherVendor) {
			result.Vendor = r.vendorName(product.VendorID)
		}
		result.CountsUnits = product.SeatOrUnit == "unit"
		r.Recommendations = append(r.Recommendations, result)
	}
	if view := r.source.State; view != nil && view.CustomerCount() > 0 && !r.askedByCustomer() {
		r.notef("the recommendations leave out the seats of hosted customers")
	} else if len(products) == 0 && r.question.Product != "" {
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
	return r.partFor(span).visitHours(stats.PerPool, func(hour *stats.Hour) {
		for _, pool := range usagesByPool[hour.Pool] {
			pool.CountFullDay(hour)
		}
	})
}

func (r *reportRun) settings() base.Settings {
	if r.source.State == nil {
		return base.DefaultSettings
	}
	return r.source.State.Settings()
}

func (r *reportRun) target() replay.Target {
	return replay.Target{
		UnservedPerThousand: r.settings().MissedPerThousand,
		JobWaitMinutes:      r.settings().JobWaitMinutes,
	}
}

func (r *reportRun) countOwnedSeats(product *recommend.ProductUsage, bought recommend.Purchases) {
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
	if view := r.source.State; view != nil && !r.isPastEnd(r.source.Now.Add(-core.Day)) {
		product.LoadBoughtSeats(view, bought)
	}
}

// simulatePools replays up to two pools in the background while it reads the next. When OnProgress pauses the report,
// the replays pause too.
func (r *dayReader) simulatePools(products []*recommend.ProductUsage) error {
	var replays errgroup.Group
	var mu sync.Mutex
	onProgress := r.source.OnProgress
	target := r.target()
	until := r.Until
	lockedProgress := func(percent int) error {
		mu.Lock()
		defer mu.Unlock()
		return onProgress(percent)
	}
	r.source.OnProgress = lockedProgress
	replays.SetLimit(2)
	for i, product := range products {
		r.percentDone = max(r.percentDone, 100*i/len(products))
		for _, pool := range product.PoolUsages {
			// Polling a monitored server doesn't show who was denied, so there is nothing to replay.
			if pool.IsOnlyPolled() || product.CoveredTime < stats.MinTrendDays*core.Day {
				continue
			}
			demand, err := r.readDemand(pool.Pool, pool.Product)
			if err != nil {
				_ = replays.Wait() // the error from reading comes first
				return err
			}
			pool.AdaptDemandIfMonitored(demand)
			demand.PauseOrStop = func() error { return lockedProgress(0) } // 0 leaves the progress as it is
			replays.Go(func() (failure error) {
				defer func() {
					// The API recovers only from panics in its own goroutine, and a report must not stop the node.
					if cause := recover(); cause != nil {
						failure = fmt.Errorf("the simulation of pool %s failed: %v", pool.Pool, cause)
					}
				}()
				pool.Simulate(demand, target, until)
				return nil
			})
		}
	}
	return replays.Wait()
}

// statisticsPercent is the progress of a recommendation once it has read the statistics. The replays take the rest.
const statisticsPercent = 20

type poolProduct struct{ Pool, Product string }

// readProductUsage reads the hourly statistics of the products that pools still have, in order of name.
func (r *reportRun) readProductUsage() ([]*recommend.ProductUsage, error) {
	if r.seesOnlySomePools {
		r.notef("the recommendations cover only your pools")
	}
	list, err := r.readUsageOf("seat", r.question.Product, stats.PerPoolProduct|stats.PerProduct)
	if err == nil && len(r.unitPools) > 0 {
		// The customer buys the units, so the whole usage of such a pool counts for the product that grants them.
		var units []*recommend.ProductUsage
		units, err = r.readUsageOf("unit", "", stats.PerPool)
		list = append(list, units...)
	}
	slices.SortStableFunc(list, func(a, b *recommend.ProductUsage) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.VendorID, b.VendorID))
	})
	return slices.DeleteFunc(list, func(p *recommend.ProductUsage) bool { return len(p.PoolUsages) == 0 }), err
}

func (r *reportRun) readUsageOf(seatOrUnit, only string, levels stats.Level) ([]*recommend.ProductUsage, error) {
	pools := map[poolProduct]*recommend.PoolUsage{}
	products := map[recommend.ProductKey]*recommend.ProductUsage{}
	addPool := func(hour *stats.Hour) stats.Label {
		stock := r.unitPools[hour.Pool]
		if (stock != nil) != (seatOrUnit == "unit") || (stock != nil && !r.asksAboutUnitsOf(stock)) {
			return stats.Label{}
		}
		key := poolProduct{hour.Pool, cmp.Or(stock.GetUnits(), hour.Product)}
		if pools[key] == nil {
			pools[key] = recommend.NewPoolUsage(key.Product)
		}
		pools[key].AddHour(hour)
		return stats.Label{Level: stats.PerProduct, Product: key.Product, Contract: contracts.VendorOf(hour.Contract)}
	}
	span := core.Span{Product: only, From: r.question.From, To: r.question.To}
	err := r.runSubreport(span, statisticsPercent, func(part *reportRun) error {
		err := part.visitSums(levels, func(sum *stats.Hour) {
			core.Entry(&products, recommend.ProductKey{Name: sum.Product, VendorID: sum.Contract}).AddHour(sum)
		}, addPool)
		r.From = part.From
		r.Until = part.Until
		for key, product := range products {
			product.ProductKey = key
			product.SeatOrUnit = seatOrUnit
			product.HasGaps = part.gaps.Overlap(part.From, part.Until)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	byName := func(a, b *recommend.PoolUsage) int { return cmp.Compare(a.Pool, b.Pool) }
	for _, pool := range slices.SortedFunc(maps.Values(pools), byName) {
		product := products[recommend.ProductKey{Name: pool.Product, VendorID: contracts.VendorOf(pool.Contract)}]
		if pool.Deleted || pool.Size == 0 { // its users may now need the other pools
			product.DeletedPoolsPeak = min(product.DeletedPoolsPeak+pool.Peak, product.HighestPeak())
		} else {
			product.PoolUsages = append(product.PoolUsages, pool)
		}
	}
	for _, product := range products {
		for _, pool := range product.PoolUsages {
			pool.DeletedPoolsPeak = product.DeletedPoolsPeak
			pool.VendorForbidsFewerSeats = r.source.State != nil && r.source.State.ForbidsFewerSeats(pool.Contract)
		}
	}
	return slices.Collect(maps.Values(products)), nil
}

// asksAboutUnitsOf reports whether the question names no product, a pool's units, or a product that costs some.
func (r *reportRun) asksAboutUnitsOf(stock *fsmpb.Stock) bool {
	product := r.question.Product
	return product == "" || product == stock.Units || base.QuantitiesFromProto(stock.Costs).Get(product) != 0
}
