package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/humanize"
)

// This file builds the warnings about revisions, pools and seats for an order, the request that sets up a hosted
// customer.

// warnings says why the customer may not get all that the order's contract grants. For example, an order doesn't
// activate a pool that an administrator has deactivated.
func (o *order) warnings() []string {
	if c := o.currentRevision(); c.HasEnded(o.plannedState.Now) && c.Next == nil {
		ended := fmt.Sprintf("Contract %s has ended, so it grants nothing.", c.Key())
		return append(o.revisionWarnings(), ended)
	}
	return slices.Concat(
		o.revisionWarnings(), o.poolWarnings(), o.seatWarnings(), o.userWarnings(), o.waitingUserWarnings(),
	)
}

// revisionWarnings warns about each future revision (a renewal) that the order has cancelled. A revision with the
// same start as the order's is only amended, and gets no warning (rule C3).
func (o *order) revisionWarnings() (list []string) {
	var amended uint64
	for earlier := o.previousRevision; earlier != nil; earlier = earlier.Next {
		if earlier.StartMs() == o.contract.StartMs() {
			amended = earlier.Doc.Revision
		}
	}
	for _, step := range o.steps {
		for _, revision := range step.outcome.GetContract().GetDropped() {
			if revision == amended {
				continue
			}
			list = append(list, fmt.Sprintf("This order cancels revision %d, which was a renewal. "+
				"If the customer has paid for both, sign the renewal again with a higher revision number.", revision))
		}
	}
	return list
}

// poolWarnings warns about pools that are inactive, expire early, or are not the ones that the vendor expects.
func (o *order) poolWarnings() (list []string) {
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	pools := o.pools()
	isNamed := func(p seats.PoolStatus) bool { return p.Name == o.poolOptions.Pool }
	if o.poolOptions.Pool != "" && len(pools) > 0 && !slices.ContainsFunc(pools, isNamed) {
		warn("The seats are not in pool %s, because the contract already has pool %s.",
			o.poolOptions.Pool, pools[0].Name)
	}
	for _, p := range pools {
		expiresEarly := p.ValidUntilMs != 0 && p.ValidUntilMs < o.contract.Doc.Expiry.UnixMilli()
		switch {
		case !p.Active:
			warn("Pool %s is inactive, so it grants no seats until somebody activates it.", p.Name)
		case expiresEarly && o.poolOptions.ValidUntilMs == 0:
			warn("Pool %s expires on %s, before the contract does.",
				p.Name, humanize.LastDay(time.UnixMilli(p.ValidUntilMs)))
		}
		if other := o.olderPoolWithSameProduct(p.Pool); other != nil && o.poolOptions.Pool == "" {
			warn("The seats don't fit into pool %s, so they are in the new pool %s. "+
				"Its access rules are a copy, so make later changes in both pools.", other.Name, p.Name)
		}
	}
	return list
}

// olderPoolWithSameProduct returns an older pool of the customer that shares a product with the new pool p. It returns
// nil if there is none, or if p is not new.
func (o *order) olderPoolWithSameProduct(p *seats.Pool) *seats.Pool {
	if o.initialState.PoolDefinition(p.Name) != nil {
		return nil
	}
	inCommon := func(x *fsmpb.PoolProduct) bool { return p.Product(x.Name) != nil }
	for _, other := range o.initialState.CustomerPools(o.customer) {
		if contracts.VendorOf(other.Contract) == o.contract.Vendor && slices.ContainsFunc(other.Products, inCommon) {
			return other
		}
	}
	return nil
}

// seatWarnings names the seats that no pool can grant when the order's revision starts.
func (o *order) seatWarnings() (list []string) {
	if missing := o.unpooledProducts(); len(missing) > 0 {
		const text = "Nobody can use %s until you or the customer add it to a pool."
		list = append(list, fmt.Sprintf(text, humanize.AbbreviateList(missing)))
	}
	start := max(o.contract.StartMs(), o.plannedState.Now.WallMs)
	for _, shortfall := range pooling.ShortfallsAt(&o.plannedState.Tables, o.customer, start) {
		// If nothing is usable, another warning has the reason. If the order sets a size, the limit is intended.
		unexplained := shortfall.Usable > 0 && o.poolOptions.Size == 0
		if unexplained && slices.Contains(shortfall.Contracts, o.contract.Key()) {
			list = append(list, fmt.Sprintf("The pools of %s have room for only %d of the %d that were bought. "+
				"`licet doctor` says what limits them.", shortfall.Product, shortfall.Usable, shortfall.Bought))
		}
	}
	return list
}

// unpooledProducts returns the order's products that are in no pool. The products of a future revision get their
// pools when it starts, provided that the upgrade is finalised.
func (o *order) unpooledProducts() []string {
	current := o.currentRevision()
	switch {
	case current.HasEnded(o.plannedState.Now):
		return nil
	case o.loadCommand.Order == nil:
		// The upgrade is not finalised, so even the products of a future revision need their pools now.
		return pooling.UnpooledProducts(&o.plannedState.Tables, o.contract)
	default:
		return pooling.UnpooledProducts(&o.plannedState.Tables, current)
	}
}
