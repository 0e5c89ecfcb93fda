package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// findHolding lets a claim join its holding if that is open, allows it and has room. A person or a machine that can't
// join needs another seat, but a project has only one token, so findHolding then returns why.
func (c *Claim) findHolding() *fsmpb.Refusal {
	t := c.tables
	if c.Ask.Project == "" && len(c.contract.Doc.Terms) == 0 {
		return nil // outside a project, only a contract's terms can let sessions share a seat
	}
	c.holdingRef = t.HoldingRefOf(c.pool, c.Ask)
	if c.holdingRef.Key == "" {
		return nil
	}
	open := t.Holding(c.holdingRef.Key)
	switch {
	case open == nil:
		return c.otherPoolsRefusal()
	case open.Project != "":
		if refusal := c.joinProjectRefusal(open); refusal != nil {
			return refusal
		}
	case !t.mayJoinHolding(c.pool, open, c.Ask):
		return nil
	}
	room := t.RoomIn(c.pool, open, c.holdingRef) // the earlier tickets that are invited to it come first
	if room == leases.UnlimitedRoom || room > 0 && room > t.invitationsBefore(c.pool, c.holdingRef, c.Ticket) {
		c.joins = open
		if c.givesBack != nil && c.givesBack.HoldingKey() == c.holdingRef.Key {
			c.givesBack = nil // replacing a session of the same holding frees no seats
		}
	}
	return nil
}

// mayJoinHolding reports whether the contracts of an open holding let a request share its seats. open may be nil. If
// Ann's seat is charged to a contract that covers releases up to 2024, her 2025 program can't join it.
func (t *Tables) mayJoinHolding(p *pools.Pool, open *leases.Holding, ask *fsmpb.Checkout) bool {
	if borrow := t.BorrowUnder(open); borrow != nil {
		// The pool's limits count the seat only for the borrow's user and host. The cluster can't count the programs
		// that use the borrow offline, so the contract must allow any number.
		counted := len(p.Limits) == 0 || !t.isForOtherHolder(borrow, ask)
		return counted && t.SharingOf(p, ask.Product).SessionsPerSeat == 0 && !t.LeaseHasEnded(borrow) &&
			t.chargeAllows(p, borrow.Held, ask)
	}
	switch {
	case open == nil || len(p.MoreContracts) == 0:
		return true
	case open.Project != "" || !t.HasRule(rules.SessionsFitTheirSeats):
		// A project's user has no other seat to take, so only the release and the contracts' ends count.
		return t.holdingReleaseRefusal(p, open, ask) == nil
	}
	return !slices.ContainsFunc(t.HoldingsOf(open.Key()), func(holding *leases.Holding) bool {
		return !t.chargeAllows(p, holding.Held, ask)
	})
}

// contractsKeepOut is the opposite of mayJoinHolding, for tickets and lingering seats.
func (t *Tables) contractsKeepOut(p *pools.Pool, open *leases.Holding, ask *fsmpb.Checkout) bool {
	return t.HasRule(rules.SessionsFitTheirSeats) && !t.mayJoinHolding(p, open, ask)
}

func (t *Tables) holdingReleaseRefusal(p *pools.Pool, holding *leases.Holding, ask *fsmpb.Checkout) *fsmpb.Refusal {
	for _, c := range t.ContractsOfCharge(p, holding.Held.Charge) {
		if c.HasEnded(t.Now) && !t.isMovable(holdingOccupant(holding)) {
			// The holding remains only because an isolated node may still keep its programs running (rule S4).
			return c.EndedRefusal()
		}
		if refusal := releaseRefusal(c, ask); refusal != nil {
			return refusal
		}
	}
	return nil
}

// chargeAllowsSessions reports whether the contracts of newSeats would grant every lease that uses an occupant's seats.
// The newest release need not be the hardest to satisfy, because an older program may need a proof.
func (t *Tables) chargeAllowsSessions(p *pools.Pool, newSeats pools.SeatCount, occ occupant) bool {
	return len(p.MoreContracts) == 0 || !slices.ContainsFunc(t.leasesWithSharers(occ), func(l *leases.Lease) bool {
		return !t.chargeAllows(p, newSeats, t.requestOf(occupant{product: occ.product, held: occ.held, lease: l}))
	})
}

// placeSession has the final say for a session that has been given newSeats because it could not join its key's last
// holding. It returns a claim that joins that holding after all, keeps newSeats to itself, or opens another holding.
func (s *State) placeSession(c *Claim, newSeats pools.SeatCount) *Claim {
	p := c.pool
	last := s.Holding(c.holdingRef.Key)
	if last == nil {
		return c
	}
	hasRoom := s.RoomIn(p, last, c.holdingRef) > 0
	oldSeatsAllowSession := s.mayJoinHolding(p, last, c.Ask)
	placed := store.Edit(c)
	switch {
	case hasRoom && oldSeatsAllowSession:
		// Only invited tickets kept the session out. It takes the room and leaves them newSeats, because opening
		// another holding would leave this room unused for good (rule H3).
		placed.joins = last
	case !s.HasRule(rules.SessionsFitTheirSeats):
	case !s.chargeAllowsSessions(p, newSeats, holdingOccupant(last)):
		placed.holdingRef = leases.HoldingRef{}
	case hasRoom && last.Number == 0 && s.tryRecharge(p, holdingOccupant(last), newSeats):
		// Ann runs release 2024, and starts 2025. Both now share the newer seat, and the old one is free.
		placed.joins = s.Holding(c.holdingRef.Key)
	case !oldSeatsAllowSession || newSeats.Count != last.Held.Count:
		placed.holdingRef = leases.HoldingRef{} // the holdings of a key must be interchangeable
	}
	return placed
}
