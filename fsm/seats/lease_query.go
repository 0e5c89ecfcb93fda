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

// Lease looks up a lease by its id. It returns a refusal if the lease has ended or never existed.
func (t *Tables) Lease(id uint64) (*fsmpb.LeaseStatus, *fsmpb.Refusal) {
	l, refusal := t.FindLease(id)
	if refusal != nil {
		return nil, refusal
	}
	return t.StatusOfLease(l), nil
}

// LeaseLastsUntil reports whether a lease exists, and does not end before a time on the lease clock.
func (t *Tables) LeaseLastsUntil(id uint64, leaseMs int64) bool {
	l, ok := t.LeaseTable.Get(id)
	return ok && l.EndsMs >= leaseMs
}

// LeaseOrTicketOwner returns the pool and user of a lease or ticket. Pass 0 for the other id. It also finds
// one that has expired but is still in the view.
func (t *Tables) LeaseOrTicketOwner(lease, ticket uint64) (pool, user string, ok bool) {
	if l, ok := t.LeaseTable.Get(lease); ok {
		return l.Pool, l.User, true
	}
	if ticket, ok := t.TicketTable.Get(ticket); ok {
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
	// These have the same lifetime, so allocate them together.
	var status struct {
		fsmpb.LeaseStatus
		lease fsmpb.LeaseRecord
	}
	status.Lease = l.Record(&status.lease)
	status.EndsMs = t.leaseEndsMs(p, l)
	status.Watched = p.Monitoring != nil
	if !l.Borrow {
		status.IdleAfter = t.idleAfter(p, l.Product)
	}
	if l.HomeNodes != nil {
		// The caller gets only a summary of the home nodes, and the facts about a withdrawal.
		status.Anchor = t.homeNodeStatus(p, l)
		status.lease.Anchorage = nil
		if l.Withdrawn() {
			a := l.HomeNodes
			status.lease.Anchorage = &fsmpb.Anchorage{Withdrawn: a.Withdrawn, AwaitsHolder: a.AwaitsHolder}
			status.EndsMs = cmp.Or(t.awaitedUntilMs(l), status.EndsMs)
		}
	}
	if len(p.Seats) > 0 {
		for _, n := range l.Numbers() {
			status.SeatNames = append(status.SeatNames, p.seatNumbered(n).GetName())
		}
	}
	// Only the state machine needs the handle's hash, the lines and the other logins.
	status.lease.Holder = nil
	status.lease.Lines = nil
	status.lease.OtherLogins = nil
	status.lease.Charge = t.chargeOf(p, l)
	return &status.LeaseStatus
}

// leaseEndsMs returns the wall time at which a lease ends unless it is renewed.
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
		// A withdrawn lease keeps its group, which sorts last.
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

// needsDraining reports whether a pool has tickets, or leases that were not withdrawn.
func (t *Tables) needsDraining(p *Pool) bool {
	// Drained leases sort last, so it is enough to look at the first lease.
	first := t.PoolLeases(p, 1)
	hasLeasesToEnd := len(first) > 0 && !first[0].isDrained(p)
	return hasLeasesToEnd || t.HasTickets(p)
}

// Leases can be searched by a term, which is a user or a project. One index, Tables.leaseTerms, has all terms. To add
// a way to search, add a term in indexLease.

// leaseTerm indexes a lease by the hash of its user or project. Hashes can collide, so a search
// must also compare the lease.
type leaseTerm struct{ hash, id uint64 }

// termOf hashes with FNV-1a, which is cheaper than store.Hash64. Making names collide gains an attacker nothing,
// because they could as well check out all their leases under the name itself.
func termOf(name string, id uint64) leaseTerm {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(name)) // it never fails
	return leaseTerm{hash.Sum64(), id}
}

// termRun is the length of a run, which is a block of consecutive lease ids. The index is sorted by run, then by hash,
// then by id. All new leases thus go into the last run, whose part of the index stays in the processor's cache. In
// return, a search needs one look-up for each run that still has a lease.
const termRun = 2048

func (a leaseTerm) less(b leaseTerm) bool {
	sameRun := a.id/termRun == b.id/termRun
	if sameRun && a.hash != b.hash {
		return a.hash < b.hash
	}
	return a.id < b.id
}

// leasesWith yields the leases whose user or project has the same hash as term, in id order and
// starting after the given id.
func (t *Tables) leasesWith(term string, after uint64) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		want := termOf(term, after+1)
		for {
			k, found := t.leaseTerms.From(want) // the first key at or after want
			switch runStart := k.id - k.id%termRun; {
			case !found:
				return
			case k.hash == want.hash:
				if l, _ := t.LeaseTable.Get(k.id); !yield(l) {
					return
				}
				want.id = k.id + 1
			case k.hash < want.hash:
				// A lower hash can only follow want in a later run. Look for the term in that run.
				want.id = runStart
			default:
				// This run has no further match.
				want.id = runStart + termRun
			}
		}
	}
}
