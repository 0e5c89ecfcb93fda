package leases

import (
	"iter"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// After an early return, a copy of the borrow's token still works while somebody else has the seats. So a contract
// allows early ends always, never, or for a number of seats called Moves (rule C8). Returning a borrow, revoking it and
// moving it to another host all count, in the meters. Package seats has the exceptions.

// earlyReturnMonths is the number of calendar months, including this one, that a limit on moves covers.
const earlyReturnMonths = 12

// ReturnPolicyOf returns the strictest policy of a borrow's contracts.
func (t *Tables) ReturnPolicyOf(l *Lease) contracts.ReturnPolicy {
	charged := t.CountingContracts(t.PoolByID(l.PoolID), l.Held.Charge)
	policyOf := func(c *contracts.Contract) contracts.ReturnPolicy { return c.ReturnPolicy(l.Product) }
	return slices.Max(lists.Map(charged, policyOf)) // a higher value is stricter
}

// EarlyEndRefusal refuses to return, revoke or move a running borrow unless all of its contracts allow that. free has,
// by contract, the seats that need no move.
func (t *Tables) EarlyEndRefusal(l *Lease, free map[string]uint64) *fsmpb.Refusal {
	return t.firstRefusalOf(l, func(c *contracts.Contract, seats uint64) *fsmpb.Refusal {
		if seats <= free[c.Key()] {
			return nil
		}
		return t.movesRefusal(l, c, seats-free[c.Key()])
	})
}

// PoolChangeRefusal refuses to end a running borrow with its whole pool, unless early returns are unlimited.
func (t *Tables) PoolChangeRefusal(l *Lease) *fsmpb.Refusal {
	return t.firstRefusalOf(l, func(c *contracts.Contract, seats uint64) *fsmpb.Refusal {
		if refusal := t.movesRefusal(l, c, seats); refusal != nil {
			return refusal
		}
		return notReturnableRefusal(l, c, "moves", uint64(*c.Doc.Terms[l.Product].Borrow.Moves))
	})
}

// firstRefusalOf checks a running borrow's seats in each of its contracts that limits early returns.
func (t *Tables) firstRefusalOf(l *Lease, check func(*contracts.Contract, uint64) *fsmpb.Refusal) *fsmpb.Refusal {
	if !t.IsLiveBorrow(l) {
		return nil
	}
	for c, n := range t.ChargedParts(l) {
		if c.ReturnPolicy(l.Product) == contracts.ReturnsFree {
			continue
		}
		if refusal := check(c, pools.SeatsIn(l.Held.Charge, n)); refusal != nil {
			return refusal
		}
	}
	return nil
}

// ChargedParts yields each contract that counts a borrow, with its part of the charge.
func (t *Tables) ChargedParts(l *Lease) iter.Seq2[*contracts.Contract, uint64] {
	return func(yield func(*contracts.Contract, uint64) bool) {
		p := t.PoolByID(l.PoolID)
		parts := p.CountedIn(l.Held.Charge, l.Held.Count)
		for i, c := range t.CountingContracts(p, l.Held.Charge) {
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
	for _, row := range t.usage.MetersBefore(&usage.Meter{Contract: c.Key(), Product: product}, usage.AfterAllMonths) {
		if row.Month > base.MonthOf(t.Now.Wall())-earlyReturnMonths {
			used += contracts.Excess(row.EarlyReturns, row.FreeReturns)
		}
	}
	return used
}

func notReturnableRefusal(l *Lease, c *contracts.Contract, facts ...any) *fsmpb.Refusal {
	return refusals.AddFacts(refusals.New(refusals.BorrowNotReturnable,
		"lease", l.ID, "until", refusals.Time(l.EndsMs), "contract", c.Key(), "product", l.Product), facts...)
}

// SpareMoves records which seats of a borrow that has just ended early have spent no move.
func (s *State) SpareMoves(l *Lease, free map[string]uint64) {
	if len(free) > 0 {
		s.MeterSeats(l, l.Held,
			func(row *usage.Meter, seats uint64) { row.FreeReturns += min(seats, free[row.Contract]) })
	}
}

// ForgetTrialMoves runs when the revision next is about to replace old.
func (s *State) ForgetTrialMoves(old, next *contracts.Contract) {
	if old.Doc.TrialDays == 0 || next.Doc.TrialDays > 0 || !s.HasRule(rules.TrialMovesAreForgotten) {
		return
	}
	for _, line := range s.usage().MeteredLines(old) {
		for _, row := range s.usage().MetersBefore(line, usage.AfterAllMonths) {
			row = store.Edit(row)
			row.FreeReturns, row.LastReturn = row.EarlyReturns, nil
			s.SetRow(&s.usage().MeterTable, row.Key(), row)
		}
	}
}

// RememberReturn notes a borrow that has just ended early, so that its machine can undo that.
func (s *State) RememberReturn(l *Lease) {
	s.MeterSeats(l, l.Held, func(row *usage.Meter, seats uint64) {
		row.LastReturn = &fsmpb.EarlyReturn{
			FingerprintHash: store.Hash64(l.LockedFingerprint()), Seats: seats, EndsMs: l.EndsMs,
			Month: row.Month, Used: s.usage().MeteredUse(row),
		}
	})
}
