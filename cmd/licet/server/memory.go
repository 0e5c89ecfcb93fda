package server

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/hashicorp/go-hclog"
)

// A GC percent is what GOGC sets: how much the heap may grow between two collections, in percent of the live heap.
const (
	defaultGCPercent  = 100 // Go's own default
	bigHeapGCPercent  = 40
	hugeHeapGCPercent = 30
	// maxGCPercent limits the damage if the live heap jumps, because a setting stays in force for one more cycle.
	maxGCPercent = 400
	// gcPercentStep keeps changes rare, because each one briefly stops the process.
	gcPercentStep = 10
)

const (
	// From this size of the live heap, hugeHeapGCPercent applies.
	hugeHeapBytes = 2 << 30
	// heapTargetBytes is the size that a small heap may reach before it is collected.
	heapTargetBytes = 160 << 20
	// heapShare is the share of a container's memory for Go. The program's code and Raft's mapped file
	// need the rest.
	heapShare = 0.8
)

// limitMemory makes Go collect garbage before the process reaches the memory limit of its container or service. If the
// operator has set GOMEMLIMIT, that value stays.
func limitMemory(ctx context.Context, log hclog.Logger) {
	// askForHugePages briefly allocates a lot of memory, so it must run before the limit is set.
	askForHugePages()
	limit, err := memlimit.Set(memlimit.WithRatio(heapShare), memlimit.WithRefreshInterval(ctx, time.Minute))
	if err != nil {
		log.Debug("no memory limit was found", "reason", err)
	} else if limit != math.MaxInt64 {
		log.Info("memory is limited", "heap_mib", limit>>20)
	}
}

// tuneGarbageCollector adjusts the garbage collector to the size of the live heap, until ctx ends. It does nothing if
// the operator has set GOGC.
//
// A big heap is collected sooner than by default, or a node would use twice the memory that its leases need. A small
// heap is collected later, or a busy node would collect dozens of times a second.
func tuneGarbageCollector(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	percent := defaultGCPercent
	for awaitCollection(ctx) {
		metrics.Read(sample)
		if next := gcPercentFor(sample[0].Value.Uint64()); next != percent {
			percent = next
			debug.SetGCPercent(percent)
		}
	}
}

// awaitCollection waits for the next garbage collection, and reports false if ctx ends first.
func awaitCollection(ctx context.Context) bool {
	collected, announce := context.WithCancel(ctx)
	runtime.AddCleanup(new(*int), func(f context.CancelFunc) { f() }, announce)
	<-collected.Done()
	return ctx.Err() == nil
}

// gcPercentFor returns the GC percent for the bytes of a live heap.
func gcPercentFor(live uint64) int {
	if live >= hugeHeapBytes {
		return hugeHeapGCPercent
	}
	percent := 100 * (heapTargetBytes - min(live, heapTargetBytes)) / max(live, 1)
	percent -= percent % gcPercentStep
	return int(min(max(percent, bigHeapGCPercent), maxGCPercent))
}
