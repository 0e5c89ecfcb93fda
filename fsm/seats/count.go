package seats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

type use struct {
	// Used is the weight of all leases, holdings and offers. The next three fields are parts of it.
	Used, Offered, borrowed, standby uint64
	Waiting                          uint64 // the tickets without an offer
	freeReserved                     uint64
	// These copy the hour and the peak of the latest hourly usage row, to save a lookup.
	cachedHour      int64
	cachedHighWater uint64
}

func (u *use) add(delta useDelta) {
	store.AddSigned(&u.Used, delta.used)
	store.AddSigned(&u.Offered, delta.offered)
	store.AddSigned(&u.borrowed, delta.borrowed)
	store.AddSigned(&u.Waiting, delta.waiting)
	if delta.isStandby {
		store.AddSigned(&u.standby, delta.used)
	}
}

// InUse returns the seats that count as usage, which standby seats don't (rule S8).
func (u *use) InUse() uint64 { return u.Used - u.standby }

// Equal compares the counts, and not the cache.
func (u use) Equal(other use) bool {
	u.cachedHour = other.cachedHour
	u.cachedHighWater = other.cachedHighWater
	return u == other
}

// ProductUse holds the counts of one product in a pool. It is immutable.
type ProductUse struct {
	Product string
	use
	reservedInUse  base.Quantities // the seats in use by their sets of reservations (rule P7)
	usedWithCharge uint64          // the part of Used that has a charge
	// charged has, by contract, what is charged to the line of this name. For units, that comes from other products.
	charged base.Quantities
}

func (x *ProductUse) isIdle() bool {
	return x.Used == 0 && x.Offered == 0 && x.borrowed == 0 && x.Waiting == 0 && x.freeReserved == 0 &&
		len(x.reservedInUse) == 0
}

// PoolUse is a pool with its seat counts. It is derived data and immutable. Every pool has one.
type PoolUse struct {
	Pool *Pool
	use
	products     useTree
	inSuccessors base.Quantities // the charges that count borrows in their successors, by lineKey
}

// Equal compares the counts, and not their caches.
func (u *PoolUse) Equal(other *PoolUse) bool {
	same := func(a, b *ProductUse) bool {
		return a.Product == b.Product && a.Equal(b.use) && a.usedWithCharge == b.usedWithCharge &&
			slices.Equal(a.reservedInUse, b.reservedInUse) && slices.Equal(a.charged, b.charged)
	}
	return u.Pool.RowHash() == other.Pool.RowHash() && u.use.Equal(other.use) &&
		slices.Equal(u.inSuccessors, other.inSuccessors) &&
		slices.EqualFunc(u.products.appendTo(nil), other.products.appendTo(nil), same)
}

func (u *PoolUse) ofProduct(product string) *ProductUse { return u.products.get(product) }

// Products returns by name the products with a non-zero count, even if they were removed from the pool.
func (u *PoolUse) Products() []*ProductUse {
	list := slices.DeleteFunc(u.products.appendTo(nil), (*ProductUse).isIdle)
	slices.SortFunc(list, func(a, b *ProductUse) int { return strings.Compare(a.Product, b.Product) })
	return list
}

func (u *PoolUse) hasCharges() bool {
	return slices.ContainsFunc(u.products.appendTo(nil), func(x *ProductUse) bool { return len(x.charged) > 0 })
}

func (u *PoolUse) countsOf(product string) *use {
	if product == "" {
		return &u.use
	}
	return &u.ofProduct(product).use
}

// edit returns copies of u and of one product's counts. The caller may change both, and passes them to setUse.
func (u *PoolUse) edit(product string) (*PoolUse, *ProductUse) {
	return store.Edit(u), u.copyOfProduct(product)
}

func (u *PoolUse) copyOfProduct(product string) *ProductUse {
	counts := store.Edit(u.ofProduct(product))
	if counts.Product == "" {
		counts.Product = product
	}
	return counts
}

// setProduct stores a product's counts in an edited copy.
func (u *PoolUse) setProduct(counts *ProductUse) {
	name := counts.Product
	if counts.isIdle() {
		counts.use = use{} // nothing would keep its cache up to date
		if len(counts.charged) == 0 {
			counts = nil
		}
	}
	u.products = u.products.with(name, counts, 0)
}

func lineKey(contract, line string) string { return contract + " " + line }

func (u *PoolUse) usedOfLine(contract, line string) uint64 {
	return u.ofProduct(line).usedOf(contract, u.Pool)
}

func (x *ProductUse) usedOf(contract string, p *Pool) uint64 {
	if contract == p.Contract {
		return x.charged.Get(contract) + x.Used - x.usedWithCharge
	}
	return x.charged.Get(contract)
}

// usedByContract is charged with the seats that have no charge, which count as the first contract's.
func (x *ProductUse) usedByContract(p *Pool) base.Quantities {
	if x.Used == x.usedWithCharge {
		return x.charged
	}
	return plus(x.charged, p.Contract, x.Used-x.usedWithCharge)
}

func (u *PoolUse) usedByLine() (list base.Quantities) {
	for _, counts := range u.products.appendTo(nil) {
		for _, x := range counts.usedByContract(u.Pool) {
			list = append(list, base.Quantity{Name: lineKey(x.Name, counts.Product), N: x.N})
		}
	}
	slices.SortFunc(list, func(a, b base.Quantity) int { return strings.Compare(a.Name, b.Name) })
	return list
}

func (u *PoolUse) eachUsedLine(visit func(contract, line string, used uint64)) {
	for _, x := range u.usedByLine() {
		contract, line, _ := strings.Cut(x.Name, " ")
		visit(contract, line, x.N)
	}
}

// CheckCharges refuses a snapshot in which a pool has seats of a contract that is not its own.
func (u *PoolUse) CheckCharges() error {
	if foreign := slices.DeleteFunc(u.usedContracts(), u.Pool.DrawsOn); len(foreign) > 0 {
		return store.Damaged(
			fmt.Errorf("pool %s has seats of contract %q, which is not one of its own", u.Pool.Name, foreign[0]))
	}
	return nil
}

func (u *PoolUse) usedContracts() (keys []string) {
	u.eachUsedLine(func(contract, _ string, _ uint64) { lists.AddOnce(&keys, contract) })
	return keys
}

// UseOf returns a pool's seat counts. Every stored pool has them.
func (t *Tables) UseOf(p *Pool) *PoolUse {
	u, _ := t.PoolUses.Get(p.ID)
	return u
}

// EachGrantedCount visits the seats or units that leases and projects hold, by pool and product. Offers don't count.
func (t *Tables) EachGrantedCount(visit func(pool, product string, seats uint64)) {
	for _, u := range t.PoolUses.Scan {
		for _, counts := range u.Products() {
			visit(u.Pool.Name, counts.Product, counts.InUse()-counts.Offered)
		}
	}
}

// PoolByID returns the pool with the given id, which must exist. This is faster than a lookup by name.
func (t *Tables) PoolByID(id uint64) *Pool {
	u, _ := t.PoolUses.Get(id)
	return u.Pool
}

func (t *Tables) setUse(poolUse *PoolUse, counts *ProductUse) {
	poolUse.setProduct(counts)
	t.PoolUses.Set(poolUse.Pool.ID, poolUse)
}

func (x SeatCount) takenDelta() useDelta {
	//nolint:gosec // G115: seats are far below 2^63
	return useDelta{used: int64(x.Count), charge: x.Charge}.plus(x.reservedDelta())
}

func (x SeatCount) reservedDelta() useDelta {
	return useDelta{reserved: int64(x.reservable()), reservation: x.reservation} //nolint:gosec // G115: as above
}

func (x SeatCount) freedDelta() useDelta { return x.takenDelta().negative() }

type useDelta struct {
	used, offered, borrowed, waiting int64
	reservation                      string
	reserved                         int64         // the part of used that may come from the reservation
	charge                           *fsmpb.Charge // as in SeatCount
	isStandby                        bool
}

// plus adds two changes. They must not refer to different reservations, or to standby leases.
func (x useDelta) plus(y useDelta) useDelta {
	return useDelta{
		used:        x.used + y.used,
		offered:     x.offered + y.offered,
		borrowed:    x.borrowed + y.borrowed,
		waiting:     x.waiting + y.waiting,
		reservation: cmp.Or(x.reservation, y.reservation),
		reserved:    x.reserved + y.reserved,
		charge:      cmp.Or(x.charge, y.charge),
	}
}

func (x useDelta) negative() useDelta {
	x.used = -x.used
	x.offered = -x.offered
	x.borrowed = -x.borrowed
	x.waiting = -x.waiting
	x.reserved = -x.reserved
	return x
}

// LineUse holds the seat counts of one product over all pools of a contract (rule P1). It is derived and immutable.
type LineUse struct {
	// promised counts the seats that are promised to unshared pools, and Used those in use in all pools.
	promised, Used uint64
	// standby is the part of Used that is no usage: standby seats, and borrows that the contract will take over.
	standby uint64
	// sharedUse plus excessUse is what pools use beyond their promises. excessUse is for unshared pools without a
	// stock, such as one that has shrunk to 4 with 6 in use.
	sharedUse, excessUse uint64
	sharedPoolTickets    uint64 // the waiting tickets of shared pools without a stock, for poolsCompete
	poolsWithStock       uint64 // the pools with a stock that can draw on the product
	unitsInUse           uint64 // the units of another product that the product's seats use (rule U2)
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

func (t *Tables) usedBeyondPromises(u *LineUse) uint64 {
	if t.HasRule(rules.ExcessIsShared) {
		return u.sharedUse + u.excessUse
	}
	return u.sharedUse
}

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
	if u, ok := store.LookUp(t.Draws, store.NameKey(contract, product)); ok {
		return u
	}
	return noLineUse
}

func (t *Tables) setLineUse(contract, product string, u *LineUse) {
	store.SetOrDelete(!u.isZero(), t.Draws, store.NameKey(contract, product), u)
}

func (t *Tables) countSharedQueue(p *Pool, product string, delta int64) {
	if p.Shared && p.Stock == nil {
		lineUse := store.Edit(t.UseOfLine(p.Contract, product))
		store.AddSigned(&lineUse.sharedPoolTickets, delta)
		t.setLineUse(p.Contract, product, lineUse)
	}
}

// poolsCompete reports whether p must look at the queues of the contract's other pools before it grants a product. An
// unshared pool needn't, because its seats are its own. A shared pool must while a ticket waits in another shared pool.
// All must if the contract can't keep its promises.
func (t *Tables) poolsCompete(p *Pool, product string) bool {
	if p.Stock != nil {
		return true // pools are always assumed to compete if one of them has a stock
	}
	lineUse := t.UseOfLine(p.Contract, product)
	overcommitted := lineUse.promised+t.usedBeyondPromises(lineUse) > t.contractQuantity(p.Contract, product)
	return lineUse.poolsWithStock > 0 || overcommitted ||
		p.Shared && lineUse.sharedPoolTickets > t.UseOf(p).ofProduct(product).Waiting
}

// contractQuantity returns how many seats of a product the contract allows, including overdraft (rule P7).
func (t *Tables) contractQuantity(contract, product string) uint64 {
	line, _ := t.ContractNamed(contract).ProductLine(product)
	return line.Quantity + line.Overdraft
}

// addUse applies a change to a product's counts, in the pool and in its contracts. For 2 seats of cad:
//
//	                         without a charge   charged at 5 "credits" per seat
//	the pool's Used          +2                 +10
//	line cad, Used           +2                 +2
//	line cad, unitsInUse                        +10
//	line credits, Used                          +10
func (t *Tables) addUse(p *Pool, product string, delta useDelta) {
	poolUse, counts := t.UseOf(p).edit(product)
	if delta.used != 0 {
		t.addContractUse(p, poolUse, counts, delta)
	}
	if delta.charge != nil {
		store.AddSigned(&counts.usedWithCharge, delta.used)
	}
	if delta.reserved != 0 {
		change := uint64(delta.reserved) //nolint:gosec // G115: a negative difference is added modulo 2^64
		counts.reservedInUse = plus(counts.reservedInUse, delta.reservation, change)
		poolUse.freeReserved -= counts.freeReserved
		counts.freeReserved = p.freeReservedSeats(p.Product(product), counts.reservedInUse)
		poolUse.freeReserved += counts.freeReserved
	}
	counts.add(delta)
	poolUse.add(delta)
	t.setUse(poolUse, counts)
	if delta.waiting != 0 {
		t.countSharedQueue(p, product, delta.waiting)
		if counts.Waiting <= 1 { // tickets come and go one at a time
			store.UpdateIndex(&t.productQueues, store.AddIf(counts.Waiting > 0), productQueueKey(poolUse.Pool, product))
		}
		if poolUse.Waiting <= 1 {
			t.indexQueue(store.AddIf(poolUse.Waiting > 0), poolUse.Pool)
		}
	}
}

// plus returns q with n more of one name, modulo 2^64. It drops that name at zero.
func plus(q base.Quantities, name string, n uint64) base.Quantities {
	byName := func(x base.Quantity, y string) int { return strings.Compare(x.Name, y) }
	i, found := slices.BinarySearchFunc(q, name, byName)
	before, after := q[:i], q[i:]
	if found {
		n, after = n+q[i].N, after[1:]
	}
	if n == 0 {
		return slices.Concat(before, after)
	}
	return slices.Concat(before, base.Quantities{{Name: name, N: n}}, after)
}

// addContractUse counts delta.used seats or units in the contracts to which they are charged, and in the pool's
// charges. Call it before changing the product's other counts, from which it reads the earlier use.
func (t *Tables) addContractUse(p *Pool, poolUse *PoolUse, counts *ProductUse, delta useDelta) {
	product := counts.Product
	sign := int64(cmp.Compare(delta.used, 0)) // 1 if seats are taken, and -1 if they are freed
	line := cmp.Or(delta.charge.GetUnits(), product)
	if line != product {
		counts = poolUse.copyOfProduct(line)
		defer poolUse.setProduct(counts)
	}

	amount := uint64(delta.used * sign)        //nolint:gosec // G115: it is not negative
	parts := p.ChargedTo(delta.charge, amount) // unlike CountedIn, it doesn't allocate
	firstSuccessor := len(parts)
	if len(delta.charge.GetSuccessors()) > 0 {
		parts = p.CountedIn(delta.charge, amount)
	}
	for i, part := range parts {
		contract := part.Name
		isUnused := delta.isStandby || i >= firstSuccessor
		change := sign * int64(part.N) //nolint:gosec // G115: seats are far below 2^63
		promised := p.PromiseIn(contract, line)
		before := counts.usedOf(contract, poolUse.Pool)
		difference := uint64(change) //nolint:gosec // G115: a negative one is added modulo 2^64

		lineUse := store.Edit(t.UseOfLine(contract, line))
		lineUse.add(change, isUnused)
		beyondPromise := lineUse.beyondPromiseCounter(p)
		*beyondPromise -= contracts.Excess(before, promised)
		*beyondPromise += contracts.Excess(before+difference, promised)
		t.setLineUse(contract, line, lineUse)
		if delta.charge != nil {
			counts.charged = plus(counts.charged, contract, difference)
		}
		if i >= firstSuccessor {
			poolUse.inSuccessors = plus(poolUse.inSuccessors, lineKey(contract, line), difference)
		}
		if line != product {
			productLineUse := store.Edit(t.UseOfLine(contract, product))
			if !isUnused {
				store.AddSigned(&productLineUse.unitsInUse, change)
			}
			seatChange := sign * int64(seatsIn(delta.charge, part.N)) //nolint:gosec // G115: as above
			productLineUse.add(seatChange, isUnused)
			t.setLineUse(contract, product, productLineUse)
		}
	}
}

// changeUse is addUse for a command. It also marks the affected queues, and records the usage.
func (s *State) changeUse(p *Pool, product string, delta useDelta) {
	s.markUse(p, product, delta)
	if delta.used < 0 && p.Oversized {
		s.SchedulePoolUpdate(FollowMark{Pool: p.Name}) // its size includes seats that are no longer granted
	}
	if delta.used == 0 || delta.isStandby {
		s.addUse(p, product, delta)
		return
	}
	s.endShortageEpisode(p, product) // a seat is or was free, so the next denial begins a new shortage
	// A new hour or month starts from the totals before the change. They are immutable, so pointers keep them.
	poolBefore := s.UseOf(p)
	unitProduct := delta.charge.GetUnits()
	type contractCounts struct {
		contract           string
		ofProduct, ofUnits *LineUse
	}
	contractsBefore := make([]contractCounts, 0, 1)
	for _, part := range p.ChargedTo(delta.charge, 0) { // only the names matter here, not the amounts
		before := contractCounts{contract: part.Name, ofProduct: s.UseOfLine(part.Name, product)}
		if unitProduct != "" {
			before.ofUnits = s.UseOfLine(part.Name, unitProduct)
		}
		contractsBefore = append(contractsBefore, before)
	}

	s.addUse(p, product, delta)

	s.updateHourlyUsage(p, product, poolBefore.ofProduct(product).InUse())
	if len(p.Products) > 1 {
		s.updateHourlyUsage(p, "", poolBefore.InUse())
	}
	for _, before := range contractsBefore {
		s.meterUse(before.contract, product, before.ofProduct.inUse())
		if unitProduct != "" {
			// One meter counts all units of the line, and another this product's part of them.
			s.meterUse(before.contract, unitProduct, before.ofUnits.inUse())
			inUnits := &Meter{Contract: before.contract, Product: product + contracts.UnitsSuffix}
			s.updateMeter(inUnits, before.ofProduct.unitsInUse, s.UseOfLine(before.contract, product).unitsInUse)
		}
	}
}
