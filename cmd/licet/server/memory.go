package server

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/internal/pace"
)

const (
	// usualGrowth is by how much the heap grows between two collections, in percent of what lives: Go's own default.
	usualGrowth = 100
	// bigHeap is the size of what lives, in bytes, from which on the heap grows by slowGrowth only.
	bigHeap    = 256 << 20
	slowGrowth = 50
	// freeHeap is up to where a heap grows before it is collected, in bytes, but by quickGrowth at most: if much more lives
	// suddenly, that holds until the next look.
	freeHeap    = 128 << 20
	quickGrowth = 400
	// A busy node's heap may grow by the garbage of busyLooks looks, but by busyRoom bytes at most.
	busyLooks, busyRoom = 4, 256 << 20
	// heapEvery is how often the heap is looked at.
	heapEvery = time.Second
	// heapShare is how much of a container's memory Go may take. The program's code and Raft's mapped file need the rest.
	heapShare = 0.8
)

// limitMemory has garbage collected before the limit of the container or service is reached. GOMEMLIMIT is the operator's own choice and stays.
func limitMemory(ctx context.Context, log hclog.Logger) {
	// This comes first, because its blocks would count against the limit.
	askForHugePages()
	if limit, err := memlimit.Set(memlimit.WithRatio(heapShare), memlimit.WithRefreshInterval(ctx, time.Minute)); err != nil {
		log.Debug("no memory limit was found", "reason", err)
	} else if limit != math.MaxInt64 {
		log.Info("memory is limited", "heap_mib", limit>>20)
	}
}

// boundMemory has garbage collected sooner while much lives, until ctx ends. With Go's default a node would take twice what
// its leases need. While little lives, it is collected later: a busy node makes
// garbage at the same rate whatever lives, and with Go's default it would collect dozens of times a second. GOGC in the environment is the operator's own choice and stays.
func boundMemory(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	var allocated uint64
	for growth := usualGrowth; pace.Beat(ctx, heapEvery); allocated = heap[1].Value.Uint64() {
		metrics.Read(heap)
		if next := heapGrowth(heap[0].Value.Uint64(), heap[1].Value.Uint64()-allocated); next != growth {
			growth = next
			debug.SetGCPercent(growth)
		}
	}
}

// heapGrowth is how much the heap may grow while so many bytes live, and so many were allocated since the last look.
func heapGrowth(live, allocated uint64) int {
	least := uint64(usualGrowth)
	if live >= bigHeap {
		least = slowGrowth
	}
	room := max(freeHeap-min(live, freeHeap), min(busyLooks*allocated, busyRoom))
	// In steps: each change stops the process for a moment.
	return int(min(max(100*room/max(live, 1)/50*50, least), quickGrowth))
}
