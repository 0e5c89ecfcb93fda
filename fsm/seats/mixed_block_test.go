package seats_test

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
)

// These rules of mixedRules concern blocked people and suspended customers.

// blocksOn returns the blocks on a user of a pool, or on their sign-in.
func blocksOn(v *fsm.View, p *pools.Pool, user, signIn string) accounts.Blocks {
	customer := v.CustomerOf(p.Contract)
	return slices.Concat(v.BlocksOnSeat(p.Pool, user, ""), v.BlocksOnUser(customer, signIn))
}

// accessEnds checks the end that a checkout, claim or renewal has promised. Only a borrow that was granted before the
// date was set may last longer, also if it is replaced or confirmed.
func (x *mixedStep) accessEnds() string {
	status := x.outcome.GetLease()
	l, ok := x.now.LeaseTable().Get(status.GetLease().GetId())
	if !ok || x.outcome.Repeated || x.body.GetConfirmBorrow() != nil {
		return ""
	}
	lastsAsLong := func(old *leases.Lease) bool { return old.Borrow && old.User == l.User && old.EndsMs == l.EndsMs }
	for _, b := range blocksOn(x.now, x.now.PoolByID(l.PoolID), l.User, l.SignIn()) {
		if status.EndsMs > b.StartsMs && !slices.ContainsFunc(x.was.LeaseTable().Values(), lastsAsLong) {
			return fmt.Sprintf("lease %d of %s lasts until %d, beyond %v", l.ID, l.User, status.EndsMs, b)
		}
		x.reached("ended with the access", status.EndsMs == b.StartsMs)
	}
	return ""
}

// blocked checks that no lease or ticket of a blocked person is left, apart from those that licet can't end. For a
// scheduled block, that holds once Expire has done its work.
func (x *mixedStep) blocked() string {
	isBlocked := func(pool uint64, user, signIn string) bool {
		return slices.ContainsFunc(blocksOn(x.now, x.now.PoolByID(pool), user, signIn), func(b *accounts.Block) bool {
			return b.SinceMs != 0 || x.settled && b.StartsMs <= x.now.Now.WallMs
		})
	}
	x.reached("a scheduled block ended a lease", slices.ContainsFunc(x.outcome.GetExpired().GetBlocked(),
		func(b *fsmpb.BlockChanged) bool { return b.Leases > 0 }))
	for _, l := range x.now.LeaseTable().Values() {
		if !l.Borrow && !l.IsExternal() && !l.Withdrawn() && isBlocked(l.PoolID, l.User, l.SignIn()) {
			return fmt.Sprintf("lease %d of %s still runs", l.ID, l.User)
		}
	}
	for _, t := range x.now.TicketTable().Values() {
		if isBlocked(t.PoolID, t.Ask.User, t.Ask.SignIn) {
			return fmt.Sprintf("ticket %d of %s is still queued", t.ID, t.Ask.User)
		}
	}
	return ""
}

func (x *mixedStep) suspension() string {
	customer := x.now.HostedCustomer("ACME")
	if customer == nil || customer.State != contracts.Suspended {
		return ""
	}
	for _, p := range x.now.CustomerPools("ACME") {
		if x.now.HasTickets(p) {
			return "pool " + p.Name + " has tickets"
		}
		granted := x.now.LeaseTable().Row(x.outcome.GetLease().GetLease().GetId())
		if granted != nil && granted.Pool == p.Name {
			return "pool " + p.Name + " has granted or renewed a lease"
		}
	}
	return ""
}
