package pools

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Use counts the seats of a pool, or of one of its products.
type Use struct {
	// Used is the weight of all leases, holdings and offers. The next three fields are parts of it.
	Used, Offered, Borrowed, Standby uint64
	Waiting                          uint64 // the tickets without an offer
	FreeReserved                     uint64
	// These copy the hour and the peak of the latest hourly usage row, to save a lookup.
	CachedHour      int64
	CachedHighWater uint64
}

func (u *Use) add(delta UseDelta) {
	store.AddSigned(&u.Used, delta.Used)
	store.AddSigned(&u.Offered, delta.Offered)
	store.AddSigned(&u.Borrowed, delta.Borrowed)
	store.AddSigned(&u.Waiting, delta.Waiting)
	if delta.IsStandby {
		store.AddSigned(&u.Standby, delta.Used)
	}
}

// InUse returns the seats that count as usage, which standby seats don't (rule S8).
func (u *Use) InUse() uint64 { return u.Used - u.Standby }

// Equal compares the counts, and not the cache.
func (u Use) Equal(other Use) bool {
	u.CachedHour = other.CachedHour
	u.CachedHighWater = other.CachedHighWater
	return u == other
}

// ProductUse holds the counts of one product in a pool. It is immutable.
type ProductUse struct {
	Product string
	Use
	ReservedInUse  base.Quantities // the seats in use by their sets of reservations (rule P7)
	usedWithCharge uint64          // the part of Used that has a charge
	// charged has, by contract, what is charged to the line of this name. For units, that comes from other products.
	charged base.Quantities
}

func (x *ProductUse) isIdle() bool {
	return x.Used == 0 && x.Offered == 0 && x.Borrowed == 0 && x.Waiting == 0 && x.FreeReserved == 0 &&
		len(x.ReservedInUse) == 0
}

// PoolUse is a pool with its seat counts. It is derived data and immutable. Every pool has one.
type PoolUse struct {
	Pool *Pool
	Use
	products     useTree
	InSuccessors base.Quantities // the charges that count borrows in their successors, by LineKey
}

// Equal compares the counts, and not their caches.
func (u *PoolUse) Equal(other *PoolUse) bool {
	same := func(a, b *ProductUse) bool {
		return a.Product == b.Product && a.Equal(b.Use) && a.usedWithCharge == b.usedWithCharge &&
			slices.Equal(a.ReservedInUse, b.ReservedInUse) && slices.Equal(a.charged, b.charged)
	}
	return u.Pool.RowHash() == other.Pool.RowHash() && u.Use.Equal(other.Use) &&
		slices.Equal(u.InSuccessors, other.InSuccessors) &&
		slices.EqualFunc(u.products.appendTo(nil), other.products.appendTo(nil), same)
}

// OfProduct returns a product's counts, which are zero if it is unused.
func (u *PoolUse) OfProduct(product string) *ProductUse { return u.products.get(product) }

// Products returns by name the products with a non-zero count, even if they were removed from the pool.
func (u *PoolUse) Products() []*ProductUse {
	list := slices.DeleteFunc(u.products.appendTo(nil), (*ProductUse).isIdle)
	slices.SortFunc(list, func(a, b *ProductUse) int { return strings.Compare(a.Product, b.Product) })
	return list
}

// UnsortedProducts is like Products, but is cheaper, and may include idle ones.
func (u *PoolUse) UnsortedProducts() []*ProductUse { return u.products.appendTo(nil) }

// HasCharges reports whether any seats in use have a charge.
func (u *PoolUse) HasCharges() bool {
	return slices.ContainsFunc(u.products.appendTo(nil), func(x *ProductUse) bool { return len(x.charged) > 0 })
}

// CountsOf returns the counts of a product, or of the whole pool for "".
func (u *PoolUse) CountsOf(product string) *Use {
	if product == "" {
		return &u.Use
	}
	return &u.OfProduct(product).Use
}

// edit returns copies of u and of one product's counts. The caller may change both, and passes them to setUse.
func (u *PoolUse) edit(product string) (*PoolUse, *ProductUse) {
	return store.Edit(u), u.copyOfProduct(product)
}

func (u *PoolUse) copyOfProduct(product string) *ProductUse {
	counts := store.Edit(u.OfProduct(product))
	if counts.Product == "" {
		counts.Product = product
	}
	return counts
}

// setProduct stores a product's counts in an edited copy.
func (u *PoolUse) setProduct(counts *ProductUse) {
	name := counts.Product
	if counts.isIdle() {
		counts.Use = Use{} // nothing would keep its cache up to date
		if len(counts.charged) == 0 {
			counts = nil
		}
	}
	u.products = u.products.with(name, counts, 0)
}

// LineKey names one line of a contract.
func LineKey(contract, line string) string { return contract + " " + line }

// UsedOfLine returns how much of a contract's line the pool uses.
func (u *PoolUse) UsedOfLine(contract, line string) uint64 {
	return u.OfProduct(line).usedOf(contract, u.Pool)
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
	return x.charged.Raised(p.Contract, x.Used-x.usedWithCharge)
}

func (u *PoolUse) usedByLine() (list base.Quantities) {
	for _, counts := range u.products.appendTo(nil) {
		for _, x := range counts.usedByContract(u.Pool) {
			list = append(list, base.Quantity{Name: LineKey(x.Name, counts.Product), N: x.N})
		}
	}
	slices.SortFunc(list, func(a, b base.Quantity) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// EachUsedLine visits the lines that the pool uses, in order.
func (u *PoolUse) EachUsedLine(visit func(contract, line string, used uint64)) {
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
	u.EachUsedLine(func(contract, _ string, _ uint64) { lists.AddOnce(&keys, contract) })
	return keys
}

// UseOf returns a pool's seat counts. Every stored pool has them.
func (t *Tables) UseOf(p *Pool) *PoolUse {
	u, _ := t.poolUses.Get(p.ID)
	return u
}

// FindUse returns the seat counts of the pool with an id, if that exists.
func (t *Tables) FindUse(id uint64) (_ *PoolUse, exists bool) { return t.poolUses.Get(id) }

// TrackPools makes it cheap to follow the pools and their counts. Call it before each copy of the tables.
func (s *State) TrackPools() {
	store.Track(&s.poolTable.Rows)
	store.Track(&s.poolUses)
}

// ChangedUses yields the seat counts that differ from those that a follower has last seen.
func (t *Tables) ChangedUses(f *store.Follower[uint64, *PoolUse]) iter.Seq2[uint64, *PoolUse] {
	return f.Changes(t.poolUses)
}

// DetachCounts lets AddUse change a shallow copy of the tables without any effect on the original.
func (s *State) DetachCounts() {
	s.poolUses, s.lineUses = store.Overlay(s.poolUses), store.Overlay(s.lineUses)
}

// ClearCachedPeaks makes the counts forget their hourly and monthly peaks, after the clock was set back.
func (s *State) ClearCachedPeaks() {
	for _, poolUse := range s.poolUses.Values() {
		s.CacheHighWater(poolUse.Pool, "", 0, 0)
		for _, counts := range poolUse.Products() {
			s.CacheHighWater(poolUse.Pool, counts.Product, 0, 0)
		}
	}
	for _, key := range s.lineUses.Keys() {
		lineUse, _ := s.lineUses.Get(key)
		lineUse = store.Edit(lineUse)
		lineUse.CachedMonthEndMs, lineUse.CachedPeak = 0, 0
		s.SetEntry(&s.lineUses, key, lineUse)
	}
}

// EachGrantedCount visits the seats or units that leases and projects hold, by pool and product. Offers don't count.
func (t *Tables) EachGrantedCount(visit func(pool, product string, seats uint64)) {
	for _, u := range t.poolUses.Scan {
		for _, counts := range u.Products() {
			visit(u.Pool.Name, counts.Product, counts.InUse()-counts.Offered)
		}
	}
}

// PoolByID returns the pool with the given id, which must exist. This is faster than a lookup by name.
func (t *Tables) PoolByID(id uint64) *Pool {
	u, _ := t.poolUses.Get(id)
	return u.Pool
}

func (s *State) setUse(poolUse *PoolUse, counts *ProductUse) {
	poolUse.setProduct(counts)
	s.SetEntry(&s.poolUses, poolUse.Pool.ID, poolUse)
}

// TakenDelta returns the change of counts when the seats are taken.
func (x SeatCount) TakenDelta() UseDelta {
	//nolint:gosec // G115: seats are far below 2^63
	return UseDelta{Used: int64(x.Count), Charge: x.Charge, reserved: int64(x.reservable()), reservation: x.Reservation}
}

// OfferedDelta is TakenDelta for an offer.
func (x SeatCount) OfferedDelta() UseDelta {
	delta := x.TakenDelta()
	delta.Offered = delta.Used
	return delta
}

// FreedDelta undoes TakenDelta.
func (x SeatCount) FreedDelta() UseDelta { return x.TakenDelta().Negative() }

// UseDelta is a change of a product's counts.
type UseDelta struct {
	Used, Offered, Borrowed, Waiting int64
	reservation                      string
	reserved                         int64         // the part of used that may come from the reservation
	Charge                           *fsmpb.Charge // as in SeatCount
	IsStandby                        bool
}

// Plus adds two changes. They must not refer to different reservations, or to standby leases.
func (x UseDelta) Plus(y UseDelta) UseDelta {
	return UseDelta{
		Used:        x.Used + y.Used,
		Offered:     x.Offered + y.Offered,
		Borrowed:    x.Borrowed + y.Borrowed,
		Waiting:     x.Waiting + y.Waiting,
		reservation: cmp.Or(x.reservation, y.reservation),
		reserved:    x.reserved + y.reserved,
		Charge:      cmp.Or(x.Charge, y.Charge),
	}
}

// Negative returns the opposite change.
func (x UseDelta) Negative() UseDelta {
	x.Used = -x.Used
	x.Offered = -x.Offered
	x.Borrowed = -x.Borrowed
	x.Waiting = -x.Waiting
	x.reserved = -x.reserved
	return x
}

// LineUse holds the seat counts of one product over all pools of a contract (rule P1). It is derived and immutable.
type LineUse struct {
	// Promised counts the seats that are promised to unshared pools, and Used those in use in all pools.
	Promised, Used uint64
	// Standby is the part of Used that is no usage: standby seats, and borrows that the contract will take over.
	Standby uint64
	// sharedUse plus excessUse is what pools use beyond their promises. excessUse is for unshared pools without a
	// stock, such as one that has shrunk to 4 with 6 in use.
	sharedUse, excessUse uint64
	sharedPoolTickets    uint64 // the waiting tickets of shared pools without a stock, for PoolsCompete
	poolsWithStock       uint64 // the pools with a stock that can draw on the product
	UnitsInUse           uint64 // the units of another product that the product's seats use (rule U2)
	// These copy the latest row of monthly usage (Meter), to save a lookup.
	CachedMonthEndMs int64
	CachedPeak       uint64
}

// InUse returns the seats that count as usage.
func (u *LineUse) InUse() uint64 { return u.Used - u.Standby }

func (u *LineUse) add(n int64, standby bool) {
	store.AddSigned(&u.Used, n)
	if standby {
		store.AddSigned(&u.Standby, n)
	}
}

// IsZero reports whether no pool promises, uses or waits for the line.
func (u *LineUse) IsZero() bool {
	return u.Promised == 0 && u.Used == 0 && u.sharedUse == 0 && u.excessUse == 0 &&
		u.sharedPoolTickets == 0 && u.poolsWithStock == 0
}

// UsedBeyondPromises returns how much of a line pools use without a promise.
func (t *Tables) UsedBeyondPromises(u *LineUse) uint64 {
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
	if u, ok := store.LookUp(t.lineUses, store.NameKey(contract, product)); ok {
		return u
	}
	return noLineUse
}

// SetLineUse stores an edited copy of a line's counts.
func (s *State) SetLineUse(contract, product string, u *LineUse) {
	s.SetOrDelete(!u.IsZero(), &s.lineUses, store.NameKey(contract, product), u)
}

func (s *State) countSharedQueue(p *Pool, product string, delta int64) {
	if p.Shared && p.Stock == nil {
		lineUse := store.Edit(s.UseOfLine(p.Contract, product))
		store.AddSigned(&lineUse.sharedPoolTickets, delta)
		s.SetLineUse(p.Contract, product, lineUse)
	}
}

// PoolsCompete reports whether p must look at the queues of the contract's other pools before it grants a product. An
// unshared pool needn't, because its seats are its own. A shared pool must while a ticket waits in another shared pool.
// All must if the contract can't keep its promises.
func (t *Tables) PoolsCompete(p *Pool, product string) bool {
	if p.Stock != nil {
		return true // pools are always assumed to compete if one of them has a stock
	}
	lineUse := t.UseOfLine(p.Contract, product)
	overcommitted := lineUse.Promised+t.UsedBeyondPromises(lineUse) > t.ContractQuantity(p.Contract, product)
	return lineUse.poolsWithStock > 0 || overcommitted ||
		p.Shared && lineUse.sharedPoolTickets > t.UseOf(p).OfProduct(product).Waiting
}

// ContractQuantity returns how many seats of a product the contract allows, including overdraft (rule P7).
func (t *Tables) ContractQuantity(contract, product string) uint64 {
	line, _ := t.ContractNamed(contract).ProductLine(product)
	return line.Quantity + line.Overdraft
}

// AddUse applies a change to a product's counts, in the pool and in its contracts. For 2 seats of cad:
//
//	                         without a charge   charged at 5 "credits" per seat
//	the pool's Used          +2                 +10
//	line cad, Used           +2                 +2
//	line cad, UnitsInUse                        +10
//	line credits, Used                          +10
func (s *State) AddUse(p *Pool, product string, delta UseDelta) {
	poolUse, counts := s.UseOf(p).edit(product)
	if delta.Used != 0 {
		s.addContractUse(p, poolUse, counts, delta)
	}
	if delta.Charge != nil {
		store.AddSigned(&counts.usedWithCharge, delta.Used)
	}
	if delta.reserved != 0 {
		change := uint64(delta.reserved) //nolint:gosec // G115: a negative difference is added modulo 2^64
		counts.ReservedInUse = counts.ReservedInUse.Raised(delta.reservation, change)
		poolUse.FreeReserved -= counts.FreeReserved
		counts.FreeReserved = p.freeReservedSeats(p.Product(product), counts.ReservedInUse)
		poolUse.FreeReserved += counts.FreeReserved
	}
	counts.add(delta)
	poolUse.add(delta)
	s.setUse(poolUse, counts)
	if delta.Waiting != 0 {
		s.countSharedQueue(p, product, delta.Waiting)
		if counts.Waiting <= 1 { // tickets come and go one at a time
			s.UpdateIndex(&s.productQueues, store.AddIf(counts.Waiting > 0), productQueueKey(poolUse.Pool, product))
		}
		if poolUse.Waiting <= 1 {
			s.indexQueue(store.AddIf(poolUse.Waiting > 0), poolUse.Pool)
		}
	}
}

// addContractUse counts delta.used seats or units in the contracts to which they are charged, and in the pool's
// charges. Call it before changing the product's other counts, from which it reads the earlier use.
func (s *State) addContractUse(p *Pool, poolUse *PoolUse, counts *ProductUse, delta UseDelta) {
	product := counts.Product
	sign := int64(cmp.Compare(delta.Used, 0)) // 1 if seats are taken, and -1 if they are freed
	line := cmp.Or(delta.Charge.GetUnits(), product)
	if line != product {
		counts = poolUse.copyOfProduct(line)
		defer poolUse.setProduct(counts)
	}

	amount := uint64(delta.Used * sign)        //nolint:gosec // G115: it is not negative
	parts := p.ChargedTo(delta.Charge, amount) // unlike CountedIn, it doesn't allocate
	firstSuccessor := len(parts)
	if len(delta.Charge.GetSuccessors()) > 0 {
		parts = p.CountedIn(delta.Charge, amount)
	}
	for i, part := range parts {
		contract := part.Name
		isUnused := delta.IsStandby || i >= firstSuccessor
		change := sign * int64(part.N) //nolint:gosec // G115: seats are far below 2^63
		promised := p.PromiseIn(contract, line)
		before := counts.usedOf(contract, poolUse.Pool)
		difference := uint64(change) //nolint:gosec // G115: a negative one is added modulo 2^64

		lineUse := store.Edit(s.UseOfLine(contract, line))
		lineUse.add(change, isUnused)
		beyondPromise := lineUse.beyondPromiseCounter(p)
		*beyondPromise -= contracts.Excess(before, promised)
		*beyondPromise += contracts.Excess(before+difference, promised)
		s.SetLineUse(contract, line, lineUse)
		if delta.Charge != nil {
			counts.charged = counts.charged.Raised(contract, difference)
		}
		if i >= firstSuccessor {
			poolUse.InSuccessors = poolUse.InSuccessors.Raised(LineKey(contract, line), difference)
		}
		if line != product {
			productLineUse := store.Edit(s.UseOfLine(contract, product))
			if !isUnused {
				store.AddSigned(&productLineUse.UnitsInUse, change)
			}
			seatChange := sign * int64(SeatsIn(delta.Charge, part.N)) //nolint:gosec // G115: as above
			productLineUse.add(seatChange, isUnused)
			s.SetLineUse(contract, product, productLineUse)
		}
	}
}

// CacheHighWater copies the hour's high-water mark into the seat counts, to save the next change a lookup.
func (s *State) CacheHighWater(p *Pool, product string, hour int64, highWater uint64) {
	if product == "" {
		u := store.Edit(s.UseOf(p))
		u.CachedHour = hour
		u.CachedHighWater = highWater
		s.SetEntry(&s.poolUses, p.ID, u)
		return
	}
	poolUse, productUse := s.UseOf(p).edit(product)
	productUse.CachedHour = hour
	productUse.CachedHighWater = highWater
	s.setUse(poolUse, productUse)
}
