package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file stores the reasons why leases have ended. Their number is limited for the cluster and for each customer, so
// indexes by age (endingAge and endingsOf) find the one to forget next.

// MaxEndings is how many leases the state remembers after it has ended them, to tell their holders why.
const MaxEndings = 10_000

// ending says why a lease was taken from its holder (rules C5, K6, L2). It is immutable.
type ending struct {
	*fsmpb.EndingRecord
	store.Hashed
}

func (x *ending) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindEnding, x.EndingRecord
}

// ageKey returns the ending's key in the index endingAge, which lists the oldest ending first. The key uses
// LeaseDeadline only as a pair of a time and an id, so TaggedID is the plain lease id.
func (x *ending) ageKey() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: x.EndedMs, TaggedID: x.Lease}
}

// borrowerKey returns the ending's key in the index endedBorrows, which groups the endings of borrows (leases for
// offline use) by their Borrower. That is a hash of the pool, product, user and machine, so the key needs no pool id.
func (x *ending) borrowerKey() PoolKey { return PoolKey{group: x.Borrower, ID: x.Lease} }

// customerEnding orders the endings of each customer by their time.
type customerEnding struct {
	customer string
	age      base.LeaseDeadline
}

func (a customerEnding) less(b customerEnding) bool {
	return a.customer < b.customer || a.customer == b.customer && a.age.Less(b.age)
}

// SetEnding stores and indexes the reason why a lease has ended.
func (s *State) SetEnding(r *fsmpb.EndingRecord) {
	x := &ending{EndingRecord: r}
	s.EndingTable.Set(&s.Checksum, r.Lease, x)
	s.endingAge.Keys.Set(x.ageKey())
	if r.Borrower != 0 {
		s.endedBorrows.Keys.Set(x.borrowerKey())
	}
	if r.Customer != "" {
		s.endingsOf.Keys.Set(customerEnding{r.Customer, x.ageKey()})
	}
}

func (s *State) dropEnding(lease uint64) {
	x, _ := s.EndingTable.Get(lease)
	s.EndingTable.Delete(&s.Checksum, lease)
	s.endingAge.Keys.Delete(x.ageKey())
	s.endedBorrows.Keys.Delete(x.borrowerKey())
	s.endingsOf.Keys.Delete(customerEnding{x.Customer, x.ageKey()})
}

// addEnding stores a lease's first ending. At a limit, it forgets the oldest ending: the customer's own if they have
// used up their quota, and otherwise the cluster's.
func (s *State) addEnding(r *fsmpb.EndingRecord) {
	if _, known := s.EndingTable.Get(r.Lease); known {
		// A revoked lease stays stored while its program may still be running, so it can be revoked a second time.
		return
	}
	from := customerEnding{customer: r.Customer}
	// Appending a zero byte gives the first key after all of this customer's keys.
	to := customerEnding{customer: r.Customer + "\x00"}
	oldestOfCustomer, quotaFull := contracts.OldestBetween(s.endingsOf, from, to, contracts.MaxCustomerEndings)
	switch {
	case quotaFull:
		s.dropEnding(oldestOfCustomer.age.TaggedID)
	case s.EndingTable.Len() >= MaxEndings:
		oldest, _ := s.endingAge.Keys.Min()
		s.dropEnding(oldest.TaggedID)
	}
	s.SetEnding(r)
}
