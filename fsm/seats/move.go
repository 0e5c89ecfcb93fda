package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// Seats in use are charged to contracts of their pool, and can move to others (rule U1). For example, if contract A
// ends while a program runs, its seat moves to contract B, and the program keeps running. If B has no room, the lease
// ends.
//
// What moves is an occupant: a lease, an offer to a queued request, or a holding, which is a seat that several leases
// (sessions) share.
//
// A contract can price a product in units, so a move can change the amount that an occupant holds (occ.held):
//
//	                          held.seats()  held.Count
//	in A, at 5 units a seat   2             10
//	in B, at 3 units a seat   2             6
//
// HasRule(rules.X) is true today. It is false only for replaying log entries from before the change X.

// leaveEndedContracts moves an occupant's seats off the contracts that have ended, or else ends its use of them.
func (s *State) leaveEndedContracts(p *Pool, occ occupant, ended func(*contracts.Contract) bool, done *fsmpb.Expired) {
	if occ.holding != nil {
		// A person with many sessions can have several holdings. Ending one of the others may have changed this one, so
		// read it again.
		holding, open := s.HoldingTable.Get(occ.holding.rowKey())
		if !open || !slices.ContainsFunc(s.contractsOfCharge(p, holding.Held.Charge), ended) {
			return
		}
		occ.holding = holding
		occ.held = holding.Held
	}
	if s.isMovable(occ) {
		if moved := s.tryMoveOccupant(p, occ, ended, overdraftTier); moved {
			done.Moved++
			return
		}
	}
	// The seats can't move, so the leases end, or the request loses its offer. If a program may still be running,
	// offline or behind a network partition, its lease is only withdrawn: it is over, but its seats stay taken for now.
	switch {
	case occ.lease != nil:
		s.endOrWithdrawLease(p, occ.lease, done)
	case occ.holding != nil && s.HasRule(rules.SharedSeatsAwaitHomeNodes):
		// End or withdraw the sessions that don't fit into the person's other holdings.
		s.recallSessions(p, occ.holding.Key(), done)
	case occ.holding != nil:
		// Old log entries freed the seat at once, even if its programs were still running.
		s.closeHolding(p, occ, done)
	case s.ticketExpired(occ.offer):
		s.removeTicket(p, occ.offer, CauseRanOut)
		done.Offers = append(done.Offers, occ.offer.ID)
	default:
		s.returnToQueues(p, occ.offer)
	}
}

// tryMoveOccupant moves an occupant's seats off the contracts for which mustLeave returns true. It asks for the seats
// as a new request would (rule U1). It returns false, and changes nothing, if there is no room.
//
// It tries the tiers of seats in order, up to lastTier: the seats set aside for the pool, all bought seats, and the
// overdraft.
func (s *State) tryMoveOccupant(p *Pool, occ occupant, mustLeave func(*contracts.Contract) bool, lastTier int) bool {
	charged := s.contractsOfCharge(p, occ.held.Charge)
	firstToLeave := slices.IndexFunc(charged, mustLeave)
	if firstToLeave < 0 {
		return false
	}
	if !s.HasRule(rules.SeatsMoveAsRequests) {
		return s.tryMoveAtOldCost(p, occ, mustLeave, lastTier)
	}
	ask := s.requestOf(occ)
	targets := s.sourcesForMove(p, occ, ask, charged[firstToLeave], mustLeave)
	for tier := range lastTier + 1 {
		// The contracts of a group have the same cost per seat, so the seats can be split among them.
		for group := range targets.groups {
			held := occ.held
			held.Count = group.amountNeeded(ask)
			parts := group.split(held.Count, tier)
			if parts == nil {
				continue // the group has too few free seats up to this tier
			}
			held.Charge = group.charge(parts)
			// reserved is the part of Count that comes from a reservation, so it can't stay at 10 if Count falls to 6.
			held.reserved = min(held.reserved, held.Count)
			if !s.chargeAllowsSessions(p, held, occ) {
				continue
			}
			if moved := s.tryRecharge(p, occ, held); moved {
				return true
			}
		}
	}
	return false
}

// sourcesForMove returns what each of the pool's contracts can give to an occupant that leaves the contract from. A
// contract that can't take the occupant stays in the list, but with no free seats in any tier.
func (s *State) sourcesForMove(
	p *Pool, occ occupant, ask *fsmpb.Checkout, from *contracts.Contract, mustLeave func(*contracts.Contract) bool,
) sources {
	// Look at the contracts as if the occupant's seats were free.
	s.addUse(p, occ.product, occ.useDelta().negative())
	all := s.sourcesFor(p, ask, nil)
	s.addUse(p, occ.product, occ.useDelta())
	for i, src := range all {
		suitable := !mustLeave(src.Contract) && occ.endsBy(src.usableUntilMs()) &&
			canTakeOver(src.Contract, from, occ.product, occ.held.Charge.GetUnits())
		if !suitable {
			all[i].free = [tierCount]uint64{}
		}
	}
	return all
}

// requestOf returns the request that another contract must be able to grant to take an occupant over. It combines the
// requirements of all the occupant's sessions, such as the latest release date. A borrow asks for its remaining days.
func (t *Tables) requestOf(occ occupant) *fsmpb.Checkout {
	if occ.offer != nil {
		return occ.offer.Ask
	}
	ask := &fsmpb.Checkout{Product: occ.product, Count: occ.held.seats(), ReleasedMs: occ.held.Charge.GetReleasedMs()}
	for _, l := range t.leasesOf(occ) {
		if details := l.Details; details != nil && t.HasRule(rules.SeatsMoveAsRequests) {
			ask.ReleasedMs = max(ask.ReleasedMs, details.releasedMs)
			ask.Proof = ask.Proof || details.needsProof
			ask.TrustedKeys = append(ask.TrustedKeys, details.trustedKeys...)
		}
		if l.Borrow {
			ask.Fingerprint = l.lockedFingerprint()
			daysLeft := t.daysUntil(l.EndsMs)
			ask.BorrowDays = uint32(max(1, daysLeft)) //nolint:gosec // G115: at most MaxCheckoutDays
		}
	}
	return ask
}

// canTakeOver reports whether seats can move from the contract from to the contract c. Both must price the product in
// the same units, if any, and define a seat in the same way, such as one per host. The definitions are not compared if
// from no longer has the product.
func canTakeOver(c, from *contracts.Contract, product, units string) bool {
	if sameUnits := c.Doc.Terms[product].Uses == units; !sameUnits {
		return false
	}
	_, stillGranted := from.Doc.Products[product]
	return !stillGranted || SameSeatDefinition(c, from, product)
}
