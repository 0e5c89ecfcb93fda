package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// This file gathers the data for recommendations. Most pools count seats. Others count units: their contract grants the
// units as a product of its own, and each seat of the pool's products costs some of them.
//
// A replay simulates a pool's recorded requests with other numbers of seats.

// statisticsPercent is the progress of a recommendation once it has read the statistics. The replays take the rest.
const statisticsPercent = 20

// poolProduct identifies one product in one pool.
type poolProduct struct{ Pool, Product string }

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

// countDaysFilledTogether adds to the full days of pools with several products. Such a pool can be full although no
// single product fills it, which only the statistics of the whole pool show.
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

// readProductUsage reads the hourly statistics of the products that pools still have, in order of name.
func (r *reportRun) readProductUsage() ([]*recommend.ProductUsage, error) {
	products := map[recommend.ProductKey]*recommend.ProductUsage{}
	findOrAddProduct := func(pool *recommend.PoolUsage) *recommend.ProductUsage {
		key := recommend.ProductKey{Name: pool.Product, VendorID: contracts.VendorOf(pool.Contract)}
		if products[key] == nil {
			products[key] = &recommend.ProductUsage{ProductKey: key, SeatOrUnit: "seat"}
		}
		return products[key]
	}
	pools, totals, hasGaps, err := r.readPoolUsage()
	if err != nil {
		return nil, err
	}
	if len(r.unitPools) > 0 {
		if err := r.readUnitUsage(findOrAddProduct); err != nil {
			return nil, err
		}
	}
	for _, pool := range pools {
		product := findOrAddProduct(pool)
		product.AddPool(pool.DailyUsage)
		if !pool.Deleted && pool.Size > 0 {
			product.PoolUsages = append(product.PoolUsages, pool)
			product.HasGaps = hasGaps
		} else {
			product.DeletedPoolsPeak += pool.Peak
		}
	}
	list := slices.SortedFunc(maps.Values(products), func(a, b *recommend.ProductUsage) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.VendorID, b.VendorID))
	})
	completeProductUsage(list, totals)
	return slices.DeleteFunc(list, func(product *recommend.ProductUsage) bool {
		otherVendor := r.question.Vendor != "" && product.VendorID != r.vendorID(r.question.Vendor)
		return len(product.PoolUsages) == 0 || otherVendor
	}), nil
}

// completeProductUsage runs once all pools have been added to their products. It corrects each product's peaks, and
// sorts its pools. Each pool also gets the peak of the product's deleted pools, whose demand it may have inherited.
// totals has the statistics over all pools, by product name.
func completeProductUsage(list []*recommend.ProductUsage, totals map[string]*recommend.DailyUsage) {
	for _, product := range list {
		// Pools peak at different times, so the stored total is more exact than their sum. It can't be used if it
		// includes another vendor's product of the same name.
		total := totals[product.Name]
		if total != nil && product.SeatOrUnit == "seat" && !slices.ContainsFunc(list, product.ClashesWithOtherVendor) {
			product.DailyUsage = *total
		}
		for _, pool := range product.PoolUsages {
			pool.DeletedPoolsPeak = product.DeletedPoolsPeak
		}
		slices.SortFunc(product.PoolUsages, func(a, b *recommend.PoolUsage) int { return cmp.Compare(a.Pool, b.Pool) })
	}
}

// readPoolUsage reads the hourly statistics of each product in each pool of seats, and in all pools
// together. hasGaps is true if audit entries are missing.
func (r *reportRun) readPoolUsage() (
	pools map[poolProduct]*recommend.PoolUsage, totals map[string]*recommend.DailyUsage, hasGaps bool, err error,
) {
	pools = map[poolProduct]*recommend.PoolUsage{}
	totals = map[string]*recommend.DailyUsage{}
	// The stored totals of a product cover all its pools. They are of no use if the user may not see all pools, or
	// asks about only one monitored server.
	usesTotals := !r.seesOnlySomePools && r.question.Server == ""
	levels := stats.PerPoolProduct
	if usesTotals {
		levels |= stats.PerProduct
	}
	if r.seesOnlySomePools {
		r.notef("the recommendations cover only your pools, and a product's peak is the sum of those pools' peaks")
	}
	span := core.Span{Product: r.question.Product, From: r.question.From, To: r.question.To}
	err = r.runSubreport(span, statisticsPercent, func(part *reportRun) error {
		if usesTotals && r.question.Vendor != "" {
			// Turn off the filters on pools, so that the products' peaks stay exact. readProductUsage drops the other
			// vendors' products afterwards.
			part.source.MaySeePool = nil
			part.monitored = nil
		}
		err := part.visitHours(r.question.From, levels, func(hour *stats.Hour) {
			if hour.Level == stats.PerProduct {
				addHourToProductTotal(totals, hour)
			} else {
				addHourToPoolProduct(pools, hour)
			}
		})
		// The report's period is the time for which there are statistics.
		r.From = part.From
		r.Until = part.Until
		hasGaps = part.gaps.Overlap(part.From, part.Until)
		return err
	})
	// A product that takes units has no seats of its own. readUnitUsage handles its pool.
	maps.DeleteFunc(pools, func(at poolProduct, _ *recommend.PoolUsage) bool { return r.unitPools[at.Pool] != nil })
	return pools, totals, hasGaps, err
}

func addHourToProductTotal(totals map[string]*recommend.DailyUsage, hour *stats.Hour) {
	if totals[hour.Product] == nil {
		totals[hour.Product] = new(recommend.DailyUsage)
	}
	totals[hour.Product].AddHour(hour)
}

func addHourToPoolProduct(pools map[poolProduct]*recommend.PoolUsage, hour *stats.Hour) {
	key := poolProduct{hour.Pool, hour.Product}
	pool := pools[key]
	if pool == nil {
		pool = recommend.NewPoolUsage(hour.Product)
		pools[key] = pool
	}
	pool.AddHour(hour)
}

// readUnitUsage reads the hourly statistics of the pools that count units, and adds each pool as a whole to
// the product that grants them.
func (r *reportRun) readUnitUsage(findOrAddProduct func(*recommend.PoolUsage) *recommend.ProductUsage) error {
	pools := map[string]*recommend.PoolUsage{}
	span := core.Span{From: r.question.From, To: r.question.To}
	return r.runSubreport(span, statisticsPercent, func(part *reportRun) error {
		err := part.visitHours(r.question.From, stats.PerPool, func(hour *stats.Hour) {
			stock := r.unitPools[hour.Pool] // names the product that grants the units, and what each seat costs
			if stock == nil || !r.asksAboutUnitsOf(stock) {
				return
			}
			if pools[hour.Pool] == nil {
				pools[hour.Pool] = recommend.NewPoolUsage(stock.Units)
			}
			pools[hour.Pool].AddHour(hour)
		})
		for _, pool := range pools {
			product := findOrAddProduct(pool)
			if !pool.Deleted && pool.Size > 0 {
				product.PoolUsages = append(product.PoolUsages, pool)
				product.SeatOrUnit = "unit"
				product.HasGaps = part.gaps.Overlap(part.From, part.Until)
				product.AddPool(pool.DailyUsage)
			} else {
				product.DeletedPoolsPeak += pool.Peak
			}
		}
		return err
	})
}

// asksAboutUnitsOf reports whether the question covers a pool's units: it names no product, the units themselves, or a
// product that costs some of them.
func (r *reportRun) asksAboutUnitsOf(stock *fsmpb.Stock) bool {
	product := r.question.Product
	return product == "" || product == stock.Units || base.QuantitiesFromProto(stock.Costs).Get(product) != 0
}

// simulateDemand replays the demand of each pool, and finds the seats that meet the target.
func (r *reportRun) simulateDemand(products []*recommend.ProductUsage) error {
	span := core.Span{Product: r.question.Product, From: r.From, To: r.question.To}
	const donePercent = 100
	err := r.runSubreport(span, donePercent, func(part *reportRun) error {
		return part.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
			return reader.simulatePools(products)
		})
	})
	if core.IsNoEntries(err) {
		return nil
	}
	return err
}

// simulatePools replays up to two pools in the background while it reads the next. When OnProgress pauses the report,
// the replays pause too.
func (r *dayReader) simulatePools(products []*recommend.ProductUsage) error {
	var replays errgroup.Group
	var mu sync.Mutex
	onProgress := r.source.OnProgress
	target := r.target()
	until := r.Until
	// OnProgress reports progress, and blocks while the report is paused. The reader and the replays share it.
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
			if pool.IsOnlyPolled() || product.CoveredTime < stats.MinTrendDays*calc.Day {
				continue
			}
			const onlyDenied = false
			demand, err := r.readDemand(pool.Pool, pool.Product, onlyDenied)
			if err != nil {
				_ = replays.Wait() // the error from reading comes first
				return err
			}
			pool.AdaptDemandIfMonitored(demand)
			demand.PauseOrStop = func() error { return lockedProgress(0) } // 0 leaves the progress as it is
			replays.Go(func() error { return simulateWithoutPanic(pool, demand, target, until) })
		}
	}
	return replays.Wait()
}

// simulateWithoutPanic replays one pool's demand, and turns a panic into an error.
func simulateWithoutPanic(
	pool *recommend.PoolUsage, demand *replay.Demand, target replay.Target, until time.Time,
) (failure error) {
	defer func() {
		// The API recovers only from panics in its own goroutine, and a report must not stop the node.
		if cause := recover(); cause != nil {
			failure = fmt.Errorf("the simulation of pool %s failed: %v", pool.Pool, cause)
		}
	}()
	pool.Simulate(demand, target, until)
	return nil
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
		// Shared resources, such as test rigs, have no vendor's contract (IsOwn), and so no unallocated seats.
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
