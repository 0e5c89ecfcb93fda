package api

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// readRetryDelay is the pause after a failed read.
	readRetryDelay = 100 * time.Millisecond
	// waiterCheckInterval is the minimum time between two checks of the waiters. A busy node produces
	// hundreds of views a second, and checking each one for every waiter would take most of a CPU.
	waiterCheckInterval = 20 * time.Millisecond
)

// waiters wakes requests that wait for a change in the node's state. One goroutine checks new views
// for all of them. It runs only while there are waiters.
type waiters struct {
	mu  sync.Mutex
	all map[*waiter]struct{}
	// total counts all waiting requests. principals and addresses count them per caller.
	total      int
	principals map[string]int
	addresses  map[netip.Prefix]int
	stop       context.CancelFunc
}

type waiter struct {
	met  func(*fsm.View) bool
	done chan struct{}
}

// join registers a waiter, or returns a problem if there are too many. done is closed when a later
// view satisfies met. The caller must check the current view itself, and must call leave.
func (w *waiters) join(s *service, c *call, met func(*fsm.View) bool) (done <-chan struct{}, leave func(), p *problem) {
	release, p := w.take(s, c)
	if p != nil {
		return nil, nil, p
	}
	done, out := w.subscribe(s.Node, met)
	return done, func() { out(); release() }, nil
}

// subscribe is like join, for a request that has already called take.
func (w *waiters) subscribe(n Node, met func(*fsm.View) bool) (done <-chan struct{}, leave func()) {
	me := &waiter{met: met, done: make(chan struct{})}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all == nil {
		w.all = make(map[*waiter]struct{})
	}
	w.all[me] = struct{}{}
	if w.stop == nil {
		ctx, cancel := context.WithCancel(context.Background())
		w.stop = cancel
		go w.watch(ctx, n)
	}
	return me.done, func() { w.leave(me) }
}

// take counts a long-running request until release is called. It returns a problem if there are
// too many.
func (w *waiters) take(s *service, c *call) (release func(), p *problem) {
	who := c.sender()
	from := PrefixOf(c.RemoteAddr)
	w.mu.Lock()
	defer w.mu.Unlock()
	if p := w.full(s, c, from); p != nil {
		return nil, p
	}
	if w.principals == nil {
		w.principals = make(map[string]int)
		w.addresses = make(map[netip.Prefix]int)
	}
	w.total++
	w.principals[who]++
	w.addresses[from]++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.total--
		countDown(w.principals, who)
		countDown(w.addresses, from)
	}, nil
}

// full returns a problem if the limit on waiting requests is reached in total, for the principal or
// for the address.
func (w *waiters) full(s *service, c *call, from netip.Prefix) *problem {
	var p *problem
	actor := c.sender()
	each := s.MaxWaitsEach
	if c.countsFor != "" {
		each = contracts.ScaledQuota(each, s.MaxWaits, w.total-w.principals[actor])
	}
	switch {
	case w.total >= s.MaxWaits:
		p = problemf(apiv1.CodeOverloaded,
			"%d requests are already waiting on node %s, which is the maximum.", s.MaxWaits, s.Node.ID())
	case w.principals[actor] >= each:
		p = problemf(apiv1.CodeOverloaded,
			"%d requests from %s are already waiting on node %s, which is the maximum.",
			w.principals[actor], actor, s.Node.ID())
	case w.addresses[from] >= s.MaxWaitsEach:
		p = problemf(apiv1.CodeOverloaded,
			"%d requests from address %s are already waiting on node %s, which is the maximum.",
			s.MaxWaitsEach, from, s.Node.ID())
	default:
		return nil
	}
	s.Meter.Refused(refusedWait)
	p.next = "Use another node, or send the request without waiting."
	p.retryAfter = time.Second
	return p
}

func (w *waiters) leave(me *waiter) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.all, me)
	if len(w.all) == 0 && w.stop != nil {
		w.stop()
		w.stop = nil
	}
}

// countDown decrements a count and deletes it at zero, so that the map holds only active keys.
func countDown[K comparable](counts map[K]int, key K) {
	counts[key]--
	if counts[key] == 0 {
		delete(counts, key)
	}
}

// watch checks new views until ctx ends. It skips the views that appear during a check.
func (w *waiters) watch(ctx context.Context, n Node) {
	next := uint64(0)
	for ctx.Err() == nil {
		v, _, err := n.Read(ctx, Read{Stale: true, MinIndex: next})
		if err != nil {
			// Usually the read timed out because nothing was applied. Pause in case it failed at
			// once, to avoid a busy loop.
			pace.Sleep(ctx, readRetryDelay)
			continue
		}
		next = v.Index() + 1
		w.wakeSatisfied(v)
		pace.Sleep(ctx, waiterCheckInterval)
	}
}

func (w *waiters) wakeSatisfied(v *fsm.View) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for x := range w.all {
		if x.met(v) {
			delete(w.all, x)
			close(x.done)
		}
	}
}
