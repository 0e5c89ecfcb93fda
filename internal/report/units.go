package report

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

// Some pools count units instead of seats: their products draw on one stock of units, and a seat of each product costs
// a certain number of them (rule U2). This file finds such pools, so that a report can say what its numbers mean.

// rememberPools remembers which pools of a ledger count units, and whether any is monitored.
func (r *reportRun) rememberPools(ledger *events.Ledger) {
	if r.unitPools == nil {
		return
	}
	for name, pool := range core.OnlyPools(r.source.ownPools, ledger.Pools) {
		// An earlier pool of this name may have been another customer's.
		foreign := r.source.ownPools != nil &&
			r.source.State.CustomerOf(pool.Pool.Contract) != r.source.State.Customer()
		if pool.Stock.GetUnits() != "" && !pool.Deleted && !foreign {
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
		shown := r.source.Covers == nil || slices.ContainsFunc(r.Points, func(p stats.Point) bool {
			return p.Pool == name
		})
		costs := base.QuantitiesFromProto(r.unitPools[name].Costs)
		otherPool := !shown
		if r.question.Pool != "" {
			otherPool = r.question.Pool != name
		}
		otherProduct := r.question.Product != "" && costs.Get(r.question.Product) == 0
		if r.question.Kind == "denials" || r.question.Kind == "holders" || otherPool || otherProduct {
			continue
		}
		var perProduct []string
		for _, cost := range costs {
			perProduct = append(perProduct, fmt.Sprint(cost.Name, " ", cost.N))
		}
		r.notef("the numbers for pool %s are units, not seats (units per seat: %s)",
			name, strings.Join(perProduct, ", "))
	}
}
