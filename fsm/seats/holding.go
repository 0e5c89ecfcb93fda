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
	var old, next *leases.Holding
	if d.joins != nil {
		old, next = d.joins, store.Edit(d.joins)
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
	}
	next.Connections++
	if old == nil {
		s.PutHolding(nil, next)
	} else {
		s.quietly(func() { s.PutHolding(old, next) }) // it keeps its seats, even if their charge notes another release
	}
	lingering := s.LingeringInHolding(ref.Key)
	l := s.addLease(d, pools.SeatCount{})
	if lingering != nil {
		s.removeLease(lingering, leases.CauseLingerEnded)
	}
	if s.affectsInvitations(d) {
		onlyAdds := d.joins != nil && s.HasRule(rules.CommandsReachFewTickets)
		s.markHolding(d.pool, holdingMark{pool: d.pool.ID, ask: d.Ask, onlyAdds: onlyAdds && ref.SessionsPerSeat == 0})
	}
	return l
}

// affectsInvitations reports whether a new session matters to tickets: there is a new holding to join, or less room in
// an old one. Even a session that takes no seat can move its holding into or out of one of the pool's limits (rule W3).
func (t *Tables) affectsInvitations(d *Decision) bool {
	affects := d.joins == nil || d.holdingRef.SessionsPerSeat != 0 || len(d.pool.Limits) > 0
	return affects && t.HasRule(rules.TicketsJoinSharedSeats)
}

// leaveHolding subtracts a session from a key's newest holding, which may close, and returns the seats that this frees.
func (s *State) leaveHolding(key string) (freed uint64) {
	holding := s.Holding(key)
	if holding.Connections > 1 {
		next := store.Edit(holding)
		next.Connections--
		s.PutHolding(holding, next)
		return 0
	}
	s.PutHolding(holding, nil)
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

// setSeatsOfHolding gives a holding seats in place of a borrow's, or takes its seats away.
func (s *State) setSeatsOfHolding(p *pools.Pool, holding *leases.Holding, held pools.SeatCount) {
	occ := holdingOccupant(holding)
	s.setHeld(occ, held)
	s.recordNewCost(occ, held, held.TakenDelta().Used-holding.Held.TakenDelta().Used)
	s.MarkPoolChanged(p)
	s.markInvitationsStale(p, nil)
}
