package accounts

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file stores and deletes accounts, which are the named users of an application's instance. An account is either
// active, and takes a license in its area of the application, or blocked. The totals count both kinds for each area.
//
// Two of the reasons for a blocked account matter here:
//
//	BlockedByLimit   the area has no license for the account, so it waits for a free one
//	BlockedByAdmin   an administrator (blockedByHand) or an identity provider has switched the account off
//
// Separately, an administrator can put a person's name on a block list. That forces their accounts to BlockedByAdmin.

// NewAccount stores a new account. The caller has already validated it.
func (s *State) NewAccount(i *Instance, name, area string, blocked fsmpb.BlockReason) *Account {
	a := &Account{Serial: i.Serial, Name: name, Area: area, CreatedMs: s.Now.WallMs, ChangedMs: s.Now.WallMs}
	for s.directoryIDTaken(a) {
		// The directory id (for SCIM) depends on the name and the time of creation. It is taken if another account was
		// created under this name in the same millisecond, and then renamed.
		a.CreatedMs++
	}
	s.setBlockReason(a, blocked)
	s.storeAndCountAccount(i, nil, a)
	return a
}

// changeAccount sets an account's area and block reason, and returns the updated account.
func (s *State) changeAccount(i *Instance, a *Account, area string, blocked fsmpb.BlockReason) *Account {
	if a.Area == area && a.Blocked == blocked {
		return a
	}
	next := store.Edit(a)
	next.Area = area
	next.ChangedMs = s.Now.WallMs
	s.setBlockReason(next, blocked)
	s.storeAndCountAccount(i, a, next)
	return next
}

// setBlockReason blocks or unblocks an account, which must be new or a copy. Waiting accounts get free licenses in the
// order of BlockedSeq. An account goes to the end of that order when it becomes blocked, and again when its reason
// changes to BlockedByLimit. Any other change of the reason keeps its position (rule A3).
func (s *State) setBlockReason(a *Account, reason fsmpb.BlockReason) {
	// Earlier revisions of the rules neither record the activation nor move an account to the end.
	tracksChanges := s.HasRule(rules.ReturningPeopleWait)
	changed := a.Blocked != reason
	newlyBlocked := reason != NotBlocked && a.BlockedSeq == 0
	startsWaiting := changed && reason == BlockedByLimit
	switch {
	case reason == NotBlocked:
		a.BlockedSeq = 0
		if changed && tracksChanges {
			a.ActivatedMs = s.Now.WallMs
		}
	case newlyBlocked || (startsWaiting && tracksChanges):
		s.Counters.LastBlockedSeq++
		a.BlockedSeq = s.Counters.LastBlockedSeq
	}
	a.Blocked = reason
	// Each of these flags adds a detail to one reason, and is cleared with that reason.
	if reason != BlockedByAdmin {
		a.blockedByHand = false
	}
	if reason != BlockedByLimit {
		a.waitsAfterTrial = false // true if the end of a trial took the license away
	}
}

// storeAndCountAccount stores next and updates the totals. old is the account that it replaces, or nil. If any entry of
// the block list matches next, it is stored as blocked, whatever the command asked for (rule R7).
func (s *State) storeAndCountAccount(i *Instance, old, next *Account) {
	next.blockedNameHash = s.BlockedNameHash(i, next, anyBlock)
	onBlockList := next.blockedNameHash != ""
	if onBlockList {
		s.setBlockReason(next, BlockedByAdmin)
	}
	// The usage statistics need the totals from before the command. SubtractAccountCounts saves them by itself, but
	// isn't called for a new account.
	s.rememberActiveAccounts(i.Contract)
	if old != nil {
		s.SubtractAccountCounts(i, CountsOf(old))
	}
	s.addAccountCounts(i, CountsOf(next))
	s.SetAccount(next)
	if onBlockList {
		// The block may have freed a license, which ends the area's period of denials (its episode).
		s.EndEpisodeIfLicenseFree(i, next.Area)
	}
}

// dropAndUncountAccount deletes an account and updates the totals.
func (s *State) dropAndUncountAccount(i *Instance, a *Account) {
	s.DropAccount(a)
	s.SubtractAccountCounts(i, CountsOf(a))
}

// SetAccount stores an account and updates the indexes, but not the totals.
func (s *State) SetAccount(a *Account) {
	key := a.key()
	old := s.AccountTable.Set(&s.Checksum, key, a)
	s.indexAccount(key, old, a)
	if a.FixedDirectoryID != "" {
		s.fixedIDs.Set(InstanceKey(a.Serial, a.FixedDirectoryID), a.key())
	}
}

// DropAccount deletes an account and updates the indexes, but not the totals.
func (s *State) DropAccount(a *Account) {
	key := a.key()
	s.AccountTable.Delete(&s.Checksum, key)
	s.indexAccount(key, a, nil)
	if a.FixedDirectoryID != "" {
		s.fixedIDs.Delete(InstanceKey(a.Serial, a.FixedDirectoryID))
	}
}
