package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A restore or a recovery takes the cluster back to an earlier state, which lacks the leases that were granted later.
// These leases are called forgotten, and Meta.LostLeases has the ranges of their ids. Nobody has ended them, so their
// holders are told to check out again (rule K14).

// maxForgottenRanges limits the ranges of forgotten lease ids that the state keeps. Each restore or recovery adds one.
const maxForgottenRanges = 64

// isForgotten reports whether a restore or a recovery has lost a lease, and the state knows of no end to it.
func (t *Tables) isForgotten(lease uint64) bool {
	if _, ended := t.EndingTable.Get(lease); ended {
		return false
	}
	covers := func(r *fsmpb.LeaseRange) bool { return r.After < lease && lease <= r.Last }
	return slices.ContainsFunc(t.Meta.LostLeases.GetLeases(), covers)
}

// NoteForgotten marks the leases with ids above lastKnown as forgotten, and the standby leases too. The caller has
// already advanced Counters.LastLease past all ids that may have been issued. nowMs is the time of the restore.
func (s *State) NoteForgotten(lastKnown uint64, nowMs int64) {
	if !s.HasRule(rules.HoldersLearnOfRestores) {
		return
	}
	ranges := slices.Clone(s.Meta.LostLeases.GetLeases())
	if lastKnown < s.Counters.LastLease {
		ranges = append(ranges, &fsmpb.LeaseRange{After: lastKnown, Last: s.Counters.LastLease})
	}
	if excess := len(ranges) - maxForgottenRanges; excess > 0 {
		ranges = ranges[excess:]
	}
	// The standby leases may exceed the limit. They go to the front, so that the next restore drops them first.
	standbyRanges := s.forgetStandby()
	ranges = append(standbyRanges, ranges...)
	m := store.Edit(s.Meta)
	m.LostLeases = &fsmpb.Forgotten{Leases: ranges, LastTicket: s.Counters.LastTicket, WallMs: nowMs}
	s.BaseState(s.Current).SetMeta(m)
}

// forgetStandby ends all standby leases, and returns a range of one id for each. A node holds such leases to grant them
// during a network partition, so each may by now have a user whom the state doesn't know.
func (s *State) forgetStandby() (ranges []*fsmpb.LeaseRange) {
	for _, l := range slices.Collect(s.standbyLeases()) {
		s.EndLease(l, CauseReturned)
		ranges = append(ranges, &fsmpb.LeaseRange{After: l.ID - 1, Last: l.ID})
	}
	if len(ranges) > 0 {
		s.ServeQueues()
	}
	return ranges
}

// supersededLease returns a restored lease that must in fact have ended, or nil. It is for a request that replaces a
// forgotten lease on shared resources, such as test rigs.
//
// For example, the backup says that lease 5 has rig 1, but the requester had rig 1 under the forgotten lease 9. Lease 5
// then counts as ended, unless it is a borrow or its holder has renewed it since the restore.
func (r *Request) supersededLease() *Lease {
	t := r.Tables
	replaced := r.Ask.Replaces
	if !t.isForgotten(replaced.Lease) || r.Ask.BorrowDays > 0 {
		return nil
	}
	restoredAtMs := t.Meta.LostLeases.WallMs
	for _, number := range replaced.SeatNumbers {
		id, _ := t.holderOfResource(r.pool.ID, number)
		l, taken := t.LeaseTable.Get(id)
		if taken && id < replaced.Lease && !l.Borrow && t.lastHeardMs(l) < restoredAtMs {
			return l
		}
	}
	return nil
}
