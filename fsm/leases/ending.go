package leases

import (
	"bytes"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Ender says who ends a lease, and so whether its program may still be running.
type Ender int

// The parties that can end a lease.
const (
	ByHolder Ender = iota // the program has given up the lease, or the lease's time is over
	ByOthers              // anybody else, including the lease's user and the cluster itself
	ByForce               // an operator who says that the job on the lease's shared resources has stopped
)

// AwaitedAtEnd says for whom a lease's seats would stay taken if the lease ended now.
func (t *Tables) AwaitedAtEnd(l *Lease, cause fsmpb.SeatCause, by Ender) (homeNodes, holder bool) {
	homeNodes = by != ByHolder && len(l.HomeNodes.GetAnchors()) > 0 && !t.OverridesHomeNodes(l, by)
	return homeNodes, by == ByOthers && t.HolderKeepsSeats(l, cause)
}

// OverridesHomeNodes reports whether an end frees a lease's seats without its home nodes' confirmations. Force does so
// only for shared resources (rule S4), because freeing a vendor's seats needs an operator's rights, and must appear in
// the signed usage report (rule S5).
func (t *Tables) OverridesHomeNodes(l *Lease, by Ender) bool {
	return by == ByForce && l.HomeNodes != nil && t.HasRule(rules.ForceOverridesHomeNodes) &&
		contracts.IsResourceContract(t.PoolByID(l.PoolID).Contract)
}

// HolderKeepsSeats reports whether a lease's holder could go on using its seats if others ended it.
func (t *Tables) HolderKeepsSeats(l *Lease, cause fsmpb.SeatCause) bool {
	if t.borrowKeepsResources(l) {
		return true
	}
	if l.Borrow {
		// The token works offline until it expires. Only a return, a revocation or deleting the pool overrides that.
		licenseEnded := cause == CausePoolEnded && !t.PoolByID(l.PoolID).Deleting
		return licenseEnded && t.HasRule(rules.BorrowsCountUntilTheyEnd) && t.IsLiveBorrow(l)
	}
	if len(l.ResourceNumbers()) == 0 || l.Lingering || !t.HasRule(rules.ResourcesAwaitHolders) {
		return false
	}
	return t.Now.LeaseMs() < l.EndsMs && (!l.Withdrawn() || l.HomeNodes.AwaitsHolder)
}

// borrowKeepsResources reports whether a lease is a borrow of shared resources whose token still works (rule V8).
func (t *Tables) borrowKeepsResources(l *Lease) bool {
	return len(l.ResourceNumbers()) > 0 && t.HasRule(rules.ResourcesHaveIdentities) && t.IsLiveBorrow(l)
}

// Withdrawn reports whether a lease has ended for its holder, but still keeps its seats (rule S4).
func (l *Lease) Withdrawn() bool { return l.HomeNodes != nil && l.HomeNodes.Withdrawn != 0 }

// AwaitedUntilMs returns until what wall time a withdrawn lease waits for its holder, or 0.
func (t *Tables) AwaitedUntilMs(l *Lease) int64 {
	if !l.HomeNodes.AwaitsHolder {
		return 0
	}
	return t.WallEndMs(l)
}

// AwaitedHomeNode describes the home node that a withdrawn lease is waiting for. It returns nil for any other lease.
func (t *Tables) AwaitedHomeNode(id uint64) *fsmpb.AnchorStatus {
	if l, ok := t.leaseTable.Get(id); ok && l.Withdrawn() {
		return t.HomeNodeStatus(t.PoolByID(l.PoolID), l)
	}
	return nil
}

// OthersKeepSeats reports whether other leases of a person or host go on using a lease's seats after its end.
func (t *Tables) OthersKeepSeats(l *Lease) bool {
	if l.sessionOrNone().HoldingKey == "" {
		return l.Borrow && t.HoldingOn(l) != nil
	}
	holding := t.Holding(l.Session.HoldingKey)
	return holding.Connections > 1 || holding.Borrow != 0
}

// RememberEnding remembers for WhyEnded why a lease was taken from its holder. reason is an optional note for them.
func (s *State) RememberEnding(l *Lease, cause fsmpb.SeatCause, reason string) {
	if l.Lingering || !s.HasRule(rules.HoldersLearnWhy) {
		return // a lingering lease was already checked in, so nobody will ask
	}
	if l.Borrow && (cause == CausePoolEnded || !s.HasRule(rules.BorrowsSurviveRestores)) {
		return // a borrow stays stored after its pool has ended (rule K10)
	}
	r := &fsmpb.EndingRecord{
		Lease: l.ID, Holder: l.HandleHash[:], EndedMs: s.Now.LeaseMs(), Reason: reason,
		Customer: s.CallerQuotaCustomer(roles.Scope{Pools: []string{l.Pool}}), LicenseEnded: cause == CausePoolEnded,
	}
	if cause == CauseIdle {
		r.Idle = l.Idleness().Seconds
	}
	if l.Borrow { // a borrower asks with the borrow token, and not with the handle (rule K15)
		r.Holder = make([]byte, HandleHashSize)
		r.Reason = ""
		r.Borrower = l.BorrowerHash()
	}
	s.AddEnding(r)
}

// WhyEnded returns the refusal for a request about a lease that has ended. Only the lease's holder learns the reason.
func (t *Tables) WhyEnded(id uint64, holder []byte) *fsmpb.Refusal {
	var why *fsmpb.EndingRecord
	l, stored := t.leaseTable.Get(id) // until a command removes the lease, it shows the reason itself
	switch x, recorded := t.EndingTable.Get(id); {
	case recorded:
		why = x.EndingRecord
	case stored && t.LicenseEnded(l):
		why = &fsmpb.EndingRecord{Holder: l.HandleHash[:], LicenseEnded: true}
	case stored && l.Idleness().Warned:
		why = &fsmpb.EndingRecord{Holder: l.HandleHash[:], Idle: l.Idleness().Seconds}
	}
	switch {
	case why == nil || !bytes.Equal(why.Holder, holder):
		return refusals.New(refusals.LeaseEnded, "lease", id)
	case why.LicenseEnded:
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "license_ended")
	case why.Idle != 0:
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "idle", "idle", uint64(why.Idle))
	case why.Blocked:
		return BlockedLeaseRefusal(id)
	case why.Reason != "":
		return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked", "note", why.Reason)
	}
	return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked")
}

// LicenseEnded reports whether a lease's pool or contract has ended, and its holder may be told so.
func (t *Tables) LicenseEnded(l *Lease) bool {
	p := t.PoolByID(l.PoolID)
	return t.HasRule(rules.HoldersLearnOfTheEnd) && !p.Deleting && (t.PoolHasEnded(p) ||
		t.HasRule(rules.HoldersLearnOfEachEnd) && t.Now.WallMs >= t.HeldUntilMs(p, t.ChargeOf(p, l)))
}

// MaxEndings is how many leases the state remembers after it has ended them, to tell their holders why.
const MaxEndings = 10_000

// ending says why a lease was taken from its holder (rules C5, K6, L2). It is immutable.
type ending struct {
	*fsmpb.EndingRecord
	store.Hashed
}

func (x *ending) Message(*store.Encoder) store.Message { return x.EndingRecord }

// ageKey orders endings by time. It uses LeaseDeadline only as a pair, so TaggedID is the plain lease id.
func (x *ending) ageKey() base.LeaseDeadline {
	return base.LeaseDeadline{Ms: x.EndedMs, TaggedID: x.Lease}
}

// borrowerKey needs no pool id, because Borrower covers the pool.
func (x *ending) borrowerKey() PoolKey { return PoolKey{Group: x.Borrower, ID: x.Lease} }

type customerEnding struct {
	customer string
	age      base.LeaseDeadline
}

func (a customerEnding) less(b customerEnding) bool {
	return a.customer < b.customer || a.customer == b.customer && a.age.Less(b.age)
}

// SetEnding stores and indexes the reason why a lease has ended.
func (s *State) SetEnding(r *fsmpb.EndingRecord) {
	x := &ending{EndingRecord: r}
	s.SetRow(&s.EndingTable, r.Lease, x)
	s.AddKey(&s.endingAge, x.ageKey())
	if r.Borrower != 0 {
		s.AddKey(&s.endedBorrows, x.borrowerKey())
	}
	if r.Customer != "" {
		s.AddKey(&s.endingsOf, customerEnding{r.Customer, x.ageKey()})
	}
}

// DropEnding undoes SetEnding.
func (s *State) DropEnding(lease uint64) {
	x := s.EndingTable.Row(lease)
	s.DeleteRow(&s.EndingTable, lease)
	s.RemoveKey(&s.endingAge, x.ageKey())
	s.RemoveKey(&s.endedBorrows, x.borrowerKey())
	s.RemoveKey(&s.endingsOf, customerEnding{x.Customer, x.ageKey()})
}

// AddEnding stores a lease's first ending. At the customer's quota or the cluster's limit, it forgets their oldest.
func (s *State) AddEnding(r *fsmpb.EndingRecord) {
	if _, known := s.EndingTable.Get(r.Lease); known {
		return // a withdrawn lease can be revoked a second time
	}
	from := customerEnding{customer: r.Customer}
	to := customerEnding{customer: r.Customer + "\x00"} // sorts directly after all of the customer's keys
	if own, full := contracts.OldestBetween(s.endingsOf, from, to, contracts.MaxCustomerEndings); full {
		s.DropEnding(own.age.TaggedID)
	} else if s.EndingTable.Len() >= MaxEndings {
		oldest, _ := s.endingAge.Keys.Min()
		s.DropEnding(oldest.TaggedID)
	}
	s.SetEnding(r)
}

// IsDrained reports whether draining has no more to do for a lease. Deleting a pool revokes even a withdrawn borrow,
// unless that has shared resources.
func (t *Tables) IsDrained(p *pools.Pool, l *Lease) bool {
	hasResources := len(l.ResourceNumbers()) > 0 && t.HasRule(rules.ResourcesHaveIdentities)
	return l.Withdrawn() && (!l.Borrow || !p.Deleting || hasResources)
}

// poolKey returns a lease's key in leasesByPool. The leases that still have to be drained sort first: the active
// leases, and then the withdrawn borrows, which end only if the pool is deleted.
func (l *Lease) poolKey() PoolKey {
	switch {
	case !l.Withdrawn():
		return PoolKey{Pool: l.PoolID, ID: l.ID}
	case l.Borrow:
		return PoolKey{Pool: l.PoolID, Group: math.MaxUint64 - 1, ID: l.ID}
	}
	return PoolKey{Pool: l.PoolID, Group: math.MaxUint64, ID: l.ID}
}
