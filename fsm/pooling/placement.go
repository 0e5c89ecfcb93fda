package pooling

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// This file decides which products of a customer's contracts need a pool. placement_join.go adds them to existing
// pools.
//
// A pool "follows" its contracts if they determine its size and products. Only operators may change the size and expiry
// of a pool with the setting Fixed. An order is a contract revision from a vendor's shop. A hosted customer is one for
// whom the vendor runs the cluster.

// placement finds pools for the products of one contract. It prefers the customer's existing pools, so that their
// access rules also apply to the new seats, and creates a pool only if none fits.
type placement struct {
	*poolUpdate
	contract *contracts.Contract
	// order has the name, size and expiry that the vendor wants for the pools. It is never nil.
	order *fsmpb.Order
	// isDeliveringOrder is true while a new order's products are placed. Pools that don't follow may then change too.
	isDeliveringOrder bool
}

// newPlacement returns a placement for a contract. If the vendor has restricted one of the contract's pools, by making
// it Fixed or by ordering an expiry, new pools get the same restrictions. For example, a product that is added to a
// monthly subscription expires with the other products. If there are several such pools, the last one counts.
func (u *poolUpdate) newPlacement(c *contracts.Contract) *placement {
	pl := &placement{poolUpdate: u, contract: c, order: new(fsmpb.Order)}
	for _, p := range u.ContractPools(c.Key()) {
		expiresByOrder := p.ValidUntilMs != 0 && c.Order.GetValidUntilMs() != 0
		if p.GetFixed() || expiresByOrder {
			pl.order = &fsmpb.Order{ValidUntilMs: p.ValidUntilMs, Fixed: p.GetFixed()}
		}
	}
	return pl
}

// placeContracts finds pools for those products of a customer that have none. It creates new pools only for a hosted
// customer. added lists the new products of each contract.
func (u *poolUpdate) placeContracts(customer string, added map[string][]string) {
	// For a customer who isn't hosted, products can only join a pool that follows.
	if !u.IsHosted(customer) && !slices.ContainsFunc(u.CustomerPools(customer), isFollowing) {
		return
	}
	for _, c := range u.CustomerContracts(customer) {
		if !u.needsPools(c) {
			continue
		}
		pl := u.newPlacement(c)
		pl.joinPools()
		wasPooledOrOrdered := c.UsedByPool || c.Order != nil
		if u.IsHosted(customer) && wasPooledOrOrdered {
			// There is no caller to return an error to. The function Shortfalls reports seats that got no pool.
			_ = pl.createPools(pl.productsNeedingPool(added[c.Key()]))
		}
	}
}

func (u *poolUpdate) needsPools(c *contracts.Contract) bool {
	isFromVendor := c.SharedResources == nil // shared resources, such as test rigs, belong to the company
	return isFromVendor && !c.HasEnded(u.Now) && !customerIsRemoved(u.Tables, c)
}

func customerIsRemoved(t *seats.Tables, c *contracts.Contract) bool {
	stopped := t.InactiveCustomer(c.Key())
	return stopped != nil && stopped.State == contracts.Removed
}

// productsNeedingPool returns the contract's products that need a new pool. A product can lack a pool because:
//   - It was just added to the contract. It needs a pool.
//   - Its pool still lists it, but counts its seats differently from this contract (rule U1). It needs a pool too.
//   - An administrator has removed it from its pool. It is left out.
func (pl *placement) productsNeedingPool(added []string) []string {
	pools := pl.ContractPools(pl.contract.Key())
	return slices.DeleteFunc(UnpooledProducts(pl.Tables, pl.contract), func(product string) bool {
		isNeeded := slices.Contains(added, product) || len(poolsWithProduct(pools, product)) > 0
		return !isNeeded
	})
}

func poolsWithProduct(pools []*seats.Pool, product string) []*seats.Pool {
	lacks := func(p *seats.Pool) bool { return p.Deleting || p.Product(product) == nil }
	return slices.DeleteFunc(slices.Clone(pools), lacks)
}
