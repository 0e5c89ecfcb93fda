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

// This file creates, renews and removes leases. A lease is a program's right to use seats of a pool. Say that Ann
// checks out a seat at 9:00 with a TTL of 5 minutes. Her lease ends at 9:05, and a renewal at 9:02 extends it to 9:07.
//
// The TTL runs on the lease clock (Now.LeaseMs), which stands still while the cluster has no leader. A borrow is a
// lease for offline use. It has a fixed end on the wall clock, and is not renewed.
//
// Lease.session is normally nil. It holds two unrelated things that few leases need: how the lease shares a seat with
// others, and how long its program has been idle. HasRule(rules.X) is false only for replaying old log entries.

// addLease builds the lease for a request, stores it and records the grant.
func (s *State) addLease(r *Request, held SeatCount) *Lease {
	l := s.newLease(r, held)
	switch monitored := r.pool.Monitoring != nil; {
	case monitored && r.replacedLeases != nil:
		// The pool monitors another license server, whose status has a line for each holder. The new lease inherits the
		// lines of the lease that it replaces. The list has several leases only if they share a seat.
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
	// A borrow that was lost in a restore, and is now counted again, keeps its old id (rule K15).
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
	if s.HasRule(rules.LeasesKeepTheirOrigin) {
		l.Details = leaseDetailsOf(r)
	}
	// With SeatSession, each program takes its own seat. With the other kinds, the programs of one person or host share
	// a seat.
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
		// The pool has a partition grace period (RideOut). Record the lease's home node, which may extend the lease by
		// itself during a network partition.
		s.addHomeNode(r.pool, l)
	}
	return l
}

// storeLease adds a new lease to the table, the indexes and the seat counts.
func (s *State) storeLease(p *Pool, l *Lease) {
	// If the user was denied earlier, the list of denials now shows that they got a seat after all.
	s.markDenialsServed(p, l.Product, l.User, l.SinceMs)
	s.LeaseTable.Set(&s.Checksum, l.ID, l)
	s.indexLease(store.Add, l)
	s.MarkPoolChanged(p)
	// A lease that shares its seats with others has a count of 0, because those seats are counted separately.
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
	// A node keeps standby leases to grant them during a network partition. A renewal shows that a program has got this
	// one, even if the node hasn't reported that yet.
	l = s.beginUnreportedStandbyUse(p, l)
	next := store.Edit(l)
	next.TTL = ttl
	// A shorter TTL never brings forward the end that was already promised.
	next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+int64(ttl)*1000)
	next.Renewals++
	s.setLastHeard(next)
	// The program reports its idle seconds in cmd.Idle. Beyond idleAfter, updateIdleness may undo the extension. A
	// report of 0 matters only if l.session may hold an earlier idle time to clear.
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
		next = s.moveOnRenewal(p, next) // changes the seats' contract, for example if it is about to end
	}
	status := &fsmpb.LeaseStatus{
		Lease:     s.briefRenewalRecord(next),
		EndsMs:    s.leaseEndsMs(p, next),
		IdleAfter: idleAfter,
		// A contract can have values for the program, such as an edition. The program got them at checkout, and needs
		// new ones only if its seats have moved to another contract.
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
		// The pool is about to reclaim the idle seat, so tell the holder how much time is left.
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
	// If the lease shares seats from several contracts, those of an ended contract should be freed first.
	s.preferFreeingEndedSeats(p, l)
	s.LeaseTable.Delete(&s.Checksum, l.ID)
	s.indexLease(store.Remove, l)
	s.MarkPoolChanged(p)
	sharesSeats := l.Held.Count == 0
	if !sharesSeats {
		s.changeUse(p, l.Product, l.useDelta().negative())
	}
	if l.Borrow && cause != CauseReplaced {
		s.meterReturn(l) // records an early return for the vendor's usage report
	}
	if sharesSeats {
		s.endSharingSession(p, l, cause)
	} else {
		s.recordLease(LeaseEnded, cause, l, l.Held.freedDelta().used)
	}
	if p.Monitoring != nil {
		s.keepLinesAsExternal(p, l, cause) // the program may still have its seats on the monitored server
	}
	s.recheckEndingPool(p) // this may have been the last lease of a pool that has ended
}

// EndLease is like RemoveLease, but looks the pool up. Under rules older than rules.QueuesAreServedLast, it also offers
// the freed seats to the queue. Newer rules do that at the end of the command.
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

// deadline returns the lease's key in LeaseDue, the index of what expires next. Queued requests are in the same index,
// so the lowest bit of TaggedID is 0 for a lease, and 1 for a queued request.
func (l *Lease) deadline() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: l.keptUntilMs(), TaggedID: l.ID << 1}
}
