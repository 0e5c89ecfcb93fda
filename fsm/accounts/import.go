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
	if refusal := s.checkAccountQuota(i, nil, list...); refusal != nil {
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
		if earlier := s.AccountOfPerson(i.Serial, entry.Name); earlier != nil {
			// rejectRows accepts a taken name only if its account was removed, or is a predecessor's (rule A3).
			s.dropAndUncountAccount(i, earlier)
		}
		reason := NotBlocked
		if entry.Blocked {
			reason = BlockedByAdmin
			if entry.Inactive && s.HasRule(rules.DirectoriesDecide) {
				reason = BlockedByDirectory
			}
		}
		if created := s.newListedAccount(i, entry, reason); created.Active() {
			summary.Active++
		} else {
			summary.Blocked++
		}
	}
	s.dropAppliedStaging(i.Serial, cmd.Staged)
	return result, nil
}

// rejectRows records in summary every row that can't be imported. Earlier rows get the free licenses first.
func (s *State) rejectRows(i *Instance, list []*fsmpb.ListedAccount, summary *fsmpb.ImportDone) {
	isDuplicate := s.duplicateFinder(i, len(list))
	licensesTaken := make(map[string]uint64)
	ceilings := s.ceilings(i)
	for index, entry := range list {
		var code refusals.Code
		duplicate := isDuplicate(entry)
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

// A snapshot has the contracts first, then the instances, and then the rows that refer to them.

// loadInstance validates and stores an instance from a snapshot.
func (s *State) loadInstance(r *fsmpb.InstanceRecord) error {
	i := instanceFromProto(r)
	c, ok := s.ContractTable.Get(i.Contract)
	if !ok {
		return store.Damaged(fmt.Errorf("instance %d of an unknown contract %q", i.Serial, i.Contract))
	}
	i.Contract = c.Key() // share the contract's string, to save memory
	s.setInstance(i)
	s.IndexInstance(i)
	return nil
}

// loadAccount validates and stores an account from a snapshot. If its instance has been removed, the instance is
// listed in Orphans, so that its accounts are deleted later.
func (s *State) loadAccount(r *fsmpb.AccountRecord) error {
	a := AccountFromProto(r)
	if err := CheckAccountName("name", a.Name); err != nil {
		return store.Damaged(fmt.Errorf("user of instance %d: %w", a.Serial, err))
	}
	if s.directoryIDTaken(a) {
		return store.Damaged(fmt.Errorf("user %s of instance %d has the same id as another user", a.Name, a.Serial))
	}
	knownReason := NotBlocked <= a.Blocked && a.Blocked <= BlockedAsDormant
	if !knownReason || a.Active() != (a.BlockedSeq == 0) {
		err := fmt.Errorf("user %s of instance %d: blocked %d, %d", a.Name, a.Serial, a.Blocked, a.BlockedSeq)
		return store.Damaged(err)
	}
	i, refusal := s.FindInstance(a.Serial)
	switch {
	case refusals.Code(refusal.GetCode()) == refusals.InstanceRemoved:
		s.SetEntry(&s.Orphans, a.Serial, true)
	case refusal != nil || i.KeepsOwnAccounts || !i.Allocation.Has(a.Area):
		return store.Damaged(fmt.Errorf("user %s is not valid for instance %d", a.Name, a.Serial))
	default:
		s.addAccountCounts(i, CountsOf(a))
	}
	s.SetAccount(a)
	return nil
}

// loadStagedPart validates and stores a part of a staged list from a snapshot.
func (s *State) loadStagedPart(r *fsmpb.StageRecord) error {
	part := newStagedPart(r)
	err := errors.Join(signed.CheckName("staging", part.Staging), checkPart(part.Part), checkAccountList(part.Accounts))
	if err != nil {
		return store.Damaged(fmt.Errorf("staging of instance %d: %w", part.Serial, err))
	}
	s.putStagedPart(part)
	return nil
}

// loadLicenseRequest validates and stores a license request from a snapshot.
func (s *State) loadLicenseRequest(p *fsmpb.LicenseRequestRecord) error {
	r := LicenseRequestFromProto(p)
	if _, ok := s.ContractTable.Get(r.Contract); !ok {
		return store.Damaged(fmt.Errorf("license request %d of an unknown contract %q", r.ID, r.Contract))
	}
	s.SetLicenseRequest(r)
	return nil
}

// loadEpisode validates and stores an episode from a snapshot.
func (s *State) loadEpisode(p *fsmpb.EpisodeRecord) error {
	if i, refusal := s.FindInstance(p.Serial); refusal != nil || !i.Allocation.Has(p.Area) {
		return store.Damaged(fmt.Errorf("limit episode in area %q is not valid for instance %d", p.Area, p.Serial))
	}
	e := &Episode{Serial: p.Serial, Area: p.Area, SinceMs: p.SinceMs, Notice: p.Notice}
	s.SetRow(&s.EpisodeTable, InstanceKey(p.Serial, p.Area), e)
	return nil
}
