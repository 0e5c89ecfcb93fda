package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A recovery or a restore can lose leases. These are called forgotten, and Meta.LostLeases has the ranges of their ids.
// Nobody has ended them, so their holders are told to check out again (rule K14).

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
	ranges = ranges[max(len(ranges)-maxForgottenRanges, 0):]
	// Each standby lease may by now have a user whom the state doesn't know.
	var standby []*fsmpb.LeaseRange
	for _, l := range slices.Collect(s.standbyLeases()) {
		s.EndLease(l, CauseReturned, ByHolder)
		standby = append(standby, &fsmpb.LeaseRange{After: l.ID - 1, Last: l.ID})
	}
	if len(standby) > 0 {
		s.ServeQueues()
	}
	// They may exceed the limit, and go to the front, so that the next restore drops them first.
	ranges = append(standby, ranges...)
	m := store.Edit(s.Meta)
	m.LostLeases = &fsmpb.Forgotten{Leases: ranges, LastTicket: s.Counters.LastTicket, WallMs: nowMs}
	s.BaseState(s.Current).SetMeta(m)
}

// supersededLease returns a restored lease that must in fact have ended, or nil. It is for a request that replaces a
// forgotten lease on shared resources, such as test rigs.
//
// For example, the backup says that lease 5 has rig 1, but the requester had rig 1 under the forgotten lease 9. Lease 5
// then counts as ended, unless it is a borrow or its holder has renewed it since the restore.
func (c *Claim) supersededLease() *Lease {
	t := c.tables
	replaced := c.Ask.Replaces
	if !t.isForgotten(replaced.Lease) || c.Ask.BorrowDays > 0 {
		return nil
	}
	restoredAtMs := t.Meta.LostLeases.WallMs
	for _, number := range replaced.SeatNumbers {
		id, _ := t.holderOfResource(c.pool.ID, number)
		l, taken := t.LeaseTable.Get(id)
		if taken && id < replaced.Lease && !l.Borrow && t.lastHeardMs(l) < restoredAtMs {
			return l
		}
	}
	return nil
}

// hasLivePool reports whether a pool exists and has not ended.
func (t *Tables) hasLivePool(id uint64) bool {
	u, ok := t.PoolUses.Get(id)
	return ok && !t.PoolHasEnded(u.Pool)
}

// maxForgottenLeases limits the ranges once single leases are added to them.
const maxForgottenLeases = 1000

// setForgotten stores next, with the given leases added. Beyond the limit, it joins the oldest ranges, because a
// needless new checkout does less harm than stopping a program.
func (s *State) setForgotten(next *fsmpb.Forgotten, leases []uint64) {
	all := slices.Clone(next.Leases)
	for _, id := range leases {
		all = append(all, &fsmpb.LeaseRange{After: id - 1, Last: id})
	}
	slices.SortStableFunc(all, func(a, b *fsmpb.LeaseRange) int { return cmp.Compare(a.After, b.After) })
	var joined []*fsmpb.LeaseRange
	for _, x := range all {
		if n := len(joined); n > 0 && x.After <= joined[n-1].Last {
			joined[n-1].Last = max(joined[n-1].Last, x.Last)
		} else {
			joined = append(joined, store.Clone(x))
		}
	}
	if excess := len(joined) - maxForgottenLeases; excess > 0 {
		joined[excess].After = joined[0].After
		joined = joined[excess:]
	}
	m := store.Edit(s.Meta)
	m.LostLeases = &fsmpb.Forgotten{Leases: joined, LastTicket: next.LastTicket, WallMs: next.WallMs}
	s.BaseState(s.Current).SetMeta(m)
}

// ForgetLeasesOf follows NoteForgotten, and adds the leases of the state that another cluster's backup replaces.
func (s *State) ForgetLeasesOf(present *Tables) {
	var lost []uint64
	for id, l := range present.LeaseTable.Rows.Scan {
		if same, kept := s.LeaseTable.Get(id); !l.Withdrawn() && (!kept || same.HandleHash != l.HandleHash) {
			lost = append(lost, id)
		}
	}
	s.setForgotten(s.Meta.LostLeases, lost)
}

// ForgetExtendedLeases marks the leases that only their home nodes keep alive as forgotten, because they expire as
// soon as a recovery has removed those. It follows NoteForgotten.
func (s *State) ForgetExtendedLeases() {
	var lost []uint64
	for _, k := range s.leasesByHomeNode.Keys.Items() {
		if l, _ := s.LeaseTable.Get(k.id); k.running && l.EndsMs <= s.Now.LeaseMs() {
			lost = append(lost, k.id)
		}
	}
	if len(lost) > 0 {
		s.setForgotten(s.Meta.LostLeases, lost)
	}
}
