package accounts

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// The contracts of a group add up: with contracts for 100 and for 50 named users, the installations of an application
// (its instances) can have 150. Users are counted separately for each area (class of users).
//
// Contracts normally form a group by naming the same application. But when a vendor hosts licet for its customers, a
// contract may name none. This file then picks another contract of the customer, the partner, whose group it joins. The
// choice is stored in Contract.ChosenGroup, and takes effect in applyChosenGroups or at the end of the command.

// chooseGroup decides permanently which contracts c adds up with, and returns c as stored. It prefers a partner with
// an area in common, then one with an instance, and then the one that ends last.
func (s *State) chooseGroup(c *contracts.Contract, partners []*contracts.Contract) *contracts.Contract {
	if len(partners) == 0 {
		return s.setChosenGroup(c, c.Key()) // c starts a group of its own
	}
	best := slices.MaxFunc(partners, func(a, b *contracts.Contract) int {
		byScore := cmp.Compare(s.partnerScore(c, a), s.partnerScore(c, b))
		return cmp.Or(byScore, a.Ends().Compare(b.Ends()))
	})
	// If the partner has not joined a group yet, the new group is named after the partner.
	group := cmp.Or(best.ChosenGroup, best.Key())
	s.setChosenGroup(best, group)
	return s.setChosenGroup(c, group)
}

// partnerScore rates how well a partner's group suits c. A higher score is better.
func (s *State) partnerScore(c, partner *contracts.Contract) (score int) {
	const commonAreaScore, instanceScore = 2, 1
	instances := s.InstancesOf(s.GroupOf(partner.Key()), math.MaxInt)
	// Check the instances too, because they keep their areas even while their contracts grant no users.
	hasArea := func(i *Instance) bool { return slices.ContainsFunc(areaNames(c.Users), i.Allocation.Has) }
	if haveCommonArea(c, partner) || slices.ContainsFunc(instances, hasArea) {
		score += commonAreaScore
	}
	if len(instances) > 0 {
		score += instanceScore
	}
	return score
}

// partnerCandidates returns the contracts that a hosted customer's contract without an application could join (rule
// I8). It leaves out those that name an application, or may be for a different one.
func (t *Tables) partnerCandidates(c *contracts.Contract) []*contracts.Contract {
	hasOwnInstances := t.hasInstances(t.GroupOf(c.Key()))
	return slices.DeleteFunc(t.contractsInOtherGroups(c), func(other *contracts.Contract) bool {
		if other.Doc.Application != "" {
			return true
		}
		// If both groups have instances already, those may be of different applications.
		return hasOwnInstances && t.hasInstances(t.GroupOf(other.Key()))
	})
}

// contractsInOtherGroups returns the contracts for named users that have c's vendor and customer, but don't add up with
// c.
func (t *Tables) contractsInOtherGroups(c *contracts.Contract) []*contracts.Contract {
	return slices.DeleteFunc(t.CustomerContracts(c.Customer()), func(other *contracts.Contract) bool {
		keep := other.Vendor == c.Vendor && t.needsGroup(other) && other.GroupName() != c.GroupName()
		return !keep
	})
}

// applyChosenGroups updates the groups and instances of the contracts that the command has stored so far.
func (s *State) applyChosenGroups() {
	s.UpdateChangedGroups(nil) // only an Expire command passes a result to fill in
}

// setChosenGroup stores and returns a copy of c with a new ChosenGroup. Contracts with the same value add up.
func (s *State) setChosenGroup(c *contracts.Contract, name string) *contracts.Contract {
	next := store.Edit(c)
	next.ChosenGroup = name
	s.contracts().SetContract(next)
	return next
}

func haveCommonArea(a, b *contracts.Contract) bool {
	return slices.ContainsFunc(a.Users, func(area base.Quantity) bool { return b.Users.Has(area.Name) })
}

// UnintentionallySeparateFrom returns the contracts that the given one was probably meant to add up with, but doesn't.
// For example, a customer buys more users, but the new contract lands in a group without instances, where nobody can
// use them. The result lists the customer's contracts that do have instances, and have an area in common with the given
// one. If the vendor has named an application in both contracts, they are separate on purpose.
func (t *Tables) UnintentionallySeparateFrom(contract string) (keys []string) {
	c := t.ContractNamed(contract)
	if c == nil || len(c.Users) == 0 || t.hasInstances(t.GroupOf(contract)) {
		return nil
	}
	for _, other := range t.contractsInOtherGroups(c) {
		lacksApplication := c.Doc.Application == "" || other.Doc.Application == ""
		if lacksApplication && haveCommonArea(c, other) && t.hasInstances(contracts.Group{other}) {
			keys = append(keys, other.Key())
		}
	}
	return keys
}
