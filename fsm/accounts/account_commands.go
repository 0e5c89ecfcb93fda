package accounts

import (
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// An account is a named user of an instance, which is an installation of an application. An active account takes one
// license in its area (a category of users), and a blocked account takes none. An episode is a period in which an area
// is full and denies users; its beginning triggers one notification.
//
// An identity provider manages users through SCIM, with one address for each area. A command's ScimArea is the area
// whose address the provider called, and is empty for all other callers. provision.go has the rules for SCIM.

// CreateAccount adds an account. It is active unless the command asks for a blocked one (rules A1, A2).
func (s *State) CreateAccount(cmd *fsmpb.CreateAccount) (fsmpb.Result, *fsmpb.Refusal) {
	if err := errors.Join(CheckAccountName("name", cmd.Name), signed.CheckName("area", cmd.Area)); err != nil {
		return nil, refusals.BadInput(err)
	}
	i, refusal := s.managedInstanceInForce(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := checkArea(i, cmd.Area); refusal != nil {
		return nil, refusal
	}
	if a, taken := s.AccountTable.Get(AccountKey(cmd.Serial, cmd.Name)); taken {
		return s.handleDuplicateCreate(i, a, cmd)
	}
	if refusal := s.checkAccountQuota(i, nil, &fsmpb.ListedAccount{Name: cmd.Name}); refusal != nil {
		return nil, refusal
	}
	if cmd.Blocked {
		created := s.NewAccount(i, cmd.Name, cmd.Area, BlockedByAdmin)
		return s.accountResult(i, created), nil
	}
	if cmd.ScimArea != "" {
		// Create the account as blocked. enableInArea then activates it, or lets it wait for a license.
		created := s.NewAccount(i, cmd.Name, cmd.Area, BlockedByAdmin)
		return s.enableInArea(i, created, cmd.Area)
	}
	// An administrator may have blocked the person before they had an account.
	if refusal := s.blockedPersonRefusal(i, &Account{Name: cmd.Name}); refusal != nil {
		return nil, refusal
	}
	if refusal := s.denyIfAreaFull(i, cmd.Area); refusal != nil {
		return nil, refusal
	}
	created := s.NewAccount(i, cmd.Name, cmd.Area, NotBlocked)
	return s.accountResult(i, created), nil
}

// BlockAccount frees an account's license but keeps the account. It works even after the contract has ended (rule A4).
func (s *State) BlockAccount(cmd *fsmpb.BlockAccount) (fsmpb.Result, *fsmpb.Refusal) {
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	if cmd.ScimArea != "" {
		return s.disableInArea(i, a, cmd.ScimArea)
	}
	a = s.changeAndEndEpisode(i, a, a.Area, BlockedByAdmin)
	next := store.Edit(a)
	// A deactivation by the identity provider has the reason BlockedByAdmin too. blockedByHand tells the two apart,
	// once the cluster has adopted the rules that record it.
	next.blockedByHand = s.HasRule(rules.ProvidersAssignAreas)
	s.SetAccount(next)
	return s.accountResult(i, next), nil
}

// UnblockAccount activates an account if a license is free (rule A2). If none is free and cmd.Wait is set,
// the account waits for one.
func (s *State) UnblockAccount(cmd *fsmpb.UnblockAccount) (fsmpb.Result, *fsmpb.Refusal) {
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	if cmd.ScimArea != "" {
		return s.enableInArea(i, a, cmd.ScimArea)
	}
	// A block on the person is separate from the account's own block, and this command doesn't lift it.
	if refusal := s.blockedPersonRefusal(i, a); refusal != nil {
		return nil, refusal
	}
	if a.Active() {
		return s.accountResult(i, a), nil
	}
	refusal = s.denyUnlessActivatable(i, a.Area)
	switch {
	case refusal == nil:
		a = s.changeAccount(i, a, a.Area, NotBlocked)
	case cmd.Wait && refusals.Code(refusal.Code) == refusals.SeatLimitReached:
		a = s.changeAccount(i, a, a.Area, BlockedByLimit)
	default:
		return nil, refusal
	}
	return s.accountResult(i, a), nil
}

// MoveAccount moves an account to another area. An active account needs a free license there (rule A2).
func (s *State) MoveAccount(cmd *fsmpb.MoveAccount) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckName("area", cmd.Area); err != nil {
		return nil, refusals.BadInput(err)
	}
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := checkArea(i, cmd.Area); refusal != nil {
		return nil, refusal
	}
	if a.Area != cmd.Area && a.Active() {
		if refusal := s.denyUnlessActivatable(i, cmd.Area); refusal != nil {
			return nil, refusal
		}
	}
	a = s.changeAndEndEpisode(i, a, cmd.Area, a.Blocked)
	return s.accountResult(i, a), nil
}

// changeAndEndEpisode sets an account's area and block reason, and returns the updated account. If that frees a
// license, it ends the episode of the account's old area.
func (s *State) changeAndEndEpisode(i *Instance, a *Account, area string, blocked fsmpb.BlockReason) *Account {
	next := s.changeAccount(i, a, area, blocked)
	changed := next.Area != a.Area || next.Blocked != a.Blocked
	if a.Active() && changed {
		s.EndEpisodeIfLicenseFree(i, a.Area)
	}
	return next
}

// DeleteAccount removes an account for good. It works even after the contract has ended (rule A4).
func (s *State) DeleteAccount(cmd *fsmpb.DeleteAccount) (fsmpb.Result, *fsmpb.Refusal) {
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	// otherAreas is always empty for a command without a ScimArea.
	if otherAreas := a.AreasEnabledBesides(cmd.ScimArea); len(otherAreas) > 0 {
		// The identity provider still has the user enabled in another area, so the account only leaves this one.
		a = s.setScimAreas(i, a, withoutArea(a.scimListedAreas, cmd.ScimArea), otherAreas)
		a = s.leaveArea(i, a, cmd.ScimArea)
		return s.accountResult(i, a), nil
	}
	s.dropAndUncountAccount(i, a)
	if a.Active() {
		s.EndEpisodeIfLicenseFree(i, a.Area)
	}
	result := s.accountResult(i, a)
	result.Account.Deleted = true
	return result, nil
}

// MaxProfileBytes is the maximum size of an encoded account profile, in bytes.
const MaxProfileBytes = 4 << 10

// PutProfile replaces an account's directory profile. It needs no license, so it works in a full area too.
func (s *State) PutProfile(cmd *fsmpb.PutProfile) (fsmpb.Result, *fsmpb.Refusal) {
	size := cmd.GetProfile().SizeVT()
	if size > MaxProfileBytes {
		return nil, refusals.BadInput(fmt.Errorf("profile: %d bytes exceed the limit of %d", size, MaxProfileBytes))
	}
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(a)
	next.ChangedMs = s.Now.WallMs
	next.Profile = nil
	if size > 0 {
		next.Profile = cmd.Profile
	}
	s.storeAndCountAccount(i, a, next)
	return s.accountResult(i, next), nil
}

// findInstanceAndAccount validates the name, and looks up the instance and account that a command refers to.
func (s *State) findInstanceAndAccount(serial uint64, name string) (*Instance, *Account, *fsmpb.Refusal) {
	if err := CheckAccountName("name", name); err != nil {
		return nil, nil, refusals.BadInput(err)
	}
	i, refusal := s.managedInstance(serial)
	if refusal != nil {
		return nil, nil, refusal
	}
	a, refusal := s.findAccount(serial, name)
	return i, a, refusal
}

// managedInstance finds an instance whose accounts the cluster manages. It refuses an instance that
// reports its own counts, because the two sets of counts would conflict (rules A1, I5).
func (t *Tables) managedInstance(serial uint64) (*Instance, *fsmpb.Refusal) {
	i, refusal := t.FindInstance(serial)
	if refusal == nil && i.KeepsOwnAccounts {
		return nil, refusals.New(refusals.InstanceReports, "serial", serial)
	}
	return i, refusal
}

// managedInstanceInForce is like managedInstance, but the contract must also have started and not
// ended (rule C5). Commands use it before they activate accounts.
func (s *State) managedInstanceInForce(serial uint64) (*Instance, *fsmpb.Refusal) {
	i, refusal := s.managedInstance(serial)
	if refusal == nil {
		_, refusal = s.contracts().StartedContract(s.leadingContractKey(i.Contract))
	}
	return i, refusal
}

// checkArea refuses an area that is not in the instance's allocation. This keeps the number of areas bounded.
func checkArea(i *Instance, area string) *fsmpb.Refusal {
	if !i.Allocation.Has(area) {
		return refusals.New(refusals.AreaNotFound, "serial", i.Serial, "area", area)
	}
	return nil
}

// denyIfAreaFull denies another active account if the area has no free license. It then also begins an
// episode, which notifies the contact address (rules A2, A6, I6).
func (s *State) denyIfAreaFull(i *Instance, area string) *fsmpb.Refusal {
	if s.freeLicenses(i, area) > 0 {
		return nil
	}
	return s.denyAddition(i, area, s.activeCount(i, area))
}

// denyUnlessActivatable is like denyIfAreaFull, but first checks that the contract is in force.
func (s *State) denyUnlessActivatable(i *Instance, area string) *fsmpb.Refusal {
	if _, refusal := s.managedInstanceInForce(i.Serial); refusal != nil {
		return refusal
	}
	return s.denyIfAreaFull(i, area)
}

// blockedIf returns the block reason of an account that an administrator creates.
func blockedIf(blocked bool) fsmpb.BlockReason {
	if blocked {
		return BlockedByAdmin
	}
	return NotBlocked
}

// accountResult builds the outcome of a command on one account, with the counts of the account's area.
func (s *State) accountResult(i *Instance, a *Account) *fsmpb.Outcome_Account {
	counts, _ := s.AccountCounts.Get(i.Serial)
	record := a.Proto()
	// Leave out personal data, because the audit trail keeps the outcome.
	record.Profile = nil
	record.BlockedAs = ""
	record.BlockedByHand = false
	record.AfterTrial = false
	record.LoginMs = 0
	record.ActivatedMs = 0
	return &fsmpb.Outcome_Account{Account: &fsmpb.AccountStatus{
		Account:    record,
		Allocation: s.Limits(i).Get(a.Area),
		Active:     counts.Active.Get(a.Area),
		Blocked:    counts.Blocked.Get(a.Area),
	}}
}
