package client

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// This file reports an Installation's license from its offline permit, the signed document that lets the application
// work without the cluster.

// Purchase says whether the license is a trial, and has the vendor's custom values, such as the edition (rule I11).
// It comes from the offline permit, and is empty while the nodes run licet 0.5.0 or earlier.
func (inst *Installation) Purchase() (purchase signed.Purchase) {
	if terms := inst.permit.Load().Terms; terms != nil {
		purchase = terms.Purchase
		purchase.Values = maps.Clone(terms.Values)
	}
	return purchase
}

// InstallationStatus is the license status that an application shows to its administrator.
type InstallationStatus struct {
	// Permit holds the user counts and dates. If nobody may log in right now, its Denial says why.
	signed.Permit
	// Text gives the status in sentences, most urgent first, such as "primary: 3 of 30 left."
	Text []string
	// Problem is the error of the last renewal, or nil if it succeeded.
	Problem error
}

// Status returns the current license status without contacting the cluster.
func (inst *Installation) Status() InstallationStatus {
	p := inst.permit.Load()
	s := InstallationStatus{Permit: *p.Permit, Problem: inst.lastRenewal.Load().err}
	// Copy the maps and slices, so that the caller can't change the permit.
	s.Areas = maps.Clone(s.Areas)
	s.Denial = inst.currentDenial(p)
	if s.Terms != nil {
		s.Terms = &signed.PermitTerms{
			Purchase: inst.Purchase(), Users: slices.Clone(s.Terms.Users),
			Overdraft: maps.Clone(s.Terms.Overdraft), Contact: s.Terms.Contact,
		}
	}
	if s.Problem != nil && s.Denial == "" {
		until := s.Until.Format("2006-01-02 15:04 UTC")
		s.Text = []string{"The license could not be renewed. Logins work until " + until + "."}
	}
	s.Text = append(s.Text, s.Messages(inst.verifier.Now())...)
	return s
}

// currentDenial returns why a permit lets nobody log in right now, or "" if it is valid. Checking the clock also saves
// the latest known time (the clock mark). A failure to save it is ignored, so that a full disk locks nobody out.
func (inst *Installation) currentDenial(p *permit) signed.Denial {
	now, err := inst.verifier.advanceClockMark(time.Time{})
	if errors.Is(err, ErrClockTurnedBack) || errors.Is(err, ErrMarkUnreadable) {
		return signed.DeniedClock
	}
	if denial := p.Denies(now); denial != "" {
		return denial
	}
	// A permit is valid either for a Headcount or for a Roster, depending on how the instance was activated.
	activatedAsHeadcount := p.Reports
	openedAsHeadcount := inst.countActive != nil
	if activatedAsHeadcount != openedAsHeadcount {
		return signed.DeniedNotActivated
	}
	return ""
}
