package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// checkRestriction denies a user who is blocked, or whom the pool or the product excludes (rules P5, R7).
func (c *Claim) checkRestriction() *fsmpb.Refusal {
	if c.tables.accounts.BlocksOnSeat(c.pool.Pool, c.Ask.User, c.Ask.SignIn).InForce(c.tables.Now.WallMs) {
		if c.tables.accounts.IsBlockedInPool(c.pool.Pool, c.Ask.User) {
			return refusals.New(refusals.PersonBlocked, "user", c.Ask.User)
		}
		return refusals.New(refusals.PersonBlocked, "user", c.Ask.SignIn)
	}
	if c.pool.Restriction == nil && c.product.Restriction == nil && len(c.pool.Guests) == 0 {
		return nil
	}
	requester := c.tables.RequesterOf(c.pool, c.Ask)
	if requester.MayUse(c.product) {
		return nil // this saves allocating the facts
	}
	if refusal := requester.GuestRefusal(c.product.Name); refusal != nil {
		return refusal
	}
	refusal := requester.ExclusionRefusal(c.pool.Restriction, refusals.UserBarred,
		"user", c.Ask.User, "of", "pool", "name", c.pool.Name)
	if refusal != nil {
		return refusal
	}
	return requester.ExclusionRefusal(c.product.Restriction, refusals.UserBarred,
		"user", c.Ask.User, "of", "product", "name", c.product.Name)
}

// accessEndsMs returns when the requester's access ends (rule R8).
func (c *Claim) accessEndsMs() int64 {
	return c.tables.accounts.AccessEndsMs(c.pool.Pool, c.Ask.User, c.Ask.SignIn)
}

// EndBlockedLease revokes a lease for a block, unless it is withdrawn already (rule S4), and tells its holder why.
func (s *State) EndBlockedLease(l *leases.Lease) {
	if !l.Withdrawn() {
		s.endForCaller(l, leases.CauseRevoked, leases.ByOthers)
		s.leases().RememberEnding(l, leases.CauseRevoked, "")
	}
	if x, ok := s.EndingTable.Get(l.ID); ok {
		ending := store.Clone(x.EndingRecord)
		ending.Blocked = true
		ending.Reason = ""
		s.leases().SetEnding(ending)
	}
}

// endLeasesOfNewlyBlocked ends the leases that a block covers only under a pool's new definition. old may be nil.
func (s *State) endLeasesOfNewlyBlocked(old, next *pools.Pool, changed *fsmpb.PoolChanged) {
	if old == nil || s.accounts.BlockTable.Len() == 0 {
		return
	}
	if old.LoginDomain == next.LoginDomain && s.CustomerOf(old.Contract) == s.CustomerOf(next.Contract) {
		return
	}
	for _, before := range s.LeasesByAge(next) {
		// Look the lease up again, because ending one session can change the others on its seat.
		if l, ok := s.LeaseTable().Get(before.ID); ok && !l.Withdrawn() && s.MustEndForBlock(next, l, s.Now.WallMs) {
			s.EndBlockedLease(l)
			countAndListID(&changed.Leases, &changed.LeasesTotal, l.ID)
		}
	}
}
