package convert

import (
	"math"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/roles"
)

// ContractsIn returns the function that converts each contract of a list, with the findings that the caller may see.
func ContractsIn(
	v *fsm.View, caller roles.Principal, list []accounts.ContractStatus,
) func(accounts.ContractStatus) apiv1.Contract {
	shortfalls := Shortfalls(v, caller, list)
	return func(x accounts.ContractStatus) apiv1.Contract {
		out := Contract(v, x)
		out.SoldTo = SoldTo(v, caller, x.Key())
		out.Shortfalls = shortfalls[x.Key()]
		if shortfalls != nil && x.UserGrant != nil && v.GroupOf(x.Key()).Leading(v.Now) == x.Contract {
			out.UserWarnings = UrgentUserWarnings(v, x.Contract, false)
		}
		return out
	}
}

// Shortfalls returns the purchased seats of the listed contracts' products that no pool can
// grant. The result is keyed by contract, and leaves out pools that the caller may not see.
func Shortfalls(v *fsm.View, caller roles.Principal, list []accounts.ContractStatus) map[string][]apiv1.Shortfall {
	if caller.DenialReason(roles.MayList) != "" || caller.Scope.Site != "" {
		return nil
	}
	byContract := map[string][]apiv1.Shortfall{}
	productsOf := map[string][]string{}
	for _, contract := range list {
		if c := v.ContractNamed(contract.Key()); c != nil {
			productsOf[c.Customer()] = append(productsOf[c.Customer()], c.ProductNames()...)
		}
	}

	for customer, products := range productsOf {
		for _, shortfall := range pooling.ShortfallsAt(&v.Tables, customer, v.Now.WallMs, products) {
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
			if obstacle.Alike > 1 {
				out.Pools = obstacle.Alike
			}
			if out.Pool == "" || v.CoversPool(caller, out.Pool) {
				byContract[obstacle.Contract] = append(byContract[obstacle.Contract], out)
			}
		}
	}
	return byContract
}

// UrgentUserWarnings is like UserWarnings, but a company may keep licenses in reserve. Those need a warning only for a
// hosted customer, if an instance has run out, or if a new purchase has several to choose from.
func UrgentUserWarnings(v *fsm.View, c *contracts.Contract, justLoaded bool) []apiv1.UserWarning {
	return slices.DeleteFunc(UserWarnings(v, c), func(w apiv1.UserWarning) bool {
		if w.Unallocated == 0 || v.IsHosted(c.Customer()) {
			return false
		}
		instances := v.InstancesOf(v.GroupOf(c.Key()), math.MaxInt)
		isFull := func(i *accounts.Instance) bool {
			status, _ := v.Instance(i.Serial)
			return status.Active.Get(w.Area) >= max(i.Allocation.Get(w.Area), 1)
		}
		needsChoice := justLoaded && len(instances) > 1
		return !needsChoice && !slices.ContainsFunc(instances, isFull)
	})
}
