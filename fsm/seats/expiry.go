package seats

import (
	"bytes"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// PoolDeadline returns the entry of Deadlines for a pool's valid_until.
func PoolDeadline(p *Pool) base.Deadline {
	return base.Deadline{Ms: p.ValidUntilMs, Kind: base.PoolEnds, Name: p.Name}
}

func borrowDeadline(l *Lease) base.Deadline {
	return base.Deadline{Ms: l.EndsMs, Kind: base.BorrowEnds, ID: l.ID}
}

// ExpireLeaseOrTicket handles a deadline that has passed, and lists what has expired in done. It reclaims a lease that
// was not renewed (rule K2), passes an unclaimed offer on to the next ticket (rule Q2), or drops an abandoned ticket
// (rule Q3).
func (s *State) ExpireLeaseOrTicket(deadline base.LeaseDeadline, done *fsmpb.Expired) {
	if deadline.IsTicket() {
		s.expireDueTicket(deadline.ID(), done)
	} else {
		s.expireDueLease(deadline.ID(), done)
	}
}

// expireDueLease ends a lease whose time is up, and lists it in done. It doesn't list a standby lease, which has no
// user and only sets a seat aside for a network partition.
func (s *State) expireDueLease(id uint64, done *fsmpb.Expired) {
	l, _ := s.LeaseTable.Get(id)
	switch {
	case l.Withdrawn():
		s.endWithdrawn(l)
	case l.Lingering:
		s.EndAndWake(l, causeLingerEnded)
	case l.Idleness().Warned: // no longer extended, because the program is idle
		s.EndAndWake(l, causeIdle)
		s.rememberEnding(l, causeIdle, "")
	default:
		s.EndAndWake(l, CauseRanOut)
	}
	if l.Standby() == nil {
		done.Leases = append(done.Leases, id)
	}
}

// expireDueTicket drops a ticket whose time is up, and lists it in done.
func (s *State) expireDueTicket(id uint64, done *fsmpb.Expired) {
	ticket, _ := s.TicketTable.Get(id)
	p := s.PoolByID(ticket.PoolID)
	s.DropTicket(p, ticket, CauseRanOut)
	if ticket.Offered {
		done.Offers = append(done.Offers, id)
	} else {
		done.Tickets = append(done.Tickets, id)
	}
}

// UpdateEndingPools adds a pool to the set EndingPools if the Expire command has to clean it up, and otherwise removes
// it from the set (rules C5, P3).
func (t *Tables) UpdateEndingPools(p *Pool) {
	store.SetOrDelete(t.poolNeedsCleanup(p), t.EndingPools, p.Name, struct{}{})
}

// poolNeedsCleanup reports whether the Expire command has to delete a pool, or to end its leases and tickets.
func (t *Tables) poolNeedsCleanup(p *Pool) bool {
	ended := p.Ended || t.LastContract(p).Ended
	if !ended && !p.Deleting {
		return false
	}
	readyToDelete := p.Deleting && !t.hasLeases(p)
	// needsDraining ignores withdrawn leases, which have ended already. A pool that has only those must simply wait.
	return readyToDelete || t.needsDraining(p)
}

// recheckEndingPool updates EndingPools after a pool has lost a lease or ticket.
func (t *Tables) recheckEndingPool(p *Pool) {
	// Normally the pool can only leave the set, so an empty set needs no update. The exception is a pool that is being
	// deleted: it comes back into the set when its last withdrawn lease is gone.
	mayReturnToSet := p.Deleting && t.HasRule(rules.EndingFollowsWithdrawals)
	if t.EndingPools.Len() > 0 || mayReturnToSet {
		t.UpdateEndingPools(p)
	}
}

// A program may lose its lease because the lease was revoked or idle, or because the license has ended. rememberEnding
// stores the reason, and WhyEnded reports it when the program next asks about the lease. A borrow is a lease for
// offline use.

// rememberEnding remembers why a lease was taken from its holder. reason is an optional note for the holder.
func (s *State) rememberEnding(l *Lease, cause fsmpb.SeatCause, reason string) {
	if !s.needsEndingRecord(l, cause) {
		return
	}
	customer := s.CallerQuotaCustomer(roles.Scope{Pools: []string{l.Pool}})
	r := &fsmpb.EndingRecord{
		Lease: l.ID, Holder: l.HandleHash[:], EndedMs: s.Now.LeaseMs(), Reason: reason, Customer: customer,
	}
	if cause == causeIdle {
		r.Idle = l.Idleness().seconds
	}
	if l.Borrow {
		// A borrower asks with the borrow token, and not with the lease's secret handle (rule K15). So the record is
		// found by Borrower, and Holder, which is for checking the handle, is blanked.
		r.Holder = make([]byte, HandleHashSize)
		r.Reason = ""
		r.Borrower = l.borrowerHash()
	}
	r.LicenseEnded = cause == CausePoolEnded
	s.addEnding(r)
}

// needsEndingRecord reports whether the state should remember why a lease has ended.
func (s *State) needsEndingRecord(l *Lease, cause fsmpb.SeatCause) bool {
	switch {
	case !s.HasRule(rules.HoldersLearnWhy):
		return false // earlier rules record no endings
	case l.Lingering:
		return false // the lease was already checked in, so nobody will ask
	case l.Borrow && cause == CausePoolEnded:
		return false // the borrow itself stays stored (rule K10)
	case l.Borrow:
		return s.HasRule(rules.BorrowsSurviveRestores)
	}
	return true
}

// WhyEnded returns the refusal for a request about a lease that has ended. The refusal includes the reason only if
// holder shows that the caller has the lease's handle.
func (t *Tables) WhyEnded(id uint64, holder []byte) *fsmpb.Refusal {
	why := t.findEndingRecord(id)
	switch {
	case why == nil || !bytes.Equal(why.Holder, holder):
		return refusals.New(refusals.LeaseEnded, "lease", id)
	case why.LicenseEnded:
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "license_ended")
	case why.Idle != 0:
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "idle", "idle", uint64(why.Idle))
	case why.Blocked:
		return BlockedLeaseRefusal(id)
	case why.Reason != "":
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked", "note", why.Reason)
	}
	return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked")
}

// findEndingRecord returns why a lease has ended, or nil if the reason is unknown.
func (t *Tables) findEndingRecord(id uint64) *fsmpb.EndingRecord {
	if x, recorded := t.EndingTable.Get(id); recorded {
		return x.EndingRecord
	}
	l, stored := t.LeaseTable.Get(id)
	if !stored {
		return nil
	}
	// No command has removed the lease yet, so derive the reason from the lease itself.
	switch {
	case t.licenseEnded(l):
		return &fsmpb.EndingRecord{Holder: l.HandleHash[:], LicenseEnded: true}
	case l.Idleness().Warned: // its last renewal didn't extend it, because the program was idle
		return &fsmpb.EndingRecord{Holder: l.HandleHash[:], Idle: l.Idleness().seconds}
	}
	return nil
}

// licenseEnded reports whether a lease is in a pool that has reached its end, or that of its last contract.
func (t *Tables) licenseEnded(l *Lease) bool {
	p := t.PoolByID(l.PoolID)
	return t.HasRule(rules.HoldersLearnOfTheEnd) && !p.Deleting && t.PoolHasEnded(p)
}

// This part stores the reasons why leases have ended. Their number is limited for the cluster and for each customer, so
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
