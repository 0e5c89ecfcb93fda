package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// LeaseFilter chooses leases; what is empty chooses all.
type LeaseFilter struct {
	// Named must hold for the user or the client.
	Named func(string) bool
	// InPool must hold for the pool. It is asked about every lease that is read.
	InPool        func(string) bool
	Pool, Project string
	// Users are the spellings of one user's name.
	Users []string
	// After is the id after which the list begins, Limit its length.
	After uint64
	Limit int
}

func (f *LeaseFilter) takes(l *Lease) bool {
	return (f.InPool == nil || f.InPool(l.Pool)) && l.ID > f.After && (f.Pool == "" || l.Pool == f.Pool) && (len(f.Users) == 0 || slices.Contains(f.Users, l.User)) && (f.Project == "" || l.Project == f.Project) &&
		(f.Named == nil || f.Named(l.User) || f.Named(l.Client))
}

// fewLeases is up to how many leases of a pool are sorted. A pool with more fills a page soon from the list of all leases.
const fewLeases = 10_000

// ascendLeases visits, in their order, at least the leases that a filter takes.
func (v *View) ascendLeases(f *LeaseFilter, visit func(id uint64) bool) {
	var ids []uint64
	if p, ok := v.pools.get(f.Pool); ok {
		v.byUser.keys.Ascend(userKey{pool: p.ID}, func(k userKey) bool {
			if k.pool == p.ID {
				ids = append(ids, k.id)
			}
			return k.pool == p.ID && len(ids) <= fewLeases
		})
	}
	if f.Pool == "" || len(ids) > fewLeases {
		v.leases.rows.Ascend(f.After+1, func(id uint64, l *Lease) bool { return !f.takes(l) || visit(id) })
		return
	}
	slices.Sort(ids)
	for _, id := range ids {
		if !visit(id) {
			return
		}
	}
}

// Leases returns leases, lingering ones included: in the order of their ids.
func (v *View) Leases(f LeaseFilter) (list []*fsmpb.LeaseStatus) {
	if f.Limit <= 0 {
		return nil
	}
	f.Users = normalList(f.Users)
	full := f.Limit
	take := func(id uint64) bool {
		if l, ok := v.leases.get(id); ok && f.takes(l) {
			list = append(list, v.statusOf(l))
		}
		return len(list) < full
	}
	switch {
	case len(f.Users) > 0:
		for _, user := range f.Users {
			f.Users, full = []string{user}, len(list)+f.Limit
			v.leasesWith(user, f.After, take)
		}
		slices.SortFunc(list, func(a, b *fsmpb.LeaseStatus) int { return cmp.Compare(a.Lease.Id, b.Lease.Id) })
	case f.Project != "":
		v.leasesWith(f.Project, f.After, take)
	default:
		v.ascendLeases(&f, take)
	}
	return list[:min(len(list), f.Limit)]
}

// Seats yields all pools, then all leases, then all tickets, as the outcomes that tell of them. A report that begins
// with them needs no earlier row of the audit trail.
func (v *View) Seats(yield func(*fsmpb.Outcome) bool) {
	more := true
	v.pools.rows.Scan(func(_ string, p *Pool) bool {
		more = yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Pool{Pool: &fsmpb.PoolChanged{Pool: p.proto()}}})
		return more
	})
	v.leases.rows.Scan(func(_ uint64, l *Lease) bool {
		more = more && yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: v.statusOf(l)}})
		return more
	})
	v.tickets.rows.Scan(func(_ uint64, t *Ticket) bool {
		more = more && yield(&fsmpb.Outcome{Result: &fsmpb.Outcome_Ticket{Ticket: v.ticketStatus(t)}})
		return more
	})
}
