package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file grants, renews and ends leases. It uses these terms:
//
//   - The lease clock is the wall clock without the periods in which the cluster had no leader.
//   - A borrow is a lease for offline use. It has a fixed end, and is not renewed.
//   - A holding has the seats that several leases share, such as the sessions of one person.
//   - A lingering lease has been checked in, but keeps its seats for the pool's linger time.
//   - A home node (Anchor) may extend a lease during a network partition, for the pool's grace period (RideOut).
//   - A withdrawn lease has ended for its holder. Its seats stay taken until its home nodes or its job confirm the end.
//   - A forgotten lease was lost when the cluster was restored or recovered.
//   - A monitored pool mirrors another license server.

// addLease builds the lease for a request, stores it and records the grant.
func (s *State) addLease(r *Request, held SeatCount) *Lease {
	l := s.newLease(r, held)
	switch monitored := r.pool.Monitoring != nil; {
	case monitored && r.replacedLeases != nil:
		// The new lease takes over the lines of the lease that it replaces.
		l.SetStatusLines(r.replacedLeases[0].StatusLines())
	case !monitored && r.contract.SharedResources != nil:
		// The seats are shared resources, such as test rigs, so choose which ones the lease gets.
		s.assignResources(r, l)
	}
	s.storeLease(r.pool, l)
	s.recordGrant(r, l)
	return l
}

// newLease builds the lease for a request without storing it.
func (s *State) newLease(r *Request, held SeatCount) *Lease {
	// A forgotten borrow that is counted again keeps its old id (rule K15).
	if r.forgottenBorrowID == 0 {
		s.Counters.LastLease++
	}
	l := &Lease{
		ID:       cmp.Or(r.forgottenBorrowID, s.Counters.LastLease),
		Pool:     r.pool.Name,
		PoolID:   r.pool.ID,
		Product:  r.product.Name,
		User:     r.Ask.User,
		Client:   r.Ask.Client,
		Project:  r.Ask.Project,
		Held:     held,
		SinceMs:  s.Now.WallMs,
		TTL:      r.Ask.Ttl,
		apiToken: r.apiToken.IDOrZero(),
	}
	copy(l.HandleHash[:], r.Ask.Holder)
	if s.Follows(rules.LeasesKeepTheirOrigin) {
		l.Details = leaseDetailsOf(r)
	}
	if sharesSeat := r.holdingRef.kind != signed.SeatSession; sharesSeat {
		l.session = r.newSharingSession()
	}
	if r.Ask.BorrowDays > 0 {
		l.Borrow = true
		l.TTL = 0
		l.EndsMs = r.endsMs
		return l
	}
	if l.TTL == 0 {
		l.TTL = r.pool.TtlDefault
	}
	l.EndsMs = s.Now.LeaseMs() + int64(l.TTL)*1000
	if r.pool.RideOut != 0 {
		s.addHomeNode(r.pool, l)
	}
	return l
}

// storeLease adds a new lease to the table, the indexes and the seat counts.
func (s *State) storeLease(p *Pool, l *Lease) {
	s.markDenialsServed(p, l.Product, l.User, l.SinceMs)
	s.LeaseTable.Set(&s.Checksum, l.ID, l)
	s.indexLease(store.Add, l)
	s.MarkPoolChanged(p)
	if l.Held.Count > 0 {
		s.changeUse(p, l.Product, l.useDelta())
	}
}

// Renew extends a lease (rule K2).
func (s *State) Renew(cmd *fsmpb.Renew) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.leaseOfHolder(cmd.Lease, cmd.Holder)
	if refusal != nil {
		return nil, refusal
	}
	if l.Borrow {
		return nil, refusals.New(refusals.BorrowNotRenewable, "lease", l.ID)
	}
	p := s.PoolByID(l.PoolID)
	if refusal := s.CustomerRefusal(p.Contract); refusal != nil {
		return nil, refusal
	}
	ttl, refusal := renewalTTL(p, l, cmd.Ttl)
	if refusal != nil {
		return nil, refusal
	}
	// A renewal of a standby lease shows that a program is using it, even if its node hasn't reported that.
	l = s.beginUnreportedStandbyUse(p, l)
	next := store.Edit(l)
	next.TTL = ttl
	// A shorter TTL never brings forward the end that was already promised.
	next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+int64(ttl)*1000)
	next.Renewals++
	s.setLastHeard(next)
	idleAfter := s.idleAfter(p, l.Product)
	if cmd.Idle != 0 || l.session != nil {
		s.updateIdleness(p, l, next, cmd.Idle, idleAfter)
	}
	gotHomeNode := false
	if p.RideOut != 0 {
		gotHomeNode = s.addHomeNode(p, next)
	}
	s.ReplaceLease(l, next)
	if len(p.MoreContracts) > 0 {
		next = s.moveOnRenewal(p, next)
	}
	status := &fsmpb.LeaseStatus{
		Lease:     s.briefRenewalRecord(next),
		EndsMs:    s.leaseEndsMs(p, next),
		IdleAfter: idleAfter,
		// If the seats have moved to another contract, the holder needs the vendor's values from that contract.
		HasValues: s.chargeOf(p, next).GetMoved(),
	}
	if gotHomeNode {
		status.Anchor = s.homeNodeStatus(p, next)
	}
	return &fsmpb.Outcome_Lease{Lease: status}, nil
}

// briefRenewalRecord returns only the fields that a renewal changes. The outcome must be small, because the state
// remembers it, and the holder knows the other fields.
func (s *State) briefRenewalRecord(l *Lease) *fsmpb.LeaseRecord {
	brief := &fsmpb.LeaseRecord{Id: l.ID, Ttl: l.TTL, Renewals: l.Renewals}
	if l.Idleness().Warned {
		brief.Warned = true
		brief.Idle = l.session.seconds
		brief.Ttl = s.secondsLeft(l)
	}
	return brief
}

// renewalTTL returns the lease time that a renewal gets. asked is 0 if it names none.
func renewalTTL(p *Pool, l *Lease, asked uint32) (uint32, *fsmpb.Refusal) {
	// The pool's limits may have changed since the last renewal.
	current := min(max(l.TTL, p.TtlMin), p.TtlMax)
	return cmp.Or(asked, current), p.ttlRefusal(asked)
}

// ReplaceLease stores a changed lease. The change must not affect its seats.
func (s *State) ReplaceLease(old, next *Lease) {
	s.indexLeaseEnd(store.Remove, old)
	s.LeaseTable.Set(&s.Checksum, next.ID, next)
	s.indexLeaseEnd(store.Add, next)
	if old.session != next.session {
		s.indexSession(store.Remove, old)
		s.indexSession(store.Add, next)
	}
}

// RemoveLease deletes a lease, frees its seats and records the cause.
func (s *State) RemoveLease(p *Pool, l *Lease, cause fsmpb.SeatCause) {
	s.preferFreeingEndedSeats(p, l)
	s.LeaseTable.Delete(&s.Checksum, l.ID)
	s.indexLease(store.Remove, l)
	s.MarkPoolChanged(p)
	inHolding := l.Held.Count == 0
	if !inHolding {
		s.changeUse(p, l.Product, l.useDelta().negative())
	}
	if l.Borrow && cause != CauseReplaced {
		s.meterReturn(l)
	}
	if inHolding {
		s.endSharingSession(p, l, cause)
	} else {
		s.recordLease(LeaseEnded, cause, l, l.Held.freedDelta().used)
	}
	if p.Monitoring != nil {
		s.keepLinesAsExternal(p, l, cause)
	}
	s.recheckEndingPool(p)
}

// EndLease is like RemoveLease, but before rules.QueuesAreServedLast it also offers the freed seats to the queue.
func (s *State) EndLease(l *Lease, cause fsmpb.SeatCause) {
	p := s.PoolByID(l.PoolID)
	s.RemoveLease(p, l, cause)
	s.WakePool(p)
}

// useDelta returns the change that the lease makes to the seat counts.
func (l *Lease) useDelta() useDelta {
	delta := l.Held.takenDelta()
	if l.Borrow {
		delta.borrowed = delta.used
	}
	delta.isStandby = l.Standby() != nil
	return delta
}

// deadline returns the lease's key in LeaseDue. The lowest bit of TaggedID is 0 for a lease, and 1 for a ticket.
func (l *Lease) deadline() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: l.keptUntilMs(), TaggedID: l.ID << 1}
}
