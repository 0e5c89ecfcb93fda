package stats

import (
	"slices"
	"testing"
	"time"
)

// Merging must hide no peak, and change no copy.
func TestSimultaneousCheckoutsAreMerged(t *testing.T) {
	r := NewRecentChanges(time.Time{}, true)
	add := func(pool string, ms int64, deltas ...int64) {
		for _, seats := range deltas {
			r.Add(&Change{pool: pool, product: "cad", atMs: ms, seatDelta: seats})
		}
	}
	check := func(of *RecentChanges, want ...int64) {
		t.Helper()
		var got []int64
		for _, c := range of.changesByPool["a"] {
			got = append(got, c.seatDelta)
		}
		if !slices.Equal(got, want) {
			t.Errorf("the changes are %v, want %v", got, want)
		}
	}

	add("a", 1, 1, 2, -1, -1, 1)
	add("a", 2, 4)
	add("b", 2, -1)
	add("a", 2, 5)
	earlier := r.CopyFor("a", nil)
	add("a", 2, 6, 1)
	check(earlier, 3, -1, -1, 1, 4, 5)
	check(r, 3, -1, -1, 1, 4, 5, 7)
}
