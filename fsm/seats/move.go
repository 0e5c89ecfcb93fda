package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
)

// Seats in use can move to other contracts of their pool (rule U1). If contract A ends in June and B in December, the
// programs on A move to B at their last renewals before A ends, or else once it has ended. What moves is an occupant,
// and its weight changes if a seat has another cost in B.

// leaveEndedContracts moves an occupant's seats off the contracts that have ended, or else ends its use of them.
func (s *State) leaveEndedContracts(p *pools.Pool, occ occupant, done *fsmpb.Expired) {
	if occ.holding != nil {
		// Ending another of the person's holdings may have changed this one.
		holding, open := s.HoldingTable().Get(occ.holding.RowKey())
		if !open || !s.HoldingLapsed(p, holding) {
			return
		}
		occ.holding = holding
		occ.held = holding.Held
	}
	move := func() bool { return s.tryMoveOccupant(p, occ, s.ContractHasEnded, overdraftTier) }
	if s.isMovable(occ) && (move() || s.makeRoomForOccupant(p, occ) && move()) {
		done.Moved++
		return
	}
	switch {
	case occ.lease != nil:
		sharers := s.HoldingOn(occ.lease)
		s.endWithLicense(occ.lease, done)
		if sharers != nil {
			s.leaveEndedContracts(p, holdingOccupant(sharers), done)
		}
	case occ.holding != nil && s.HasRule(rules.SharedSeatsAwaitHomeNodes):
		s.recallSessions(p, occ.holding.Key(), done)
	case occ.holding != nil:
		s.closeHolding(p, occ, done)
	case s.TicketExpired(occ.offer):
		s.removeTicket(occ.offer, leases.CauseRanOut)
		done.Offers = append(done.Offers, occ.offer.ID)
	default:
		s.returnToQueues(p, occ.offer)
	}
}

// makeRoomForOccupant tries to move other leases so that an occupant finds room in a running contract (rule U4).
func (s *State) makeRoomForOccupant(p *pools.Pool, occ occupant) bool {
	if occ.offer != nil || !s.HasRule(rules.LeasesMakeRoom) {
		return false
	}
	t := s.withoutOccupant(p, occ)
	c := t.claimInQueue(p, s.requestOf(occ), occ.held.Reservation)
	c.givesBack = s.leasesOf(occ)[0]
	for group := range c.sources().groups {
		if plan := t.makeRoom(c, group, overdraftTier, nil); plan != nil {
			s.makeMoves(plan.moves)
			return true
		}
	}
	return false
}

func (t *Tables) withoutOccupant(p *pools.Pool, occ occupant) *State {
	scratch := t.withScratchCounts()
	scratch.pools().AddUse(p, occ.product, occ.useDelta().Negative())
	return scratch
}

// tryMoveOccupant moves an occupant's seats off the contracts that it must leave, asking for them as a new request
// would, up to lastTier. It returns false, and changes nothing, if there is no room.
func (s *State) tryMoveOccupant(
	p *pools.Pool, occ occupant, mustLeave func(*contracts.Contract) bool, lastTier int,
) bool {
	charged := s.CountingContracts(p, occ.held.Charge)
	firstToLeave := slices.IndexFunc(charged, mustLeave)
	if firstToLeave < 0 {
		return false
	}
	if !s.HasRule(rules.SeatsMoveAsRequests) {
		return s.tryMoveAtOldCost(p, occ, mustLeave, lastTier)
	}
	ask := s.requestOf(occ)
	targets := s.withoutOccupant(p, occ).sourcesFor(p, ask)
	for i, src := range targets {
		if mustLeave(src.Contract) || !occ.endsBy(src.usableUntilMs()) ||
			!contracts.CanTakeOver(src.Contract, charged[firstToLeave], occ.product, occ.held.Charge.GetUnits()) {
			targets[i].free = [tierCount]uint64{}
		}
	}
	for tier := range lastTier + 1 {
		for group := range targets.groups {
			held := occ.held
			held.Count = group.amountNeeded(ask)
			parts := group.split(held.Count, tier)
			if parts == nil {
				continue
			}
			held.Charge = group.charge(parts)
			held.Reserved = min(held.Reserved, held.Count)
			if s.chargeAllowsSessions(p, held, occ) && s.tryRecharge(p, occ, held) {
				return true
			}
		}
	}
	return false
}

// recallSessions ends a key's newest sessions, until the others fit into the holdings whose contracts continue.
func (s *State) recallSessions(p *pools.Pool, key string, done *fsmpb.Expired) {
	// Holdings can swap seats, so if two have lost their contracts, the two newest close.
	newestFirst := s.HoldingsOf(key)
	staying := newestFirst
	for _, holding := range newestFirst {
		if s.HoldingLapsed(p, holding) {
			staying = staying[1:]
		}
	}
	room := lists.Sum(staying, func(x *leases.Holding) uint64 { return x.Connections })
	running := slices.DeleteFunc(s.SessionsOf(key, math.MaxInt), (*leases.Lease).Withdrawn)
	kept := min(room, uint64(len(running)))
	for _, l := range running[kept:] {
		s.endWithLicense(l, done)
	}
	// The newest holding may still be open, because a lease that an isolated node may be extending is only withdrawn,
	// and keeps its seat for now.
	s.chooseSeatsOfNewestHolding(p, key, false)
}

// chooseSeatsOfNewestHolding chooses the seats of a key's newest holding, by swapping seats with an older holding if
// necessary:
//
//   - If wantLapsed is true, it gets seats of an ended contract. Only the newest holding can close, so these seats are
//     then freed first.
//   - Otherwise it gets seats of a running contract, because its contract decides until when all sessions may run.
//
// If the oldest of Ann's three holdings loses its contract, she thus loses only the sessions of the newest.
func (s *State) chooseSeatsOfNewestHolding(p *pools.Pool, key string, wantLapsed bool) {
	if key == "" || len(p.MoreContracts) == 0 || !s.HasRule(rules.SharedSeatsAwaitHomeNodes) {
		return
	}
	all := s.HoldingsOf(key)
	hasWantedSeats := func(x *leases.Holding) bool { return s.HoldingLapsed(p, x) == wantLapsed }
	if i := slices.IndexFunc(all, hasWantedSeats); i > 0 {
		s.swapSeats(all[i], all[0])
	}
}

func (s *State) swapSeats(a, b *leases.Holding) {
	s.quietly(func() {
		s.setHeld(holdingOccupant(a), b.Held)
		s.setHeld(holdingOccupant(b), a.Held)
	})
}

// isMovable reports whether an occupant may continue under another contract when its own has ended.
func (t *Tables) isMovable(occ occupant) bool {
	if occ.holding != nil && t.HasRule(rules.SharedSeatsAwaitHomeNodes) {
		running := slices.ContainsFunc(t.leasesOf(occ), func(l *leases.Lease) bool { return !l.Withdrawn() })
		return running && occ.holding.Borrow == 0
	}
	l, hadSuccessor := occ.lease, len(occ.held.Charge.GetSuccessors()) > 0 // which was refunded
	return l == nil || (!l.Borrow || hadSuccessor) && !l.Lingering && !l.Withdrawn()
}

// SettleStock brings a pool up to date after one of its contracts has begun or ended. Seats of an ended contract move
// to the others, or end. The Expire command calls it at Stock.DueMs, which so also shows how far the move has come:
//
//	now                 a contract has ended, and its seats have yet to move
//	now + 1 ms          one command couldn't move them all, and the next continues
//	a contract's start  nothing more can move; the size is divided again at that start
//	0                   nothing more can move, and nothing is planned
func (s *State) SettleStock(p *pools.Pool, done *fsmpb.Expired) {
	p = s.Restock(s.setStockDue(p, 0))
	if !s.handOver(p, done) {
		s.setStockDue(p, s.Now.WallMs+1)
		return
	}
	if s.UsesEndedContract(p) {
		for _, occ := range s.occupants(p, s.ContractHasEnded) {
			if done.Moved+uint64(len(done.Leases)) >= base.ExpireLimit || s.Recorder.NearlyFull() {
				s.setStockDue(p, s.Now.WallMs+1) // the next Expire continues
				return
			}
			// An ended successor alone changes nothing.
			if slices.ContainsFunc(s.ContractsOfCharge(p, occ.held.Charge), s.ContractHasEnded) {
				s.leaveEndedContracts(p, occ, done)
			}
		}
		// Restock set DueMs to now, because seats of the ended contract were still in use.
		p = s.Restock(s.setStockDue(p, 0))
		if s.UsesEndedContract(p) && s.HasRule(rules.IsolatedSeatsBlockNothing) {
			// The remaining seats wait for their home nodes, so running again at once wouldn't help.
			p = s.setStockDue(p, s.NextContractStartMs(p))
		}
	}
	s.DropImpossibleTicketsAround(p)
	s.WakeContracts(p.Contracts()...)
}

// moveOnRenewal tries to move the seats of a renewed lease if their contract ends before the lease would, is overdrawn,
// is a trial, or would no longer grant the lease. The response to the renewal then gives the program the signed proof
// of its new contract. It returns the updated lease.
func (s *State) moveOnRenewal(p *pools.Pool, l *leases.Lease) *leases.Lease {
	if s.SharesBorrow(l) {
		return l // the borrow's token names its contracts
	}
	occ := s.occupantOf(l)
	line := cmp.Or(occ.held.Charge.GetUnits(), occ.product)
	// Take the requirements of this lease alone, even if it shares its seat with others.
	ask := s.requestOf(occupant{product: occ.product, held: occ.held, lease: l})
	mustLeave := func(c *contracts.Contract) bool {
		bought, _ := c.ProductLine(line)
		lapses := c.HasEnded(s.Now) || c.StartMs() > s.Now.WallMs || c.EndsMs() < l.EndsMs+s.Now.PauseMs
		if lapses || s.UseOfLine(c.Key(), line).Used > bought.Quantity {
			return true
		}
		wouldDeny := s.HasRule(rules.SeatsMoveAsRequests) && s.Fitness(c, ask) != contracts.ServesRequest
		return wouldDeny || s.YieldsToPurchases(c) // a trial is used only while no purchased seat is free
	}
	if s.tryMoveOccupant(p, occ, mustLeave, boughtTier) {
		s.wakeAtNextExpire(p)
	}
	l = s.LeaseTable().Row(l.ID)
	return l
}
