package accounts

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// The named users of two contracts normally add up only if both name the same application. A hosted customer's order
// may name none, so this file chooses the group of contracts that such an order joins. The choice is stored in
// Contract.Joined, and takes effect when FollowContracts updates the groups and instances of the changed contracts.
// That function's argument is nil except in an Expire command.

// otherGroups returns the contracts for named users that have c's vendor and customer, but don't add up with c.
func (t *Tables) otherGroups(c *contracts.Contract) []*contracts.Contract {
	return slices.DeleteFunc(t.CustomerContracts(c.Customer()), func(other *contracts.Contract) bool {
		return other.Vendor != c.Vendor || !t.needsGroup(other) || other.GroupName() == c.GroupName()
	})
}

// joinCandidates returns the contracts that a hosted customer's contract without an application could join (rule I8).
func (t *Tables) joinCandidates(c *contracts.Contract) []*contracts.Contract {
	hasOwnInstances := t.hasInstances(t.GroupOf(c.Key()))
	return slices.DeleteFunc(t.otherGroups(c), func(other *contracts.Contract) bool {
		if other.Doc.Application != "" {
			return true
		}
		// If both groups have instances already, those may be of different applications.
		return hasOwnInstances && t.hasInstances(t.GroupOf(other.Key()))
	})
}

// joinGroup decides permanently which contracts c adds up with, and returns c as stored. It prefers a partner with
// an area in common, then one with an instance, and then the one that ends last.
func (s *State) joinGroup(c *contracts.Contract, partners []*contracts.Contract) *contracts.Contract {
	if len(partners) == 0 {
		return s.setJoined(c, c.Key()) // c starts a group of its own
	}
	rank := func(partner *contracts.Contract) (score int) {
		instances := s.InstancesOf(s.GroupOf(partner.Key()), math.MaxInt)
		// Check the instances too, because they keep their areas even while their contracts grant no users.
		hasArea := func(i *Instance) bool { return slices.ContainsFunc(areaNames(c.Users), i.Allocation.Has) }
		if haveCommonArea(c, partner) || slices.ContainsFunc(instances, hasArea) {
			score += 2 // outweighs having an instance
		}
		if len(instances) > 0 {
			score++
		}
		return score
	}
	best := slices.MaxFunc(partners, func(a, b *contracts.Contract) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), a.Ends().Compare(b.Ends()))
	})
	// If the partner has not joined a group yet, the new group is named after the partner.
	best = s.setJoined(best, cmp.Or(best.Joined, best.Key()))
	return s.setJoined(c, best.Joined)
}

// setJoined stores and returns a copy of c with a new value of Joined. Contracts with the same value add up.
func (s *State) setJoined(c *contracts.Contract, name string) *contracts.Contract {
	next := store.Edit(c)
	next.Joined = name
	s.contracts().SetContract(next)
	return next
}

func haveCommonArea(a, b *contracts.Contract) bool {
	return slices.ContainsFunc(a.Users, func(area base.Quantity) bool { return b.Users.Has(area.Name) })
}

// GroupOlderContracts migrates a state to rules.InstancesFollowContracts. A hosted customer's trial joins their
// purchase. Their purchases stay separate, even when orders renew them, because they may be for different applications.
func (s *State) GroupOlderContracts() {
	s.FollowAllContracts()
	for _, key := range s.ContractTable.Rows.Keys() {
		c := s.ContractNamed(key)
		if c.UserGrant == nil || !s.IsHosted(c.Customer()) {
			continue
		}
		var purchases []*contracts.Contract
		if c.Doc.TrialDays > 0 {
			purchases = slices.DeleteFunc(s.joinCandidates(c), func(x *contracts.Contract) bool {
				return x.Doc.TrialDays > 0
			})
		}
		s.joinGroup(c, purchases)
		s.FollowContracts(nil)
	}
}

// FollowRestoredContracts updates the instances of a restored backup. Contracts that add up in the present state go
// on doing so, even if the backup is from before they were joined.
func (s *State) FollowRestoredContracts(present []*contracts.Contract) {
	for _, current := range present {
		if restored := s.ContractNamed(current.Key()); restored != nil && current.Joined != "" {
			s.setJoined(restored, current.Joined)
		}
	}
	s.FollowAllContracts()
	// Position and ValuesOnly depend on the order in which contracts and revisions arrived. The restore doesn't repeat
	// that order, so copy them from the present state.
	for _, current := range present {
		restored := s.ContractNamed(current.Key())
		if restored != nil && restored.UserGrant != nil && current.UserGrant != nil {
			grant := store.Clone(restored.UserGrant)
			grant.Position = current.UserGrant.Position
			grant.ValuesOnly = current.UserGrant.ValuesOnly
			s.setGrant(restored, grant)
		}
	}
	s.FollowContracts(nil)
}

// SeparateFrom finds a likely mistake: a contract has no instances, and its users don't add up with those of the
// customer's installed contracts. It returns the installed contracts that have an area in common with the given one,
// unless the vendor has named the application in both.
func (t *Tables) SeparateFrom(contract string) (keys []string) {
	c := t.ContractNamed(contract)
	if c == nil || len(c.Users) == 0 || t.hasInstances(t.GroupOf(contract)) {
		return nil
	}
	for _, other := range t.otherGroups(c) {
		lacksApplication := c.Doc.Application == "" || other.Doc.Application == ""
		if lacksApplication && haveCommonArea(c, other) && t.hasInstances(contracts.Group{other}) {
			keys = append(keys, other.Key())
		}
	}
	return keys
}
