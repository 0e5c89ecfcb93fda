package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// standIn returns a stored pool without the allotments that its new definition is sure to give up, or nil for a new
// pool. It must not release more, because definePool always lets a pool keep what it has (rule C4).
func (t *Tables) standIn(put *fsmpb.PutPool) *Pool {
	old, exists := t.PoolTable.Get(put.Pool.Name)
	spec, err := NormalisePool(t.withFollowedSize(put.Pool))
	if !exists || err != nil || contracts.IsResourceContract(old.Contract) {
		// A new pool has no seats yet, an invalid definition will be refused, and a resource pool shares no seats.
		return old
	}
	next := &Pool{Pool: spec}
	p := store.Edit(old)
	p.Pool = store.Clone(old.Pool)
	// If the pool was or will be shared, or takes only what the others leave, no seats need to be kept for it. Making
	// the stand-in shared frees them all, while it still counts against its site's quota.
	p.Shared = old.Shared || next.Shared || takesTheRest(put.Pool)
	if next.Site != old.Site {
		p.Site = "" // frees the quota of the site that the pool leaves
	}
	allotmentsAreCurrent := !t.stockIsDue(old)
	fillsInSameOrder := !p.Shared && slices.Equal(old.Contracts(), next.Contracts()) && allotmentsAreCurrent
	p.Stock = t.keptStock(old, next, fillsInSameOrder)
	return p
}

// keptStock returns the allotments of old, each reduced to the most that the definition next may need of it.
//
// An unshared pool takes seats from its contracts in order. fillsInSameOrder says that next will do so as old did, so a
// later contract supplies only what the earlier ones don't. For example, a pool with 10 + 10 seats from two contracts
// that shrinks to 12 keeps 10 + 2. Otherwise either contract may be needed in full, and the pool keeps 10 + 10.
func (t *Tables) keptStock(old, next *Pool, fillsInSameOrder bool) *fsmpb.Stock {
	stock := new(fsmpb.Stock)
	fromEarlierContracts := map[string]uint64{} // seats by line
	for key, allotted := range old.allotments {
		stillNeeded := contracts.Excess(t.maxDemandOn(next, key), fromEarlierContracts[key.line])
		kept := &fsmpb.Allotment{Contract: key.contract, Line: key.line, N: min(allotted, stillNeeded)}
		stock.Allotments = append(stock.Allotments, kept)
		// Don't rely on a contract that has ended or is overbooked. The later contracts may have to replace its seats.
		if fillsInSameOrder && t.coversPromises(key) {
			fromEarlierContracts[key.line] += kept.N
		}
	}
	return stock
}

// maxDemandOn returns the most that a pool's definition can ask of a contract's line.
func (t *Tables) maxDemandOn(p *Pool, key contractLine) (n uint64) {
	if !p.DrawsOn(key.contract) {
		return 0
	}
	for _, product := range p.Products {
		// A product's seats may cost units of the line that Uses names. If so, all products of the pool cost those
		// units, even products that this contract lacks (rule U2). The whole pool can then draw on the line.
		if t.ContractNamed(key.contract).Doc.Terms[product.Name].Uses == key.line {
			return p.MaxInUse()
		}
		if product.Name == key.line {
			n = p.capOf(product)
		}
	}
	return n
}

// coversPromises reports whether a contract's line grants all that pools promise of it.
func (t *Tables) coversPromises(key contractLine) bool {
	c := t.ContractNamed(key.contract)
	line, _ := c.ProductLine(key.line)
	return !c.HasEnded(t.Now) && t.UseOfLine(key.contract, key.line).promised <= line.Quantity
}
