package seats

import (
	"cmp"
	"hash/fnv"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// This file looks up, describes, lists and searches leases. A withdrawn lease has been ended, but keeps its seats
// because its program may still be running. Leases run on the lease clock, which pauses while there is no leader.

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

// StatusOfLease describes a stored lease, even if it has ended.
func (t *Tables) StatusOfLease(l *Lease) *fsmpb.LeaseStatus {
	return t.leaseStatus(t.PoolByID(l.PoolID), l)
}

// leaseStatus describes a lease of pool p to a caller, without the fields that only the state machine needs.
func (t *Tables) leaseStatus(p *Pool, l *Lease) *fsmpb.LeaseStatus {
	// The status and its record have the same lifetime, so allocate them together.
	var both struct {
		status fsmpb.LeaseStatus
		record fsmpb.LeaseRecord
	}
	status := &both.status
	status.Lease = l.Record(&both.record)
	status.EndsMs = t.leaseEndsMs(p, l)
	status.Watched = p.Monitoring != nil
	if !l.Borrow {
		status.IdleAfter = t.idleAfter(p, l.Product)
	}
	if l.HomeNodes != nil {
		t.summariseHomeNodes(status, p, l)
	}
	if hasNamedSeats := len(p.Seats) > 0; hasNamedSeats {
		for _, n := range l.ResourceNumbers() {
			status.SeatNames = append(status.SeatNames, p.resourceNumbered(n).GetName())
		}
	}
	status.Lease.Charge = t.chargeOf(p, l)
	// Only the state machine needs these fields.
	status.Lease.Holder = nil
	status.Lease.Lines = nil
	status.Lease.OtherLogins = nil
	return status
}

// summariseHomeNodes replaces the details of a lease's home nodes (Anchorage) with a summary (Anchor). A home node can
// extend the lease during a network partition. Only the details about a withdrawal stay in the status.
func (t *Tables) summariseHomeNodes(status *fsmpb.LeaseStatus, p *Pool, l *Lease) {
	status.Anchor = t.homeNodeStatus(p, l)
	if !l.Withdrawn() {
		status.Lease.Anchorage = nil
		return
	}
	status.Lease.Anchorage = &fsmpb.Anchorage{Withdrawn: l.HomeNodes.Withdrawn, AwaitsHolder: l.HomeNodes.AwaitsHolder}
	// If the withdrawn lease waits for its program, show when that wait ends.
	if untilMs := t.awaitedUntilMs(l); untilMs != 0 {
		status.EndsMs = untilMs
	}
}

// leaseEndsMs returns the wall time at which a lease ends unless it is renewed. The end of its pool or contracts can
// cut it short.
func (t *Tables) leaseEndsMs(p *Pool, l *Lease) int64 {
	return min(t.wallEndMs(l), t.heldUntilMs(p, t.chargeOf(p, l)))
}

// wallEndMs returns a lease's own end on the wall clock.
func (t *Tables) wallEndMs(l *Lease) int64 {
	if l.Borrow {
		return l.EndsMs
	}
	// Except for a borrow, EndsMs is on the lease clock, which is PauseMs behind the wall clock.
	return l.EndsMs + t.Now.PauseMs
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

// leaseNameKey is the key of Tables.leaseTerms, which finds a lease by the name of its user or project. Hashes can
// collide, so a search must also compare the lease.
type leaseNameKey struct{ hash, id uint64 }

// newLeaseNameKey returns the index key of a lease for a user's or project's name. It uses FNV-1a, which is cheaper
// than store.Hash64. An attacker could slow a search down with colliding names, but could do the same by checking out
// many leases under the name itself.
func newLeaseNameKey(name string, id uint64) leaseNameKey {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(name)) // it never fails
	return leaseNameKey{hash.Sum64(), id}
}

// idsPerRun is the length of a run, which is a block of consecutive lease ids. The index is sorted by run, then by
// hash, then by id. All new leases thus go into the last run, whose part of the index stays in the processor's cache.
// In return, a search needs one look-up for each run that still has a lease.
const idsPerRun = 2048

func (a leaseNameKey) less(b leaseNameKey) bool {
	sameRun := a.id/idsPerRun == b.id/idsPerRun
	if sameRun && a.hash != b.hash {
		return a.hash < b.hash
	}
	return a.id < b.id
}

// leasesByName yields the leases whose user or project has the same hash as name, in id order and starting after the
// given id.
func (t *Tables) leasesByName(name string, after uint64) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		want := newLeaseNameKey(name, after+1)
		for {
			k, found := t.leaseTerms.FirstFrom(want) // the first key at or after want
			if !found {
				return
			}
			runStart := k.id - k.id%idsPerRun
			switch {
			case k.hash == want.hash:
				if l, _ := t.LeaseTable.Get(k.id); !yield(l) {
					return
				}
				want.id = k.id + 1
			case k.hash < want.hash:
				// The look-up has landed in a later run, before the name's place. Look for the name in that run.
				want.id = runStart
			default:
				// The look-up has passed the name's place in k's run. Continue with the next run.
				want.id = runStart + idsPerRun
			}
		}
	}
}
