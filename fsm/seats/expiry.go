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
// was not renewed (rule K2), passes an unclaimed offer on (rule Q2), or drops an abandoned ticket (rule Q3).
func (s *State) ExpireLeaseOrTicket(deadline base.LeaseDeadline, done *fsmpb.Expired) {
	id := deadline.ID()
	if deadline.IsTicket() {
		ticket, _ := s.TicketTable.Get(id)
		s.DropTicket(s.PoolByID(ticket.PoolID), ticket, CauseRanOut)
		if ticket.Offered {
			done.Offers = append(done.Offers, id)
		} else {
			done.Tickets = append(done.Tickets, id)
		}
		return
	}
	l, _ := s.LeaseTable.Get(id)
	switch {
	case l.Withdrawn():
		s.endWithdrawn(l)
	case l.Lingering:
		s.EndAndWake(l, causeLingerEnded)
	case l.Idleness().Warned:
		s.EndAndWake(l, causeIdle)
		s.rememberEnding(l, causeIdle, "")
	default:
		s.EndAndWake(l, CauseRanOut)
	}
	if l.Standby() == nil {
		done.Leases = append(done.Leases, id)
	}
}

// UpdateEndingPools keeps a pool in EndingPools while the Expire command has to delete it, or to end its leases and
// tickets (rules C5, P3). A pool that has only withdrawn leases must simply wait.
func (t *Tables) UpdateEndingPools(p *Pool) {
	ended := p.Ended || t.LastContract(p).Ended || p.Deleting
	needsExpire := ended && (p.Deleting && !t.hasLeases(p) || t.needsDraining(p))
	store.SetOrDelete(needsExpire, t.EndingPools, p.Name, struct{}{})
}

// recheckEndingPool updates EndingPools after a pool has lost a lease or ticket.
func (t *Tables) recheckEndingPool(p *Pool) {
	// Normally the pool can only leave the set, so an empty set needs no update. The exception is a pool that is being
	// deleted: it comes back into the set when its last withdrawn lease is gone.
	if t.EndingPools.Len() > 0 || p.Deleting && t.HasRule(rules.EndingFollowsWithdrawals) {
		t.UpdateEndingPools(p)
	}
}

// rememberEnding remembers for WhyEnded why a lease was taken from its holder. reason is an optional note for them.
func (s *State) rememberEnding(l *Lease, cause fsmpb.SeatCause, reason string) {
	if l.Lingering || !s.HasRule(rules.HoldersLearnWhy) {
		return // a lingering lease was already checked in, so nobody will ask
	}
	if l.Borrow && (cause == CausePoolEnded || !s.HasRule(rules.BorrowsSurviveRestores)) {
		return // a borrow stays stored after its pool has ended (rule K10)
	}
	r := &fsmpb.EndingRecord{
		Lease: l.ID, Holder: l.HandleHash[:], EndedMs: s.Now.LeaseMs(), Reason: reason,
		Customer: s.CallerQuotaCustomer(roles.Scope{Pools: []string{l.Pool}}), LicenseEnded: cause == CausePoolEnded,
	}
	if cause == causeIdle {
		r.Idle = l.Idleness().seconds
	}
	if l.Borrow { // a borrower asks with the borrow token, and not with the handle (rule K15)
		r.Holder = make([]byte, HandleHashSize)
		r.Reason = ""
		r.Borrower = l.borrowerHash()
	}
	s.addEnding(r)
}

// WhyEnded returns the refusal for a request about a lease that has ended. Only the lease's holder learns the reason.
func (t *Tables) WhyEnded(id uint64, holder []byte) *fsmpb.Refusal {
	var why *fsmpb.EndingRecord
	l, stored := t.LeaseTable.Get(id) // until a command removes the lease, it shows the reason itself
	switch x, recorded := t.EndingTable.Get(id); {
	case recorded:
		why = x.EndingRecord
	case stored && t.licenseEnded(l):
		why = &fsmpb.EndingRecord{Holder: l.HandleHash[:], LicenseEnded: true}
	case stored && l.Idleness().Warned:
		why = &fsmpb.EndingRecord{Holder: l.HandleHash[:], Idle: l.Idleness().seconds}
	}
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

// licenseEnded reports whether a lease is in a pool that has reached its end, or that of its last contract.
func (t *Tables) licenseEnded(l *Lease) bool {
	p := t.PoolByID(l.PoolID)
	return t.HasRule(rules.HoldersLearnOfTheEnd) && !p.Deleting && t.PoolHasEnded(p)
}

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

// ageKey orders endings by time. It uses LeaseDeadline only as a pair, so TaggedID is the plain lease id.
func (x *ending) ageKey() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: x.EndedMs, TaggedID: x.Lease}
}

// borrowerKey groups the endings of borrows by their Borrower. That hash covers the pool, so the key needs no pool id.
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
		return // a withdrawn lease can be revoked a second time
	}
	from := customerEnding{customer: r.Customer}
	to := customerEnding{customer: r.Customer + "\x00"} // sorts directly after all of the customer's keys
	if own, full := contracts.OldestBetween(s.endingsOf, from, to, contracts.MaxCustomerEndings); full {
		s.dropEnding(own.age.TaggedID)
	} else if s.EndingTable.Len() >= MaxEndings {
		oldest, _ := s.endingAge.Keys.Min()
		s.dropEnding(oldest.TaggedID)
	}
	s.SetEnding(r)
}
