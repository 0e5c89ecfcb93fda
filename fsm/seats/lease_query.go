package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// This file looks up and lists leases. A withdrawn lease has been ended, but keeps its seats because its program may
// still be running. Leases run on the lease clock, which pauses while there is no leader.

// Lease looks up a lease by its id. It returns a refusal if the lease has ended or never existed.
func (t *Tables) Lease(id uint64) (*fsmpb.LeaseStatus, *fsmpb.Refusal) {
	l, refusal := t.FindLease(id)
	if refusal != nil {
		return nil, refusal
	}
	return t.StatusOfLease(l), nil
}

// LeaseLastsUntil reports whether a lease exists, and does not end before a time on the lease clock.
func (t *Tables) LeaseLastsUntil(id uint64, leaseClockMs int64) bool {
	l, ok := t.LeaseTable.Get(id)
	return ok && l.EndsMs >= leaseClockMs
}

// LeaseOrTicketOwner returns the pool and user of a lease or ticket. Pass 0 for the other id. It also finds
// one that has expired but has not been removed yet.
func (t *Tables) LeaseOrTicketOwner(leaseID, ticketID uint64) (pool, user string, ok bool) {
	if l, ok := t.LeaseTable.Get(leaseID); ok {
		return l.Pool, l.User, true
	}
	if ticket, ok := t.TicketTable.Get(ticketID); ok {
		return ticket.Ask.Pool, ticket.Ask.User, true
	}
	return "", "", false
}

// PoolLeases returns up to limit leases of a pool, the withdrawn ones last.
func (t *Tables) PoolLeases(p *Pool, limit int) []*Lease {
	return lists.UpTo(limit, rowsIn(t.LeaseTable, t.leasesByPool, PoolKey{Pool: p.ID}))
}

// leasesByUser returns all leases of a pool with those of each user together, and the withdrawn ones last.
func (t *Tables) leasesByUser(p *Pool) []*Lease {
	var keys []PoolKey
	for _, l := range t.PoolLeases(p, math.MaxInt) {
		k := l.poolKey()
		// k.group is the first sort criterion. poolKey gives withdrawn leases the highest values, so leave those alone.
		if !l.Withdrawn() {
			k.group = store.Hash64(l.User)
		}
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b PoolKey) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.ID, b.ID))
	})
	return lists.Map(keys, func(k PoolKey) *Lease {
		l, _ := t.LeaseTable.Get(k.ID)
		return l
	})
}

// LeasesByAge returns all leases of a pool, the oldest first.
func (t *Tables) LeasesByAge(p *Pool) []*Lease {
	return slices.SortedFunc(rowsIn(t.LeaseTable, t.leasesByPool, PoolKey{Pool: p.ID}), byAge)
}

func byAge(a, b *Lease) int { return cmp.Compare(a.ID, b.ID) }

func (t *Tables) hasLeases(p *Pool) bool { return len(t.PoolLeases(p, 1)) > 0 }

// needsDraining reports whether emptying (draining) a pool still has tickets or leases to end.
func (t *Tables) needsDraining(p *Pool) bool {
	// The leases that need no more work sort last, so it is enough to look at the first lease.
	first := t.PoolLeases(p, 1)
	hasLeasesToEnd := len(first) > 0 && !first[0].isDrained(p)
	return hasLeasesToEnd || t.HasTickets(p)
}
