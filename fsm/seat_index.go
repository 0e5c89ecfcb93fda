package fsm

// seatIndexes are derived from leases and tickets. A rule that must find or count them in a new way adds a field here,
// lists it in eachSeatIndex, and fills it in indexLease and indexTicket. Restoring and copying then follow.
type seatIndexes struct {
	leaseDue index[leaseDeadline]
	byUser   index[userKey]
	// leaseTerms find leases by what people search for.
	leaseTerms index[leaseTerm]
	lingering  index[lingerer]
	byProject  index[projectLease]
	// byPool are all tickets, waiting those without an offer.
	byPool, waiting index[ticketKey]
	ticketUsers     index[userKey]
	waiters         index[waiter]
	// tokenLeases and tokenTickets count what API tokens with limits have, by their numbers. Leases that linger and
	// tickets that have an offer count.
	tokenLeases, tokenTickets ordered[uint64, uint64]
}

func (x *seatIndexes) eachSeatIndex(visit func(part)) {
	for _, p := range []part{
		keys(&x.leaseDue, leaseDeadline.less), keys(&x.byUser, userKey.less), keys(&x.leaseTerms, leaseTerm.less),
		keys(&x.lingering, lingerer.less), keys(&x.byProject, projectLease.less),
		keys(&x.byPool, ticketKey.less), keys(&x.waiting, ticketKey.less), keys(&x.ticketUsers, userKey.less), keys(&x.waiters, waiter.less),
		values(&x.tokenLeases), values(&x.tokenTickets),
	} {
		visit(p)
	}
}

// indexLease follows a lease that comes or goes, but for its seats.
func (t *tables) indexLease(d direction, l *Lease) {
	user := hash64(l.User)
	follow(t.byUser, d, userKey{l.pool, user, l.ID})
	follow(t.leaseTerms, d, leaseTerm{user, l.ID})
	if l.Project != "" {
		follow(t.leaseTerms, d, leaseTerm{hash64(l.Project), l.ID})
		follow(t.byProject, d, projectLease{l.Pool, l.Project, l.ID})
	}
	if l.apiToken != 0 {
		tally(t.tokenLeases, d, l.apiToken)
	}
	t.indexLeaseEnd(d, l)
}

// indexLeaseEnd follows what can change while a lease lasts.
func (t *tables) indexLeaseEnd(d direction, l *Lease) {
	if l.Borrow {
		follow(t.due, d, borrowDeadline(l))
	} else {
		follow(t.leaseDue, d, l.deadline())
	}
	if l.Lingering {
		follow(t.lingering, d, lingerer{l.Pool, l.Product, l.User, l.ID})
	}
}

// indexTicket follows a ticket that comes or goes, in what can't change while it lasts.
func (t *tables) indexTicket(d direction, x *Ticket) {
	follow(t.byPool, d, x.key())
	follow(t.ticketUsers, d, userKey{x.pool, hash64(x.Ask.User), x.ID})
	if x.apiToken != 0 {
		tally(t.tokenTickets, d, x.apiToken)
	}
}

// reindexTicket follows a ticket, but for its seats. It comes in place of another with the same id, pool and user; nil
// stands for none. What both have in common is not touched.
func (t *tables) reindexTicket(p *Pool, old, next *Ticket) {
	switch {
	case old == nil:
		t.indexTicket(comes, next)
		follow(t.leaseDue, comes, next.deadline())
	case next == nil:
		t.indexTicket(goes, old)
		follow(t.leaseDue, goes, old.deadline())
	case old.EndsMs != next.EndsMs:
		follow(t.leaseDue, goes, old.deadline())
		follow(t.leaseDue, comes, next.deadline())
	}
	switch {
	case old.waits() && !next.waits():
		t.indexWaiting(goes, p, old)
	case !old.waits() && next.waits():
		t.indexWaiting(comes, p, next)
	}
}

func (t *tables) indexWaiting(d direction, p *Pool, x *Ticket) {
	follow(t.waiters, d, x.waiter(p))
	follow(t.waiting, d, x.key())
}

// userKey lists leases or tickets by pool and user, of whom it has the hash.
type userKey struct{ pool, user, id uint64 }

func (a userKey) less(b userKey) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	if a.user != b.user {
		return a.user < b.user
	}
	return a.id < b.id
}

// lingerer finds the leases of a user that linger.
type lingerer struct {
	pool, product, user string
	id                  uint64
}

func (a lingerer) less(b lingerer) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	if a.product != b.product {
		return a.product < b.product
	}
	if a.user != b.user {
		return a.user < b.user
	}
	return a.id < b.id
}

// projectLease lists the connections of a project.
type projectLease struct {
	pool, project string
	id            uint64
}

func (a projectLease) less(b projectLease) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	if a.project != b.project {
		return a.project < b.project
	}
	return a.id < b.id
}

// ticketKey lists the tickets of a pool, offered ones included, in the order of the queue.
type ticketKey struct{ pool, id uint64 }

func (a ticketKey) less(b ticketKey) bool {
	if a.pool != b.pool {
		return a.pool < b.pool
	}
	return a.id < b.id
}

func (t *Ticket) key() ticketKey { return ticketKey{t.pool, t.ID} }

// waiter lists the tickets without an offer by lane: those that can have the same seats.
type waiter struct {
	pool          uint64
	product, lane string
	id            uint64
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
	return a.id < b.id
}

func (t *Ticket) waiter(p *Pool) waiter {
	w := waiter{p.ID, t.Ask.Product, "", t.ID}
	if x := p.product(t.Ask.Product); x != nil {
		// The pool's own text is compared by its address alone.
		w.product, w.lane = x.Name, lane(x, t.Ask.User, t.Ask.Groups)
	}
	return w
}

// relane sorts a pool's waiting tickets anew, after its reservations have changed.
func (t *tables) relane(p *Pool) {
	var stale []waiter
	t.waiters.keys.Ascend(waiter{pool: p.ID}, func(w waiter) bool {
		if w.pool == p.ID {
			stale = append(stale, w)
		}
		return w.pool == p.ID
	})
	for _, w := range stale {
		t.waiters.keys.Delete(w)
	}
	for _, w := range stale {
		ticket, _ := t.tickets.get(w.id)
		t.waiters.keys.Set(ticket.waiter(p))
	}
}
