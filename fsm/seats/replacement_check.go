package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// A checkout can replace an existing lease in one step (rule K9). This file checks whether it may. There are further
// conditions for replacing a borrow, which is a lease for offline use: its signed token can't be taken back.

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

// mayTakeOverLease reports whether a lease is the requester's to replace. A lease of another person or machine
// qualifies only if it is a borrow that the request moves here, or the borrow that all logins of this machine share.
func (r *Request) mayTakeOverLease(l *Lease) bool {
	return !r.isForOtherHolder(l) || r.movesBorrow || l == r.borrowSharedByLogins()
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
