package seats

import (
	"bytes"
	"cmp"
	"math"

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

// ExpireLeaseOrTicket handles a deadline that has passed, and lists what has expired in done (rules K2, Q2, Q3).
func (s *State) ExpireLeaseOrTicket(deadline base.LeaseDeadline, done *fsmpb.Expired) {
	id := deadline.ID()
	if deadline.IsTicket() {
		ticket, _ := s.TicketTable.Get(id)
		s.DropTicket(s.PoolByID(ticket.PoolID), ticket, CauseRanOut)
		listEndedTicket(done, ticket)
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

func listEndedTicket(done *fsmpb.Expired, ticket *Ticket) {
	if ticket.Offered {
		done.Offers = append(done.Offers, ticket.ID)
	} else {
		done.Tickets = append(done.Tickets, ticket.ID)
	}
}

// UpdateEndingPools keeps a pool in EndingPools while the Expire command has to delete it, or to end its leases and
// tickets (rules C5, P3). A pool that has only withdrawn leases must simply wait.
func (t *Tables) UpdateEndingPools(p *Pool) {
	ended := p.Ended || t.LastContract(p).Ended || p.Deleting
	needsExpire := ended && (p.Deleting && !t.hasLeases(p) || t.needsDraining(p))
	store.SetOrDelete(needsExpire, t.EndingPools, p.Name, struct{}{})
}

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

func (t *Tables) licenseEnded(l *Lease) bool {
	p := t.PoolByID(l.PoolID)
	return t.HasRule(rules.HoldersLearnOfTheEnd) && !p.Deleting && (t.PoolHasEnded(p) ||
		t.HasRule(rules.HoldersLearnOfEachEnd) && t.Now.WallMs >= t.heldUntilMs(p, t.chargeOf(p, l)))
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

// borrowerKey needs no pool id, because Borrower covers the pool.
func (x *ending) borrowerKey() PoolKey { return PoolKey{group: x.Borrower, ID: x.Lease} }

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

// addEnding stores a lease's first ending. At the customer's quota or the cluster's limit, it forgets their oldest.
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

// A pool that has ended or is being deleted is drained: its leases and tickets are ended. One command handles only a
// batch, and the leader sends Expire commands for the rest while the pool is in EndingPools.
//
// A deleted pool waits for its withdrawn leases outside EndingPools, and returns there once it is empty.

// endWithLicense ends a lease whose pool or contract has ended, and reports whether its seats are free at once.
func (s *State) endWithLicense(l *Lease, done *fsmpb.Expired) (freed bool) {
	if s.licenseEnded(l) {
		s.rememberEnding(l, CausePoolEnded, "")
	}
	freed = s.EndLease(l, CausePoolEnded, ByOthers)
	if freed {
		done.Leases = append(done.Leases, l.ID)
	}
	return freed
}

// isDrained reports whether draining has no more to do for a lease. Deleting a pool revokes even a withdrawn borrow.
func (l *Lease) isDrained(p *Pool) bool { return l.Withdrawn() && (!l.Borrow || !p.Deleting) }

// poolKey returns a lease's key in leasesByPool. The leases that still have to be drained sort first: the active
// leases, and then the withdrawn borrows, which end only if the pool is deleted.
func (l *Lease) poolKey() PoolKey {
	switch {
	case !l.Withdrawn():
		return PoolKey{Pool: l.PoolID, ID: l.ID}
	case l.Borrow:
		return PoolKey{Pool: l.PoolID, group: math.MaxUint64 - 1, ID: l.ID}
	}
	return PoolKey{Pool: l.PoolID, group: math.MaxUint64, ID: l.ID}
}

// PoolIsDeleting reports whether a pool was deleted but still has leases or tickets.
func (t *Tables) PoolIsDeleting(pool string) bool {
	p, ok := t.PoolTable.Get(pool)
	return ok && p.Deleting
}

// DeletePool removes a pool. It needs Force if the pool has leases or tickets, and then drains the first batch.
func (s *State) DeletePool(cmd *fsmpb.DeletePool) (fsmpb.Result, *fsmpb.Refusal) {
	p, refusal := s.FindPool(cmd.Pool)
	if refusal != nil {
		return nil, refusal
	}
	if p.GetFixed() && !s.contracts().SentByOperator() { // rule M5
		return nil, refusals.New(refusals.PoolFixed, "pool", p.Name)
	}
	if !cmd.Force && (s.hasLeases(p) || s.HasTickets(p)) {
		total := s.UseOf(p)
		used := cmp.Or(total.InUse(), total.Used) // the standby seats, if no program has a seat
		facts := []any{"pool", p.Name, "used", used, "offered", total.Offered, "waiting", total.Waiting}
		if p.Monitoring != nil {
			facts = append(facts, "server", p.Monitoring.Server)
		}
		return nil, refusals.New(refusals.PoolInUse, facts...)
	}
	// Even force can't end a borrow that may not be returned early. An end at the time 0 would cut every borrow short.
	if refusal := s.poolEndBorrowRefusal(p, 0); refusal != nil {
		return nil, refusal
	}
	next := store.Edit(p)
	next.Deleting = true
	s.ReplacePool(p, next)
	s.RecordRisks(s.PoolLeases(next, math.MaxInt), CausePoolEnded, ByOthers)
	done := new(fsmpb.Expired)
	withdrawn := s.DrainPool(next, done, base.NamedAtOnce)
	done.Leases = append(done.Leases, withdrawn...)
	return &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{
		Pool: p.Proto(), Deleted: true, Leases: done.Leases, Tickets: append(done.Offers, done.Tickets...),
		LeasesTotal: uint64(len(done.Leases)), TicketsTotal: uint64(len(done.Offers) + len(done.Tickets)),
	}}, nil
}

// DrainPool ends up to limit tickets and leases of an ended pool, and removes a Deleting pool once that is empty. It
// returns the ids of the leases that it could only withdraw (rules S4, V8).
func (s *State) DrainPool(p *Pool, done *fsmpb.Expired, limit int) (withdrawn []uint64) {
	tickets := s.PoolTickets(p, limit)
	for _, ticket := range tickets {
		if s.rejectTicket(p, ticket, CausePoolEnded) { // or else it keeps waiting in other pools
			listEndedTicket(done, ticket)
		}
	}
	for _, l := range s.leasesToDrain(p, limit-len(tickets)) {
		if l.isDrained(p) {
			continue
		}
		if freed := s.endWithLicense(l, done); !freed && l.Standby() == nil { // no program holds a standby seat
			withdrawn = append(withdrawn, l.ID)
		}
	}
	if !s.needsDraining(p) {
		s.EndingPools.Delete(p.Name)
		if p.Deleting && !s.hasLeases(p) {
			if !p.Shared || !s.countsSeats(p) { // a shared pool has no promise to give back
				s.MarkContractsChanged(p.Contracts()...)
			}
			s.indexPool(store.Remove, p)
			s.markPoolsForResize(p)
			s.retirePool(p)
			s.contracts().NoteFormerPool(p.Name, p.Contracts())
			s.PoolTable.Delete(&s.Checksum, p.Name)
			s.PoolUses.Delete(p.ID)
			s.PaceTable.Delete(&s.Checksum, p.ID)
			s.SetObservation(p, nil)
		}
	}
	s.WakeContracts(p.Contracts()...) // other pools may be waiting for the freed seats
	if s.PoolDefinition(p.Name) == nil && contracts.IsResourceContract(p.Contract) {
		// The built-in contract goes with its pool, and so do its meters, since no vendor bills for them.
		s.swapContract(s.ContractNamed(p.Contract), nil)
		store.DeleteWithPrefix(&s.Checksum, s.MeterTable, store.NameKey(p.Contract, ""))
	}
	return withdrawn
}

// DrainFully ends all remaining leases and tickets of an ended pool before the pool is extended, so that none of them
// becomes valid again (rule K2). It has no limit, but Expire has usually drained most of the pool already.
func (s *State) DrainFully(p *Pool, changed *fsmpb.PoolChanged) {
	done := new(fsmpb.Expired)
	withdrawn := s.DrainPool(p, done, math.MaxInt)
	for _, id := range append(done.Leases, withdrawn...) {
		countAndListID(&changed.Leases, &changed.LeasesTotal, id)
	}
	for _, id := range append(done.Offers, done.Tickets...) {
		countAndListID(&changed.Tickets, &changed.TicketsTotal, id)
	}
}
