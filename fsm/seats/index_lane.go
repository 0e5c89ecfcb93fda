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
		// If the first ticket wants 8 seats and 2 are free, this pool lets smaller requests pass it (rule Q6). To find
		// them, a second index, WaiterCounts, has the same lanes, each sorted by the number of requested seats.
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
	// count sorts the tickets within a lane. It is the number of requested seats in WaiterCounts, and 0 in waiters.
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
			cmp.Compare(x.seats, y.seats),
			cmp.Compare(x.trustedKeys, y.trustedKeys),
			cmp.Compare(x.resourceName, y.resourceName)) < 0
	}
	if a.count != b.count {
		return a.count < b.count
	}
	return a.compare(b.turn) < 0
}

// askKind splits a product's tickets into further lanes if the pool's seats are not interchangeable, so that nobody
// waits behind a ticket that can't use the free seats anyway. That happens in two kinds of pool:
//
//	shared resources   Ann waits for the test rig "rig-1". Bob can have "rig-2" meanwhile.
//	several contracts  Only the new contract covers Ann's recent program. Bob's older one can use the old contract.
type askKind struct {
	// releasedMs is the release date of the requesting program. A contract may cover releases only up to a date.
	releasedMs int64
	// seats is the number of requested seats. While one of 3 rigs is out of service, a ticket for all 3 has to wait for
	// the repair, but a ticket for 2 doesn't.
	seats uint64
	// trustedKeys is set if the program demands a signed proof that its seat comes from its vendor. Only contracts that
	// can be verified with these keys can serve it.
	trustedKeys  string
	resourceName string
}

// kindOfAsk returns what separates a request's lane from others for the same product and reservation. It is empty if
// the pool can serve all such requests from the same seats.
func kindOfAsk(p *Pool, ask *fsmpb.Checkout) askKind {
	// ask.Seat is the name of the wanted resource, such as "rig-1", or empty if any will do.
	if ask.Seat != "" || len(p.lookup.outOfService) > 0 {
		return askKind{seats: ask.Count, resourceName: ask.Seat}
	}
	// In a pool with several contracts, tickets that different contracts would serve get different lanes (rule Q1).
	// Apart turns this on. It is false only in tickets from before revision 5 of the rules.
	if len(p.MoreContracts) == 0 || !ask.Apart {
		return askKind{}
	}
	kind := askKind{releasedMs: ask.ReleasedMs, seats: ask.Count}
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
