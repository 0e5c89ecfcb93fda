package leases

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/store"
)

// A search finds what a scan finds, however the leases fall into the runs of the index.
func TestLeasesWithCrossesRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := NewState(new(Tables), &base.Current{Writer: store.NewWriter(new(store.Lanes))})
		s.pools().Declare(store.Named.Clear, nil)
		s.Declare(store.Named.Clear, nil, nil)
		step := rapid.SampledFrom([]uint64{1, 1, idsPerRun - 2, idsPerRun - 1, idsPerRun, 3 * idsPerRun})
		user := rapid.SampledFrom([]string{"ann", "ann@a.example", "ann@b.example", "anne", "bob", "eve@a.example"})
		var id uint64
		for range rapid.IntRange(0, 30).Draw(t, "leases") {
			id += step.Draw(t, "step")
			l := &Lease{ID: id, User: user.Draw(t, "user")}
			s.StoreLease(nil, l)
		}
		who := user.Draw(t, "who")
		after := rapid.SampledFrom(append(s.leaseTable.Rows.Keys(), 0, idsPerRun-1, idsPerRun)).Draw(t, "after")
		unwanted := func(l *Lease) bool { return person.Login(l.User) != person.Login(who) || l.ID <= after }
		want := slices.DeleteFunc(s.leaseTable.Values(), unwanted)
		if got := slices.Collect(s.LeasesByLogin(who, after)); !slices.Equal(got, want) {
			t.Fatalf("it found %d leases of the login instead of %d, or others", len(got), len(want))
		}

		want = slices.DeleteFunc(want, func(l *Lease) bool { return l.User != who })
		if got := slices.Collect(s.LeasesByName(who, after)); !slices.Equal(got, want) {
			t.Fatalf("it found %d leases instead of %d, or others", len(got), len(want))
		}
	})
}
