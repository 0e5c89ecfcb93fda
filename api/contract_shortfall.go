package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
)

// shortfallsOf returns the seats that the customers of the listed contracts have bought, but that no pool can
// grant. The map's key is that of the contract.
func shortfallsOf(v *fsm.View, p roles.Principal, list []accounts.ContractStatus) map[string][]apiv1.Shortfall {
	// Report nothing until the upgrade is finalised. The usual fix is to let a pool grow with its contracts,
	// and that setting would prevent a rollback.
	if p.WhyNot(roles.MayList) != "" || p.Scope.Site != "" || !v.Follows(rules.PoolsFollowContracts) {
		return nil
	}
	found := map[string][]apiv1.Shortfall{}
	seen := map[string]bool{}
	for _, contract := range list {
		if seen[contract.Customer()] {
			continue
		}
		seen[contract.Customer()] = true
		for _, shortfall := range pooling.Shortfalls(&v.Tables, contract.Customer()) {
			obstacle := pooling.ObstacleOf(&v.Tables, shortfall)
			out := apiv1.Shortfall{
				Product: shortfall.Product,
				Bought:  shortfall.Bought,
				Usable:  shortfall.Usable,
				Cause:   obstacle.Cause,
				Units:   v.ContractNamed(obstacle.Contract).Doc.Terms[shortfall.Product].Uses != "",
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
