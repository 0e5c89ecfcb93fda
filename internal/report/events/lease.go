package events

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/core"
)

// holding is a number of occupied seats, and who is charged for them. It belongs to a lease, to several leases that
// share it, or to a queued request that has been offered the seats.
type holding struct {
	pool, product string
	// payers is never changed in place, because events refer to it.
	payers []Payer
	seats  int64
}

// Lease is a lease that is active according to the audit entries.
type Lease struct {
	ID                        uint64
	Pool, Product, User, Host string
	Project                   string
	// Seats is 0 for a connection to a project, whose token is one seat.
	Seats                           uint64
	GrantedAt, RenewedAt, ExpiresAt time.Time
	// A Borrowed lease is for offline use. A Lingering one is checked in, but its seats are still kept for its user.
	Borrowed, Lingering bool
	// ownHolding has no seats if the lease shares them.
	ownHolding holding
	// ReportedIdle is true if its program reported that nobody has used it for longer than the pool allows.
	ReportedIdle      bool
	AtMonitoredServer bool
	// SharedKey identifies the seats that the lease shares with others. It is zero if the lease has its own.
	SharedKey SharedKey
}

// sharedHolding has seats that several leases share: a project token, or the seat of one person's or host's sessions.
type sharedHolding struct {
	holding         holding
	leaseCount      int
	leasesByPayer   map[Payer]int
	seatsPerSession int64
}

// SharedKey identifies a sharedHolding.
type SharedKey struct{ pool, name string }

func (l *Lease) sharesSeats() bool { return l.SharedKey.pool != "" }

// sharedKeyOf returns the key of a lease's shared seats, or zero if it has its own. The key's name is the project, or
// else the leases.HoldingKey of the person or host. The two kinds of name never collide.
func sharedKeyOf(record *fsmpb.LeaseRecord) SharedKey {
	if record.Project == "" && record.Seat == "" { // Seat says which sessions share a seat
		return SharedKey{}
	}
	return SharedKey{record.Pool, cmp.Or(record.Project, leases.HoldingKey(record))}
}

// UserKey identifies one user of a product in a pool.
type UserKey struct{ Pool, Product, User string }

func (l *Ledger) setSeats(held *holding, seats int64) {
	delta := seats - held.seats
	if delta == 0 {
		return
	}
	pool := l.findOrAddPool(held.pool)
	l.markOfferDue(pool)
	held.seats = seats
	pool.seatsInUse += delta
	pool.seatsInUseByProduct[held.product] += delta
	l.emitUsage(held, delta, 0)
}

func (l *Ledger) emitUsage(held *holding, seats int64, partitionSeatMs uint64) {
	if l.findOrAddPool(held.pool).Watch.GetStale() {
		seats = 0 // the monitored server's usage is unknown, so nobody is charged (rule O7)
	}
	l.emit(&Event{
		Kind: UsageChanged, At: l.Now, Pool: held.pool, Product: held.product,
		Payers: held.payers, Seats: seats, PartitionSeatMs: partitionSeatMs,
	})
}

func (l *Ledger) leaseHoldings() (list []*holding) {
	for _, lease := range l.Leases {
		list = append(list, &lease.ownHolding)
	}
	for _, shared := range l.sharedHoldings {
		list = append(list, &shared.holding)
	}
	return list
}

func (l *Ledger) holdings(pool *poolState) []*holding {
	if pool.seatsInUse == 0 {
		return nil
	}
	list := append(slices.Collect(maps.Values(pool.totalsByProduct)), l.leaseHoldings()...)
	for _, queued := range pool.queue {
		list = append(list, &queued.offer)
	}
	return slices.DeleteFunc(list, func(held *holding) bool { return held.pool != pool.Pool.Name || held.seats == 0 })
}

// countSharer adds a lease to its shared seats, or removes it if delta is -1. Seats are charged to those who have them
// at the time.
func (l *Ledger) countSharer(lease *Lease, delta int) {
	shared := l.sharedHoldings[lease.SharedKey]
	payer := lease.ownHolding.payers[0]
	shared.leaseCount += delta
	shared.leasesByPayer[payer] += delta
	switch shared.leasesByPayer[payer] {
	case 0:
		delete(shared.leasesByPayer, payer)
	case delta:
	default:
		return // the payer has further leases
	}
	seats := shared.holding.seats
	l.setSeats(&shared.holding, 0)
	if shared.leaseCount == 0 {
		delete(l.sharedHoldings, lease.SharedKey)
		return
	}
	shared.holding.payers = slices.Collect(maps.Keys(shared.leasesByPayer))
	l.setSeats(&shared.holding, seats)
}

// beginLease adds a lease that raises the seats in use by addedSeats, which can be 0 if it shares them. checkout is the
// request for the lease, and ticket is the id with which the request waited in the queue, or 0.
func (l *Ledger) beginLease(
	status *fsmpb.LeaseStatus, addedSeats int64, checkout *fsmpb.Checkout, ticket uint64,
) *Lease {
	record := status.Lease
	since := l.clampTime(record.SinceMs)
	lease := &Lease{
		ID:                record.Id,
		Pool:              record.Pool,
		Product:           record.Product,
		User:              record.User,
		Host:              record.Client,
		Project:           record.Project,
		Seats:             record.Count,
		GrantedAt:         since,
		RenewedAt:         since,
		ExpiresAt:         core.TimeFromMs(status.EndsMs),
		Borrowed:          record.Borrow,
		AtMonitoredServer: record.Outside,
		SharedKey:         sharedKeyOf(record),
	}
	payer := payerOf(&fsmpb.Checkout{
		User: record.User, Client: record.Client, Machine: record.SpelledClient, Ip: record.Ip,
		CostCentre: record.CostCentre, Groups: record.Groups, VouchedGroups: record.VouchedGroups,
	})
	if payer.ClaimedGroups == "" {
		payer.ClaimedGroups = JoinGroups(checkout.Groups) // earlier versions recorded them only in the request
	}
	lease.ownHolding = holding{pool: record.Pool, product: record.Product, payers: []Payer{l.payerNow(lease, payer)}}
	l.endLease(record.Id) // if the ledger already has a lease with this id, the new one replaces it
	l.Leases[record.Id] = lease
	if lease.sharesSeats() {
		shared := l.sharedHoldings[lease.SharedKey]
		if shared == nil {
			shared = &sharedHolding{holding: lease.ownHolding, leasesByPayer: map[Payer]int{}}
			l.sharedHoldings[lease.SharedKey] = shared
		}
		l.countSharer(lease, 1)
		shared.seatsPerSession = int64(pools.Weight(record)) //nolint:gosec // G115: a quantity is far below 2^63
	}
	held := l.holdingOf(lease)
	l.setSeats(held, held.seats+addedSeats)
	l.emitRequest(Granted, checkout, &Event{
		At:           since,
		UnitsPerSeat: record.Charge.GetCost(),
		LeaseID:      record.Id,
		TicketID:     ticket,
		LeaseRecord:  record,
	})
	return lease
}

func (l *Ledger) holdingOf(lease *Lease) *holding {
	if lease.sharesSeats() {
		return &l.sharedHoldings[lease.SharedKey].holding
	}
	return &lease.ownHolding
}

func (l *Ledger) lingersUntil(lease *Lease) time.Time {
	return l.Now.Add(time.Duration(l.findOrAddPool(lease.Pool).Pool.Linger) * time.Second)
}

func (l *Ledger) startLinger(lease *Lease, until time.Time) {
	lease.Lingering = true
	lease.ExpiresAt = until
	l.noteLingering(lease)
	l.emitRelease(lease, l.Now)
}

func (l *Ledger) emitRelease(lease *Lease, at time.Time) {
	l.emit(&Event{
		Kind: Released, At: at, Pool: lease.Pool, Product: lease.Product,
		User: lease.User, Host: lease.Host, LeaseID: lease.ID,
	})
}

func (l *Ledger) endLease(id uint64) { l.endLeaseAt(id, l.Now) }

// endLeaseAt removes a lease whose holder finished at a given time, and frees the seats that it still has.
func (l *Ledger) endLeaseAt(id uint64, at time.Time) {
	lease := l.Leases[id]
	if lease == nil {
		return
	}
	delete(l.Leases, id)
	l.setSeats(&lease.ownHolding, 0)
	if lease.sharesSeats() {
		l.countSharer(lease, -1)
	}
	if lease.Lingering {
		l.forgetLingering(lease) // startLinger has already emitted the release
	} else {
		l.emitRelease(lease, at)
	}
}

// IsSession reports whether the lease shares its seats with other sessions of the same person or host.
func (l *Lease) IsSession() bool { return l.sharesSeats() && l.Project == "" }

// SharedSeats returns the seats or units that one session takes, and the total in the session's sharedHolding.
func (l *Ledger) SharedSeats(session *Lease) (perSession, total int64) {
	shared := l.sharedHoldings[session.SharedKey]
	return shared.seatsPerSession, shared.holding.seats
}

// UserKey returns the lease's pool, product and user.
func (l *Lease) UserKey() UserKey { return UserKey{l.Pool, l.Product, l.User} }

func (l *Ledger) convertProject(key SharedKey, product string, seats int64) {
	project := l.sharedHoldings[key]
	if project == nil || project.holding.product == product {
		return
	}
	l.setSeats(&project.holding, 0)
	project.holding.product = product
	l.setSeats(&project.holding, seats)
	for _, lease := range l.Leases {
		if lease.Pool == key.pool && lease.Project == key.name {
			lease.Product = product
		}
	}
}

// SortedLeases returns the active leases, the oldest first.
func (l *Ledger) SortedLeases() []*Lease {
	return slices.SortedFunc(maps.Values(l.Leases), func(a, b *Lease) int {
		return cmp.Or(a.GrantedAt.Compare(b.GrantedAt), cmp.Compare(a.ID, b.ID))
	})
}

// ticket is a request in a pool's queue.
type ticket struct {
	id         uint64
	checkout   *fsmpb.Checkout
	offer      holding
	expiresAt  time.Time
	waitReason refusals.Code
}

func (t *ticket) hasOffer() bool { return t.offer.seats > 0 }

func (t *ticket) seatsWanted() int64 {
	return int64(max(t.checkout.Count, 1)) //nolint:gosec // G115: a quantity is far below 2^63
}

// enqueue adds a ticket without an offer. reason is empty if the audit entry doesn't say why it waits.
func (l *Ledger) enqueue(status *fsmpb.TicketStatus, reason refusals.Code) {
	record := status.GetTicket()
	if record.GetAsk() == nil || l.poolByTicket[record.Id] != nil {
		return
	}
	checkout := record.Ask
	queued := &ticket{
		id: record.Id, checkout: checkout, expiresAt: core.TimeFromMs(status.EndsMs), waitReason: reason,
		offer: holding{payers: []Payer{payerOf(checkout)}, product: checkout.Product},
	}
	if reason == "" {
		queued.waitReason = l.findOrAddPool(checkout.Pool).guessQueueReason(queued)
	}
	l.joinQueue(queued, Queued, &Event{At: l.clampTime(record.SinceMs)})
}

func (l *Ledger) joinQueue(queued *ticket, kind Kind, event *Event) {
	pool := l.findOrAddPool(queued.checkout.Pool)
	queued.offer.pool = queued.checkout.Pool
	l.poolByTicket[queued.id] = pool
	pool.queue = slices.Insert(pool.queue, pool.queueIndex(queued.id), queued)
	l.adjustWaitingCount(pool, queued, 1)
	event.TicketID = queued.id
	event.Reason = queued.waitReason
	l.emitRequest(kind, queued.checkout, event)
}

// guessQueueReason works out why a ticket had to wait, for audit entries that don't say. If its seats are free, a
// rule of the pool must be the cause.
func (p *poolState) guessQueueReason(queued *ticket) refusals.Code {
	product := queued.checkout.Product
	// In a pool that is counted in units, a seat can cost several of them.
	costPerSeat := max(base.QuantitiesFromProto(p.Stock.GetCosts()).Get(product), 1)
	needed := max(queued.checkout.Count, 1) * costPerSeat
	poolFull := p.seatsInUse > core.SignedDiff(p.Pool.Size, needed)
	capReached := p.seatsInUseByProduct[product] > core.SignedDiff(pools.UsableSeats(p.Pool, product), needed)
	switch {
	case p.Watch.GetStale():
		return refusals.PoolStale
	case poolFull || capReached:
		return refusals.PoolFull
	case len(p.Pool.Limits) > 0:
		return refusals.LimitReached
	case p.hasReservations():
		return refusals.SeatsReserved
	}
	return refusals.PoolFull
}

func (p *poolState) hasReservations() bool {
	return slices.ContainsFunc(p.Pool.Products, func(p *fsmpb.PoolProduct) bool { return len(p.Reservations) > 0 })
}

func (l *Ledger) findTicket(id uint64) *ticket {
	pool := l.poolByTicket[id]
	if pool == nil {
		return nil
	}
	return pool.queue[pool.queueIndex(id)]
}

// queueIndex returns a ticket's position in the queue, or where to insert it.
func (p *poolState) queueIndex(id uint64) int {
	i, _ := slices.BinarySearchFunc(p.queue, id, func(q *ticket, id uint64) int { return cmp.Compare(q.id, id) })
	return i
}

func (l *Ledger) setOffer(queued *ticket, seats int64) {
	pool := l.poolByTicket[queued.id]
	if hasOffer := seats > 0; hasOffer != queued.hasOffer() {
		queued.expiresAt = l.Now.Add(time.Duration(pool.Pool.OfferTtl) * time.Second)
		// Only a ticket without an offer counts as waiting.
		if hasOffer {
			l.adjustWaitingCount(pool, queued, -1)
		} else {
			l.adjustWaitingCount(pool, queued, 1)
		}
	}
	l.setSeats(&queued.offer, seats)
}

func (l *Ledger) removeTicket(id uint64) { l.dequeue(id, "") }

func (l *Ledger) dequeue(id uint64, reason refusals.Code) {
	pool := l.poolByTicket[id]
	if pool == nil {
		return
	}
	i := pool.queueIndex(id)
	queued := pool.queue[i]
	l.setOffer(queued, 0) // releases any offered seats, so that the ticket counts as waiting
	delete(l.poolByTicket, id)
	copy(pool.queue[1:], pool.queue[:i]) // tickets mostly leave near the front, so this moves the fewest
	pool.queue[0], pool.queue = nil, pool.queue[1:]
	l.adjustWaitingCount(pool, queued, -1)
	l.emitRequest(Dequeued, queued.checkout, &Event{TicketID: id, Reason: reason})
}

// moveTicket takes a ticket that named no pool into another pool's queue (rule Q7).
func (l *Ledger) moveTicket(queued *ticket, pool string, since time.Time) {
	l.dequeue(queued.id, CodeMoved)
	queued.checkout = proto.CloneOf(queued.checkout)
	queued.checkout.Pool = pool
	l.joinQueue(queued, TicketMoved, &Event{queuedAt: since})
}
