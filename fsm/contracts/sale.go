package contracts

import (
	"errors"
	"slices"

	"github.com/licet/licet/fsm/signed"
)

// One document with a sale has several periods, such as this month with two seats and the next with four (rule M14).
// Each is a Contract with the same Document and revision number, and the later ones wait like pending revisions.

// linkPeriods lets the later periods of a document that has just been verified wait behind the first.
func (c *Contract) linkPeriods() {
	last := c
	for _, doc := range c.Doc.LaterPeriods() {
		next := last.AsSigned()
		next.Doc = doc
		next.Period++
		last.Next, last = next, next
	}
}

// OnlyPeriod returns one period of a document that has just been verified, with nothing behind it.
func (c *Contract) OnlyPeriod(period uint32) (*Contract, error) {
	for ; c != nil; c = c.Next {
		if c.Period == period {
			return c.AsSigned(), nil
		}
	}
	return nil, errors.New("the contract's document lacks the stored period")
}

// scheduleSale is Schedule for a document with a sale. Its periods say all that the customer has bought, so they
// replace what is in force and what waits. A known document only brings a new signature or binding.
func scheduleSale(present, next *Contract, nowMs int64) (inForce *Contract, nextWaits bool) {
	revisions := append([]*Contract{present}, present.PendingRevisions()...)
	isSame := func(c *Contract) bool { return signed.Payload(c.Document) == signed.Payload(next.Document) }
	if !slices.ContainsFunc(revisions, isSame) {
		first := next.RevisionAt(nowMs)
		return linkRevisions(append([]*Contract{first}, first.PendingRevisions()...)), false
	}
	for i, known := range revisions {
		if isSame(known) {
			revisions[i], _ = next.OnlyPeriod(known.Period) // the same payload has the same periods
		}
	}
	return linkRevisions(revisions), !isSame(present)
}

// PendingDocuments is like PendingRevisions, but leaves out the later periods of sales.
func (c *Contract) PendingDocuments() []*Contract {
	return slices.DeleteFunc(c.PendingRevisions(), func(w *Contract) bool { return w.Period > 0 })
}
