package api

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// shortfallsOf returns the seats that no pool can grant to the customers of some contracts, by the contract's key.
func shortfallsOf(v *fsm.View, p roles.Principal, list []accounts.ContractStatus) map[string][]apiv1.Shortfall {
	// The usual remedy is a following pool, which would prevent the rollback of an upgrade.
	if p.WhyNot(roles.MayList) != "" || p.Scope.Site != "" || !v.Follows(rules.PoolsFollowContracts) {
		return nil
	}
	found := map[string][]apiv1.Shortfall{}
	seen := map[string]bool{}
	for _, c := range list {
		if seen[c.Customer()] {
			continue
		}
		seen[c.Customer()] = true
		for _, x := range pooling.Shortfalls(&v.Tables, c.Customer()) {
			x.Contracts = limitedContracts(v, x)
			obstacle := pooling.ObstacleOf(&v.Tables, x)
			out := apiv1.Shortfall{
				Product: x.Product, Bought: x.Bought, Usable: x.Usable, Cause: obstacle.Cause,
				Units: v.ContractNamed(obstacle.Contract).Doc.Terms[x.Product].Uses != "",
			}
			if obstacle.Pool != nil {
				out.Pool = obstacle.Pool.Name
			}
			if out.Pool == "" || v.CoversPool(p, out.Pool) {
				found[obstacle.Contract] = append(found[obstacle.Contract], out)
			}
		}
	}
	return found
}

// limitedContracts returns the contracts of a shortfall, without those of a pool that has room for all their seats.
// Changing such a pool would gain nothing.
func limitedContracts(v *fsm.View, x pooling.Shortfall) []string {
	limited := slices.Clone(x.Contracts)
	for _, p := range x.Pools {
		served := func(key string) bool { return v.Serves(p, v.ContractNamed(key), x.Product) }
		var bought uint64
		for _, key := range x.Contracts {
			if c := v.ContractNamed(key); served(key) {
				line, _ := c.ProductLine(cmp.Or(c.Doc.Terms[x.Product].Uses, x.Product))
				bought += line.Quantity
			}
		}
		if p.Active && !v.PoolHasEnded(p) && seats.UsableSeats(p.Pool, x.Product) >= bought {
			limited = slices.DeleteFunc(limited, served)
		}
	}
	if len(limited) == 0 {
		// A revision is due, but no command has started it yet.
		return x.Contracts
	}
	return limited
}
