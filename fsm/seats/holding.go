package seats

import (
	"slices"

	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// addSession creates a lease that shares seats. If it joins no holding, it opens one with the decision's seats.
func (s *State) addSession(d *Decision) *leases.Lease {
	ref := d.holdingRef
	var next *leases.Holding
	if d.joins != nil {
		next = store.Edit(d.joins)
		next.Held.Charge = s.withEarlierRelease(next.Held.Charge, d.Ask)
	} else {
		next = &leases.Holding{
			Pool: d.pool.Name, Product: d.product.Name, Project: d.Ask.Project,
			User: ref.User, Machine: ref.Machine, SinceMs: s.Now.WallMs, Held: d.seats,
		}
		if next.Project == "" {
			next.SeatsPerSession = d.Ask.Count
		}
		if last := s.Holding(ref.Key); last != nil {
			next.Number = last.Number + 1
		}
		s.changeUse(d.pool, next.Product, d.seats.TakenDelta())
	}
	next.Connections++
	s.leases().SetHolding(next)
	if d.joins == nil {
		s.queue().FollowHolding(store.Add, next)
	}
	lingering := s.LingeringInHolding(ref.Key)
	l := s.addLease(d, pools.SeatCount{})
	if lingering != nil {
		s.EndLease(lingering, leases.CauseLingerEnded, leases.ByHolder)
	}
	// Tickets are affected if there is a new holding to join, or less room in an old one. And even a session that takes
	// no seat can move its holding into or out of one of the pool's limits (rule W3).
	affectsTickets := d.joins == nil || ref.SessionsPerSeat != 0 || len(d.pool.Limits) > 0
	if affectsTickets && s.HasRule(rules.TicketsJoinSharedSeats) {
		onlyAdds := d.joins != nil && s.HasRule(rules.CommandsReachFewTickets)
		s.markHolding(d.pool, holdingMark{pool: d.pool.ID, ask: d.Ask, onlyAdds: onlyAdds && ref.SessionsPerSeat == 0})
		s.WakePool(d.pool)
	}
	return l
}

// leaveHolding subtracts a session from a key's newest holding, which may close, and returns the seats that this frees.
func (s *State) leaveHolding(p *pools.Pool, key string) (freed uint64) {
	holding := s.Holding(key)
	if holding.Connections > 1 {
		next := store.Edit(holding)
		next.Connections--
		s.leases().SetHolding(next)
		return 0
	}
	s.leases().DeleteHolding(holding)
	s.queue().FollowHolding(store.Remove, holding)
	if holding.Borrow != 0 {
		return 0
	}
	s.changeUse(p, holding.Product, holding.Held.FreedDelta())
	return holding.Held.Count
}

// mayShareWith reports whether the other sessions on the seats of the replaced lease l may share the requested borrow.
func (c *Claim) mayShareWith(l *leases.Lease, holding *leases.Holding) bool {
	if c.Ask.BorrowDays == 0 || l.PoolID != c.pool.ID || c.movesBorrow || c.Ask.Count < holding.SeatsPerSession {
		return false
	}
	if l.Borrow {
		return true // they share it already
	}
	if holding.Number > 0 {
		return false // the sessions need several seats
	}
	if c.tables.SharingOf(c.pool, l.Product).SessionsPerSeat == 0 && len(c.pool.Limits) == 0 {
		return true
	}
	sessions := c.tables.SessionsOf(holding.Key(), leases.MaxBorrowSharers+1)
	return len(sessions) <= leases.MaxBorrowSharers && !slices.ContainsFunc(sessions, c.isForOtherHolder)
}

// setSeatsOfHolding gives a holding seats in place of a borrow's, or takes its seats away, and updates all counts.
func (s *State) setSeatsOfHolding(p *pools.Pool, holding *leases.Holding, held pools.SeatCount) {
	change := held.TakenDelta().Plus(holding.Held.FreedDelta()) // one of the two is empty
	s.changeUse(p, holding.Product, change)
	s.setHeldAtNewCost(holdingOccupant(holding), held, change.Used)
	s.MarkPoolChanged(p)
	s.markInvitationsStale(p, nil)
}
