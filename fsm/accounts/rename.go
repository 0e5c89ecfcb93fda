package accounts

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// RenameAccount renames an account. It needs no free license, so it works in a full area too (rule A1). If
// another account has the new name and cmd.Merge is set, the two are merged.
func (s *State) RenameAccount(cmd *fsmpb.RenameAccount) (fsmpb.Result, *fsmpb.Refusal) {
	if err := CheckAccountName("new name", cmd.NewName); err != nil {
		return nil, refusals.BadInput(err)
	}
	instance, account, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := s.blockedNewNameRefusal(instance, account, cmd.NewName); refusal != nil {
		return nil, refusal
	}
	next := store.Edit(account)
	next.Name = cmd.NewName
	// Keys ignore case, so the lookup finds the account itself if only the case of its name changes.
	namesake, _ := s.AccountTable.Get(next.key())
	if namesake != nil && namesake != account {
		if !cmd.Merge {
			return nil, refusals.New(refusals.AccountExists, "serial", cmd.Serial, "account", namesake.Name)
		}
		merged := s.mergeIntoNamesake(instance, account, namesake, cmd)
		return s.accountResult(instance, merged), nil
	}
	if account.Name == cmd.NewName {
		return s.accountResult(instance, account), nil
	}
	next.ChangedMs = s.Now.WallMs
	if cmd.KeepId {
		// The company's user directory knows an account by an id that changes with the name, unless FixedDirectoryID is
		// set.
		next.FixedDirectoryID = account.DirectoryID()
	}
	s.dropAndUncountAccount(instance, account)
	s.storeAndCountAccount(instance, nil, next)
	return s.accountResult(instance, next), nil
}

// mergeIntoNamesake replaces two accounts with a merged one, which it returns. namesake is the account that already has
// the new name.
func (s *State) mergeIntoNamesake(instance *Instance, renamed, namesake *Account, cmd *fsmpb.RenameAccount) *Account {
	merged := mergeAccounts(namesake, renamed)
	merged.Name = cmd.NewName
	merged.ChangedMs = s.Now.WallMs
	if cmd.KeepId {
		merged.FixedDirectoryID = directoryAccount(renamed, namesake).DirectoryID()
	}
	s.dropAndUncountAccount(instance, renamed)
	// DropAccount leaves the totals alone, because storeAndCountAccount subtracts the namesake from them.
	s.DropAccount(namesake)
	s.storeAndCountAccount(instance, namesake, merged)
	if renamed.Active() && namesake.Active() {
		// The merge has freed a license, which may end a period (an "episode") in which the area was full.
		s.EndEpisodeIfLicenseFree(instance, renamed.Area)
	}
	return merged
}

// blockedNewNameRefusal refuses to give an account the name of a blocked person, unless its own person is blocked
// too. The account would become blocked, and renaming it back wouldn't undo that.
func (s *State) blockedNewNameRefusal(instance *Instance, account *Account, newName string) *fsmpb.Refusal {
	if alreadyBlocked := s.blockedPersonRefusal(instance, account) != nil; alreadyBlocked {
		return nil
	}
	return s.blockedPersonRefusal(instance, &Account{Name: newName})
}

// directoryAccount guesses which of two accounts the company's user directory knows. It picks namesake, unless
// only renamed has a profile, which holds the attributes from the directory.
func directoryAccount(renamed, namesake *Account) *Account {
	if renamed.Profile != nil && namesake.Profile == nil {
		return renamed
	}
	return namesake
}

// mergeAccounts combines two accounts of the same person. If either is active, the result is active in
// that account's area. If both are blocked, the result keeps the earlier place in the waiting order
// and the stronger reason: admin, then limit, directory and dormant (rule A3).
func mergeAccounts(into, from *Account) *Account {
	next := store.Edit(into)
	inDirectory := directoryAccount(from, into)
	next.Profile = inDirectory.Profile
	next.CreatedMs = min(into.CreatedMs, from.CreatedMs)
	next.LastLoginDayMs = max(into.LastLoginDayMs, from.LastLoginDayMs)
	next.ActivatedMs = max(into.ActivatedMs, from.ActivatedMs)
	next.ExemptUntilMs = max(into.ExemptUntilMs, from.ExemptUntilMs)
	next.blockedNameHash = cmp.Or(into.blockedNameHash, from.blockedNameHash)
	next.scimListedAreas = inDirectory.scimListedAreas
	next.scimEnabledAreas = inDirectory.scimEnabledAreas
	switch {
	case into.Active():
		// The result is already active in the right area.
	case from.Active():
		next.Area = from.Area
		next.Blocked = NotBlocked
		next.BlockedSeq = 0
	default:
		// The stronger reason has the lower number.
		next.Blocked = min(into.Blocked, from.Blocked)
		next.BlockedSeq = min(into.BlockedSeq, from.BlockedSeq)
	}
	next.blockedByHand = !next.Active() && (into.blockedByHand || from.blockedByHand)
	return next
}
