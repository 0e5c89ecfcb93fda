package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// One command can redefine several pools. Suppose that pools A and B have 10 seats each of a contract for 20, and are
// to have 15 and 5. A can't grow while B has its 10. So each pool is first replaced by a stand-in with only the seats
// that it will keep: 10 for A, and 5 for B. Then, pool by pool, the original is put back and redefined.
//
// A stand-in must not release too much. A pool may always keep seats that its original has, even if the contract is
// overbooked (rule C4). If B's stand-in had only 3, A could take 17, and B would still keep 5: 22 seats out of 20.
//
// An allotment is what a pool has of one product (line) of a contract, and a pool's Stock lists its allotments. They
// are normally promised to the pool, so no other pool can have them. A shared pool has no promise, and uses what is
// left.

// standIn returns a copy of the stored pool without the allotments that the new definition is sure to give up. If there
// is nothing to release, it returns the stored pool itself, which is nil for a new pool. For pool B, old has 10 seats,
// next asks for 5, and the stand-in, reduced, keeps 5.
func (t *Tables) standIn(put *fsmpb.PutPool) *Pool {
	old, exists := t.PoolTable.Get(put.Pool.Name)
	// A definition may omit its size, to take what its contracts have left. withFollowedSize fills that size in.
	definition, err := NormalisePool(t.withFollowedSize(put.Pool))
	if !exists || err != nil || contracts.IsResourceContract(old.Contract) {
		// A new pool has no seats yet, an invalid definition will be refused, and a resource pool shares no seats.
		return old
	}
	next := &Pool{Pool: definition}
	reduced := store.Edit(old)
	reduced.Pool = store.Clone(old.Pool)
	// Marking the stand-in as shared releases all its seats to other pools, while its allotments still count against
	// its site's quota. That is right if the pool had no promise, will have none, or will take only what the others
	// leave.
	reduced.Shared = old.Shared || next.Shared || takesTheRest(put.Pool)
	if next.Site != old.Site {
		reduced.Site = "" // frees the quota of the site that the pool leaves
	}
	allotmentsAreCurrent := !t.stockIsDue(old) // no change of its contracts is waiting to be applied
	// Only with the same, unchanged contracts can keptStock predict which of them will supply the remaining seats.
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
	for key, allotted := range old.allotments { // an iterator, in the order of the stock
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
		// The line may hold units, such as "credits", with which seats of this product are paid. If one product of a
		// pool costs credits, all do (rule U2), so the whole pool can draw on the line.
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
