package server

import "testing"

func TestHeapGrowth(t *testing.T) {
	for live, want := range map[uint64]int{
		0: quickGrowth, 10 << 20: quickGrowth, 32 << 20: 300, 40 << 20: 200, freeHeap / 2: usualGrowth, freeHeap: usualGrowth, bigHeap - 1: usualGrowth,
		bigHeap: slowGrowth, 1 << 40: slowGrowth,
	} {
		if got := heapGrowth(live, 1<<20); got != want {
			t.Errorf("with %d bytes that live the heap grows by %d %%, not by %d %%", live, got, want)
		}
	}
	// A rush gets more room, but no more than busyRoom.
	for live, want := range map[uint64]int{32 << 20: quickGrowth, 128 << 20: 200, 256 << 20: 100, 1 << 30: slowGrowth} {
		if got := heapGrowth(live, 1<<30); got != want {
			t.Errorf("with %d bytes that live the heap of a busy node grows by %d %%, not by %d %%", live, got, want)
		}
	}
}
