package seats

import (
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool that has ended or is being deleted is drained: its leases and tickets (queued requests) are ended. One command
// handles only a batch, and the leader sends Expire commands for the rest while the pool is in EndingPools.
//
// A lease whose program may still be running, for example at an isolated site, is only withdrawn: it keeps its seats
// until it runs out. A deleted pool waits for such leases outside EndingPools. It returns there once it is empty, and a
// last call of DrainPool removes it.
//
// The parameter done collects the ids of what has ended: Leases, waiting Tickets, and Offers, which are the tickets
// that had already been offered seats.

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
		freed := s.endWithLicense(l, done)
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
