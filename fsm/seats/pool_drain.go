package seats

import (
	"cmp"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A pool that has ended or is being deleted is drained: its leases and tickets are ended. One command handles only a
// batch, and the leader sends Expire commands for the rest while the pool is in EndingPools.
//
// A lease whose program may still be running, for example at an isolated site, is only withdrawn: it keeps its seats
// until it runs out. A deleted pool waits for such leases outside EndingPools. It returns there once it is empty, and a
// last call of DrainPool removes it.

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
	mustBeRevoked := l.Borrow && p.Deleting
	return l.Withdrawn() && !mustBeRevoked
}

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
	s.RecordRisks(s.PoolLeases(next, math.MaxInt), CausePoolEnded, ByOthers)
	done := new(fsmpb.Expired)
	withdrawn := s.DrainPool(next, done, base.NamedAtOnce)
	done.Leases = append(done.Leases, withdrawn...)
	return &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{
		Pool: p.Proto(), Deleted: true, Leases: done.Leases, Tickets: append(done.Offers, done.Tickets...),
		LeasesTotal: uint64(len(done.Leases)), TicketsTotal: uint64(len(done.Offers) + len(done.Tickets)),
	}}, nil
}

func (s *State) poolDeletionRefusal(p *Pool, force bool) *fsmpb.Refusal {
	if p.GetFixed() && !s.contracts().SentByOperator() { // rule M5
		return refusals.New(refusals.PoolFixed, "pool", p.Name)
	}
	if !force && (s.hasLeases(p) || s.HasTickets(p)) {
		total := s.UseOf(p)
		used := cmp.Or(total.InUse(), total.Used) // the standby seats, if no program has a seat
		facts := []any{"pool", p.Name, "used", used, "offered", total.Offered, "waiting", total.Waiting}
		if p.Monitoring != nil {
			facts = append(facts, "server", p.Monitoring.Server)
		}
		return refusals.New(refusals.PoolInUse, facts...)
	}
	// Even force can't end a borrow that may not be returned early. An end at the time 0 would cut every borrow short.
	return s.poolEndBorrowRefusal(p, 0)
}

// DrainPool ends up to limit tickets and leases of an ended pool, and removes a Deleting pool once that is empty. It
// returns the ids of the leases that it could only withdraw (rules S4, V8).
func (s *State) DrainPool(p *Pool, done *fsmpb.Expired, limit int) (withdrawn []uint64) {
	tickets := s.PoolTickets(p, limit)
	for _, ticket := range tickets {
		switch ended := s.rejectTicket(p, ticket, CausePoolEnded); {
		case !ended:
			// The ticket keeps waiting in other pools.
		case ticket.Offered:
			done.Offers = append(done.Offers, ticket.ID)
		default:
			done.Tickets = append(done.Tickets, ticket.ID)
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
			s.removeDrainedPool(p)
		}
	}
	s.WakeContracts(p.Contracts()...) // other pools may be waiting for the freed seats
	s.dropBuiltInContract(p)
	return withdrawn
}

func (s *State) removeDrainedPool(p *Pool) {
	s.MarkContractsChanged(p.Contracts()...)
	s.indexPool(store.Remove, p)
	s.markPoolsForResize(p)
	s.retirePoolName(p)
	s.PoolTable.Delete(&s.Checksum, p.Name)
	s.PoolUses.Delete(p.ID)
	s.PaceTable.Delete(&s.Checksum, p.ID)
	s.SetObservation(p, nil)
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
