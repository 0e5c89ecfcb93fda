package main

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// fakeQueue is a semaphore, which may miscount its jobs.
type fakeQueue struct {
	seats chan struct{}
	known atomic.Int64
}

func (q *fakeQueue) acquire(ctx context.Context, _ int) (func() error, error) {
	q.known.Add(1)
	select {
	case q.seats <- struct{}{}:
	case <-ctx.Done():
	}
	return func() error {
		q.known.Add(-1)
		<-q.seats
		return nil
	}, ctx.Err()
}

func (q *fakeQueue) jobs(context.Context) (int, error) {
	synctest.Wait()
	return int(q.known.Load()), nil
}

func TestFarmChecksTheQueue(t *testing.T) {
	const seats, jobs = 3, 20
	for _, c := range []struct {
		granted  int
		lostJobs int64
		want     string
	}{
		{seats, 0, ""},
		{seats + 1, 0, "more than 3 jobs hold a seat"},
		{seats - 1, 0, "a seat is free"},
		{seats, 1, "20 jobs were started, 19 are there"},
	} {
		synctest.Test(t, func(t *testing.T) {
			q := &fakeQueue{seats: make(chan struct{}, c.granted)}
			f := newFarm(t.Context(), q, seats)
			err := f.start(jobs)
			if err == nil {
				_, err = load{Callers: seats, Duration: time.Hour, MaxOperations: 100}.run(t.Context(), f.handOver)
			}
			if err == nil {
				q.known.Add(-c.lostJobs)
				err = f.awaitJobs(jobs)
			}
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
