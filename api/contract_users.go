package api

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
)

// This file finds problems with a contract's named users, which responses report as hints.

// unlicensedUsers returns how many of today's active users have no license once a loaded revision starts (rule C4).
func unlicensedUsers(v *fsm.View, revision *contracts.Contract) map[string]uint64 {
	// A group is a set of contracts whose named users add up.
	group := v.GroupOf(revision.Key())
	granted := group.UsersAt(max(revision.StartMs(), v.Now.WallMs))
	if !v.HasRule(rules.InstancesFollowContracts) {
		return nil
	}
	// When the last contract ends, the instances stop, and removing users doesn't help.
	if len(granted) == 0 && revision.HasEnded(v.Now) {
		return nil
	}
	var active base.Quantities
	for _, key := range group.Keys() {
		active = active.Plus(v.ActiveAccounts(key))
	}
	return active.ExcessOver(granted).Map()
}

// similarContractsOfOtherCustomers helps to find a misspelled customer name. For a contract without instances, it
// returns the contracts for the same vendor and application that name another customer (rule I8). It ignores
// hosted customers, who must not learn of each other (rule M1).
func similarContractsOfOtherCustomers(v *fsm.View, p roles.Principal, contract *contracts.Contract) (keys []string) {
	hasInstances := func(other *contracts.Contract) bool {
		const after, limit = 0, 1
		return len(v.InstancesInGroupOf(other.Key(), after, limit)) > 0
	}
	hosted := p.Scope.Customer != "" || v.IsHosted(contract.Customer())
	if contract.Doc.Application == "" || hosted || hasInstances(contract) {
		return nil
	}
	v.AscendContracts("", func(other *contracts.Contract) bool {
		sameVendor := other.Vendor == contract.Vendor
		sameApplication := sameVendor && other.Doc.Application == contract.Doc.Application
		sameCustomer := other.Key() == contract.Key() || other.Customer() == contract.Customer()
		if !sameApplication || sameCustomer || v.IsHosted(other.Customer()) {
			return true
		}
		readable := v.MayRead(p, fsm.ReadTarget{Right: roles.MayReadContracts, Contract: other.Key()})
		if !readable {
			return true
		}
		if !other.HasEnded(v.Now) || hasInstances(other) {
			keys = append(keys, other.Key())
		}
		return true
	})
	return keys
}
