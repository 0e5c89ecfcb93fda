package contracts

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/store"
)

// MaxWaiting is the maximum number of revisions of one contract that can wait for their start (rule C3).
const MaxWaiting = 8

// Waiting lists the revisions that wait behind c, by their start.
func (c *Contract) Waiting() (list []*Contract) {
	for w := c.Next; w != nil; w = w.Next {
		list = append(list, w)
	}
	return list
}

// CanWaitForStart reports whether next starts in the future, and present has not ended.
func (s *State) CanWaitForStart(present, next *Contract) bool {
	return !present.HasEnded(s.Now) && s.Now.WallMs < next.StartMs()
}

// Find returns the last revision that has a document, among c and those behind it, or nil.
func (c *Contract) Find(document string) (found *Contract) {
	for ; c != nil; c = c.Next {
		if c.Document == document {
			found = c
		}
	}
	return found
}

// Precedes reports whether c expires before a renewal starts that has not yet expired itself.
func (c *Contract) Precedes(renewal *Contract, now base.Clock) bool {
	return c.Doc.Expiry.UnixMilli() <= renewal.StartMs() && now.Wall().Before(renewal.Doc.Expiry)
}

// Schedule adds next to present, which is nil for a new contract (rule C3). It returns a copy of the revision that
// is then in force, with the pending ones behind it, and whether next is among those.
func Schedule(present, next *Contract, now base.Clock) (first *Contract, pending bool) {
	if present == nil {
		return store.Edit(next), false
	}
	pending = !present.HasEnded(now) && now.WallMs < next.StartMs()
	var earlier, later []*Contract
	if pending {
		earlier = append(earlier, present)
	}
	// before is the revision that next takes over from, or whose place it takes.
	before := present
	for _, w := range present.Waiting() {
		switch {
		case w.Doc.Revision == next.Doc.Revision, w.StartMs() == next.StartMs():
			before = w
		case w.StartMs() > next.StartMs() && renewalSurvives(w, before, next):
			later = append(later, w)
		case w.StartMs() < next.StartMs() && pending:
			earlier = append(earlier, w)
			before = w
		}
	}
	return linkRevisions(slices.Concat(earlier, []*Contract{next}, later)), pending
}

// renewalSurvives reports whether a renewal goes on waiting when next replaces before. It does unless the vendor
// has shortened the contract, or has extended it to the renewal's expiry or beyond.
func renewalSurvives(renewal, before, next *Contract) bool {
	expiry := next.Doc.Expiry
	if expiry.Equal(before.Doc.Expiry) {
		return true
	}
	return before.Doc.Expiry.Before(expiry) && expiry.Before(renewal.Doc.Expiry)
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

// SetNextRevision stores a copy of old with next as its waiting revision. A nil next removes all that wait.
func (s *State) SetNextRevision(old, next *Contract) {
	c := store.Edit(old)
	c.Next = next
	s.SetContract(c)
}

// FilterWaiting drops the waiting revisions of c for which keep returns false. It returns the stored contract.
func (s *State) FilterWaiting(c *Contract, keep func(*Contract) bool) *Contract {
	waiting := c.Waiting()
	before := len(waiting)
	waiting = slices.DeleteFunc(waiting, func(w *Contract) bool { return !keep(w) })
	if len(waiting) < before {
		s.SetNextRevision(c, linkRevisions(waiting))
		c, _ = s.ContractTable.Get(c.Key())
	}
	return c
}

// dropRevokedRevisions drops the waiting revisions that a revoked key signed, so that they never come into
// force (rule C2).
func (s *State) dropRevokedRevisions() {
	for _, c := range slices.Clone(s.ContractTable.Rows.Values()) {
		s.FilterWaiting(c, func(w *Contract) bool { return !s.SignerRevoked(w) })
	}
}
