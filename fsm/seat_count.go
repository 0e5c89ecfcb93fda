package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// use holds the seat counts of a pool or of one of its products.
type use struct {
	// used counts the seats held by leases, project tokens, lingering leases and offers.
	used, offered, borrowed uint64
	// waiting is the number of tickets without an offer.
	waiting uint64
	// unused is the number of reserved seats that are free.
	unused uint64
	// hour and highWater cache the latest usage row, to save a lookup.
	hour      int64
	highWater uint64
}

func (u *use) shift(by useDelta) {
	add(&u.used, by.used)
	add(&u.offered, by.offered)
	add(&u.borrowed, by.borrowed)
	add(&u.waiting, by.waiting)
}

// equal compares the counts, and not the cache.
func (u use) equal(other use) bool {
	u.hour, u.highWater = other.hour, other.highWater
	return u == other
}

type productUse struct {
	product string
	use
	// out counts the seats taken from each reservation (rule P7).
	out Quantities
	// charged is the part of used that has a charge.
	charged uint64
}

func (u *productUse) nothing() bool {
	return u.used == 0 && u.offered == 0 && u.borrowed == 0 && u.waiting == 0 && u.unused == 0 && len(u.out) == 0
}

// poolUse is a pool with its seat counts. It is derived data and immutable. Every pool has one.
type poolUse struct {
	pool *Pool
	use
	// products holds every product with a non-zero count, even if it has been removed from the
	// pool.
	products []*productUse
	// drawn counts the seats and units that have a charge, by lineKey.
	drawn Quantities
}

// equal ignores the order of the products, which is that of their first use.
func (u *poolUse) equal(other *poolUse) bool {
	differs := func(x *productUse) bool {
		y := other.of(x.product)
		return !x.equal(y.use) || x.charged != y.charged || !slices.Equal(x.out, y.out)
	}
	return u.pool.sum() == other.pool.sum() && u.use.equal(other.use) && slices.Equal(u.drawn, other.drawn) &&
		len(u.products) == len(other.products) && !slices.ContainsFunc(u.products, differs)
}

var noUse = new(productUse)

// of returns the counts of a product. They are all zero for an unused product.
func (u *poolUse) of(product string) *productUse {
	for _, x := range u.products {
		if x.product == product {
			return x
		}
	}
	return noUse
}

// part returns the counts of a product, or of the whole pool if product is empty.
func (u *poolUse) part(product string) *use {
	if product == "" {
		return &u.use
	}
	return &u.of(product).use
}

// edit returns a copy of u and of one product's counts in it. The caller may change both.
func (u *poolUse) edit(product string) (*poolUse, *productUse) {
	if len(u.products) == 1 && u.products[0].product == product {
		// Most pools use one product. With several, these blocks would keep each other alive in an endless chain.
		x := &struct {
			poolUse
			own  productUse
			list [1]*productUse
		}{poolUse: *u, own: *u.products[0]}
		x.list[0], x.products = &x.own, x.list[:]
		return &x.poolUse, &x.own
	}
	next := edit(u)
	i := slices.IndexFunc(u.products, func(x *productUse) bool { return x.product == product })
	if i < 0 {
		own := &productUse{product: product}
		next.products = append(slices.Clip(u.products), own)
		return next, own
	}
	next.products = slices.Clone(u.products)
	next.products[i] = edit(u.products[i])
	return next, next.products[i]
}

// draw holds the seat counts of one product over all pools of a contract (rule P1). It is derived
// data and immutable.
type draw struct {
	// promised counts the seats that unshared pools promise, and used those in use in all pools.
	promised, used uint64
	// shared and excess count what pools use beyond their promises. excess is that of unshared pools without
	// a stock, which have some only after a reduction.
	shared, excess uint64
	// waiting is the number of tickets without an offer in shared pools without a stock.
	waiting uint64
	// stocks is the number of pools with a stock that can draw on the product.
	stocks uint64
	// units is what the product's seats take of another product (rule U2).
	units uint64
	// monthEnds and peak cache the latest meter row, to save a lookup.
	monthEnds int64
	peak      uint64
}

func (d *draw) nothing() bool {
	return d.promised == 0 && d.used == 0 && d.shared == 0 && d.excess == 0 && d.waiting == 0 && d.stocks == 0
}

// unpromised returns how much of a line is in use that no pool has promised.
func (t *tables) unpromised(d *draw) uint64 {
	if t.follows(excessIsShared) {
		return d.shared + d.excess
	}
	return d.shared
}

// beyondPromise returns the count for what a pool uses beyond its promise.
func (d *draw) beyondPromise(p *Pool) *uint64 {
	if p.Shared || p.Stock != nil {
		return &d.shared
	}
	return &d.excess
}

// equal compares the counts, and not the cache.
func (d *draw) equal(other *draw) bool {
	counts := *d
	counts.monthEnds, counts.peak = other.monthEnds, other.peak
	return counts == *other
}

var noDraw = new(draw)

// use returns a pool's seat counts. Every stored pool has them.
func (t *tables) use(p *Pool) *poolUse {
	u, _ := t.uses.Get(p.ID)
	return u
}

// LentSeats visits the seats or units that leases and projects hold, by pool and product. Offers don't count.
func (v *View) LentSeats(visit func(pool, product string, seats uint64)) {
	for _, u := range v.uses.Scan {
		for _, x := range u.products {
			visit(u.pool.Name, x.product, x.used-x.offered)
		}
	}
}

// poolNumbered returns the pool with the given id. This is faster than a lookup by name.
func (t *tables) poolNumbered(id uint64) *Pool {
	u, _ := t.uses.Get(id)
	return u.pool
}

func (t *tables) draw(contract, product string) *draw {
	if d, ok := lookUp(t.draws, nameKey(contract, product)); ok {
		return d
	}
	return noDraw
}

// setUse stores the counts that poolUse.edit returned. It drops the product's entry if that is all
// zero.
func (t *tables) setUse(u *poolUse, own *productUse) {
	if own.nothing() {
		u.products = slices.DeleteFunc(u.products, func(x *productUse) bool { return x == own })
	}
	t.uses.Set(u.pool.ID, u)
}

func (t *tables) setDraw(contract, product string, d *draw) {
	keepIf(!d.nothing(), t.draws, nameKey(contract, product), d)
}

// useDelta is a change to the seat counts. Its numbers may be negative.
type useDelta struct {
	used, offered, borrowed, waiting int64
	reservation                      string
	reserved                         int64
	charge                           *fsmpb.Charge
}

func add(n *uint64, by int64) { *n = uint64(int64(*n) + by) } //nolint:gosec // G115: a difference, which may be negative, is added modulo 2^64

// shiftUse applies a change to a product's counts, in the pool and in its contracts.
func (t *tables) shiftUse(p *Pool, product string, by useDelta) {
	u, own := t.use(p).edit(product)
	if by.used != 0 {
		t.shiftContracts(p, u, product, by)
	}
	if by.charge != nil {
		add(&own.charged, by.used)
	}
	if by.reserved != 0 {
		before := own.unused
		own.out = own.out.plus(Quantities{{by.reservation, uint64(by.reserved)}}) //nolint:gosec // G115: a difference, which may be negative, is added modulo 2^64
		own.unused = p.unusedSeats(p.product(own.product), own.out)
		add(&u.unused, int64(own.unused)-int64(before)) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
	}
	own.shift(by)
	u.shift(by)
	t.setUse(u, own)
	if by.waiting != 0 {
		t.setQueues(p, u.waiting > 0)
		t.countSharedQueue(p, product, by.waiting)
	}
}

// shiftContracts counts by.used seats or units in the contracts that bear them, and in u.drawn. The other
// counts of u must not have changed yet.
func (t *tables) shiftContracts(p *Pool, u *poolUse, product string, by useDelta) {
	sign, line := int64(cmp.Compare(by.used, 0)), cmp.Or(by.charge.GetUnits(), product)
	for _, x := range p.borneBy(by.charge, uint64(by.used*sign)) { //nolint:gosec // G115: it is not negative
		n := sign * int64(x.N) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
		was, promised := u.drawnBy(x.Name, line), p.promiseIn(x.Name, line)
		now, d := was, edit(t.draw(x.Name, line))
		add(&now, n)
		add(&d.used, n)
		*d.beyondPromise(p) += beyond(now, promised) - beyond(was, promised)
		t.setDraw(x.Name, line, d)
		if by.charge != nil {
			u.drawn = u.drawn.plus(Quantities{{lineKey(x.Name, line), now - was}})
		}
		if line != product {
			d = edit(t.draw(x.Name, product))
			add(&d.units, n)
			add(&d.used, sign*int64(seatsIn(by.charge, x.N))) //nolint:gosec // G115: as above
			t.setDraw(x.Name, product, d)
		}
	}
}

// countSharedQueue adds to the tickets that wait for a product in the shared pools of a contract.
func (t *tables) countSharedQueue(p *Pool, product string, by int64) {
	if p.Shared && p.Stock == nil {
		d := edit(t.draw(p.Contract, product))
		add(&d.waiting, by)
		t.setDraw(p.Contract, product, d)
	}
}

// poolsCompete reports whether p competes with the contract's other pools for seats of a product.
// That is so if promised and shared seats together exceed the quantity. It is also so if p is
// shared and another shared pool has waiting tickets, and wherever a pool has a stock.
func (t *tables) poolsCompete(p *Pool, product string) bool {
	d := t.draw(p.Contract, product)
	return p.Stock != nil || d.stocks > 0 ||
		d.promised+t.unpromised(d) > t.quantity(p.Contract, product) || p.Shared && d.waiting > t.use(p).of(product).waiting
}

// unusedSeats returns how many reserved seats of a product are free.
func (p *Pool) unusedSeats(x *fsmpb.PoolProduct, out Quantities) uint64 {
	return p.Watch.GetReserved() + addUp(x.GetReservations(), func(r *fsmpb.Reservation) uint64 { return beyond(r.Seats, out.Get(r.Name)) })
}

// seats describes the seats that a lease, project token or offer holds.
type seats struct {
	// count is in units if the product takes some, like all counts of a pool (rule U2).
	count uint64
	// reserved is how many of them come from the named reservation.
	reserved    uint64
	reservation string
	// charge is nil if the pool's first contract bears them, and they take no units.
	charge *fsmpb.Charge
}

func (x seats) taken() useDelta {
	return useDelta{used: int64(x.count), reserved: int64(x.reserved), reservation: x.reservation, charge: x.charge} //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
}

func (x seats) freed() useDelta { return x.taken().negative() }

// take is like shiftUse, but also updates the hourly and monthly usage.
func (s *State) take(p *Pool, product string, by useDelta) {
	if by.offered > 0 && s.marking() {
		// An offer lets no other ticket join a holding.
		addOnce(&s.stirred, p.ID)
	} else {
		s.changed(p)
	}
	if by.used == 0 {
		s.shiftUse(p, product, by)
		return
	}
	before, units := s.use(p), by.charge.GetUnits()
	if by.used < 0 {
		s.spill(p, product)
	}
	type metered struct {
		contract       string
		product, units *draw
	}
	was := make([]metered, 0, 1)
	for _, x := range p.borneBy(by.charge, 0) {
		m := metered{contract: x.Name, product: s.draw(x.Name, product)}
		if units != "" {
			m.units = s.draw(x.Name, units)
		}
		was = append(was, m)
	}
	s.shiftUse(p, product, by)
	s.noteUse(p, product, before.of(product).used)
	if len(p.Products) > 1 {
		s.noteUse(p, "", before.used)
	}
	for _, m := range was {
		if s.meter(m.contract, product, m.product.used); units != "" {
			s.meter(m.contract, units, m.units.used)
			s.measure(&Meter{Contract: m.contract, Product: product + inUnits}, m.product.units, s.draw(m.contract, product).units)
		}
	}
}

// quantity returns how many seats of a product the contract allows, including overdraft (rule P7).
func (t *tables) quantity(contract, product string) uint64 {
	line, _ := t.contractNamed(contract).line(product)
	return line.Quantity + line.Overdraft
}
