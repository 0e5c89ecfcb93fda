package pooling

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// When a vendor's shop sells a contract, it sends an order, which may name a pool, a size and an expiry (0 if not set).
// This file delivers the order by putting the contract's products into pools. A placement holds the contract and the
// order during that work.
//
// A pool "follows" its contracts if they determine its size, and is "fixed" if the customer may not change its size or
// expiry. A purchase is a contract that is neither a trial nor has ended.

// deliverOrder puts the products of an order into pools (rule M11). added lists the products that are new in the
// order's contract. It first updates the pools that the contract already has, then lets the contract join other pools,
// and finally creates pools for the products that are left.
func (u *poolUpdate) deliverOrder(mark seats.FollowMark, added []string) *fsmpb.Refusal {
	c := u.ContractNamed(mark.Contract)
	if !u.needsPools(c) {
		return nil
	}
	pl := &placement{poolUpdate: u, contract: c, order: mark.Order, isDeliveringOrder: true}
	if refusal := pl.applyOrderToCurrentPools(mark.EndsTrial); refusal != nil {
		return refusal
	}
	hasNoPool := len(UnpooledProducts(u.Tables, c)) == len(Products(c.Doc))
	if hasNoPool {
		added = Products(c.Doc) // every product needs a pool, and not only the new ones
	}
	pl.order = u.orderWithInheritedSettings(c, mark.Order)
	if pl.order.Pool == "" {
		pl.joinPools()
	} else if refusal := pl.joinNamedPool(pl.productsNeedingPool(added)); refusal != nil {
		return refusal
	}
	return pl.createPools(pl.productsNeedingPool(added))
}

// orderWithInheritedSettings returns a copy of an order. If the order doesn't set the expiry or Fixed, the copy takes
// them from the contract's existing pools.
func (u *poolUpdate) orderWithInheritedSettings(c *contracts.Contract, given *fsmpb.Order) *fsmpb.Order {
	inherited := u.newPlacement(c).order // a new placement starts with the settings of the existing pools
	order := store.Clone(given)
	order.ValidUntilMs = cmp.Or(given.ValidUntilMs, inherited.ValidUntilMs)
	order.Fixed = given.Fixed || inherited.Fixed
	return order
}

// applyOrderToCurrentPools applies an order's size and expiry to the pools that already have the contract's products.
func (pl *placement) applyOrderToCurrentPools(endsTrial bool) *fsmpb.Refusal {
	setsLimits := pl.order.Size != 0 || pl.order.ValidUntilMs != 0
	if !setsLimits && !pl.order.Fixed && !endsTrial {
		return nil
	}
	for _, p := range pl.currentPools() {
		isOther := func(c *contracts.Contract) bool { return c.Key() != pl.contract.Key() }
		isOnlyPurchase := !slices.ContainsFunc(purchasesOf(pl.Tables, p), isOther)
		if setsLimits && !isOnlyPurchase {
			return refusals.BadInput(fmt.Errorf("size: pool %s also has seats from other contracts; "+
				"leave out the size and the expiry, and change the pool afterwards with `licet pool update`", p.Name))
		}
		next := editableCopy(p)
		if endsTrial && isOnlyPurchase {
			pl.liftSizeAndExpiry(p, next)
		}
		applyOrder(next, pl.order)
		if _, err := seats.NormalisePool(next.Pool); err != nil {
			return refusals.BadInput(err)
		}
		pl.replacePool(p, next)
	}
	return nil
}

// currentPools returns, for each product of the contract, the best of the pools that already take it from the contract.
// It prefers the pool that the order names.
func (pl *placement) currentPools() (own []*seats.Pool) {
	for _, product := range Products(pl.contract.Doc) {
		lacksContract := func(p *seats.Pool) bool { return !pl.TakesProductFrom(p, pl.contract, product) }
		pools := slices.DeleteFunc(pl.candidatePools(product), lacksContract)
		named := slices.IndexFunc(pools, func(p *seats.Pool) bool { return p.Name == pl.order.Pool })
		if named >= 0 {
			lists.AddOnce(&own, pools[named])
		} else if len(pools) > 0 {
			lists.AddOnce(&own, pools[0])
		}
	}
	return own
}

// isSizedByVendor reports whether a pool's size says what was sold, and not how the customer divides their seats.
func (pl *placement) isSizedByVendor(p *seats.Pool) bool {
	if p.GetFixed() {
		return true
	}
	// The pool has an explicit size, and there is no other pool with which it could divide the contract's seats.
	return p.Follow == nil && len(pl.ContractPools(p.Contract)) == 1
}

// liftSizeAndExpiry removes the expiry and the vendor's size from a pool, so that a purchase doesn't inherit them from
// a trial or from a contract that has ended.
func (pl *placement) liftSizeAndExpiry(old, next *seats.Pool) {
	next.ValidUntilMs = 0
	if pl.isSizedByVendor(old) {
		next.Follow = new(true)
	}
}

// applyOrderToJoinedPool applies an order to a pool that its contract joins. It does nothing if the contract joins for
// another reason than an order.
func (pl *placement) applyOrderToJoinedPool(old, next *seats.Pool) {
	if !pl.isDeliveringOrder {
		return
	}
	order := store.Clone(pl.order)
	namesPoolWithOwnSize := order.Pool != "" && !old.GetFollow()
	switch purchases := purchasesOf(pl.Tables, old); {
	case len(purchases) == 0:
		// The pool has only trials and contracts that have ended.
		pl.liftSizeAndExpiry(old, next)
	case order.Size != 0 || namesPoolWithOwnSize:
		order.Size = pl.sizeAfterJoining(old, purchases)
	}
	applyOrder(next, order)
}

// sizeAfterJoining returns the explicit size to which the order enlarges a pool. An explicit size won't shrink when a
// trial ends, so it leaves out the seats of trials. For example, a pool with 10 purchased seats and 5 on trial gets the
// size 13 from an order for 3.
func (pl *placement) sizeAfterJoining(old *seats.Pool, purchases []*contracts.Contract) uint64 {
	bought := lists.Sum(purchases, func(c *contracts.Contract) uint64 { return Peak(c.Doc, productNames(old)) })
	kept := min(old.Size, bought)
	ordered := cmp.Or(pl.order.Size, Peak(pl.contract.Doc, Products(pl.contract.Doc)))
	return min(kept+ordered, signed.MaxQuantity)
}

// applyOrder copies the settings that an order specifies to an edited pool.
func applyOrder(p *seats.Pool, order *fsmpb.Order) {
	if order.Size != 0 {
		p.Size = order.Size
		p.Follow = nil
		p.Oversized = false
	}
	p.ValidUntilMs = cmp.Or(order.ValidUntilMs, p.ValidUntilMs)
	if order.Fixed {
		p.Fixed = new(true)
	}
}

// joinNamedPool puts products into the pool that the order names, and creates it if the customer has none. It refuses
// the order if that pool can take nothing of the contract.
func (pl *placement) joinNamedPool(products []string) *fsmpb.Refusal {
	if len(products) == 0 {
		return nil
	}
	p, exists := pl.PoolTable.Get(pl.order.Pool)
	if !exists || p.Deleting || pl.CustomerOf(p.Contract) != pl.contract.Customer() {
		// Each group has products that can share a pool. The first group gets the named pool, and the caller creates
		// pools for the others.
		groups := GroupProducts(pl.contract.Doc, products)
		return pl.createPool(pl.order.Pool, groups[0])
	}
	if contracts.VendorOf(p.Contract) != pl.contract.Vendor {
		return refusals.New(refusals.VendorDiffers, "pool", p.Name, "contract", pl.contract.Key())
	}
	var lastRefusal *fsmpb.Refusal
	for _, product := range products {
		next, refusal := pl.poolWithContract(p, product)
		lastRefusal = refusal
		if refusal == nil {
			pl.replacePool(p, next)
			p = next
		}
	}
	if p.DrawsOn(pl.contract.Key()) {
		return nil // the pool has at least one of the contract's products
	}
	return lastRefusal
}
