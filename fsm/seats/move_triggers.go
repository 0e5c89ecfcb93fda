package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This file decides when seats in use move to another contract of their pool: when their contract has ended, and at a
// lease's renewal. A pool's stock divides its size among its contracts, and a line is one product of a contract.
//
// Follows reports whether the cluster has adopted a change of the rules. Old log entries are replayed without it.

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
			// The remaining leases have been ended, but their home nodes could extend them during a network partition.
			// Their seats are freed when those nodes confirm the end, so nothing is left to do until the next contract
			// begins.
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
