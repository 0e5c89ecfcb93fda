package seats

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// To add an index over leases or tickets, add a field to Tables, list it in Tables.Each, and fill it in indexLease or
// indexTicket. Loading, copying and checking then need no further code.

func (t *Tables) indexLease(d store.Direction, l *Lease) {
	store.UpdateIndex(&t.leasesByPool, d, l.poolKey())
	store.UpdateIndex(&t.leaseTerms, d, newLeaseNameKey(l.User, l.ID))
	if l.Project() != "" {
		store.UpdateIndex(&t.leaseTerms, d, newLeaseNameKey(l.Project(), l.ID))
	}
	if l.Project() != "" || l.session != nil {
		t.indexSession(d, l)
	}
	t.indexClass(d, l)
	t.indexReserver(d, l.Held, l.reserverKey)
	if l.apiToken != 0 {
		store.UpdateCount(t.TokenLeases, d, l.apiToken, 1)
	}
	if t.LimitCount > 0 {
		t.tallyLease(d, l)
	}
	for _, n := range l.ResourceNumbers() {
		t.indexResource(d, resourceKey{l.PoolID, n, l.ID})
	}
	t.indexLeaseEnd(d, l)
}

// indexLeaseEnd is the part of indexLease for all the fields that can change during a lease.
func (t *Tables) indexLeaseEnd(d store.Direction, l *Lease) {
	// The wall clock and the lease clock can't be compared, so each has its own index.
	if l.Borrow {
		store.UpdateIndex(&t.Deadlines, d, base.Deadline{Ms: l.EndsMs, Kind: base.BorrowEnds, ID: l.ID})
		t.indexBorrow(d, l)
	} else {
		store.UpdateIndex(&t.LeaseDue, d, l.deadline())
	}
	if l.Lingering {
		user := loginHash(l.User)
		store.UpdateIndex(&t.LingeringLeases, d, lingerKey{l.PoolID, user, l.Product, l.ID})
		t.updateLingerWaits(l.PoolID, user)
		store.UpdateCount(t.lingeringSeats, d, store.NameKey(l.Pool, l.Product), l.Count())
		store.UpdateCount(t.lingeringSeats, d, store.NameKey(l.Pool, ""), l.Count())
	}
	for _, anchor := range l.HomeNodes.GetAnchors() {
		k := runningHomeNodeKey(anchor.Node, anchor.EndsMs)
		if l.Withdrawn() {
			k = withdrawnHomeNodeKey(anchor.Node, l.HomeNodes.Withdrawn)
		}
		k.id = l.ID
		store.UpdateIndex(&t.leasesByHomeNode, d, k)
	}
	if standby := l.Standby(); standby != nil {
		store.UpdateIndex(&t.standby, d, PoolKey{Pool: l.PoolID, ID: l.ID})
		if !standby.Abandoned {
			store.UpdateCount(t.standbyCounts, d, standbyKey(l.Pool, l.Product, l.Client), 1) // Client is its site
		}
	}
}

// indexTicket adds or removes the index entries that stay the same during a ticket's life.
func (t *Tables) indexTicket(d store.Direction, ticket *Ticket) {
	t.indexTicketInPool(d, ticket.PoolID, ticket)
	if ticket.apiToken != 0 {
		store.UpdateCount(t.tokenTickets, d, ticket.apiToken, 1)
	}
	t.indexChoice(d, ticket)
}

func (t *Tables) indexTicketInPool(d store.Direction, pool uint64, ticket *Ticket) {
	user := loginHash(ticket.Ask.User)
	store.UpdateIndex(&t.TicketsByPool, d, PoolKey{Pool: pool, ID: ticket.ID})
	store.UpdateIndex(&t.ticketUsers, d, userTicketKey{user, pool, ticket.turn()})
	t.updateLingerWaits(pool, user)
}

// reindexTicket updates the indexes, but not the seat counts, when next replaces old. Either may be nil; otherwise both
// have the same id, pool and user. It touches only the entries that differ.
func (t *Tables) reindexTicket(p *Pool, old, next *Ticket) {
	if t.LimitCount > 0 {
		t.tallyOffer(store.Remove, old)
		t.tallyOffer(store.Add, next)
	}
	t.indexOfferedResource(store.Remove, old)
	t.indexOfferedResource(store.Add, next)
	switch {
	case old == nil:
		t.indexTicket(store.Add, next)
		store.UpdateIndex(&t.LeaseDue, store.Add, next.deadline())
	case next == nil:
		t.indexTicket(store.Remove, old)
		store.UpdateIndex(&t.LeaseDue, store.Remove, old.deadline())
	case old.EndsMs != next.EndsMs:
		store.UpdateIndex(&t.LeaseDue, store.Remove, old.deadline())
		store.UpdateIndex(&t.LeaseDue, store.Add, next.deadline())
	}
	if old.IsWaiting() != next.IsWaiting() { // both have the same request and turn, and so the same keys
		t.indexWaiting(store.AddIf(next.IsWaiting()), p, cmp.Or(next, old))
	}
	if old.IsInvited() != next.IsInvited() {
		t.indexInvitation(store.AddIf(next.IsInvited()), cmp.Or(next, old))
	}
}

func (t *Tables) indexWaiting(d store.Direction, p *Pool, ticket *Ticket) {
	t.indexLane(d, p, ticket)
	t.indexPlaces(d, p.ID, ticket)
	store.UpdateCount(t.ticketSizes, d, ticketSizeKey(p, ticket.Ask.Count), 1)
	store.UpdateIndex(&t.WaitingTickets, d, ticketKey{pool: p.ID, turn: ticket.turn()})
	store.UpdateIndex(&t.ticketProducts, d, ticketKey{p.ID, ticket.productHash(), ticket.turn()})
}

// PoolKey orders a pool's leases or tickets by id. Those with the same group, such as a user's hash, stay together.
type PoolKey struct{ Pool, group, ID uint64 }

func (a PoolKey) less(b PoolKey) bool {
	switch {
	case a.Pool != b.Pool:
		return a.Pool < b.Pool
	case a.group != b.group:
		return a.group < b.group
	}
	return a.ID < b.ID
}

func rowsIn[R store.Row](table store.Table[uint64, R], index store.Index[PoolKey], from PoolKey) iter.Seq[R] {
	return store.RowsBy(table, index, from, func(k PoolKey) (uint64, bool) { return k.ID, k.Pool == from.Pool })
}

func (t *Tables) leasesInGroup(index store.Index[PoolKey], from PoolKey) iter.Seq[*Lease] {
	return store.RowsBy(t.LeaseTable, index, from, func(k PoolKey) (uint64, bool) {
		return k.ID, k.Pool == from.Pool && k.group == from.group
	})
}

func firstOfEachGroup(index store.Index[PoolKey], pool uint64) iter.Seq[PoolKey] {
	return func(yield func(PoolKey) bool) {
		key, ok := store.FirstFrom(index, PoolKey{Pool: pool})
		for ok && key.Pool == pool && yield(key) {
			key, ok = store.FirstFrom(index, PoolKey{pool, key.group, math.MaxUint64})
		}
	}
}

// ticketKey orders a pool's tickets by their turns. nameHash can keep those of a user, project or machine together.
type ticketKey struct {
	pool, nameHash uint64
	turn
}

func (a ticketKey) less(b ticketKey) bool {
	switch {
	case a.pool != b.pool:
		return a.pool < b.pool
	case a.nameHash != b.nameHash:
		return a.nameHash < b.nameHash
	case a.ms != b.ms:
		return a.ms < b.ms
	}
	return a.id < b.id
}

// userTicketKey orders the tickets of a login by their pools and turns.
type userTicketKey struct {
	loginHash, pool uint64
	turn
}

func (a userTicketKey) less(b userTicketKey) bool {
	return ticketKey{a.loginHash, a.pool, a.turn}.less(ticketKey{b.loginHash, b.pool, b.turn})
}

func (t *Tables) indexLane(d store.Direction, p *Pool, ticket *Ticket) {
	w := t.waiterKeyOf(p, ticket)
	store.UpdateIndex(&t.waiters, d, w)
	if d == store.Add {
		t.setWaiter(w, t.newWaiter(p, ticket, w))
	} else {
		t.setWaiter(w, nil)
	}
	if p.PassFor > 0 {
		// If the first ticket wants 8 seats and 2 are free, this pool lets smaller requests pass it (rule Q6).
		w.count = ticket.Ask.Count
		store.UpdateIndex(&t.WaiterCounts, d, w)
	}
}

// waiterKey is a waiting ticket's key in the index of lanes. The tickets of a lane have the same pool, product,
// reservation and kind, and so compete for the same seats. A free seat of sim is offered without reading those for cad.
type waiterKey struct {
	pool                 uint64
	product, reservation string
	kind                 askKind
	// count sorts the tickets within a lane. It is the number of requested seats in WaiterCounts, and 0 in waiters.
	count uint64
	turn
}

func (a waiterKey) at(x turn) waiterKey {
	a.turn = x
	return a
}

func (a waiterKey) less(b waiterKey) bool {
	switch {
	case a.pool != b.pool:
		return a.pool < b.pool
	case a.product != b.product:
		return a.product < b.product
	case a.reservation != b.reservation:
		return a.reservation < b.reservation
	case a.kind != b.kind:
		x, y := a.kind, b.kind
		return cmp.Or(
			cmp.Compare(x.releasedMs, y.releasedMs),
			cmp.Compare(x.seats, y.seats),
			cmp.Compare(x.trustedKeys, y.trustedKeys),
			cmp.Compare(x.resourceName, y.resourceName)) < 0
	case a.count != b.count:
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
	releasedMs int64
	// seats is the number of requested seats. While one of 3 rigs is out of service, a ticket for all 3 has to wait for
	// the repair, but a ticket for 2 doesn't.
	seats uint64
	// trustedKeys is set if the program demands a proof, which only contracts of these keys can give.
	trustedKeys  string
	resourceName string
}

// kindOfAsk is empty if the pool can serve all requests for the product and reservation from the same seats.
func kindOfAsk(p *Pool, ask *fsmpb.Checkout) askKind {
	if ask.Seat != "" || len(p.lookup.outOfService) > 0 {
		return askKind{seats: ask.Count, resourceName: ask.Seat}
	}
	// With Apart, tickets that different contracts would serve get different lanes (rule Q1).
	if len(p.MoreContracts) == 0 || !ask.Apart {
		return askKind{}
	}
	kind := askKind{releasedMs: ask.ReleasedMs, seats: ask.Count}
	if ask.Proof {
		kind.trustedKeys = "by " + strings.Join(ask.TrustedKeys, " ") // not empty, even without keys
	}
	return kind
}

func (t *Tables) waiterKeyOf(p *Pool, ticket *Ticket) waiterKey {
	w := waiterKey{pool: p.ID, product: ticket.Ask.Product, kind: kindOfAsk(p, ticket.Ask), turn: ticket.turn()}
	if product := p.Product(ticket.Ask.Product); product != nil {
		w.product = product.Name // strings with the same pointer compare faster
		w.reservation = t.ReservationFor(p, product, ticket.Ask)
	}
	return w
}

// reassignLanes reassigns a pool's waiting tickets to lanes and counters after its access rules have changed.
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
