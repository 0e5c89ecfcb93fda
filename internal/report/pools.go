package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

func (r *reportRun) loadPools() {
	r.source.pools = map[string]*fsmpb.PoolRecord{}
	if r.source.State == nil {
		return
	}
	company, list := r.selectCompany()
	r.source.purchases = &purchases{
		view: company, now: r.source.Now,
		histories: map[string]map[string][]*fsmpb.SeatStep{}, supplies: map[supplyKey]*supply{},
	}
	for _, pool := range list {
		r.source.pools[pool.Name] = pool.Proto()
		if pool.Stock.GetUnits() != "" {
			r.unitPools[pool.Name] = pool.Stock
		}
	}
}

// selectCompany returns the view that lists the contracts which the report is about, and their pools. It keeps a
// vendor's report from reading all hosted customers if it is about one of them, or none.
func (r *reportRun) selectCompany() (*fsm.View, []*pools.Pool) {
	view, q := r.source.State, r.question
	r.source.customerPools = view.VisiblePoolNames()
	isOwn := q.Own || q.Kind == "verdict" || q.Kind == "named-users" // the company doesn't buy what it has sold
	if r.askedByCustomer() || view.CustomerCount() == 0 || !isOwn && view.PoolDefinition(q.Pool) == nil {
		return view, view.PoolDefinitions()
	}

	if isOwn {
		r.restrictTo(func(p *fsmpb.Pool) bool { return !view.IsHosted(view.CustomerOf(p.Contract)) })
	}
	company := view.WithoutSales()
	if id := view.CustomerOfPool(q.Pool); !isOwn && view.IsHosted(id) {
		company = view.ForCustomer(id)
	}

	customers := company.OwnCustomers()
	list := view.PoolsOfCustomers(customers)
	names := append([]string{}, pools.NamesOfPools(list)...) // nil would mean all
	for _, id := range customers {
		names = append(names, view.FormerPoolNames(id)...)
	}
	slices.Sort(names)
	r.source.customerPools = names
	return company, list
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
	contract := contractOf(view, hour.Contract)
	if contract == nil || contract.Doc.Terms[hour.Product].Uses == "" {
		return
	}
	terms := contract.Doc.Terms[hour.Product]
	costs := base.QuantitiesFromProto(r.unitPools[hour.Pool].GetCosts())
	costs = costs.With(base.Quantities{{Name: hour.Product, N: terms.Cost}})
	r.unitPools[hour.Pool] = &fsmpb.Stock{Units: terms.Uses, Costs: costs.Proto()}
}

// jointSupply is what some pools offer of one line of their contracts.
type jointSupply struct {
	pooled uint64
	// uncertain is true if it is unknown what one of the contracts granted at the time.
	uncertain bool
	contracts map[string]*contractSupply
}

// contractSupply has what a contract grants to its pools, the sum of its unshared pools, and its largest pool.
type contractSupply struct{ granted, promised, largest uint64 }

// jointSize returns how many seats some pools had together. Shared pools offer the same seats, so the sum of the sizes
// is limited to what the contracts granted. The result is a range if that is unknown, as it is without a node.
func (s Source) jointSize(parts []stats.Part, at time.Time) (least, most uint64) {
	var sum uint64
	var supplies map[string]*jointSupply
	for _, part := range parts {
		sum += part.Size
		record := s.pools[part.Pool]
		if record == nil || record.Watch != nil { // a deleted or monitored pool counts in full
			least += part.Size
			most += part.Size
			continue
		}
		for _, line := range linesOf(record, part.Product) {
			x := core.Entry(&supplies, line)
			x.pooled += part.Size
			first := core.Entry(&x.contracts, part.Contract)
			first.largest = max(first.largest, part.Size)
			if !record.Pool.Shared {
				first.promised += part.Size
			}
			x.addGranted(s.purchases, supplyKey{part.Pool, part.Contract, line}, part.Size, at.UnixMilli())
		}
	}
	for _, x := range supplies {
		var granted, evident uint64
		for _, c := range x.contracts {
			granted += c.granted
			evident += max(c.largest, c.promised)
		}
		size := min(x.pooled, granted)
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

// addGranted adds what each of its contracts could give to a pool of some size. bought may be nil.
func (x *jointSupply) addGranted(bought *purchases, key supplyKey, size uint64, ms int64) {
	if bought == nil {
		return
	}
	own := bought.supplyOf(key)
	x.uncertain = x.uncertain || !own.isKnownAt(ms)
	for contract, drawn := range own.contracts {
		for _, step := range slices.Backward(bought.historyOf(contract)[key.product]) {
			if step.FromMs <= ms && drawn.overlap(ms, ms+1) {
				c := core.Entry(&x.contracts, contract)
				c.granted = min(step.Limit, c.granted+size)
				break
			}
		}
	}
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
