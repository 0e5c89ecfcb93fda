package seats

import (
	"bytes"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// An isolated node gives each program that resumes a lease a higher number than the one before, as part of its handle.
// The lease belongs to the highest number, and has ended for all earlier programs (rule S7). The cluster learns the
// number from the node's report or from the program's renewal, whichever comes first.

// Resumption returns the number of the lease's latest known resumption, or 0.
func (l *Lease) Resumption() uint64 {
	if l.Details == nil {
		return 0
	}
	return l.Details.resumption
}

// Resumed is the refusal for a program whose lease a later program has resumed.
func Resumed(lease uint64) *fsmpb.Refusal {
	return refusals.New(refusals.LeaseEnded, "lease", lease, "cause", "resumed")
}

// StoredLease returns the lease with this id and handle hash, even if it is withdrawn or overdue, or nil.
func (t *Tables) StoredLease(id uint64, holder []byte) *Lease {
	if l, ok := t.LeaseTable.Get(id); ok && bytes.Equal(l.HandleHash[:], holder) {
		return l
	}
	return nil
}

func (t *Tables) isResumedAfter(id uint64, holder []byte, resumption uint64) bool {
	l := t.StoredLease(id, holder)
	return l != nil && l.Resumption() > resumption
}

// leaseOfProgram is like leaseOfHolder, but also refuses a program that the lease has passed on from.
func (t *Tables) leaseOfProgram(id uint64, holder []byte, resumption uint64) (*Lease, *fsmpb.Refusal) {
	if t.isResumedAfter(id, holder, resumption) {
		return nil, Resumed(id)
	}
	return t.leaseOfHolder(id, holder)
}

// noteResumption raises the number in a lease that is being edited, and reports whether it was lower.
func (s *State) noteResumption(next *Lease, number uint64) bool {
	if number <= next.Resumption() || !s.HasRule(rules.LeasesFollowResumptions) {
		return false
	}
	details := lists.ValueOr(next.Details, LeaseDetails{})
	details.resumption = number
	next.Details = &details
	return true
}

func (s *State) recordResumptions(list []*fsmpb.Resumption) {
	for _, resumption := range list {
		l := s.StoredLease(resumption.GetLease(), resumption.GetHolder())
		if l == nil {
			continue
		}
		if next := store.Edit(l); s.noteResumption(next, resumption.Number) {
			s.ReplaceLease(l, next)
		}
	}
}
