package server

import "testing"

func TestHeapGrowth(t *testing.T) {
	for live, want := range map[uint64]int{
		0: quickGrowth, 10 << 20: quickGrowth, 32 << 20: 300, 40 << 20: 200, freeHeap / 2: usualGrowth, freeHeap: usualGrowth, bigHeap - 1: usualGrowth,
		bigHeap: slowGrowth, 1 << 40: slowGrowth,
	} {
		if got := heapGrowth(live); got != want {
			t.Errorf("with %d bytes that live the heap grows by %d %%, not by %d %%", live, got, want)
		}
	}
}
