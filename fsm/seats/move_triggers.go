package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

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
