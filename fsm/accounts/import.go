package accounts

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// MaxRejected is the maximum number of rows that a refused import lists.
const MaxRejected = 1000

// ImportAccounts creates all accounts of a list, or none (rule A2). The list is in the command, or was uploaded
// beforehand (staged). If rows are rejected, it returns both a refusal and a result that lists them.
func (s *State) ImportAccounts(cmd *fsmpb.ImportAccounts) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.managedInstanceInForce(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	list, refusal := s.accountList(cmd.Serial, cmd.Accounts, cmd.Staged)
	if refusal != nil {
		return nil, refusal
	}
	var noRenames []renaming
	if refusal := s.checkAccountQuota(i, noRenames, list...); refusal != nil {
		return nil, refusal
	}
	summary := &fsmpb.ImportDone{Serial: i.Serial}
	result := &fsmpb.Outcome_Imported{Imported: summary}
	s.rejectRows(i, list, summary)
	if summary.RejectedTotal > 0 {
		return result, refusals.New(refusals.ImportRefused,
			"serial", i.Serial, "rows", uint64(len(list)), "rejected", summary.RejectedTotal)
	}
	for _, entry := range list {
		if earlier, taken := s.AccountTable.Get(AccountKey(i.Serial, entry.Name)); taken {
			// rejectRows accepts a taken name only if it belongs to another person's blocked account (rule A3).
			s.dropAndUncountAccount(i, earlier)
		}
		created := s.NewAccount(i, entry.Name, entry.Area, blockedIf(entry.Blocked))
		if !created.Active() {
			summary.Blocked++
		} else {
			summary.Active++
		}
	}
	s.storeExternalIDs(i, list)
	s.dropAppliedStaging(i.Serial, cmd.Staged)
	return result, nil
}

// rejectRows records in summary every row that can't be imported. Earlier rows get the free licenses first.
func (s *State) rejectRows(i *Instance, list []*fsmpb.ListedAccount, summary *fsmpb.ImportDone) {
	// Use seen and licensesTaken for lookups only. Their iteration order is not deterministic (rule D1).
	seen := s.newIdentities(len(list))
	licensesTaken := make(map[string]uint64)
	ceilings := s.ceilings(i) // how many active users each area (class of users) may have
	for index, entry := range list {
		var code refusals.Code
		duplicate := seen.addAndCheckDuplicate(entry)
		switch {
		case !i.Allocation.Has(entry.Area):
			code = refusals.AreaNotFound
		case s.hasConflictingAccount(i, entry):
			code = refusals.AccountExists
		case duplicate:
			code = refusals.AccountTwice
		case entry.Blocked || s.isNameOfBlockedPerson(i, entry.Name):
			// The account will be created as blocked, and so takes no license.
		case licensesTaken[entry.Area] >= s.freeBelowCeiling(ceilings, i, entry.Area):
			code = refusals.SeatLimitReached
			s.beginEpisodeOnce(i, entry.Area, code) // notifies the contact address that the area is full
		default:
			licensesTaken[entry.Area]++
		}
		if code != "" {
			summary.RejectedTotal++
			if len(summary.Rejected) < MaxRejected {
				row := &fsmpb.RejectedRow{Line: lineOf(index, entry), Code: string(code)}
				summary.Rejected = append(summary.Rejected, row)
			}
		}
	}
}

// isNameOfBlockedPerson reports whether a new account with the given name would belong to a person who is blocked.
func (t *Tables) isNameOfBlockedPerson(i *Instance, name string) bool {
	return t.blockedPersonRefusal(i, &Account{Name: name}) != nil
}
