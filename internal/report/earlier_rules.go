package report

// Audit entries from before the revision rules.OfYears don't list what happened to seats. This file infers that from
// each command's outcome, by the rules of that time, so that old audit trails still give the same reports. The old
// rules are fixed: a new rule never belongs here.

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// The command numbers, which identify a command if the audit trail omits its body.
const (
	kindCheckout   = 43
	kindClaimOffer = 50
)

// applied is how long the end of a lease waits at most until the leader has it applied.
const applied = 10 * time.Second

// inference is what the ledger needs for such rows.
type inference struct {
	// changesListed is true from the first row that lists its changes. Nothing is inferred after it.
	changesListed bool
	// lingering are the leases that linger, the oldest first.
	lingering map[userKey][]*Lease
	// changed are the pools in which an offer may be due.
	changed map[*poolState]bool
	// looked counts the tickets that offers were considered for.
	looked uint64
}

// kindOfItem is 0 for a renewal or a return.
func kindOfItem(item *fsmpb.Body, o *fsmpb.Outcome) uint32 {
	if item.GetCheckout() != nil {
		return kindCheckout
	}
	if item.GetKind() == nil && o.GetRefusal() != nil && fact(o.Refusal, "lease") == nil {
		return kindCheckout
	}
	return 0
}

func fact(r *fsmpb.Refusal, name string) *fsmpb.Fact {
	for _, f := range r.Facts {
		if f.Name == name {
			return f
		}
	}
	return nil
}

// infer follows what one command came to.
func (l *Ledger) infer(kind uint32, body *fsmpb.Body, o *fsmpb.Outcome) {
	switch {
	case o.Refusal != nil:
		l.inferRefusal(kind, body, o)
		return
	case o.GetLease().GetLease().GetPool() != "":
		l.inferGrant(body, o)
	case o.GetLeaseEnded() != nil && !o.GetLeaseEnded().Already:
		l.inferReturn(o.GetLeaseEnded().Lease, body.GetCheckIn() != nil || kind == 0)
	case o.GetTicket().GetTicket() != nil:
		l.inferTicket(o.GetTicket())
		if body.GetKeepTicket() != nil {
			// Renewing a ticket frees nothing, and looks the same under later rules.
			return
		}
	case o.GetProject().GetProject() != nil:
		x := o.GetProject().Project
		l.convert(projectKey{x.Pool, x.Project}, x.Product, 1)
	case o.GetExpired() != nil:
		l.inferExpiry(o.GetExpired())
	case o.GetPool().GetPool().GetPool() != nil:
		l.inferPool(body, o.GetPool())
	default:
		return
	}
	l.offer()
}

func (l *Ledger) inferRefusal(kind uint32, body *fsmpb.Body, o *fsmpb.Outcome) {
	if kind != kindCheckout && kind != kindClaimOffer {
		return
	}
	ask := l.askOf(body, o)
	if ask == nil {
		// The body was too long for the trail.
		ask = &fsmpb.Checkout{Pool: fact(o.Refusal, "pool").GetText(), Product: fact(o.Refusal, "product").GetText()}
	}
	l.refuse(ask, body, o.Refusal)
}

func (l *Ledger) inferGrant(body *fsmpb.Body, o *fsmpb.Outcome) {
	r := o.GetLease().Lease
	ask := l.askOf(body, o)
	claimed := body.GetClaimOffer().GetTicket()
	p := l.pool(r.Pool)
	l.drop(claimed)
	if r.Project == "" && p.Pool.Linger > 0 {
		// The new lease takes over the seats of one that lingers for the same user.
		list := l.lingering[userKey{r.Pool, r.Product, r.User}]
		if i := slices.IndexFunc(list, func(x *Lease) bool { return !l.over(x.Ends) }); i >= 0 {
			l.end(list[i].ID)
		}
	}
	if l.projects[projectKey{r.Pool, r.Project}] != nil {
		// The project is open, so the user needs no ticket for its token.
		if i := slices.IndexFunc(p.tickets, func(t *ticket) bool {
			return t.ask.Project == r.Project && t.ask.User == r.User && t.ask.Product == r.Product
		}); i >= 0 {
			l.drop(p.tickets[i].id)
		}
	}
	l.begin(o.GetLease(), l.seatsOf(r), ask, claimed)
}

// over reports whether an end has come and is not applied yet. One that nobody applied for long was moved by an outage (rule D2).
func (l *Ledger) over(end time.Time) bool {
	return !l.End.Before(end) && l.End.Sub(end) <= applied
}

// inferReturn ends a lease for its holder; its seat may linger.
func (l *Ledger) inferReturn(id uint64, checkedIn bool) {
	if x := l.leases[id]; x != nil && checkedIn && x.Project == "" && l.pool(x.Pool).Pool.Linger > 0 {
		l.linger(x, l.lingersUntil(x))
	} else {
		l.end(id)
	}
}

func (n *inference) noteLingering(x *Lease) {
	key := x.userKey()
	i, _ := slices.BinarySearchFunc(n.lingering[key], x.ID, func(x *Lease, id uint64) int { return cmp.Compare(x.ID, id) })
	n.lingering[key] = slices.Insert(n.lingering[key], i, x)
}

func (n *inference) forgetLingering(x *Lease) {
	key := x.userKey()
	n.lingering[key] = slices.DeleteFunc(n.lingering[key], func(y *Lease) bool { return x == y })
	if len(n.lingering[key]) == 0 {
		delete(n.lingering, key)
	}
}

func (l *Ledger) inferTicket(x *fsmpb.TicketStatus) {
	r := x.Ticket
	if x.Gone || r.Ask == nil {
		l.drop(r.Id)
		return
	}
	if l.tickets[r.Id] == nil {
		// Under the first rules, a new ticket replaced the user's expired ticket for the same product.
		for _, t := range slices.Clone(l.pool(r.Ask.Pool).tickets) {
			if t.ask.User == r.Ask.User && t.ask.Product == r.Ask.Product && !t.ends.After(l.End) {
				l.drop(t.id)
			}
		}
	}
	l.ticketIs(x)
}

// inferExpiry ends what ended by itself, in the order in which the state machine did: what one frees is offered before the next one ends.
func (l *Ledger) inferExpiry(x *fsmpb.Expired) {
	type end struct {
		lease, ticket uint64
		at            time.Time
	}
	var ends []end
	for _, id := range x.Leases {
		if known := l.leases[id]; known != nil && !known.Borrowed {
			ends = append(ends, end{lease: id, at: known.Ends})
			continue
		}
		// Borrows end by the wall clock, before all others.
		l.end(id)
		l.offer()
	}
	for _, id := range slices.Concat(x.Offers, x.Tickets) {
		if t := l.ticketNumbered(id); t != nil {
			ends = append(ends, end{ticket: id, at: t.ends})
		}
	}
	slices.SortFunc(ends, func(a, b end) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.lease+a.ticket, b.lease+b.ticket)) })
	for _, e := range ends {
		l.end(e.lease)
		l.drop(e.ticket)
		l.offer()
	}
}

// inferPool takes a pool's new definition, and what ended with the old one.
func (l *Ledger) inferPool(body *fsmpb.Body, x *fsmpb.PoolChanged) {
	for _, id := range x.Leases {
		l.end(id)
	}
	for _, id := range x.Tickets {
		l.drop(id)
	}
	if body.GetActivatePool() != nil && !x.Pool.Active {
		for _, t := range l.pool(x.Pool.Pool.Name).tickets {
			l.setOffer(t, 0)
		}
	}
	l.define(x.Pool, x.Deleted)
}

// offer holds free seats for waiting requests (rules Q1, Q2). The rows don't record who got an offer, but
// one must have been made, because no request waits while seats are free. That inference doesn't hold for
// shared pools or pools with reservations, so their offers count only from the first row that mentions
// them.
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
		n := t.seats()
		switch {
		case len(held) == len(p.waiting):
			return false
		case t.offered() || slices.Contains(held, t.ask.Product):
		case uint64(max(p.used+n, 0)) > p.Pool.Size || l.over(t.ends):
			return false
		case uint64(max(p.products[t.ask.Product]+n, 0)) > seats.UsableSeats(p.Pool, t.ask.Product):
			held = append(held, t.ask.Product)
		default:
			l.setOffer(t, n)
			return t.offered()
		}
	}
	return false
}

// wait counts a ticket in or out of those without an offer.
func (n *inference) wait(p *poolState, t *ticket, by int) {
	p.waiting[t.ask.Product] += by
	if p.waiting[t.ask.Product] == 0 {
		delete(p.waiting, t.ask.Product)
	}
	n.touch(p)
}

// touch notes a change that may let somebody in the pool's queue have seats.
func (n *inference) touch(p *poolState) {
	if len(p.waiting) > 0 {
		n.changed[p] = true
	}
}
