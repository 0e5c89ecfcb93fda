package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// Ann's editor and her job share a seat, and she borrows it by replacing the editor's lease. The job keeps its own
// lease, and shares the borrow (rule H4). The seat is counted once at all times:
//
//	                        counted for   Holding.Borrow  Holding.Held
//	at first                the holding   0               1 seat
//	she borrows             the borrow    the borrow's id none
//	the borrow ends first   the holding   0               1 seat

// maxBorrowSharers is how many sessions of a seat are compared with a request to borrow it.
const maxBorrowSharers = 64

// holdingOn returns the holding whose sessions share a borrow, or nil.
func (t *Tables) holdingOn(borrow *Lease) *Holding {
	if key, ok := t.sharedBorrows.Get(borrow.ID); ok {
		return t.Holding(key)
	}
	return nil
}

// borrowUnder returns the borrow that a holding's sessions share, or nil. The holding may be nil.
func (t *Tables) borrowUnder(holding *Holding) *Lease {
	if holding == nil || holding.Borrow == 0 {
		return nil
	}
	borrow, _ := t.LeaseTable.Get(holding.Borrow)
	return borrow
}

// sharesBorrow reports whether a lease is a session on a borrow's seats.
func (t *Tables) sharesBorrow(l *Lease) bool {
	return l.Held.Count == 0 && t.borrowUnder(t.Holding(l.HoldingKey())) != nil
}

// sharedWith returns the id of the borrow that a session shares. For a borrow, it returns the ids of the sessions that
// share it, if its machine has to count them towards a limit on sessions.
func (t *Tables) sharedWith(p *Pool, l *Lease) []uint64 {
	if t.sharedBorrows.Len() == 0 {
		return nil
	}
	if t.sharesBorrow(l) {
		return []uint64{t.Holding(l.HoldingKey()).Borrow}
	}
	holding := t.holdingOn(l)
	if holding == nil || t.sharingOf(p, l.Product).sessionsPerSeat == 0 {
		return nil
	}
	return lists.Map(t.sessionsOf(holding.Key(), maxBorrowSharers), func(x *Lease) uint64 { return x.ID })
}

// mayJoinBorrow reports whether a new session may share a borrow that other sessions share already. The cluster can't
// count the programs that use the borrow offline, so the contract must allow any number.
func (t *Tables) mayJoinBorrow(p *Pool, borrow *Lease, ask *fsmpb.Checkout) bool {
	// The pool's limits count the seat only for the borrow's user and host.
	counted := len(p.Limits) == 0 || !t.isForOtherHolder(borrow, ask)
	return counted && t.sharingOf(p, ask.Product).sessionsPerSeat == 0 && !t.LeaseHasEnded(borrow) &&
		t.chargeAllows(p, borrow.Held, ask)
}

// mayShareWith reports whether the other sessions on the seats of l, which the request replaces, may share the borrow
// that the request asks for.
func (c *Claim) mayShareWith(l *Lease, holding *Holding) bool {
	if c.Ask.BorrowDays == 0 || l.PoolID != c.pool.ID || c.movesBorrow || c.Ask.Count < holding.seatsPerSession {
		return false
	}
	if l.Borrow {
		return true // they share it already
	}
	if holding.Number > 0 {
		return false // the sessions need several seats
	}
	anyNumber := c.tables.sharingOf(c.pool, l.Product).sessionsPerSeat == 0
	if anyNumber && len(c.pool.Limits) == 0 {
		return true
	}
	sessions := c.tables.sessionsOf(holding.Key(), maxBorrowSharers+1)
	return len(sessions) <= maxBorrowSharers && !slices.ContainsFunc(sessions, c.isForOtherHolder)
}

// checkSharers denies a borrow whose seats come from a contract that would not grant the sessions that are to share it.
func (d *Decision) checkSharers() *fsmpb.Refusal {
	if d.sharers == nil || d.tables.chargeAllowsSessions(d.pool, d.seats, holdingOccupant(d.sharers)) {
		return nil
	}
	return notReplacedRefusal(d.givesBack.ID, "the borrowed seat would not cover the other programs that share it")
}

// grantSharedBorrow creates a borrow that takes its seats from the holding d.sharers.
func (s *State) grantSharedBorrow(d *Decision) *Lease {
	key := d.sharers.Key()
	s.endReplacedLeases(d.Claim) // if that ends a borrow, the holding gets seats again
	s.setSeatsOfHolding(d.pool, s.Holding(key), SeatCount{})
	borrow := s.createLease(d)
	next := store.Edit(s.Holding(key))
	next.Borrow = borrow.ID
	s.setHolding(next)
	return borrow
}

// leaveSeatsToSharers gives the seats of a borrow that has just been removed to the sessions that shared it.
func (s *State) leaveSeatsToSharers(p *Pool, borrow *Lease) {
	if holding := s.holdingOn(borrow); holding != nil {
		s.setSeatsOfHolding(p, holding, borrow.Held.first(holding.seatsPerSession))
	}
}

// setSeatsOfHolding gives a holding seats in place of a borrow's, or takes its seats away, and updates all counts.
func (s *State) setSeatsOfHolding(p *Pool, holding *Holding, held SeatCount) {
	occ := holdingOccupant(holding)
	change := held.takenDelta().plus(holding.Held.freedDelta()) // one of the two is empty
	s.changeUse(p, holding.Product, change)
	s.setHeldAtNewCost(occ, held, change.used)
	s.markInvitationsStale(p, nil)
}
