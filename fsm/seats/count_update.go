package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// This file updates the running totals when seats are taken or freed. Each seat is counted in its pool (PoolUse), and
// in the line of the contract that it comes from (LineUse). A line is one product with its quantity.
//
// A useDelta describes the change, and is negative when seats are freed. Normally a seat of cad comes from the line cad
// of the pool's first contract. Otherwise the delta has a charge, which names the contracts and any cost in units. For
// a checkout of 2 seats of cad:
//
//	                         without a charge   charged at 5 "credits" per seat
//	delta.used               2                  10
//	the pool's Used          +2                 +10
//	line cad, Used           +2                 +2
//	line cad, unitsInUse                        +10
//	line credits, Used                          +10
//
// A pool must also know how much it uses of each line (usedOfLine). The 10 credits are listed under their contract and
// line in chargedByLine, and are added to cad's usedWithCharge. The 2 seats without a charge need no entry: whatever
// remains of cad's Used, after subtracting usedWithCharge, comes from the first contract.

// addUse applies a change to a product's counts, in the pool and in its contracts.
func (t *Tables) addUse(p *Pool, product string, delta useDelta) {
	// Work on copies of the pool's totals and of the product's counts in that pool. setUse stores both.
	poolUse, counts := t.UseOf(p).edit(product)
	if delta.used != 0 {
		t.addContractUse(p, poolUse, product, delta)
	}
	if delta.charge != nil {
		store.AddSigned(&counts.usedWithCharge, delta.used)
	}
	if delta.reserved != 0 {
		poolUse.addReservedUse(p, counts, delta)
	}
	counts.add(delta)
	poolUse.add(delta)
	t.setUse(poolUse, counts)
	if delta.waiting != 0 {
		// The queue's length has changed. Pools can compete for a contract's seats, so track the queues by contract
		// too.
		t.indexQueueByContract(p, poolUse.Waiting > 0)
		t.countSharedQueue(p, product, delta.waiting)
	}
}

// addReservedUse counts delta.reserved seats as taken from their reservation. It then updates the number of free
// reserved seats, in the product's counts and in u. Both must come from edit.
func (u *PoolUse) addReservedUse(p *Pool, counts *productUse, delta useDelta) {
	counts.reservedInUse = plusSignedQuantity(counts.reservedInUse, delta.reservation, delta.reserved)
	u.freeReserved -= counts.freeReserved
	counts.freeReserved = p.freeReservedSeats(p.Product(counts.Product), counts.reservedInUse)
	u.freeReserved += counts.freeReserved
}

// plusSignedQuantity returns q with a change, which may be negative, added to the named quantity.
func plusSignedQuantity(q base.Quantities, name string, change int64) base.Quantities {
	n := uint64(change) //nolint:gosec // G115: a negative difference is added modulo 2^64
	return q.Plus(base.Quantities{{Name: name, N: n}})
}

// addContractUse counts delta.used seats or units in the contracts to which they are charged, and in
// poolUse.chargedByLine. Call it before changing the other counts of poolUse, from which it reads the earlier use.
func (t *Tables) addContractUse(p *Pool, poolUse *PoolUse, product string, delta useDelta) {
	sign := int64(cmp.Compare(delta.used, 0)) // 1 if seats are taken, and -1 if they are freed
	line := product
	if unitLine := delta.charge.GetUnits(); unitLine != "" {
		line = unitLine
	}
	amount := uint64(delta.used * sign) //nolint:gosec // G115: it is not negative
	// The 10 credits may come in parts, such as 5 from contract A and 5 from B.
	for _, part := range p.ChargedTo(delta.charge, amount) {
		contract := part.Name
		change := sign * int64(part.N) //nolint:gosec // G115: seats are far below 2^63
		promised := p.PromiseIn(contract, line)
		before := poolUse.usedOfLine(contract, line)
		after := before
		store.AddSigned(&after, change)

		lineUse := store.Edit(t.UseOfLine(contract, line))
		lineUse.add(change, delta.isStandby)
		// A promise is what the contract sets aside for a pool. Use beyond it comes out of the seats that are left for
		// others, so the line keeps totals of such use, and beyondPromiseCounter picks the one for this kind of pool.
		// If the pool is promised 6, and its use goes from 5 to 7, its part of that total goes from 0 to 1.
		beyondPromise := lineUse.beyondPromiseCounter(p)
		*beyondPromise -= contracts.Excess(before, promised)
		*beyondPromise += contracts.Excess(after, promised)
		t.setLineUse(contract, line, lineUse)
		if delta.charge != nil {
			poolUse.chargedByLine = plusSignedQuantity(poolUse.chargedByLine, lineKey(contract, line), change)
		}

		// So far only the line credits has changed. The line cad gets its 10 unitsInUse and its 2 seats here.
		if line != product {
			productLineUse := store.Edit(t.UseOfLine(contract, product))
			// unitsInUse is for usage statistics, which omit seats that nodes keep on standby for a network partition.
			if !delta.isStandby {
				store.AddSigned(&productLineUse.unitsInUse, change)
			}
			seatChange := sign * int64(seatsIn(delta.charge, part.N)) //nolint:gosec // G115: as above
			productLineUse.add(seatChange, delta.isStandby)
			t.setLineUse(contract, product, productLineUse)
		}
	}
}

// freeReservedSeats returns how many reserved seats of a product are free, including those that a monitored server
// reserves.
func (p *Pool) freeReservedSeats(x *fsmpb.PoolProduct, inUse base.Quantities) uint64 {
	unused := func(r *fsmpb.Reservation) uint64 { return contracts.Excess(r.Seats, inUse.Get(r.Name)) }
	return p.Monitoring.GetReserved() + lists.Sum(x.GetReservations(), unused)
}
