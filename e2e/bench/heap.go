package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
)

// withHeapGrowth takes a sample, and records how much the leader's live heap grew meanwhile.
func (l *licet) withHeapGrowth(ctx context.Context, takeSample func() (sample, error)) (sample, error) {
	before, err := l.liveHeap(ctx)
	if err != nil {
		return sample{}, err
	}
	got, err := takeSample()
	if err != nil {
		return sample{}, err
	}
	after, err := l.liveHeap(ctx)
	got.Heap = after - before
	return got, err
}

// liveHeap returns the size of the leader's live heap. licet can't be told to collect garbage, so liveHeap requests
// metrics until that has caused two collections. The second one empties the buffer pools.
func (l *licet) liveHeap(ctx context.Context) (int64, error) {
	node, err := l.client.At(l.leader)
	if err != nil {
		return 0, err
	}
	initialCollections := 0.0
	for {
		response, err := node.Metrics(ctx)
		if err != nil {
			return 0, err
		}
		var collections, goal, gogcPercent float64
		metrics := map[string]*float64{
			"go_gc_duration_seconds_count": &collections,
			"go_memstats_next_gc_bytes":    &goal,
			"go_gc_gogc_percent":           &gogcPercent,
		}
		for name, into := range metrics {
			_, text, _ := strings.Cut(string(response.Value), "\n"+name+" ")
			text, _, _ = strings.Cut(text, "\n")
			if *into, err = strconv.ParseFloat(text, 64); err != nil {
				return 0, fmt.Errorf("metric %s: %w", name, err)
			}
		}
		if initialCollections == 0 {
			initialCollections = collections
		}
		if collections >= initialCollections+2 {
			// The next collection's goal is the live heap plus GOGC percent.
			return int64(goal * 100 / (100 + gogcPercent)), nil
		}
	}
}
