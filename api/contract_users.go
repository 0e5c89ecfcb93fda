package api

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
)

// usersBeyond returns how many of today's active users have no license once a loaded revision starts (rule C4).
func usersBeyond(v *fsm.View, revision *contracts.Contract) map[string]uint64 {
	group := v.GroupOf(revision.Key())
	granted := group.UsersAt(max(revision.StartMs(), v.Now.WallMs))
	// When the last contract ends, the instances stop, and removing users doesn't help.
	if !v.Follows(rules.InstancesFollowContracts) || len(granted) == 0 && revision.HasEnded(v.Now) {
		return nil
	}
	var active base.Quantities
	for _, key := range group.Keys() {
		active = active.Plus(v.ActiveAccounts(key))
	}
	return active.Above(granted).Map()
}

// customerDiffersFrom returns the contracts that only the customer's name keeps apart from one without instances
// (rule I8). Hosted customers are meant to be apart, and must not learn of each other (rule M1).
func customerDiffersFrom(v *fsm.View, p roles.Principal, c *contracts.Contract) (keys []string) {
	installed := func(x *contracts.Contract) bool { return len(v.InstancesUsing(x.Key(), 0, 1)) > 0 }
	if c.Doc.Application == "" || p.Scope.Customer != "" || v.IsHosted(c.Customer()) || installed(c) {
		return nil
	}
	v.AscendContracts("", func(x *contracts.Contract) bool {
		alike := x.Vendor == c.Vendor && x.Doc.Application == c.Doc.Application && x.Key() != c.Key()
		if !alike || x.Customer() == c.Customer() || v.IsHosted(x.Customer()) {
			return true
		}
		readable := v.MayReach(p, fsm.Reach{Right: roles.MayReadContracts, Contract: x.Key()})
		if readable && (!x.HasEnded(v.Now) || installed(x)) {
			keys = append(keys, x.Key())
		}
		return true
	})
	return keys
}
