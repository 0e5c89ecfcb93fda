package pooling

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// Users can check out a product only from a pool. Say that a customer's contract for "cad" gains the product "solver".
// licet first tries to add solver to an existing pool (joinPools). If none fits, and the customer is hosted, which
// means that the vendor runs the cluster for them, licet creates a pool (createPools).
//
// A pool "follows" its contracts if they determine its size and products. A vendor's shop can send an Order along with
// a contract, with settings for its pool: a name, a size, an expiry, and Fixed, which lets only operators change the
// size and expiry.

// placement finds pools for the products of one contract. It prefers the customer's existing pools, so that their
// access rules also apply to the new seats, and creates a pool only if none fits.
type placement struct {
	*poolUpdate
	contract *contracts.Contract
	// order has the settings for the pools: the shop's, or else those that newPlacement copies from an existing pool.
	// It is never nil.
	order *fsmpb.Order
	// isDeliveringOrder is true while a shop's new order is placed, which doesn't happen in this file. Pools that don't
	// follow may then change too.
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
		// Loading a contract doesn't by itself create its first pool. That takes an order or an administrator.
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

// productsNeedingPool chooses, among the products that no pool takes from this contract, those that get a new pool:
//
//	why no pool takes solver from the contract                            new pool
//	solver was just added to the contract                                 yes
//	a pool lists solver, but counts its seats in another way (rule U1)    yes
//	an administrator has removed solver from its pool                     no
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
