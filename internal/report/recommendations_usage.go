package report

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/stats"
)

// This file reads the hourly statistics on which recommendations are based, and groups them by product and pool.
//
// Most pools count seats, but some count units. For example, a contract grants 30 "credits", and a seat of "solver"
// costs 3 of them. The customer buys credits, so such a pool's whole usage counts for the product "credits".
// r.unitPools lists these pools, as far as the report has learnt of them.
//
// A pool contributes to its product in up to three ways. One of size 0 has nothing to resize, and counts as deleted.
//
//	PoolUsages         lists the existing pools, each of which gets a recommendation
//	DeletedPoolsPeak   adds up the peaks of the deleted pools, whose users may now need the existing ones
//	AddPool            adds the pool's daily peaks to the product's history

// statisticsPercent is the progress of a recommendation once it has read the statistics. The replays take the rest.
const statisticsPercent = 20

// poolProduct identifies one product in one pool.
type poolProduct struct{ Pool, Product string }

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
			// This user may see all pools, so MaySeePool hides only those of other vendors. Remove it to get the exact
			// totals. readProductUsage drops the other vendors' products afterwards.
			part.source.MaySeePool = nil
			// Collect no notes about monitored license servers, because they would now cover other vendors' pools too.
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
			product.AddPool(pool.DailyUsage)
			if !pool.Deleted && pool.Size > 0 {
				product.PoolUsages = append(product.PoolUsages, pool)
				product.SeatOrUnit = "unit"
				product.HasGaps = part.gaps.Overlap(part.From, part.Until)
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
