package server

import "testing"

func TestHeapGrowth(t *testing.T) {
	for live, want := range map[uint64]int{
		0: 400, 24 << 20: 400, 25 << 20: 380, 40 << 20: 200, 60 << 20: 100, 75 << 20: 60, 76 << 20: 50,
		256 << 20: 50, 2<<30 - 1: 50, 2 << 30: 30, 1 << 40: 30,
	} {
		if got := gcPercentFor(live); got != want {
			t.Errorf("with %d bytes that live the heap grows by %d %%, not by %d %%", live, got, want)
		}
	}
}
