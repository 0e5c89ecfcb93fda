package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// operation performs one unit of measured work, and returns when its outcome is known. caller is the index of the
// goroutine, and n is unique within the load. Both count from 0.
type operation func(ctx context.Context, caller, n int) error

// load is a load generator: it says how many operations run, how fast and for how long.
type load struct {
	// Callers is the number of concurrent operations.
	Callers int
	// Rate is the number of operations to start per second. With 0, each caller starts the next when the last has ended
	// (a closed loop). At a fixed rate, latency counts from the planned start, so that a system that stalls can't hide
	// the delay of later operations (coordinated omission).
	Rate float64
	// No operation starts after Duration, or after MaxOperations unless that is 0.
	Duration      time.Duration
	MaxOperations int
}

// sample is the measurement of one load.
type sample struct {
	Done    int
	Elapsed time.Duration
	P50     time.Duration
	P99     time.Duration
	P999    time.Duration
	Longest time.Duration
	// Processor is the processor time of all nodes, and Written the bytes that they wrote to disk.
	Processor time.Duration
	Written   int64
	// Sent is the traffic between far sites, in bytes.
	Sent int64
	// Resident is the peak memory of the largest node. Heap is the growth of the leader's live heap, if measured.
	Resident, Heap int64
}

// rate is in operations a second.
func (s sample) rate() float64 { return float64(s.Done) / s.Elapsed.Seconds() }

// processorMillis is how many milliseconds of processor time the system took in a second.
func (s sample) processorMillis() float64 { return 1000 * s.Processor.Seconds() / s.Elapsed.Seconds() }

// withDeferredWork adds the work that the nodes postponed until after the load. The elapsed time grows as if all
// processors had done that work during the load.
func (s sample) withDeferredWork(deferred sample, processors int) sample {
	s.Elapsed += deferred.Processor / time.Duration(processors)
	s.Processor += deferred.Processor
	s.Written += deferred.Written
	return s
}

// run generates the load and measures it. It stops at the first operation that fails.
func (l load) run(ctx context.Context, do operation) (sample, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	latencies := make([][]time.Duration, l.Callers)
	start := time.Now()
	var callers sync.WaitGroup
	for c := range l.Callers {
		callers.Go(func() {
			for ctx.Err() == nil {
				n := int(next.Add(1) - 1)
				due, more := l.awaitStart(ctx, start, n)
				if !more {
					return
				}
				if err := do(ctx, c, n); err != nil {
					cancel(fmt.Errorf("operation %d: %w", n, err))
					return
				}
				latencies[c] = append(latencies[c], time.Since(due))
			}
		})
	}
	callers.Wait()
	elapsed := time.Since(start)
	return summarise(slices.Concat(latencies...), elapsed), context.Cause(ctx)
}

// awaitStart waits until operation n is due, and returns its planned start. It returns false if the load is over.
func (l load) awaitStart(ctx context.Context, start time.Time, n int) (time.Time, bool) {
	if l.MaxOperations > 0 && n >= l.MaxOperations {
		return time.Time{}, false
	}
	if l.Rate == 0 {
		now := time.Now()
		return now, now.Sub(start) < l.Duration
	}
	after := time.Duration(float64(n) / l.Rate * float64(time.Second))
	if after >= l.Duration {
		return time.Time{}, false
	}
	due := start.Add(after)
	if wait := time.Until(due); wait > 0 {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
			return time.Time{}, false
		}
	}
	return due, true
}

func summarise(latencies []time.Duration, elapsed time.Duration) sample {
	s := sample{Done: len(latencies), Elapsed: elapsed}
	if len(latencies) == 0 {
		return s
	}
	slices.Sort(latencies)
	s.P50 = latencies[len(latencies)/2]
	s.P99 = latencies[len(latencies)*99/100]
	s.P999 = latencies[len(latencies)*999/1000]
	s.Longest = latencies[len(latencies)-1]
	return s
}
