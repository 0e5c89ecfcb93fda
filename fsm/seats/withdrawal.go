package seats

import (
	"bytes"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// When licet ends a lease early, somebody may still be using its seats. The lease is then withdrawn: it has ended for
// its holder, but its seats stay taken while it waits for one or both of the following.
//
// It waits for its home nodes to confirm the withdrawal, because these nodes may extend the lease during a network
// partition (rule S4). HomeNodes.Anchors lists them.
//
// It waits for its holder while a job still uses its shared resources (rule V8), or its borrow token still works
// offline (rule K10). HomeNodes.AwaitsHolder is then set. Despite its name, Lease.HomeNodes stores every withdrawal,
// even that of a lease without a home node.

// Withdrawn reports whether a lease has ended for its holder, but still keeps its seats (rule S4).
func (l *Lease) Withdrawn() bool { return l.HomeNodes != nil && l.HomeNodes.Withdrawn != 0 }

// tryWithdrawLease withdraws a lease that has home nodes, or whose job may still be using shared resources, such as a
// test rig. Otherwise it changes nothing and returns false, and the caller can free the seats at once.
//
// It doesn't wait for the holder of a borrow. A borrow waits only if its pool or contract ends, and endOrWithdrawLease
// then calls withdrawIfAwaited itself.
func (s *State) tryWithdrawLease(l *Lease, cause fsmpb.SeatCause) bool {
	return s.withdrawIfAwaited(l, cause, s.mayStillRun(l))
}

// withdrawIfAwaited is like tryWithdrawLease, but the caller decides whether the seats wait for the holder. The lease
// may be withdrawn already. For example, an administrator revokes a test rig's lease, which then waits for its job. The
// job hangs, so they revoke it again by force. awaitHolder is now false, which ends the wait for the job.
func (s *State) withdrawIfAwaited(l *Lease, cause fsmpb.SeatCause, awaitHolder bool) bool {
	hasHomeNodes := len(l.HomeNodes.GetAnchors()) > 0
	if !hasHomeNodes && !awaitHolder {
		return false
	}
	switch {
	case l.HomeNodes.GetAwaitsHolder() && !awaitHolder:
		s.stopAwaitingHolder(l)
	case !l.Withdrawn():
		s.storeWithdrawal(l, cause, awaitHolder)
	default:
		// The lease was withdrawn earlier, and keeps waiting as before.
	}
	return true
}

// stopAwaitingHolder makes a lease that was withdrawn earlier wait only for its home nodes.
func (s *State) stopAwaitingHolder(l *Lease) {
	next := store.Edit(l)
	next.HomeNodes = store.Clone(l.HomeNodes)
	next.HomeNodes.AwaitsHolder = false
	s.ReplaceLease(l, next)
}

// storeWithdrawal marks an active lease as withdrawn, and records that for the audit trail.
func (s *State) storeWithdrawal(l *Lease, cause fsmpb.SeatCause, awaitHolder bool) {
	next := store.Edit(l)
	next.HomeNodes = &fsmpb.Anchorage{
		Anchors:      l.HomeNodes.GetAnchors(),
		Withdrawn:    s.LastIndex, // the index of the current log entry, which is never 0
		Cause:        int32(cause),
		AwaitsHolder: awaitHolder,
	}
	// A withdrawn lease has a different key in this index.
	s.leasesByPool.Keys.Delete(l.poolKey())
	s.leasesByPool.Keys.Set(next.poolKey())
	s.ReplaceLease(l, next)
	s.recordLease(LeaseWithdrawn, cause, next, 0)
	if s.HasRule(rules.EndingFollowsWithdrawals) {
		// If the pool has ended, this may have been the last lease that it had to end.
		s.recheckEndingPool(s.PoolByID(l.PoolID))
	}
}

// mayStillRun reports whether a job may still be using a lease's shared resources, and will check them in.
func (t *Tables) mayStillRun(l *Lease) bool {
	if len(l.ResourceNumbers()) == 0 || !t.HasRule(rules.ResourcesAwaitHolders) {
		return false
	}
	if l.Borrow || l.Lingering {
		// A borrow is never checked in, and a lingering lease has been checked in already.
		return false
	}
	awaitsOnlyHomeNodes := l.Withdrawn() && !l.HomeNodes.AwaitsHolder
	return t.Now.LeaseMs() < l.EndsMs && !awaitsOnlyHomeNodes
}

// awaitedUntilMs returns the wall time until which a withdrawn lease waits for its holder, or 0.
func (t *Tables) awaitedUntilMs(l *Lease) int64 {
	if !l.HomeNodes.AwaitsHolder {
		return 0
	}
	return t.wallEndMs(l)
}

// checkInWithdrawn frees the seats of a withdrawn lease if its holder checks it in, which shows that the program
// has stopped using them.
func (s *State) checkInWithdrawn(cmd *fsmpb.CheckIn) {
	l, ok := s.LeaseTable.Get(cmd.Lease)
	if !ok || !l.Withdrawn() || l.Borrow {
		return
	}
	// A person can check a lease in while its program is still running.
	sentByProgram := !cmd.ByPerson && bytes.Equal(l.HandleHash[:], cmd.Holder)
	if sentByProgram {
		s.endWithdrawn(l)
	}
}

// endWithdrawn frees the seats of a withdrawn lease.
func (s *State) endWithdrawn(l *Lease) {
	p := s.PoolByID(l.PoolID)
	s.RemoveLease(p, l, fsmpb.SeatCause(l.HomeNodes.Cause))
	if p.Deleting {
		// With a limit of 0, DrainPool ends nothing, but removes the pool if this was its last lease.
		s.DrainPool(p, new(fsmpb.Expired), 0)
	} else {
		s.WakeContracts(p.Contracts()...)
	}
}

// AwaitedHomeNode describes the home node that a withdrawn lease is waiting for (rule S4). It returns nil for any other
// lease.
func (t *Tables) AwaitedHomeNode(id uint64) *fsmpb.AnchorStatus {
	if l, ok := t.LeaseTable.Get(id); ok && l.Withdrawn() {
		return t.homeNodeStatus(t.PoolByID(l.PoolID), l)
	}
	return nil
}

// When a pool has ended or is being deleted, licet drains it, which means that it ends the pool's leases. A lease whose
// seats may still be in use is only withdrawn: it ends for its holder, but its seats stay taken.

// endOrWithdrawLease ends a lease whose pool or contract has ended, and reports whether its seats are free at once.
func (s *State) endOrWithdrawLease(p *Pool, l *Lease, done *fsmpb.Expired) (freed bool) {
	if s.licenseEnded(l) {
		s.rememberEnding(l, CausePoolEnded, "")
	}
	// A borrowed seat keeps working offline, so it stays taken. Only deleting the pool revokes it.
	worksOffline := s.HasRule(rules.BorrowsCountUntilTheyEnd) && s.isLiveBorrow(l) && !p.Deleting
	awaitHolder := worksOffline || s.mayStillRun(l)
	withdrawn := s.withdrawIfAwaited(l, CausePoolEnded, awaitHolder)
	if withdrawn {
		return false
	}
	s.RemoveLease(p, l, CausePoolEnded)
	done.Leases = append(done.Leases, l.ID)
	return true
}

// isDrained reports whether draining the pool has nothing more to do for this lease.
func (l *Lease) isDrained(p *Pool) bool {
	if !l.Withdrawn() {
		return false
	}
	mustBeRevoked := l.Borrow && p.Deleting
	return !mustBeRevoked
}

// poolKey returns a lease's key in leasesByPool. The leases that still have to be drained sort first: the active
// leases, and then the withdrawn borrows, which end only if the pool is deleted.
func (l *Lease) poolKey() PoolKey {
	const (
		activeLeases     = 0
		withdrawnBorrows = math.MaxUint64 - 1
		otherWithdrawn   = math.MaxUint64
	)
	switch {
	case !l.Withdrawn():
		return PoolKey{Pool: l.PoolID, group: activeLeases, ID: l.ID}
	case l.Borrow:
		return PoolKey{Pool: l.PoolID, group: withdrawnBorrows, ID: l.ID}
	}
	return PoolKey{Pool: l.PoolID, group: otherWithdrawn, ID: l.ID}
}

// PoolIsDeleting reports whether a pool was deleted but still has leases or tickets.
func (t *Tables) PoolIsDeleting(pool string) bool {
	p, ok := t.PoolTable.Get(pool)
	return ok && p.Deleting
}

// A pool that has ended or is being deleted is drained: its leases and tickets (queued requests) are ended. One command
// handles only a batch, and the leader sends Expire commands for the rest while the pool is in EndingPools.
//
// A lease whose program may still be running, for example at an isolated site, is only withdrawn: it keeps its seats
// until it runs out. A deleted pool waits for such leases outside EndingPools. It returns there once it is empty, and a
// last call of DrainPool removes it.
//
// The parameter done collects the ids of what has ended: Leases, waiting Tickets, and Offers, which are the tickets
// that had already been offered seats.

// DeletePool removes a pool. It needs Force if the pool has leases or tickets, and then drains the first batch.
func (s *State) DeletePool(cmd *fsmpb.DeletePool) (fsmpb.Result, *fsmpb.Refusal) {
	p, refusal := s.findPool(cmd.Pool)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := s.poolDeletionRefusal(p, cmd.Force); refusal != nil {
		return nil, refusal
	}
	next := store.Edit(p)
	next.Deleting = true
	s.ReplacePool(p, next)
	done := new(fsmpb.Expired)
	withdrawn := s.DrainPool(next, done, base.NamedAtOnce)
	done.Leases = append(done.Leases, withdrawn...)
	return &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{
		Pool: p.Proto(), Deleted: true, Leases: done.Leases, Tickets: append(done.Offers, done.Tickets...),
		LeasesTotal: uint64(len(done.Leases)), TicketsTotal: uint64(len(done.Offers) + len(done.Tickets)),
	}}, nil
}

// poolDeletionRefusal checks that the sender of the current command may delete a pool now.
func (s *State) poolDeletionRefusal(p *Pool, force bool) *fsmpb.Refusal {
	// An operator can mark a pool as fixed, so that its customer can't resize or delete it (rule M5).
	if p.GetFixed() && !s.contracts().SentByOperator() {
		return refusals.New(refusals.PoolFixed, "pool", p.Name)
	}
	inUse := s.hasLeases(p) || s.HasTickets(p)
	if inUse && !force {
		return s.poolInUseRefusal(p)
	}
	// Even force can't end a borrow (a lease for offline use) that may not be returned early. Check the deletion like a
	// new expiry date that is so early that it would cut every borrow short.
	const earliestExpiryMs = 0
	return s.poolEndBorrowRefusal(p, earliestExpiryMs)
}

func (s *State) poolInUseRefusal(p *Pool) *fsmpb.Refusal {
	total := s.UseOf(p)
	used := total.InUse() // total.Used without the standby seats
	if used == 0 {
		// No program has a seat. Report the standby seats, which nodes keep ready for a network partition.
		used = total.Used
	}
	facts := []any{"pool", p.Name, "used", used, "offered", total.Offered, "waiting", total.Waiting}
	if p.Monitoring != nil {
		facts = append(facts, "server", p.Monitoring.Server)
	}
	return refusals.New(refusals.PoolInUse, facts...)
}

// DrainPool ends up to limit tickets and leases of an ended pool, and removes a Deleting pool once that is empty. It
// returns the ids of the leases that it could only withdraw (rules S4, V8).
func (s *State) DrainPool(p *Pool, done *fsmpb.Expired, limit int) (withdrawn []uint64) {
	ticketCount := s.drainPoolTickets(p, done, limit)
	withdrawn = s.drainPoolLeases(p, done, limit-ticketCount)
	if !s.needsDraining(p) {
		s.EndingPools.Delete(p.Name)
		if p.Deleting && !s.hasLeases(p) {
			s.removeDrainedPool(p)
		}
	}
	s.WakeContracts(p.Contracts()...) // other pools may be waiting for the freed seats
	// A pool of shared resources, such as test rigs, has its own contract. This does nothing while the pool exists.
	s.dropBuiltInContract(p)
	return withdrawn
}

// drainPoolTickets takes up to limit tickets out of a pool's queue, and returns how many it took.
func (s *State) drainPoolTickets(p *Pool, done *fsmpb.Expired, limit int) (count int) {
	for _, ticket := range s.PoolTickets(p, limit) {
		count++
		ended := s.rejectTicket(p, ticket, CausePoolEnded)
		switch {
		case !ended:
			// The ticket keeps waiting in other pools.
		case ticket.Offered:
			done.Offers = append(done.Offers, ticket.ID)
		default:
			done.Tickets = append(done.Tickets, ticket.ID)
		}
	}
	return count
}

// drainPoolLeases ends or withdraws up to limit leases of a pool. It returns the ids of the withdrawn leases, apart
// from standby seats, which no program holds.
func (s *State) drainPoolLeases(p *Pool, done *fsmpb.Expired, limit int) (withdrawn []uint64) {
	leases := s.PoolLeases(p, limit)
	if !s.HasRule(rules.PoolsDrainByAge) {
		// Earlier rules end the same number of leases, but in the order of their users.
		leases = s.leasesByUser(p)[:len(leases)]
	}
	for _, l := range leases {
		if l.isDrained(p) {
			continue // it was withdrawn earlier, and only has to run out
		}
		freed := s.endOrWithdrawLease(p, l, done)
		if !freed && l.Standby() == nil {
			withdrawn = append(withdrawn, l.ID)
		}
	}
	return withdrawn
}

// removeDrainedPool removes an empty pool from all tables and indexes.
func (s *State) removeDrainedPool(p *Pool) {
	s.MarkContractsChanged(p.Contracts()...)
	s.unindexPool(p)
	s.markPoolsForResize(p)
	s.retirePoolName(p)
	s.PoolTable.Delete(&s.Checksum, p.Name)
	s.PoolUses.Delete(p.ID)
	s.PaceTable.Delete(&s.Checksum, p.ID)
	s.SetObservation(p, nil)
}

// DrainFully ends all remaining leases and tickets of an ended pool before the pool is extended, so
// that none of them becomes valid again (rule K2). It has no limit, but Expire has usually drained
// most of the pool already.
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
