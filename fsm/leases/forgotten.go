package leases

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A recovery or a restore can lose leases. These are called forgotten, and Meta.LostLeases has the ranges of their ids.
// Nobody has ended them, so their holders are told to check out again (rule K14).

// IsForgotten reports whether a restore or a recovery has lost a lease, and the state knows of no end to it.
func (t *Tables) IsForgotten(lease uint64) bool {
	if _, ended := t.EndingTable.Get(lease); ended {
		return false
	}
	covers := func(r *fsmpb.LeaseRange) bool { return r.After < lease && lease <= r.Last }
	return slices.ContainsFunc(t.Meta.LostLeases.GetLeases(), covers)
}

// maxForgottenLeases limits the ranges once single leases are added to them.
const maxForgottenLeases = 1000

// SetForgotten stores next, with the given leases added. Beyond the limit, it joins the oldest ranges, because a
// needless new checkout does less harm than stopping a program.
func (s *State) SetForgotten(next *fsmpb.Forgotten, leases []uint64) {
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
	base.NewState(s.BaseTables(), s.Current).SetMeta(m)
}

// ForgetLeasesOf follows NoteForgotten, and adds the leases of the state that another cluster's backup replaces.
func (s *State) ForgetLeasesOf(present *Tables) {
	var lost []uint64
	for id, l := range present.leaseTable.Scan {
		if same, kept := s.leaseTable.Get(id); !l.Withdrawn() && (!kept || same.HandleHash != l.HandleHash) {
			lost = append(lost, id)
		}
	}
	s.SetForgotten(s.Meta.LostLeases, lost)
}

// ForgetExtendedLeases marks the leases that only their home nodes keep alive as forgotten, because they expire as
// soon as a recovery has removed those. It follows NoteForgotten.
func (s *State) ForgetExtendedLeases() {
	var lost []uint64
	for _, k := range s.leasesByHomeNode.Keys.Items() {
		if l := s.leaseTable.Row(k.id); k.running && l.EndsMs <= s.Now.LeaseMs() {
			lost = append(lost, k.id)
		}
	}
	if len(lost) > 0 {
		s.SetForgotten(s.Meta.LostLeases, lost)
	}
}
