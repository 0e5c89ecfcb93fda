package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// The leader's Expire commands end leases and tickets (places in a queue) whose time is up, and clean up pools that
// have ended. This file has the steps of that work.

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
	case l.Withdrawn(): // ended earlier, but kept its seats because they might still be in use
		s.endWithdrawn(l)
	case l.Lingering: // checked in, but kept its seats for the linger period
		s.EndLease(l, causeLingerEnded)
	case l.Idleness().Warned: // no longer extended, because the program is idle
		s.reclaimIdle(l)
	default:
		s.EndLease(l, CauseRanOut)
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
