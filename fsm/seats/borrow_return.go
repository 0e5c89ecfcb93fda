package seats

import (
	"iter"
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
// moving it to another host all count, in the meters. The exceptions are in borrow_free.go.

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
	var free map[string]uint64
	if s.HasRule(rules.UnpaidSeatsGoFree) {
		free = s.unpaidSeats(l)
	}
	if refusal := s.earlyEndRefusal(l, free); refusal != nil {
		return nil, refusal
	}

	if l.Borrow {
		s.rememberEnding(l, CauseReturned, "") // so that a restore doesn't bring the borrow back
	}
	ended := &fsmpb.LeaseEnded{Lease: l.ID, Kept: s.holdingOn(l) != nil}
	undoable := s.canUndoReturn(l)
	s.EndAndWake(l, CauseReturned)
	s.spareMoves(l, free)
	if undoable {
		s.rememberReturn(l)
	}
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: ended}, nil
}

func (t *Tables) returnPolicyOf(l *Lease) contracts.ReturnPolicy {
	charged := t.countingContracts(t.PoolByID(l.PoolID), l.Held.Charge)
	policyOf := func(c *contracts.Contract) contracts.ReturnPolicy { return c.ReturnPolicy(l.Product) }
	return slices.Max(lists.Map(charged, policyOf)) // a higher value is stricter
}

// earlyEndRefusal refuses to return, revoke or move a running borrow unless all of its contracts allow that. free has,
// by contract, the seats that need no move.
func (t *Tables) earlyEndRefusal(l *Lease, free map[string]uint64) *fsmpb.Refusal {
	return t.firstRefusalOf(l, func(c *contracts.Contract, seats uint64) *fsmpb.Refusal {
		if seats <= free[c.Key()] {
			return nil
		}
		return t.movesRefusal(l, c, seats-free[c.Key()])
	})
}

// poolChangeRefusal refuses to end a running borrow with its whole pool, unless early returns are unlimited.
func (t *Tables) poolChangeRefusal(l *Lease) *fsmpb.Refusal {
	return t.firstRefusalOf(l, func(c *contracts.Contract, seats uint64) *fsmpb.Refusal {
		if refusal := t.movesRefusal(l, c, seats); refusal != nil {
			return refusal
		}
		return notReturnableRefusal(l, c, "moves", uint64(*c.Doc.Terms[l.Product].Borrow.Moves))
	})
}

// firstRefusalOf checks a running borrow's seats in each of its contracts that limits early returns.
func (t *Tables) firstRefusalOf(l *Lease, check func(*contracts.Contract, uint64) *fsmpb.Refusal) *fsmpb.Refusal {
	if !t.isLiveBorrow(l) {
		return nil
	}
	for c, n := range t.chargedParts(l) {
		if c.ReturnPolicy(l.Product) == contracts.ReturnsFree {
			continue
		}
		if refusal := check(c, seatsIn(l.Held.Charge, n)); refusal != nil {
			return refusal
		}
	}
	return nil
}

// chargedParts yields each contract that counts a borrow, with its part of the charge.
func (t *Tables) chargedParts(l *Lease) iter.Seq2[*contracts.Contract, uint64] {
	return func(yield func(*contracts.Contract, uint64) bool) {
		p := t.PoolByID(l.PoolID)
		parts := p.CountedIn(l.Held.Charge, l.Held.Count)
		for i, c := range t.countingContracts(p, l.Held.Charge) {
			if !yield(c, parts[i].N) {
				return
			}
		}
	}
}

// movesRefusal refuses to end some seats of a borrow early unless a contract has as many moves left.
func (t *Tables) movesRefusal(l *Lease, c *contracts.Contract, seats uint64) *fsmpb.Refusal {
	if c.ReturnPolicy(l.Product) == contracts.ReturnsNever {
		return notReturnableRefusal(l, c)
	}

	allowed := uint64(*c.Doc.Terms[l.Product].Borrow.Moves)
	if used := t.MovesUsed(c, l.Product); used+seats > allowed {
		return notReturnableRefusal(l, c, "moves", allowed, "used", used, "seats", seats)
	}
	return nil
}

// MovesUsed returns how many moves of a product count against a contract's limit now (rule C8).
func (t *Tables) MovesUsed(c *contracts.Contract, product string) (used uint64) {
	for _, row := range t.metersBefore(&Meter{Contract: c.Key(), Product: product}, afterAllMonths) {
		if row.Month > base.MonthOf(t.Now.Wall())-earlyReturnMonths {
			used += contracts.Excess(row.EarlyReturns, row.FreeReturns)
		}
	}
	return used
}

func notReturnableRefusal(l *Lease, c *contracts.Contract, facts ...any) *fsmpb.Refusal {
	return addFacts(refusals.New(refusals.BorrowNotReturnable,
		"lease", l.ID, "until", timeText(l.EndsMs), "contract", c.Key(), "product", l.Product), facts...)
}

// poolEndBorrowRefusal refuses to end a pool during a borrow that can't be returned early, and names the oldest.
func (t *Tables) poolEndBorrowRefusal(p *Pool, poolEndMs int64) *fsmpb.Refusal {
	if !t.HasRule(rules.ContractsHaveTerms) || t.UseOf(p).borrowed == 0 {
		return nil
	}
	for _, l := range t.LeasesByAge(p) {
		if refusal := t.poolChangeRefusal(l); refusal != nil && poolEndMs < l.EndsMs {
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
