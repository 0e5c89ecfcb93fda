package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// The state machine's rules have numbered revisions, so that nodes of different versions decide alike. A command that
// uses a newer feature needs the revision that introduced it. Constants such as rules.Revision3 name those revisions.

// RulesFor returns the revision of the rules that a command needs, or 0 if any will do. DecodeBody
// refuses a command that needs a newer revision than this build has.
func RulesFor(body *fsmpb.Body) uint32 {
	if minRules := kindFor(body).rules; minRules != nil {
		return minRules(body)
	}
	return 0
}

func rulesForSettings(cmd *fsmpb.PutSettings) uint32 {
	switch settings := cmd.GetSettings(); {
	case settings == nil:
		return 0
	case settings.MissedPerThousand != nil || settings.JobWaitMinutes != nil || settings.Currency != nil ||
		len(settings.Prices) > 0:
		return rules.Revision5
	case settings.RetentionDays != nil || settings.PseudonymDays != nil:
		return rules.Revision3
	}
	return 0
}

func rulesForPutPool(cmd *fsmpb.PutPool) uint32 {
	revision := max(cmd.GetRules(), seats.RulesForPool(cmd.GetPool()))
	if p := cmd.GetPool(); p != nil {
		for _, selector := range seats.WhosOf(p) {
			revision = max(revision, seats.RulesForGroupNames(selector.Groups...))
		}
	}
	return revision
}

func rulesForPutPools(cmd *fsmpb.PutPools) uint32 {
	revision := uint32(rules.PoolsChangeTogether)
	for _, put := range cmd.GetPools() {
		revision = max(revision, rulesForPutPool(put))
	}
	return revision
}

func rulesForCustomer(cmd *fsmpb.ChangeCustomer) uint32 {
	if cmd.GetEventMs() != 0 {
		return uint32(rules.SuspensionsHaveTimes)
	}
	return rules.Revision6
}

func rulesForGroup(cmd *fsmpb.ChangeGroup) uint32 {
	revision := uint32(rules.Revision4)
	if cmd.GetCustomer() != "" {
		revision = rules.Revision5
	}
	return max(revision, seats.RulesForGroupNames(cmd.GetGroup()))
}

func rulesForLimits(cmd *fsmpb.LimitToken) uint32 {
	if cmd.GetMaxHeadStart() != 0 || len(cmd.GetPools()) > 0 {
		return rules.Revision5
	}
	return rules.Revision3
}

func rulesForToken(cmd *fsmpb.CreateToken) uint32 {
	scope := cmd.GetScope()
	if scope.GetOnly() == roles.OnlySlurm {
		return rules.Revision7
	}
	if revision := seats.RulesForGroupNames(scope.GetGroups()...); revision != 0 {
		return revision
	}
	role := roles.Role(cmd.GetRole())
	switch {
	case scope.GetOnly() == roles.OnlyShop:
		return rules.Revision6
	case cmd.GetMaxHeadStart() != 0, roles.HasWildcard(scope.GetPools()), scope.GetOnly() == roles.OnlyObserve:
		return rules.Revision5
	case scope.GetCustomer() != "" && (role == roles.Client || role == roles.Instance):
		return rules.Revision5
	case len(scope.GetGroups()) > 0, cmd.GetPerson() != "":
		return rules.Revision4
	}
	return 0
}

func rulesForForgetting(cmd *fsmpb.ForgetPerson) uint32 {
	if cmd.GetWithin() != nil {
		return rules.Revision5
	}
	return rules.Revision3
}

// adoptRules raises the cluster's revision of the rules for this command and all later ones. This is
// permanent, unless the command is refused.
func (s *State) adoptRules(revision uint32) {
	if revision <= s.Meta.Rules {
		return
	}
	meta := store.Edit(s.Meta)
	// Note when the cluster begins to record monthly peaks (MeteredMs), and when it begins to record seat hours and the
	// peaks of named users (DetailedMs).
	if meta.Rules == 0 {
		meta.MeteredMs = s.Now.WallMs
	}
	if !rules.MetersHaveDetails.In(meta.Rules) && rules.MetersHaveDetails.In(revision) {
		meta.DetailedMs = s.Now.WallMs
	}
	meta.Rules = revision
	s.SetMetaAndRules(meta)
	// Work out under the new rules when each instance next has a dormant user to block.
	for _, serial := range s.Dormancies.Keys() {
		s.ScheduleDormancy(serial)
	}
}

// SetMetaAndRules stores a meta row that may have another rules revision, and updates the data that depends on the
// revision.
func (s *State) SetMetaAndRules(m *base.Meta) {
	oldRevision := s.Meta.Rules
	s.base().SetMeta(m)
	// s.Follows(change) tests the new revision, and change.In(oldRevision) the old one. The first two updates also run
	// when the revision goes down again, after a refused command.
	if s.Follows(rules.GroupsHaveDirectoryNames) != rules.GroupsHaveDirectoryNames.In(oldRevision) {
		s.ReindexGroups()
	}
	if s.Follows(rules.CustomersHaveRecords) != rules.CustomersHaveRecords.In(oldRevision) {
		s.recordCustomers()
	}
	if s.Follows(rules.PoolsFollowContracts) && !rules.PoolsFollowContracts.In(oldRevision) {
		s.startFollowing()
	}
	if s.Follows(rules.InstancesFollowContracts) && !rules.InstancesFollowContracts.In(oldRevision) {
		s.accounts().GroupOlderContracts()
	}
}
