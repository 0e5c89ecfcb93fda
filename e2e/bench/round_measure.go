package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"
)

// This file measures one load on a running system (licet or etcd). It warms the nodes up, runs the load, waits for the
// work that the nodes have postponed, and checks what they have stored.

// measure takes one sample, and checks that all acknowledged operations were stored.
func measure(ctx context.Context, sys system, spec loadSpec, l load) (sample, error) {
	do, err := sys.operation(spec)
	if err != nil {
		return sample{}, err
	}
	if isSteady(spec) {
		if do, err = warmUp(ctx, sys, l, do); err != nil {
			return sample{}, err
		}
	}
	takeSample := func() (sample, error) { return sampleWithDeferredWork(ctx, sys, spec, l, do) }
	var got sample
	if spec == heapLoad {
		got, err = sys.(*licet).withHeapGrowth(ctx, takeSample)
	} else {
		got, err = takeSample()
	}
	if err != nil {
		return sample{}, err
	}
	return got, verifyCount(ctx, sys, spec, got.Done)
}

// sampleWithDeferredWork runs a load once. Nodes postpone some of the work for writes, so it then waits for that work,
// and adds it to the sample.
func sampleWithDeferredWork(ctx context.Context, sys system, spec loadSpec, l load, do operation) (sample, error) {
	got, err := withUsage(sys, func() (sample, error) { return l.run(ctx, do) })
	onlyReads := spec.kind == read || spec.kind == staleRead
	if err != nil || onlyReads {
		return got, err
	}
	deferred, err := awaitIdle(ctx, sys, min(l.Duration, resumeTime))
	return got.withDeferredWork(deferred, runtime.NumCPU()), err
}

// isSteady reports whether a load leaves the number of leases unchanged. Only such loads can be warmed up.
func isSteady(spec loadSpec) bool {
	return slices.Contains(
		[]kind{read, staleRead, renewal, bulkRenewal, roundTrip, bulkRoundTrip},
		spec.kind,
	)
}

// warmUp repeats a load in short runs until the nodes' memory has stopped growing, for at most four times its duration.
// New nodes spend a tenth of their first seconds on growing the heap, which would distort the sample.
//
// Each call of do needs a unique number n, but every run counts from 0. So warmUp wraps do in an operation that skips
// the numbers of earlier runs, and returns that operation for the measurement.
func warmUp(ctx context.Context, sys system, l load, do operation) (operation, error) {
	const runsPerDuration = 4
	const maxRuns = 4 * runsPerDuration
	const maxGrowth = 1.02
	firstUnusedNumber := 0
	previousResident := int64(0)
	pause := min(l.Duration, resumeTime)
	renumbered := func(ctx context.Context, caller, n int) error { return do(ctx, caller, firstUnusedNumber+n) }
	l.Duration /= runsPerDuration
	for run := range maxRuns {
		got, err := withUsage(sys, func() (sample, error) { return l.run(ctx, renumbered) })
		if err != nil {
			return nil, err
		}
		// Each caller may have drawn a number that it didn't use.
		firstUnusedNumber += got.Done + l.Callers
		stoppedGrowing := float64(got.Resident) < maxGrowth*float64(previousResident)
		if stoppedGrowing {
			break
		}
		previousResident = got.Resident
		if run == maxRuns-1 {
			fmt.Fprintf(os.Stderr,
				"bench: the nodes' memory still grows after %s of warming up; the next figure pays for that.\n",
				maxRuns*l.Duration)
		}
	}
	_, err := awaitIdle(ctx, sys, pause)
	return renumbered, err
}

// resumeTime is how long after a burst of requests a node may begin its deferred work.
const resumeTime = 2500 * time.Millisecond

// awaitIdle waits for a minimum time, and then until the nodes are idle. It returns their usage while they were busy.
func awaitIdle(ctx context.Context, sys system, atLeast time.Duration) (deferred sample, _ error) {
	const (
		step      = 250 * time.Millisecond
		idleLimit = 200 // milliseconds of processor time per second
		timeout   = time.Minute
	)
	for waited := step; waited < timeout; waited += step {
		s, err := measureIdle(ctx, sys, step)
		switch {
		case err != nil:
			return deferred, err
		case s.processorMillis() >= idleLimit: // still busy
			deferred.Processor += s.Processor
			deferred.Written += s.Written
		case waited >= atLeast: // idle, and it is too late for more deferred work to begin
			return deferred, nil
		}
	}
	return deferred, fmt.Errorf("the nodes are still busy %s after the load", timeout)
}

// measureIdle measures a system for a time without asking it anything.
func measureIdle(ctx context.Context, sys system, length time.Duration) (sample, error) {
	return withUsage(sys, func() (sample, error) {
		begun := time.Now()
		select {
		case <-time.After(length):
		case <-ctx.Done():
		}
		return sample{Elapsed: time.Since(begun)}, ctx.Err()
	})
}

// withUsage takes a sample, and adds the nodes' processor time, disk writes, traffic and memory.
func withUsage(sys system, takeSample func() (sample, error)) (sample, error) {
	before, err := usageOf(sys.pids())
	if err != nil {
		return sample{}, err
	}
	sentBefore := sys.traffic()
	got, err := takeSample()
	if err != nil {
		return sample{}, err
	}
	got.Sent = sys.traffic() - sentBefore
	after, err := usageOf(sys.pids())
	got.Processor = after.processor - before.processor
	got.Written = after.written - before.written
	got.Resident = after.resident
	return got, err
}

// verifyCount compares the acknowledged operations with the stored ones. A rate means nothing if an operation was lost
// or applied twice.
func verifyCount(ctx context.Context, sys system, spec loadSpec, done int) error {
	want := done
	switch spec.kind {
	case bulk, heapBulk:
		want *= bulkItems
	case roundTrip, bulkRoundTrip:
		want = 0 // each seat was checked in again
	case read, staleRead, renewal, bulkRenewal:
		return nil
	case accountSync:
		want = syncAccounts + (done-1)*syncChanges // each sync after the first adds syncChanges accounts
	}
	got, err := sys.count(ctx, spec)
	if err == nil && got != want {
		err = fmt.Errorf("%d were acknowledged, %d are there", want, got)
	}
	return err
}
