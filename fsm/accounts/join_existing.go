package accounts

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/store"
)

// Contracts whose named users add up form a group, and the installations of an application (instances) share the
// group's licenses. This file puts existing contracts into groups after an upgrade or a restore.

// GroupOlderContracts groups the existing contracts when the cluster adopts rules.InstancesFollowContracts. A hosted
// customer's trial joins one of their purchases. Each purchase gets a group of its own, because two purchases may be
// for different applications. They stay separate even when orders renew them.
func (s *State) GroupOlderContracts() {
	s.UpdateAllGroups() // gives each contract with named users a UserGrant
	isTrial := func(c *contracts.Contract) bool { return c.Doc.TrialDays > 0 }
	for _, key := range s.ContractTable.Rows.Keys() {
		c := s.ContractNamed(key)
		if c.UserGrant == nil || !s.IsHosted(c.Customer()) {
			continue
		}
		var partners []*contracts.Contract
		if isTrial(c) {
			partners = slices.DeleteFunc(s.partnerCandidates(c), isTrial)
		}
		s.chooseGroup(c, partners)
		s.applyChosenGroups()
	}
}

// UpdateRestoredGroups updates the instances of a restored backup. present holds the contracts from just before the
// restore. They stay in their groups, even if the backup is from before they joined them.
func (s *State) UpdateRestoredGroups(present []*contracts.Contract) {
	for _, current := range present {
		if restored := s.ContractNamed(current.Key()); restored != nil && current.ChosenGroup != "" {
			s.setChosenGroup(restored, current.ChosenGroup)
		}
	}
	s.UpdateAllGroups()
	// Two fields record history that the restore doesn't repeat, so copy them: Position is the order in which the
	// contracts entered their group, and ValuesOnly says that no revision of the contract has ever granted a user.
	for _, current := range present {
		restored := s.ContractNamed(current.Key())
		if restored != nil && restored.UserGrant != nil && current.UserGrant != nil {
			grant := store.Clone(restored.UserGrant)
			grant.Position = current.UserGrant.Position
			grant.ValuesOnly = current.UserGrant.ValuesOnly
			s.setGrant(restored, grant)
		}
	}
	s.applyChosenGroups()
}
