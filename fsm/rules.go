package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// RulesFor returns the revision of the rules that a command needs, or 0 if any will do. DecodeBody
// refuses a command that needs a newer revision than this build has.
func RulesFor(body *fsmpb.Body) uint32 {
	if minRules := kindFor(body).requiredRules; minRules != nil {
		return minRules(body)
	}
	return 0
}

// RulesFor calls one of the functions below, depending on the kind of command. Each returns the revision of the newest
// feature that the command uses, so the newer features are tested first.

func rulesForSettings(cmd *fsmpb.PutSettings) uint32 {
	switch settings := cmd.GetSettings(); {
	case cmd.GetFromMs() != 0:
		return uint32(rules.BillsKeepTheirTerms)
	case settings != nil && settings.Departments != nil:
		return uint32(rules.GroupsCanBeDepartments)
	case cmd.GetReplace():
		return uint32(rules.ConfigurationsApplyAtOnce)
	case settings == nil:
		return 0
	case settings.LoginDomain != nil:
		return uint32(rules.CompaniesHaveLoginDomains)
	case settings.MissedPerThousand != nil || settings.JobWaitMinutes != nil || settings.Currency != nil ||
		len(settings.Prices) > 0:
		return rules.Revision5
	case settings.RetentionDays != nil || settings.PseudonymDays != nil:
		return rules.Revision3
	}
	return 0
}

func rulesForConfigure(cmd *fsmpb.Configure) uint32 {
	if cmd.GetPath() != "" {
		return uint32(rules.SequencesHavePaths)
	}
	if cmd.GetInactive() || slices.ContainsFunc(cmd.GetPools(), (*fsmpb.PoolConfiguration).GetActive) {
		return uint32(rules.FilesKeepTheUnmentioned)
	}
	if cmd.GetSource() != "" || cmd.GetSequence() != 0 || cmd.GetResetSource() != "" || cmd.GetCallerExpiryMs() != 0 {
		return uint32(rules.FilesAreRemembered)
	}
	if settings := cmd.GetSettings(); settings != nil && settings.Departments != nil {
		return uint32(rules.GroupsCanBeDepartments)
	}
	return 0
}

func rulesForPutPool(cmd *fsmpb.PutPool) uint32 {
	if cmd.GetInactive() {
		return uint32(rules.PoolsCanBeginInactive)
	}
	revision := max(cmd.GetRules(), pools.RulesForPool(cmd.GetPool()))
	if p := cmd.GetPool(); p != nil {
		for _, selector := range pools.WhosOf(p) { // the users and groups that the pool's rules name
			revision = max(revision, groups.RulesForGroupNames(selector.Groups...))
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
	if cmd.GetMerge() != "" {
		return uint32(rules.BuyersAreOneCustomer)
	}
	if cmd != nil && (cmd.Shop != nil || cmd.ByOperator) {
		return uint32(rules.ContractsKnowTheirShop)
	}
	if cmd != nil && cmd.LoginDomain != nil {
		return uint32(rules.CompaniesHaveLoginDomains)
	}
	if cmd.GetEventMs() != 0 {
		return uint32(rules.SuspensionsHaveTimes)
	}
	return rules.Revision6
}

func rulesForGroup(cmd *fsmpb.ChangeGroup) uint32 {
	if cmd != nil && cmd.Synced != nil {
		return uint32(rules.ConfigurationsApplyAtOnce)
	}
	revision := uint32(rules.Revision4)
	if cmd.GetCustomer() != "" {
		revision = rules.Revision5
	}
	return max(revision, groups.RulesForGroupNames(cmd.GetGroup()))
}

func rulesForLimits(cmd *fsmpb.LimitToken) uint32 {
	if cmd.GetExpiryMs() != 0 {
		return uint32(rules.ExpiriesCanChange)
	}
	if cmd.GetNeverExpires() {
		return uint32(rules.KeysBelongToSales)
	}
	if cmd.GetMaxHeadStart() != 0 || len(cmd.GetPools()) > 0 {
		return rules.Revision5
	}
	return rules.Revision3
}

func rulesForToken(cmd *fsmpb.CreateToken) uint32 {
	if cmd.GetScope().GetReportsFaults() {
		return uint32(rules.OutagesArePlanned)
	}
	if cmd.GetReplaces() != 0 {
		return uint32(rules.OldKeysAreRecognised)
	}
	if cmd.GetOrigin() != nil {
		return uint32(rules.KeysBelongToSales)
	}
	scope := cmd.GetScope()
	if len(scope.GetSellsTo()) > 0 {
		return uint32(rules.ShopsOnlySell)
	}
	purpose := scope.GetOnly() // set if the token may be used for only one purpose
	if purpose == roles.OnlySlurm {
		return rules.Revision7
	}
	if revision := groups.RulesForGroupNames(scope.GetGroups()...); revision != 0 {
		return revision
	}
	role := roles.Role(cmd.GetRole())
	switch {
	case purpose == roles.OnlyShop:
		return rules.Revision6
	case cmd.GetMaxHeadStart() != 0, roles.HasWildcard(scope.GetPools()), purpose == roles.OnlyObserve:
		return rules.Revision5
	case scope.GetCustomer() != "" && (role == roles.Client || role == roles.Instance):
		return rules.Revision5
	case len(scope.GetGroups()) > 0, cmd.GetPerson() != "":
		return rules.Revision4
	}
	return 0
}

func rulesForForgetting(cmd *fsmpb.ForgetPerson) uint32 {
	if cmd.GetBuyer() != nil || len(cmd.GetWithin().GetPlaceholders()) > 0 {
		return uint32(rules.BuyersAreOneCustomer)
	}
	if len(cmd.GetHostSalt()) > 0 {
		return uint32(rules.ErasedHostsStayApart)
	}
	if len(cmd.GetLogins()) > 0 {
		return uint32(rules.ErasedLoginsStayApart)
	}
	if len(cmd.GetRuleNames()) > 0 {
		return uint32(rules.ForgettingRenamesRules)
	}
	if cmd.GetWithin() != nil {
		return rules.Revision5
	}
	return rules.Revision3
}

func rulesForDeletion(cmd *fsmpb.DeleteAccount) uint32 {
	if cmd.GetUndoable() {
		return uint32(rules.RemovalsCanBeUndone)
	}
	return 0
}

func rulesForSync(cmd *fsmpb.SyncAccounts) uint32 {
	if cmd.GetBlockDisabled() != 0 {
		return uint32(rules.SyncsBlockDisabledUsers)
	}
	return 0
}

func rulesForBlock(cmd *fsmpb.BlockPerson) uint32 {
	if cmd.GetStartsMs() != 0 {
		return uint32(rules.BlocksHaveDates)
	}
	return rules.Revision7
}

// adoptRules raises the cluster's revision of the rules for this command and all later ones. This is
// permanent, unless the command is refused.
func (s *State) adoptRules(revision uint32) {
	if revision <= s.Meta.Rules {
		return
	}
	meta := store.Edit(s.Meta)
	if meta.Rules == 0 {
		meta.PeaksRecordedSinceMs = s.Now.WallMs
	}
	if !rules.MetersHaveDetails.In(meta.Rules) && rules.MetersHaveDetails.In(revision) {
		meta.SeatHoursRecordedSinceMs = s.Now.WallMs
	}
	meta.Rules = revision
	s.SetMetaAndRules(meta)
	// Work out under the new rules when each instance next has a dormant user to block.
	for _, serial := range s.Dormancies.Keys() {
		s.accounts().ScheduleDormancy(serial)
	}
}

// SetMetaAndRules stores the cluster's metadata, and migrates the state if m has another revision of the rules. The
// revision rises when a command adopts it, and is rolled back if that command is then refused.
func (s *State) SetMetaAndRules(m *base.Meta) {
	oldRevision := s.Meta.Rules
	s.base().SetMeta(m)
	adopted := func(change rules.Change) bool { return s.HasRule(change) && !change.In(oldRevision) }
	rolledBack := func(change rules.Change) bool { return !s.HasRule(change) && change.In(oldRevision) }
	toggled := func(change rules.Change) bool { return s.HasRule(change) != change.In(oldRevision) }
	if toggled(rules.GroupsHaveDirectoryNames) || toggled(rules.AllReservationsCount) ||
		toggled(rules.NamesSplitAtTheFirstAtSign) || toggled(rules.RequestsSelectResources) {
		s.queue().ReindexAccessRules()
	}
	if toggled(rules.CommandsReachFewTickets) {
		s.leases().ReindexEarlierClasses()
	}
	if toggled(rules.ExpiredPoolsFreeSeats) {
		s.seats().ReleaseEndedPools()
	}
	if adopted(rules.CustomersHaveRecords) {
		s.createCustomerRecords()
	}
	if rolledBack(rules.CustomersHaveRecords) {
		for _, id := range s.CustomerTable.Rows.Keys() {
			s.contracts().DeleteCustomer(id)
		}
	}
	s.migrateRows(adopted)
}

// migrateRows brings the rows that earlier rules have stored into line with the adopted changes.
func (s *State) migrateRows(adopted func(rules.Change) bool) {
	if adopted(rules.PoolsFollowContracts) { // under the older rules, each order enlarged a pool once
		for _, id := range s.CustomerTable.Rows.Keys() {
			pooling.StartFollowing(s.seats(), id)
		}
	}
	if adopted(rules.InstancesFollowContracts) {
		s.accounts().GroupOlderContracts()
	}
	if adopted(rules.ResourcesHaveIdentities) {
		s.seats().IdentifyResources()
	}
}
