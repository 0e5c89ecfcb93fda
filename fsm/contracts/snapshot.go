package contracts

import (
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// Message returns the record that stands for the contract in a snapshot. It implements store.Row. Two fields have
// other names in the record: DateChanges is stored as Terms, and ExtrasAppliedMs as LinesMs.
func (c *Contract) Message(*store.Encoder) (store.RecordKind, store.Message) {
	r := &fsmpb.ContractRecord{
		Document:     c.Document,
		Terms:        c.DateChanges,
		Ended:        c.Ended,
		Binding:      c.Binding,
		TrialMs:      c.TrialStartMs,
		LinesMs:      c.ExtrasAppliedMs,
		Former:       c.Former,
		Backlog:      c.Backlog,
		Own:          c.SharedResources,
		Customer:     c.customerID,
		Pooled:       c.UsedByPool,
		Order:        c.Order,
		ReducedAfter: c.ReducedAfterLease.Proto(),
		Joined:       c.ChosenGroup,
		UserGrant:    c.UserGrant,
	}
	r.Highest = c.HighestReplaced.Number
	r.HighestSigner = c.HighestReplaced.signer
	r.HighestContent = c.HighestReplaced.contentHash
	c.savePending(r)
	return store.KindContract, r
}

// savePending writes the revisions that wait for their start date into a contract's record. The first goes into
// NextDocument and NextBinding, and the others go into Later.
func (c *Contract) savePending(r *fsmpb.ContractRecord) {
	if c.Next == nil {
		return
	}
	r.NextDocument = c.Next.Document
	r.NextBinding = c.Next.Binding
	for _, w := range c.Next.PendingRevisions() {
		r.Later = append(r.Later, &fsmpb.ContractRecord{Document: w.Document, Binding: w.Binding})
	}
}

// LoadContract reads a contract from a snapshot, and passes it to put, which stores it in the right table: either
// with the ordinary contracts, or with the "shelved" ones, whose vendors have been removed.
func (s *State) LoadContract(r *fsmpb.ContractRecord, put func(*Contract)) error {
	c, err := s.ContractFromRecord(r)
	if err != nil {
		return store.Damaged(err)
	}
	if _, ok := s.ContractOrShelved(c.Key()); ok {
		return store.Damaged(fmt.Errorf("contract %s appears twice", c.Key()))
	}
	put(c)
	return nil
}

// ContractFromRecord rebuilds a contract with its pending revisions, and verifies their documents again.
func (s *State) ContractFromRecord(r *fsmpb.ContractRecord) (*Contract, error) {
	if r.Own != nil {
		return NewResourceContract(r.Own), nil // the company's shared resources have no signed document
	}
	c, err := s.VerifyContract(r.Document, r.Binding)
	if err != nil {
		return nil, err
	}
	c.ChosenGroup = r.Joined
	c.UserGrant = r.UserGrant
	c.DateChanges = r.Terms
	c.Ended = r.Ended
	c.Former = r.Former
	c.Backlog = r.Backlog
	c.ReducedAfterLease = base.QuantitiesFromProto(r.ReducedAfter)
	c.customerID = r.Customer
	c.UsedByPool = r.Pooled
	c.Order = r.Order
	c.ApplyExtraSeats(r.LinesMs)
	if r.TrialMs != 0 {
		c.BeginTrial(r.TrialMs)
	}
	c.HighestReplaced = signedRevision{Number: r.Highest, signer: r.HighestSigner, contentHash: r.HighestContent}
	if err := s.loadPending(c, r); err != nil {
		return nil, err
	}
	return c, nil
}

// loadPending reads what savePending wrote.
func (t *Tables) loadPending(c *Contract, r *fsmpb.ContractRecord) error {
	if r.NextDocument == "" {
		return nil
	}
	first := &fsmpb.ContractRecord{Document: r.NextDocument, Binding: r.NextBinding}
	last := c // the revisions form a linked list
	for _, pending := range append([]*fsmpb.ContractRecord{first}, r.Later...) {
		next, err := t.VerifyContract(pending.GetDocument(), pending.GetBinding())
		if err != nil {
			return err
		}
		last.Next = next
		last = next
	}
	return nil
}
