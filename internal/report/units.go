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

// Some pools count units instead of seats (rule U2). If a seat of cad costs 5 units, a peak of 10 in such a pool means
// 2 seats. This file collects these pools in r.unitPools, and adds a note below the report that says what their numbers
// mean. It learns about pools from three places:
//
//	r.source.State  a node's present state, or nil if the report has only audit files
//	a ledger        the pools as the audit entries have defined them
//	the statistics  the products and contracts of pools that the state no longer has

// noteUnitAndMonitoredPools adds a ledger's pools of units to r.unitPools. In the same pass, it records whether any
// pool monitors another license server, which gets a note too. It writes neither note itself.
func (r *reportRun) noteUnitAndMonitoredPools(ledger *events.Ledger) {
	if r.unitPools == nil {
		return // this run only reads entries, and writes no notes
	}
	for name, pool := range core.OnlyPools(r.source.customerPools, ledger.Pools) {
		// A hosted customer sees only their own pools, but an earlier pool of the same name may have been another
		// customer's. A customer's report always has a State.
		ofOtherCustomer := r.askedByCustomer() &&
			r.source.State.CustomerOf(pool.Pool.Contract) != r.source.State.Customer()
		if pool.Stock.GetUnits() != "" && !ofOtherCustomer {
			r.unitPools[name] = pool.Stock
		}
		// Without a node's state, the report has to learn of monitored pools from the audit entries.
		isMonitored := pool.Watch != nil
		if isMonitored && r.monitored != nil && r.source.State == nil {
			r.monitored.seenInAuditTrail = true
		}
	}
}

// noteDeletedUnitPool adds a deleted pool to r.unitPools if its contract prices the hour's product in units. The
// statistics themselves don't say what they count.
func (r *hourReader) noteDeletedUnitPool(hour *stats.Hour) {
	view := r.source.State
	if view == nil || r.unitPools == nil || hour.Level != stats.PerPoolProduct {
		return
	}
	key := poolProduct{hour.Pool, hour.Product}
	if r.checkedForUnits[key] {
		return
	}
	r.checkedForUnits[key] = true
	contract := view.ContractNamed(hour.Contract)
	if contract == nil || contract.Doc.Terms[hour.Product].Uses == "" {
		return
	}
	if view.PoolDefinition(hour.Pool) != nil {
		return
	}
	terms := contract.Doc.Terms[hour.Product]
	costs := base.QuantitiesFromProto(r.unitPools[hour.Pool].GetCosts())
	costs = costs.With(base.Quantities{{Name: hour.Product, N: terms.Cost}})
	r.unitPools[hour.Pool] = &fsmpb.Stock{Units: terms.Uses, Costs: costs.Proto()}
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

// noteUnits adds a note for each pool in the answer that counts units, except in the reports on denials and holders.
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
