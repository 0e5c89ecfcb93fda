package seats

import (
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file has the running totals of a contract's lines. A line is one product with its quantity, such as 10 seats of
// cad. If an unshared pool has 6 of those seats, they are promised to it. Shared pools have no promise, and compete for
// the other 4.
//
// A pool has a stock (Pool.Stock) if it takes seats from several contracts, or pays for them in units such as credits.

// LineUse holds the seat counts of one product over all pools of a contract (rule P1). It is derived
// data and immutable.
type LineUse struct {
	// promised counts the seats that are promised to unshared pools, and Used those in use in all pools.
	promised, Used uint64
	// standby is the part of Used that nodes have taken in advance of a network partition. It is not usage.
	standby uint64
	// sharedUse plus excessUse is what pools use beyond their promises. They are separate only because old log entries
	// must be replayed without excessUse. That part is for unshared pools without a stock: it is 2 if the pool in the
	// example shrinks to 4 with 6 in use. sharedUse is for all other pools.
	sharedUse, excessUse uint64
	// sharedPoolTickets counts the requests that wait in the queues of shared pools. It serves poolsCompete, which
	// needs no such count for pools with a stock, so those are left out.
	sharedPoolTickets uint64
	// poolsWithStock is the number of pools with a stock that can draw on the product.
	poolsWithStock uint64
	// unitsInUse counts the units of another product that the product's seats use (rule U2).
	unitsInUse uint64
	// These copy the latest row of monthly usage (Meter), to save a lookup.
	CachedMonthEndMs int64
	CachedPeak       uint64
}

func (u *LineUse) inUse() uint64 { return u.Used - u.standby }

func (u *LineUse) add(n int64, standby bool) {
	store.AddSigned(&u.Used, n)
	if standby {
		store.AddSigned(&u.standby, n)
	}
}

func (u *LineUse) isZero() bool {
	return u.promised == 0 && u.Used == 0 && u.sharedUse == 0 && u.excessUse == 0 &&
		u.sharedPoolTickets == 0 && u.poolsWithStock == 0
}

// usedBeyondPromises returns how much of a line pools use beyond their promises. Earlier rules overlook the excess.
func (t *Tables) usedBeyondPromises(u *LineUse) uint64 {
	if t.HasRule(rules.ExcessIsShared) {
		return u.sharedUse + u.excessUse
	}
	return u.sharedUse
}

// beyondPromiseCounter returns the field of u that counts the seats which p uses beyond its promise.
func (u *LineUse) beyondPromiseCounter(p *Pool) *uint64 {
	if p.Shared || p.Stock != nil {
		return &u.sharedUse
	}
	return &u.excessUse
}

// Equal compares the counts, and not the cache.
func (u *LineUse) Equal(other *LineUse) bool {
	counts := *u
	counts.CachedMonthEndMs = other.CachedMonthEndMs
	counts.CachedPeak = other.CachedPeak
	return counts == *other
}

var noLineUse = new(LineUse)

// UseOfLine returns the counts of a product over all pools of a contract. They are all zero if it is unused.
func (t *Tables) UseOfLine(contract, product string) *LineUse {
	// Draws is the table of all LineUse values.
	if u, ok := store.LookUp(t.Draws, store.NameKey(contract, product)); ok {
		return u
	}
	return noLineUse
}

func (t *Tables) setLineUse(contract, product string, u *LineUse) {
	store.SetOrDelete(!u.isZero(), t.Draws, store.NameKey(contract, product), u)
}

// countSharedQueue adds to the tickets that wait for a product in the shared pools of a contract.
func (t *Tables) countSharedQueue(p *Pool, product string, delta int64) {
	if p.Shared && p.Stock == nil {
		lineUse := store.Edit(t.UseOfLine(p.Contract, product))
		store.AddSigned(&lineUse.sharedPoolTickets, delta)
		t.setLineUse(p.Contract, product, lineUse)
	}
}

// poolsCompete reports whether p must look at the queues of the contract's other pools before it grants a product. In
// the example, the unshared pool needn't, because its 6 seats are its own. A shared pool must while a request waits in
// another shared pool. All must if the contract shrinks to 5 seats, and so can't keep its promise.
func (t *Tables) poolsCompete(p *Pool, product string) bool {
	lineUse := t.UseOfLine(p.Contract, product)
	if p.Stock != nil || lineUse.poolsWithStock > 0 {
		return true // pools are always assumed to compete if one of them has a stock
	}
	overcommitted := lineUse.promised+t.usedBeyondPromises(lineUse) > t.contractQuantity(p.Contract, product)
	if overcommitted {
		return true
	}
	if !p.Shared {
		return false
	}
	otherSharedPoolsHaveTickets := lineUse.sharedPoolTickets > t.UseOf(p).ofProduct(product).Waiting
	return otherSharedPoolsHaveTickets
}

// contractQuantity returns how many seats of a product the contract allows, including overdraft (rule P7).
func (t *Tables) contractQuantity(contract, product string) uint64 {
	line, _ := t.ContractNamed(contract).ProductLine(product)
	return line.Quantity + line.Overdraft
}
