package warnings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// capacityAdvice has the next step for each reason for a low capacity that lasts until somebody acts (rule P9).
var capacityAdvice = map[refusals.NoneFree]string{
	refusals.NonePromised:   "Make another pool of the contract smaller, with `licet pool update POOL --size N`.",
	refusals.NoneShare:      "Ask an operator to raise the quota.",
	refusals.NoneNotGranted: "More seats need a larger contract.",
}

func isExtended(before, after *fsmpb.Pool) bool {
	return before.GetValidUntilMs() != 0 && (after.ValidUntilMs == 0 || after.ValidUntilMs > before.ValidUntilMs)
}

// newPoolLacksSeats warns that a new or extended pool can't grant all the seats of its size, or none of one of its
// products. licet accepts such a pool if it is shared or follows its contracts.
func newPoolLacksSeats(v *fsm.View, before, after *fsmpb.Pool) (list Sentences) {
	if before != nil && !isExtended(before, after) {
		return nil
	}
	status, refusal := v.Pool(after.Name)
	if refusal != nil {
		return nil
	}
	pool := convert.PoolStatus(status)
	advice, lasts := capacityAdvice[refusals.NoneFree(pool.Use.LimitedBy)]
	capacity := noun.PoolCapacity(pool)
	list.addIf(lasts && capacity > 0, "Pool %s can grant only %d of its %s: %s. %s", status.Name, capacity,
		humanize.Plural(status.Size, noun.UnitName(pool)), noun.CapacityReason(pool.Use.LimitedBy), advice)
	for _, reason := range slices.Sorted(maps.Keys(capacityAdvice)) {
		var empty []string
		for _, product := range noun.CurrentProducts(pool) {
			if product.LimitedBy == string(reason) && product.CurrentCapacity() == 0 {
				empty = append(empty, product.Name)
			}
		}
		list.addIf(len(empty) > 0, "Pool %s can't grant seats of %s: %s. %s",
			status.Name, humanize.AbbreviateList(empty), noun.NoCapacityReason(string(reason)), capacityAdvice[reason])
	}
	return list
}

// capsBelowSize says that the caps keep a pool from its size, as when only the size is raised after a purchase.
func capsBelowSize(before, p *fsmpb.Pool) []string {
	var caps uint64
	for _, product := range p.GetProducts() {
		caps += cmp.Or(product.Cap, p.Size) // a product without a cap can fill the pool
	}
	hasGrown := before.GetSize() != 0 && p.GetSize() > before.Size
	if !hasGrown || caps >= p.Size {
		return nil
	}
	return []string{fmt.Sprintf("The caps of pool %[1]s add up to %[2]d, so it can't reach its size of %[3]d. "+
		"Raise a cap with `licet pool update %[1]s --product PRODUCT=CAP`.", p.Name, caps, p.Size)}
}

// removedCaps warns that a cap of 0 opens a product, although it may have been meant to close it (rule P2).
func removedCaps(before, after *fsmpb.Pool) (list Sentences) {
	var products []string
	for _, old := range before.GetProducts() {
		if product := (&pools.Pool{Pool: after}).Product(old.Name); old.Cap != 0 && product != nil && product.Cap == 0 {
			products = append(products, old.Name)
		}
	}
	if len(products) > 0 {
		list = append(list, noun.NoCapWarning(after.Name, products))
	}
	return list
}

// gapsAround is gaps for a changed pool, and for the pools from which it may have taken seats.
func gapsAround(v *fsm.View, caller roles.Principal, before, after *fsmpb.Pool) Sentences {
	pool := v.PoolDefinition(after.Name)
	if pool == nil || pools.TakesTheSame(before, after) && !isExtended(before, after) {
		return nil
	}
	list := []*pools.Pool{pool}
	if !pool.Shared {
		list = v.DependentPools(pool.Contracts()...)
	}
	return gaps(v, caller, list, func(p *pools.Pool, product string) bool {
		return p == pool || pool.Product(product) != nil
	})
}

// GapsInContract is gaps for the pools of a contract, whose new revision may allow more than their other contracts.
func GapsInContract(v *fsm.View, caller roles.Principal, c *contracts.Contract) Sentences {
	granted := func(_ *pools.Pool, product string) bool { return c.Grants(product) }
	return gaps(v, caller, v.DependentPools(c.Key()), granted)
}

// gaps names the pools that can't serve what one of their contracts allows, for the products that matter (rule U5).
func gaps(
	v *fsm.View, caller roles.Principal, poolList []*pools.Pool, matters func(p *pools.Pool, product string) bool,
) (list Sentences) {
	const maxWarnings = 5
	for _, p := range poolList {
		if len(list) == maxWarnings || len(p.MoreContracts) == 0 || v.PoolHasEnded(p) || !v.CoversPool(caller, p.Name) {
			continue
		}
		for _, product := range p.Products {
			if !matters(p, product.Name) {
				continue
			}
			if gap := v.GapOf(p, product); gap != nil {
				list = append(list, describeGap(p.Name, product.Name, gap))
				break // the remedy is the same for the other products
			}
		}
	}
	return list
}

func describeGap(pool, product string, gap *seats.Gap) string {
	what := "let users borrow " + product
	if !gap.Borrowing {
		what = "serve releases of " + product + " after " + humanize.LastDay(convert.Time(gap.ReleasedMs))
	}
	return fmt.Sprintf("Pool %s can't %s, because all seats of contract %s are allocated to other pools. If you make "+
		"those pools shared, every pool can use these seats, up to its size. Use `licet pool update POOL --shared`.",
		pool, what, gap.Contract)
}
