package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

type ticket struct {
	id      uint64
	ask     *fsmpb.Checkout
	offered bool
	// ends is when it, or its offer, ends.
	ends time.Time
}

// ticket follows what is told of a ticket.
func (l *Ledger) ticket(x *fsmpb.TicketStatus) {
	r := x.Ticket
	if x.Gone || r.Ask == nil {
		l.give(r.Id)
		return
	}
	p := l.pool(r.Ask.Pool)
	ends := time.UnixMilli(x.EndsMs).UTC()
	if known := l.ticketNumbered(r.Id); known != nil {
		l.setOffered(p, known, r.Offered)
		known.ends = ends
		l.touch(p)
		return
	}
	// By the first rules, a user's ticket for a product that was over has made way.
	for _, t := range slices.Clone(p.tickets) {
		if t.ask.User == r.Ask.User && t.ask.Product == r.Ask.Product && !t.ends.After(l.End) {
			l.give(t.id)
		}
	}
	t := &ticket{id: r.Id, ask: r.Ask}
	l.tickets[r.Id] = p
	l.wait(p, t, 1)
	p.tickets = slices.Insert(p.tickets, p.place(r.Id), t)
	l.say(Queued, r.Ask, &Event{At: time.UnixMilli(r.SinceMs).UTC(), Ticket: r.Id})
	l.setOffered(p, t, r.Offered)
	t.ends = ends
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

// setOffered has a ticket's seats held for it, or not any more.
func (l *Ledger) setOffered(p *poolState, t *ticket, offered bool) {
	if t.offered == offered {
		return
	}
	t.offered, t.ends = offered, l.End.Add(time.Duration(p.Pool.OfferTtl)*time.Second)
	by := int64(max(t.ask.Count, 1)) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
	if !offered {
		by = -by
	}
	l.wait(p, t, cmp.Compare(0, by))
	l.take(t.ask.Pool, t.ask.Product, p.Pool.Site, by)
}

// drop takes a ticket out of the queue.
func (l *Ledger) drop(id uint64) {
	t, p := l.ticketNumbered(id), l.tickets[id]
	if t == nil {
		return
	}
	l.setOffered(p, t, false)
	delete(l.tickets, id)
	p.tickets = slices.Delete(p.tickets, p.place(id), p.place(id)+1)
	l.wait(p, t, -1)
}

// give drops a ticket that came to nothing.
func (l *Ledger) give(id uint64) {
	if t := l.ticketNumbered(id); t != nil {
		l.drop(id)
		l.say(Dropped, t.ask, &Event{Ticket: id})
	}
}

// offer has free seats held for those who wait (rules Q1, Q2): rows don't tell to whom the state machine made an offer, but that it did
// follows from the pool, as nobody waits for what is free. Of pools with reservations and of shared ones it does not follow from the pool
// alone; their offers count from the moment at which a row tells of them.
func (l *Ledger) offer() {
	reserves := func(x *fsmpb.PoolProduct) bool { return len(x.Reservations) > 0 }
	for p := range l.changed {
		delete(l.changed, p)
		if p.Active && !p.Deleting && !p.Pool.Shared && !slices.ContainsFunc(p.Pool.Products, reserves) {
			for l.offerFirst(p) {
			}
		}
	}
}

// offerFirst makes an offer to the first ticket of a pool that can have seats; false if none can.
func (l *Ledger) offerFirst(p *poolState) bool {
	var held []string
	for _, t := range p.tickets {
		l.looked++
		n := max(t.ask.Count, 1)
		switch {
		case len(held) == len(p.waiting):
			return false
		case t.offered || slices.Contains(held, t.ask.Product):
		case p.used+n > p.Pool.Size || l.over(t.ends):
			return false
		case p.products[t.ask.Product]+n > p.limit(t.ask.Product):
			held = append(held, t.ask.Product)
		default:
			l.setOffered(p, t, true)
			return true
		}
	}
	return false
}

// wait counts a ticket in or out of those without an offer.
func (l *Ledger) wait(p *poolState, t *ticket, by int) {
	if p.waiting[t.ask.Product] += by; p.waiting[t.ask.Product] == 0 {
		delete(p.waiting, t.ask.Product)
	}
	l.touch(p)
}

// touch notes a change that may let somebody in the pool's queue have seats.
func (l *Ledger) touch(p *poolState) {
	if len(p.waiting) > 0 {
		l.changed[p] = true
	}
}
