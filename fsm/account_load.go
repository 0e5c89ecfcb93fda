package fsm

import (
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// The functions in this file load accounts and related rows from a snapshot. Contracts and
// instances are loaded before them.

func (s *State) loadAccount(r *fsmpb.AccountRecord) error {
	a := AccountFromProto(r)
	if err := CheckAccountName("name", a.Name); err != nil {
		return damaged(fmt.Errorf("user of instance %d: %w", a.Serial, err))
	}
	if s.idFixed(a) {
		return damaged(fmt.Errorf("user %s of instance %d has the same id as another user", a.Name, a.Serial))
	}
	if a.Blocked < notBlocked || a.Blocked > blockedAsDormant || a.Active() != (a.BlockedSeq == 0) {
		return damaged(fmt.Errorf("user %s of instance %d: blocked %d, %d", a.Name, a.Serial, a.Blocked, a.BlockedSeq))
	}
	switch i, refusal := s.instance(a.Serial); {
	case refusal != nil && Code(refusal.Code) == InstanceRemoved:
		s.orphans.Set(a.Serial, true)
	case refusal != nil || i.Reports || !i.Allocation.has(a.Area):
		return damaged(fmt.Errorf("user %s is not valid for instance %d", a.Name, a.Serial))
	default:
		s.addCounts(i, countsOf(a))
	}
	s.setAccount(a)
	return nil
}

func (s *State) loadStage(r *fsmpb.StageRecord) error {
	x := newStage(r)
	if err := errors.Join(signed.CheckName("staging", x.Staging), checkPart(x.Part), checkListed(x.Accounts)); err != nil {
		return damaged(fmt.Errorf("staging of instance %d: %w", x.Serial, err))
	}
	s.putStage(x)
	return nil
}

func (s *State) loadRequest(p *fsmpb.LicenseRequestRecord) error {
	r := LicenseRequestFromProto(p)
	if _, ok := s.contracts.get(r.Contract); !ok {
		return damaged(fmt.Errorf("license request %d of an unknown contract %q", r.ID, r.Contract))
	}
	s.putRequest(r)
	return nil
}

func (s *State) loadResponsible(p *fsmpb.ResponsibleRecord) error {
	if _, ok := s.contracts.get(p.Contract); !ok {
		return damaged(fmt.Errorf("contact address of an unknown contract %q", p.Contract))
	}
	s.responsibles.set(&s.digest, p.Contract, &Responsible{Contract: p.Contract, Address: p.Address, SinceMs: p.SinceMs})
	return nil
}

func (s *State) loadEpisode(p *fsmpb.EpisodeRecord) error {
	if i, refusal := s.instance(p.Serial); refusal != nil || !i.Allocation.has(p.Area) {
		return damaged(fmt.Errorf("limit episode in area %q is not valid for instance %d", p.Area, p.Serial))
	}
	s.episodes.set(&s.digest, instanceKey(p.Serial, p.Area), &Episode{Serial: p.Serial, Area: p.Area, SinceMs: p.SinceMs, Notice: p.Notice})
	return nil
}
