package fsm

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// seatIndexes holds the indexes over leases and tickets. To add an index, add a field here, list it
// in eachSeatIndex, and fill it in indexLease or indexTicket. Loading, copying and checking then
// need no further code.
type seatIndexes struct {
	leaseDue     index[leaseDeadline]
	leasesByPool index[poolKey]
	// leaseTerms finds leases by user or project.
	leaseTerms index[leaseTerm]
	// lingering holds the leases that linger. lingerWaits has an entry for each person who has such a lease and
	// a ticket in the same pool.
	lingering   index[lingerer]
	lingerWaits index[poolKey]
	// members holds the leases of each holding, and idlers those that have been idle for too long,
	// the warned ones first.
	members index[member]
	idlers  index[poolKey]
	// borrows orders the borrows of each pool by their ends, and borrowers groups them by user and machine.
	borrows, borrowers index[poolKey]
	// anchored holds the leases of each anchor.
	anchored index[anchorKey]
	// endingAge orders the endings by their time, and ticketPlaces the tickets by project or machine.
	endingAge    index[leaseDeadline]
	ticketPlaces index[ticketKey]
	// byPool holds all tickets, and waiting holds those without an offer.
	byPool      index[poolKey]
	waiting     index[ticketKey]
	ticketUsers index[ticketKey]
	// waiterCounts has the waiters again, by their counts, for pools that let requests pass.
	waiters, waiterCounts index[waiter]
	// choosers lists the tickets that named no pool, by vendor and product.
	choosers  index[owned]
	byProduct index[ownedName]
	// numbers holds the own seats that leases and offers have, and gaps each free one that follows such a seat.
	numbers, gaps index[seatNumber]
	// tokenLeases and tokenTickets count the leases and tickets of each API token with limits, by
	// token id. They include lingering leases and offers.
	tokenLeases, tokenTickets ordered[uint64, uint64]
}

func (x *seatIndexes) eachSeatIndex(visit func(named)) {
	for _, p := range []named{
		keys("leaseDue", &x.leaseDue, leaseDeadline.less),
		keys("leasesByPool", &x.leasesByPool, poolKey.less),
		keys("leaseTerms", &x.leaseTerms, leaseTerm.less),
		keys("lingering", &x.lingering, lingerer.less),
		keys("lingerWaits", &x.lingerWaits, poolKey.less),
		keys("members", &x.members, member.less),
		keys("idlers", &x.idlers, poolKey.less),
		keys("borrows", &x.borrows, poolKey.less),
		keys("borrowers", &x.borrowers, poolKey.less),
		keys("endingAge", &x.endingAge, leaseDeadline.less),
		keys("ticketPlaces", &x.ticketPlaces, ticketKey.less),
		keys("byPool", &x.byPool, poolKey.less),
		keys("waiting", &x.waiting, ticketKey.less),
		keys("ticketUsers", &x.ticketUsers, ticketKey.less),
		keys("waiters", &x.waiters, waiter.less),
		keys("waiterCounts", &x.waiterCounts, waiter.less),
		keys("choosers", &x.choosers, owned.less),
		keys("byProduct", &x.byProduct, ownedName.less),
		keys("numbers", &x.numbers, seatNumber.less),
		keys("gaps", &x.gaps, seatNumber.less),
		keys("anchored", &x.anchored, anchorKey.less),
		values("tokenLeases", &x.tokenLeases),
		values("tokenTickets", &x.tokenTickets),
	} {
		visit(p)
	}
}

// indexLease adds a lease to the indexes or removes it. It does not change the seat counts.
func (t *tables) indexLease(d direction, l *Lease) {
	updateIndex(&t.leasesByPool, d, l.poolKey())
	updateIndex(&t.leaseTerms, d, termOf(l.User, l.ID))
	if l.Project != "" {
		updateIndex(&t.leaseTerms, d, termOf(l.Project, l.ID))
	}
	if l.Project != "" || l.session != nil {
		t.indexSession(d, l)
	}
	if l.apiToken != 0 {
		tally(t.tokenLeases, d, l.apiToken, 1)
	}
	if t.limits > 0 {
		t.tallyLease(d, l)
	}
	if l.payer != nil {
		for _, n := range l.payer.numbers {
			t.indexNumber(d, seatNumber{l.pool, n, l.ID})
		}
	}
	t.indexLeaseEnd(d, l)
}

// indexLeaseEnd updates the indexes for the fields that change during a lease: its end, its
// anchors and whether it lingers.
func (t *tables) indexLeaseEnd(d direction, l *Lease) {
	if l.Borrow {
		updateIndex(&t.due, d, borrowDeadline(l))
		t.indexBorrow(d, l)
	} else {
		updateIndex(&t.leaseDue, d, l.deadline())
	}
	if l.Lingering {
		updateIndex(&t.lingering, d, lingerer{l.pool, loginHash(l.User), l.Product, l.ID})
		t.pairLingering(l.pool, loginHash(l.User))
	}
	if l.anchorage != nil {
		t.indexAnchors(d, l)
	}
}

// indexTicket adds or removes the index entries that stay the same during a ticket's life.
func (t *tables) indexTicket(d direction, x *Ticket) {
	t.indexPlace(d, x.pool, x)
	if x.apiToken != 0 {
		tally(t.tokenTickets, d, x.apiToken, 1)
	}
	if x.choice != nil {
		t.indexChoice(d, x)
	}
}

// indexPlace is the part of indexTicket for one of the pools in which a ticket stands.
func (t *tables) indexPlace(d direction, pool uint64, x *Ticket) {
	user := loginHash(x.Ask.User)
	updateIndex(&t.byPool, d, poolKey{pool: pool, id: x.ID})
	updateIndex(&t.ticketUsers, d, ticketKey{pool, user, x.turn()})
	updateIndex(&t.ticketPlaces, d, ticketKey{pool, hash64(placeOf(x.Ask)), x.turn()})
	t.pairLingering(pool, user)
}

// reindexTicket updates the indexes when next replaces old. Either may be nil; otherwise both have
// the same id, pool and user. It touches only the entries that differ, and does not change the seat
// counts.
func (t *tables) reindexTicket(p *Pool, old, next *Ticket) {
	if t.limits > 0 {
		t.tallyOffer(goes, old)
		t.tallyOffer(comes, next)
	}
	t.indexOffer(goes, old)
	t.indexOffer(comes, next)
	switch {
	case old == nil:
		t.indexTicket(comes, next)
		updateIndex(&t.leaseDue, comes, next.deadline())
	case next == nil:
		t.indexTicket(goes, old)
		updateIndex(&t.leaseDue, goes, old.deadline())
	case old.EndsMs != next.EndsMs:
		updateIndex(&t.leaseDue, goes, old.deadline())
		updateIndex(&t.leaseDue, comes, next.deadline())
	}
	if old.waits() != next.waits() {
		t.indexWaiting(comesIf(next.waits()), p, cmp.Or(next, old))
	}
}

func (t *tables) indexWaiting(d direction, p *Pool, x *Ticket) {
	t.indexLane(d, p, x)
	updateIndex(&t.waiting, d, ticketKey{pool: p.ID, turn: x.turn()})
}

func (t *tables) indexLane(d direction, p *Pool, x *Ticket) {
	w := t.waiter(p, x)
	if updateIndex(&t.waiters, d, w); p.PassFor > 0 {
		w.count = x.Ask.Count
		updateIndex(&t.waiterCounts, d, w)
	}
}

// poolKey orders the leases or tickets of a pool by their ids. An index that keeps some of them together gives them
// the same group, such as the hash of their user's name.
type poolKey struct{ pool, group, id uint64 }

func (a poolKey) less(b poolKey) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	return a.group < b.group || a.group == b.group && a.id < b.id
}

// rowsIn yields the rows that an index has for a pool, from one key on.
func rowsIn[R row](t table[uint64, R], x index[poolKey], from poolKey) iter.Seq[R] {
	return rowsBy(t, x, from, func(k poolKey) (uint64, bool) { return k.id, k.pool == from.pool })
}

// ticketKey orders the tickets of a pool by their turns. An index that keeps those of each user, project or
// machine together sets user to the hash of that name.
type ticketKey struct {
	pool, user uint64
	turn
}

func (a ticketKey) less(b ticketKey) bool {
	return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.user, b.user), a.compare(b.turn)) < 0
}

// waiter is the index key that groups waiting tickets into lanes. The tickets of a lane have the
// same pool, product, reservation and kind, so they compete for the same seats.
type waiter struct {
	pool          uint64
	product, lane string
	kind          askKind
	// count is 0 except in waiterCounts.
	count uint64
	turn
}

func (a waiter) less(b waiter) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	if a.product != b.product {
		return a.product < b.product
	}
	if a.lane != b.lane {
		return a.lane < b.lane
	}
	if a.kind != b.kind {
		x, y := a.kind, b.kind
		return cmp.Or(cmp.Compare(x.releasedMs, y.releasedMs), cmp.Compare(x.count, y.count), cmp.Compare(x.proof, y.proof), cmp.Compare(x.seat, y.seat)) < 0
	}
	if a.count != b.count {
		return a.count < b.count
	}
	return a.compare(b.turn) < 0
}

// askKind is what decides which of a pool's contracts or own seats could serve a ticket.
type askKind struct {
	releasedMs int64
	count      uint64
	// proof is empty if the ticket needs none, and otherwise names the keys that it trusts.
	proof string
	seat  string
}

func kindOfAsk(p *Pool, ask *fsmpb.Checkout) askKind {
	if ask.Seat != "" || len(p.names.out) > 0 {
		return askKind{count: ask.Count, seat: ask.Seat}
	}
	if len(p.MoreContracts) == 0 || !ask.Apart {
		return askKind{}
	}
	kind := askKind{releasedMs: ask.ReleasedMs, count: ask.Count}
	if ask.Proof {
		kind.proof = "by " + strings.Join(ask.TrustedKeys, " ")
	}
	return kind
}

func (t *tables) waiter(p *Pool, ticket *Ticket) waiter {
	w := waiter{pool: p.ID, product: ticket.Ask.Product, kind: kindOfAsk(p, ticket.Ask), turn: ticket.turn()}
	if x := p.product(ticket.Ask.Product); x != nil {
		// Use the pool's copy of the name: strings with the same pointer compare faster.
		w.product, w.lane = x.Name, t.lane(p, x, ticket.Ask)
	}
	return w
}

// relane reassigns a pool's waiting tickets to lanes after its reservations have changed.
func (t *tables) relane(p *Pool) {
	for _, w := range slices.Collect(keysWhile(t.waiters, waiter{pool: p.ID}, func(w waiter) bool { return w.pool == p.ID })) {
		t.waiters.keys.Delete(w)
		ticket, _ := t.tickets.get(w.id)
		w.count = ticket.Ask.Count
		t.waiterCounts.keys.Delete(w)
		t.indexLane(comes, p, ticket)
	}
}
