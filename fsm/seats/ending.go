package seats

import (
	"bytes"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
)

// A program may lose its lease because the lease was revoked or idle, or because the license has ended. rememberEnding
// stores the reason, and WhyEnded reports it when the program next asks about the lease. A borrow is a lease for
// offline use.

// rememberEnding remembers why a lease was taken from its holder. reason is an optional note for the holder.
func (s *State) rememberEnding(l *Lease, cause fsmpb.SeatCause, reason string) {
	if !s.needsEndingRecord(l, cause) {
		return
	}
	customer := s.CallerQuotaCustomer(roles.Scope{Pools: []string{l.Pool}})
	r := &fsmpb.EndingRecord{
		Lease: l.ID, Holder: l.HandleHash[:], EndedMs: s.Now.LeaseMs(), Reason: reason, Customer: customer,
	}
	if cause == causeIdle {
		r.Idle = l.Idleness().seconds
	}
	if l.Borrow {
		// A borrower asks with the borrow token, and not with the lease's secret handle (rule K15). So the record is
		// found by Borrower, and Holder, which is for checking the handle, is blanked.
		r.Holder = make([]byte, HandleHashSize)
		r.Reason = ""
		r.Borrower = l.borrowerHash()
	}
	r.LicenseEnded = cause == CausePoolEnded
	s.addEnding(r)
}

// needsEndingRecord reports whether the state should remember why a lease has ended.
func (s *State) needsEndingRecord(l *Lease, cause fsmpb.SeatCause) bool {
	switch {
	case !s.HasRule(rules.HoldersLearnWhy):
		return false // earlier rules record no endings
	case l.Lingering:
		return false // the lease was already checked in, so nobody will ask
	case l.Borrow && cause == CausePoolEnded:
		return false // the borrow itself stays stored (rule K10)
	case l.Borrow:
		return s.HasRule(rules.BorrowsSurviveRestores)
	}
	return true
}

// reclaimIdle ends a lease whose program has been idle for too long, and remembers why.
func (s *State) reclaimIdle(l *Lease) {
	s.EndLease(l, causeIdle)
	s.rememberEnding(l, causeIdle, "")
}

// WhyEnded returns the refusal for a request about a lease that has ended. The refusal includes the reason only if
// holder shows that the caller has the lease's handle.
func (t *Tables) WhyEnded(id uint64, holder []byte) *fsmpb.Refusal {
	why := t.findEndingRecord(id)
	switch {
	case why == nil || !bytes.Equal(why.Holder, holder):
		return refusals.New(refusals.LeaseEnded, "lease", id)
	case why.LicenseEnded:
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "license_ended")
	case why.Idle != 0:
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "idle", "idle", uint64(why.Idle))
	case why.Blocked:
		// Released clients know no cause for a blocked user, so report a revocation, whose note they show.
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked",
			"note", "an administrator has blocked this user", "user_blocked", uint64(1))
	case why.Reason != "":
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked", "note", why.Reason)
	}
	return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked")
}

// findEndingRecord returns why a lease has ended, or nil if the reason is unknown.
func (t *Tables) findEndingRecord(id uint64) *fsmpb.EndingRecord {
	if x, recorded := t.EndingTable.Get(id); recorded {
		return x.EndingRecord
	}
	l, stored := t.LeaseTable.Get(id)
	if !stored {
		return nil
	}
	// No command has removed the lease yet, so derive the reason from the lease itself.
	switch {
	case t.licenseEnded(l):
		return &fsmpb.EndingRecord{Holder: l.HandleHash[:], LicenseEnded: true}
	case l.Idleness().Warned: // its last renewal didn't extend it, because the program was idle
		return &fsmpb.EndingRecord{Holder: l.HandleHash[:], Idle: l.Idleness().seconds}
	}
	return nil
}

// licenseEnded reports whether a lease is in a pool that has reached its end, or that of its last contract.
func (t *Tables) licenseEnded(l *Lease) bool {
	p := t.PoolByID(l.PoolID)
	return t.HasRule(rules.HoldersLearnOfTheEnd) && !p.Deleting && t.PoolHasEnded(p)
}
