package fsm

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// MaxWaiting is the most revisions of one contract that can wait for their start (rule C3).
const MaxWaiting = 8

// signedRevision is a revision's number and the id of the key that signed it.
type signedRevision struct {
	number uint64
	signer string
}

// waiting lists the revisions that wait behind c, by their start.
func (c *Contract) waiting() (list []*Contract) {
	for w := c.Next; w != nil; w = w.Next {
		list = append(list, w)
	}
	return list
}

// linked returns copies of the revisions, each with the following one as its Next.
func linked(revisions []*Contract) (first *Contract) {
	for _, w := range slices.Backward(revisions) {
		w = edit(w)
		w.Next, first = first, w
	}
	return first
}

// latest returns the revision that a new one must exceed, or nil for a nil contract. That is the
// highest one that a key in force signed.
func (t *tables) latest(c *Contract) *Contract {
	last := c.last()
	if !t.follows(renewalsSurviveRevisions) {
		return last
	}
	for x := c; x != nil; x = x.Next {
		if x.Doc.Revision > last.Doc.Revision && !t.signerRevoked(x) {
			last = x
		}
	}
	return last
}

// topRevision returns the highest revision that a contract has had.
func (t *tables) topRevision(c *Contract) uint64 {
	return max(t.latest(c).Doc.Revision, c.highest.number)
}

// priorRevision returns the revision against which next is checked, or nil for a new contract. A
// revision that the cluster has is checked against itself, so it can always be loaded or bound again.
func (s *State) priorRevision(present, next *Contract) (*Contract, *fsmpb.Refusal) {
	if present == nil || !s.follows(renewalsSurviveRevisions) {
		return present.last(), nil
	}
	for x := present; x != nil; x = x.Next {
		if signed.Payload(x.Document) == signed.Payload(next.Document) {
			return x, nil
		}
	}
	switch id, revision, h := next.Key(), next.Doc.Revision, present.highest; {
	case revision > h.number || s.keysOf(next.Vendor).revoked(h.signer):
		return s.latest(present), nil
	case revision == h.number:
		return nil, refuse(RevisionConflict, "contract", id, "revision", revision, "next", s.topRevision(present)+1)
	default:
		return nil, refuse(RevisionStale, "contract", id, "revision", revision, "current", s.topRevision(present))
	}
}

// keepHighest remembers old's number if a renewal with a lower one takes over. Otherwise old could
// be loaded again, and end the renewal.
func (s *State) keepHighest(old, next *Contract) {
	if !s.follows(renewalsSurviveRevisions) {
		return
	}
	for _, h := range []signedRevision{old.highest, {old.Doc.Revision, old.Signer}} {
		if h.number > s.topRevision(next) && !s.keysOf(next.Vendor).revoked(h.signer) {
			next.highest = h
		}
	}
}

// placeRevision puts next into force, or among the waiting revisions (rule C3). It returns the
// numbers of those that it replaces.
func (s *State) placeRevision(present, next *Contract) (dropped []uint64, refusal *fsmpb.Refusal) {
	waits := !present.ended(s.clock) && s.clock.WallMs < next.startMs()
	var earlier, later []*Contract
	// before is the revision that next takes over from, or whose place it takes.
	before := present
	for _, w := range present.waiting() {
		switch {
		case w.Doc.Revision == next.Doc.Revision:
			before = w
		case w.startMs() > next.startMs() && survives(w, before, next):
			later = append(later, w)
		case w.startMs() < next.startMs() && waits:
			earlier, before = append(earlier, w), w
		default:
			dropped = append(dropped, w.Doc.Revision)
			if w.startMs() == next.startMs() {
				before = w
			}
		}
	}
	if !waits {
		next.Next = linked(later)
		s.replaceContract(present, next)
		return dropped, nil
	}
	if len(earlier)+len(later) >= MaxWaiting {
		return nil, invalid(fmt.Errorf("contract %s has reached its limit of %d pending revisions; "+
			"apply this one after the first of them has started", next.Key(), MaxWaiting))
	}
	s.setNext(present, linked(slices.Concat(earlier, []*Contract{next}, later)))
	return dropped, nil
}

// survives reports whether a renewal goes on waiting when next replaces before. It does unless the
// vendor has shortened the contract, or has prolonged it to the renewal's expiry.
func survives(renewal, before, next *Contract) bool {
	expiry := next.Doc.Expiry
	return expiry.Equal(before.Doc.Expiry) || before.Doc.Expiry.Before(expiry) && expiry.Before(renewal.Doc.Expiry)
}

// keepWaiting drops the waiting revisions of c that are not good. It returns the stored contract.
func (s *State) keepWaiting(c *Contract, good func(*Contract) bool) *Contract {
	all := c.waiting()
	n := len(all)
	if all = slices.DeleteFunc(all, func(w *Contract) bool { return !good(w) }); len(all) < n {
		s.setNext(c, linked(all))
		c, _ = s.contracts.get(c.Key())
	}
	return c
}

// describeWaiting writes the waiting revisions and the highest one into a contract's record.
func (c *Contract) describeWaiting(r *fsmpb.ContractRecord) {
	r.Highest, r.HighestSigner = c.highest.number, c.highest.signer
	if c.Next == nil {
		return
	}
	r.NextDocument, r.NextBinding = c.Next.Document, c.Next.Binding
	for _, w := range c.Next.waiting() {
		r.Later = append(r.Later, &fsmpb.ContractRecord{Document: w.Document, Binding: w.Binding})
	}
}

// loadWaiting reads what describeWaiting wrote.
func (t *tables) loadWaiting(c *Contract, r *fsmpb.ContractRecord) (err error) {
	c.highest = signedRevision{r.Highest, r.HighestSigner}
	if r.NextDocument == "" {
		return nil
	}
	for _, w := range append([]*fsmpb.ContractRecord{{Document: r.NextDocument, Binding: r.NextBinding}}, r.Later...) {
		if c.Next, err = t.newContract(w.GetDocument(), w.GetBinding()); err != nil {
			return err
		}
		c = c.Next
	}
	return nil
}
