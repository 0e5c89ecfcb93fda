package seats

import (
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// LineUse holds the seat counts of one product over all pools of a contract (rule P1). It is derived
// data and immutable.
type LineUse struct {
	// promised counts the seats that are promised to unshared pools, and Used those in use in all pools.
	promised, Used uint64
	// standby is the part of Used that standby leases have.
	standby uint64
	// sharedUse and excessUse count the seats that pools use beyond their promises. sharedUse is for pools that are
	// shared or have a stock. excessUse is for all other pools, which exceed their promise only after it was reduced.
	sharedUse, excessUse uint64
	// sharedPoolTickets is the number of tickets without an offer in shared pools without a stock.
	sharedPoolTickets uint64
	// poolsWithStock is the number of pools with a stock that can draw on the product.
	poolsWithStock uint64
	// unitsInUse counts the units of another product that the product's seats use (rule U2).
	unitsInUse uint64
	// These copy the latest meter row, to save a lookup.
	CachedMonthEndMs int64
	CachedPeak       uint64
}

func (d *LineUse) inUse() uint64 { return d.Used - d.standby }

func (d *LineUse) add(n int64, standby bool) {
	store.AddSigned(&d.Used, n)
	if standby {
		store.AddSigned(&d.standby, n)
	}
}

func (d *LineUse) isZero() bool {
	return d.promised == 0 && d.Used == 0 && d.sharedUse == 0 && d.excessUse == 0 &&
		d.sharedPoolTickets == 0 && d.poolsWithStock == 0
}

// usedBeyondPromises returns how much of a line pools use beyond their promises. Earlier rules overlook the excess.
func (t *Tables) usedBeyondPromises(d *LineUse) uint64 {
	if t.Follows(rules.ExcessIsShared) {
		return d.sharedUse + d.excessUse
	}
	return d.sharedUse
}

// beyondPromiseCounter returns the field of d that counts the seats which p uses beyond its promise.
func (d *LineUse) beyondPromiseCounter(p *Pool) *uint64 {
	if p.Shared || p.Stock != nil {
		return &d.sharedUse
	}
	return &d.excessUse
}

// Equal compares the counts, and not the cache.
func (d *LineUse) Equal(other *LineUse) bool {
	counts := *d
	counts.CachedMonthEndMs = other.CachedMonthEndMs
	counts.CachedPeak = other.CachedPeak
	return counts == *other
}

var noLineUse = new(LineUse)

// UseOfLine returns the counts of a product over all pools of a contract. They are all zero if it is unused.
func (t *Tables) UseOfLine(contract, product string) *LineUse {
	if d, ok := store.LookUp(t.Draws, store.NameKey(contract, product)); ok {
		return d
	}
	return noLineUse
}

func (t *Tables) setLineUse(contract, product string, d *LineUse) {
	store.SetOrDelete(!d.isZero(), t.Draws, store.NameKey(contract, product), d)
}

// countSharedQueue adds to the tickets that wait for a product in the shared pools of a contract.
func (t *Tables) countSharedQueue(p *Pool, product string, delta int64) {
	if p.Shared && p.Stock == nil {
		lineUse := store.Edit(t.UseOfLine(p.Contract, product))
		store.AddSigned(&lineUse.sharedPoolTickets, delta)
		t.setLineUse(p.Contract, product, lineUse)
	}
}

// poolsCompete reports whether p competes with the contract's other pools for seats of a product.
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
