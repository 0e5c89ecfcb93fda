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

// Seats that are in use can move to another contract of their pool, for example when their contract ends (rule U1).
// The terms are:
//
//   - The charge of some seats says which contracts they come from. A line is one product of a contract.
//   - A pool's stock divides the pool's size among its contracts.
//   - A contract's seats come in tiers, which a pool uses in order: the seats promised to the pool, all bought seats,
//     and the overdraft.
//   - Some products are paid for in units, and each contract has its own cost per seat. A move can thus change how
//     much of the pool the same seats take.
//   - A holding is a seat that several leases (sessions) share. With three sessions per seat, a person's seven sessions
//     need three holdings. These have the same key, and only the newest of them gains and loses sessions.
//   - A lingering lease was checked in, but still keeps its seats for its user.
//   - A withdrawn lease has been ended, but keeps its seats because its program may still be running.
//
// Follows reports whether the cluster has adopted a change of the rules. The earlier behaviour stays, because old log
// entries must give the same results when they are replayed.

// occupant is a lease, a holding or an offer to a queued request: anything that has seats. Exactly one of the last
// three fields is set.
type occupant struct {
	product string
	held    SeatCount
	lease   *Lease
	holding *Holding
	offer   *Ticket
}

// isMovable reports whether an occupant may continue under another contract that has room for it. Borrows,
// lingering leases and withdrawn leases may not. A holding may, unless all its sessions are withdrawn.
func (t *Tables) isMovable(occ occupant) bool {
	if occ.holding != nil && t.Follows(rules.SharedSeatsAwaitHomeNodes) {
		return slices.ContainsFunc(t.leasesOf(occ), func(l *Lease) bool { return !l.Withdrawn() })
	}
	if occ.lease == nil {
		return true
	}
	return !occ.lease.Borrow && !occ.lease.Lingering && !occ.lease.Withdrawn()
}

// occupantOf returns the occupant of the seats that a lease uses: its holding, or else the lease itself.
func (t *Tables) occupantOf(l *Lease) occupant {
	if key := l.HoldingKey(); key != "" {
		return holdingOccupant(t.Holding(key))
	}
	return occupant{product: l.Product, held: l.Held, lease: l}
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

// requestOf returns the request that another contract must be able to grant to take an occupant over. It combines the
// requirements of all the occupant's sessions, such as the latest release date. A borrow asks for its remaining days.
func (t *Tables) requestOf(occ occupant) *fsmpb.Checkout {
	if occ.offer != nil {
		return occ.offer.Ask
	}
	ask := &fsmpb.Checkout{Product: occ.product, Count: occ.held.seats(), ReleasedMs: occ.held.Charge.GetReleasedMs()}
	for _, l := range t.leasesOf(occ) {
		if details := l.Details; details != nil && t.Follows(rules.SeatsMoveAsRequests) {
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

// endsBy reports whether an occupant can be made to stop by a wall time. A borrow works offline, and so can't be
// stopped before its own end.
func (occ occupant) endsBy(ms int64) bool {
	return occ.lease == nil || !occ.lease.Borrow || occ.lease.EndsMs <= ms
}

// chargeOf returns the charge of the seats that a lease uses.
func (t *Tables) chargeOf(p *Pool, l *Lease) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	return t.occupantOf(l).held.Charge
}

// occupants returns a pool's occupants that have seats of a matching contract: first running programs, the oldest
// first, then lingering leases, then offers. It reads all leases of the pool, so only changes of contracts may call it.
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
		s.setHolding(occ.holding)
	default:
		occ.offer = store.Edit(occ.offer)
		occ.offer.Held = held
		s.TicketTable.Set(&s.Checksum, occ.offer.ID, occ.offer)
	}
	return occ
}

// tryMoveOccupant charges an occupant's seats to other contracts than those for which mustLeave returns true, using the
// tiers up to lastTier. It asks for the seats as a new request would (rule U1). It returns false, and changes
// nothing, if there is no room.
func (s *State) tryMoveOccupant(p *Pool, occ occupant, mustLeave func(*contracts.Contract) bool, lastTier int) bool {
	charged := s.contractsOfCharge(p, occ.held.Charge)
	firstToLeave := slices.IndexFunc(charged, mustLeave)
	if firstToLeave < 0 {
		return false
	}
	if !s.Follows(rules.SeatsMoveAsRequests) {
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
	s.addUse(p, occ.product, occ.held.freedDelta())
	all := s.sourcesFor(p, ask, nil)
	s.addUse(p, occ.product, occ.held.takenDelta())
	for i, src := range all {
		suitable := !mustLeave(src.Contract) && occ.endsBy(src.usableUntilMs()) &&
			canTakeOver(src.Contract, from, occ.product, occ.held.Charge.GetUnits())
		if !suitable {
			all[i].free = [tierCount]uint64{}
		}
	}
	return all
}

// tryMoveAtOldCost is tryMoveOccupant under earlier rules. Only the part of the charge that is on the contracts to
// leave moves, and each seat costs what it did before.
func (s *State) tryMoveAtOldCost(p *Pool, occ occupant, mustLeave func(*contracts.Contract) bool, lastTier int) bool {
	old := occ.held.Charge
	ask := store.Clone(s.requestOf(occ))
	ask.ReleasedMs = old.GetReleasedMs()
	var from *contracts.Contract
	var moving uint64
	var staying base.Quantities
	for _, part := range p.ChargedTo(old, occ.held.Count) {
		if c, _ := s.ContractTable.Get(part.Name); mustLeave(c) {
			from = c
			moving += part.N
		} else {
			staying = append(staying, base.Quantity{Name: part.Name, N: part.N})
		}
	}
	var to sources
	for _, c := range s.ContractsOfPool(p) {
		if !mustLeave(c) && s.fitness(c, ask) == servesRequest && canTakeOver(c, from, occ.product, old.GetUnits()) {
			to = append(to, s.newSource(p, c, occ.product, old.GetCost()))
		}
	}
	parts := to.split(moving, lastTier)
	held := occ.held
	held.Charge = &fsmpb.Charge{
		Contracts:  staying.Plus(parts).Proto(),
		Units:      old.GetUnits(),
		Cost:       old.GetCost(),
		ReleasedMs: ask.ReleasedMs,
	}
	if parts == nil {
		return false // the other contracts have too few free seats
	}
	return s.tryRecharge(p, occ, held)
}

// tryRecharge replaces an occupant's seats with held, and updates all counts. If the new seats cost more, the pool and
// its limits must have room for the difference. Without that room, it returns false and changes nothing.
func (s *State) tryRecharge(p *Pool, occ occupant, held SeatCount) bool {
	if s.Follows(rules.SeatsMoveAsRequests) {
		held.Charge = store.Clone(held.Charge)
		held.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
		held.Charge.Moved = true
	}
	next := occ
	next.held = held
	costChange := held.takenDelta().used - occ.held.takenDelta().used
	if costChange != 0 && !s.canChangeCost(p, occ, held.Count) {
		return false
	}
	s.changeUse(p, occ.product, occ.useDelta().negative())
	s.changeUse(p, occ.product, next.useDelta())
	if occ.holding != nil && s.needsMarks() {
		// Under its new contracts, waiting tickets may be able to join the holding. Mark the pool to have them checked.
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID})
	}
	if costChange == 0 {
		s.setHeld(occ, held)
	} else {
		s.setHeldAtNewCost(occ, held, costChange)
	}
	return true
}

// setHeldAtNewCost is like setHeld, for seats that take costChange more units than before. It also updates the counts
// for the limits on users and groups, and records the change in the audit trail.
func (s *State) setHeldAtNewCost(occ occupant, held SeatCount, costChange int64) {
	s.tallyOccupant(store.Remove, occ)
	updated := s.setHeld(occ, held)
	s.tallyOccupant(store.Add, updated)
	if occ.offer != nil {
		s.recordTicket(CostChanged, NoCause, occ.offer, costChange)
	} else {
		s.recordLease(CostChanged, NoCause, s.leasesOf(occ)[0], costChange)
	}
}

// canChangeCost reports whether the cost of an occupant's seats can change to count units.
func (t *Tables) canChangeCost(p *Pool, occ occupant, count uint64) bool {
	increase := Claimant{product: occ.product, count: contracts.Excess(count, occ.held.Count)}
	switch {
	case occ.holding != nil && t.Holding(occ.holding.Key()).Number > 0:
		// Holdings are numbered from 0, so the key has several, and they must all cost the same.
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

// canTakeOver reports whether seats can move from one contract to the contract c. Both must count the product in the
// same way. If a revision has dropped the product from the old contract, only the units are compared.
func canTakeOver(c, from *contracts.Contract, product, units string) bool {
	if sameUnits := c.Doc.Terms[product].Uses == units; !sameUnits {
		return false
	}
	_, stillGranted := from.Doc.Products[product]
	return !stillGranted || SameSeatDefinition(c, from, product)
}

// moveOnRenewal tries to move the seats of a renewed lease if their contract ends before the lease would, is overdrawn,
// is a trial, or would no longer grant the lease. The response to the renewal then gives the program the signed proof
// of its new contract. It returns the updated lease.
func (s *State) moveOnRenewal(p *Pool, l *Lease) *Lease {
	occ := s.occupantOf(l)
	line := cmp.Or(occ.held.Charge.GetUnits(), occ.product)
	// Take the requirements of this lease alone, even if it shares a holding with others.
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
		wouldDeny := s.Follows(rules.SeatsMoveAsRequests) && s.fitness(c, ask) != servesRequest
		return wouldDeny || s.yieldsToPurchases(c)
	}
	moved := s.tryMoveOccupant(p, occ, mustLeave, boughtTier)
	ticketsWait := s.queues.Keys.Len() > 0
	if moved && ticketsWait && !s.Follows(rules.QueuesAreServedLast) {
		// Under earlier rules, a renewal can't offer the freed seats to a queue. Have the next Expire command do so.
		s.setStockDue(p, s.Now.WallMs)
	}
	l, _ = s.LeaseTable.Get(l.ID)
	return l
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
				// This command has done as much as it may. The next Expire continues a millisecond later.
				s.setStockDue(p, s.Now.WallMs+1)
				return
			}
			s.leaveEndedContracts(p, occ, ended, done)
		}
		p = s.clearDeadlineAndRestock(p)
		if s.usesEndedContract(p) && s.Follows(rules.IsolatedSeatsBlockNothing) {
			// The remaining leases are withdrawn. Their seats are freed when their home nodes, which could extend them
			// during a network partition, confirm the end. Nothing is left to do until the next contract begins.
			p = s.setStockDue(p, s.nextContractStartMs(p))
		}
	}
	s.DropImpossibleTicketsAround(p)
	s.WakeContracts(p.Contracts()...)
}

// clearDeadlineAndRestock cancels the pending call of SettleStock, and divides the pool's size among its contracts
// again. It returns the updated pool.
func (s *State) clearDeadlineAndRestock(p *Pool) *Pool {
	const notDue = 0
	return s.Restock(s.setStockDue(p, notDue))
}

// leaveEndedContracts moves an occupant's seats off the contracts that have ended, or else ends its use of them.
func (s *State) leaveEndedContracts(p *Pool, occ occupant, ended func(*contracts.Contract) bool, done *fsmpb.Expired) {
	if occ.holding != nil {
		// Ending another holding of the same key may have changed this one.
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
	switch {
	case occ.lease != nil:
		s.endOrWithdrawLease(p, occ.lease, done)
	case occ.holding != nil && s.Follows(rules.SharedSeatsAwaitHomeNodes):
		s.recallSessions(p, occ.holding.Key(), done)
	case occ.holding != nil:
		s.closeHolding(p, occ, done)
	case s.ticketExpired(occ.offer):
		s.removeTicket(p, occ.offer, CauseRanOut)
		done.Offers = append(done.Offers, occ.offer.ID)
	default:
		s.returnToQueues(p, occ.offer)
	}
}

// recallSessions ends the newest sessions of a holding key, until the others fit into the holdings whose contracts
// continue.
func (s *State) recallSessions(p *Pool, key string, done *fsmpb.Expired) {
	room := s.sessionsThatCanStay(p, key)
	running := slices.DeleteFunc(s.sessionsOf(key, math.MaxInt), (*Lease).Withdrawn)
	kept := min(room, uint64(len(running)))
	for _, l := range running[kept:] {
		s.endOrWithdrawLease(p, l, done)
	}
	const notLapsed = false // the remaining sessions run under a contract that continues
	s.chooseSeatsOfNewestHolding(p, key, notLapsed)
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
	return slices.ContainsFunc(t.contractsOfCharge(p, x.Held.Charge), ended)
}

// chooseSeatsOfNewestHolding chooses the seats of a key's newest holding, by swapping seats with an older holding if
// necessary:
//
//   - If wantLapsed is true, it gets seats of an ended contract. Only the newest holding can close, so these seats are
//     then freed first.
//   - Otherwise it gets seats of a running contract, because its contract decides until when all sessions may run.
//
// It does nothing if the key has no such seats.
func (s *State) chooseSeatsOfNewestHolding(p *Pool, key string, wantLapsed bool) {
	if key == "" || len(p.MoreContracts) == 0 || !s.Follows(rules.SharedSeatsAwaitHomeNodes) {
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

// closeHolding is recallSessions under earlier rules, which didn't wait for home nodes. It swaps the occupant's
// seats into the key's newest holding, and closes that holding by ending as many sessions as it has.
func (s *State) closeHolding(p *Pool, occ occupant, done *fsmpb.Expired) {
	newest := s.Holding(occ.holding.Key())
	sessions := s.leasesOf(occ)
	s.swapSeats(p, occ.holding, newest)
	kept := uint64(len(sessions)) - newest.Connections
	for _, l := range sessions[kept:] {
		s.RemoveLease(p, l, CausePoolEnded)
		done.Leases = append(done.Leases, l.ID)
	}
}

// amountAboutToMove returns how much of a contract line a pool still charges to contracts that have ended. The programs
// with those seats come before new requests.
func (t *Tables) amountAboutToMove(p *Pool, line string) (n uint64) {
	if len(p.MoreContracts) == 0 {
		return 0
	}
	for _, c := range t.ContractsOfPool(p) {
		if !c.HasEnded(t.Now) {
			continue
		}
		// Seats that SettleStock has left behind will never move. Only earlier rules count them.
		if t.awaitsSettleStock(p, c) || !t.Follows(rules.IsolatedSeatsBlockNothing) {
			n += t.UseOf(p).usedOfLine(c.Key(), line)
		}
	}
	return n
}

// awaitsSettleStock reports whether SettleStock has yet to finish moving a pool's seats off an ended contract.
func (t *Tables) awaitsSettleStock(p *Pool, c *contracts.Contract) bool {
	if !c.Ended {
		return true // the Expire command, which sets this flag, has not handled the contract's end yet
	}
	// If SettleStock has more to do, it is due again within a millisecond.
	return p.Stock.DueMs != 0 && p.Stock.DueMs <= t.Now.WallMs+1
}
