package report

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

type ticket struct {
	id  uint64
	ask *fsmpb.Checkout
	// held are the seats of its offer.
	held holding
	// ends is when it, or its offer, ends.
	ends time.Time
	// lacks is why it had to wait.
	lacks refusals.Code
}

func (t *ticket) offered() bool { return t.held.seats > 0 }

// seats is how many the ticket waits for.
func (t *ticket) seats() int64 {
	return int64(max(t.ask.Count, 1)) //nolint:gosec // G115: a quantity is far below 2^63
}

// enqueue adds a ticket without an offer. lacks is empty if the row doesn't say why it waits.
func (l *Ledger) enqueue(x *fsmpb.TicketStatus, lacks refusals.Code) {
	r := x.GetTicket()
	if r.GetAsk() == nil || l.tickets[r.Id] != nil {
		return
	}
	p := l.pool(r.Ask.Pool)
	ask := r.Ask
	t := &ticket{
		id: r.Id, ask: ask, ends: timeOf(x.EndsMs),
		held: holding{pool: ask.Pool, product: ask.Product, user: ask.User, costCentre: ask.CostCentre, groups: ask.Groups},
	}
	t.lacks = lacks
	if lacks == "" {
		t.lacks = p.likelyLack(t)
	}
	l.tickets[r.Id] = p
	p.tickets = slices.Insert(p.tickets, p.place(r.Id), t)
	l.wait(p, t, 1)
	l.say(Queued, ask, &Event{At: l.past(r.SinceMs), Ticket: r.Id, Code: t.lacks})
}

// likelyLack blames a rule of the pool if a ticket waits although its seats are free.
func (p *poolState) likelyLack(t *ticket) refusals.Code {
	product := t.ask.Product
	weight := max(t.ask.Count, 1) * max(base.QuantitiesFromProto(p.Stock.GetCosts()).Get(product), 1)
	poolFull := p.used > difference(p.Pool.Size, weight)
	capReached := p.products[product] > difference(seats.UsableSeats(p.Pool, product), weight)
	switch {
	case p.Watch.GetStale():
		return refusals.PoolStale
	case poolFull || capReached:
		return refusals.PoolFull
	case len(p.Pool.Limits) > 0:
		return refusals.LimitReached
	case slices.ContainsFunc(p.Pool.Products, func(x *fsmpb.PoolProduct) bool { return len(x.Reservations) > 0 }):
		return refusals.SeatsReserved
	}
	return refusals.PoolFull
}

func (l *Ledger) ticketNumbered(id uint64) *ticket {
	p := l.tickets[id]
	if p == nil {
		return nil
	}
	return p.tickets[p.place(id)]
}

// place is where a ticket is in the queue, or belongs.
func (p *poolState) place(id uint64) int {
	i, _ := slices.BinarySearchFunc(p.tickets, id, func(t *ticket, id uint64) int { return cmp.Compare(t.id, id) })
	return i
}

// setOffer sets how many seats are held for a ticket. With 0 it has no offer.
func (l *Ledger) setOffer(t *ticket, seats int64) {
	if p := l.tickets[t.id]; t.offered() != (seats > 0) {
		t.ends = l.End.Add(time.Duration(p.Pool.OfferTtl) * time.Second)
		// The ticket stops waiting (-1) if it gets an offer, and waits again (+1) if it loses one.
		l.wait(p, t, cmp.Compare(t.held.seats, seats))
	}
	l.hold(&t.held, seats)
}

// drop takes a ticket out of the queue.
func (l *Ledger) drop(id uint64) { l.dequeue(id, "") }

func (l *Ledger) dequeue(id uint64, why refusals.Code) {
	t := l.ticketNumbered(id)
	p := l.tickets[id]
	if t == nil {
		return
	}
	l.setOffer(t, 0)
	delete(l.tickets, id)
	p.tickets = slices.Delete(p.tickets, p.place(id), p.place(id)+1)
	l.wait(p, t, -1)
	l.say(Dequeued, t.ask, &Event{Ticket: id, Code: why})
}

// move takes a ticket that named no pool into another pool's queue (rule Q7).
func (l *Ledger) move(t *ticket, pool string, since time.Time) {
	p := l.pool(pool)
	l.dequeue(t.id, movedOn)
	t.ask = proto.CloneOf(t.ask)
	t.ask.Pool = pool
	t.held.pool = pool
	l.tickets[t.id] = p
	p.tickets = slices.Insert(p.tickets, p.place(t.id), t)
	l.wait(p, t, 1)
	l.say(Moved, t.ask, &Event{Ticket: t.id, Code: t.lacks, since: since})
}
