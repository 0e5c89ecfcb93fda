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

// noteUnitAndMonitoredPools takes two facts from a ledger, which has the pools that the audit entries define: which
// pools count units, and whether any pool monitors another license server.
func (r *reportRun) noteUnitAndMonitoredPools(ledger *events.Ledger) {
	if r.unitPools == nil {
		return // this run is an auxiliary scan, which collects neither fact
	}
	for name, pool := range core.OnlyPools(r.source.customerPools, ledger.Pools) {
		// An earlier pool of this name may have been another customer's.
		ofOtherCustomer := r.askedByCustomer() &&
			r.source.State.CustomerOf(pool.Pool.Contract) != r.source.State.Customer()
		if pool.Stock.GetUnits() != "" && !pool.Deleted && !ofOtherCustomer {
			r.unitPools[name] = pool.Stock
		}
		// Without a node's state, the report has to learn of monitored pools from the audit entries.
		isMonitored := pool.Watch != nil
		if isMonitored && r.monitored != nil && r.source.State == nil {
			r.monitored.seenInAuditTrail = true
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
	if r.question.Kind == "denials" || r.question.Kind == "holders" {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(r.unitPools)) {
		costs := base.QuantitiesFromProto(r.unitPools[name].Costs)
		lacksAskedProduct := r.question.Product != "" && costs.Get(r.question.Product) == 0
		if !r.answerIncludesPool(name) || lacksAskedProduct {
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

// answerIncludesPool reports whether the answer is about a pool, so that a note may name the pool.
func (r *reportRun) answerIncludesPool(name string) bool {
	if r.question.Pool != "" {
		return r.question.Pool == name
	}
	userSeesAllPools := r.source.MaySeePool == nil
	return userSeesAllPools || slices.ContainsFunc(r.Points, func(p stats.Point) bool { return p.Pool == name })
}
