package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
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
		if !open || !slices.ContainsFunc(s.contractsOfCharge(p, s.seatsOf(holding).held.Charge), ended) {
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
		sharers := s.holdingOn(occ.lease)
		s.endWithLicense(occ.lease, done)
		if sharers != nil {
			s.leaveEndedContracts(p, holdingOccupant(sharers), ended, done)
		}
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

// This part has the last step of moving seats to another contract: updating the counts. The seats belong to an
// occupant, which is a lease, an offer to a queued request (a ticket), or a holding that several leases share.
//
// A move can change how much of the pool the seats take. Suppose that 2 seats cost 5 units each in contract A, and 8 in
// contract B:
//
//	seats     Charge names  Count (takenDelta().used is the same number, but signed)
//	occ.held  A             10
//	newSeats  B             16
//
// costChange is then 6.

// tryRecharge replaces an occupant's seats with newSeats, and updates all counts. If the pool or its limits have no
// room for the 6 additional units, it returns false and changes nothing.
func (s *State) tryRecharge(p *Pool, occ occupant, newSeats SeatCount) bool {
	if s.HasRule(rules.SeatsMoveAsRequests) && newSeats.Charge != nil {
		newSeats.Charge = store.Clone(newSeats.Charge)
		// Keep the program's release date, so that a later move can choose a contract that covers this version.
		newSeats.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
		// Make renewals send the program the vendor's custom values from B.
		newSeats.Charge.Moved = true
	}
	next := occ
	next.held = newSeats
	costChange := newSeats.takenDelta().used - occ.held.takenDelta().used
	if costChange != 0 && !s.canChangeCost(p, occ, newSeats.Count) {
		return false
	}
	// Return 10 units to A, and take 16 from B. useDelta also says whether they are borrowed or offered.
	s.changeUse(p, occ.product, occ.useDelta().negative())
	s.changeUse(p, occ.product, next.useDelta())
	if occ.holding != nil && s.needsMarks() {
		// B's terms may let a ticket share the holding where A's didn't. If any tickets exist (needsMarks), have the
		// pool's queue checked at the end of the command.
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID})
	}
	if costChange == 0 {
		s.setHeld(occ, newSeats)
	} else {
		s.setHeldAtNewCost(occ, newSeats, costChange)
	}
	return true
}

// setHeldAtNewCost is like setHeld, for seats that take costChange more units than before. It also updates the counts
// for the limits on users and groups, and records the change in the audit trail.
func (s *State) setHeldAtNewCost(occ occupant, newSeats SeatCount, costChange int64) {
	s.tallyOccupant(store.Remove, occ)
	updated := s.setHeld(occ, newSeats)
	s.tallyOccupant(store.Add, updated)
	switch {
	case occ.offer != nil:
		s.recordTicket(CostChanged, NoCause, occ.offer, costChange)
	case newSeats.Count == 0:
		s.recordLease(borrowShared, NoCause, s.leasesOf(occ)[0], costChange)
	case occ.held.Count == 0:
		s.recordLease(borrowUnshared, NoCause, s.leasesOf(occ)[0], costChange)
	default:
		s.recordLease(CostChanged, NoCause, s.leasesOf(occ)[0], costChange)
	}
}

// canChangeCost reports whether the cost of an occupant's seats can change to count units.
func (t *Tables) canChangeCost(p *Pool, occ occupant, count uint64) bool {
	increase := Claimant{product: occ.product, count: contracts.Excess(count, occ.held.Count)}
	switch {
	case occ.holding != nil && t.Holding(occ.holding.Key()).Number > 0:
		// A user with 3 sessions, at 2 per seat, has holdings 0 and 1 under one key, and t.Holding returns the last.
		// All of them must cost the same, so one can't change its cost alone.
		return false
	case increase.count == 0:
		return true
	case p.Product(occ.product) == nil:
		return false // the pool no longer has the product
	case occ.offer != nil && t.RequesterOf(p, occ.offer.Ask).wouldExceedLimit(occ.product, increase.count):
		return false
	}
	_, shortage := t.fitPool(p, increase)
	atLimit := func(l *Lease) bool { return t.HolderOf(p, l).wouldExceedLimit(occ.product, increase.count) }
	return shortage == nil && !slices.ContainsFunc(t.leasesOf(occ), atLimit)
}

// A holding is a seat that several leases (sessions) share. It has lapsed if its contract has ended. This file ends
// sessions when a lapsed holding can't move to another contract.
//
// For example, with three sessions per seat, Ann's seven sessions need three holdings, which have the same key. Only
// the newest gains and loses sessions, and can close. If the oldest lapses, she still has two seats, and so loses only
// one session:
//
//	                                  oldest     middle  newest
//	at first                          3, lapsed  3       1
//	just before a lease is removed    3          3       1, lapsed
//	afterwards                        3          3       closed
//
// The swap in the second row is part of removing any lease: preferFreeingEndedSeats calls chooseSeatsOfNewestHolding.

// recallSessions ends the newest sessions of a holding key, until the others fit into the holdings whose contracts
// continue.
func (s *State) recallSessions(p *Pool, key string, done *fsmpb.Expired) {
	room := s.sessionsThatCanStay(p, key)
	running := slices.DeleteFunc(s.sessionsOf(key, math.MaxInt), (*Lease).Withdrawn)
	kept := min(room, uint64(len(running)))
	for _, l := range running[kept:] {
		s.endWithLicense(l, done)
	}
	// The newest holding may still be open, because a lease that an isolated node may be extending is only withdrawn,
	// and keeps its seat for now.
	s.chooseSeatsOfNewestHolding(p, key, false)
}

// sessionsThatCanStay returns how many sessions of a key still have a seat. Holdings can swap seats, and close from the
// newest to the oldest. So if two holdings have lost their contracts, the two newest close, and the others stay.
func (t *Tables) sessionsThatCanStay(p *Pool, key string) (sessions uint64) {
	newestFirst := t.HoldingsOf(key)
	closing := 0
	for _, holding := range newestFirst {
		if t.HoldingLapsed(p, holding) {
			closing++
		}
	}
	for _, holding := range newestFirst[closing:] {
		sessions += holding.Connections
	}
	return sessions
}

// HoldingLapsed reports whether a holding has seats of a contract that has ended.
func (t *Tables) HoldingLapsed(p *Pool, x *Holding) bool {
	ended := func(c *contracts.Contract) bool { return c.HasEnded(t.Now) }
	return slices.ContainsFunc(t.contractsOfCharge(p, t.seatsOf(x).held.Charge), ended)
}

// chooseSeatsOfNewestHolding chooses the seats of a key's newest holding, by swapping seats with an older holding if
// necessary:
//
//   - If wantLapsed is true, it gets seats of an ended contract. Only the newest holding can close, so these seats are
//     then freed first.
//   - Otherwise it gets seats of a running contract, because its contract decides until when all sessions may run.
//
// It does nothing if the key has no such seats, if the pool has only one contract, or when it replays a log entry from
// before swaps were introduced (SharedSeatsAwaitHomeNodes).
func (s *State) chooseSeatsOfNewestHolding(p *Pool, key string, wantLapsed bool) {
	if key == "" || len(p.MoreContracts) == 0 || !s.HasRule(rules.SharedSeatsAwaitHomeNodes) {
		return
	}
	all := s.HoldingsOf(key)
	hasWantedSeats := func(x *Holding) bool { return s.HoldingLapsed(p, x) == wantLapsed }
	if i := slices.IndexFunc(all, hasWantedSeats); i > 0 {
		newest := all[0]
		s.swapSeats(p, all[i], newest)
	}
}

func (s *State) swapSeats(p *Pool, a, b *Holding) {
	s.setHeld(occupant{holding: a}, b.Held)
	s.setHeld(occupant{holding: b}, a.Held)
	if a.Held.Count != b.Held.Count {
		// Limits count a key's sessions with the cost of its oldest holding.
		s.RecountLimits(p)
	}
}

// occupant is a lease, a holding (a seat that several leases share), or an offer to a queued request. Exactly one of
// the last three fields is set.
type occupant struct {
	product string
	held    SeatCount
	lease   *Lease
	holding *Holding
	offer   *Ticket
}

// isMovable reports whether an occupant may continue under another contract. Three kinds of lease may not: a borrow,
// which works offline; a lingering lease, which was checked in but is kept for its user; and a withdrawn lease, which
// was ended but whose program may still be running. A holding may, unless all its leases are withdrawn,
// or it shares a borrow.
func (t *Tables) isMovable(occ occupant) bool {
	if occ.holding != nil && t.HasRule(rules.SharedSeatsAwaitHomeNodes) {
		running := slices.ContainsFunc(t.leasesOf(occ), func(l *Lease) bool { return !l.Withdrawn() })
		return running && occ.holding.Borrow == 0
	}
	if occ.lease == nil {
		return true
	}
	return !occ.lease.Borrow && !occ.lease.Lingering && !occ.lease.Withdrawn()
}

// occupantOf returns the occupant of the seats that a lease uses, which is the lease itself unless it shares them.
func (t *Tables) occupantOf(l *Lease) occupant {
	if key := l.HoldingKey(); key != "" {
		return t.seatsOf(t.Holding(key))
	}
	return occupant{product: l.Product, held: l.Held, lease: l}
}

// seatsOf returns the occupant of the seats that a holding's sessions use: a borrow, or else the holding itself.
func (t *Tables) seatsOf(x *Holding) occupant {
	if borrow := t.borrowUnder(x); borrow != nil {
		return t.occupantOf(borrow)
	}
	return holdingOccupant(x)
}

func holdingOccupant(x *Holding) occupant {
	return occupant{product: x.Product, held: x.Held, holding: x}
}

// leasesOf returns the leases that use an occupant's seats.
func (t *Tables) leasesOf(occ occupant) []*Lease {
	switch {
	case occ.holding != nil:
		return t.sessionsOf(occ.holding.Key(), math.MaxInt)
	case occ.lease != nil:
		return []*Lease{occ.lease}
	}
	return nil
}

// endsBy reports whether an occupant can be made to stop by a wall time. A borrow works offline, and so can't be
// stopped before its own end.
func (occ occupant) endsBy(ms int64) bool {
	return occ.lease == nil || !occ.lease.Borrow || occ.lease.EndsMs <= ms
}

// chargeOf returns the contracts to which a lease's seats are charged. It returns nil for a pool without a Stock, which
// charges everything to its only contract.
func (t *Tables) chargeOf(p *Pool, l *Lease) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	return t.occupantOf(l).held.Charge
}

// occupants returns a pool's occupants that have seats of a matching contract: first running programs, the oldest
// first, then lingering leases, then offers. It reads all leases of the pool, which is too slow for a checkout or a
// renewal.
func (t *Tables) occupants(p *Pool, matches func(*contracts.Contract) bool) (list []occupant) {
	add := func(occ occupant) {
		if occ.held.Count > 0 && slices.ContainsFunc(t.contractsOfCharge(p, occ.held.Charge), matches) {
			list = append(list, occ)
		}
	}
	leases := t.LeasesByAge(p)
	seenKeys := map[string]bool{}
	addOccupantsOf := func(l *Lease) {
		key := l.HoldingKey()
		if key == "" {
			add(t.occupantOf(l))
		} else if !seenKeys[key] {
			seenKeys[key] = true
			// More leases than one seat allows take several holdings, which have the same key.
			for _, x := range t.HoldingsOf(key) {
				add(holdingOccupant(x))
			}
		}
	}
	for _, l := range leases {
		if !l.Lingering {
			addOccupantsOf(l)
		}
	}
	for _, l := range leases {
		if l.Lingering {
			addOccupantsOf(l)
		}
	}
	for _, x := range t.PoolTickets(p, math.MaxInt) {
		// add skips the tickets without an offer, which have no seats.
		add(occupant{product: x.Ask.Product, held: x.Held, offer: x})
	}
	return list
}

// setHeld stores an occupant with other seats, and returns it. It does not change any count.
func (s *State) setHeld(occ occupant, held SeatCount) occupant {
	occ.held = held
	switch {
	case occ.lease != nil:
		occ.lease = store.Edit(occ.lease)
		occ.lease.Held = held
		s.LeaseTable.Set(&s.Checksum, occ.lease.ID, occ.lease)
	case occ.holding != nil:
		occ.holding = store.Edit(occ.holding)
		occ.holding.Held = held
		occ.holding.Borrow = 0
		s.setHolding(occ.holding)
	default:
		occ.offer = store.Edit(occ.offer)
		occ.offer.Held = held
		s.TicketTable.Set(&s.Checksum, occ.offer.ID, occ.offer)
	}
	return occ
}

// tallyOccupant adds an occupant's seats to the counts for the pool's limits on users and groups, or removes them.
func (t *Tables) tallyOccupant(d store.Direction, occ occupant) {
	t.tallyOffer(d, occ.offer)
	for _, l := range t.leasesOf(occ) {
		t.tallyLease(d, l)
	}
}

// useDelta returns the change that an occupant makes to the seat counts.
func (occ occupant) useDelta() useDelta {
	delta := occ.held.takenDelta()
	if occ.offer != nil {
		delta.offered = delta.used
	} else if occ.lease != nil && occ.lease.Borrow {
		delta.borrowed = delta.used
	}
	delta.isStandby = occ.lease != nil && occ.lease.Standby() != nil
	return delta
}

// A pool can draw on several contracts, and each seat in use is charged to one of them. Suppose that contract A ends in
// June and B in December. Programs with A's seats should keep running in July, so licet moves their seats to B: at a
// lease's last renewals before A ends (moveOnRenewal), or else once A has ended (SettleStock).
//
// Seats move one occupant at a time: a lease, several leases that share a seat, or an offer to a queued request. A line
// is the name under which contracts count the seats: the product, or the units in which it is priced.
//
// A pool's stock divides its size among its contracts. Stock.DueMs says when the leader's Expire command next calls
// SettleStock, and so also shows how far the move has come:
//
//	now                 A has ended, and its seats have yet to move
//	now + 1 ms          one command couldn't move them all, and the next continues
//	a contract's start  nothing more can move; the size is divided again at that start
//	0                   nothing more can move, and nothing is planned
//
// Under today's rules, every call of HasRule returns true. The other branches serve to replay old log entries.

// SettleStock brings a pool up to date after one of its contracts has begun or ended. Seats of an ended contract
// move to the others, or end (rule U1). The Expire command calls it at the deadline that setStockDue has set, and
// collects the results in done.
func (s *State) SettleStock(p *Pool, done *fsmpb.Expired) {
	p = s.clearDeadlineAndRestock(p)
	if s.usesEndedContract(p) {
		ended := func(c *contracts.Contract) bool { return c.HasEnded(s.Now) }
		for _, occ := range s.occupants(p, ended) {
			movedOrEnded := done.Moved + uint64(len(done.Leases))
			if movedOrEnded >= base.ExpireLimit || s.Recorder.NearlyFull() {
				// This command has done as much as it may, or its record of changes is nearly full. The next Expire
				// continues a millisecond later.
				s.setStockDue(p, s.Now.WallMs+1)
				return
			}
			s.leaveEndedContracts(p, occ, ended, done)
		}
		// The call at the top set DueMs to now, because A's seats were still in use. Compute it again without them.
		p = s.clearDeadlineAndRestock(p)
		if s.usesEndedContract(p) && s.HasRule(rules.IsolatedSeatsBlockNothing) {
			// Some seats can neither move nor be freed yet. A lease's home node may extend it during a network
			// partition, so its seats stay taken until that node confirms the end. Running again at once wouldn't help,
			// so wait until the next contract begins.
			p = s.setStockDue(p, s.nextContractStartMs(p))
		}
	}
	s.DropImpossibleTicketsAround(p)
	s.WakeContracts(p.Contracts()...)
}

// clearDeadlineAndRestock divides the pool's size among its contracts again, and returns the updated pool. Restock sets
// a new deadline: normally the next start of a contract, but now if seats of an ended contract are still in use.
func (s *State) clearDeadlineAndRestock(p *Pool) *Pool {
	const notDue = 0
	return s.Restock(s.setStockDue(p, notDue))
}

// usesEndedContract reports whether a pool that has not ended still has seats of a contract that has.
func (t *Tables) usesEndedContract(p *Pool) (found bool) {
	if len(p.MoreContracts) == 0 || t.PoolHasEnded(p) {
		return false
	}
	t.UseOf(p).eachUsedLine(func(contract, _ string, _ uint64) {
		found = found || t.ContractNamed(contract).HasEnded(t.Now)
	})
	return found
}

// moveOnRenewal tries to move the seats of a renewed lease if their contract ends before the lease would, is overdrawn,
// is a trial, or would no longer grant the lease. The response to the renewal then gives the program the signed proof
// of its new contract. It returns the updated lease.
func (s *State) moveOnRenewal(p *Pool, l *Lease) *Lease {
	if s.sharesBorrow(l) {
		return l // the borrow's token names its contracts
	}
	occ := s.occupantOf(l)
	line := cmp.Or(occ.held.Charge.GetUnits(), occ.product) // a product priced in units draws on their line
	// Take the requirements of this lease alone, even if it shares its seat with others.
	ask := s.requestOf(occupant{product: occ.product, held: occ.held, lease: l})
	mustLeave := func(c *contracts.Contract) bool {
		inForce := !c.HasEnded(s.Now) && c.StartMs() <= s.Now.WallMs
		leaseEndWallMs := l.EndsMs + s.Now.PauseMs // EndsMs is on the lease clock, which pauses without a leader
		if !inForce || c.EndsMs() < leaseEndWallMs {
			return true
		}
		bought, _ := c.ProductLine(line)
		if overdrawn := s.UseOfLine(c.Key(), line).Used > bought.Quantity; overdrawn {
			return true
		}
		wouldDeny := s.HasRule(rules.SeatsMoveAsRequests) && s.fitness(c, ask) != servesRequest
		return wouldDeny || s.yieldsToPurchases(c) // a trial is used only while no purchased seat is free
	}
	// boughtTier allows only purchased seats, not the overdraft. If none is free, the lease stays where it is.
	moved := s.tryMoveOccupant(p, occ, mustLeave, boughtTier)
	ticketsWait := s.queues.Keys.Len() > 0
	if moved && ticketsWait && !s.HasRule(rules.QueuesAreServedLast) {
		// Today, every command ends by offering freed seats to the queues. Earlier rules leave that to the next Expire.
		s.setStockDue(p, s.Now.WallMs)
	}
	l, _ = s.LeaseTable.Get(l.ID)
	return l
}

// amountAboutToMove returns how many seats or units of a line have yet to move off a pool's ended contracts. If A still
// has 3, new requests must leave 3 of B's seats free for them.
func (t *Tables) amountAboutToMove(p *Pool, line string) (n uint64) {
	if len(p.MoreContracts) == 0 {
		return 0
	}
	for _, c := range t.ContractsOfPool(p) {
		if !c.HasEnded(t.Now) {
			continue
		}
		// Seats that SettleStock has left behind will never move. Only earlier rules count them.
		if t.awaitsSettleStock(p, c) || !t.HasRule(rules.IsolatedSeatsBlockNothing) {
			n += t.UseOf(p).usedOfLine(c.Key(), line)
		}
	}
	return n
}

// awaitsSettleStock reports whether SettleStock has yet to finish moving a pool's seats off a contract. c.HasEnded must
// be true, which goes by the clock. The flag c.Ended is set later, when an Expire command handles that end.
func (t *Tables) awaitsSettleStock(p *Pool, c *contracts.Contract) bool {
	if !c.Ended {
		return true // the move has not begun
	}
	// An unfinished SettleStock is due again within a millisecond. A later deadline is only the start of a contract.
	return p.Stock.DueMs != 0 && p.Stock.DueMs <= t.Now.WallMs+1
}
