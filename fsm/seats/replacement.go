package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// replacement is the part of a claim that says which lease ends when the new one begins (rule K9). If Ann checked her
// seat in before borrowing it, somebody in the queue would get it. A checkout extends a borrow, or gives a crashed
// program its seat back, in the same way.
type replacement struct {
	replaced    []*leases.Lease // that lease, and then any givesUp; only earlier rules replace others
	notReplaced *fsmpb.Refusal  // why the claim may not replace the lease that it would have to
	sharers     *leases.Holding // its other sessions are to share the requested borrow (rule H4), or nil
	givesUp     *leases.Lease   // the machine's own, unpaid borrow, which ends together with a moved one, or nil
	// foundOwnBorrow is true if licet has found the replaced borrow on the same machine (rule K11). movesBorrow is true
	// if it is on another machine, and so counts as returned (rule K13).
	foundOwnBorrow, movesBorrow bool
	// regainsMonitoredSeats is true if a monitored server still counts the replaced seats for this job (rule O4).
	regainsMonitoredSeats bool
}

func (x *replacement) replacedBorrow() *leases.Lease {
	if len(x.replaced) == 0 || !x.replaced[0].Borrow {
		return nil
	}
	return x.replaced[0]
}

// findReplacedLeases chooses the lease to replace, if any, according to what the request names:
//
//	a running lease  normally that lease
//	an ended lease   a lease that has the program's seats by now; else as for no lease
//	no lease         only if it asks to borrow: this machine's borrow, or else one that it moves here
func (c *Claim) findReplacedLeases() *fsmpb.Refusal {
	if c.mustMove != nil {
		return c.moveBesideOwnBorrow(c.mustMove)
	}
	named := c.Ask.Replaces
	if named == nil || !c.tables.HasRule(rules.CheckoutsReplaceLeases) {
		return c.findReplacedBorrow()
	}
	l, refusal := c.tables.LeaseOfProgram(named.Lease, named.Holder, named.Resumption)
	if refusal != nil {
		if code := refusals.Code(refusal.Code); code != refusals.LeaseEnded && code != refusals.LeaseNotFound {
			return notReplacedRefusal(named.Lease, "the handle is not that lease's")
		}
		if stale := c.supersededLease(); stale != nil {
			c.replaced, c.givesBack = []*leases.Lease{stale}, stale
			return nil
		}
		l = c.leaseWithExpiredLines()
		if l == nil {
			return c.findReplacedBorrow()
		}
		c.regainsMonitoredSeats = true
		c.askFor(l.Count())
	}
	if !l.Borrow && (c.Ask.MoveFrom != "" || c.borrowSharedByLogins() != nil) {
		// The program will switch to the borrow that moves here or that the machine has, and then check l in.
		return c.findReplacedBorrow()
	}
	return c.replace(l)
}

// askFor changes the number of seats in a copy of the request, which may yet be tried in other pools.
func (c *Claim) askFor(count uint64) {
	c.Ask = store.Clone(c.Ask)
	c.Ask.Count = count
}

func (c *Claim) replace(l *leases.Lease) *fsmpb.Refusal {
	t := c.tables
	if why := c.whyNotReplace(l); why != "" {
		return notReplacedRefusal(l.ID, why)
	}
	c.replaced = []*leases.Lease{l}
	others := t.HoldingOn(l)
	if t.SharesWithOthers(l) {
		others = t.Holding(l.HoldingKey())
	}
	switch {
	case t.SharesBorrow(l):
		return nil // the borrow keeps the seats
	case others == nil:
	case !t.HasRule(rules.SessionsShareBorrows):
		if !c.replaceAllSessions(others) {
			return nil
		}
	case c.mayShareWith(l, others):
		c.sharers = others
	default:
		return nil // the other sessions keep the seats
	}
	if l.PoolID == c.pool.ID || t.HasRule(rules.ReplacementsCrossPools) {
		c.givesBack = l
	}
	return nil
}

func (c *Claim) isLockedOutOf(l *leases.Lease) bool {
	lockedTo := l.LockedFingerprint()
	return lockedTo != "" && c.Ask.Fingerprint != "" && c.Ask.Fingerprint != lockedTo && !c.movesBorrow
}

func (c *Claim) whyNotReplace(l *leases.Lease) string {
	p := c.tables.PoolByID(l.PoolID)
	switch {
	case len(l.StatusLines()) > 0 && (p.ID != c.pool.ID || c.Ask.Count < l.Count()):
		return "the other server counts its seats, so the new lease needs as many in the same pool"
	case c.isForOtherHolder(l) && !c.movesBorrow && l != c.borrowSharedByLogins(),
		l.Product != c.Ask.Product,
		contracts.VendorOf(p.Contract) != contracts.VendorOf(c.pool.Contract):
		return "it is for another user, machine or product"
	case c.isLockedOutOf(l):
		return "it is locked to another machine" // a copied handle must not move a borrow
	case l.Project() != "" || c.Ask.Project != "":
		return "the connections of a project can't be replaced"
	case l.Borrow && c.Ask.BorrowDays == 0:
		return "only a borrow can replace a borrow"
	case len(l.ResourceNumbers()) > 0 && (p.ID != c.pool.ID || !l.StillSuits(p, c.Ask)):
		// A job may still be using rig 1, so it must keep it.
		return "its seat is out of service, has left the pool, or is not the one that was asked for"
	}
	return ""
}

func (c *Claim) isForOtherHolder(l *leases.Lease) bool { return c.tables.isForOtherHolder(l, c.Ask) }

func (t *Tables) isForOtherHolder(l *leases.Lease, ask *fsmpb.Checkout) bool {
	p := t.PoolByID(l.PoolID)
	if l.User == pools.UnnamedUser && p.Monitoring == nil && t.HasRule(rules.SitesKeepStandbySeats) {
		return false // no node has reported who got this standby seat, so the lease's handle is enough
	}
	return t.PersonIn(p, l.User) != t.PersonIn(p, ask.User) ||
		plain.ShortHostName(l.HostName()) != plain.ShortHostName(pools.MachineOf(ask))
}

// onlyChangesPool reports whether a replacement in another pool may bypass the queues. It may if nobody waits in the
// new pool, and the seats come from the same contracts as before, so that they can't be those that a third pool awaits.
func (d *Decision) onlyChangesPool() bool {
	return d.givesBack != nil && d.reusedLease() == nil && d.tables.UseOf(d.pool).Waiting == 0 &&
		d.keepsContracts(d.givesBack)
}

func (d *Decision) keepsContracts(l *leases.Lease) bool {
	held := d.tables.SeatsOfLease(l)
	oldCharge := d.tables.PoolByID(l.PoolID).CountedIn(held.Charge, held.Count)
	same := func(a, b *fsmpb.Quantity) bool { return a.Name == b.Name && a.N == b.N }
	return slices.EqualFunc(oldCharge, d.pool.CountedIn(d.seats.Charge, d.seats.Count), same)
}

// coverReplacedBorrow makes sure that a new borrow accounts for all that the replaced borrow's token still allows, so
// that replacing is no way around the limits on early returns. It must last as long, have as many seats, and be no
// easier to return. A move is exempt, because it counts as an early return. Another edition has its own terms, and is
// shorter only if the borrow takes its seat for all the time that is paid for.
func (d *Decision) coverReplacedBorrow() *fsmpb.Refusal {
	old := d.replacedBorrow()
	if old == nil || d.movesBorrow {
		return nil
	}
	if d.extendsBorrow() && d.keepsContracts(old) {
		// These contracts had already given the seats for that long, even if the pool now ends earlier.
		d.endsMs = max(d.endsMs, old.EndsMs)
	}
	changesEdition := d.changesEdition(old)
	switch {
	case d.endsMs < old.EndsMs && !changesEdition:
		return notReplacedRefusal(old.ID, "it lasts until "+refusals.Time(old.EndsMs)+", which is longer")
	case d.endsMs > d.accessEndsMs() && (d.Ask.Count > old.Count() || d.Ask.User != old.User):
		// The old token outlasts the user's access, so the new one may allow no more than that does (rule R8).
		return notReplacedRefusal(old.ID, "it lasts beyond the end of your access")
	case d.Ask.Count < old.Count():
		return notReplacedRefusal(old.ID, "it has more seats")
	case changesEdition:
		return nil
	}
	return d.keepReturnPolicy(old)
}

func (d *Decision) keepReturnPolicy(old *leases.Lease) *fsmpb.Refusal {
	oldPolicy := d.tables.ReturnPolicyOf(old)
	newPolicy := d.tables.ReturnPolicyOf(&leases.Lease{PoolID: d.pool.ID, Product: old.Product, Held: d.seats})
	switch {
	case oldPolicy == contracts.ReturnsNever && newPolicy != contracts.ReturnsNever:
		return notReplacedRefusal(old.ID, "its contract allows no early return, and the new one's does")
	case oldPolicy > newPolicy:
		return notReplacedRefusal(old.ID, "its contract limits moves, and the new one's does not")
	}
	return nil
}

func notReplacedRefusal(lease uint64, why string) *fsmpb.Refusal {
	return refusals.New(refusals.LeaseNotReplaced, "lease", lease, "why", why)
}

// endReplacedLeases ends the leases that a claim replaces. Only a move counts as an early return (rule K13).
func (s *State) endReplacedLeases(c *Claim) {
	for _, l := range c.replaced {
		moves := c.movesBorrow && l != c.givesUp
		if l.Borrow && (moves || l.PoolID != c.pool.ID) {
			// The answer for a program that still presents the old token.
			s.leases().RememberEnding(l, leases.CauseReturned, "")
		}
		if !moves {
			s.EndLease(l, leases.CauseReplaced, leases.ByHolder)
			continue
		}
		free := c.freeSeatsOfMove(l)
		s.EndLease(l, leases.CauseReturned, leases.ByHolder)
		s.leases().SpareMoves(l, free)
	}
}
