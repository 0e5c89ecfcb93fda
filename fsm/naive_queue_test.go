package fsm

import (
	"bytes"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

func (n *naive) ticketWith(id uint64) *fsmpb.TicketRecord {
	for _, t := range n.tickets {
		if t.Id == id {
			return t
		}
	}
	return nil
}

// waiting are the tickets of a pool without an offer, in the order in which they came.
func (n *naive) waiting(pool, product string) (list []*fsmpb.TicketRecord) {
	for _, t := range n.tickets {
		if t.Ask.Pool == pool && !t.Offered && (product == "" || t.Ask.Product == product) {
			list = append(list, t)
		}
	}
	return list
}

func (n *naive) waits(pool, product string) uint64 { return uint64(len(n.waiting(pool, product))) }

// begins is Q3: somebody begins to wait, and if nobody did, the queue's pace is measured from now on.
func (n *naive) begins(p *naivePool) {
	if n.waits(p.Name, "") == 0 {
		p.since = n.now()
	}
}

// naiveQueue is Q1: what those who wait hold back, over the pools of a contract, which draw on the same quantity.
type naiveQueue struct {
	n *naive
	// whole are the pools whose size somebody waits for.
	whole []string
	// products are those of a pool, lanes the reservations, scarce the ones of whose quantity somebody waits for.
	products [][2]string
	lanes    [][3]string
	scarce   []naiveScarce
}

// naiveScarce is a ticket that waits for a contract's quantity; left, for what that leaves to shared pools.
type naiveScarce struct {
	pool, product string
	left          bool
}

func (b *naiveQueue) holds(p *naivePool, product, lane string, count uint64) bool {
	switch own := b.n.own(p, p.product(product), lane); {
	case b.rivals(p, product) > 0:
		return true
	case lane != "" && count <= own:
		return slices.Contains(b.lanes, [3]string{p.Name, product, lane})
	}
	return slices.Contains(b.whole, p.Name) || slices.Contains(b.products, [2]string{p.Name, product})
}

// rivals is how many in other pools wait for the same quantity. What a pool promises is not for shared pools to wait for.
func (b *naiveQueue) rivals(p *naivePool, product string) (count uint64) {
	for _, x := range b.scarce {
		if x.pool != p.Name && x.product == product && (p.Shared || !x.left) {
			count++
		}
	}
	return count
}

// queue goes through all that wait in the pools of a contract, in their order: to the first that can have seats, or to the end.
func (n *naive) queue(contract string) (first *fsmpb.TicketRecord, reserved uint64, b *naiveQueue) {
	b = &naiveQueue{n: n}
	for _, t := range n.tickets {
		p, product := n.pool(t.Ask.Pool), t.Ask.Product
		if t.Offered || p.Contract != contract || !p.active || n.over(p) {
			continue
		}
		lane := laneOf(p.product(product), t.Ask.User, t.Ask.Groups)
		if !b.holds(p, product, lane, t.Ask.Count) {
			reserved, short := n.room(p, product, t.Ask.Count, lane)
			// Q3: a ticket past its end waits to be dropped, not for seats; who comes behind it waits for that, too.
			if short == nil && t.EndsMs > n.now() {
				return t, reserved, b
			}
			if short == nil || short.whole {
				b.whole = append(b.whole, p.Name)
			} else if short.code == QuantityReached {
				b.scarce = append(b.scarce, naiveScarce{p.Name, product, short.left})
			}
		}
		b.products = append(b.products, [2]string{p.Name, product})
		b.lanes = append(b.lanes, [3]string{p.Name, product, lane})
	}
	return nil, 0, b
}

// offerAll is Q2: until nobody is left who could have seats, the first of them gets an offer.
func (n *naive) offerAll() {
	for _, c := range n.contracts {
		for n.offerFirst(c.doc.ID) {
		}
	}
}

func (n *naive) offerFirst(contract string) bool {
	t, reserved, _ := n.queue(contract)
	if t == nil {
		return false
	}
	p := n.pool(t.Ask.Pool)
	n.change(p, t.Ask.Product, func() {
		if t.Offered, t.Reserved = true, reserved; reserved > 0 {
			t.Reservation = laneOf(p.product(t.Ask.Product), t.Ask.User, t.Ask.Groups)
		}
		t.EndsMs = n.now() + int64(p.OfferTtl)*1000
	})
	if p.offers++; p.offers == 1 {
		p.mean = n.now() - p.since
	} else {
		p.mean += (n.now() - p.since - p.mean) / 8
	}
	p.since = n.now()
	return true
}

// enqueue is Q1.
func (n *naive) enqueue(out *fsmpb.Outcome, r *naiveRequest) *fsmpb.Refusal {
	if refusal := r.mayWait(); refusal != nil {
		return refusal
	}
	n.ticketsEver++
	t := &fsmpb.TicketRecord{Id: n.ticketsEver, Ask: r.ask, SinceMs: n.wall, EndsMs: n.ticketEnd(r.pool), ApiToken: n.limits[n.actor].token}
	n.begins(r.pool)
	n.tickets = append(n.tickets, t)
	n.offerAll()
	out.Result = n.ticketResult(t)
	return nil
}

func (n *naive) ticketEnd(p *naivePool) int64 { return n.now() + int64(p.TicketTtl)*1000 }

func (n *naive) endTicket(t *fsmpb.TicketRecord) {
	gone := func() {
		n.tickets = slices.DeleteFunc(n.tickets, func(x *fsmpb.TicketRecord) bool { return x == t })
	}
	if !t.Offered {
		gone()
		return
	}
	n.change(n.pool(t.Ask.Pool), t.Ask.Product, gone)
}

func (n *naive) dropAllHopeless(contract string) {
	for _, p := range n.pools {
		if p.Contract == contract {
			n.dropHopeless(p)
		}
	}
}

// dropHopeless drops tickets that the pool, as it is now, could never serve.
func (n *naive) dropHopeless(p *naivePool) (dropped []uint64) {
	for _, t := range slices.Clone(n.tickets) {
		if t.Ask.Pool != p.Name {
			continue
		}
		r := n.newRequest(t.Ask)
		if r.standing(true) != nil || !t.Offered && r.checkCount() != nil {
			n.endTicket(t)
			dropped = append(dropped, t.Id)
		}
	}
	return dropped
}

// ticketStatus is Q3; an offer reaches no further than its pool (C5).
func (n *naive) ticketStatus(t *fsmpb.TicketRecord) *fsmpb.TicketStatus {
	shown := clone(t)
	shown.Ask.Holder = nil
	ahead := uint64(0)
	for _, other := range n.waiting(t.Ask.Pool, "") {
		if !t.Offered && other.Id < t.Id {
			ahead++
		}
	}
	p, wait := n.pool(t.Ask.Pool), int64(0)
	if !t.Offered && p.offers > 0 {
		wait = int64(ahead+1) * max(p.mean, n.now()-p.since, 1)
	}
	return &fsmpb.TicketStatus{Ticket: shown, Ahead: ahead, EndsMs: min(t.EndsMs+n.pause, n.ends(p)), WaitMs: wait}
}

func (n *naive) ticketResult(t *fsmpb.TicketRecord) *fsmpb.Outcome_Ticket {
	return &fsmpb.Outcome_Ticket{Ticket: n.ticketStatus(t)}
}

// showTicket has the outcome tell of an offer that was made since.
func (n *naive) showTicket(out *fsmpb.Outcome) {
	if told := out.GetTicket(); told != nil && !told.Gone {
		if t := n.ticketWith(told.Ticket.Id); t != nil {
			out.Result = n.ticketResult(t)
		}
	}
}

// heldTicket finds a ticket in force for who shows its handle.
func (n *naive) heldTicket(id uint64, holder []byte) (*fsmpb.TicketRecord, *fsmpb.Refusal) {
	t := n.ticketWith(id)
	switch {
	case id == 0 || id > n.ticketsEver:
		return nil, refuse(TicketNotFound, "ticket", id)
	case t == nil || n.now() >= t.EndsMs:
		return nil, refuse(TicketGone, "ticket", id)
	case !bytes.Equal(t.Ask.Holder, holder):
		return nil, refuse(NotTicketHolder, "ticket", id)
	}
	return t, nil
}

// keep is Q3: it does not lengthen an offer.
func (n *naive) keep(out *fsmpb.Outcome, cmd *fsmpb.KeepTicket) {
	t, refusal := n.heldTicket(cmd.Ticket, cmd.Holder)
	if refusal != nil {
		out.Refusal = refusal
		return
	}
	if !t.Offered {
		t.EndsMs = n.ticketEnd(n.pool(t.Ask.Pool))
	}
	out.Result = n.ticketResult(t)
}

// claim is Q2. The pool may have changed since the offer, and somebody else may have opened the project.
func (n *naive) claim(out *fsmpb.Outcome, cmd *fsmpb.ClaimOffer) {
	t, refusal := n.heldTicket(cmd.Ticket, cmd.Holder)
	if refusal == nil && !t.Offered {
		refusal = refuse(NotOffered, "ticket", t.Id, "ahead", n.ticketStatus(t).Ahead)
	}
	if refusal != nil {
		out.Refusal = refusal
		return
	}
	r := n.newRequest(t.Ask)
	// A lingering seat makes no way for an offer.
	r.own = nil
	if out.Refusal = r.decide(true); out.Refusal != nil {
		n.denied(r.pool, t.Ask.Product, out.Refusal.Code)
		return
	}
	r.reserved, r.lane = t.Reserved, t.Reservation
	n.endTicket(t)
	out.Result = n.leaseResult(n.grant(r))
}

// leave is Q2; to leave what is gone is no fault.
func (n *naive) leave(out *fsmpb.Outcome, cmd *fsmpb.LeaveQueue) {
	t, refusal := n.heldTicket(cmd.Ticket, cmd.Holder)
	switch {
	case refusal.GetCode() == string(TicketGone):
		out.Result = &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: &fsmpb.TicketRecord{Id: cmd.Ticket}, Gone: true}}
	case refusal != nil:
		out.Refusal = refusal
	default:
		n.endTicket(t)
		shown := clone(t)
		shown.Ask.Holder = nil
		out.Result = &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: shown, Gone: true}}
	}
}
