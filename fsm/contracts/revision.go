package contracts

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// signedRevision is a revision's number and the id of the key that signed it.
type signedRevision struct {
	Number uint64
	signer string
	// content is a hash of the document. It shows whether a document with the same number is a repeat. Earlier rules
	// leave it 0.
	content uint64
}

func (c *Contract) contentHash() uint64 { return store.Hash64(signed.Payload(c.Document)) }

// PriorRevision returns the revision against which next is checked, or nil for a new contract. A revision that the
// cluster already has is checked against itself, so it can always be loaded or bound again. PriorRevision refuses
// a revision that doesn't exceed present.Highest, unless the key that signed that one is revoked.
func (s *State) PriorRevision(present, next *Contract) (*Contract, *fsmpb.Refusal) {
	if present == nil || !s.Follows(rules.RenewalsSurviveRevisions) {
		return present.lastRevision(), nil
	}
	for stored := present; stored != nil; stored = stored.Next {
		if signed.Payload(stored.Document) == signed.Payload(next.Document) {
			return stored, nil
		}
	}
	revision := next.Doc.Revision
	highest := present.Highest
	if revision > highest.Number || s.VendorKeysOf(next.Vendor).Revoked(highest.signer) {
		return s.revisionToExceed(present), nil
	}
	if revision == highest.Number && highest.content != next.contentHash() {
		top := s.TopRevision(present)
		return nil, refusals.New(refusals.RevisionConflict, "contract", next.Key(), "revision", revision, "next", top+1)
	}
	return nil, s.staleRefusal(present, next)
}

// CheckRevision checks that next may follow last, which is nil for a new contract (rule C3). With
// replacesRevoked, any revision may replace one whose key was revoked: a thief could have signed the
// highest possible revision.
func (s *State) CheckRevision(last, next *Contract, replacesRevoked bool) *fsmpb.Refusal {
	startsAfresh := last == nil || (replacesRevoked && s.SignerRevoked(last))
	if startsAfresh {
		return s.checkBinding(last, next)
	}
	id := next.Key()
	revision, current := next.Doc.Revision, last.Doc.Revision
	switch {
	case revision < current:
		return refusals.New(refusals.RevisionStale, "contract", id, "revision", revision, "current", current)
	case revision == current && signed.Payload(next.Document) != signed.Payload(last.Document):
		return refusals.New(refusals.RevisionConflict, "contract", id, "revision", revision, "next", revision+1)
	case s.RepeatsRevision(last, next):
		return nil
	}
	return s.checkBinding(last, next)
}

// RepeatsRevision reports whether importing next would change nothing. The same revision is still a change if it
// brings a new binding or replaces a revoked signature.
func (s *State) RepeatsRevision(last, next *Contract) bool {
	if next.Doc.Revision != last.Doc.Revision || s.SignerRevoked(last) {
		return false
	}
	return next.Binding == "" || next.Binding == last.Binding
}

// lastRevision returns the revision that starts last, which may still be waiting. It returns nil for a nil
// contract.
func (c *Contract) lastRevision() *Contract {
	for c != nil && c.Next != nil {
		c = c.Next
	}
	return c
}

// revisionToExceed returns the revision that a new one must exceed, or nil for a nil contract. That is the
// revision that starts last, unless a key in force has signed one with a higher number.
func (t *Tables) revisionToExceed(c *Contract) *Contract {
	last := c.lastRevision()
	if !t.Follows(rules.RenewalsSurviveRevisions) {
		return last
	}
	for revision := c; revision != nil; revision = revision.Next {
		if revision.Doc.Revision > last.Doc.Revision && !t.SignerRevoked(revision) {
			last = revision
		}
	}
	return last
}

// TopRevision returns the highest revision number that a contract has had.
func (t *Tables) TopRevision(c *Contract) uint64 {
	return max(t.revisionToExceed(c).Doc.Revision, c.Highest.Number)
}

// RememberHighestRevision sets next.Highest if next replaces a revision with a higher number. For example, revision 2
// is next year's renewal, and revision 3 adds seats for this year. Once revision 2 has started, revision 3 must not be
// loaded again, because it would end the renewal.
func (s *State) RememberHighestRevision(old, next *Contract) {
	if !s.Follows(rules.RenewalsSurviveRevisions) {
		return
	}
	replaced := signedRevision{Number: old.Doc.Revision, signer: old.Signer}
	if s.Follows(rules.RevisionsMayArriveLate) {
		replaced.content = old.contentHash()
	}
	for _, candidate := range []signedRevision{old.Highest, replaced} {
		if candidate.Number > s.TopRevision(next) && !s.VendorKeysOf(next.Vendor).Revoked(candidate.signer) {
			next.Highest = candidate
		}
	}
}
