package fsm

import (
	"github.com/licet/licet/fsm/fsmpb"
)

// renameAccount gives an account another name. It needs no seat, so that it works at any time (rule A1).
func (s *State) renameAccount(o *fsmpb.Outcome, cmd *fsmpb.RenameAccount) {
	if err := CheckAccountName("new name", cmd.NewName); err != nil {
		o.Refusal = invalid(err)
		return
	}
	i, a, refusal := s.namedAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	next := edit(a)
	next.Name = cmd.NewName
	other, _ := s.accounts.get(next.key())
	if other == a {
		other = nil
	}
	switch {
	case other != nil && !cmd.Merge:
		o.Refusal = refuse(AccountExists, "serial", cmd.Serial, "account", other.Name)
		return
	case other != nil:
		next = merged(other, a)
		next.Name = cmd.NewName
	case a.Name == cmd.NewName:
		o.Result = s.accountResult(i, a)
		return
	}
	next.ChangedMs = s.clock.WallMs
	if cmd.KeepId {
		next.fixedID = described(a, other).DirectoryID()
	}
	s.dropAccount(a)
	s.dropCounts(i, countsOf(a))
	if other != nil {
		s.dropAccount(other)
	}
	s.putAccount(i, other, next)
	if other != nil && a.Active() && other.Active() {
		s.freed(i, a.Area)
	}
	o.Result = s.accountResult(i, next)
}

// described is which of two accounts a directory knows, as far as that can be told; other is nil if there is only one.
func described(a, other *Account) *Account {
	if other == nil || a.Profile != nil && other.Profile == nil {
		return a
	}
	return other
}

// merged is what becomes of an account when another turns out to be the same person's. Who is active stays so in the same area; of
// two blocked accounts an administrator's word counts most (rule A3), then that somebody waits for a seat, and the older place.
func merged(into, from *Account) *Account {
	next := edit(into)
	next.CreatedMs, next.Profile = min(into.CreatedMs, from.CreatedMs), described(from, into).Profile
	next.LoginMs = max(into.LoginMs, from.LoginMs)
	switch {
	case into.Active():
	case from.Active():
		next.Area, next.Blocked, next.BlockedSeq = from.Area, notBlocked, 0
	default:
		// The reasons are numbered in that order.
		next.Blocked = min(into.Blocked, from.Blocked)
		next.BlockedSeq = min(into.BlockedSeq, from.BlockedSeq)
	}
	return next
}
