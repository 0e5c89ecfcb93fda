package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// Ann runs a program on her laptop, and wants to borrow its seat for a trip. (A borrow is a lease for offline use.) If
// she checked the seat in first, somebody in the queue would get it. So her checkout names the running lease, presents
// its secret handle, and replaces it in one step (rule K9). A checkout prolongs a borrow, or gives a crashed program
// its seat back, in the same way.
//
// If Ann's three programs share one seat, their leases are called sessions, and the seat is a holding. Her borrow then
// replaces all three.
//
// A replacement has two steps:
//
//  1. While the request is checked, findReplacedLeases chooses a lease, and planReplacement notes it in the Request.
//     They and their helpers end no lease. They return nil unless the request must be denied.
//  2. Once all checks have passed, grantReplacing ends r.replacedLeases, and creates the new lease.
//
// The first step fills in these fields of the Request:
//
//	replacedLeases       all leases that will end, such as Ann's three sessions
//	reusedLease          the chosen lease, if its seat becomes free in the request's pool
//	replacedInOtherPool  the chosen lease, if its seat becomes free in another pool
//
// Today, every call of HasRule in this file returns true. The other branches only replay old log entries.

// maxReplacedSessions is how many sessions that share a seat can make way for one borrow.
const maxReplacedSessions = 64

// findReplacedLeases chooses the lease to replace, if any, according to what the request names:
//
//	a running lease  normally that lease
//	an ended lease   a lease that has the program's seats by now (after a restore, say); else as for no lease
//	no lease         only if it asks to borrow: this machine's borrow (rule K11), or else one that it moves here
//
// planBorrowReplacement handles the last case: it searches for such a borrow, and passes it to planReplacement.
func (r *Request) findReplacedLeases() *fsmpb.Refusal {
	t := r.Tables
	named := r.Ask.Replaces
	if named == nil || !t.HasRule(rules.CheckoutsReplaceLeases) {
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

// replaceLeaseOrOwnBorrow chooses which lease to replace: normally l, which the request names. If l is an online lease,
// the request replaces an existing borrow instead in two cases:
//
//   - Ann asks to move her borrow here from her old laptop (MoveFrom).
//   - Seats are counted per machine, and somebody has already borrowed one on this laptop, which serves all its users.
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

// planReplacement checks that the request may replace l, and fills in the three fields that are described above.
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
	} else if t.HasRule(rules.ReplacementsCrossPools) {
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
	// If a seat allowed only two sessions, Ann's three would fill holdings 0 and 1, both with her key. One borrow can't
	// replace two seats. Holding returns the one with the highest number.
	lastHolding := r.Tables.Holding(key)
	shareOneSeat := lastHolding.Number == 0
	return shareOneSeat && !slices.ContainsFunc(sessions, r.isForOtherHolder)
}

// onlyChangesPool reports whether a replacement in another pool may bypass the queues. It may if nobody waits in the
// new pool, and the seats come from the same contracts as before. Pools can share contracts, so with other contracts it
// could take seats that somebody in a third pool is waiting for.
func (r *Request) onlyChangesPool() bool {
	return r.replacedInOtherPool != nil && r.Tables.UseOf(r.pool).Waiting == 0 &&
		r.keepsContracts(r.replacedInOtherPool)
}

// keepsContracts reports whether the request has the same charge as a lease. A charge says how many seats come from
// each contract.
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

// endReplacedLeases ends the leases that a request replaces. Vendors can limit the early returns of borrows. Only a
// move from another machine (r.movesBorrow) counts towards that limit (rule K13).
func (s *State) endReplacedLeases(r *Request) {
	cause := CauseReplaced
	if r.movesBorrow {
		cause = CauseReturned
	}
	for _, l := range r.replacedLeases {
		if l.Borrow && (r.movesBorrow || l.PoolID != r.pool.ID) {
			// This only sets the answer for a program that still presents the old borrow's offline token: "returned".
			// The cause that counts is the one for EndLease.
			s.rememberEnding(l, CauseReturned, "")
		}
		s.EndLease(l, cause)
	}
}
