package server

import (
	"context"
	"runtime"
	"testing"
)

func TestHeapGrowth(t *testing.T) {
	for live, want := range map[uint64]int{
		0: 400, 32 << 20: 400, 33 << 20: 380, 40 << 20: 300, 80 << 20: 100, 106 << 20: 50, 107 << 20: 40,
		256 << 20: 40, 2<<30 - 1: 40, 2 << 30: 30, 1 << 40: 30,
	} {
		if got := gcPercentFor(live); got != want {
			t.Errorf("with %d bytes that live the heap grows by %d %%, not by %d %%", live, got, want)
		}
	}
}

func TestAwaitingACollection(t *testing.T) {
	ended, end := context.WithCancel(t.Context())
	end()
	if awaitCollection(ended) {
		t.Error("a collection is reported after the end")
	}

	collected := make(chan bool, 1)
	go func() { collected <- awaitCollection(t.Context()) }()
	for len(collected) == 0 {
		runtime.GC()
	}
	if !<-collected {
		t.Error("the collection is not reported")
	}
}
