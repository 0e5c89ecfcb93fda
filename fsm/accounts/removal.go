package accounts

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// An administrator deletes an account for good. An application only removes it, because the application may be a
// staging copy with production's credentials (rule A4). A removed account is inactive, and neither a login nor an
// identity provider finds it. Unblocking, creating or listing the user undoes the removal. Otherwise the account is
// deleted after RemovalDays, unless it has a block, which removing and adding the user must not lift.

// RemovalDays is how long a removal can be undone.
const RemovalDays = 30

// Removed reports whether an application or an identity provider has removed the account.
func (a *Account) Removed() bool { return a.RemovedMs != 0 }

// isDisposable reports whether the account is kept only so that its removal can be undone. It may be nil.
func (a *Account) isDisposable() bool {
	return a != nil && a.Removed() && !a.HasOwnBlock() && a.blockedNameHash == ""
}

// DeletionMs returns the wall time at which a removed account is deleted, or 0 if it stays.
func (a *Account) DeletionMs() int64 {
	if !a.isDisposable() {
		return 0
	}
	return a.RemovedMs + RemovalDays*base.DayMs
}

// DeleteAccount deletes or removes an account. It works even after the contract has ended (rule A4).
func (s *State) DeleteAccount(cmd *fsmpb.DeleteAccount) (fsmpb.Result, *fsmpb.Refusal) {
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	// otherAreas is always empty for a command without a ScimArea.
	if otherAreas := a.AreasEnabledBesides(cmd.ScimArea); len(otherAreas) > 0 {
		// The identity provider still has the user enabled in another area, so the account only leaves this one.
		a = s.setScimAreas(i, a, without(a.scimListedAreas, cmd.ScimArea), otherAreas)
		a = s.leaveArea(i, a, cmd.ScimArea)
		return s.accountResult(i, a), nil
	}

	switch {
	case cmd.Undoable && a.Removed():
		return nil, refusals.New(refusals.AccountNotFound, "serial", cmd.Serial, "account", cmd.Name)
	case cmd.Undoable && (a.Inactive() || a.Deactivated()) && !s.CarriesBlock(a):
		// The directory has taken the license already. Undoing a removal would lift its block.
	case cmd.Undoable, cmd.ScimArea != "" && s.CarriesBlock(a):
		a = s.remove(i, a)
	default:
		s.dropAndUncountAccount(i, a)
		if a.Active() {
			s.EndEpisodeIfLicenseFree(i, a.Area)
		}
	}
	result := s.accountResult(i, a)
	result.Account.Deleted = true
	return result, nil
}

func (s *State) remove(i *Instance, a *Account) *Account {
	if a.Blocked != BlockedByAdmin {
		a = s.changeAndEndEpisode(i, a, a.Area, BlockedByDirectory)
	}
	next := store.Edit(s.noteInactive(a, true))
	next.RemovedMs, next.ChangedMs = s.Now.WallMs, s.Now.WallMs
	s.SetAccount(next)
	return next
}

// createAgain handles a CreateAccount for a removed account, which comes back with its data and its block.
func (s *State) createAgain(i *Instance, a *Account, cmd *fsmpb.CreateAccount) (fsmpb.Result, *fsmpb.Refusal) {
	if cmd.ScimArea == "" && !cmd.Blocked {
		if a.HasOwnBlock() {
			return nil, refusals.New(refusals.AccountExists, "serial", cmd.Serial, "account", a.Name)
		}
		if refusal := s.blockedPersonRefusal(i, a); refusal != nil {
			return nil, refusal
		}
		if refusal := s.denyIfAreaFull(i, cmd.Area); refusal != nil {
			return nil, refusal
		}
	}

	next := store.Edit(a)
	next.Name, next.Area, next.RemovedMs = cmd.Name, cmd.Area, 0
	if next.Name != a.Name {
		next.FixedDirectoryID = a.DirectoryID()
	}
	if cmd.ScimArea != "" {
		next.scimListedAreas, next.scimEnabledAreas = nil, nil
	}
	s.dropAndUncountAccount(i, a)
	s.storeAndCountAccount(i, nil, next)

	switch {
	case cmd.Blocked:
		return s.BlockAccount(&fsmpb.BlockAccount{Serial: cmd.Serial, Name: cmd.Name, ScimArea: cmd.ScimArea})
	case cmd.ScimArea != "":
		return s.enableInArea(i, next, cmd.Area)
	}
	return s.accountResult(i, s.changeAccount(i, next, cmd.Area, NotBlocked)), nil
}

// indexRemoval updates the index of removed accounts. a may be nil.
func (s *State) indexRemoval(d store.Direction, key string, a *Account) {
	if a.isDisposable() {
		s.UpdateIndex(&s.deletionsDue, d, base.Deadline{Ms: a.DeletionMs(), Name: key})
	}
}

// NextDeletionMs returns when the next removed account is deleted, or false if there is none.
func (t *Tables) NextDeletionMs() (ms int64, ok bool) {
	next, ok := t.deletionsDue.Keys.Min()
	return next.Ms, ok
}

// DeleteRemovedAccounts deletes up to base.ExpireLimit accounts whose removal can no longer be undone.
func (s *State) DeleteRemovedAccounts() {
	for range base.ExpireLimit {
		next, ok := s.deletionsDue.Keys.Min()
		if !ok || next.Ms > s.Now.WallMs {
			return
		}
		a := s.AccountTable.Row(next.Name)
		s.EraseAccount(a)
	}
}
