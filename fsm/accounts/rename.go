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
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal == nil && s.blockRefusal(i, a) == nil {
		// Refuse the name of a blocked person. The account would become blocked, and renaming it back wouldn't undo
		// that.
		refusal = s.blockRefusal(i, &Account{Name: cmd.NewName})
	}
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(a)
	next.Name = cmd.NewName
	other, _ := s.AccountTable.Get(next.key())
	if other == a {
		// The new name differs at most in case.
		other = nil
	}
	switch {
	case other != nil && !cmd.Merge:
		return nil, refusals.New(refusals.AccountExists, "serial", cmd.Serial, "account", other.Name)
	case other != nil:
		next = mergeAccounts(other, a)
		next.Name = cmd.NewName
	case a.Name == cmd.NewName:
		return s.accountResult(i, a), nil
	}
	next.ChangedMs = s.Now.WallMs
	if cmd.KeepId {
		next.FixedID = directoryAccount(a, other).DirectoryID()
	}
	s.removeAccount(i, a)
	if other != nil {
		s.DropAccount(other) // putAccount subtracts it from the totals
	}
	s.putAccount(i, other, next)
	if other != nil && a.Active() && other.Active() {
		// Merging two active accounts has freed a license.
		s.EndEpisode(i, a.Area)
	}
	return s.accountResult(i, next), nil
}

// directoryAccount guesses which of two accounts the directory knows. It picks other, unless other
// is nil or only a has a profile.
func directoryAccount(a, other *Account) *Account {
	if other == nil {
		return a
	}
	if a.Profile != nil && other.Profile == nil {
		return a
	}
	return other
}

// mergeAccounts combines two accounts of the same person. If either is active, the result is active in
// that account's area. If both are blocked, the result keeps the earlier place in the waiting order
// and the stronger reason: admin, then limit, directory and dormant (rule A3).
func mergeAccounts(into, from *Account) *Account {
	next := store.Edit(into)
	next.Profile = directoryAccount(from, into).Profile
	next.CreatedMs = min(into.CreatedMs, from.CreatedMs)
	next.LoginMs = max(into.LoginMs, from.LoginMs)
	next.ActivatedMs = max(into.ActivatedMs, from.ActivatedMs)
	next.ExemptUntilMs = max(into.ExemptUntilMs, from.ExemptUntilMs)
	next.blockedAs = cmp.Or(into.blockedAs, from.blockedAs)
	next.scimAreas = directoryAccount(from, into).scimAreas
	next.enabledIn = directoryAccount(from, into).enabledIn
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
