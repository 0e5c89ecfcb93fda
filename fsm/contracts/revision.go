package contracts

import (
	"slices"

	"github.com/licet/licet/fsm/base"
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

// PriorRevision returns the revision with which CheckRevision should compare incoming, or refuses incoming because of
// HighestReplaced. For a new contract, present and the result are nil.
func (t *Tables) PriorRevision(present, incoming *Contract) (*Contract, *fsmpb.Refusal) {
	if present == nil {
		return nil, nil
	}
	if !t.HasRule(rules.RenewalsSurviveRevisions) {
		return present.lastRevision(), nil
	}
	// A revision that the cluster already has is compared with itself, so it can always be loaded again.
	for known := present; known != nil; known = known.Next {
		if signed.Payload(known.Document) == signed.Payload(incoming.Document) {
			return known, nil
		}
	}
	revision := incoming.Doc.Revision
	switch highest := present.HighestReplaced; {
	case revision > highest.Number || t.VendorKeysOf(incoming.Vendor).Revoked(highest.signer):
		return t.revisionToExceed(present), nil
	case revision == highest.Number && highest.contentHash != incoming.contentHash():
		return nil, refusals.New(refusals.RevisionConflict,
			"contract", incoming.Key(), "revision", revision, "next", t.HighestRevisionNumber(present)+1)
	}
	return nil, t.staleRefusal(present, incoming)
}

// CheckRevision checks that incoming may follow prior, which is nil for a new contract (rule C3), and checks its
// binding. With replacesRevoked, any revision may replace one whose key was revoked.
func (t *Tables) CheckRevision(prior, incoming *Contract, replacesRevoked bool) *fsmpb.Refusal {
	if prior == nil || replacesRevoked && t.SignerRevoked(prior) {
		return t.checkBinding(prior, incoming)
	}
	id := incoming.Key()
	revision := incoming.Doc.Revision
	switch {
	case revision < prior.Doc.Revision:
		return refusals.New(refusals.RevisionStale, "contract", id, "revision", revision, "current", prior.Doc.Revision)
	case revision == prior.Doc.Revision && signed.Payload(incoming.Document) != signed.Payload(prior.Document):
		return refusals.New(refusals.RevisionConflict, "contract", id, "revision", revision, "next", revision+1)
	case t.RepeatsRevision(prior, incoming):
		return nil
	}
	return t.checkBinding(prior, incoming)
}

// RepeatsRevision reports whether importing incoming would change nothing. The same revision is still a change if it
// brings a new binding or replaces a revoked signature.
func (t *Tables) RepeatsRevision(prior, incoming *Contract) bool {
	sameBinding := incoming.Binding == "" || incoming.Binding == prior.Binding
	return incoming.Doc.Revision == prior.Doc.Revision && sameBinding && !t.SignerRevoked(prior)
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

// MaxWaiting is the maximum number of revisions of one contract that can wait for their start (rule C3).
const MaxWaiting = 8

// PendingRevisions lists the revisions that wait behind c, by their start.
func (c *Contract) PendingRevisions() (list []*Contract) {
	for w := c.Next; w != nil; w = w.Next {
		list = append(list, w)
	}
	return list
}

// RevisionAt returns the last revision that has started by a wall time, or c if no pending one has.
func (c *Contract) RevisionAt(ms int64) *Contract {
	for c.Next != nil && c.Next.StartMs() <= ms {
		c = c.Next
	}
	return c
}

// CanWaitForStart reports whether next starts in the future, and present or a pending revision applies before then.
func (t *Tables) CanWaitForStart(present, next *Contract, now base.Clock) bool {
	if next.StartMs() < present.AtStart().StartMs() && t.HasRule(rules.RenewalsOutlastDisorder) {
		return false
	}
	followsRenewal := present.Next != nil && present.Next.StartMs() < next.StartMs()
	return now.WallMs < next.StartMs() &&
		(!present.HasEnded(now) || followsRenewal && t.HasRule(rules.RenewalsKeepTheirPlace))
}

// RevisionWithDocument returns the last revision with the given signed document, among c and those that wait behind it,
// or nil.
func (c *Contract) RevisionWithDocument(document string) (found *Contract) {
	for ; c != nil; c = c.Next {
		if c.Document == document {
			found = c
		}
	}
	return found
}

// ExpiresBeforeRenewal reports whether c expires no later than renewal starts, and renewal has not expired yet.
func (c *Contract) ExpiresBeforeRenewal(renewal *Contract, now base.Clock) bool {
	return c.Doc.Expiry.UnixMilli() <= renewal.StartMs() && now.Wall().Before(renewal.Doc.Expiry)
}

// Schedule adds the revision next to present, which is nil for a new contract (rule C3). inForce is a copy of the
// revision that is then in force, with the pending ones linked to it.
func (t *Tables) Schedule(present, next *Contract, now base.Clock) (inForce *Contract, nextWaits bool) {
	if present == nil {
		return store.Edit(next), false
	}
	if next.Doc.Sale != nil {
		return scheduleSale(present, next, now.WallMs)
	}
	if renewal := present.AtStart(); t.precedesRenewal(present, next, now) {
		renewals := append([]*Contract{next, renewal.AsSigned()}, renewal.PendingRevisions()...)
		return linkRevisions(renewals), false
	}

	nextWaits = t.CanWaitForStart(present, next, now)
	var earlier, later []*Contract // the revisions that stay before and after next; all others are dropped
	if nextWaits {
		earlier = append(earlier, present)
	}
	predecessor := present // the revision that next follows or replaces
	for _, pending := range present.PendingRevisions() {
		switch {
		case pending.Doc.Revision == next.Doc.Revision, pending.StartMs() == next.StartMs():
			predecessor = pending
		case pending.StartMs() < next.StartMs() && nextWaits:
			earlier = append(earlier, pending)
			predecessor = pending
		case pending.StartMs() > next.StartMs() && renewalSurvives(pending, predecessor, next):
			later = append(later, pending)
		}
	}
	return linkRevisions(slices.Concat(earlier, []*Contract{next}, later)), nextWaits
}

// precedesRenewal reports whether next is for the period before present, a renewal that has yet to start. The revision
// that next amends is missing or has ended, so only a next that has itself ended counts as a refund. A first revision
// renews nothing, so next corrects its dates.
func (t *Tables) precedesRenewal(present, next *Contract, now base.Clock) bool {
	renewal := present.AtStart()
	isRenewal := present.Doc.Revision > 1 && renewal.isPurchased() && !t.SignerRevoked(renewal)
	return t.HasRule(rules.RenewalsOutlastDisorder) && isRenewal && !next.HasEnded(now) &&
		max(now.WallMs, next.StartMs()) < renewal.StartMs() && next.Doc.Expiry.Before(renewal.Doc.Expiry)
}

// renewalSurvives reports whether a renewal goes on waiting when next takes over from predecessor. For example, next
// year's renewal survives if the vendor adds seats for this year. It is dropped if the vendor shortens the contract, or
// extends it to the renewal's expiry or beyond.
func renewalSurvives(renewal, predecessor, next *Contract) bool {
	expiry := next.Doc.Expiry
	return expiry.Equal(predecessor.Doc.Expiry) ||
		predecessor.Doc.Expiry.Before(expiry) && expiry.Before(renewal.Doc.Expiry)
}

// linkRevisions copies the revisions, makes each copy the Next of the one before it, and returns the first.
func linkRevisions(revisions []*Contract) (first *Contract) {
	for _, revision := range slices.Backward(revisions) {
		linked := store.Edit(revision)
		linked.Next = first
		first = linked
	}
	return first
}

// SetNextRevision stores a copy of old with next as its pending revision. A nil next removes all that wait.
func (s *State) SetNextRevision(old, next *Contract) {
	c := store.Edit(old)
	c.Next = next
	s.SetContract(c)
}

// FilterPending drops the pending revisions of c for which keep returns false, but not the later periods of c itself.
// It returns the stored contract.
func (s *State) FilterPending(c *Contract, keep func(*Contract) bool) *Contract {
	isDropped := func(w *Contract) bool { return (w.Period == 0 || w.Document != c.Document) && !keep(w) }
	kept := slices.DeleteFunc(c.PendingRevisions(), isDropped)
	if len(kept) == len(c.PendingRevisions()) {
		return c
	}
	s.SetNextRevision(c, linkRevisions(kept))
	return s.ContractNamed(c.Key())
}
