package seats

import (
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// When a pool has ended or is being deleted, licet drains it, which means that it ends the pool's leases. A lease whose
// seats may still be in use is only withdrawn: it ends for its holder, but its seats stay taken (see withdrawal.go).

// endOrWithdrawLease ends a lease whose pool or contract has ended, and reports whether its seats are free at once.
func (s *State) endOrWithdrawLease(p *Pool, l *Lease, done *fsmpb.Expired) (freed bool) {
	if s.licenseEnded(l) {
		s.rememberEnding(l, CausePoolEnded, "")
	}
	// A borrowed seat keeps working offline, so it stays taken. Only deleting the pool revokes it.
	worksOffline := s.HasRule(rules.BorrowsCountUntilTheyEnd) && s.isLiveBorrow(l) && !p.Deleting
	awaitHolder := worksOffline || s.mayStillRun(l)
	withdrawn := s.withdrawIfAwaited(l, CausePoolEnded, awaitHolder)
	if withdrawn {
		return false
	}
	s.RemoveLease(p, l, CausePoolEnded)
	done.Leases = append(done.Leases, l.ID)
	return true
}

// isDrained reports whether draining the pool has nothing more to do for this lease.
func (l *Lease) isDrained(p *Pool) bool {
	if !l.Withdrawn() {
		return false
	}
	mustBeRevoked := l.Borrow && p.Deleting
	return !mustBeRevoked
}

// poolKey returns a lease's key in leasesByPool. The leases that still have to be drained sort first: the active
// leases, and then the withdrawn borrows, which end only if the pool is deleted.
func (l *Lease) poolKey() PoolKey {
	const (
		activeLeases     = 0
		withdrawnBorrows = math.MaxUint64 - 1
		otherWithdrawn   = math.MaxUint64
	)
	switch {
	case !l.Withdrawn():
		return PoolKey{Pool: l.PoolID, group: activeLeases, ID: l.ID}
	case l.Borrow:
		return PoolKey{Pool: l.PoolID, group: withdrawnBorrows, ID: l.ID}
	}
	return PoolKey{Pool: l.PoolID, group: otherWithdrawn, ID: l.ID}
}

// PoolIsDeleting reports whether a pool was deleted but still has leases or tickets.
func (t *Tables) PoolIsDeleting(pool string) bool {
	p, ok := t.PoolTable.Get(pool)
	return ok && p.Deleting
}
