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

// replayedUnits is the product that grants the units in a replay.
const replayedUnits = "replay.units"

// notePools remembers which pools of a ledger count units, and whether any is watched.
func (r *reading) notePools(l *Ledger) {
	if r.unitPools == nil {
		return
	}
	for name, p := range among(r.source.own, l.pools) {
		// An earlier pool of this name may have been another customer's.
		foreign := r.source.own != nil && r.source.State.CustomerOf(p.Pool.Contract) != r.source.State.Customer()
		if p.Stock.GetUnits() != "" && !p.deleted && !foreign {
			r.unitPools[name] = p.Stock
		}
		if p.Watch != nil && r.sights != nil && r.source.State == nil {
			r.sights.inRows = true
		}
	}
}

// unitPoolsOf returns the pools that count units in a node's state, which may be nil.
func unitPoolsOf(v *fsm.View) map[string]*fsmpb.Stock {
	pools := map[string]*fsmpb.Stock{}
	if v != nil {
		for _, p := range v.Pools("", "", math.MaxInt) {
			if p.Stock.GetUnits() != "" {
				pools[p.Name] = p.Stock
			}
		}
	}
	return pools
}

// noteUnits says which of the pools in an answer count units (rule U2).
func (r *reading) noteUnits() {
	for _, name := range slices.Sorted(maps.Keys(r.unitPools)) {
		shown := r.source.Covers == nil || slices.ContainsFunc(r.Points, func(p Point) bool { return p.Pool == name })
		costs := base.QuantitiesFromProto(r.unitPools[name].Costs)
		otherPool := cmp.Or(r.q.Pool, name) != name || r.q.Pool == "" && !shown
		otherProduct := r.q.Product != "" && costs.Get(r.q.Product) == 0
		if r.q.Kind == "denials" || r.q.Kind == "holders" || otherPool || otherProduct {
			continue
		}
		var each []string
		for _, x := range costs {
			each = append(each, fmt.Sprint(x.Name, " ", x.N))
		}
		r.note("the numbers for pool %s are units, not seats (units per seat: %s)", name, strings.Join(each, ", "))
	}
}

// costOf returns the units that a refusal says a seat takes, or 0.
func costOf(r *fsmpb.Refusal) uint64 {
	for _, f := range r.Facts {
		if f.Name == "cost" {
			return uint64(f.GetNumber()) //nolint:gosec // G115: it was a uint64
		}
	}
	return 0
}

// cost returns the units that a seat of a product takes in a replay, or 0 if it takes none. It uses the
// last cost in the rows, because the question is what to buy at today's terms.
func (d *Demand) cost(product string) uint64 {
	if d.pool.GetStock().GetUnits() == "" {
		return 0
	}
	if x := d.lines[product]; x != nil && x.cost != 0 {
		return x.cost
	}
	return base.QuantitiesFromProto(d.pool.Stock.Costs).Get(product)
}

// weigh returns what a request takes of the pool.
func (d *Demand) weigh(ask *fsmpb.Checkout) uint64 {
	return max(ask.Count, 1) * max(d.cost(ask.Product), 1)
}

// UsualMore returns the numbers of further seats that what-if tries unless somebody names others.
func UsualMore() []int64 { return []int64{1, 2, 5, 10} }

// withWholeSeats adds to the usual numbers the units that so many seats take, because a few units more
// serve nobody. It goes by the dearest product in question.
func (d *Demand) withWholeSeats(more []int64) []int64 {
	if slices.ContainsFunc(UsualMore(), func(n int64) bool { return !slices.Contains(more, n) }) {
		return more
	}
	var cost uint64
	for product := range d.lines {
		if d.isFor(product) {
			cost = max(cost, d.cost(product))
		}
	}
	more = slices.Clone(more)
	for _, n := range UsualMore() {
		// Larger sizes would be refused.
		if units := n * int64(cost); units <= signed.MaxQuantity/2 {
			more = append(more, units)
		}
	}
	return more
}

// isFor reports whether a product is the one in question, or takes its units.
func (d *Demand) isFor(product string) bool {
	return d.Product == "" || d.Product == product || d.pool.GetStock().GetUnits() == d.Product
}

// unitUses reads the hourly figures of the pools that count units, and adds each pool as a whole to
// the product that grants them.
func (r *reading) unitUses(productOf func(*poolUse) *productUse) error {
	pools := map[string]*poolUse{}
	return r.part(Span{From: r.q.From, To: r.q.To}, 20, func(part *reading) error {
		err := part.hours(r.q.From, PerPool, func(h *Hour) {
			stock := r.unitPools[h.Pool]
			if stock == nil {
				return
			}
			product := r.q.Product
			if product != "" && product != stock.Units && base.QuantitiesFromProto(stock.Costs).Get(product) == 0 {
				return
			}
			if pools[h.Pool] == nil {
				pools[h.Pool] = newPoolUse(stock.Units)
			}
			pools[h.Pool].take(h)
		})
		for _, x := range pools {
			if p := productOf(x); !x.gone && x.Size > 0 {
				p.pools = append(p.pools, x)
				p.measure = "unit"
				p.gaps = part.unknown.touch(part.From, part.Until)
				p.include(x.dailyUse)
			} else {
				p.gonePeak += x.Peak
			}
		}
		return err
	})
}
