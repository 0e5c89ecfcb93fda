package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// Ann has a seat in a full pool, and wants to borrow it for a trip. If she checked it in first, the queue would get it.
// So a checkout can replace a lease in one step (rule K9). This file checks whether it may.
//
// A borrow is a lease for offline use. Its signed token can't be taken back, so replacing a borrow must not be a way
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
