package seats

import (
	"bytes"
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A withdrawn lease has ended for its holder, but keeps its seats while somebody may still use them: until its home
// nodes confirm (rule S4), its job has stopped (rule V8), or its borrow token has expired (rule K10).
//
// A home node is a node that may extend the lease during a network partition. Lease.HomeNodes lists these nodes
// (Anchors), and has the log index of the withdrawal (Withdrawn).

// Withdrawn reports whether a lease has ended for its holder, but still keeps its seats (rule S4).
func (l *Lease) Withdrawn() bool { return l.HomeNodes != nil && l.HomeNodes.Withdrawn != 0 }

// withdrawLease ends a lease for its holder. Its seats stay taken until its home nodes confirm (rule S4), and
// shared resources until their job has stopped (rule V8). It returns false, and changes nothing, if there is nobody
// to wait for.
func (s *State) withdrawLease(l *Lease, cause fsmpb.SeatCause) bool {
	return s.withdrawIfAwaited(l, cause, s.mayStillRun(l))
}

// withdrawIfAwaited is like withdrawLease, but the caller decides whether the seats wait for the holder.
func (s *State) withdrawIfAwaited(l *Lease, cause fsmpb.SeatCause, awaitHolder bool) bool {
	if len(l.HomeNodes.GetAnchors()) == 0 && !awaitHolder {
		return false
	}
	next := store.Edit(l)
	switch {
	case l.HomeNodes.GetAwaitsHolder() && !awaitHolder:
		// The lease was withdrawn earlier. From now on it waits only for its home nodes.
		next.HomeNodes = store.Clone(l.HomeNodes)
		next.HomeNodes.AwaitsHolder = false
		s.ReplaceLease(l, next)
	case !l.Withdrawn():
		next.HomeNodes = &fsmpb.Anchorage{
			Anchors:      l.HomeNodes.GetAnchors(),
			Withdrawn:    s.LastIndex,
			Cause:        int32(cause),
			AwaitsHolder: awaitHolder,
		}
		s.leasesByPool.Keys.Delete(l.poolKey())
		s.leasesByPool.Keys.Set(next.poolKey())
		s.ReplaceLease(l, next)
		s.recordLease(LeaseWithdrawn, cause, next, 0)
		if s.Follows(rules.EndingFollowsWithdrawals) {
			s.recheckEndingPool(s.PoolByID(l.PoolID))
		}
	}
	return true
}

// recallLease ends a lease whose pool or contract has ended, and reports whether its seats are free at once.
func (s *State) recallLease(p *Pool, l *Lease, done *fsmpb.Expired) bool {
	if s.licenseEnded(l) {
		// Remember the cause, so that the holder can be told why the lease is gone.
		s.noteEnding(l, CausePoolEnded, "")
	}
	// A borrowed seat keeps working offline, so it stays taken. Only deleting the pool revokes it.
	worksOffline := s.Follows(rules.BorrowsCountUntilTheyEnd) && s.isLiveBorrow(l) && !p.Deleting
	awaitHolder := worksOffline || s.mayStillRun(l)
	if withdrawn := s.withdrawIfAwaited(l, CausePoolEnded, awaitHolder); withdrawn {
		return false
	}
	s.RemoveLease(p, l, CausePoolEnded)
	done.Leases = append(done.Leases, l.ID)
	return true
}

// mayStillRun reports whether a job may still be using a lease's shared resources, and will check them in.
func (t *Tables) mayStillRun(l *Lease) bool {
	hasResources := len(l.Numbers()) > 0
	if !hasResources || !t.Follows(rules.ResourcesAwaitHolders) || l.Borrow || l.Lingering {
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
	if ok && l.Withdrawn() && !l.Borrow && !cmd.ByPerson && bytes.Equal(l.Holder[:], cmd.Holder) {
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

// poolKey returns a lease's key in leasesByPool. Withdrawn leases come last in their pool, so that
// draining a pool doesn't read them again. Borrows are the first of those, because a deletion ends them.
func (l *Lease) poolKey() PoolKey {
	const (
		activeLeases     = 0
		withdrawnBorrows = math.MaxUint64 - 1
		otherWithdrawn   = math.MaxUint64
	)
	switch {
	case !l.Withdrawn():
		return PoolKey{l.PoolID, activeLeases, l.ID}
	case l.Borrow:
		return PoolKey{l.PoolID, withdrawnBorrows, l.ID}
	}
	return PoolKey{l.PoolID, otherWithdrawn, l.ID}
}

// isDrained reports whether draining the pool has nothing more to do for this lease.
func (l *Lease) isDrained(p *Pool) bool {
	if !l.Withdrawn() {
		return false
	}
	mustBeRevoked := l.Borrow && p.Deleting
	return !mustBeRevoked
}

// AwaitedHomeNode describes the home node that a withdrawn lease is waiting for (rule S4). It returns nil for any other
// lease.
func (t *Tables) AwaitedHomeNode(id uint64) *fsmpb.AnchorStatus {
	if l, ok := t.LeaseTable.Get(id); ok && l.Withdrawn() {
		return t.homeNodeStatus(t.PoolByID(l.PoolID), l)
	}
	return nil
}

// PoolIsDeleting reports whether a pool was deleted but still has leases or tickets.
func (t *Tables) PoolIsDeleting(pool string) bool {
	p, ok := t.PoolTable.Get(pool)
	return ok && p.Deleting
}
