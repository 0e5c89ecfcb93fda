package contracts

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/store"
)

// A revision of a contract that starts in the future, such as a renewal, is pending. The pending revisions form a list
// in the order of their starts, linked through Next from the one in force. Each *Contract is one revision. A parameter
// called present is the revision in force.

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

// CanWaitForStart reports whether next starts in the future, and present has not ended.
func (s *State) CanWaitForStart(present, next *Contract) bool {
	return !present.HasEnded(s.Now) && s.Now.WallMs < next.StartMs()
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
func Schedule(present, next *Contract, now base.Clock) (inForce *Contract, nextWaits bool) {
	if present == nil {
		return store.Edit(next), false
	}
	nextWaits = !present.HasEnded(now) && now.WallMs < next.StartMs()
	earlier, later := revisionsAround(present, next, nextWaits)
	return linkRevisions(slices.Concat(earlier, []*Contract{next}, later)), nextWaits
}

// revisionsAround returns the revisions that stay before and after the new revision next. All others are dropped. If
// next doesn't wait but comes into force at once, no revision stays before it.
func revisionsAround(present, next *Contract, nextWaits bool) (earlier, later []*Contract) {
	if nextWaits {
		earlier = append(earlier, present)
	}
	predecessor := present // the revision that next follows or replaces
	for _, pending := range present.PendingRevisions() {
		replacedByNext := pending.Doc.Revision == next.Doc.Revision || pending.StartMs() == next.StartMs()
		switch {
		case replacedByNext:
			predecessor = pending
		case pending.StartMs() < next.StartMs() && nextWaits:
			earlier = append(earlier, pending)
			predecessor = pending
		case pending.StartMs() > next.StartMs() && renewalSurvives(pending, predecessor, next):
			later = append(later, pending)
		}
	}
	return earlier, later
}

// renewalSurvives reports whether a renewal goes on waiting when next takes over from predecessor. For example, next
// year's renewal survives if the vendor adds seats for this year. It is dropped if the vendor shortens the contract, or
// extends it to the renewal's expiry or beyond.
func renewalSurvives(renewal, predecessor, next *Contract) bool {
	expiry := next.Doc.Expiry
	if expiry.Equal(predecessor.Doc.Expiry) {
		return true
	}
	shortened := expiry.Before(predecessor.Doc.Expiry)
	coversRenewal := !expiry.Before(renewal.Doc.Expiry)
	return !shortened && !coversRenewal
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

// FilterPending drops the pending revisions of c for which keep returns false. It returns the stored contract.
func (s *State) FilterPending(c *Contract, keep func(*Contract) bool) *Contract {
	pending := c.PendingRevisions()
	oldCount := len(pending)
	pending = slices.DeleteFunc(pending, func(w *Contract) bool { return !keep(w) })
	if len(pending) < oldCount {
		s.SetNextRevision(c, linkRevisions(pending))
		c, _ = s.ContractTable.Get(c.Key())
	}
	return c
}

// dropRevokedRevisions drops the pending revisions that a revoked key signed, so that they never come into
// force (rule C2).
func (s *State) dropRevokedRevisions() {
	for _, c := range slices.Clone(s.ContractTable.Rows.Values()) {
		s.FilterPending(c, func(w *Contract) bool { return !s.SignerRevoked(w) })
	}
}
