package leases

import (
	"iter"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// StoreLease is this package's part of seats.State.PutLease.
func (s *State) StoreLease(old, next *Lease) {
	onlyRenewed := old != nil && next != nil && old.DiffersOnlyInTime(next)
	switch {
	case onlyRenewed:
		s.indexLeaseEnd(store.Remove, old)
	case old != nil:
		s.indexLease(store.Remove, old)
	}

	switch {
	case next == nil:
		s.DeleteRow(&s.leaseTable, old.ID)
	case onlyRenewed:
		s.SetRow(&s.leaseTable, next.ID, next)
		s.indexLeaseEnd(store.Add, next)
	default:
		s.SetRow(&s.leaseTable, next.ID, next)
		s.indexLease(store.Add, next)
	}

	if old == nil && next.ID%store.LeafKeys == 0 {
		const earlier = 100 * store.LeafKeys // more than a log entry usually adds
		s.shrinkLeaves(s.leaseTable.Row(next.ID - earlier))
	}
}

// shrinkLeaves only saves memory, in the trees to which leases are added in order; see store.LeafKeys. l may be nil.
func (s *State) shrinkLeaves(l *Lease) {
	if l != nil && !l.Borrow {
		s.SetEntry(&s.leaseTable.Rows, l.ID, l)
		s.AddKey(&s.leasesByPool, l.poolKey())
		s.AddKey(&s.leaseDue, l.Deadline())
	}
}

// DiffersOnlyInTime reports whether next differs from l only as a renewal would, which few indexes notice.
func (l *Lease) DiffersOnlyInTime(next *Lease) bool {
	x := *l
	x.EndsMs, x.TTL, x.Renewals, x.HeardMs = next.EndsMs, next.TTL, next.Renewals, next.HeardMs
	x.HomeNodes, x.Hashed = next.HomeNodes, next.Hashed
	if l.Session != nil && next.Session != nil {
		session := *l.Session
		session.Seconds = next.Session.Seconds
		if session == *next.Session {
			x.Session = next.Session
		}
	}
	return x == *next && l.Withdrawn() == next.Withdrawn()
}

// indexLease adds a lease to all indexes of this package, or removes it.
func (s *State) indexLease(d store.Direction, l *Lease) {
	s.UpdateIndex(&s.leasesByPool, d, l.poolKey())
	s.UpdateIndex(&s.leaseNames, d, newLeaseNameKey(l.User, l.ID))
	if l.Project() != "" {
		s.UpdateIndex(&s.leaseNames, d, newLeaseNameKey(l.Project(), l.ID))
	}
	if l.Project() != "" || l.Session != nil {
		s.indexSession(d, l)
	}
	s.indexClass(d, l)
	s.indexReserver(d, l.Held, l.ReserverKey)
	if l.APIToken != 0 {
		s.UpdateCount(&s.tokenLeases, d, l.APIToken, 1)
	}
	if numbers := l.ResourceNumbers(); len(numbers) > 0 {
		s.indexResources(d, resourceKey{pool: l.PoolID, leaseID: l.ID}, pools.SetOf(numbers...))
	}
	s.indexLeaseEnd(d, l)
}

// indexLeaseEnd is the part of indexLease for the fields that a renewal changes.
func (s *State) indexLeaseEnd(d store.Direction, l *Lease) {
	// The wall clock and the lease clock can't be compared, so each has its own index.
	if l.Borrow {
		s.UpdateIndex(&s.Deadlines, d, base.Deadline{Ms: l.EndsMs, Kind: base.BorrowEnds, ID: l.ID})
		s.indexBorrow(d, l)
	} else {
		s.UpdateIndex(&s.leaseDue, d, l.Deadline())
	}
	if l.Lingering {
		s.UpdateIndex(&s.lingeringLeases, d, lingerKey{l.PoolID, pools.LoginHash(l.User), l.Product, l.ID})
		s.UpdateCount(&s.lingeringSeats, d, store.NameKey(l.Pool, l.Product), l.Count())
		s.UpdateCount(&s.lingeringSeats, d, store.NameKey(l.Pool, ""), l.Count())
	}
	for _, anchor := range l.HomeNodes.GetAnchors() {
		k := runningHomeNodeKey(anchor.Node, anchor.EndsMs)
		if l.Withdrawn() {
			k = withdrawnHomeNodeKey(anchor.Node, l.HomeNodes.Withdrawn)
		}
		k.id = l.ID
		s.UpdateIndex(&s.leasesByHomeNode, d, k)
	}
	if standby := l.Standby(); standby != nil {
		s.UpdateIndex(&s.standby, d, PoolKey{Pool: l.PoolID, ID: l.ID})
		if !standby.Abandoned {
			s.UpdateCount(&s.standbyCounts, d, standbyKey(l.Pool, l.Product, l.Client), 1) // Client is its site
		}
	}
}

// PoolKey orders a pool's leases or tickets by id. Those with the same group, such as a user's hash, stay together.
type PoolKey struct{ Pool, Group, ID uint64 }

// Less orders keys by pool, group and id.
func (a PoolKey) Less(b PoolKey) bool {
	switch {
	case a.Pool != b.Pool:
		return a.Pool < b.Pool
	case a.Group != b.Group:
		return a.Group < b.Group
	}
	return a.ID < b.ID
}

// RowsIn yields the rows that an index lists under one pool, beginning at a key.
func RowsIn[R store.Row](table store.Table[uint64, R], index store.Index[PoolKey], from PoolKey) iter.Seq[R] {
	return store.RowsBy(table, index, from, func(k PoolKey) (uint64, bool) { return k.ID, k.Pool == from.Pool })
}

func (t *Tables) leasesInGroup(index store.Index[PoolKey], from PoolKey) iter.Seq[*Lease] {
	return store.RowsBy(t.leaseTable, index, from, func(k PoolKey) (uint64, bool) {
		return k.ID, k.Pool == from.Pool && k.Group == from.Group
	})
}

// FirstOfEachGroup yields the first key of each group of a pool.
func FirstOfEachGroup(index store.Index[PoolKey], pool uint64) iter.Seq[PoolKey] {
	return func(yield func(PoolKey) bool) {
		key, ok := store.FirstFrom(index, PoolKey{Pool: pool})
		for ok && key.Pool == pool && yield(key) {
			key, ok = store.FirstFrom(index, PoolKey{pool, key.Group, math.MaxUint64})
		}
	}
}
