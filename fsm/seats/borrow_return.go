package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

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
	l, stored := s.LeaseTable().Get(token.Lease)
	if !stored && s.IsForgotten(token.Lease) {
		return s.returnForgotten(token)
	}
	if stored && s.HasRule(rules.BorrowsSurviveRestores) && !s.isLeaseOf(token, l) {
		return alreadyEndedResult(token.Lease), nil // another cluster's token happens to have the id of this lease
	}
	// A token works until it expires, even if its pool has ended and FindLease therefore refuses the lease.
	tokenStillWorks := stored && s.IsLiveBorrow(l)
	if _, refusal := s.FindLease(token.Lease); refusal != nil && !tokenStillWorks {
		if refusal.Code == string(refusals.LeaseEnded) {
			return alreadyEndedResult(token.Lease), nil
		}
		return nil, refusal
	}
	return s.returnLease(l)
}

func (s *State) returnLease(l *leases.Lease) (fsmpb.Result, *fsmpb.Refusal) {
	var free map[string]uint64
	if s.HasRule(rules.UnpaidSeatsGoFree) {
		free = s.unpaidSeats(l)
	}
	if refusal := s.EarlyEndRefusal(l, free); refusal != nil {
		return nil, refusal
	}

	if l.Borrow {
		s.leases().RememberEnding(l, leases.CauseReturned, "") // so that a restore doesn't bring the borrow back
	}
	ended := &fsmpb.LeaseEnded{Lease: l.ID, Kept: s.HoldingOn(l) != nil}
	undoable := s.canUndoReturn(l)
	s.EndLease(l, leases.CauseReturned, leases.ByHolder)
	s.leases().SpareMoves(l, free)
	if undoable {
		s.leases().RememberReturn(l)
	}
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: ended}, nil
}

// poolEndBorrowRefusal refuses to end a pool during a borrow that can't be returned early, and names the oldest.
func (t *Tables) poolEndBorrowRefusal(p *pools.Pool, poolEndMs int64) *fsmpb.Refusal {
	if !t.HasRule(rules.ContractsHaveTerms) || t.UseOf(p).Borrowed == 0 {
		return nil
	}
	for _, l := range t.LeasesByAge(p) {
		if refusal := t.PoolChangeRefusal(l); refusal != nil && poolEndMs < l.EndsMs {
			return refusal
		}
	}
	return nil
}

// poolChangeBorrowRefusal is poolEndBorrowRefusal for an earlier end of a pool, or a switch to another contract.
func (t *Tables) poolChangeBorrowRefusal(old *pools.Pool, next *fsmpb.Pool) *fsmpb.Refusal {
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
