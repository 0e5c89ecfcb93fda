package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/store"
)

// This file has the running totals of a pool's seats, for the whole pool and for each product. Readers share the stored
// totals, so a change works on a copy (see PoolUse.edit). count_line.go has the totals of contracts.

// use holds the seat counts of a pool or of one of its products.
type use struct {
	// Used counts the seats held by leases, project tokens, lingering leases and offers. Offered is the part that is
	// offered to tickets (queued requests), and borrowed the part that is checked out for offline use.
	Used, Offered, borrowed uint64
	// standby is the part of Used that standby leases have. Nodes take those in advance of a network partition.
	standby uint64
	// Waiting is the number of tickets without an offer.
	Waiting      uint64
	freeReserved uint64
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

// productUse holds the seat counts of one product in a pool.
type productUse struct {
	Product string
	use
	// reservedInUse counts the seats taken from each reservation (rule P7).
	reservedInUse base.Quantities
	// usedWithCharge is the part of Used that has a charge: a record of which contracts the seats come from. Seats
	// without a charge come from the pool's first contract.
	usedWithCharge uint64
}

func (u *productUse) isZero() bool {
	return u.Used == 0 && u.Offered == 0 && u.borrowed == 0 && u.Waiting == 0 && u.freeReserved == 0 &&
		len(u.reservedInUse) == 0
}

// PoolUse is a pool with its seat counts. It is derived data and immutable. Every pool has one.
type PoolUse struct {
	Pool *Pool
	use
	// Products holds every product with a non-zero count, even if it has been removed from the pool.
	Products []*productUse
	// chargedByLine counts the seats and units that have a charge, by contract and product (lineKey).
	chargedByLine base.Quantities
}

// Equal ignores the order of the products, which is that of their first use.
func (u *PoolUse) Equal(other *PoolUse) bool {
	differs := func(counts *productUse) bool {
		theirs := other.ofProduct(counts.Product)
		sameReservations := slices.Equal(counts.reservedInUse, theirs.reservedInUse)
		return !counts.Equal(theirs.use) || counts.usedWithCharge != theirs.usedWithCharge || !sameReservations
	}
	return u.Pool.RowHash() == other.Pool.RowHash() && u.use.Equal(other.use) &&
		slices.Equal(u.chargedByLine, other.chargedByLine) &&
		len(u.Products) == len(other.Products) && !slices.ContainsFunc(u.Products, differs)
}

var noUse = new(productUse)

// ofProduct returns the counts of a product. They are all zero for an unused product.
func (u *PoolUse) ofProduct(product string) *productUse {
	for _, counts := range u.Products {
		if counts.Product == product {
			return counts
		}
	}
	return noUse
}

// countsOf returns the counts of a product, or of the whole pool if product is empty.
func (u *PoolUse) countsOf(product string) *use {
	if product == "" {
		return &u.use
	}
	return &u.ofProduct(product).use
}

// edit returns a copy of u and of one product's counts in it. The caller may change both.
func (u *PoolUse) edit(product string) (*PoolUse, *productUse) {
	if len(u.Products) == 1 && u.Products[0].Product == product {
		return u.editOnlyProduct()
	}
	next := store.Edit(u)
	i := slices.IndexFunc(u.Products, func(x *productUse) bool { return x.Product == product })
	if i < 0 {
		own := &productUse{Product: product}
		next.Products = append(slices.Clip(u.Products), own)
		return next, own
	}
	next.Products = slices.Clone(u.Products)
	next.Products[i] = store.Edit(u.Products[i])
	return next, next.Products[i]
}

// editOnlyProduct is edit for the usual pool, which uses one product. It makes all copies in a single allocation.
// With several products that would leak memory: each block would point to an unchanged product in an older block.
func (u *PoolUse) editOnlyProduct() (*PoolUse, *productUse) {
	block := &struct {
		pool    PoolUse
		product productUse
		list    [1]*productUse
	}{pool: *u, product: *u.Products[0]}
	block.list[0] = &block.product
	block.pool.Products = block.list[:]
	return &block.pool, &block.product
}

// UseOf returns a pool's seat counts. Every stored pool has them.
func (t *Tables) UseOf(p *Pool) *PoolUse {
	u, _ := t.PoolUses.Get(p.ID)
	return u
}

// EachGrantedCount visits the seats or units that leases and projects hold, by pool and product. Offers don't count.
func (t *Tables) EachGrantedCount(visit func(pool, product string, seats uint64)) {
	for _, u := range t.PoolUses.Scan {
		for _, counts := range u.Products {
			visit(u.Pool.Name, counts.Product, counts.InUse()-counts.Offered)
		}
	}
}

// PoolByID returns the pool with the given id, which must exist. This is faster than a lookup by name.
func (t *Tables) PoolByID(id uint64) *Pool {
	u, _ := t.PoolUses.Get(id)
	return u.Pool
}

// setUse stores the counts that PoolUse.edit returned. It drops the product's entry if that is all
// zero.
func (t *Tables) setUse(poolUse *PoolUse, counts *productUse) {
	if counts.isZero() {
		poolUse.Products = slices.DeleteFunc(poolUse.Products, func(x *productUse) bool { return x == counts })
	}
	t.PoolUses.Set(poolUse.Pool.ID, poolUse)
}
