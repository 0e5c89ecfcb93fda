package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// While one command redefines several pools, each is replaced by a stand-in that has only the seats that the pool will
// keep. If a pool shrinks from 10 seats to 5, its stand-in has 5, and the other pools can grow by the rest.
//
// An allotment is what a pool has of one product (line) of a contract, and a pool's Stock lists its allotments. Unless
// the pool is shared, its allotments are promised to it, so no other pool can have them.

// standIn returns a copy of the stored pool without the allotments that the new definition is sure to give up, or nil
// for a new pool. If in doubt, the copy keeps an allotment. definePool always lets a pool keep what it has (rule C4),
// so releasing too much could give the same seats to two pools.
func (t *Tables) standIn(put *fsmpb.PutPool) *Pool {
	old, exists := t.PoolTable.Get(put.Pool.Name)
	definition, err := NormalisePool(t.withFollowedSize(put.Pool))
	if !exists || err != nil || contracts.IsResourceContract(old.Contract) {
		// A new pool has no seats yet, an invalid definition will be refused, and a resource pool shares no seats.
		return old
	}
	next := &Pool{Pool: definition}
	reduced := store.Edit(old)
	reduced.Pool = store.Clone(old.Pool)
	// If the pool was or will be shared, or takes only what the others leave, no seats need to be kept for it. Making
	// the stand-in shared frees them all, while it still counts against its site's quota.
	reduced.Shared = old.Shared || next.Shared || takesTheRest(put.Pool)
	if next.Site != old.Site {
		reduced.Site = "" // frees the quota of the site that the pool leaves
	}
	allotmentsAreCurrent := !t.stockIsDue(old)
	fillsInSameOrder := !reduced.Shared && slices.Equal(old.Contracts(), next.Contracts()) && allotmentsAreCurrent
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

// coversPromises reports whether a contract has not ended, and its line has all the seats that are promised to pools.
func (t *Tables) coversPromises(key contractLine) bool {
	c := t.ContractNamed(key.contract)
	line, _ := c.ProductLine(key.line)
	return !c.HasEnded(t.Now) && t.UseOfLine(key.contract, key.line).promised <= line.Quantity
}
