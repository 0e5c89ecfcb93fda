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
)

// Suppose that a customer has a pool with 10 seats of cad, and buys a second contract for 5 more. The new seats should
// go into that pool, so that its access rules apply to them. This file lets the contract (pl.contract) "join" the pool,
// which then takes seats from both. A pool that "follows" its contracts grows to 15 automatically.
//
// A contract may come with an order from the vendor's shop. Three fields are about orders:
//
//	pl.contract.Order     not nil if the contract was ordered, now or earlier
//	pl.isDeliveringOrder  true while a new order is placed; pools that don't follow may then change too
//	pl.order              never nil; the Size and ValidUntilMs that the vendor wants for the pools, or 0 for none

// joinPools puts the contract's products into existing pools where it can. The first pass places the products that some
// pool already lists, such as cad. The second pass places those that none lists, such as a new add-on. By then cad's
// pool has the contract, so the add-on prefers that pool.
func (pl *placement) joinPools() {
	for _, product := range UnpooledProducts(pl.Tables, pl.contract) {
		if pools := pl.candidatePools(product); len(poolsWithProduct(pools, product)) > 0 {
			pl.joinBestPool(pools, product)
		}
	}
	for _, product := range UnpooledProducts(pl.Tables, pl.contract) {
		if pools := pl.candidatePools(product); len(poolsWithProduct(pools, product)) == 0 {
			pl.joinBestPool(pools, product)
		}
	}
}

// candidatePools returns the customer's pools of the contract's vendor, the best one for a product first. If any
// have the product, it returns only those, because the others may have other access rules.
func (pl *placement) candidatePools(product string) []*seats.Pool {
	pools := slices.DeleteFunc(pl.CustomerPools(pl.contract.Customer()), func(p *seats.Pool) bool {
		return p.Deleting || contracts.VendorOf(p.Contract) != pl.contract.Vendor
	})
	if withProduct := poolsWithProduct(pools, product); len(withProduct) > 0 {
		pools = withProduct
	}
	slices.SortFunc(pools, pl.compareCandidates)
	return pools
}

// compareCandidates sorts the better pool for the contract first. The criteria are in order of importance (rule P11).
func (pl *placement) compareCandidates(a, b *seats.Pool) int {
	trueFirst := func(x, y bool) int {
		switch {
		case x == y:
			return 0
		case x:
			return -1
		}
		return 1
	}
	return cmp.Or(
		trueFirst(a.Active, b.Active),
		trueFirst(a.DrawsOn(pl.contract.Key()), b.DrawsOn(pl.contract.Key())),
		trueFirst(a.GetFollow(), b.GetFollow()),
		trueFirst(a.Site == "", b.Site == ""),
		trueFirst(a.Shared, b.Shared),
		cmp.Compare(a.ID, b.ID),
	)
}

// isPooled reports whether any pool takes seats of a product from contract c.
func (pl *placement) isPooled(c *contracts.Contract, product string) bool {
	return slices.ContainsFunc(
		pl.ContractPools(c.Key()),
		func(p *seats.Pool) bool { return pl.TakesProductFrom(p, c, product) },
	)
}

// joinBestPool adds the contract to the first pool that can take the product. It also adds the contract to that pool's
// siblings, which take the product from the same contracts and would otherwise end with them.
func (pl *placement) joinBestPool(pools []*seats.Pool, product string) {
	if pl.isPooled(pl.contract, product) {
		return // placing an earlier product has given this one a pool too
	}
	// Store the edited pools only at the end, so that each pool is judged against the unchanged others.
	var chosen, edited []*seats.Pool
	for _, p := range pools {
		if len(chosen) > 0 && !pl.joinsAsSibling(p, chosen[0], product) {
			continue
		}
		if !pl.mayJoin(p, product) {
			continue
		}
		next, refusal := pl.poolWithContract(p, product)
		if refusal == nil && !pl.overlapsOtherPools(p, next) {
			chosen = append(chosen, p)
			edited = append(edited, next)
		}
	}
	for i, p := range chosen {
		pl.replacePool(p, edited[i])
	}
}

// joinsAsSibling reports whether p has the product from the same contracts as the first chosen pool. An order with
// an explicit size goes to one pool only, so it has no siblings.
func (pl *placement) joinsAsSibling(p, first *seats.Pool, product string) bool {
	return pl.order.Size == 0 && p.Product(product) != nil && p.HasContractsOf(first)
}

// mayJoin reports whether the contract may join a pool for a product. The customer must get exactly what was sold, but
// a pool has one size and one expiry for all its contracts. If the pool stayed at 10, the 5 new seats would be
// unusable. If it expired at another time than the order, they would end too early or too late. So the pool must grow
// and have the order's expiry, unless the new contract takes over from the old ones. An active pool of 10 with the
// right expiry thus accepts a new contract in three ways:
//
//	the pool        the order being delivered  the new size
//	follows         none, or without a size    15, from its contracts
//	lists cad       has the size 5             15, from the order
//	is fixed at 10  has no size                10, so only a successor may join
func (pl *placement) mayJoin(p *seats.Pool, product string) bool {
	orderHasSize := pl.order.Size != 0
	sameExpiry := pl.order.ValidUntilMs == p.ValidUntilMs
	switch {
	case p.DrawsOn(pl.contract.Key()):
		// The pool has the contract already. It gains the product if its contracts or the order set its size.
		return p.GetFollow() || orderHasSize
	case !p.Active && pl.contract.Order != nil:
		// Nobody could check out the ordered seats.
		return false
	case p.GetFollow() && !orderHasSize && sameExpiry:
		// The pool grows by the contract's seats automatically.
		return true
	case !pl.isDeliveringOrder || p.Product(product) == nil:
		// The remaining cases are only for delivering an order to a pool that lists the product.
		return false
	case orderHasSize && sameExpiry:
		// The pool grows by the order's size.
		return true
	}
	return pl.mayJoinAsSuccessor(p)
}

// mayJoinAsSuccessor reports whether the contract may join a pool that won't grow. The contract must then take over
// from the pool's purchased contracts, as next year's renewal does, rather than add seats to them.
func (pl *placement) mayJoinAsSuccessor(p *seats.Pool) bool {
	purchases := purchasesOf(pl.Tables, p)
	if len(purchases) == 0 {
		return true // the pool has only trials and contracts that have ended
	}
	startMs := max(pl.contract.StartMs(), pl.Now.WallMs)
	overlaps := func(c *contracts.Contract) bool { return c.Expires().UnixMilli() > startMs }
	keepsSizeAndExpiry := pl.order.Size == 0 && pl.order.ValidUntilMs == p.ValidUntilMs
	// A size that the customer chose can stay. A size that the vendor set says what was sold with the old contracts, so
	// it doesn't apply to the new one.
	return keepsSizeAndExpiry && !pl.isSizedByVendor(p) && !slices.ContainsFunc(purchases, overlaps)
}

// poolWithContract returns a copy of p to which the contract and a product are added, or a refusal if they don't fit.
func (pl *placement) poolWithContract(p *seats.Pool, product string) (*seats.Pool, *fsmpb.Refusal) {
	next := editableCopy(p)
	addProduct(next, product, pl.borrowingDays(p))
	if !p.DrawsOn(pl.contract.Key()) {
		next.MoreContracts = append(next.MoreContracts, pl.contract.Key())
		pl.applyOrderToJoinedPool(p, next)
	}
	// One size counts all of the pool's products and contracts, so they must agree on what a seat is.
	if refusal := pl.CountingRefusal(p, next); refusal != nil {
		return nil, refusal
	}
	// Drop the contracts that supply no seats, and put purchases before trials.
	pl.pruneContracts(next)
	if _, err := seats.NormalisePool(next.Pool); err != nil {
		return nil, refusals.BadInput(err)
	}
	if !pl.TakesProductFrom(next, pl.contract, product) {
		return nil, refusals.BadInput(fmt.Errorf("pool: %s counts the seats of %s differently", p.Name, product))
	}
	return next, nil
}

// borrowingDays returns for how long a pool's new product can be borrowed. For an order the pool allows the maximum, so
// that the vendor decides. Otherwise the product gets no more than the administrator has allowed for the others.
func (pl *placement) borrowingDays(p *seats.Pool) uint32 {
	if pl.contract.Order != nil {
		return seats.MaxCheckoutDays
	}
	return slices.Min(lists.Map(p.Products, (*fsmpb.PoolProduct).GetMaxCheckoutDays))
}

// addProduct gives an edited pool a product that it lacks.
func addProduct(p *seats.Pool, name string, borrowingDays uint32) {
	if i, found := slices.BinarySearch(productNames(p), name); !found {
		product := &fsmpb.PoolProduct{Name: name, MaxCheckoutDays: borrowingDays}
		p.Products = slices.Insert(p.Products, i, product)
	}
}

// overlapsOtherPools reports whether next would gain seats that another pool has. A pool draws all its products from
// all its contracts, so it would bypass the other pool's size or access rules.
func (pl *placement) overlapsOtherPools(old, next *seats.Pool) bool {
	for _, c := range pl.ContractsOfPool(next) {
		for _, product := range productNames(next) {
			gained := !old.DrawsOn(c.Key()) || old.Product(product) == nil
			if gained && !c.HasEnded(pl.Now) && pl.isPooled(c, product) {
				return true
			}
		}
	}
	return false
}
