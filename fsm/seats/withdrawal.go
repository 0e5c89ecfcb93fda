package seats

import (
	"bytes"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// When licet ends a lease early, somebody may still be using its seats. The lease is then withdrawn: it has ended for
// its holder, but its seats stay taken while it waits for one or both of the following.
//
// It waits for its home nodes to confirm the withdrawal, because these nodes may extend the lease during a network
// partition (rule S4). HomeNodes.Anchors lists them.
//
// It waits for its holder while a job still uses its shared resources (rule V8), or its borrow token still works
// offline (rule K10). HomeNodes.AwaitsHolder is then set. Despite its name, Lease.HomeNodes stores every withdrawal,
// even that of a lease without a home node.

// Withdrawn reports whether a lease has ended for its holder, but still keeps its seats (rule S4).
func (l *Lease) Withdrawn() bool { return l.HomeNodes != nil && l.HomeNodes.Withdrawn != 0 }

// tryWithdrawLease withdraws a lease that has home nodes, or whose job may still be using shared resources, such as a
// test rig. Otherwise it changes nothing and returns false, and the caller can free the seats at once.
//
// It doesn't wait for the holder of a borrow. A borrow waits only if its pool or contract ends, and endOrWithdrawLease
// then calls withdrawIfAwaited itself.
func (s *State) tryWithdrawLease(l *Lease, cause fsmpb.SeatCause) bool {
	return s.withdrawIfAwaited(l, cause, s.mayStillRun(l))
}

// withdrawIfAwaited is like tryWithdrawLease, but the caller decides whether the seats wait for the holder. The lease
// may be withdrawn already. For example, an administrator revokes a test rig's lease, which then waits for its job. The
// job hangs, so they revoke it again by force. awaitHolder is now false, which ends the wait for the job.
func (s *State) withdrawIfAwaited(l *Lease, cause fsmpb.SeatCause, awaitHolder bool) bool {
	hasHomeNodes := len(l.HomeNodes.GetAnchors()) > 0
	if !hasHomeNodes && !awaitHolder {
		return false
	}
	switch {
	case l.HomeNodes.GetAwaitsHolder() && !awaitHolder:
		s.stopAwaitingHolder(l)
	case !l.Withdrawn():
		s.storeWithdrawal(l, cause, awaitHolder)
	default:
		// The lease was withdrawn earlier, and keeps waiting as before.
	}
	return true
}

// stopAwaitingHolder makes a lease that was withdrawn earlier wait only for its home nodes.
func (s *State) stopAwaitingHolder(l *Lease) {
	next := store.Edit(l)
	next.HomeNodes = store.Clone(l.HomeNodes)
	next.HomeNodes.AwaitsHolder = false
	s.ReplaceLease(l, next)
}

// storeWithdrawal marks an active lease as withdrawn, and records that for the audit trail.
func (s *State) storeWithdrawal(l *Lease, cause fsmpb.SeatCause, awaitHolder bool) {
	next := store.Edit(l)
	next.HomeNodes = &fsmpb.Anchorage{
		Anchors:      l.HomeNodes.GetAnchors(),
		Withdrawn:    s.LastIndex, // the index of the current log entry, which is never 0
		Cause:        int32(cause),
		AwaitsHolder: awaitHolder,
	}
	// A withdrawn lease has a different key in this index.
	s.leasesByPool.Keys.Delete(l.poolKey())
	s.leasesByPool.Keys.Set(next.poolKey())
	s.ReplaceLease(l, next)
	s.recordLease(LeaseWithdrawn, cause, next, 0)
	if s.HasRule(rules.EndingFollowsWithdrawals) {
		// If the pool has ended, this may have been the last lease that it had to end.
		s.recheckEndingPool(s.PoolByID(l.PoolID))
	}
}

// mayStillRun reports whether a job may still be using a lease's shared resources, and will check them in.
func (t *Tables) mayStillRun(l *Lease) bool {
	if len(l.ResourceNumbers()) == 0 || !t.HasRule(rules.ResourcesAwaitHolders) {
		return false
	}
	if l.Borrow || l.Lingering {
		// A borrow is never checked in, and a lingering lease has been checked in already.
		return false
	}
	awaitsOnlyHomeNodes := l.Withdrawn() && !l.HomeNodes.AwaitsHolder
	return t.Now.LeaseMs() < l.EndsMs && !awaitsOnlyHomeNodes
}

// awaitedUntilMs returns the wall time until which a withdrawn lease waits for its holder, or 0.
func (t *Tables) awaitedUntilMs(l *Lease) int64 {
	if !l.HomeNodes.AwaitsHolder {
		return 0
	}
	return t.wallEndMs(l)
}

// checkInWithdrawn frees the seats of a withdrawn lease if its holder checks it in, which shows that the program
// has stopped using them.
func (s *State) checkInWithdrawn(cmd *fsmpb.CheckIn) {
	l, ok := s.LeaseTable.Get(cmd.Lease)
	if !ok || !l.Withdrawn() || l.Borrow {
		return
	}
	// A person can check a lease in while its program is still running.
	sentByProgram := !cmd.ByPerson && bytes.Equal(l.HandleHash[:], cmd.Holder)
	if sentByProgram {
		s.endWithdrawn(l)
	}
}

// endWithdrawn frees the seats of a withdrawn lease.
func (s *State) endWithdrawn(l *Lease) {
	p := s.PoolByID(l.PoolID)
	s.RemoveLease(p, l, fsmpb.SeatCause(l.HomeNodes.Cause))
	if p.Deleting {
		// With a limit of 0, DrainPool ends nothing, but removes the pool if this was its last lease.
		s.DrainPool(p, new(fsmpb.Expired), 0)
	} else {
		s.WakeContracts(p.Contracts()...)
	}
}

// AwaitedHomeNode describes the home node that a withdrawn lease is waiting for (rule S4). It returns nil for any other
// lease.
func (t *Tables) AwaitedHomeNode(id uint64) *fsmpb.AnchorStatus {
	if l, ok := t.LeaseTable.Get(id); ok && l.Withdrawn() {
		return t.homeNodeStatus(t.PoolByID(l.PoolID), l)
	}
	return nil
}
