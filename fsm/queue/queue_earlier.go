package queue

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// firstOfEarlierTickets is firstWithRoom for tickets from before rules.QueuesAreServedLast, which share a lane even if
// different contracts would serve them. A ticket right behind a like one that lacks room is skipped, whatever its cost.
func (l *LimitQueue) firstOfEarlierTickets(from LaneKey) (_ Turn, found bool) {
	t := l.tables
	index := t.lanes
	if from.count != 0 {
		index = t.lanesBySize
	}
	var lastSkipped *fsmpb.Checkout
	for key := range store.KeysWhile(index, from, func(k LaneKey) bool { return k.at(from.Turn) == from }) {
		ticket := t.ticketTable.Row(key.ID)
		if !requestsCountAlike(ticket.Ask, lastSkipped) &&
			!l.scale.TicketExceedsLimit(l.pool, ticket) && !l.Blocks(ticket.Ask, key.Turn) {
			return key.Turn, true
		}
		lastSkipped = ticket.Ask
	}
	return Turn{}, false
}

func requestsCountAlike(a, b *fsmpb.Checkout) bool {
	return b != nil && a.User == b.User && a.Client == b.Client && a.Machine == b.Machine && a.Count == b.Count &&
		a.Ip == b.Ip && a.Logins == b.Logins &&
		slices.Equal(a.Groups, b.Groups) && slices.Equal(a.VouchedGroups, b.VouchedGroups)
}

// FirstTicketFor returns the user's first ticket for the request's pool and product, or nil.
func (t *Tables) FirstTicketFor(ask *fsmpb.Checkout) *Ticket {
	p := t.PoolDefinition(ask.Pool)
	if p == nil {
		return nil
	}
	sameProduct := func(x *Ticket) bool { return x.Ask.Product == ask.Product }
	return lists.First(lists.Where(t.TicketsOfUser(p, ask.User), sameProduct))
}

// earlierOfferedResources returns the resource that a request names, if any. Earlier rules keep no others for an offer.
func earlierOfferedResources(r ResourceRequest) pools.ResourceSet {
	if resource := r.Pool.FindResource(r.Ask.Seat); resource != nil {
		return pools.SetOf(resource.Number)
	}
	return nil
}
