package contracts

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A vendor changes a contract by signing a new revision with a higher number (rule C3). This file keeps an old document
// from undoing a newer one. A Contract is one revision:
//
//	present   the revision in effect; its Next field chains the pending ones by their start dates
//	incoming  the revision that is being loaded
//	prior     the present or pending revision with which incoming is compared
//
// Say that revision 2 is next year's renewal, and revision 3 adds seats for this year. This year, 3 is present and 2 is
// pending, and a new revision must exceed 3. Next year, 2 replaces 3. Loading 3 again would then end the renewal, so
// the contract remembers it in the field HighestReplaced.
//
// The caller runs two steps. PriorRevision compares incoming with HighestReplaced, and selects prior. CheckRevision
// then compares incoming with prior:
//
//	when       incoming           compared with         result
//	this year  2 or 3 again       itself, as prior      accepted
//	this year  1                  3, as prior           stale
//	this year  a different 3      3, as prior           conflict
//	next year  3 again            3, HighestReplaced    stale
//	any time   4                  both                  accepted
//
// The caller skips both steps for a revision that fills a known gap, such as 5 after 4 and 6 (see IsOvertaken).
//
// A thief with a vendor's key could sign a huge number, and so block all later revisions. That is why the comparisons
// make exceptions for numbers whose key has been revoked.
//
// Today, every check of the rules (HasRule) in this file is true. The other branches replay old log entries.

// PriorRevision returns the revision with which CheckRevision should compare incoming, or refuses incoming because of
// HighestReplaced. For a new contract, present and the result are nil.
func (s *State) PriorRevision(present, incoming *Contract) (*Contract, *fsmpb.Refusal) {
	if present == nil {
		return nil, nil
	}
	if !s.HasRule(rules.RenewalsSurviveRevisions) {
		return present.lastRevision(), nil
	}
	// A revision that the cluster already has is compared with itself, so it can always be loaded again.
	for known := present; known != nil; known = known.Next {
		if signed.Payload(known.Document) == signed.Payload(incoming.Document) {
			return known, nil
		}
	}
	if refusal := s.checkAboveHighestReplaced(present, incoming); refusal != nil {
		return nil, refusal
	}
	return s.revisionToExceed(present), nil
}

// checkAboveHighestReplaced refuses a revision whose number doesn't exceed present.HighestReplaced, such as revision 3
// next year. A number that a revoked key has signed doesn't count, because a thief may have chosen it.
func (s *State) checkAboveHighestReplaced(present, incoming *Contract) *fsmpb.Refusal {
	revision := incoming.Doc.Revision
	highest := present.HighestReplaced
	if revision > highest.Number || s.VendorKeysOf(incoming.Vendor).Revoked(highest.signer) {
		return nil
	}
	reusesNumber := revision == highest.Number && highest.contentHash != incoming.contentHash()
	if reusesNumber {
		nextFree := s.HighestRevisionNumber(present) + 1
		return refusals.New(refusals.RevisionConflict,
			"contract", incoming.Key(), "revision", revision, "next", nextFree)
	}
	return s.staleRefusal(present, incoming)
}

// CheckRevision checks that incoming may follow prior, which is nil for a new contract (rule C3). With
// replacesRevoked, any revision may replace one whose key was revoked: a thief could have signed the
// highest possible revision. It also checks the binding, which is the signed document that ties a contract to a
// cluster.
func (s *State) CheckRevision(prior, incoming *Contract, replacesRevoked bool) *fsmpb.Refusal {
	startsAfresh := prior == nil || (replacesRevoked && s.SignerRevoked(prior))
	if startsAfresh {
		return s.checkBinding(prior, incoming)
	}
	id := incoming.Key()
	revision := incoming.Doc.Revision
	priorNumber := prior.Doc.Revision
	switch {
	case revision < priorNumber:
		return refusals.New(refusals.RevisionStale, "contract", id, "revision", revision, "current", priorNumber)
	case revision == priorNumber && signed.Payload(incoming.Document) != signed.Payload(prior.Document):
		return refusals.New(refusals.RevisionConflict, "contract", id, "revision", revision, "next", revision+1)
	case s.RepeatsRevision(prior, incoming):
		return nil
	}
	return s.checkBinding(prior, incoming)
}

// RepeatsRevision reports whether importing incoming would change nothing. The same revision is still a change if it
// brings a new binding or replaces a revoked signature.
func (s *State) RepeatsRevision(prior, incoming *Contract) bool {
	if incoming.Doc.Revision != prior.Doc.Revision || s.SignerRevoked(prior) {
		return false
	}
	return incoming.Binding == "" || incoming.Binding == prior.Binding
}

// lastRevision returns the revision that starts last, which may still be pending. It returns nil for a nil contract.
func (c *Contract) lastRevision() *Contract {
	for c != nil && c.Next != nil {
		c = c.Next
	}
	return c
}

// revisionToExceed returns the present or pending revision with the highest number (3, this year), or nil for a nil
// contract. It skips those with a revoked key, except the one that starts last. So there is a result even if all keys
// are revoked, and CheckRevision decides whether it counts.
func (t *Tables) revisionToExceed(c *Contract) *Contract {
	toExceed := c.lastRevision()
	if !t.HasRule(rules.RenewalsSurviveRevisions) {
		return toExceed
	}
	for revision := c; revision != nil; revision = revision.Next {
		if revision.Doc.Revision > toExceed.Doc.Revision && !t.SignerRevoked(revision) {
			toExceed = revision
		}
	}
	return toExceed
}

// HighestRevisionNumber returns the highest revision number of a contract, whether in effect, pending or replaced.
func (t *Tables) HighestRevisionNumber(c *Contract) uint64 {
	return max(t.revisionToExceed(c).Doc.Revision, c.HighestReplaced.Number)
}

// signedRevision is a revision's number and the id of the key that signed it.
type signedRevision struct {
	Number uint64
	signer string
	// contentHash tells this revision from a different document with the same number. Before
	// rules.RevisionsMayArriveLate it stays 0, so every document with that number counts as different.
	contentHash uint64
}

func (c *Contract) contentHash() uint64 { return store.Hash64(signed.Payload(c.Document)) }

// RememberHighestRevision sets incoming.HighestReplaced if incoming replaces a higher number, as when 2 replaces 3 next
// year. That number is present's own, or the one that present remembers.
func (s *State) RememberHighestRevision(present, incoming *Contract) {
	if !s.HasRule(rules.RenewalsSurviveRevisions) {
		return
	}
	replaced := signedRevision{Number: present.Doc.Revision, signer: present.Signer}
	if s.HasRule(rules.RevisionsMayArriveLate) {
		replaced.contentHash = present.contentHash()
	}
	for _, candidate := range []signedRevision{present.HighestReplaced, replaced} {
		if candidate.Number > s.HighestRevisionNumber(incoming) &&
			!s.VendorKeysOf(incoming.Vendor).Revoked(candidate.signer) {
			incoming.HighestReplaced = candidate
		}
	}
}
