package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// A checkout can take the place of a lease in one step, so that the queue doesn't get the seats in between (rule
// K9). That turns a running seat into a borrow, prolongs a borrow, and gives a program that has crashed its seat back.
//
// A borrow is a lease for offline use. Leases that share a seat are called sessions, and their seat is a holding.
//
// A replacement has two steps. While the request is checked, findReplacedLeases and its helpers note the leases to end
// in r.replacedLeases; they return nil unless the request must be denied. grantReplacing then ends those leases.

// maxReplacedSessions is how many sessions that share a seat can make way for one borrow.
const maxReplacedSessions = 64

// findReplacedLeases finds the leases that the request replaces. Normally the request names one. If it doesn't,
// planBorrowReplacement lets a request to borrow replace the borrow that its machine already has (rule K11).
func (r *Request) findReplacedLeases() *fsmpb.Refusal {
	t := r.Tables
	named := r.Ask.Replaces
	if named == nil || !t.Follows(rules.CheckoutsReplaceLeases) {
		return r.planBorrowReplacement()
	}
	l, refusal := t.leaseOfHolder(named.Lease, named.Holder)
	if refusal == nil {
		return r.replaceLeaseOrOwnBorrow(l)
	}
	if code := refusals.Code(refusal.Code); code == refusals.LeaseEnded || code == refusals.LeaseNotFound {
		return r.findInPlaceOfEndedLease()
	}
	return notReplacedRefusal(named.Lease, "the handle is not that lease's")
}

// replaceLeaseOrOwnBorrow normally plans to replace l. But if l is not a borrow, an existing borrow takes precedence in
// two cases: the request moves it here from another machine, or all logins of this machine share it.
func (r *Request) replaceLeaseOrOwnBorrow(l *Lease) *fsmpb.Refusal {
	if l.Borrow {
		return r.planReplacement(l)
	}
	movesBorrowHere := r.Ask.MoveFrom != ""
	if movesBorrowHere || r.borrowSharedByLogins() != nil {
		// l stays for now. Its program will switch to the new borrow, and then check l in.
		return r.planBorrowReplacement()
	}
	return r.planReplacement(l)
}

// planReplacement notes that the request replaces a lease, together with the sessions that share its seat. If that
// frees the seat for the request, it also sets r.reusedLease (in the same pool) or r.replacedInOtherPool (in another
// pool).
func (r *Request) planReplacement(l *Lease) *fsmpb.Refusal {
	t := r.Tables
	// A pool can monitor another license server, whose status output then lists the lease.
	listedByMonitoredServer := len(l.StatusLines()) > 0
	if listedByMonitoredServer && (l.PoolID != r.pool.ID || r.Ask.Count < l.Count()) {
		return notReplacedRefusal(l.ID,
			"the other server counts its seats, so the new lease needs as many in the same pool")
	}
	if why := r.whyNotReplace(l); why != "" {
		return notReplacedRefusal(l.ID, why)
	}
	r.replacedLeases = []*Lease{l}
	key := l.HoldingKey()
	if t.sharesWithOthers(l) {
		// A shared seat is free only when all its sessions have ended.
		sessions := t.sessionsOf(key, maxReplacedSessions+1)
		if !r.canReplaceAllSessions(key, sessions) {
			return nil // the request replaces only l, and the seat stays taken
		}
		r.replacedLeases = sessions
	}
	if l.PoolID == r.pool.ID {
		r.reusedLease = l
	} else if t.Follows(rules.ReplacementsCrossPools) {
		r.replacedInOtherPool = l
	}
	return nil
}

// canReplaceAllSessions reports whether the request can take the place of all sessions with a holding key. Only a
// borrow can, because it serves all of the user's programs on its machine.
func (r *Request) canReplaceAllSessions(key string, sessions []*Lease) bool {
	if r.Ask.BorrowDays == 0 || len(sessions) > maxReplacedSessions {
		return false
	}
	// Sessions that don't fit on one seat fill further holdings with the same key, which are numbered from 0.
	lastHolding := r.Tables.Holding(key)
	shareOneSeat := lastHolding.Number == 0
	return shareOneSeat && !slices.ContainsFunc(sessions, r.isForOtherHolder)
}

// onlyChangesPool reports whether the request only moves its seats to another pool, in which nobody waits, and keeps
// their contracts. Such a request takes nothing from the queued requests of other pools.
func (r *Request) onlyChangesPool() bool {
	return r.replacedInOtherPool != nil && r.Tables.UseOf(r.pool).Waiting == 0 &&
		r.keepsContracts(r.replacedInOtherPool)
}

// keepsContracts reports whether the request's seats are charged just as those of a lease are.
func (r *Request) keepsContracts(l *Lease) bool {
	held := r.Tables.occupantOf(l).held
	oldCharge := r.Tables.PoolByID(l.PoolID).ChargedTo(held.Charge, held.Count)
	same := func(a, b *fsmpb.Quantity) bool { return a.Name == b.Name && a.N == b.N }
	return slices.EqualFunc(oldCharge, r.pool.ChargedTo(r.seats.Charge, r.seats.Count), same)
}

// grantReplacing creates the lease of a request, and ends the leases that it replaces.
func (s *State) grantReplacing(r *Request) *Lease {
	if needsTheirSeats := r.reusedLease != nil || r.replacedInOtherPool != nil; needsTheirSeats {
		s.endReplacedLeases(r)
		return s.createLease(r, r.seats)
	}
	// The new lease may join the holding of the replaced ones, so that holding must still be open.
	lease := s.createLease(r, r.seats)
	s.endReplacedLeases(r)
	return lease
}

// endReplacedLeases ends the leases that a request replaces. A borrow that moves to another machine or pool is
// remembered as returned, so that the holder of its old token can learn why it has ended.
func (s *State) endReplacedLeases(r *Request) {
	cause := CauseReplaced
	if r.movesBorrow {
		cause = CauseReturned
	}
	for _, l := range r.replacedLeases {
		if l.Borrow && (r.movesBorrow || l.PoolID != r.pool.ID) {
			s.rememberEnding(l, CauseReturned, "")
		}
		s.EndLease(l, cause)
	}
}
