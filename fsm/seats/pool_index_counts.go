package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// Some counts depend on the definitions of pools. When a definition changes, the old one is taken out of these counts,
// and the new one is added. The same functions do both: sign is 1 to add a pool, and -1 to take it out.
//
// A contract has counts for each of its products (lines). A pool's allotment is how much of a line it may grant.
// Normally those seats are promised to the pool: no other pool can have them. A shared pool has no promise, and uses
// what the others leave. For example, with 4 seats in use in each pool:
//
//	pool                  allotted  promised  in use beyond the promise
//	of size 10            10        10        0
//	reduced to size 3     3         3         1
//	shared, of size 10    10        0         4
//
// A pool with several contracts, or whose seats cost units, has a Stock, which lists its allotment in each line.

// countPool adds a pool to the counts that depend on its definition if sign is 1, and takes it out if sign is -1.
func (t *Tables) countPool(p *Pool, sign int64) {
	t.countFreeReservedSeats(p, sign)
	t.countPoolInContracts(p, sign)
	t.countPoolQueues(p, sign)
	// The allotments must be worked out again at DueMs, for example because one of the contracts begins then.
	if dueMs := p.Stock.GetDueMs(); dueMs != 0 {
		nextStockChange := base.Deadline{Ms: dueMs, Kind: base.StockChanges, Name: p.Name}
		store.UpdateIndex(&t.Deadlines, store.Direction(sign), nextStockChange)
	}
}

// countFreeReservedSeats counts the reserved seats that are free, for each product and for the whole pool.
//
//nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
func (t *Tables) countFreeReservedSeats(p *Pool, sign int64) {
	for _, product := range p.Products {
		poolUse, productUse := t.UseOf(p).edit(product.Name)
		unused := p.freeReservedSeats(product, productUse.reservedInUse)
		// The product's count is simply set, whereas the pool's count is the sum over its products.
		if sign < 0 {
			productUse.freeReserved = 0
		} else {
			productUse.freeReserved = unused
		}
		store.AddSigned(&poolUse.freeReserved, sign*int64(unused))
		t.setUse(poolUse, productUse)
	}
}

// countPoolInContracts updates three counts in each line of a pool's contracts: the number of pools that have a stock,
// the promised seats, and the seats that are in use beyond a promise.
//
//nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
func (t *Tables) countPoolInContracts(p *Pool, sign int64) {
	for key, allotted := range p.allotments {
		lineUse := store.Edit(t.UseOfLine(key.contract, key.line))
		// While any pool of a line has a Stock, the line's pools are assumed to compete, and their queues are served
		// together.
		if p.Stock != nil {
			store.AddSigned(&lineUse.poolsWithStock, sign)
		}
		if !p.Shared {
			store.AddSigned(&lineUse.promised, sign*int64(allotted))
		}
		t.setLineUse(key.contract, key.line, lineUse)
	}
	t.UseOf(p).eachUsedLine(func(contract, line string, used uint64) {
		lineUse := store.Edit(t.UseOfLine(contract, line))
		unpromised := contracts.Excess(used, p.PromiseIn(contract, line))
		// The line has two such counts: one for pools that are shared or have a Stock, and one for the other pools,
		// which exceed their promise only after a reduction.
		store.AddSigned(lineUse.beyondPromiseCounter(p), sign*int64(unpromised))
		t.setLineUse(contract, line, lineUse)
	})
}

// countPoolQueues records a pool's queued requests (tickets) with its contracts, so that a seat that another pool frees
// can be offered to them. Every pool with a queue is indexed, but countSharedQueue counts the tickets only if the pool
// is shared and has no Stock.
//
//nolint:gosec // G115: a number of tickets is far below 2^63
func (t *Tables) countPoolQueues(p *Pool, sign int64) {
	for _, productUse := range t.UseOf(p).Products {
		t.countSharedQueue(p, productUse.Product, sign*int64(productUse.Waiting))
	}
	hasQueue := sign > 0 && t.UseOf(p).Waiting > 0
	t.indexQueueByContract(p, hasQueue)
}
