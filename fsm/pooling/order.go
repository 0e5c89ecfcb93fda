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

// When a vendor's shop sells a contract, it sends an order, and this file puts the contract's products into pools (rule
// M11). For example, a customer with a pool for "cad" buys a second contract, for "cad" and "cam". The contract joins
// that pool, which then also draws on its seats. If "cam" fits into no existing pool, it gets a new one.
//
// An order may name a pool, a size and an expiry (0 if not set), and may make the pool Fixed, so that the customer
// can't change its size or expiry. Independently of Fixed, a pool's Follow says where its size comes from:
//
//	true    the size follows the pool's contracts automatically
//	nil     the size was set explicitly, by an order or when the pool was created
//	false   the size is explicit because somebody has stopped the pool from following
//
// A purchase is a contract that is neither a trial nor has ended. A poolUpdate is the state, with a record of the pools
// that the command has changed. A placement adds the contract and the order that are being delivered.

// deliverOrder delivers the order for the contract that mark names. It first updates the pools that the contract
// already has, then lets the contract join other pools, and finally creates pools for the products that are left.
//
// An order can also repeat or revise a contract. Only the products that are new in it (added) then get a pool, so that
// a product which somebody has taken out of its pool stays out.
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
	// From here on, the order includes the expiry and Fixed of the current pools, so that a pool for "cam" gets the
	// same terms as the contract's pool for "cad".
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

// currentPools returns, for each product of the contract, one of the pools that already take it from the contract: the
// pool that the order names, or else the first in the ranking of candidatePools.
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
// Unless the pool is Fixed, that has to be inferred.
func (pl *placement) isSizedByVendor(p *seats.Pool) bool {
	if p.GetFixed() {
		return true
	}
	// An order with a size leaves Follow nil, whereas false shows that somebody chose the size later. And if the
	// contract has several pools, their sizes divide its seats.
	return p.Follow == nil && len(pl.ContractPools(p.Contract)) == 1
}

// liftSizeAndExpiry removes the expiry and the vendor's size from a pool, so that a purchase doesn't inherit them from
// a trial or from a contract that has ended. For example, a trial's pool that was fixed at 2 seats starts to follow,
// and so grows to the 10 seats that were bought. A size that the customer has chosen stays.
func (pl *placement) liftSizeAndExpiry(old, next *seats.Pool) {
	next.ValidUntilMs = 0
	if pl.isSizedByVendor(old) {
		next.Follow = new(true)
	}
}

// applyOrderToJoinedPool sets the size and expiry of a pool that an ordered contract joins. next is a copy of old, to
// which poolWithContract has just added the contract. For a pool with 10 purchased seats, and a contract for 5:
//
//	the order        the pool               its new size
//	has the size 3   is of either kind      13, explicit
//	has no size      follows                15, automatically
//	only names it    has an explicit size   15, explicit
//	says nothing     has an explicit size   still 10
//
// In the last case, licet has chosen the pool because the contract takes over from its purchases, as a renewal does.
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
		// The pool won't grow by itself, and must keep its earlier purchases. So turn the order's size into a total.
		order.Size = pl.sizeAfterJoining(old, purchases)
	}
	applyOrder(next, order)
}

// sizeAfterJoining returns the explicit size to which the order enlarges a pool. An explicit size won't shrink when a
// trial ends, so it leaves out the seats of trials. For example, a pool with 10 purchased seats and 5 on trial gets the
// size 13 from an order for 3.
func (pl *placement) sizeAfterJoining(old *seats.Pool, purchases []*contracts.Contract) uint64 {
	// Peak is the most seats of these products that a contract can grant.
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
		p.Oversized = false // only a following pool can be waiting to shrink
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
		// pools for the others. If the name is taken, createPool returns the refusal for that.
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
