package fsm

import (
	"bytes"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
)

// MaxEndings is how many leases the state remembers after it has ended them, to tell their holders why.
const MaxEndings = 10_000

// ending says why a lease was taken from its holder (rules C5, K6, L2). It is immutable.
type ending struct {
	*fsmpb.EndingRecord
	hashed
}

func (x *ending) message(*encoder) (recordKind, message) { return 47, x.EndingRecord }

func (x *ending) age() leaseDeadline { return leaseDeadline{x.EndedMs, x.Lease} }

func (s *State) setEnding(r *fsmpb.EndingRecord) {
	x := &ending{EndingRecord: r}
	s.endings.set(&s.digest, r.Lease, x)
	if s.endingAge.keys.Set(x.age()); r.Customer != "" {
		s.endingsOf.keys.Set(ownEnding{r.Customer, x.age()})
	}
}

func (s *State) dropEnding(lease uint64) {
	x, _ := s.endings.get(lease)
	s.endings.delete(&s.digest, lease)
	s.endingAge.keys.Delete(x.age())
	s.endingsOf.keys.Delete(ownEnding{x.Customer, x.age()})
}

// takeIdle ends a lease whose program has been idle for too long, and remembers why.
func (s *State) takeIdle(l *Lease) {
	s.endLease(l, causeIdle)
	s.noteEnding(l, causeIdle, "")
}

func (s *State) noteEnding(l *Lease, cause fsmpb.SeatCause, reason string) {
	// The holders of the others don't ask again.
	if !s.follows(holdersLearnWhy) || l.Borrow || l.Lingering {
		return
	}
	if _, known := s.endings.get(l.ID); known {
		// A withdrawn lease can be revoked again.
		return
	}
	r := &fsmpb.EndingRecord{Lease: l.ID, Holder: l.Holder[:], EndedMs: s.clock.LeaseMs(), Reason: reason, Customer: s.CountsFor(Scope{Pools: []string{l.Pool}})}
	if own, full := oldestBetween(s.endingsOf, ownEnding{customer: r.Customer}, ownEnding{customer: r.Customer + "\x00"}, CustomerEndings); full {
		s.dropEnding(own.age.what)
	} else if oldest, _ := s.endingAge.keys.Min(); s.endings.len() >= MaxEndings {
		s.dropEnding(oldest.what)
	}
	if cause == causeIdle {
		r.Idle = l.idleness().seconds
	}
	r.LicenseEnded = cause == causePoolEnded
	s.setEnding(r)
}

// licenseEnded reports whether a lease is in a pool that has reached its end, or that of its last contract.
func (t *tables) licenseEnded(l *Lease) bool {
	p := t.poolNumbered(l.pool)
	return t.follows(holdersLearnOfTheEnd) && !p.Deleting && t.over(p)
}

// whyEnded refuses a holder whose lease has ended. Only the right handle learns the reason.
func (t *tables) whyEnded(id uint64, holder []byte) *fsmpb.Refusal {
	var why *fsmpb.EndingRecord
	if x, ok := t.endings.get(id); ok {
		why = x.EndingRecord
	} else if l, ok := t.leases.get(id); ok && t.licenseEnded(l) {
		why = &fsmpb.EndingRecord{Holder: l.Holder[:], LicenseEnded: true}
	} else if ok && l.idleness().warned {
		why = &fsmpb.EndingRecord{Holder: l.Holder[:], Idle: l.idleness().seconds}
	}
	switch {
	case why == nil || !bytes.Equal(why.Holder, holder):
		return refuse(LeaseEnded, "lease", id)
	case why.LicenseEnded:
		return refuse(LeaseEnded, "lease", id, "cause", "license_ended")
	case why.Idle != 0:
		return refuse(LeaseEnded, "lease", id, "cause", "idle", "idle", uint64(why.Idle))
	case why.Reason != "":
		return refuse(LeaseEnded, "lease", id, "cause", "revoked", "note", why.Reason)
	}
	return refuse(LeaseEnded, "lease", id, "cause", "revoked")
}

// endedDetail returns the sentence for a refusal that says why a lease ended, or "".
func endedDetail(r *fsmpb.Refusal) string {
	switch {
	case Code(r.Code) != LeaseEnded || fact(r, "cause") == nil:
		return ""
	case endedWithLicense(r):
		return "Lease {lease} has ended because the license has expired"
	case fact(r, "idle") != nil:
		return "Lease {lease} was reclaimed because the program had been idle for " + roughly(fact(r, "idle").GetNumber())
	case fact(r, "note") != nil:
		return "Lease {lease} was revoked: {note}"
	}
	return "Lease {lease} was revoked"
}

func endedWithLicense(r *fsmpb.Refusal) bool { return fact(r, "cause").GetText() == "license_ended" }

func roughly(seconds int64) string {
	if seconds < 120 {
		return fmt.Sprint(seconds, " seconds")
	}
	return fmt.Sprint(seconds/60, " minutes")
}

// inEndings erases a name from the reasons of revocations.
func (f *forgetting) inEndings() {
	for _, x := range f.endings.rows.Values() {
		if x.Reason != "" {
			f.at = &spot{lease: x.Lease}
			erase(f, &fsmpb.EndingRecord{Lease: x.Lease, Reason: x.Reason}, func(r *fsmpb.EndingRecord) {
				r.Holder, r.EndedMs, r.Customer = x.Holder, x.EndedMs, x.Customer
				f.setEnding(r)
			})
		}
	}
}
