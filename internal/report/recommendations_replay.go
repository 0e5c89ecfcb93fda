package report

import (
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// This file runs the replays on which recommendations are based. A replay simulates a pool's recorded requests (its
// demand) with other numbers of seats. The target says how many requests may go unserved, and how long jobs may wait.

// simulateDemand replays the demand of each pool, and finds the seats that meet the target.
func (r *reportRun) simulateDemand(products []*recommend.ProductUsage) error {
	span := core.Span{Product: r.question.Product, From: r.From, To: r.question.To}
	const donePercent = 100
	err := r.runSubreport(span, donePercent, func(part *reportRun) error {
		return part.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
			return reader.simulatePools(products)
		})
	})
	if core.IsNoEntries(err) {
		return nil
	}
	return err
}

// simulatePools replays up to two pools in the background while it reads the next. When OnProgress pauses the report,
// the replays pause too.
func (r *dayReader) simulatePools(products []*recommend.ProductUsage) error {
	var replays errgroup.Group
	var mu sync.Mutex
	onProgress := r.source.OnProgress
	target := r.target()
	until := r.Until
	// OnProgress reports progress, and blocks while the report is paused. The reader and the replays share it.
	lockedProgress := func(percent int) error {
		mu.Lock()
		defer mu.Unlock()
		return onProgress(percent)
	}
	r.source.OnProgress = lockedProgress
	replays.SetLimit(2)
	for i, product := range products {
		r.percentDone = max(r.percentDone, 100*i/len(products))
		for _, pool := range product.PoolUsages {
			// Polling a monitored server doesn't show who was denied, so there is nothing to replay.
			if pool.IsOnlyPolled() || product.CoveredTime < stats.MinTrendDays*calc.Day {
				continue
			}
			const onlyDenied = false
			demand, err := r.readDemand(pool.Pool, pool.Product, onlyDenied)
			if err != nil {
				_ = replays.Wait() // the error from reading comes first
				return err
			}
			pool.AdaptDemandIfMonitored(demand)
			demand.PauseOrStop = func() error { return lockedProgress(0) } // 0 leaves the progress as it is
			replays.Go(func() error { return simulateWithoutPanic(pool, demand, target, until) })
		}
	}
	return replays.Wait()
}

// simulateWithoutPanic replays one pool's demand, and turns a panic into an error.
func simulateWithoutPanic(
	pool *recommend.PoolUsage, demand *replay.Demand, target replay.Target, until time.Time,
) (failure error) {
	defer func() {
		// The API recovers only from panics in its own goroutine, and a report must not stop the node.
		if cause := recover(); cause != nil {
			failure = fmt.Errorf("the simulation of pool %s failed: %v", pool.Pool, cause)
		}
	}()
	pool.Simulate(demand, target, until)
	return nil
}
