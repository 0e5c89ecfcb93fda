package fsm_test

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

func (n *naive) ticketWith(id uint64) *fsmpb.TicketRecord {
	for _, t := range n.tickets {
		if t.Id == id {
			return t
		}
	}
	return nil
}

// byTurn implements Q8.
func byTurn(a, b *fsmpb.TicketRecord) int {
	return cmp.Or(cmp.Compare(a.TurnMs, b.TurnMs), cmp.Compare(a.Id, b.Id))
}

// line returns all tickets in the order of the queue.
func (n *naive) line() []*fsmpb.TicketRecord {
	return slices.SortedFunc(slices.Values(n.tickets), byTurn)
}

// turn returns the request's ticket, or one that stands where its ticket would.
func (r *naiveRequest) turn() *fsmpb.TicketRecord {
	return cmp.Or(r.n.ticketWith(r.claims), &fsmpb.TicketRecord{Id: 1 << 62, TurnMs: r.n.now() - int64(r.ask.HeadStart)*1000})
}

// waiting returns a pool's tickets without an offer, in order of arrival.
func (n *naive) waiting(pool, product string) (list []*fsmpb.TicketRecord) {
	for _, t := range n.tickets {
		if n.stands(t, pool) && !t.Offered && (product == "" || t.Ask.Product == product) {
			list = append(list, t)
		}
	}
	return list
}

func (n *naive) waits(pool, product string) uint64 { return uint64(len(n.waiting(pool, product))) }

// begins restarts the pace interval when a ticket enters an empty queue (Q3).
func (n *naive) begins(p *naivePool) {
	if n.waits(p.Name, "") == 0 {
		p.since = n.now()
	}
}

// naiveQueue records what the waiting tickets hold back, over all pools of a contract (Q1).
type naiveQueue struct {
	n *naive
	// whole lists the pools in which a ticket waits because the pool is full.
	whole []string
	// products and lanes list the products and reservations that tickets wait for, by pool. scarce
	// lists the tickets that wait for the contract's quantity.
	products [][2]string
	lanes    [][3]string
	scarce   []naiveScarce
}

// naiveScarce is a ticket that waits for the contract's quantity. left is true if it has no claim on what is
// promised to other pools.
type naiveScarce struct {
	ticket        uint64
	pool, product string
	left          bool
}

func (b *naiveQueue) holds(p *naivePool, product, lane string, count uint64) bool {
	return b.rivals(p, product, 0) > 0 || b.holdsInPool(p, product, lane, count)
}

func (b *naiveQueue) holdsInPool(p *naivePool, product, lane string, count uint64) bool {
	if x := p.product(product); count <= b.n.own(p, x, lane) {
		var rivals []string
		for _, blocked := range b.lanes {
			if blocked[0] == p.Name && blocked[1] == product {
				rivals = append(rivals, blocked[2])
			}
		}
		return count > b.n.own(p, x, lane, rivals...)
	}
	return slices.Contains(b.whole, p.Name) || slices.Contains(b.products, [2]string{p.Name, product})
}

// rivals counts the tickets in other pools that wait for the same quantity. Tickets in shared pools
// have no claim on promised seats.
func (b *naiveQueue) rivals(p *naivePool, product string, but uint64) (count uint64) {
	for _, x := range b.scarce {
		if x.ticket != but && x.pool != p.Name && x.product == product && (p.Shared || !x.left) {
			count++
		}
	}
	return count
}

// queue scans the waiting tickets of a contract's pools in order. It stops at the first one that can get seats,
// or at the given one.
func (n *naive) queue(contract string, until *fsmpb.TicketRecord) (first *naiveOffer, b *naiveQueue) {
	b = &naiveQueue{n: n}
	for _, t := range n.line() {
		if until != nil && byTurn(t, until) >= 0 {
			break
		}
		for _, p := range slices.SortedFunc(slices.Values(n.pools), (*naivePool).before) {
			if t.Offered || !n.stands(t, p.Name) || p.Contract != contract || !p.active ||
				n.over(p) || n.limitRefusal(p, t.Ask, false, nil, 0) != nil {
				continue
			}
			if n.behindInLimit(p, t.Ask, t) {
				continue
			}
			first = b.serve(t, p)
			if first != nil {
				return first, b
			}
		}
	}
	return nil, b
}

// naiveOffer is a ticket that can have seats of a pool now.
type naiveOffer struct {
	t *fsmpb.TicketRecord
	p *naivePool
}

// serve returns the offer for a ticket, or notes what the ticket holds back.
func (b *naiveQueue) serve(t *fsmpb.TicketRecord, p *naivePool) *naiveOffer {
	n, product := b.n, t.Ask.Product
	lane := n.asker(p, t.Ask).lane(p.product(product))
	short := n.room(p, product, t.Ask.Count, lane)
	switch held, yields := b.holdsInPool(p, product, lane, t.Ask.Count), b.rivals(p, product, t.Id) > 0; {
	case (held || yields || short != nil || t.EndsMs <= n.now()) && n.passable(t, p):
		return nil
	case held:
	case short == nil && yields:
		b.scarce = append(b.scarce, naiveScarce{t.Id, p.Name, product, true})
	case short == nil && t.EndsMs > n.now():
		return &naiveOffer{t, p}
	case short == nil || short.whole:
		// Q3: an expired ticket gets no offer, but holds back later tickets until it is dropped.
		b.whole = append(b.whole, p.Name)
	case short.code == refusals.QuantityReached:
		b.scarce = append(b.scarce, naiveScarce{t.Id, p.Name, product, p.Shared})
	}
	b.products = append(b.products, [2]string{p.Name, product})
	b.lanes = append(b.lanes, [3]string{p.Name, product, lane})
	return nil
}

// offerAll makes offers in order until no waiting ticket can get seats (Q2).
func (n *naive) offerAll() {
	for n.inviteAll(); n.offerLingering() || n.offerFirst(); {
		n.inviteAll()
	}
}

// offerLingering gives a lingering seat to a ticket of its user, if the same request would get it now (K3).
func (n *naive) offerLingering() bool {
	actor := n.actor
	defer func() { n.actor = actor }()
	n.actor = ""
	for _, t := range n.line() {
		for _, p := range slices.SortedFunc(slices.Values(n.pools), (*naivePool).before) {
			r := n.newRequest(naming(t.Ask, p))
			r.claims = t.Id
			if !t.Offered && t.EndsMs > n.now() && n.stands(t, p.Name) && r.decide(false) == nil && r.own != nil && r.open == nil {
				r.endReused()
				n.offer(&naiveOffer{t, p})
				return true
			}
		}
	}
	return false
}

func (n *naive) offerFirst() bool {
	var first *naiveOffer
	for _, c := range n.contracts {
		if x, _ := n.queue(c.doc.ID, nil); x != nil && (first == nil || cmp.Or(byTurn(x.t, first.t), x.p.before(first.p)) < 0) {
			first = x
		}
	}
	if first != nil {
		n.offer(first)
	}
	return first != nil
}

func (n *naive) offer(x *naiveOffer) {
	t, p := x.t, x.p
	t.Ask.Pool, t.OtherPools, t.WakeMs = p.Name, nil, 0
	n.change(p, t.Ask.Product, func() {
		t.Offered = true
		t.EndsMs = n.now() + int64(p.OfferTtl)*1000
	})
	p.offers++
	if p.offers == 1 {
		p.mean = n.now() - p.since
	} else {
		p.mean += (n.now() - p.since - p.mean) / 8
	}
	p.since = n.now()
}

// enqueue implements Q1.
func (n *naive) enqueue(out *fsmpb.Outcome, r *naiveRequest) *fsmpb.Refusal {
	if refusal := r.mayWait(); refusal != nil {
		return refusal
	}
	n.ticketsEver++
	t := &fsmpb.TicketRecord{Id: n.ticketsEver, Ask: r.ask, SinceMs: n.wall, EndsMs: n.ticketEnd(r.pool), ApiToken: n.limits[n.actor].token}
	t.TurnMs = r.turn().TurnMs
	n.begins(r.pool)
	n.tickets = append(n.tickets, t)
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
	n.widen(contract)
}

// dropHopeless drops the tickets that the changed pool could never serve.
func (n *naive) dropHopeless(p *naivePool) (dropped []uint64) {
	for _, t := range slices.Clone(n.tickets) {
		if !n.stands(t, p.Name) {
			continue
		}
		r := n.newRequest(naming(t.Ask, p))
		if (r.standing(true) != nil || !t.Offered && r.checkCount() != nil ||
			r.checkLimits().GetCode() == string(refusals.LimitTooSmall)) && n.turnAway(t, p) {
			dropped = append(dropped, t.Id)
		}
	}
	return dropped
}

// ticketStatus implements Q3. An offer ends with its pool at the latest (C5).
func (n *naive) ticketStatus(t *fsmpb.TicketRecord) *fsmpb.TicketStatus {
	// Q7: the place is the best one, in an active pool if there is any.
	p := n.pool(t.Ask.Pool)
	for _, other := range slices.SortedFunc(slices.Values(n.pools), func(a, b *naivePool) int { return cmp.Compare(a.id, b.id) }) {
		if n.stands(t, other.Name) && other.active && (!p.active || n.statusIn(t, other).Ahead < n.statusIn(t, p).Ahead) {
			p = other
		}
	}
	return n.statusIn(t, p)
}

func (n *naive) statusIn(t *fsmpb.TicketRecord, p *naivePool) *fsmpb.TicketStatus {
	ahead, wait := uint64(0), int64(0)
	for _, other := range n.waiting(p.Name, "") {
		if !t.Offered && byTurn(other, t) < 0 {
			ahead++
		}
	}
	if !t.Offered && p.offers > 0 {
		wait = int64(ahead+1) * max(p.mean, n.now()-p.since, 1)
	}
	home := n.pool(t.Ask.Pool)
	status := &fsmpb.TicketStatus{
		Ticket: shownTicket(t), Ahead: ahead, EndsMs: min(t.EndsMs+n.pause, n.ends(home)), WaitMs: wait,
		TicketTtl: home.TicketTtl, TtlDefault: home.TtlDefault, MovedToFront: !t.Offered && t.TurnMs < 0,
	}
	for _, other := range n.waiting(p.Name, t.Ask.Product) {
		if !t.Offered && byTurn(other, t) <= 0 {
			status.ProductPosition++
		}
	}
	return status
}

func shownTicket(t *fsmpb.TicketRecord) *fsmpb.TicketRecord {
	shown := store.Clone(t)
	shown.TurnMs = 0
	shown.Ask.Ip, shown.Ask.VouchedGroups, shown.Ask.Logins, shown.Ask.Apart = "", nil, false, false
	shown.Ask.Holder = nil
	if t.Choice != nil {
		shown.Choice, shown.OtherPools, shown.WakeMs = new(fsmpb.Choice), nil, 0
	}
	return shown
}

// withdraw turns an offer back into a waiting ticket.
func (n *naive) withdraw(t *fsmpb.TicketRecord, p *naivePool) {
	n.change(p, t.Ask.Product, func() {
		n.begins(p)
		t.Offered, t.Joins, t.EndsMs = false, false, n.ticketEnd(p)
	})
}

func (n *naive) ticketResult(t *fsmpb.TicketRecord) *fsmpb.Outcome_Ticket {
	return &fsmpb.Outcome_Ticket{Ticket: n.ticketStatus(t)}
}

// showTicket updates the outcome if its ticket has received an offer in the meantime.
func (n *naive) showTicket(out *fsmpb.Outcome) {
	if told := out.GetTicket(); told != nil && !told.Gone {
		if t := n.ticketWith(told.Ticket.Id); t != nil {
			out.Result = n.ticketResult(t)
		}
	}
}

// heldTicket finds a live ticket and checks its handle.
func (n *naive) heldTicket(id uint64, holder []byte) (*fsmpb.TicketRecord, *fsmpb.Refusal) {
	t := n.ticketWith(id)
	switch {
	case id == 0 || id > n.ticketsEver:
		return nil, refusals.New(refusals.TicketNotFound, "ticket", id)
	case slices.Contains(n.cancelled, id):
		return nil, refusals.New(refusals.TicketGone, "ticket", id, "cause", "cancelled")
	case t == nil || n.now() >= t.EndsMs:
		return nil, refusals.New(refusals.TicketGone, "ticket", id)
	case !bytes.Equal(t.Ask.Holder, holder):
		return nil, refusals.New(refusals.NotTicketHolder, "ticket", id)
	}
	return t, nil
}

// keep extends a waiting ticket, but not an offer (Q3).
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

// claim implements Q2. The pool may have changed since the offer, or somebody else may have opened
// the project.
func (n *naive) claim(out *fsmpb.Outcome, cmd *fsmpb.ClaimOffer) {
	t, refusal := n.heldTicket(cmd.Ticket, cmd.Holder)
	if refusal == nil && !t.Offered {
		refusal = refusals.New(refusals.NotOffered, "ticket", t.Id, "ahead", n.ticketStatus(t).Ahead)
	}
	if refusal != nil {
		out.Refusal = refusal
		return
	}
	n.followHolding(t)
	r := n.newRequest(t.Ask)
	// A claim can't reuse a lingering lease.
	r.own, r.claims = nil, t.Id
	out.Refusal = r.decide(true)
	if out.Refusal != nil {
		n.denied(r.pool, t.Ask.Product, out.Refusal.Code)
		return
	}
	n.endTicket(t)
	out.Result = n.leaseResult(n.grant(r))
}

// leave implements Q2. It also succeeds if the ticket is already gone.
func (n *naive) leave(out *fsmpb.Outcome, cmd *fsmpb.LeaveQueue) {
	t, refusal := n.heldTicket(cmd.Ticket, cmd.Holder)
	switch {
	case refusal.GetCode() == string(refusals.TicketGone):
		out.Result = &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: &fsmpb.TicketRecord{Id: cmd.Ticket}, Gone: true}}
	case refusal != nil:
		out.Refusal = refusal
	default:
		n.endTicket(t)
		n.cancelled = append(slices.Clip(n.cancelled), t.Id)
		out.Result = &fsmpb.Outcome_Ticket{Ticket: &fsmpb.TicketStatus{Ticket: shownTicket(t), Gone: true}}
	}
}

// revokeTicket implements Q13.
func (n *naive) revokeTicket(out *fsmpb.Outcome, cmd *fsmpb.RevokeTicket) {
	holder := n.ticketWith(cmd.Ticket).GetAsk().GetHolder()
	_, out.Refusal = n.heldTicket(cmd.Ticket, holder)
	if out.Refusal == nil {
		n.leave(out, &fsmpb.LeaveQueue{Ticket: cmd.Ticket, Holder: holder})
	}
}

// moveToFront implements Q11.
func (n *naive) moveToFront(out *fsmpb.Outcome, cmd *fsmpb.MoveToFront) {
	t, refusal := n.heldTicket(cmd.Ticket, n.ticketWith(cmd.Ticket).GetAsk().GetHolder())
	if refusal != nil {
		out.Refusal = refusal
		return
	}

	if !t.Offered {
		moved, turn := []*fsmpb.TicketRecord{t}, int64(0)
		for _, p := range n.pools {
			if !n.stands(t, p.Name) {
				continue
			}
			holding := n.lastHolding(n.leaseFor(naming(t.Ask, p)))
			for _, other := range slices.Backward(n.line()) {
				if n.stands(other, p.Name) && !other.Offered {
					turn = min(turn, other.TurnMs)
				}
				if other.Joins && holding != nil && belongs(n.leaseFor(other.Ask), holding) {
					moved = append(moved, other)
				}
			}
		}
		for i, x := range moved {
			x.TurnMs = turn - 1 - int64(i)
		}
	}
	out.Result = n.ticketResult(t)
}
