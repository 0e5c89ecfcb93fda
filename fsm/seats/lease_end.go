package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Ender says who ends a lease, and so whether its program may still be running.
type Ender int

// The parties that can end a lease.
const (
	ByHolder Ender = iota // the program has given up the lease, or the lease's time is over
	ByOthers              // anybody else, including the lease's user and the cluster itself
	ByForce               // an operator who says that the job on the lease's shared resources has stopped
)

// EndLease is the only way to end a lease. It reports whether the lease is gone, or is only withdrawn.
//
// A withdrawn lease can't be renewed, but keeps its seats while a program may be using them: until its home nodes
// confirm that they have stopped extending it (rule S4), the job on its shared resources checks in (rule V8), or its
// borrow token expires (rule K10). Lease.HomeNodes records every withdrawal, even of a lease without a home node.
//
// A lease may be ended again while it is withdrawn, as when an operator revokes a hung job's rig by force.
func (s *State) EndLease(l *Lease, cause fsmpb.SeatCause, by Ender) (gone bool) {
	if s.overridesHomeNodes(l, by) {
		l = s.dropHomeNodes(l, func(*fsmpb.Anchor) bool { return true })
	}
	awaitsHomeNodes, awaitsHolder := s.awaitedAtEnd(l, cause, by)
	switch {
	case !awaitsHomeNodes && !awaitsHolder:
		s.removeLease(l, cause)
		return true
	case !l.Withdrawn():
		next := store.Edit(l)
		next.HomeNodes = &fsmpb.Anchorage{
			Anchors: l.HomeNodes.GetAnchors(), Withdrawn: s.LastIndex, Cause: int32(cause), AwaitsHolder: awaitsHolder,
		}
		s.leasesByPool.Keys.Delete(l.poolKey()) // a withdrawn lease has another key
		s.leasesByPool.Keys.Set(next.poolKey())
		s.ReplaceLease(l, next)
		s.recordLease(LeaseWithdrawn, cause, next, 0)
		if s.HasRule(rules.EndingFollowsWithdrawals) {
			s.recheckEndingPool(s.PoolByID(l.PoolID)) // this may have been the last lease that an ended pool had to end
		}
	case l.HomeNodes.AwaitsHolder && !awaitsHolder:
		next := store.Edit(l)
		next.HomeNodes = store.Clone(l.HomeNodes)
		next.HomeNodes.AwaitsHolder = false
		s.ReplaceLease(l, next)
	}
	return false
}

// awaitedAtEnd says for whom a lease's seats would stay taken if the lease ended now.
func (t *Tables) awaitedAtEnd(l *Lease, cause fsmpb.SeatCause, by Ender) (homeNodes, holder bool) {
	homeNodes = by != ByHolder && len(l.HomeNodes.GetAnchors()) > 0 && !t.overridesHomeNodes(l, by)
	return homeNodes, by == ByOthers && t.holderKeepsSeats(l, cause)
}

// overridesHomeNodes reports whether an end frees a lease's seats without its home nodes' confirmations. Force does so
// only for shared resources (rule S4), because freeing a vendor's seats needs an operator's rights, and must appear in
// the signed usage report (rule S5).
func (t *Tables) overridesHomeNodes(l *Lease, by Ender) bool {
	return by == ByForce && l.HomeNodes != nil && t.HasRule(rules.ForceOverridesHomeNodes) &&
		contracts.IsResourceContract(t.PoolByID(l.PoolID).Contract)
}

func (t *Tables) holderKeepsSeats(l *Lease, cause fsmpb.SeatCause) bool {
	if l.Borrow {
		// The token works offline until it expires. Only a return, a revocation or deleting the pool overrides that.
		licenseEnded := cause == CausePoolEnded && !t.PoolByID(l.PoolID).Deleting
		return licenseEnded && t.HasRule(rules.BorrowsCountUntilTheyEnd) && t.isLiveBorrow(l)
	}
	if len(l.ResourceNumbers()) == 0 || l.Lingering || !t.HasRule(rules.ResourcesAwaitHolders) {
		return false
	}
	return t.Now.LeaseMs() < l.EndsMs && (!l.Withdrawn() || l.HomeNodes.AwaitsHolder)
}

// removeLease deletes a lease and frees its seats. Only EndLease knows whether that is safe.
func (s *State) removeLease(l *Lease, cause fsmpb.SeatCause) {
	p := s.PoolByID(l.PoolID)
	s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), true) // a seat of an ended contract is freed first
	s.LeaseTable.Delete(&s.Checksum, l.ID)
	s.indexLease(store.Remove, l)
	s.markLease(p, l)
	if l.Held.Count == 0 {
		freed := s.leaveHolding(p, l.HoldingKey())
		s.chooseSeatsOfNewestHolding(p, l.HoldingKey(), false) // it may have stayed open with that seat
		s.recordLease(LeaseEnded, cause, l, -int64(freed))     //nolint:gosec // G115: a quantity is far below 2^63
		s.markInvitationsOfLease(p, l, freed)
	} else {
		var unpaid map[string]uint64
		if cause == CauseRevoked { // a return and a move have the same cause, so they settle their own moves
			unpaid = s.unpaidSeats(l)
		}
		s.changeUse(p, l.Product, l.useDelta().negative())
		if l.Borrow && cause != CauseReplaced && s.HasRule(rules.MetersHaveDetails) && l.EndsMs > s.Now.WallMs {
			// The borrow ends before its token. The meters need its seats to be free already.
			s.meterSeats(l, l.Held, func(row *Meter, seats uint64) {
				row.EarlyReturns += seats
				row.FreeReturns += unpaid[row.Contract]
				row.ReturnedSeconds += seats * uint64(l.EndsMs-s.Now.WallMs) / 1000 //nolint:gosec // G115: positive
			})
		}
		s.recordLease(LeaseEnded, cause, l, l.Held.freedDelta().used)
		if sharers := s.holdingOn(l); sharers != nil {
			s.setSeatsOfHolding(p, sharers, l.Held.first(sharers.seatsPerSession))
		}
	}
	if p.Monitoring != nil {
		s.keepLinesAsExternal(p, l, cause) // the program may still have its seats on the monitored server
	}
	s.recheckEndingPool(p)
}

// Withdrawn reports whether a lease has ended for its holder, but still keeps its seats (rule S4).
func (l *Lease) Withdrawn() bool { return l.HomeNodes != nil && l.HomeNodes.Withdrawn != 0 }

// endWithdrawn ends a withdrawn lease whose program can't be running any more.
func (s *State) endWithdrawn(l *Lease) {
	p := s.PoolByID(l.PoolID)
	s.EndLease(l, fsmpb.SeatCause(l.HomeNodes.Cause), ByHolder)
	if p.Deleting {
		s.DrainPool(p, new(fsmpb.Expired), 0) // ends nothing, but removes the pool if this was its last lease
	} else {
		s.WakeContracts(p.Contracts()...)
	}
}

func (t *Tables) awaitedUntilMs(l *Lease) int64 {
	if !l.HomeNodes.AwaitsHolder {
		return 0
	}
	return t.wallEndMs(l)
}

// AwaitedHomeNode describes the home node that a withdrawn lease is waiting for. It returns nil for any other lease.
func (t *Tables) AwaitedHomeNode(id uint64) *fsmpb.AnchorStatus {
	if l, ok := t.LeaseTable.Get(id); ok && l.Withdrawn() {
		return t.homeNodeStatus(t.PoolByID(l.PoolID), l)
	}
	return nil
}

// CheckIn releases a lease (rule K3). It also succeeds if the lease has already ended.
func (s *State) CheckIn(cmd *fsmpb.CheckIn) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.leaseOfHolder(cmd.Lease, cmd.Holder)
	switch {
	case !cmd.ByPerson && s.isResumedAfter(cmd.Lease, cmd.Holder, cmd.Resumption):
		return alreadyEndedResult(cmd.Lease), nil
	case refusal.GetCode() == string(refusals.LeaseEnded):
		if l := s.StoredLease(cmd.Lease, cmd.Holder); l != nil && l.Withdrawn() && !l.Borrow && !cmd.ByPerson {
			s.endWithdrawn(l)
		}
		return alreadyEndedResult(cmd.Lease), nil
	case refusal != nil:
		// If only a monitored server can end the lease, report that instead of a wrong handle.
		stored, _ := s.LeaseTable.Get(cmd.Lease)
		return nil, cmp.Or(s.externalLeaseRefusal(stored), refusal)
	case l.Borrow:
		return nil, refusals.New(refusals.BorrowTokenNeeded, "lease", l.ID)
	}
	switch p := s.PoolByID(l.PoolID); {
	case cmd.ByPerson && (l.HomeNodes != nil || s.holderKeepsSeats(l, CauseReturned)):
		return s.endForCaller(l, CauseReturned, ByOthers), nil
	case l.Idleness().Warned:
		result := s.endForCaller(l, causeIdle, ByHolder)
		s.rememberEnding(l, causeIdle, "")
		return result, nil
	case s.mayLinger(p, l):
		s.linger(p, l)
		return &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: l.ID}}, nil
	}
	return s.endForCaller(l, CauseReturned, ByHolder), nil
}

// Revoke ends a lease without its handle (rule K6).
func (s *State) Revoke(cmd *fsmpb.Revoke) (fsmpb.Result, *fsmpb.Refusal) {
	if err := plain.CheckOptional(plain.CheckLine, "reason", cmd.Reason); err != nil {
		return nil, refusals.BadInput(err)
	}
	l, ok := s.LeaseTable.Get(cmd.Lease)
	if !ok {
		_, refusal := s.FindLease(cmd.Lease)
		return nil, refusal
	}
	// Only a monitored server can end the leases that it granted, and a vendor may forbid ending a borrow early.
	if refusal := cmp.Or(s.externalLeaseRefusal(l), s.earlyEndRefusal(l, s.unpaidSeats(l))); refusal != nil {
		return nil, refusal
	}
	by := ByOthers
	if cmd.Force {
		by = ByForce
	}
	if l.Borrow || !s.othersKeepSeats(l) { // a borrow's token works even if other sessions keep the seat taken
		s.RecordRisks([]*Lease{l}, CauseRevoked, by)
	}
	undoable := s.canUndoReturn(l)
	result := s.endForCaller(l, CauseRevoked, by)
	s.rememberEnding(l, CauseRevoked, cmd.Reason)
	if undoable {
		s.rememberReturn(l)
	}
	return result, nil
}

// endForCaller ends a lease, and returns a result that says what keeps its seats in use, if anything does.
func (s *State) endForCaller(l *Lease, cause fsmpb.SeatCause, by Ender) fsmpb.Result {
	p := s.PoolByID(l.PoolID)
	ended := &fsmpb.LeaseEnded{Lease: l.ID, Kept: s.othersKeepSeats(l)}
	if s.EndLease(l, cause, by) {
		s.WakePool(p)
	} else {
		withdrawn, _ := s.LeaseTable.Get(l.ID)
		ended.Anchor = s.homeNodeStatus(p, withdrawn)
		ended.HeldUntilMs = s.awaitedUntilMs(withdrawn)
	}
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: ended}
}

// othersKeepSeats reports whether other leases of a person or host go on using a lease's seats after its end.
func (t *Tables) othersKeepSeats(l *Lease) bool {
	if l.sessionOrNone().holdingKey == "" {
		return l.Borrow && t.holdingOn(l) != nil
	}
	holding := t.Holding(l.session.holdingKey)
	return holding.Connections > 1 || holding.Borrow != 0
}

func alreadyEndedResult(lease uint64) fsmpb.Result {
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: lease, Already: true}}
}
