package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file groups a pool's waiting tickets (queued requests) into lanes. The tickets of a lane compete for the same
// seats, and are ordered by their turns, which are their places in the queue. For example, tickets for cad and for sim
// are in different lanes, so a free seat of sim can be offered without reading all tickets for cad.

// indexLane adds a ticket to its lane, or removes it.
func (t *Tables) indexLane(d store.Direction, p *Pool, ticket *Ticket) {
	w := t.waiterKeyOf(p, ticket)
	store.UpdateIndex(&t.waiters, d, w)
	if p.PassFor > 0 {
		// The pool lets smaller requests pass a ticket that doesn't fit (rule Q6), so order the lane by size too.
		w.count = ticket.Ask.Count
		store.UpdateIndex(&t.WaiterCounts, d, w)
	}
}

// waiterKey is a waiting ticket's key in the index of lanes. The tickets of a lane have the same pool, product,
// reservation and kind.
type waiterKey struct {
	pool                 uint64
	product, reservation string
	kind                 askKind
	// count is the number of requested seats in the index WaiterCounts, and 0 in the index waiters.
	count uint64
	turn
}

func (a waiterKey) less(b waiterKey) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	if a.product != b.product {
		return a.product < b.product
	}
	if a.reservation != b.reservation {
		return a.reservation < b.reservation
	}
	if a.kind != b.kind {
		x, y := a.kind, b.kind
		return cmp.Or(
			cmp.Compare(x.releasedMs, y.releasedMs),
			cmp.Compare(x.count, y.count),
			cmp.Compare(x.trustedKeys, y.trustedKeys),
			cmp.Compare(x.resourceName, y.resourceName)) < 0
	}
	if a.count != b.count {
		return a.count < b.count
	}
	return a.compare(b.turn) < 0
}

// askKind holds the fields that decide which of a pool's contracts or shared resources could serve a ticket.
type askKind struct {
	// releasedMs is the release date of the requesting program, and count is the number of requested seats.
	releasedMs int64
	count      uint64
	// trustedKeys lists the keys that the program trusts to sign a proof of its seat. It is empty if no proof is
	// needed.
	trustedKeys  string
	resourceName string
}

// kindOfAsk returns what separates a request's lane from others for the same product and reservation. It is empty if
// the pool can serve all such requests from the same seats.
func kindOfAsk(p *Pool, ask *fsmpb.Checkout) askKind {
	// If the request names a shared resource, or some are out of service, the resources are not interchangeable.
	if ask.Seat != "" || len(p.lookup.outOfService) > 0 {
		return askKind{count: ask.Count, resourceName: ask.Seat}
	}
	// In a pool with several contracts, tickets that different contracts would serve get different lanes (rule Q1).
	// Apart turns this on. It is false only in tickets from before revision 5 of the rules.
	if len(p.MoreContracts) == 0 || !ask.Apart {
		return askKind{}
	}
	kind := askKind{releasedMs: ask.ReleasedMs, count: ask.Count}
	if ask.Proof {
		kind.trustedKeys = "by " + strings.Join(ask.TrustedKeys, " ") // not empty, even without keys
	}
	return kind
}

// waiterKeyOf returns a ticket's key in the index of lanes.
func (t *Tables) waiterKeyOf(p *Pool, ticket *Ticket) waiterKey {
	w := waiterKey{pool: p.ID, product: ticket.Ask.Product, kind: kindOfAsk(p, ticket.Ask), turn: ticket.turn()}
	if product := p.Product(ticket.Ask.Product); product != nil {
		// Use the pool's copy of the name: strings with the same pointer compare faster.
		w.product = product.Name
		w.reservation = t.ReservationFor(p, product, ticket.Ask)
	}
	return w
}

// reassignLanes reassigns a pool's waiting tickets to lanes after its reservations have changed.
func (t *Tables) reassignLanes(p *Pool) {
	inPool := func(w waiterKey) bool { return w.pool == p.ID }
	for _, w := range slices.Collect(store.KeysWhile(t.waiters, waiterKey{pool: p.ID}, inPool)) {
		// indexLane can't remove the old entries, because it would compute their keys from the new reservations.
		t.waiters.Keys.Delete(w)
		ticket, _ := t.TicketTable.Get(w.id)
		w.count = ticket.Ask.Count
		t.WaiterCounts.Keys.Delete(w)
		t.indexLane(store.Add, p, ticket)
	}
}
