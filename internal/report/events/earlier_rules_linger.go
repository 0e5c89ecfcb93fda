package events

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// A lease lingers if its seats stay reserved for its user for a while after the check-in. Audit entries from early
// revisions of the state machine's rules don't say when a lease starts to linger, or when its user takes the seats
// back. This file infers both.

// inferCheckIn ends a lease, or lets it linger if its user checked it in and the pool has a linger time.
func (l *Ledger) inferCheckIn(id uint64, checkedIn bool) {
	lease := l.Leases[id]
	if lease != nil && checkedIn && lease.Project == "" && l.findOrAddPool(lease.Pool).Pool.Linger > 0 {
		l.startLinger(lease, l.lingersUntil(lease))
	} else {
		l.endLease(id)
	}
}

// takeOverLingeringLease ends the oldest lease that lingers for the user of a new lease, which gets its seats.
func (l *Ledger) takeOverLingeringLease(record *fsmpb.LeaseRecord) {
	list := l.lingeringByUser[UserKey{record.Pool, record.Product, record.User}]
	if i := slices.IndexFunc(list, func(lease *Lease) bool { return !l.hasJustExpired(lease.ExpiresAt) }); i >= 0 {
		l.endLease(list[i].ID)
	}
}

// noteLingering adds a lease to its user's lingering leases, which are sorted by id.
func (s *inferenceState) noteLingering(lease *Lease) {
	key := lease.UserKey()
	i, _ := slices.BinarySearchFunc(s.lingeringByUser[key], lease.ID, func(l *Lease, id uint64) int {
		return cmp.Compare(l.ID, id)
	})
	s.lingeringByUser[key] = slices.Insert(s.lingeringByUser[key], i, lease)
}

func (s *inferenceState) forgetLingering(lease *Lease) {
	key := lease.UserKey()
	s.lingeringByUser[key] = slices.DeleteFunc(s.lingeringByUser[key], func(l *Lease) bool { return lease == l })
	if len(s.lingeringByUser[key]) == 0 {
		delete(s.lingeringByUser, key)
	}
}
