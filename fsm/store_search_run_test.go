package fsm

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// A search finds what a scan finds, however the leases fall into the runs of the index.
func TestLeasesWithCrossesRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, id := New(), uint64(0)
		user := rapid.Map(rapid.IntRange(0, 3), func(n int) string { return fmt.Sprint("user", n) })
		for range rapid.IntRange(0, 30).Draw(t, "leases") {
			id += pick[uint64](t, "step", 1, 1, termRun-2, termRun-1, termRun, 3*termRun)
			l := &Lease{ID: id, User: user.Draw(t, "user")}
			s.leases.rows.Set(id, l)
			s.indexLease(comes, l)
		}
		who, after := user.Draw(t, "who"), pick(t, "after", append(s.leases.rows.Keys(), 0, termRun-1, termRun)...)
		want := slices.DeleteFunc(s.leases.rows.Values(), func(l *Lease) bool { return l.User != who || l.ID <= after })
		if got := slices.Collect(s.leasesWith(who, after)); !slices.Equal(got, want) {
			t.Fatalf("it found %d leases instead of %d, or others", len(got), len(want))
		}
	})
}
