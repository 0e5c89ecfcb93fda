package queue

import (
	"iter"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// maxWaitBesideLingerMs is how long the first ticket of a pool waits before seats stop lingering there (rule Q9).
// Otherwise a user with a steady stream of jobs could keep a seat for ever.
const maxWaitBesideLingerMs = base.HourMs

// MayLinger reports whether a lease lingers after its check-in. A seat lingers only for a single user.
func (t *Tables) MayLinger(p *pools.Pool, l *leases.Lease) bool {
	if p.Linger == 0 || l.Project() != "" || l.Standby() != nil || t.SharesWithOthers(l) || t.SharesBorrow(l) {
		return false
	}
	if t.UseOf(p).Waiting == 0 || !t.HasRule(rules.LingeringYieldsToOldTickets) {
		return true
	}
	ticket := t.FirstWaiting(p)
	return t.Now.WallMs-ticket.SinceMs < maxWaitBesideLingerMs && !ticket.WasMovedToFront()
}

// lingerPlace is the place of a user's tickets for any number of seats of a product.
func lingerPlace(product, user string) uint64 { return leases.PlaceOf(product, user, "", 0) }

func (s *State) updateLingerWaits(pool, user uint64) {
	if !s.AnyLeaseLingers() && s.lingerWaits.Keys.Len() == 0 {
		return // there is nobody to add or remove
	}

	ticket, _ := store.FirstFrom(s.ticketUsers, userTicketKey{loginHash: user, pool: pool})
	hasBoth := ticket.pool == pool && ticket.loginHash == user && lists.First(s.LingeringByProduct(pool, user)) != nil
	s.UpdateIndex(&s.lingerWaits, store.AddIf(hasBoth), leases.PoolKey{Pool: pool, Group: user})
}

// LoginsBesideLingering yields, as groups, the hashes of the logins that have a ticket and a lingering lease in a pool.
func (t *Tables) LoginsBesideLingering(p *pools.Pool) iter.Seq[leases.PoolKey] {
	return leases.FirstOfEachGroup(t.lingerWaits, p.ID)
}

// WaitingOfLogin yields in queue order a login's waiting tickets for a product. The caller must compare the names.
func (t *Tables) WaitingOfLogin(p *pools.Pool, product, user string) iter.Seq[*Ticket] {
	return t.ticketsUnder(t.ticketPlaces, p, lingerPlace(product, user))
}
