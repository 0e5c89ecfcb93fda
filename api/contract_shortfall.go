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
// grant. The result is keyed by contract, and leaves out pools that the caller may not see.
func shortfallsOf(v *fsm.View, caller roles.Principal, list []accounts.ContractStatus) map[string][]apiv1.Shortfall {
	mayListAllSites := hasRight(caller, roles.MayList) && caller.Scope.Site == ""
	if !mayListAllSites {
		return nil
	}
	// Report nothing until the upgrade is finalised. The usual fix is to let a pool grow with its contracts,
	// and that setting would prevent a rollback.
	if !v.HasRule(rules.PoolsFollowContracts) {
		return nil
	}
	byContract := map[string][]apiv1.Shortfall{}
	seenCustomers := map[string]bool{}
	for _, contract := range list {
		if seenCustomers[contract.Customer()] {
			continue
		}
		seenCustomers[contract.Customer()] = true
		for _, shortfall := range pooling.Shortfalls(&v.Tables, contract.Customer()) {
			obstacle := pooling.ObstacleOf(&v.Tables, shortfall)
			consumesUnits := v.ContractNamed(obstacle.Contract).Doc.Terms[shortfall.Product].Uses != ""
			out := apiv1.Shortfall{
				Product: shortfall.Product,
				Bought:  shortfall.Bought,
				Usable:  shortfall.Usable,
				Cause:   obstacle.Cause,
				Units:   consumesUnits,
			}
			if obstacle.Pool != nil {
				out.Pool = obstacle.Pool.Name
			}
			if out.Pool == "" || v.CoversPool(caller, out.Pool) {
				byContract[obstacle.Contract] = append(byContract[obstacle.Contract], out)
			}
		}
	}
	return byContract
}
