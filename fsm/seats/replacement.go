package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Ann runs a program on her laptop, and wants to borrow its seat for a trip. If she checked the seat in first, somebody
// in the queue would get it. So her checkout presents the handle of the running lease, and replaces it in one step
// (rule K9). A checkout extends a borrow, or gives a crashed program its seat back, in the same way.
//
// While the request is checked, findReplacedLeases chooses a lease, and planReplacement notes it in the Request. Once
// all checks have passed, grantReplacing ends that lease, and creates the new one.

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
	l, refusal := t.leaseOfProgram(named.Lease, named.Holder, named.Resumption)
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

// planReplacement checks that the request may replace l, and notes whether that makes its seats available.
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
	others := t.holdingOn(l)
	if t.sharesWithOthers(l) {
		others = t.Holding(l.HoldingKey())
	}
	switch {
	case t.sharesBorrow(l):
		return nil // the borrow keeps the seats
	case others == nil:
	case !t.HasRule(rules.SessionsShareBorrows):
		if !r.replaceAllSessions(others) {
			return nil
		}
	case r.mayShareWith(l, others):
		r.sharers = others
	default:
		return nil // the other sessions keep the seats
	}
	if l.PoolID == r.pool.ID {
		r.reusedLease = l
	} else if t.HasRule(rules.ReplacementsCrossPools) {
		r.replacedInOtherPool = l
	}
	return nil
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
	if r.sharers != nil {
		return s.grantSharedBorrow(r)
	}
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
		s.EndLease(l, cause, ByHolder)
	}
}

// A borrow's signed token can't be taken back, so replacing a borrow must not be a way
// around the contract's limits on early returns. If Ann has borrowed a seat until Friday, her next borrow can be:
//
//	a move         on another machine                counts as an early return; borrowMoveRefusal checks that
//	an extension   on the same machine, with seats   keeps the seat until Friday, even if she asks for less
//	               from the same contracts
//	neither        from other contracts, or licet    is denied unless it lasts until Friday
//	               can't recognise the machine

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
		// The seats are shared resources, such as test rigs. A job may still be using rig 1, so it must keep it.
		return "its seat is out of service, has left the pool, or is not the one that was asked for"
	}
	return ""
}

// mayTakeOverLease reports whether a lease is the requester's to replace. A lease of another person or machine
// qualifies only in a move, or if the product lets all users of a machine share one borrow, and this is that borrow.
func (r *Request) mayTakeOverLease(l *Lease) bool {
	return !r.isForOtherHolder(l) || r.movesBorrow || l == r.borrowSharedByLogins()
}

// isForOtherHolder reports whether a lease is for another person or machine than the request.
func (r *Request) isForOtherHolder(l *Lease) bool {
	t := r.Tables
	p := t.PoolByID(l.PoolID)
	// A monitored pool mirrors another license server, and its unnamed leases are that server's. HasRule is false only
	// for old log entries.
	if l.User == UnnamedUser && p.Monitoring == nil && t.HasRule(rules.SitesKeepStandbySeats) {
		// A node set this lease aside to grant it during a network partition, and has not reported who got it. There is
		// no user to compare, so it is enough that the requester has the lease's secret handle.
		return false
	}
	return t.personIn(p, l.User) != t.personIn(p, r.Ask.User) ||
		ShortHostName(t.HolderOf(p, l).machine) != ShortHostName(machineOf(r.Ask))
}

// resourcesStillSuit reports whether a lease's shared resources are in the pool, in service, and the ones that were
// asked for.
func (p *Pool) resourcesStillSuit(l *Lease, ask *fsmpb.Checkout) bool {
	removed := func(n uint32) bool { return p.resourceNumbered(n) == nil }
	return p.canReuse(l, ask) && !slices.ContainsFunc(l.ResourceNumbers(), removed)
}

// coverReplacedBorrow makes sure that a new borrow accounts for all that the replaced borrow's token still allows: it
// must last as long, have as many seats, and be no easier to return. It lengthens an extension if necessary, and denies
// any other request that falls short, except for a move.
func (r *Request) coverReplacedBorrow() *fsmpb.Refusal {
	if len(r.replacedLeases) == 0 || !r.replacedLeases[0].Borrow || r.movesBorrow {
		return nil
	}
	old := r.replacedLeases[0] // the list is longer only for leases that share a seat
	if r.extendsBorrow() && r.keepsContracts(old) {
		// r.endsMs is how long the new lease keeps its seats. These contracts had already given them to Ann until
		// Friday, and her old token works until then. So keep them that long, even if the pool now ends on Thursday.
		r.endsMs = max(r.endsMs, old.EndsMs)
	}
	next := &Lease{PoolID: r.pool.ID, Product: old.Product, Borrow: true, Held: r.seats, EndsMs: r.endsMs}
	switch {
	case next.EndsMs < old.EndsMs:
		return notReplacedRefusal(old.ID, "it lasts until "+old.endText()+", which is longer")
	case r.Ask.Count < old.Count():
		return notReplacedRefusal(old.ID, "it has more seats")
	}
	// A contract allows any number of early returns, a limited number (its term "moves"), or none. Under a laxer
	// policy, Ann could return the new borrow at once, and keep working with the old token.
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
