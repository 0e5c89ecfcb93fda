package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// After an early return, a copy of the borrow's token still works while somebody else has the seats. So a contract
// allows early ends always, never, or for a number of seats called Moves (rule C8). Returning a borrow, revoking it and
// moving it to another host all count, in the meters.

// earlyReturnMonths is the number of calendar months, including this one, that a limit on moves covers.
const earlyReturnMonths = 12

// ReturnBorrow ends a borrow early. The caller must present its token (rule K4).
//
//	the token's lease                     result
//	is running, even in an ended pool     it ends, if the vendor's terms allow that
//	has expired or was returned           success, so that a return can be repeated
//	was lost in a restore                 returnForgotten decides
//	was never issued                      an error
func (s *State) ReturnBorrow(cmd *fsmpb.ReturnBorrow) (fsmpb.Result, *fsmpb.Refusal) {
	token, err := signed.VerifyBorrow(cmd.Token, s.Meta.SigningKeys)
	if err != nil {
		return nil, contracts.RefuseDocument(refusals.TokenInvalid, err)
	}
	l, stored := s.LeaseTable.Get(token.Lease)
	if !stored && s.isForgotten(token.Lease) {
		return s.returnForgotten(token)
	}
	if stored && s.HasRule(rules.BorrowsSurviveRestores) && !s.isLeaseOf(token, l) {
		return alreadyEndedResult(token.Lease), nil // another cluster's token happens to have the id of this lease
	}
	// A token works until it expires, even if its pool has ended and FindLease therefore refuses the lease.
	tokenStillWorks := stored && s.isLiveBorrow(l)
	if _, refusal := s.FindLease(token.Lease); refusal != nil && !tokenStillWorks {
		if refusal.Code == string(refusals.LeaseEnded) {
			return alreadyEndedResult(token.Lease), nil
		}
		return nil, refusal
	}
	return s.returnLease(l)
}

func (s *State) returnLease(l *Lease) (fsmpb.Result, *fsmpb.Refusal) {
	if refusal := s.returnRefusal(l); refusal != nil {
		return nil, refusal
	}
	if l.Borrow {
		s.rememberEnding(l, CauseReturned, "") // so that a restore doesn't bring the borrow back
	}
	ended := &fsmpb.LeaseEnded{Lease: l.ID, Kept: s.holdingOn(l) != nil}
	s.EndAndWake(l, CauseReturned)
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: ended}, nil
}

func (t *Tables) returnPolicyOf(l *Lease) contracts.ReturnPolicy {
	charged := t.countingContracts(t.PoolByID(l.PoolID), l.Held.Charge)
	policyOf := func(c *contracts.Contract) contracts.ReturnPolicy { return c.ReturnPolicy(l.Product) }
	return slices.Max(lists.Map(charged, policyOf)) // a higher value is stricter
}

func (t *Tables) returnRefusal(l *Lease) *fsmpb.Refusal { return t.earlyEndRefusal(l, CauseReturned) }

// earlyEndRefusal refuses to return, revoke or move a running borrow unless all of its contracts allow that. The cause
// CausePoolEnded stands for any change of its whole pool, which only a contract with unlimited early returns allows.
func (t *Tables) earlyEndRefusal(l *Lease, cause fsmpb.SeatCause) *fsmpb.Refusal {
	if !t.isLiveBorrow(l) {
		return nil
	}
	p := t.PoolByID(l.PoolID)
	parts := p.CountedIn(l.Held.Charge, l.Held.Count)
	for i, c := range t.countingContracts(p, l.Held.Charge) {
		policy := c.ReturnPolicy(l.Product)
		excess := t.excessSeats(l, cause)[c.Key()]
		seats := seatsIn(l.Held.Charge, parts[i].N) - excess
		if policy == contracts.ReturnsFree || excess > 0 && seats == 0 {
			continue
		}
		refuse := func(facts ...any) *fsmpb.Refusal {
			return addFacts(refusals.New(refusals.BorrowNotReturnable,
				"lease", l.ID, "until", timeText(l.EndsMs), "contract", c.Key(), "product", l.Product), facts...)
		}
		if policy == contracts.ReturnsNever {
			return refuse()
		}
		allowed := uint64(*c.Doc.Terms[l.Product].Borrow.Moves)
		var used uint64
		for _, row := range t.metersBefore(&Meter{Contract: c.Key(), Product: l.Product}, afterAllMonths) {
			if row.Month > base.MonthOf(t.Now.Wall())-earlyReturnMonths {
				used += row.EarlyReturns - row.ExcessRevoked
			}
		}
		if used+seats > allowed {
			return refuse("moves", allowed, "used", used, "seats", seats)
		}
		if cause == CausePoolEnded {
			return refuse("moves", allowed) // the limit is for single borrows (rule C8)
		}
	}
	return nil
}

// excessSeats returns, by contract, how many seats of a borrow can be revoked without a move, because a revision has
// reduced the contract to less than is in use (rule C8). Nobody else gets those seats.
func (t *Tables) excessSeats(l *Lease, cause fsmpb.SeatCause) map[string]uint64 {
	if !l.Borrow || cause != CauseRevoked || !t.HasRule(rules.ReductionsSpendNoMoves) {
		return nil
	}

	excess := map[string]uint64{}
	for _, part := range t.PoolByID(l.PoolID).CountedIn(l.Held.Charge, l.Held.Count) {
		c := t.ContractNamed(part.Name)
		for _, line := range contractLinesOf(l.Product, l.Held.Charge, part.N) {
			allowed, limited := c.LimitAt(line.Name, t.Now.WallMs)
			if !limited || c.ReducedAfterLease.Get(line.Name) == 0 || !c.RequiresMachineLock(l.Product) {
				continue
			}
			over := min(line.N, contracts.Excess(t.UseOfLine(part.Name, line.Name).Used, allowed))
			if line.Name != l.Product {
				over = seatsIn(l.Held.Charge, over) // from units to seats
			}
			excess[part.Name] = max(excess[part.Name], over)
		}
	}
	return excess
}

// poolEndBorrowRefusal refuses to end a pool during a borrow that can't be returned early, and names the oldest.
func (t *Tables) poolEndBorrowRefusal(p *Pool, poolEndMs int64) *fsmpb.Refusal {
	if !t.HasRule(rules.ContractsHaveTerms) || t.UseOf(p).borrowed == 0 {
		return nil
	}
	for _, l := range t.LeasesByAge(p) {
		if refusal := t.earlyEndRefusal(l, CausePoolEnded); refusal != nil && poolEndMs < l.EndsMs {
			return refusal
		}
	}
	return nil
}

// poolChangeBorrowRefusal is poolEndBorrowRefusal for an earlier end of a pool, or a switch to another contract.
func (t *Tables) poolChangeBorrowRefusal(old *Pool, next *fsmpb.Pool) *fsmpb.Refusal {
	if old == nil {
		return nil
	}
	dropsContract := old.Contract != next.Contract && !slices.Contains(next.MoreContracts, old.Contract)
	if dropsContract && old.Stock == nil {
		return t.poolEndBorrowRefusal(old, 0) // all borrows would end with the only contract
	}
	if next.ValidUntilMs != 0 && next.ValidUntilMs != old.ValidUntilMs {
		return t.poolEndBorrowRefusal(old, next.ValidUntilMs)
	}
	return nil
}
