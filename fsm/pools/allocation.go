package pools

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Seats that are allocated to one pool are closed to all others. This file keeps allocations out of the way: an expired
// pool has none, and a pool with several contracts has the seats that other pools need least.

// ReleasesSeats reports whether a pool has given its allocation back (rule P3). A fixed pool keeps it, or else the
// customer's other pools would get seats whose sale has ended (rule M5).
func (t *Tables) ReleasesSeats(p *Pool) bool {
	return p.Ended && !p.GetFixed() && t.HasRule(rules.ExpiredPoolsFreeSeats)
}

// TakesTheSame reports whether two definitions ask the same of their contracts. old may be nil.
func TakesTheSame(old, next *fsmpb.Pool) bool {
	a, b := &Pool{Pool: old}, &Pool{Pool: next}
	sameCap := func(x, y *fsmpb.PoolProduct) bool { return x.Name == y.Name && a.CapOf(x) == b.CapOf(y) }
	return old != nil && a.Shared == b.Shared && a.Site == b.Site && slices.Equal(a.Contracts(), b.Contracts()) &&
		slices.EqualFunc(a.Products, b.Products, sameCap)
}

// sortForAllotting puts the contracts of each demand in the order in which an unshared pool is allotted their seats
// (rule U5). All pools can use the seats that remain, so it leaves those that more pools draw on, or that allow more.
func (t *Tables) sortForAllotting(old, next *Pool, demands []*Demand) {
	if next.Shared || len(next.MoreContracts) == 0 || !t.HasRule(rules.AllocationsIgnoreOrder) {
		return
	}
	var own map[contractLine]uint64
	if old != nil {
		own = maps.Collect(old.allotments)
	}

	type rank struct {
		*contracts.Contract
		isUpcoming, isTrial, lacksQuota bool
		otherPools, cost                uint64
		capability                      contracts.Capability
	}
	for _, d := range demands {
		ranks := lists.Map(d.Contracts, func(c *contracts.Contract) rank {
			pools, _ := store.LookUp(t.linePools, store.NameKey(c.Key(), d.Line))
			if _, counted := own[contractLine{c.Key(), d.Line}]; counted {
				pools--
			}
			return rank{
				c, t.Now.WallMs < c.StartMs(), t.YieldsToPurchases(c), !t.HasSiteQuota(c.Key(), next.Site),
				pools, c.Doc.Terms[d.product].Cost, t.CapabilityOf(c, d.product),
			}
		})
		slices.SortFunc(ranks, func(a, b rank) int {
			capability := slices.Compare(a.capability[:], b.capability[:])
			need := cmp.Or(cmp.Compare(a.otherPools, b.otherPools), capability)
			if !a.lacksQuota {
				need = -capability // under a quota, the pool can use only what it is allotted (rule P8)
			}
			return cmp.Or(lists.CompareFlags(a.isUpcoming, b.isUpcoming), lists.CompareFlags(a.isTrial, b.isTrial),
				lists.CompareFlags(a.lacksQuota, b.lacksQuota), need, cmp.Compare(a.cost, b.cost),
				cmp.Compare(a.Key(), b.Key()))
		})
		d.Contracts = lists.Map(ranks, func(x rank) *contracts.Contract { return x.Contract })
	}
}

// ShiftedAway returns a copy of p that has exchanged seats of the contracts of next for those of its other contracts,
// or nil if it can't. It deducts them from what next is lacking.
func (t *Tables) ShiftedAway(p, next *Pool, lacking map[string]uint64) (edited *Pool) {
	stock, isNeeded := store.Clone(p.Stock), lists.Set(next.Contracts())
	needed := map[string][]*fsmpb.Allotment{} // by line
	for _, x := range stock.Allotments {
		if isNeeded[x.Contract] && x.N > 0 {
			needed[x.Line] = append(needed[x.Line], x)
		}
	}

	quotaRoom := map[string]base.Quantities{}
	for _, to := range stock.Allotments {
		c := t.ContractNamed(to.Contract)
		if isNeeded[to.Contract] || lacking[to.Line] == 0 || t.Now.WallMs < c.StartMs() || c.HasEnded(t.Now) {
			continue
		}
		most := t.availableFor(p, p, c, &Demand{Line: to.Line, Wanted: to.N + lacking[to.Line], quotaRoom: quotaRoom})
		for _, from := range needed[to.Line] {
			if n := min(from.N, contracts.Excess(most, to.N)); n > 0 {
				from.N -= n
				to.N += n
				lacking[to.Line] -= n
				edited = store.Edit(p)
				edited.Stock = stock
			}
		}
	}
	return edited
}

// TakesTheRest reports whether a definition sets no size, and takes what its contracts have left (rule P11).
func TakesTheRest(p *fsmpb.Pool) bool { return p.GetFollow() && p.Size == 0 }

// WithoutUnchanged drops the definitions that the stored pools plainly match. Storing one again could be refused, for
// example if its contract has ended. A pool stays if it takes the rest of a contract that another pool changes on.
func (t *Tables) WithoutUnchanged(puts []*fsmpb.PutPool) []*fsmpb.PutPool {
	unchanged, changedContracts := map[*fsmpb.PutPool]bool{}, map[string]bool{}
	for _, put := range puts {
		old := t.PoolDefinition(put.Pool.Name)
		unchanged[put] = old != nil && t.matches(old, put.Pool)
		if unchanged[put] {
			continue
		}
		next := &Pool{Pool: put.Pool}
		for _, key := range append(next.Contracts(), cmp.Or(old, next).Contracts()...) {
			changedContracts[key] = true
		}
	}

	isChanged := func(key string) bool { return changedContracts[key] }
	return slices.DeleteFunc(puts, func(put *fsmpb.PutPool) bool {
		return unchanged[put] && (!TakesTheRest(put.Pool) || put.Pool.Shared ||
			!slices.ContainsFunc(t.PoolDefinition(put.Pool.Name).Contracts(), isChanged))
	})
}

// matches reports whether a pool is as a command defines it, apart from a size that follows its contracts.
func (t *Tables) matches(old *Pool, given *fsmpb.Pool) bool {
	spec, err := t.ValidPool(t.WithFollowedSize(given))
	if err != nil {
		return false
	}
	if TakesTheRest(given) {
		spec.Size = old.Size
	}
	spec.Follow, spec.Fixed = cmp.Or(spec.Follow, old.Follow), cmp.Or(spec.Fixed, old.Fixed)
	t.ResolveTrust(spec, old)
	return proto.Equal(spec, old.Pool)
}

// StandIn returns the stored pool without the allotments that the new definition is sure to give up, or nil for a new
// pool. It must not release more, because a pool may always keep what it has, even if the contract is overbooked (rule
// C4). If B's stand-in had only 3 seats, A could take 17, and B would still keep 5: 22 seats out of 20.
func (t *Tables) StandIn(put *fsmpb.PutPool) *Pool {
	old, exists := t.poolTable.Get(put.Pool.Name)
	definition, err := t.ValidPool(t.WithFollowedSize(put.Pool))
	if !exists || err != nil || contracts.IsResourceContract(old.Contract) {
		return old // the pool has no seats to exchange, or the definition will be refused
	}
	next := &Pool{Pool: definition}
	reduced := store.Edit(old)
	reduced.Pool = store.Clone(old.Pool)
	// A shared stand-in releases all its seats, while its allotments still count against its site's quota.
	reduced.Shared = old.Shared || next.Shared || TakesTheRest(put.Pool)
	if next.Site != old.Site {
		reduced.Site = "" // frees the quota of the site that the pool leaves
	}
	// Only with the same, unchanged contracts can keptStock predict which of them will supply the remaining seats.
	sameContracts := slices.Equal(old.Contracts(), next.Contracts()) ||
		old.HasContractsOf(next) && t.HasRule(rules.AllocationsIgnoreOrder)
	fillsInSameOrder := !reduced.Shared && sameContracts && !t.StockIsDue(old)
	reduced.Stock = t.keptStock(old, next, fillsInSameOrder)
	return reduced
}

// keptStock returns the allotments of old, each reduced to the most that the definition next may need of it.
//
// An unshared pool takes seats from its contracts in order. fillsInSameOrder says that next will do so as old did, so a
// later contract supplies only what the earlier ones don't. For example, a pool with 10 + 10 seats from two contracts
// that shrinks to 12 keeps 10 + 2. Otherwise either contract may be needed in full, and the pool keeps 10 + 10.
func (t *Tables) keptStock(old, next *Pool, fillsInSameOrder bool) *fsmpb.Stock {
	stock := new(fsmpb.Stock)
	maxDemand := t.maxDemands(next)
	fromEarlierContracts := map[string]uint64{} // seats by line
	for key, allotted := range old.allotments { // an iterator, in the order of the stock
		if !next.DrawsOn(key.contract) {
			continue // or else the stand-in could make room for another pool by shifting to this contract
		}
		stillNeeded := contracts.Excess(maxDemand(key), fromEarlierContracts[key.line])
		kept := &fsmpb.Allotment{Contract: key.contract, Line: key.line, N: min(allotted, stillNeeded)}
		stock.Allotments = append(stock.Allotments, kept)
		// Don't rely on a contract that has ended or is overbooked. The later contracts may have to replace its seats.
		c := t.ContractNamed(key.contract)
		line, _ := c.ProductLine(key.line)
		if fillsInSameOrder && !c.HasEnded(t.Now) && t.UseOfLine(key.contract, key.line).Promised <= line.Quantity {
			fromEarlierContracts[key.line] += kept.N
		}
	}
	return stock
}

// maxDemands returns the most that a pool may want of each line that its contracts could allot to it.
func (t *Tables) maxDemands(p *Pool) func(contractLine) uint64 {
	units := map[contractLine]bool{}
	for _, c := range t.ContractsOfPool(p) {
		for _, product := range p.Products {
			if c != nil && c.Doc.Terms[product.Name].Uses != "" {
				units[contractLine{c.Key(), c.Doc.Terms[product.Name].Uses}] = true
			}
		}
	}
	return func(key contractLine) uint64 {
		// If one product of a pool costs units, all do (rule U2), so the whole pool can draw on their line.
		if units[key] {
			return p.MaxInUse()
		}
		if product := p.Product(key.line); product != nil && p.DrawsOn(key.contract) {
			return p.CapOf(product)
		}
		return 0
	}
}

// PoolVersion returns a pool as the audit trail records it before and after a change, or nil if there is none.
func (t *Tables) PoolVersion(name string) *fsmpb.Version {
	p, ok := t.poolTable.Get(name)
	if !ok {
		return nil
	}
	record := &fsmpb.PoolRecord{Pool: p.Pool, Active: p.Active, Maintenance: p.Maintenance}
	return &fsmpb.Version{Kind: &fsmpb.Version_Pool{Pool: record}}
}
