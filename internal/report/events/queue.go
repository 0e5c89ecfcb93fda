package events

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A Ledger replays the audit trail, and emits the events from which reports are made. This file tracks the pools'
// queues during that replay.

// ticket is a request in a pool's queue. When its turn comes, it gets an offer: seats that are held for it until it
// claims them.
type ticket struct {
	id       uint64
	checkout *fsmpb.Checkout
	// offer has the seats that are held for the ticket.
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
	pool := l.findOrAddPool(record.Ask.Pool)
	checkout := record.Ask
	queued := &ticket{
		id: record.Id, checkout: checkout, expiresAt: calc.TimeFromMs(status.EndsMs),
		offer: holding{
			pool:       checkout.Pool,
			product:    checkout.Product,
			user:       checkout.User,
			costCentre: checkout.CostCentre,
			groups:     checkout.Groups,
		},
	}
	queued.waitReason = reason
	if reason == "" {
		queued.waitReason = pool.guessQueueReason(queued)
	}
	l.poolByTicket[record.Id] = pool
	pool.queue = slices.Insert(pool.queue, pool.queueIndex(record.Id), queued)
	l.adjustWaitingCount(pool, queued, 1)
	queuedAt := l.clampTime(record.SinceMs)
	l.emitRequest(Queued, checkout, &Event{At: queuedAt, TicketID: record.Id, Reason: queued.waitReason})
}

// guessQueueReason works out why a ticket had to wait, for audit entries that don't say. If its seats are free, a
// rule of the pool must be the cause.
func (p *poolState) guessQueueReason(queued *ticket) refusals.Code {
	product := queued.checkout.Product
	// In a pool that is counted in units, a seat can cost several of them.
	costPerSeat := max(base.QuantitiesFromProto(p.Stock.GetCosts()).Get(product), 1)
	needed := max(queued.checkout.Count, 1) * costPerSeat
	poolFull := p.seatsInUse > calc.SignedDiff(p.Pool.Size, needed)
	capReached := p.seatsInUseByProduct[product] > calc.SignedDiff(seats.UsableSeats(p.Pool, product), needed)
	switch {
	case p.Watch.GetStale(): // the pool mirrors a monitored server, whose status is out of date
		return refusals.PoolStale
	case poolFull || capReached:
		return refusals.PoolFull
	case len(p.Pool.Limits) > 0:
		return refusals.LimitReached
	case slices.ContainsFunc(p.Pool.Products, func(p *fsmpb.PoolProduct) bool { return len(p.Reservations) > 0 }):
		return refusals.SeatsReserved
	}
	return refusals.PoolFull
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

// setOffer sets how many seats are held for a ticket. With 0 it has no offer.
func (l *Ledger) setOffer(queued *ticket, seats int64) {
	pool := l.poolByTicket[queued.id]
	hasOffer := seats > 0
	if hasOffer != queued.hasOffer() {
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

// removeTicket takes a ticket out of the queue.
func (l *Ledger) removeTicket(id uint64) { l.dequeue(id, "") }

// dequeue is removeTicket with a reason for the Dequeued event. It ignores an unknown ticket.
func (l *Ledger) dequeue(id uint64, reason refusals.Code) {
	queued := l.findTicket(id)
	pool := l.poolByTicket[id]
	if queued == nil {
		return
	}
	l.setOffer(queued, 0) // releases any offered seats, so that the ticket counts as waiting
	delete(l.poolByTicket, id)
	pool.queue = slices.Delete(pool.queue, pool.queueIndex(id), pool.queueIndex(id)+1)
	l.adjustWaitingCount(pool, queued, -1)
	l.emitRequest(Dequeued, queued.checkout, &Event{TicketID: id, Reason: reason})
}

// moveTicket takes a ticket that named no pool into another pool's queue (rule Q7).
func (l *Ledger) moveTicket(queued *ticket, pool string, since time.Time) {
	state := l.findOrAddPool(pool)
	l.dequeue(queued.id, CodeMoved)
	queued.checkout = proto.CloneOf(queued.checkout)
	queued.checkout.Pool = pool
	queued.offer.pool = pool
	l.poolByTicket[queued.id] = state
	state.queue = slices.Insert(state.queue, state.queueIndex(queued.id), queued)
	l.adjustWaitingCount(state, queued, 1)
	l.emitRequest(TicketMoved, queued.checkout, &Event{TicketID: queued.id, Reason: queued.waitReason, queuedAt: since})
}
