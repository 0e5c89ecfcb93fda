package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A checkout can name a lease to replace (rule K9). If that lease has ended, another lease may still occupy the
// requester's seats, and the checkout replaces that one. Failing that, planBorrowReplacement treats the checkout like
// one that names no lease. The result is noted in the request: replacedLeases will end, and the seats of reusedLease
// count as free.

// findInPlaceOfEndedLease finds what a request replaces if the lease that it names no longer exists.
func (r *Request) findInPlaceOfEndedLease() *fsmpb.Refusal {
	// After a backup was restored, the requester's shared resource (such as a test rig) may be held by an earlier lease
	// that the backup has brought back. Replace that lease instead.
	if stale := r.supersededLease(); stale != nil {
		r.replacedLeases = []*Lease{stale}
		r.reusedLease = stale
		return nil
	}
	// A monitored pool mirrors another license server. If that server still lists the job of the expired lease, another
	// lease stands in for the job's seats. The job regains them by replacing the stand-in.
	standIn := r.leaseWithExpiredLines()
	if standIn == nil {
		return r.planBorrowReplacement()
	}
	r.regainsMonitoredSeats = true
	// Change a copy, because the same request may yet be tried in other pools.
	r.Ask = store.Clone(r.Ask)
	r.Ask.Count = standIn.Count()
	return r.replaceLeaseOrOwnBorrow(standIn)
}
