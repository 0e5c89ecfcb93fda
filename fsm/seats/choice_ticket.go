package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A ticket is a queued request, which waits until a pool offers it seats. If the request named no pool, the ticket has
// a choice: it waits in the queue of every pool that could serve it, with the same time of arrival in each (rule Q7).
//
// The ticket is stored only once, under its home pool. The other pools count and index it as they do their own tickets.

// ticketChoice holds the extra data of a ticket whose request named no pool. It is immutable.
type ticketChoice struct {
	// scope limits the pools to choose among: to those that the caller may use, and to one vendor.
	scope *fsmpb.Choice
	// otherPoolIDs holds the pools in which the ticket waits besides its home pool, in ascending order. It is empty
	// once the ticket has an offer.
	otherPoolIDs []uint64
	// nextContractStartMs is the wall time at which one more pool can serve the ticket because its contract starts, or
	// 0.
	nextContractStartMs int64
}

// PoolIDs returns the ids of the pools in which a ticket waits, its home pool first.
func (t *Ticket) PoolIDs() []uint64 {
	if t.choice == nil {
		return []uint64{t.PoolID}
	}
	return append([]uint64{t.PoolID}, t.choice.otherPoolIDs...)
}

// isQueuedIn reports whether a pool is among a ticket's PoolIDs. The ticket must have a choice.
func (t *Ticket) isQueuedIn(pool uint64) bool {
	_, found := slices.BinarySearch(t.choice.otherPoolIDs, pool)
	return found || t.PoolID == pool
}

// AskIn returns a ticket's request as it would be in one of its pools.
func (t *Ticket) AskIn(p *Pool) *fsmpb.Checkout {
	if t.PoolID == p.ID {
		return t.Ask
	}
	ask := store.Clone(t.Ask)
	ask.Pool = p.Name
	return ask
}

// vendorProductKey returns the key under which Tables.choosers lists the tickets for a vendor's product.
func vendorProductKey(vendor, product string) string { return vendor + "\x00" + product }

// indexChoice adds a ticket to the queues of its other pools, or removes it from them.
func (t *Tables) indexChoice(d store.Direction, ticket *Ticket) {
	owner := vendorProductKey(ticket.choice.scope.GetVendor(), ticket.Ask.Product)
	store.UpdateIndex(&t.choosers, d, store.OwnedID{Owner: owner, ID: ticket.ID})
	if ticket.choice.nextContractStartMs != 0 {
		deadline := base.Deadline{Ms: ticket.choice.nextContractStartMs, Kind: base.TicketWakes, ID: ticket.ID}
		store.UpdateIndex(&t.Deadlines, d, deadline)
	}
	// As a number, d is 1 for adding and -1 for removing.
	t.ExtraQueueEntries += int(d) * len(ticket.choice.otherPoolIDs)
	for _, id := range ticket.choice.otherPoolIDs {
		p := t.PoolByID(id)
		t.indexTicketInPool(d, id, ticket)
		t.indexWaiting(d, p, ticket)
		t.addUse(p, ticket.Ask.Product, useDelta{waiting: int64(d)})
	}
}

// shortestQueue returns the pool in which the fewest tickets wait before this one, and their number. An active
// pool goes before an inactive one.
func (t *Tables) shortestQueue(ticket *Ticket) (p *Pool, ahead uint64) {
	p = t.PoolByID(ticket.PoolID)
	ahead = t.aheadIn(p, ticket)
	if ticket.choice == nil {
		return p, ahead
	}
	for _, id := range ticket.choice.otherPoolIDs {
		other := t.PoolByID(id)
		aheadInOther := t.aheadIn(other, ticket)
		if other.Active && (aheadInOther < ahead || !p.Active) {
			p = other
			ahead = aheadInOther
		}
	}
	return p, ahead
}
