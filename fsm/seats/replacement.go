package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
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

// findReplacedLeases finds the leases that the request replaces. If it names none, or one that has ended, it may still
// replace its machine's borrow (rule K11), or what is left of the ended lease in a monitored pool (rule O4).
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

// replaceLeaseOrOwnBorrow plans to replace l, unless l is an ordinary lease and there is a borrow to replace instead.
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

// isForOtherHolder reports whether a lease is for another person or machine than the request.
func (r *Request) isForOtherHolder(l *Lease) bool {
	t := r.Tables
	p := t.PoolByID(l.PoolID)
	if l.User == UnnamedUser && p.Monitoring == nil && t.Follows(rules.SitesKeepStandbySeats) {
		// A standby seat, which is set aside for network partitions, names no user. Having its handle is enough.
		return false
	}
	return t.personIn(p, l.User) != t.personIn(p, r.Ask.User) ||
		ShortHostName(t.HolderOf(p, l).machine) != ShortHostName(machineOf(r.Ask))
}

// mayTakeOverLease reports whether a lease is the requester's to replace. A lease of another person or machine
// qualifies only if it is a borrow that the request moves here, or the borrow that all logins of this machine share.
func (r *Request) mayTakeOverLease(l *Lease) bool {
	return !r.isForOtherHolder(l) || r.movesBorrow || l == r.borrowSharedByLogins()
}

// whyNotReplace returns the reason why the request may not replace a lease, or "" if it may.
func (r *Request) whyNotReplace(l *Lease) string {
	p := r.Tables.PoolByID(l.PoolID)
	switch {
	case !r.mayTakeOverLease(l),
		l.Product != r.Ask.Product,
		contracts.VendorOf(p.Contract) != contracts.VendorOf(r.pool.Contract):
		return "it is for another user, machine or product"
	case r.isLockedToOtherMachine(l):
		return "it is locked to another machine"
	case l.Project != "" || r.Ask.Project != "":
		return "the connections of a project can't be replaced"
	case l.Borrow && r.Ask.BorrowDays == 0:
		return "only a borrow can replace a borrow"
	case len(l.ResourceNumbers()) > 0 && (p.ID != r.pool.ID || !p.resourcesStillSuit(l, r.Ask)):
		// The lease's job may still be using its shared resources, so it can't be given others.
		return "its seat is out of service, has left the pool, or is not the one that was asked for"
	}
	return ""
}

// resourcesStillSuit reports whether a lease's shared resources are in the pool, in service, and the ones that were
// asked for.
func (p *Pool) resourcesStillSuit(l *Lease, ask *fsmpb.Checkout) bool {
	removed := func(n uint32) bool { return p.resourceNumbered(n) == nil }
	return p.canReuse(l, ask) && !slices.ContainsFunc(l.ResourceNumbers(), removed)
}

// coverReplacedBorrow refuses a borrow that would free the seats of the borrow that it replaces any sooner, because
// a copy of the old token goes on working. If the request continues the same borrow, it first raises r.endsMs to that
// borrow's end.
func (r *Request) coverReplacedBorrow() *fsmpb.Refusal {
	if len(r.replacedLeases) == 0 || !r.replacedLeases[0].Borrow || r.movesBorrow {
		return nil
	}
	old := r.replacedLeases[0]
	if r.extendsBorrow() && r.keepsContracts(old) {
		// The old borrow occupies these seats until its end anyway, so the new one may keep them as long. The new token
		// still stops working when the pool or contract ends.
		r.endsMs = max(r.endsMs, old.EndsMs)
	}
	next := &Lease{PoolID: r.pool.ID, Product: old.Product, Borrow: true, Held: r.seats, EndsMs: r.endsMs}
	switch {
	case next.EndsMs < old.EndsMs:
		return notReplacedRefusal(old.ID, "it lasts until "+old.endText()+", which is longer")
	case r.Ask.Count < old.Count():
		return notReplacedRefusal(old.ID, "it has more seats")
	}
	oldPolicy := r.Tables.returnPolicyOf(old)
	newPolicy := r.Tables.returnPolicyOf(next)
	switch {
	case oldPolicy == contracts.ReturnsNever && newPolicy != contracts.ReturnsNever:
		return notReplacedRefusal(old.ID, "its contract allows no early return, and the new one's does")
	case oldPolicy > newPolicy: // a higher policy is stricter
		return notReplacedRefusal(old.ID, "its contract limits moves, and the new one's does not")
	}
	return nil
}

func notReplacedRefusal(lease uint64, why string) *fsmpb.Refusal {
	return refusals.New(refusals.LeaseNotReplaced, "lease", lease, "why", why)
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
