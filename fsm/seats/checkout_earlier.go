package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// answerWithOwnTicket reports whether it has answered. Under revision 0, a user has one ticket per pool and product.
func (s *State) answerWithOwnTicket(o *fsmpb.Outcome, d *Decision, ask *fsmpb.Checkout) bool {
	if s.Meta.Rules > 0 || !ask.Queue && ask.Project == "" {
		return false
	}
	p, own := s.PoolDefinition(ask.Pool), s.FirstTicketFor(ask)
	switch {
	case own == nil:
		return false
	case d.Refusal() == nil && d.joins != nil:
		s.answerWithLease(o, d, ask)
		if own.Ask.Project == ask.Project {
			s.DropTicket(p, own, leases.CauseClaimed) // the user now shares the seat that they were waiting for
		}
	case ask.Queue && s.TicketAlive(own):
		if own.Ask.Client == ask.Client { // the program may have lost its handle, so the ticket takes the new one
			next := store.Edit(own)
			next.Ask = store.Clone(own.Ask)
			next.Ask.Holder = ask.Holder
			if !own.Offered {
				next.EndsMs = s.NewTicketEndMs(p)
			}
			s.setTicket(own, next)
		}
		o.Result = s.TicketResult(own)
	case d.mayWait():
		s.answerWithTicket(o, d, ask, own)
		if ticket, queued := s.TicketTable().Get(o.GetTicket().GetTicket().GetId()); queued {
			s.WakePool(p)
			o.Result = s.TicketResult(ticket)
		}
	default:
		return false
	}
	return true
}

// earlierChoiceRefusal answers as the nodes do that can't choose a pool: they see an invalid name.
func (t *Tables) earlierChoiceRefusal(c *fsmpb.Choice) *fsmpb.Refusal {
	switch {
	case !t.HasRule(rules.LicetChoosesPools):
		return refusals.BadInput(signed.CheckName("pool", ""))
	case roles.HasWildcard(c.Pools) && !t.HasRule(rules.ScopesHaveWildcards):
		return refusals.BadInput(signed.CheckName("pools", roles.AllPools))
	}
	return nil
}

// withEarlierRelease notes the newest release of some seats' programs in their charge, as revision 4 did.
func (t *Tables) withEarlierRelease(charge *fsmpb.Charge, ask *fsmpb.Checkout) *fsmpb.Charge {
	if charge == nil || t.HasRule(rules.SeatsMoveAsRequests) || charge.ReleasedMs >= ask.ReleasedMs {
		return charge
	}
	charge = store.Clone(charge)
	charge.ReleasedMs = ask.ReleasedMs
	return charge
}

// replaceAllSessions tries to let a borrow end all sessions of a seat, as before rules.SessionsShareBorrows.
func (c *Claim) replaceAllSessions(holding *leases.Holding) bool {
	const maxSessions = 64
	sessions := c.tables.SessionsOf(holding.Key(), maxSessions+1)
	if c.Ask.BorrowDays == 0 || len(sessions) > maxSessions || holding.Number > 0 ||
		slices.ContainsFunc(sessions, c.isForOtherHolder) {
		return false
	}
	c.replaced = sessions
	return true
}

// tryMoveAtOldCost is tryMoveOccupant before rules.SeatsMoveAsRequests. Only the part of the charge that is on the
// contracts to leave moves, and each seat costs what it did before.
func (s *State) tryMoveAtOldCost(
	p *pools.Pool, occ occupant, mustLeave func(*contracts.Contract) bool, lastTier int,
) bool {
	old := occ.held.Charge
	ask := store.Clone(s.requestOf(occ))
	ask.ReleasedMs = old.GetReleasedMs()
	var from *contracts.Contract
	var moving uint64
	var staying base.Quantities
	for _, part := range p.ChargedTo(old, occ.held.Count) {
		if c := s.ContractNamed(part.Name); mustLeave(c) {
			from = c
			moving += part.N
		} else {
			staying = append(staying, base.Quantity{Name: part.Name, N: part.N})
		}
	}
	var to sources
	for _, c := range s.ContractsOfPool(p) {
		if !mustLeave(c) && s.Fitness(c, ask) == contracts.ServesRequest &&
			contracts.CanTakeOver(c, from, occ.product, old.GetUnits()) {
			to = append(to, s.newSource(p, c, occ.product, old.GetCost()))
		}
	}
	parts := to.split(moving, lastTier)
	held := occ.held
	held.Charge = &fsmpb.Charge{
		Contracts: staying.Plus(parts).Proto(), Units: old.GetUnits(), Cost: old.GetCost(), ReleasedMs: ask.ReleasedMs,
	}
	return parts != nil && s.tryRecharge(p, occ, held)
}

// wakeAtNextExpire leaves the seats that a renewal has freed to the next Expire, as before rules.QueuesAreServedLast.
func (s *State) wakeAtNextExpire(p *pools.Pool) {
	if !s.HasRule(rules.QueuesAreServedLast) && s.AnyPoolHasQueue() {
		s.setStockDue(p, s.Now.WallMs)
	}
}

// closeHolding frees the seats of a holding as before rules.SharedSeatsAwaitHomeNodes. It ends the sessions at once,
// whereas recallSessions waits for their home nodes.
//
// A person can have several holdings, of which only the newest can close. So closeHolding swaps the seats into the
// newest holding, and ends as many sessions as that has.
func (s *State) closeHolding(p *pools.Pool, occ occupant, done *fsmpb.Expired) {
	newest := s.Holding(occ.holding.Key())
	sessions := s.leasesOf(occ)
	s.swapSeats(occ.holding, newest)
	if occ.held.Count != newest.Held.Count {
		s.queue().RecountLimits(p) // which also corrects what skipsRecount has left wrong
	}
	kept := uint64(len(sessions)) - newest.Connections
	for _, l := range sessions[kept:] {
		s.EndLease(l, leases.CausePoolEnded, leases.ByHolder)
		done.Leases = append(done.Leases, l.ID)
	}
}

// recordedWeight is the weight of a converted project's token. Earlier rules record 1, even if it costs several units.
func (t *Tables) recordedWeight(token pools.SeatCount) int64 {
	if !t.HasRule(rules.ConversionsTellUnits) {
		return 1
	}
	return token.TakenDelta().Used
}

// revokeWithBlockNote ends a blocked user's standby lease if earlier rules apply, and reports whether it has.
func (s *State) revokeWithBlockNote(l *leases.Lease) bool {
	if s.HasRule(rules.BlocksHoldAtRenewals) {
		return false
	}
	_, _ = s.Revoke(&fsmpb.Revoke{Lease: l.ID, Reason: leases.BlockedNote}) // the lease has just been stored
	return true
}

// askToExplain is c.Ask. Earlier rules explain an empty pool for a plain request, which other contracts may serve.
func (c *Claim) askToExplain() *fsmpb.Checkout {
	if !c.tables.HasRule(rules.EmptyPoolsConsiderTheRequest) {
		return &fsmpb.Checkout{Product: c.Ask.Product}
	}
	return c.Ask
}

// earlierSuggestedMove is suggestedMove before rules.OfferedMovesWork, which doesn't ask whether there would be a seat.
func (c *Claim) earlierSuggestedMove(oldest *leases.Lease) *leases.Lease {
	if c.borrowMoveRefusal(oldest) != nil {
		return nil
	}
	return oldest
}
