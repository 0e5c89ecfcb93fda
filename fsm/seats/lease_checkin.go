package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// This file ends a lease early: its holder checks it in, or an administrator revokes it. The seats are normally free at
// once, with two exceptions:
//
//   - The lease lingers: the pool keeps the seats for the same user for a while.
//   - The lease is withdrawn: it can't be renewed, but the program may not know that yet. The seats stay taken until
//     the end is confirmed, by the program or by the nodes that could extend the lease during a network partition (its
//     home nodes).
//
// For example, an administrator revokes Ann's lease of a test rig while her job is running. The lease is withdrawn, so
// that Bob doesn't get a rig that is still in use. Her job then stops and checks in, which frees the rig.
//
// tryWithdrawLease and withdrawIfAwaited both withdraw a lease if a confirmation is needed, and otherwise return false.
// The second only differs in letting its caller say whether to wait for the program.

// CheckIn releases a lease (rule K3). It also succeeds if the lease has already ended.
func (s *State) CheckIn(cmd *fsmpb.CheckIn) (fsmpb.Result, *fsmpb.Refusal) {
	l, refusal := s.leaseOfHolder(cmd.Lease, cmd.Holder)
	switch {
	case refusal.GetCode() == string(refusals.LeaseEnded):
		s.checkInWithdrawn(cmd) // if the lease is withdrawn, as Ann's is, this frees its seats
		return alreadyEndedResult(cmd.Lease), nil
	case refusal != nil:
		// If only a monitored server can end the lease, report that instead of a wrong handle.
		stored, _ := s.LeaseTable.Get(cmd.Lease)
		return nil, cmp.Or(s.externalLeaseRefusal(stored), refusal)
	case l.Borrow:
		return nil, refusals.New(refusals.BorrowTokenNeeded, "lease", l.ID)
	}
	withdrawn := false
	if cmd.ByPerson {
		// The user checked in, not the program. If the program may still be running, the seats may have to stay taken.
		withdrawn = s.tryWithdrawLease(l, CauseReturned)
	}
	result := s.endResult(l.ID, withdrawn)
	if !withdrawn {
		s.releaseLease(l)
	}
	return result, nil
}

// releaseLease frees a lease's seats at once, or after the pool's linger time.
func (s *State) releaseLease(l *Lease) {
	p := s.PoolByID(l.PoolID)
	if l.Idleness().Warned {
		s.reclaimIdle(l) // the holder was warned that the lease is idle, so idleness is recorded as the cause
		return
	}
	// A seat lingers only for a single user: not if it belongs to a project, is on standby for a network partition, or
	// is still shared with other leases (sessions). Nor does it linger if the queue has waited too long.
	mayLinger := p.Linger != 0 && l.Project == "" && l.Standby() == nil && !s.sharesWithOthers(l)
	if !mayLinger || s.lingerWouldStarve(p) {
		s.EndLease(l, CauseReturned)
		return
	}
	// The lease stays in the table, without what belonged to the running program: its secret handle, its home nodes,
	// its idle time, and its lines in the status of another license server that licet monitors.
	next := store.Edit(l)
	next.Lingering = true
	next.HandleHash = [HandleHashSize]byte{}
	next.HomeNodes = nil
	next.setIdleness(Idleness{})
	next.SetStatusLines(nil)
	next.EndsMs = s.Now.LeaseMs() + int64(p.Linger)*1000
	s.setLastHeard(next)
	s.ReplaceLease(l, next)
	s.MarkPoolChanged(p)
	s.recordLease(LeaseLingers, CauseReturned, next, 0)
	if wasLastSession := l.Held.Count == 0; wasLastSession {
		// A lease without seats of its own is a session on a shared seat, and mayLinger has shown that it was the last.
		// A queued request may now be able to join that seat, so update the offers to join it (invitations).
		const freedSeats = 0
		s.markInvitationsOfLease(p, l, freedSeats)
		s.WakePool(p)
	}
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
	if refusal := cmp.Or(s.externalLeaseRefusal(l), s.returnRefusal(l)); refusal != nil {
		return nil, refusal
	}
	if cmd.Force {
		// Force never waits for the program. For shared resources such as rigs, it skips the home nodes too.
		l = s.overrideHomeNodes(l)
	}
	awaitHolder := !cmd.Force && s.mayStillRun(l)
	withdrawn := s.withdrawIfAwaited(l, CauseRevoked, awaitHolder)
	result := s.endResult(l.ID, withdrawn)
	if !withdrawn {
		s.EndLease(l, CauseRevoked)
	}
	s.rememberEnding(l, CauseRevoked, cmd.Reason)
	return result, nil
}

// endResult is the result for a lease that is about to end, or was just withdrawn. It says whether other sessions
// keep the lease's seat in use.
func (s *State) endResult(id uint64, withdrawn bool) fsmpb.Result {
	l, _ := s.LeaseTable.Get(id)
	seatStays := l.session != nil && l.session.holdingKey != "" && s.Holding(l.session.holdingKey).Connections > 1
	ended := &fsmpb.LeaseEnded{Lease: id, Kept: seatStays}
	if withdrawn {
		// Say which home node (Anchor) the seats are waiting for, and until when they wait for the program.
		ended.Anchor = s.homeNodeStatus(s.PoolByID(l.PoolID), l)
		ended.HeldUntilMs = s.awaitedUntilMs(l)
	}
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: ended}
}

func alreadyEndedResult(lease uint64) fsmpb.Result {
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: lease, Already: true}}
}
