package seats

import (
	"cmp"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// ExpireLeaseOrTicket handles a deadline that has passed, and lists what has expired in done (rules K2, Q2, Q3).
func (s *State) ExpireLeaseOrTicket(deadline base.LeaseDeadline, done *fsmpb.Expired) {
	id := deadline.ID()
	if deadline.IsTicket() {
		ticket := s.TicketTable().Row(id)
		s.DropTicket(s.PoolByID(ticket.PoolID), ticket, leases.CauseRanOut)
		listEndedTicket(done, ticket)
		return
	}
	l := s.LeaseTable().Row(id)
	switch {
	case l.Withdrawn():
		s.endWithdrawn(l)
	case l.Lingering:
		s.EndLease(l, leases.CauseLingerEnded, leases.ByHolder)
	case l.Idleness().Warned:
		s.EndLease(l, leases.CauseIdle, leases.ByHolder)
		s.leases().RememberEnding(l, leases.CauseIdle, "")
	default:
		s.EndLease(l, leases.CauseRanOut, leases.ByHolder)
	}
	if l.Standby() == nil {
		done.Leases = append(done.Leases, id)
	}
}

func listEndedTicket(done *fsmpb.Expired, ticket *queue.Ticket) {
	if ticket.Offered {
		done.Offers = append(done.Offers, ticket.ID)
	} else {
		done.Tickets = append(done.Tickets, ticket.ID)
	}
}

// UpdateEndingPools keeps a pool in endingPools while the Expire command has to delete it, or to end its leases and
// tickets (rules C5, P3). A pool that has only withdrawn leases must simply wait.
func (s *State) UpdateEndingPools(p *pools.Pool) {
	needsExpire := s.hasToDrain(p) && (p.Deleting && !s.HasLeases(p) || s.needsDraining(p))
	s.SetOrDelete(needsExpire, &s.endingPools, p.Name, struct{}{})
}

// NextPoolToDrain returns an ended pool that the Expire command still has work on, or nil.
func (t *Tables) NextPoolToDrain() *pools.Pool {
	if name, _, ok := t.endingPools.Min(); ok {
		return t.PoolDefinition(name)
	}
	return nil
}

// recheckEndingPool is UpdateEndingPools after a pool has gained a lease or ticket, or has one less to end.
func (s *State) recheckEndingPool(p *pools.Pool, gained bool) {
	// With less to end, the pool can normally only leave the set, so an empty set needs no update. The exception is a
	// pool that is being deleted: it comes back into the set when its last withdrawn lease is gone.
	if gained && s.hasToDrain(p) || s.endingPools.Len() > 0 || p.Deleting && s.HasRule(rules.EndingFollowsWithdrawals) {
		s.UpdateEndingPools(p)
	}
}

func (t *Tables) hasToDrain(p *pools.Pool) bool {
	return p.Ended || p.Deleting || t.LastContract(p).Ended
}

// A pool that has ended or is being deleted is drained: its leases and tickets are ended. One command handles only a
// batch, and the leader sends Expire commands for the rest while the pool is in endingPools.
//
// A deleted pool waits for its withdrawn leases outside endingPools, and returns there once it is empty.

// endWithLicense ends a lease whose pool or contract has ended, and reports whether its seats are free at once.
func (s *State) endWithLicense(l *leases.Lease, done *fsmpb.Expired) (freed bool) {
	if s.LicenseEnded(l) {
		s.leases().RememberEnding(l, leases.CausePoolEnded, "")
	}
	freed = s.EndLease(l, leases.CausePoolEnded, leases.ByOthers)
	if freed {
		done.Leases = append(done.Leases, l.ID)
	}
	return freed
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
	if !cmd.Force && (s.HasLeases(p) || s.HasTickets(p)) {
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
	s.RecordRisks(s.PoolLeases(next, math.MaxInt), leases.CausePoolEnded, leases.ByOthers)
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
func (s *State) DrainPool(p *pools.Pool, done *fsmpb.Expired, limit int) (withdrawn []uint64) {
	tickets := s.PoolTickets(p, limit)
	for _, ticket := range tickets {
		if s.rejectTicket(p, ticket, leases.CausePoolEnded) { // or else it keeps waiting in other pools
			listEndedTicket(done, ticket)
		}
	}
	for _, l := range s.leasesToDrain(p, limit-len(tickets)) {
		if s.IsDrained(p, l) {
			continue
		}
		if freed := s.endWithLicense(l, done); !freed && l.Standby() == nil { // no program holds a standby seat
			withdrawn = append(withdrawn, l.ID)
		}
	}
	if !s.needsDraining(p) {
		s.DeleteEntry(&s.endingPools, p.Name)
		if p.Deleting && !s.HasLeases(p) {
			s.putPool(p, nil)
			s.markPoolsForResize(p)
			if freedName := s.pools().RetirePool(p); freedName != "" {
				s.usage().DeletePoolUsage(freedName)
			}
			s.contracts().NotePoolChange(p.Name, p.Contracts(), nil)
		}
	}
	s.WakeContracts(p.Contracts()...) // other pools may be waiting for the freed seats
	if s.PoolDefinition(p.Name) == nil && contracts.IsResourceContract(p.Contract) {
		// The built-in contract goes with its pool, and so do its meters, since no vendor bills for them.
		s.pools().SwapContract(s.ContractNamed(p.Contract), nil)
		s.DeleteWithPrefix(&s.usage().MeterTable, store.NameKey(p.Contract, ""))
	}
	return withdrawn
}

// DrainFully ends all remaining leases and tickets of an ended pool before the pool is extended, so that none of them
// becomes valid again (rule K2). It has no limit, but Expire has usually drained most of the pool already.
func (s *State) DrainFully(p *pools.Pool, changed *fsmpb.PoolChanged) {
	done := new(fsmpb.Expired)
	withdrawn := s.DrainPool(p, done, math.MaxInt)
	for _, id := range append(done.Leases, withdrawn...) {
		countAndListID(&changed.Leases, &changed.LeasesTotal, id)
	}
	for _, id := range append(done.Offers, done.Tickets...) {
		countAndListID(&changed.Tickets, &changed.TicketsTotal, id)
	}
}

func (t *Tables) needsDraining(p *pools.Pool) bool {
	first := t.PoolLeases(p, 1) // the leases that need no more work sort last
	return len(first) > 0 && !t.IsDrained(p, first[0]) || t.HasTickets(p)
}
