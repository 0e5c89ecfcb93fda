package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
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

// ExpireLeaseOrTicket applies one entry of LeaseDue. It reclaims a lease that was not renewed (rule K2),
// passes an offer on to the next ticket (rule Q2), or drops an abandoned ticket (rule Q3).
func (s *State) ExpireLeaseOrTicket(next base.LeaseDeadline, done *fsmpb.Expired) {
	if next.IsTicket() {
		s.expireDueTicket(next.ID(), done)
	} else {
		s.expireDueLease(next.ID(), done)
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
		s.EndLease(l, causeLingered)
	case l.Idleness().Warned:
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

// UpdateEndingPools adds a pool to EndingPools, the set that the Expire command cleans up, or removes it (rules C5,
// P3). A pool is in the set if it has ended or is being deleted, and has leases or tickets to end, or if it is ready
// to be deleted. Withdrawn leases need no work: they have ended, and only wait until their seats are known to be
// unused.
func (t *Tables) UpdateEndingPools(p *Pool) {
	ended := p.Ended || t.LastContract(p).Ended
	readyToDelete := p.Deleting && !t.hasLeases(p)
	closing := p.Deleting || ended
	hasWork := readyToDelete || (closing && t.needsDraining(p))
	store.SetOrDelete(hasWork, t.EndingPools, p.Name, struct{}{})
}

// recheckEndingPool updates EndingPools after a pool has lost a lease or ticket.
func (t *Tables) recheckEndingPool(p *Pool) {
	// Normally the pool can only leave the set, so an empty set needs no update. The exception is a pool that is being
	// deleted: it comes back into the set when its last withdrawn lease is gone.
	mayReturnToSet := p.Deleting && t.Follows(rules.EndingFollowsWithdrawals)
	if t.EndingPools.Len() > 0 || mayReturnToSet {
		t.UpdateEndingPools(p)
	}
}
