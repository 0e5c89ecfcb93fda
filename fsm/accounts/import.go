package accounts

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// MaxRejected is the maximum number of rows that a refused import lists.
const MaxRejected = 1000

// ImportAccounts creates all accounts of a list, or none (rule A2).
func (s *State) ImportAccounts(cmd *fsmpb.ImportAccounts) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.openManagedInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	list, refusal := s.accountList(cmd.Serial, cmd.Accounts, cmd.Staged)
	if refusal == nil {
		refusal = s.checkAccountQuota(i, nil, list...)
	}
	if refusal != nil {
		return nil, refusal
	}
	done := &fsmpb.ImportDone{Serial: i.Serial}
	result := &fsmpb.Outcome_Imported{Imported: done}
	s.rejectRows(i, list, done)
	if done.RejectedTotal > 0 {
		return result, refusals.New(refusals.ImportRefused,
			"serial", i.Serial, "rows", uint64(len(list)), "rejected", done.RejectedTotal)
	}
	for _, a := range list {
		if earlier, taken := s.AccountTable.Get(AccountKey(i.Serial, a.Name)); taken {
			// The name belongs to another person's blocked account, so replace it (rule A3).
			s.removeAccount(i, earlier)
		}
		created := s.NewAccount(i, a.Name, a.Area, blockedIf(a.Blocked))
		if !created.Active() {
			done.Blocked++
		} else {
			done.Active++
		}
	}
	s.storeExternalIDs(i, list)
	s.commitStaging(i.Serial, cmd.Staged)
	return result, nil
}

// rejectRows records in done every row that can't be imported. Earlier rows get the free licenses first.
func (s *State) rejectRows(i *Instance, list []*fsmpb.ListedAccount, done *fsmpb.ImportDone) {
	// Use these maps for lookups only. Their iteration order is not deterministic (rule D1).
	seen := s.newIdentities(len(list))
	taken := make(map[string]uint64)
	ceilings := s.ceilings(i)
	for n, a := range list {
		var code refusals.Code
		twice := seen.addAndCheckDuplicate(a)
		switch {
		case !i.Allocation.Has(a.Area):
			code = refusals.AreaNotFound
		case s.hasAccount(i, a):
			code = refusals.AccountExists
		case twice:
			code = refusals.AccountTwice
		case a.Blocked || s.blockRefusal(i, &Account{Name: a.Name}) != nil:
			// The account takes no license.
		case taken[a.Area] >= s.freeWithin(ceilings, i, a.Area):
			code = refusals.SeatLimitReached
			s.beginEpisode(i, a.Area, code)
		default:
			taken[a.Area]++
		}
		if code != "" {
			done.RejectedTotal++
			if len(done.Rejected) < MaxRejected {
				done.Rejected = append(done.Rejected, &fsmpb.RejectedRow{Line: lineOf(n, a), Code: string(code)})
			}
		}
	}
}
