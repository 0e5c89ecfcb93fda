package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/licet/licet/api/apiv1"
)

// This file measures how fast seats pass to waiting jobs. The same code drives licet's queue and etcd's mutexes. A job
// releases its seat as soon as it has it, and joins the queue again, so the number of jobs never changes.

// queue is a number of seats for which jobs wait. It is safe for concurrent use.
type queue interface {
	// acquire returns when a job has a seat.
	acquire(ctx context.Context, job int) (release func() error, _ error)
	// jobs returns how many jobs the system knows, whether they hold a seat or wait.
	jobs(ctx context.Context) (int, error)
}

// holder is a job that has a seat.
type holder struct {
	job     int
	release func() error
}

// farm runs the jobs of a queue. Its context ends with the first error of any job.
type farm struct {
	queue queue
	ctx   context.Context
	fail  context.CancelCauseFunc
	// granted gets each job that has got a seat, and held has the job that each caller will end next.
	granted chan holder
	held    []holder
	holders atomic.Int64
}

func newFarm(ctx context.Context, q queue, seats int) *farm {
	f := &farm{queue: q, granted: make(chan holder, seats), held: make([]holder, seats)}
	f.ctx, f.fail = context.WithCancelCause(ctx)
	return f
}

// measureHandovers takes one sample, with a seat for each of the load's callers.
func measureHandovers(ctx context.Context, sys system, spec loadSpec, l load, jobs int) (sample, error) {
	q, err := sys.queue(ctx, spec, jobs)
	if err != nil {
		return sample{}, err
	}
	f := newFarm(ctx, q, l.Callers)
	defer f.fail(nil)
	if err := f.start(jobs); err != nil {
		return sample{}, err
	}
	if _, err := awaitIdle(ctx, sys, 0); err != nil {
		return sample{}, err
	}

	got, err := sampleWithDeferredWork(ctx, sys, spec, l, f.handOver)
	if err != nil {
		return sample{}, err
	}
	return got, f.awaitJobs(jobs)
}

// start fills the seats and the queue. It starts a few hundred jobs at a time, which overloads neither system.
func (f *farm) start(jobs int) (err error) {
	for job := range jobs {
		go f.wait(job)
		if started := job + 1; started%400 == 0 || started == jobs {
			if err := f.awaitJobs(started); err != nil {
				return err
			}
		}
	}
	for i := range f.held {
		if f.held[i], err = f.nextHolder(); err != nil {
			return err
		}
	}
	return nil
}

func (f *farm) wait(job int) {
	release, err := f.queue.acquire(f.ctx, job)
	switch {
	case err != nil:
		f.fail(fmt.Errorf("job %d: %w", job, err))
	case f.holders.Add(1) > int64(len(f.held)):
		f.fail(fmt.Errorf("more than %d jobs hold a seat", len(f.held)))
	default:
		f.granted <- holder{job, release}
	}
}

func (f *farm) nextHolder() (holder, error) {
	select {
	case h := <-f.granted:
		return h, nil
	case <-f.ctx.Done():
		return holder{}, context.Cause(f.ctx)
	case <-time.After(time.Minute):
		return holder{}, errors.New("a seat is free, but no job has got it for a minute")
	}
}

// handOver is the measured operation. It ends a job, and returns when another one has a seat.
func (f *farm) handOver(_ context.Context, caller, _ int) (err error) {
	ending := f.held[caller]
	f.holders.Add(-1)
	if err := ending.release(); err != nil {
		return err
	}
	go f.wait(ending.job)

	f.held[caller], err = f.nextHolder()
	return err
}

// awaitJobs waits until the system knows exactly so many jobs.
func (f *farm) awaitJobs(want int) error {
	deadline := time.Now().Add(time.Minute)
	for {
		got, err := f.queue.jobs(f.ctx)
		switch {
		case f.ctx.Err() != nil:
			return context.Cause(f.ctx)
		case err != nil || got == want:
			return err
		case got > want || time.Now().After(deadline):
			return fmt.Errorf("%d jobs were started, %d are there", want, got)
		}
		<-time.After(20 * time.Millisecond)
	}
}

// licetQueue is the queue for one product of a pool.
type licetQueue struct {
	cluster       *licet
	caller        *caller
	pool, product string
	// polls lets only the jobs at the front keep a request open, because a channel serves its senders in order.
	polls chan struct{}
	// turns numbers the request ids.
	turns atomic.Int64
}

// pollingJobs is enough for a job to be polling before it gets its offer.
const pollingJobs = 2 * simulatorSeats

func (l *licet) queue(ctx context.Context, spec loadSpec, jobs int) (queue, error) {
	c, err := newCaller(l.leader, l.options.Token, jobs)
	if err != nil {
		return nil, err
	}
	q := &licetQueue{cluster: l, caller: c, polls: make(chan struct{}, pollingJobs)}
	if spec.kind == companyHandover {
		q.pool, q.product = companyPool, simulator
		return q, l.createCompany(ctx)
	}
	q.pool, q.product = "farm", plainProduct
	d := apiv1.PoolDefinition{Name: q.pool, Size: uint64(spec.callers), QueueLimit: uint32(jobs), TTLDefault: patience}
	return q, l.createPlainPool(d)
}

func (q *licetQueue) acquire(ctx context.Context, job int) (func() error, error) {
	turn := int(q.turns.Add(1))
	request, err := json.Marshal(farmJob(q.pool, q.product, job))
	if err != nil {
		return nil, err
	}
	var result checkoutResult
	decode := func(body []byte) error { return json.Unmarshal(body, &result) }
	if err := q.caller.exchange("POST", "/v1/checkouts", strconv.Itoa(turn), request, decode); err != nil {
		return nil, err
	}

	if result.Ticket.ID != 0 {
		if err := q.awaitOffer(ctx, result.Ticket); err != nil {
			return nil, err
		}
		if err := q.caller.sendAction(result.Ticket, "tickets", "claim", turn, decode); err != nil {
			return nil, err
		}
	}
	return func() error { return q.caller.sendAction(result.Lease, "leases", "return", turn, nil) }, nil
}

func (q *licetQueue) awaitOffer(ctx context.Context, ticket reference) error {
	select {
	case q.polls <- struct{}{}:
		defer func() { <-q.polls }()
	case <-ctx.Done():
		return ctx.Err()
	}

	path := fmt.Sprintf("/v1/tickets/%d?wait=30&consistency=stale", ticket.ID)
	update := func(body []byte) error { return json.Unmarshal(body, &ticket) }
	for ticket.State != "offered" {
		if err := q.caller.exchange("GET", path, "", nil, update); err != nil {
			return err
		}
	}
	return nil
}

func (q *licetQueue) jobs(ctx context.Context) (int, error) {
	running, waiting, err := q.cluster.poolUse(ctx, q.pool)
	return running + waiting, err
}

// etcdQueue has a mutex for each seat, and spreads the jobs evenly over them. Each job keeps its session for all turns.
type etcdQueue struct {
	cluster *etcd
	spec    loadSpec
	mutexes []*concurrency.Mutex
}

func (e *etcd) queue(ctx context.Context, spec loadSpec, jobs int) (queue, error) {
	clients, err := e.sharedClients(e.leader)
	if err != nil {
		return nil, err
	}
	q := &etcdQueue{cluster: e, spec: spec, mutexes: make([]*concurrency.Mutex, jobs)}
	sessions := load{Callers: 256, Duration: time.Hour, MaxOperations: jobs}
	_, err = sessions.run(ctx, func(_ context.Context, _, job int) error {
		session, err := concurrency.NewSession(clients[job%len(clients)], concurrency.WithTTL(patience))
		if err == nil {
			q.mutexes[job] = concurrency.NewMutex(session, fmt.Sprintf("%s/%d", spec, job%spec.callers))
		}
		return err
	})
	return q, err
}

func (q *etcdQueue) acquire(ctx context.Context, job int) (func() error, error) {
	mutex := q.mutexes[job]
	return func() error { return mutex.Unlock(ctx) }, mutex.Lock(ctx)
}

func (q *etcdQueue) jobs(ctx context.Context) (int, error) { return q.cluster.count(ctx, q.spec) }
