package report

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/audit"
)

// Open makes the ledger continue from a save: it ends the leases that the save lacks, and begins those that
// only the save has.
func (l *Ledger) Open(save audit.Save, yield func() error) error {
	l.flush()
	l.End = timeOf(save.WallMs)
	l.Last = save.Row
	l.broken = time.Time{}
	l.incomplete = false
	if l.First == 0 {
		l.First = save.Row + 1
		l.Begin = l.End
		l.swept = l.End
	}
	l.dropSums()
	if err := l.keepOnly(save, yield); err != nil {
		return err
	}
	return save.Read(func(o *fsmpb.Outcome) error {
		l.takeSaved(o)
		return yield()
	})
}

// takeSaved adds a pool, ticket or lease as fsm.View.Seats yields it.
func (l *Ledger) takeSaved(o *fsmpb.Outcome) {
	switch x := o.GetLease(); {
	case o.GetPool().GetPool().GetPool() != nil:
		l.define(o.GetPool().Pool, false)
	case o.GetTicket().GetTicket().GetAsk() != nil:
		l.ticketIs(o.GetTicket())
	case x.GetLease().GetPool() != "" && l.leases[x.Lease.Id] == nil:
		l.leaseIs(x, seats.AskOf(nil, o))
	}
}

// leaseIs adds a lease of a save.
func (l *Ledger) leaseIs(x *fsmpb.LeaseStatus, ask *fsmpb.Checkout) {
	r := x.Lease
	cost := int64(max(r.Charge.GetCost(), 1)) //nolint:gosec // G115: a cost is far below 2^63
	lease := l.begin(x, l.seatsOf(r)*cost, ask, 0)
	switch {
	case r.HeardMs != 0:
		lease.Renewed = l.past(r.HeardMs)
	case r.Renewals > 0 && !r.Lingering:
		lease.Renewed = l.past(x.EndsMs - int64(r.Ttl)*1000)
	}
	if r.Lingering {
		l.linger(lease, lease.Ends)
	}
}

// seatsOf is what a lease adds to the seats in use. A project's first connection adds its token.
// A session adds nothing while its holding has room.
func (l *Ledger) seatsOf(r *fsmpb.LeaseRecord) int64 {
	open := l.projects[sharesOf(r)]
	if open != nil && (r.Sessions == 0 || open.connections%int(r.Sessions) != 0) {
		return 0
	}
	if r.Project != "" && l.projects[projectKey{r.Pool, r.Project}] == nil {
		return 1
	}
	return int64(r.Count) //nolint:gosec // G115: a quantity is far below 2^63
}

// ticketIs adds or updates a ticket whose whole record is known.
func (l *Ledger) ticketIs(x *fsmpb.TicketStatus) {
	if l.tickets[x.Ticket.Id] == nil {
		l.enqueue(x, "")
	}
	t := l.ticketNumbered(x.Ticket.Id)
	seats := int64(0)
	if pool := x.Ticket.GetAsk().GetPool(); pool != "" && pool != t.ask.Pool {
		l.move(t, pool, l.past(x.Ticket.SinceMs))
	}
	if x.Ticket.Offered && !x.Ticket.Joins {
		cost := int64(max(x.Ticket.Charge.GetCost(), 1)) //nolint:gosec // G115: a cost is far below 2^63
		seats = t.seats() * cost
	}
	l.setOffer(t, seats)
	t.ends = timeOf(x.EndsMs)
	l.touch(l.tickets[t.id])
}

// keepOnly ends the leases, tickets and pools that a save lacks.
func (l *Ledger) keepOnly(save audit.Save, yield func() error) error {
	if len(l.pools) == 0 {
		return nil
	}
	leases := maps.Clone(l.leases)
	tickets := maps.Clone(l.tickets)
	pools := maps.Clone(l.pools)
	err := save.Read(func(o *fsmpb.Outcome) error {
		if !o.GetLease().GetLease().GetLingering() {
			delete(leases, o.GetLease().GetLease().GetId())
		}
		delete(tickets, o.GetTicket().GetTicket().GetId())
		delete(pools, o.GetPool().GetPool().GetPool().GetName())
		return yield()
	})
	for id := range leases {
		l.end(id)
	}
	for id := range tickets {
		l.drop(id)
	}
	for _, name := range slices.Sorted(maps.Keys(pools)) {
		if p := pools[name]; !p.deleted {
			l.define(p.PoolRecord, true)
		}
	}
	return err
}
