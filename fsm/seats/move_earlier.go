package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// tryMoveAtOldCost is tryMoveOccupant before rules.SeatsMoveAsRequests. Only the part of the charge that is on the
// contracts to leave moves, and each seat costs what it did before.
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

// wakeAtNextExpire has the seats that a renewal has freed offered by the next Expire command, as before
// rules.QueuesAreServedLast.
func (s *State) wakeAtNextExpire(p *Pool) {
	if !s.HasRule(rules.QueuesAreServedLast) && s.queues.Keys.Len() > 0 {
		s.setStockDue(p, s.Now.WallMs)
	}
}

// closeHolding frees the seats of a holding as before rules.SharedSeatsAwaitHomeNodes. It ends the sessions at once,
// whereas recallSessions waits for their home nodes.
//
// A person can have several holdings, of which only the newest can close. So closeHolding swaps the seats into the
// newest holding, and ends as many sessions as that has.
func (s *State) closeHolding(p *Pool, occ occupant, done *fsmpb.Expired) {
	newest := s.Holding(occ.holding.Key())
	sessions := s.leasesOf(occ)
	s.swapSeats(p, occ.holding, newest)
	kept := uint64(len(sessions)) - newest.Connections
	for _, l := range sessions[kept:] {
		s.EndLease(l, CausePoolEnded, ByHolder)
		done.Leases = append(done.Leases, l.ID)
	}
}
