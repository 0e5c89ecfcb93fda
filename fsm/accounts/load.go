package accounts

import (
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// The functions in this file load rows from a snapshot. A snapshot has the contracts first, then the
// instances, and then the rows that refer to them.

// LoadInstance validates and stores an instance from a snapshot.
func (s *State) LoadInstance(r *fsmpb.InstanceRecord) error {
	i := instanceFromProto(r)
	c, ok := s.ContractTable.Get(i.Contract)
	if !ok {
		return store.Damaged(fmt.Errorf("instance %d of an unknown contract %q", i.Serial, i.Contract))
	}
	// Share the contract's string to save memory.
	i.Contract = c.Key()
	s.InstanceTable.Set(&s.Checksum, i.Serial, i)
	s.IndexInstance(i)
	return nil
}

// LoadAccount validates and stores an account from a snapshot. If its instance has been removed, the instance is
// listed in Orphans, so that its accounts are deleted later.
func (s *State) LoadAccount(r *fsmpb.AccountRecord) error {
	a := AccountFromProto(r)
	if err := CheckAccountName("name", a.Name); err != nil {
		return store.Damaged(fmt.Errorf("user of instance %d: %w", a.Serial, err))
	}
	if s.directoryIDTaken(a) {
		return store.Damaged(fmt.Errorf("user %s of instance %d has the same id as another user", a.Name, a.Serial))
	}
	knownReason := NotBlocked <= a.Blocked && a.Blocked <= BlockedAsDormant
	// BlockedSeq is a position in the order of waiting for a license. Every blocked account has one, and no active one.
	isBlocked := !a.Active()
	hasPosition := a.BlockedSeq != 0
	if !knownReason || isBlocked != hasPosition {
		err := fmt.Errorf("user %s of instance %d: blocked %d, %d", a.Name, a.Serial, a.Blocked, a.BlockedSeq)
		return store.Damaged(err)
	}
	i, refusal := s.FindInstance(a.Serial)
	switch {
	case refusal != nil && refusals.Code(refusal.Code) == refusals.InstanceRemoved:
		s.Orphans.Set(a.Serial, true)
	case refusal != nil || i.KeepsOwnAccounts || !i.Allocation.Has(a.Area):
		// The instance never existed, or manages its users itself, or lacks the account's area (its class of users).
		return store.Damaged(fmt.Errorf("user %s is not valid for instance %d", a.Name, a.Serial))
	default:
		s.addAccountCounts(i, CountsOf(a))
	}
	s.SetAccount(a)
	return nil
}

// LoadStagedPart validates and stores a part of a staged list from a snapshot. A list of accounts is staged while it is
// being uploaded in parts.
func (s *State) LoadStagedPart(r *fsmpb.StageRecord) error {
	part := newStagedPart(r)
	err := errors.Join(signed.CheckName("staging", part.Staging), checkPart(part.Part), checkAccountList(part.Accounts))
	if err != nil {
		return store.Damaged(fmt.Errorf("staging of instance %d: %w", part.Serial, err))
	}
	s.putStagedPart(part)
	return nil
}

// LoadLicenseRequest validates and stores a license request from a snapshot.
func (s *State) LoadLicenseRequest(p *fsmpb.LicenseRequestRecord) error {
	r := LicenseRequestFromProto(p)
	if _, ok := s.ContractTable.Get(r.Contract); !ok {
		return store.Damaged(fmt.Errorf("license request %d of an unknown contract %q", r.ID, r.Contract))
	}
	s.SetLicenseRequest(r)
	return nil
}

// LoadEpisode validates and stores an episode from a snapshot. An episode is a period in which an area (a class of
// named users) is short of licenses.
func (s *State) LoadEpisode(p *fsmpb.EpisodeRecord) error {
	if i, refusal := s.FindInstance(p.Serial); refusal != nil || !i.Allocation.Has(p.Area) {
		return store.Damaged(fmt.Errorf("limit episode in area %q is not valid for instance %d", p.Area, p.Serial))
	}
	e := &Episode{Serial: p.Serial, Area: p.Area, SinceMs: p.SinceMs, Notice: p.Notice}
	s.EpisodeTable.Set(&s.Checksum, InstanceKey(p.Serial, p.Area), e)
	return nil
}
