package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Some pools count units instead of seats: their products draw on one stock of units, and a seat of each product costs
// a certain number of them (rule U2). This file converts between the two.

// replayUnitsProduct is the product that grants the units in a replay.
const replayUnitsProduct = "replay.units"

// Some pools count units instead of seats: their products draw on one stock of units, and a seat of each product costs
// a certain number of them (rule U2). This file finds such pools, so that a report can say what its numbers mean.

// rememberPools remembers which pools of a ledger count units, and whether any is monitored.
func (r *reportRun) rememberPools(ledger *Ledger) {
	if r.unitPools == nil {
		return
	}
	for name, pool := range onlyPools(r.source.ownPools, ledger.pools) {
		// An earlier pool of this name may have been another customer's.
		foreign := r.source.ownPools != nil && r.source.State.CustomerOf(pool.Pool.Contract) != r.source.State.Customer()
		if pool.Stock.GetUnits() != "" && !pool.deleted && !foreign {
			r.unitPools[name] = pool.Stock
		}
		if pool.Watch != nil && r.monitored != nil && r.source.State == nil {
			r.monitored.inEntries = true
		}
	}
}

// unitPoolsOf returns the pools that count units in a node's state, which may be nil.
func unitPoolsOf(view *fsm.View) map[string]*fsmpb.Stock {
	pools := map[string]*fsmpb.Stock{}
	if view != nil {
		for _, pool := range view.Pools("", "", math.MaxInt) {
			if pool.Stock.GetUnits() != "" {
				pools[pool.Name] = pool.Stock
			}
		}
	}
	return pools
}

// noteUnits says which of the pools in an answer count units (rule U2).
func (r *reportRun) noteUnits() {
	for _, name := range slices.Sorted(maps.Keys(r.unitPools)) {
		shown := r.source.Covers == nil || slices.ContainsFunc(r.Points, func(p Point) bool { return p.Pool == name })
		costs := base.QuantitiesFromProto(r.unitPools[name].Costs)
		otherPool := cmp.Or(r.question.Pool, name) != name || r.question.Pool == "" && !shown
		otherProduct := r.question.Product != "" && costs.Get(r.question.Product) == 0
		if r.question.Kind == "denials" || r.question.Kind == "holders" || otherPool || otherProduct {
			continue
		}
		var perProduct []string
		for _, cost := range costs {
			perProduct = append(perProduct, fmt.Sprint(cost.Name, " ", cost.N))
		}
		r.notef("the numbers for pool %s are units, not seats (units per seat: %s)", name, strings.Join(perProduct, ", "))
	}
}

// costOf returns the units per seat that a denial mentions, or 0.
func costOf(refusal *fsmpb.Refusal) uint64 {
	for _, f := range refusal.Facts {
		if f.Name == "cost" {
			return uint64(f.GetNumber()) //nolint:gosec // G115: it was a uint64
		}
	}
	return 0
}

// unitsPerSeat returns the units that a seat of a product takes in a replay, or 0 if it takes none. It uses the
// last cost in the audit entries, because the question is what to buy at today's terms.
func (d *Demand) unitsPerSeat(product string) uint64 {
	if d.definition.GetStock().GetUnits() == "" {
		return 0
	}
	if terms := d.products[product]; terms != nil && terms.cost != 0 {
		return terms.cost
	}
	return base.QuantitiesFromProto(d.definition.Stock.Costs).Get(product)
}

// weightOf returns how many of the pool's seats or units a checkout takes.
func (d *Demand) weightOf(checkout *fsmpb.Checkout) uint64 {
	return max(checkout.Count, 1) * max(d.unitsPerSeat(checkout.Product), 1)
}

// DefaultChanges returns the numbers of additional seats that the what-if report tries by default.
func DefaultChanges() []int64 { return []int64{1, 2, 5, 10} }

// withWholeSeats extends the default changes for a pool of units, where a few more units would serve nobody. It adds
// the units for the same numbers of seats of the most expensive product.
func (d *Demand) withWholeSeats(more []int64) []int64 {
	if slices.ContainsFunc(DefaultChanges(), func(n int64) bool { return !slices.Contains(more, n) }) {
		return more
	}
	var cost uint64
	for product := range d.products {
		if d.includesProduct(product) {
			cost = max(cost, d.unitsPerSeat(product))
		}
	}
	more = slices.Clone(more)
	for _, n := range DefaultChanges() {
		// Larger sizes would be refused.
		if units := n * int64(cost); units <= signed.MaxQuantity/2 {
			more = append(more, units)
		}
	}
	return more
}

// includesProduct reports whether the report is about a product, or about the units that the product takes.
func (d *Demand) includesProduct(product string) bool {
	return d.Product == "" || d.Product == product || d.definition.GetStock().GetUnits() == d.Product
}

// readUnitUsage reads the hourly statistics of the pools that count units, and adds each pool as a whole to
// the product that grants them.
func (r *reportRun) readUnitUsage(productOf func(*poolUsage) *productUsage) error {
	pools := map[string]*poolUsage{}
	span := Span{From: r.question.From, To: r.question.To}
	return r.runPart(span, statisticsPercent, func(part *reportRun) error {
		err := part.visitHours(r.question.From, PerPool, func(hour *Hour) {
			stock := r.unitPools[hour.Pool]
			if stock == nil {
				return
			}
			product := r.question.Product
			if product != "" && product != stock.Units && base.QuantitiesFromProto(stock.Costs).Get(product) == 0 {
				return
			}
			if pools[hour.Pool] == nil {
				pools[hour.Pool] = newPoolUsage(stock.Units)
			}
			pools[hour.Pool].addHour(hour)
		})
		for _, pool := range pools {
			if product := productOf(pool); !pool.gone && pool.Size > 0 {
				product.poolUsages = append(product.poolUsages, pool)
				product.measure = "unit"
				product.hasGaps = part.gaps.overlap(part.From, part.Until)
				product.addPool(pool.dailyUsage)
			} else {
				product.deletedPoolsPeak += pool.Peak
			}
		}
		return err
	})
}
