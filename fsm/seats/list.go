package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// This file lists leases, and tickets (places in a queue). Tables can be a view that is limited to one customer
// (OnlyCustomer). PoolDefinitions then returns only that customer's pools.

// LeaseFilter selects leases. An empty field matches every lease.
type LeaseFilter struct {
	// MatchesUserOrHost selects a lease if it returns true for the name of the lease's user or host.
	MatchesUserOrHost func(string) bool
	// InPool must return true for the lease's pool. It is called for every lease that is read.
	InPool        func(string) bool
	Pool, Project string
	// Users holds the spellings of one user's name.
	Users []string
	// After is the id after which the list starts. Limit is the maximum length of the list.
	After uint64
	Limit int
}

// matches reports whether the filter selects a lease. It never selects a standby lease, which has no user and only
// sets a seat aside for a network partition.
func (f *LeaseFilter) matches(l *Lease) bool {
	return (f.InPool == nil || f.InPool(l.Pool)) &&
		l.ID > f.After && l.Standby() == nil &&
		(f.Pool == "" || l.Pool == f.Pool) &&
		(len(f.Users) == 0 || slices.Contains(f.Users, l.User)) &&
		(f.Project == "" || l.Project == f.Project) &&
		(f.MatchesUserOrHost == nil || f.MatchesUserOrHost(l.User) || f.MatchesUserOrHost(l.Client))
}

// Leases returns the leases that match the filter in id order. It includes lingering leases, which have been checked in
// but keep their seats for a while.
func (t *Tables) Leases(f LeaseFilter) []*fsmpb.LeaseStatus {
	f.Users = NormaliseList(f.Users)
	// One index finds leases by the name of their user or of their project.
	indexedNames := f.Users
	if len(indexedNames) == 0 && f.Project != "" {
		indexedNames = []string{f.Project}
	}
	// Many customers may use the same logins and project names, so reading one customer's leases is faster than
	// using the index.
	if t.OnlyCustomer != "" || len(indexedNames) == 0 {
		matching := func(yield func(*Lease) bool) { t.ascendLeases(&f, yield) }
		return lists.Map(lists.UpTo(f.Limit, matching), t.StatusOfLease)
	}
	// Read a page for each name, and merge the pages.
	var list []*Lease
	for _, name := range indexedNames {
		matching := lists.Where(t.leasesByName(name, f.After), f.matches)
		list = append(list, lists.UpTo(f.Limit, matching)...)
	}
	slices.SortFunc(list, byAge) // which is the order of ids
	list = slices.Compact(list)
	return lists.Map(lists.UpTo(f.Limit, slices.Values(list)), t.StatusOfLease)
}

// Seats yields all pools, then all leases, then all tickets. Reports replay the outcomes of commands from the audit
// trail, so each item has the form of an outcome. A report can then start from the present state, without reading
// earlier audit rows.
func (t *Tables) Seats(yield func(*fsmpb.Outcome) bool) {
	more := true // once yield has returned false, it must not be called again
	t.ascendPools("", func(p *Pool) bool {
		more = yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{Pool: p.Proto()}}})
		return more
	})
	t.ascendLeases(new(LeaseFilter), func(l *Lease) bool {
		more = more && yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: t.StatusOfLease(l)}})
		return more
	})
	t.ascendTickets(func(ticket *Ticket) bool {
		more = more && yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Ticket{Ticket: t.TicketStatus(ticket)}})
		return more
	})
}

// SeatsOf returns up to limit leases and up to limit tickets of one person, in the pools that pass the filter.
// users holds the spellings of the name (rule N1). It makes one lookup for each pool and does not scan other people's
// leases.
func (t *Tables) SeatsOf(users []string, inPool func(pool string) bool, limit int) (
	leases []*fsmpb.LeaseStatus, tickets []*fsmpb.TicketStatus,
) {
	f := LeaseFilter{Users: NormaliseList(users), InPool: inPool, Limit: limit}
	endedOrLingering := func(status *fsmpb.LeaseStatus) bool {
		_, refusal := t.FindLease(status.Lease.Id)
		return refusal != nil
	}
	leases = slices.DeleteFunc(t.Leases(f), endedOrLingering)
	pools := slices.DeleteFunc(t.PoolDefinitions(), func(p *Pool) bool { return !inPool(p.Name) })
	for _, p := range pools {
		for _, user := range f.Users {
			tickets = append(tickets, t.UserTicketStatuses(p, user, limit-len(tickets))...)
		}
	}
	return leases, tickets
}

// UserTicketStatuses returns up to limit unexpired tickets of a pool that have exactly this user name.
func (t *Tables) UserTicketStatuses(p *Pool, user string, limit int) []*fsmpb.TicketStatus {
	own := func(x *Ticket) bool { return t.ticketAlive(x) && x.Ask.User == user && x.PoolID == p.ID }
	return lists.Map(lists.UpTo(limit, lists.Where(t.ticketsOfUser(p, user), own)), t.TicketStatus)
}

// HandleHash returns the stored hash of a handle, the secret with which a holder proves that a lease or ticket is
// theirs. It returns nil if neither id exists. A node uses the hash on behalf of callers who may act without the
// handle.
func (t *Tables) HandleHash(leaseID, ticketID uint64) []byte {
	if l, ok := t.LeaseTable.Get(leaseID); ok {
		return l.HandleHash[:]
	}
	if ticket, ok := t.TicketTable.Get(ticketID); ok {
		return ticket.Ask.Holder
	}
	return nil
}
