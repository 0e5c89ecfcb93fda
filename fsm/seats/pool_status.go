package seats

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// PoolStatus is a pool with its current use.
type PoolStatus struct {
	*Pool
	Use *fsmpb.PoolUse
	// Free has an entry for each product, in the pool's order.
	Free []Free
	// Expiry is when the pool's last contract expires, not counting its grace period.
	Expiry time.Time
	// Ends is the latest time at which the pool's leases end.
	Ends     time.Time
	HasEnded bool
	// Supplies says what each contract gives to the pool. Like the next two fields, it is set only for a pool with
	// several contracts (rules U1, U3).
	Supplies []Supply
	// SuppliedSeats is the number of seats that the contracts supply now.
	SuppliedSeats uint64
	// NextShrinking is the next loss of seats at the end of a contract, or nil. The end of a trial that was converted
	// to a purchase doesn't count.
	NextShrinking *Shrinking
	// ObservedAt is when the other license server behind a monitored pool was last observed.
	ObservedAt time.Time
	tables     *Tables
}

// PoolStatus works out a pool's current use and free seats.
func (t *Tables) PoolStatus(p *Pool) PoolStatus {
	last := t.LastContract(p)
	status := PoolStatus{
		Pool:     p,
		Use:      t.poolUseProto(p),
		Free:     t.freeSeats(p),
		Expiry:   last.Expires(),
		Ends:     time.UnixMilli(p.endsMs(last)).UTC(),
		HasEnded: t.PoolHasEnded(p),
		tables:   t,
	}
	if p.Monitoring != nil {
		status.ObservedAt = time.UnixMilli(t.LastObservation(p).GetSeenMs()).UTC()
	}
	if len(p.MoreContracts) > 0 {
		status.Supplies = t.supplies(p)
		status.SuppliedSeats = t.CurrentSupply(p)
		status.NextShrinking = t.nextShrinkingWithout(p, t.IsConvertedTrial)
	}
	return status
}

// contractsDroppedProduct reports whether a running pool follows contracts that no longer grant a product or its units.
func (t *Tables) contractsDroppedProduct(p *Pool, product string) bool {
	grants := func(c *contracts.Contract) bool {
		line, _ := c.ProductLine(cmp.Or(c.Doc.Terms[product].Uses, product))
		return line.Quantity+line.Overdraft > 0 && !c.HasEnded(t.Now)
	}
	return p.GetFollow() && !t.PoolHasEnded(p) && !slices.ContainsFunc(t.ContractsOfPool(p), grants)
}

// Full reports whether all seats are in use, offered or lingering. Reports, pages and metrics share this
// definition. A waiting request or a denial alone doesn't make a pool full.
func Full(used, seats uint64) bool { return seats > 0 && used >= seats }

// UnderPressure reports whether the pool is full, has waiting requests, or is active and has no free seat of
// one of its products (rule P9).
func (x PoolStatus) UnderPressure() bool {
	if x.Use.GetUsed() >= x.Size || x.Use.GetWaiting() > 0 || x.Monitoring.GetQueued() > 0 {
		return true
	}
	return x.Active && !x.HasEnded && slices.ContainsFunc(x.Free, Free.isShortage)
}

// isShortage reports whether the product lacks free seats. It is no shortage if the contracts have dropped the product
// or have not started yet, or if the status of a monitored server is out of date.
func (f Free) isShortage() bool {
	return f.Why != "" && !f.Dropped && f.Why != refusals.NoneNotStarted && f.Why != refusals.NoneStale
}

// ProductStatus is a product of a contract, with totals over the contract's pools.
type ProductStatus struct {
	Name string
	signed.Product
	// Promised is the number of seats that are set aside for pools (rule P1). Used is the number in use.
	Promised, Used uint64
	// Overpromised is by how much Promised exceeds the bought quantity (rule C4). Overdrawn is by how much Used exceeds
	// that quantity (rule P7).
	Overpromised, Overdrawn uint64
}

// Products returns the products of a contract, sorted by name. It includes products that a revision
// has dropped while pools still promise or use them (rule C4).
func (t *Tables) Products(c *contracts.Contract) []ProductStatus {
	names := slices.Sorted(maps.Keys(c.Doc.Products))
	prefix := store.NameKey(c.Key(), "")
	t.Draws.Ascend(prefix, func(key string, _ *LineUse) bool {
		product, ofContract := strings.CutPrefix(key, prefix)
		if ofContract {
			names = append(names, product)
		}
		return ofContract
	})
	return lists.Map(lists.SortedSet(names), func(name string) ProductStatus {
		line, _ := c.ProductLine(name)
		lineUse := t.UseOfLine(c.Key(), name)
		return ProductStatus{
			Name: name, Product: line, Promised: lineUse.promised, Used: lineUse.inUse(),
			Overpromised: contracts.Excess(lineUse.promised, line.Quantity),
			Overdrawn:    c.Overdrawn(name, lineUse.inUse()),
		}
	})
}

// UsableSeats returns how many seats of a product can be in use at once, or of all products if product is empty.
// Resources that are out of service don't count (rule V7).
func UsableSeats(p *fsmpb.Pool, product string) uint64 {
	size := p.Size
	for _, resource := range p.Seats {
		if resource.GetOutOfService() != "" && size > 0 {
			size--
		}
	}
	for _, listed := range p.Products {
		if listed.Name == product && listed.Cap != 0 {
			return min(listed.Cap, size)
		}
	}
	return size
}

// Pool looks up a pool by name. It returns a refusal if there is none.
func (t *Tables) Pool(name string) (PoolStatus, *fsmpb.Refusal) {
	p, refusal := t.findPool(name)
	if refusal != nil {
		return PoolStatus{}, refusal
	}
	return t.PoolStatus(p), nil
}

// QueueHasRoom reports whether one more ticket can wait in a pool.
func (t *Tables) QueueHasRoom(name string) bool {
	p, refusal := t.findPool(name)
	return refusal == nil && t.UseOf(p).Waiting < uint64(p.QueueLimit)
}

// MayQueue reports whether a request that is denied with this code could wait in a queue (rule Q1).
func MayQueue(code refusals.Code) bool { return code.Is(refusals.Queues) }

// ContractOfPool returns the id of a pool's contract, or "" if there is no such pool.
func (t *Tables) ContractOfPool(name string) string {
	p, refusal := t.findPool(name)
	if refusal != nil {
		return ""
	}
	return p.Contract
}

// Pools returns up to limit pools of a contract in name order, starting after the given name. An
// empty contract selects all contracts.
func (t *Tables) Pools(contract, after string, limit int) []PoolStatus {
	all := func(yield func(*Pool) bool) { t.ascendPools(after, yield) }
	if contract != "" {
		start := store.OwnedName{Owner: contract, Name: after + "\x00"} // the lowest name greater than after
		poolName := func(k store.OwnedName) (name string, ofContract bool) { return k.Name, k.Owner == contract }
		all = store.RowsBy(t.PoolTable, t.poolsOf, start, poolName)
	}
	return lists.Map(lists.UpTo(limit, all), t.PoolStatus)
}

// PoolDefinition returns a pool without working out its use, or nil.
func (t *Tables) PoolDefinition(name string) *Pool {
	p, _ := t.PoolTable.Get(name)
	return p
}

// PoolDefinitions returns all pools in name order, without working out their use.
func (t *Tables) PoolDefinitions() []*Pool {
	if t.OnlyCustomer != "" {
		return t.CustomerPools(t.OnlyCustomer)
	}
	return t.PoolTable.Rows.Values()
}

// VisiblePoolNames returns the sorted names of a customer's pools, if the tables are filtered for one (OnlyCustomer).
// Otherwise it returns nil, which means all pools. A customer without pools therefore gets an empty list, never nil.
func (t *Tables) VisiblePoolNames() []string {
	if t.OnlyCustomer == "" {
		return nil
	}
	return append([]string{}, namesOfPools(t.PoolDefinitions())...)
}

// ascendPools visits in name order the pools that come after a name, until visit returns false. If OnlyCustomer is set,
// it visits only that customer's pools.
func (t *Tables) ascendPools(after string, visit func(*Pool) bool) {
	visitLater := func(p *Pool) bool { return p.Name <= after || visit(p) }
	contracts.AscendForCustomer(t.PoolTable, t.OnlyCustomer, t.CustomerPools, after, visitLater)
}
