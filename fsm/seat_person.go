package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// SeatsOf returns up to limit leases and up to limit tickets of one person, in the pools that pass
// the filter. users holds the spellings of the name (rule N1). It makes one lookup for each pool
// and does not scan other people's leases.
func (v *View) SeatsOf(users []string, counts func(pool string) bool, limit int) (leases []*fsmpb.LeaseStatus, tickets []*fsmpb.TicketStatus) {
	f := LeaseFilter{Users: normalList(users), InPool: counts, Limit: limit}
	leases = slices.DeleteFunc(v.Leases(f), func(x *fsmpb.LeaseStatus) bool {
		_, refusal := v.lease(x.Lease.Id)
		return refusal != nil
	})
	for _, p := range slices.DeleteFunc(v.PoolDefinitions(), func(p *Pool) bool { return !counts(p.Name) }) {
		for _, user := range f.Users {
			tickets = append(tickets, v.ticketsOfUser(p, user, limit-len(tickets))...)
		}
	}
	return leases, tickets
}

func (v *View) ticketsOfUser(p *Pool, user string, limit int) []*fsmpb.TicketStatus {
	own := func(x *Ticket) bool { return v.inForce(x) && x.Ask.User == user && x.pool == p.ID }
	return mapped(upTo(limit, where(v.tables.ticketsOfUser(p, user), own)), v.ticketStatus)
}

// Holder returns the handle hash of a lease or ticket, or nil if there is none. A node uses it for
// callers who may act without the handle.
func (v *View) Holder(lease, ticket uint64) []byte {
	if l, ok := v.leases.get(lease); ok {
		return l.Holder[:]
	}
	if t, ok := v.tickets.get(ticket); ok {
		return t.Ask.Holder
	}
	return nil
}
