package report

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

func (r *reportRun) loadPools() {
	r.source.pools = map[string]*fsmpb.PoolRecord{}
	if r.source.State == nil {
		return
	}
	r.source.customerPools = r.source.State.VisiblePoolNames()
	r.source.sizesAddUp = true
	for _, pool := range r.source.State.PoolDefinitions() {
		r.source.pools[pool.Name] = pool.Proto()
		r.source.sizesAddUp = r.source.sizesAddUp && !pool.Shared
		if pool.Stock.GetUnits() != "" {
			r.unitPools[pool.Name] = pool.Stock
		}
	}
}

// notePools records which of the ledger's pools count units (rule U2), and their definitions if there is no state.
func (r *reportRun) notePools() {
	if r.unitPools == nil {
		return // this run only reads entries, and writes no notes
	}
	for name, pool := range core.OnlyPools(r.source.customerPools, r.ledger.Pools) {
		// A hosted customer sees only their own pools, but an earlier pool of the same name may have been another
		// customer's. A customer's report always has a State.
		ofOtherCustomer := r.askedByCustomer() &&
			r.source.State.CustomerOf(pool.Pool.Contract) != r.source.State.Customer()
		if pool.Stock.GetUnits() != "" && !ofOtherCustomer {
			r.unitPools[name] = pool.Stock
		}
		if r.source.State == nil {
			r.source.pools[name] = pool.PoolRecord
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
	if r.source.pools[hour.Pool] != nil || r.checkedForUnits[key] {
		return
	}
	r.checkedForUnits[key] = true
	contract := view.ContractNamed(hour.Contract)
	if contract == nil || contract.Doc.Terms[hour.Product].Uses == "" {
		return
	}
	terms := contract.Doc.Terms[hour.Product]
	costs := base.QuantitiesFromProto(r.unitPools[hour.Pool].GetCosts())
	costs = costs.With(base.Quantities{{Name: hour.Product, N: terms.Cost}})
	r.unitPools[hour.Pool] = &fsmpb.Stock{Units: terms.Uses, Costs: costs.Proto()}
}

// supply is what some pools offer of one line of their contracts.
type supply struct {
	pooled uint64
	// uncertain is true if it is unknown what one of the contracts granted at the time.
	uncertain bool
	contracts map[string]*contractSupply
}

// contractSupply has what a contract grants to its pools, the sum of its unshared pools, and its largest pool.
type contractSupply struct{ granted, promised, largest uint64 }

// jointSize returns how many seats some pools had together. Shared pools offer the same seats, so the sum of the sizes
// is limited to what the contracts granted. The audit trail doesn't record that, so the result is a range unless the
// state still has their revisions of that time.
func (s Source) jointSize(parts []stats.Part, at time.Time) (least, most uint64) {
	var sum uint64
	supplies := map[string]*supply{}
	for _, part := range parts {
		sum += part.Size
		record := s.pools[part.Pool]
		if record == nil || record.Watch != nil { // a deleted or monitored pool counts in full
			least += part.Size
			most += part.Size
			continue
		}
		pool := &seats.Pool{Pool: record.Pool}
		keys := pool.Contracts()
		if !pool.DrawsOn(part.Contract) {
			keys = []string{part.Contract} // the pool has since moved to another contract
		}
		for _, line := range linesOf(record, part.Product) {
			x := core.Entry(&supplies, line)
			x.pooled += part.Size
			first := core.Entry(&x.contracts, part.Contract)
			first.largest = max(first.largest, part.Size)
			if !pool.Shared {
				first.promised += part.Size
			}
			for _, key := range keys {
				granted, certain := s.grantedAt(key, line, at)
				c := core.Entry(&x.contracts, key)
				c.granted = min(granted, c.granted+part.Size)
				x.uncertain = x.uncertain || !certain
			}
		}
	}
	for _, x := range supplies {
		var granted, promised, evident uint64
		for _, c := range x.contracts {
			granted += c.granted
			promised += c.promised
			evident += max(c.largest, c.promised)
		}
		size := min(x.pooled, max(granted, promised))
		if x.uncertain || granted == 0 {
			least += max(size, evident)
			most += x.pooled
		} else {
			least += size
			most += size
		}
	}
	return min(least, sum), min(most, sum)
}

// linesOf returns the lines of its contracts from which a pool grants a product, or all products if that is empty.
func linesOf(record *fsmpb.PoolRecord, product string) (lines []string) {
	if only := cmp.Or(record.Stock.GetUnits(), product); only != "" {
		return []string{only}
	}
	for _, listed := range record.Pool.Products {
		lines = append(lines, listed.Name)
	}
	return lines
}

// grantedAt returns how much of a line a contract granted at a time. Unless certain, it may have been more.
func (s Source) grantedAt(key, line string, at time.Time) (granted uint64, certain bool) {
	if s.State == nil || s.State.ContractNamed(key) == nil {
		return 0, false
	}
	c := s.State.ContractNamed(key)
	certain = c.ReducedAfterLease.Get(line) == 0 || s.Now.Sub(at) <= core.Day // a reduction has no date
	if former, err := signed.ReadContract(c.Former.GetDocument()); err == nil {
		reducedByRenewal := former.Products[line].Quantity > c.Doc.Products[line].Quantity
		certain = (certain || reducedByRenewal) && !at.Before(former.Start)
		if at.Before(c.Doc.Start) {
			c = &contracts.Contract{Doc: former}
		}
	}
	if !at.Before(c.Doc.Start) && at.Before(c.Term().Ends()) {
		granted, _ = c.LimitAt(line, at.UnixMilli())
	}
	return granted, certain
}
