package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// EndLease ends a lease. It reports whether the lease is gone, or is only withdrawn.
//
// A withdrawn lease can't be renewed, but keeps its seats while a program may be using them: until its home nodes
// confirm that they have stopped extending it (rule S4), the job on its shared resources checks in (rule V8), or its
// borrow token expires (rule K10). Lease.HomeNodes records every withdrawal, even of a lease without a home node.
//
// A lease may be ended again while it is withdrawn, as when an operator revokes a hung job's rig by force.
func (s *State) EndLease(l *leases.Lease, cause fsmpb.SeatCause, by leases.Ender) (gone bool) {
	if s.OverridesHomeNodes(l, by) {
		l = s.PutLease(l, l.WithoutHomeNode(""))
	}
	awaitsHomeNodes, awaitsHolder := s.AwaitedAtEnd(l, cause, by)
	switch {
	case !awaitsHomeNodes && !awaitsHolder:
		s.removeLease(l, cause)
		s.wakeAfterEnd(l, cause)
		return true
	case !l.Withdrawn():
		next := store.Edit(l)
		next.HomeNodes = &fsmpb.Anchorage{
			Anchors: l.HomeNodes.GetAnchors(), Withdrawn: s.LastIndex, Cause: int32(cause), AwaitsHolder: awaitsHolder,
		}
		s.PutLease(l, next)
		s.recordLease(leases.LeaseWithdrawn, cause, next, 0)
	case l.HomeNodes.AwaitsHolder && !awaitsHolder:
		next := store.Edit(l)
		next.HomeNodes = store.Clone(l.HomeNodes)
		next.HomeNodes.AwaitsHolder = false
		s.PutLease(l, next)
	}
	return false
}

// removeLease deletes a lease and frees its seats. That is safe only if no program can be using them.
func (s *State) removeLease(l *leases.Lease, cause fsmpb.SeatCause) {
	p := s.PoolByID(l.PoolID)
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), true) // a seat of an ended contract is freed first
	var unpaid map[string]uint64
	if cause == leases.CauseRevoked { // a return and a move have the same cause, so they settle their own moves
		unpaid = s.unpaidSeats(l)
	}
	s.PutLease(l, nil)
	if l.Held.Count == 0 {
		freed := s.leaveHolding(l.HoldingKey())
		s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), false)    // it may have stayed open with that seat
		s.recordLease(leases.LeaseEnded, cause, l, -int64(freed)) //nolint:gosec // G115: a quantity is far below 2^63
		s.markInvitationsOfLease(p, l, freed)
	} else {
		if l.Borrow && cause != leases.CauseReplaced && s.HasRule(rules.MetersHaveDetails) && l.EndsMs > s.Now.WallMs {
			// The borrow ends before its token. The meters need its seats to be free already.
			s.leases().MeterSeats(l, l.Held, func(row *usage.Meter, seats uint64) {
				row.EarlyReturns += seats
				row.FreeReturns += unpaid[row.Contract]
				row.ReturnedSeconds += seats * uint64(l.EndsMs-s.Now.WallMs) / 1000 //nolint:gosec // G115: positive
			})
		}
		s.recordLease(leases.LeaseEnded, cause, l, l.Held.FreedDelta().Used)
		if sharers := s.HoldingOn(l); sharers != nil {
			s.setSeatsOfHolding(p, sharers, l.Held.First(sharers.SeatsPerSession))
		}
	}
	if p.Monitoring != nil {
		s.keepLinesAsExternal(p, l, cause) // the program may still have its seats on the monitored server
	}
}

// endWithdrawn ends a withdrawn lease whose program can't be running any more.
func (s *State) endWithdrawn(l *leases.Lease) {
	p := s.PoolByID(l.PoolID)
	s.removeLease(l, fsmpb.SeatCause(l.HomeNodes.Cause))
	if p.Deleting {
		s.DrainPool(p, new(fsmpb.Expired), 0) // ends nothing, but removes the pool if this was its last lease
	} else {
		s.WakeContracts(p.Contracts()...)
	}
}

// CheckIn releases a lease (rule K3). It also succeeds if the lease has already ended.
func (s *State) CheckIn(cmd *fsmpb.CheckIn) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.LeaseOfHolder(cmd.Lease, cmd.Holder)
	switch {
	case !cmd.ByPerson && s.IsResumedAfter(cmd.Lease, cmd.Holder, cmd.Resumption):
		return alreadyEndedResult(cmd.Lease), nil
	case refusal.GetCode() == string(refusals.LeaseEnded):
		if l := s.StoredLease(cmd.Lease, cmd.Holder); l != nil && l.Withdrawn() && !l.Borrow && !cmd.ByPerson {
			s.endWithdrawn(l)
		}
		return alreadyEndedResult(cmd.Lease), nil
	case refusal != nil:
		// If only a monitored server can end the lease, report that instead of a wrong handle.
		stored := s.LeaseTable().Row(cmd.Lease)
		return nil, cmp.Or(s.externalLeaseRefusal(stored), refusal)
	case l.Borrow:
		return nil, refusals.New(refusals.BorrowTokenNeeded, "lease", l.ID)
	}
	switch p := s.PoolByID(l.PoolID); {
	case cmd.ByPerson && (l.HomeNodes != nil || s.HolderKeepsSeats(l, leases.CauseReturned)):
		return s.endForCaller(l, leases.CauseReturned, leases.ByOthers), nil
	case l.Idleness().Warned:
		result := s.endForCaller(l, leases.CauseIdle, leases.ByHolder)
		s.leases().RememberEnding(l, leases.CauseIdle, "")
		return result, nil
	case s.MayLinger(p, l):
		s.linger(p, l)
		return &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: l.ID}}, nil
	}
	return s.endForCaller(l, leases.CauseReturned, leases.ByHolder), nil
}

// Revoke ends a lease without its handle (rule K6).
func (s *State) Revoke(cmd *fsmpb.Revoke) (fsmpb.Result, *fsmpb.Refusal) {
	if err := plain.CheckOptional(plain.CheckLine, "reason", cmd.Reason); err != nil {
		return nil, refusals.BadInput(err)
	}
	l, ok := s.LeaseTable().Get(cmd.Lease)
	if !ok {
		_, refusal := s.FindLease(cmd.Lease)
		return nil, refusal
	}
	// Only a monitored server can end the leases that it granted, and a vendor may forbid ending a borrow early.
	if refusal := cmp.Or(s.externalLeaseRefusal(l), s.EarlyEndRefusal(l, s.unpaidSeats(l))); refusal != nil {
		return nil, refusal
	}
	by := leases.ByOthers
	if cmd.Force {
		by = leases.ByForce
	}
	if l.Borrow || !s.OthersKeepSeats(l) { // a borrow's token works even if other sessions keep the seat taken
		s.RecordRisks([]*leases.Lease{l}, leases.CauseRevoked, by)
	}
	undoable := s.canUndoReturn(l)
	result := s.endForCaller(l, leases.CauseRevoked, by)
	s.leases().RememberEnding(l, leases.CauseRevoked, cmd.Reason)
	if undoable {
		s.leases().RememberReturn(l)
	}
	return result, nil
}

// endForCaller ends a lease, and returns a result that says what keeps its seats in use, if anything does.
func (s *State) endForCaller(l *leases.Lease, cause fsmpb.SeatCause, by leases.Ender) fsmpb.Result {
	p := s.PoolByID(l.PoolID)
	ended := &fsmpb.LeaseEnded{Lease: l.ID, Kept: s.OthersKeepSeats(l)}
	if !s.EndLease(l, cause, by) {
		withdrawn := s.LeaseTable().Row(l.ID)
		ended.Anchor = s.HomeNodeStatus(p, withdrawn)
		ended.HeldUntilMs = s.AwaitedUntilMs(withdrawn)
	}
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: ended}
}

func alreadyEndedResult(lease uint64) fsmpb.Result {
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: lease, Already: true}}
}
