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

// A borrow is a lease for offline use, which the program proves with a signed borrow token. After an early return, a
// copy of the token still works while somebody else has the seats. So the vendor decides whether a borrow can end
// early, and how often (rule C8).
//
// A contract allows early ends always (ReturnsFree), never (ReturnsNever), or up to a limit called Moves. Returning a
// borrow, revoking it and moving it to another host all count. With a limit of 3 seats, of which 2 are used up, Ann can
// return a borrow of 1 seat, but not one of 2. The count is kept in the meters, the monthly usage records.
//
// HasRule(rules.X) is false only for replaying old log entries.

// earlyReturnMonths is the number of calendar months, including the current one, to which a contract's limit on moves
// applies.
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
		// The lease was lost when a backup was restored or the cluster was recovered.
		return s.returnForgotten(token)
	}
	if stored && s.HasRule(rules.BorrowsSurviveRestores) && !s.isLeaseOf(token, l) {
		// The token is from another cluster, and an unrelated lease happens to have the same id.
		return alreadyEndedResult(token.Lease), nil
	}
	// A token works until it expires, even if its pool has ended and FindLease therefore refuses the lease.
	tokenStillWorks := stored && s.isLiveBorrow(l)
	if _, refusal := s.FindLease(token.Lease); refusal != nil && !tokenStillWorks {
		if refusal.Code == string(refusals.LeaseEnded) {
			return alreadyEndedResult(token.Lease), nil
		}
		return nil, refusal
	}
	// l exists here, because FindLease refuses a missing lease.
	if refusal := s.returnRefusal(l); refusal != nil {
		return nil, refusal
	}
	if l.Borrow {
		s.rememberEnding(l, CauseReturned, "") // so that a restore doesn't bring the borrow back
	}
	s.EndLease(l, CauseReturned)
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: l.ID}}, nil
}

// returnPolicyOf returns the strictest rule on early returns among the contracts of a borrow.
func (t *Tables) returnPolicyOf(l *Lease) contracts.ReturnPolicy {
	charged := t.contractsOfCharge(t.PoolByID(l.PoolID), l.Held.Charge)
	policies := lists.Map(charged,
		func(c *contracts.Contract) contracts.ReturnPolicy { return c.ReturnPolicy(l.Product) })
	return slices.Max(policies) // a higher value is stricter
}

// recentEarlyReturns returns how many borrowed seats of a product were returned early in the last earlyReturnMonths
// months.
func (t *Tables) recentEarlyReturns(c *contracts.Contract, product string) (n uint64) {
	allMonths := t.metersBefore(&Meter{Contract: c.Key(), Product: product}, afterAllMonths)
	for _, row := range allMonths {
		if row.Month > base.MonthOf(t.Now.Wall())-earlyReturnMonths {
			n += row.EarlyReturns
		}
	}
	return n
}

// returnRefusal refuses to return, revoke or move a running borrow unless the vendor's terms allow it.
func (t *Tables) returnRefusal(l *Lease) *fsmpb.Refusal {
	const wholePool = false
	return t.earlyEndRefusal(l, wholePool)
}

// earlyEndRefusal refuses to end a running borrow unless all of its contracts allow that. wholePool is true if the
// borrow would end because its whole pool changes. Only a contract with unlimited early returns allows such a change.
func (t *Tables) earlyEndRefusal(l *Lease, wholePool bool) *fsmpb.Refusal {
	if !t.isLiveBorrow(l) {
		return nil
	}
	for _, part := range t.PoolByID(l.PoolID).ChargedTo(l.Held.Charge, l.Held.Count) {
		if refusal := t.returnTermsRefusal(l, t.ContractNamed(part.Name), part.N, wholePool); refusal != nil {
			return refusal
		}
	}
	return nil
}

// returnTermsRefusal checks an early end against one of the borrow's contracts. charged is the amount that the borrow
// takes from that contract, and wholePool is as in earlyEndRefusal.
func (t *Tables) returnTermsRefusal(l *Lease, c *contracts.Contract, charged uint64, wholePool bool) *fsmpb.Refusal {
	facts := []any{"lease", l.ID, "until", l.endText(), "contract", c.Key(), "product", l.Product}
	policy := c.ReturnPolicy(l.Product)
	if policy == contracts.ReturnsFree {
		return nil
	}
	if policy == contracts.ReturnsNever {
		return refusals.New(refusals.BorrowNotReturnable, facts...)
	}
	allowed := uint64(*c.Doc.Terms[l.Product].Borrow.Moves)
	used := t.recentEarlyReturns(c, l.Product)
	seats := seatsIn(l.Held.Charge, charged)
	switch {
	case used+seats > allowed:
		facts = append(facts, "moves", allowed, "used", used, "seats", seats)
	case wholePool:
		// The limit is for single borrows. Rule C8 treats a change to a whole pool as if returns were forbidden.
		facts = append(facts, "moves", allowed)
	default:
		return nil
	}
	return refusals.New(refusals.BorrowNotReturnable, facts...)
}

// poolEndBorrowRefusal refuses to end a pool at wall time poolEndMs if that would cut a borrow short which can't
// be returned early. It names the oldest such borrow.
func (t *Tables) poolEndBorrowRefusal(p *Pool, poolEndMs int64) *fsmpb.Refusal {
	if !t.HasRule(rules.ContractsHaveTerms) || t.UseOf(p).borrowed == 0 {
		return nil
	}
	const wholePool = true
	for _, l := range t.LeasesByAge(p) {
		if refusal := t.earlyEndRefusal(l, wholePool); refusal != nil && poolEndMs < l.EndsMs {
			return refusal
		}
	}
	return nil
}

// poolChangeBorrowRefusal refuses a change of a pool that would cut short a borrow which can't be returned early:
// an earlier end of the pool, or a switch to another contract. old is nil for a new pool.
func (t *Tables) poolChangeBorrowRefusal(old *Pool, next *fsmpb.Pool) *fsmpb.Refusal {
	if old == nil {
		return nil
	}
	dropsContract := old.Contract != next.Contract && !slices.Contains(next.MoreContracts, old.Contract)
	// A Stock divides a pool's seats among its contracts. A pool without a Stock has only one contract, so dropping
	// that contract would end all of its borrows.
	if dropsContract && old.Stock == nil {
		const immediately = 0
		return t.poolEndBorrowRefusal(old, immediately)
	}
	if next.ValidUntilMs != 0 && next.ValidUntilMs != old.ValidUntilMs {
		return t.poolEndBorrowRefusal(old, next.ValidUntilMs)
	}
	return nil
}

// meterReturn records in the meters that a borrow has ended before its token, for whatever reason. The borrow's
// seats must already be free.
func (s *State) meterReturn(l *Lease) {
	if s.HasRule(rules.MetersHaveDetails) && l.EndsMs > s.Now.WallMs {
		s.meterSeats(l, l.Held, func(row *Meter, seats uint64) {
			row.EarlyReturns += seats
			remainingMs := uint64(l.EndsMs - s.Now.WallMs) //nolint:gosec // G115: it is positive
			row.ReturnedSeconds += seats * remainingMs / 1000
		})
	}
}
