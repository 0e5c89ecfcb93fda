package store

import (
	"maps"
	"testing"
)

// A follower finds every change, in small and large maps, and however many changes lie between two views.
func TestFollower(t *testing.T) {
	var w Writer
	var rows Ordered[int, int] = NewMap[int, int]()
	var follower Follower[int, int]
	mirror := map[int]int{}
	follow := func(view Ordered[int, int]) {
		t.Helper()
		for k, v := range follower.Changes(view) {
			if mirror[k] == v {
				delete(mirror, k) // the old value
			} else {
				mirror[k] = v
			}
		}
		if want := maps.Collect(view.Scan); !maps.Equal(mirror, want) {
			t.Fatalf("the changes add up to %v, want %v", mirror, want)
		}
	}

	n := 0
	for changes := range 90 {
		Track(&rows)
		earlier := CopyOf(rows)
		for range changes {
			n++
			w.SetOrDelete(n%5 != 0, &rows, n*7%151, n)
		}
		follow(CopyOf(rows))
		if changes%10 == 0 {
			follow(earlier)
		}
	}
}

func TestFollowerComparesFewEntries(t *testing.T) {
	const size = 1000
	var w Writer
	var rows Ordered[int, int] = NewMap[int, int]()
	for k := range size {
		w.SetEntry(&rows, k, 0)
	}
	Track(&rows)

	compared := 0
	follower := Follower[int, int]{seen: CopyOf(rows), Same: func(a, b int) bool {
		compared++
		return a == b
	}}
	for k := range size {
		w.SetEntry(&rows, k, 1)
		if got := maps.Collect(follower.Changes(CopyOf(rows))); len(got) != 1 || got[k] != 1 {
			t.Fatalf("the changes are %v, want only key %d", got, k)
		}
	}
	if compared > 4*size {
		t.Errorf("%d changes took %d comparisons", size, compared)
	}
}
