package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// Each seat in use counts against one of its pool's contracts, and the seat's Charge records which one. When a new
// definition drops a contract from the pool, that contract's seats must move to the remaining contracts. They move one
// occupant at a time. An occupant is a lease, a group of leases that share a seat, or an offer to a queued request.
//
// In all functions, next is the pool's new definition, and old is the stored one, or nil for a new pool.

// droppedContractsRefusal checks that all seats in use can move off the contracts that a pool gives up. It finds out
// by moving them in a copy of the state.
func (s *State) droppedContractsRefusal(old, next *Pool) *fsmpb.Refusal {
	dropped := func(key string) bool { return !next.DrawsOn(key) }
	if old == nil || !slices.ContainsFunc(old.Contracts(), dropped) {
		return nil
	}
	stateCopy := s.fork()
	poolCopy := store.Edit(next)
	stateCopy.ReplacePool(old, poolCopy)
	return stateCopy.leaveDroppedContracts(old, poolCopy)
}

// leaveDroppedContracts moves the seats of the contracts that a pool has just given up. It stops with a refusal if some
// find no room in the other contracts, even as overdraft (rule P1).
func (s *State) leaveDroppedContracts(old, next *Pool) *fsmpb.Refusal {
	dropped := func(c *contracts.Contract) bool { return !next.DrawsOn(c.Key()) }
	if old == nil || !slices.ContainsFunc(s.ContractsOfPool(old), dropped) {
		return nil
	}
	for _, occ := range s.occupants(next, dropped) {
		if occ.lease != nil {
			// Moving a borrow counts as ending it early, because its token keeps working offline while somebody else
			// gets its seats. The contract must allow that (rule C8).
			const withPool = true
			if refusal := s.earlyEndRefusal(occ.lease, withPool); refusal != nil {
				return refusal
			}
		}
		moved := s.tryMoveOccupant(next, occ, dropped, overdraftTier)
		if !moved {
			return s.unmovedSeatsRefusal(next, occ, dropped)
		}
	}
	return nil
}

// unmovedSeatsRefusal names the dropped contract that an occupant could not leave, and the pool's use of it.
func (s *State) unmovedSeatsRefusal(next *Pool, occ occupant, dropped func(*contracts.Contract) bool) *fsmpb.Refusal {
	from := s.contractsOfCharge(next, occ.held.Charge)
	key := from[slices.IndexFunc(from, dropped)].Key()
	line := cmp.Or(occ.held.Charge.GetUnits(), occ.product) // the product that the contract counts
	used := s.UseOf(next).usedOfLine(key, line)
	return refusals.New(refusals.ContractInUse, "pool", next.Name, "contract", key, "line", line, "used", used)
}

// chargeAllToFirstContract gives a charge to all seats that have none, before the pool's first contract changes. Seats
// without a charge count as the first contract's, and would otherwise change their contract unnoticed.
func (s *State) chargeAllToFirstContract(p *Pool) {
	for _, occ := range s.occupants(p, func(c *contracts.Contract) bool { return c.Key() == p.Contract }) {
		if held := occ.held; held.Charge == nil {
			held.Charge = &fsmpb.Charge{Contracts: p.ChargedTo(nil, held.Count)}
			s.setHeld(occ, held)
		}
	}
	s.countAllAsCharged(p)
}

// countAllAsCharged updates a pool's counts after every seat in use has been given a charge.
func (s *State) countAllAsCharged(p *Pool) {
	u := store.Edit(s.UseOf(p))
	u.chargedByLine = u.usedByLine() // the use of each contract, now including the seats that had no charge
	u.Products = slices.Clone(u.Products)
	for i, counts := range u.Products {
		u.Products[i] = store.Edit(counts)
		u.Products[i].usedWithCharge = counts.Used
	}
	s.PoolUses.Set(p.ID, u)
}
