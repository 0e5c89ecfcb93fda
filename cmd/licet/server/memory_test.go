package server

import "testing"

func TestHeapGrowth(t *testing.T) {
	for live, want := range map[uint64]int{
		0: maxGCPercent, 10 << 20: maxGCPercent, 32 << 20: 300, 40 << 20: 220,
		smallHeapTargetBytes / 2: defaultGCPercent,
		heapTargetBytes / 2:      defaultGCPercent, 140 << 20: 70,
		heapTargetBytes: bigHeapGCPercent, hugeHeapBytes - 1: bigHeapGCPercent,
		hugeHeapBytes: hugeHeapGCPercent, 1 << 40: hugeHeapGCPercent,
	} {
		if got := gcPercentFor(live, 1<<20); got != want {
			t.Errorf("with %d bytes that live the heap grows by %d %%, not by %d %%", live, got, want)
		}
	}
	// A rush gets more room, but only up to heapTargetBytes.
	cases := map[uint64]int{32 << 20: maxGCPercent, 80 << 20: 200, 120 << 20: 100, 256 << 20: bigHeapGCPercent}
	for live, want := range cases {
		if got := gcPercentFor(live, 1<<30); got != want {
			t.Errorf("with %d bytes that live the heap of a busy node grows by %d %%, not by %d %%", live, got, want)
		}
	}
}
