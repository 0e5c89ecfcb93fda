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
	// ReadView returns the node's own state, once the node has applied the log up to minIndex.
	ReadView func(ctx context.Context, minIndex uint64) (*fsm.View, error)

	mu  sync.Mutex
	all map[*waiter]struct{}
	// stop ends the goroutine. It is nil while there are no waiters.
	stop context.CancelFunc
}

// waitCounter limits the long-running requests on a node: ticket waits, event streams and CPU profiles. It is safe for
// concurrent use.
type waitCounter struct {
	// Max is the total limit. MaxEach is the limit per principal and per address.
	Max, MaxEach int

	mu sync.Mutex
	// total counts all waiting requests. principals and addresses count them per caller.
	total      int
	principals map[string]int
	addresses  map[netip.Prefix]int
}

// waitRequest describes a request that is about to wait.
type waitRequest struct {
	// Node is the id of this node, for error messages.
	Node string
	// Sender names the principal, or the hosted customer if Hosted is set.
	Sender  string
	Hosted  bool
	Address netip.Prefix
}

// Total returns the number of waiting requests.
func (w *waitCounter) Total() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.total
}

type waiter struct {
	met  func(*fsm.View) bool
	done chan struct{}
}

// subscribe registers a waiter. done is closed when a later view satisfies the condition. The caller must check
// the current view itself, and must call leave.
func (w *waiters) subscribe(met func(*fsm.View) bool) (done <-chan struct{}, leave func()) {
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
		go w.watch(ctx)
	}
	return me.done, func() { w.leave(me) }
}

// take counts a long-running request until release is called. It returns a problem if there are
// too many.
func (w *waitCounter) take(r waitRequest) (release func(), p *problem) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if p := w.full(r); p != nil {
		return nil, p
	}
	if w.principals == nil {
		w.principals = make(map[string]int)
		w.addresses = make(map[netip.Prefix]int)
	}
	w.total++
	w.principals[r.Sender]++
	w.addresses[r.Address]++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.total--
		countDown(w.principals, r.Sender)
		countDown(w.addresses, r.Address)
	}, nil
}

// full returns a problem if the limit on waiting requests is reached in total, for the principal or
// for the address.
func (w *waitCounter) full(r waitRequest) *problem {
	var p *problem
	each := w.MaxEach
	if r.Hosted {
		each = contracts.ScaledQuota(each, w.Max, w.total-w.principals[r.Sender])
	}
	switch {
	case w.total >= w.Max:
		p = problemf(apiv1.CodeOverloaded,
			"%d requests are already waiting on node %s, which is the maximum.", w.Max, r.Node)
	case w.principals[r.Sender] >= each:
		p = problemf(apiv1.CodeOverloaded,
			"%d requests from %s are already waiting on node %s, which is the maximum.",
			w.principals[r.Sender], r.Sender, r.Node)
	case w.addresses[r.Address] >= w.MaxEach:
		p = problemf(apiv1.CodeOverloaded,
			"%d requests from address %s are already waiting on node %s, which is the maximum.",
			w.MaxEach, r.Address, r.Node)
	default:
		return nil
	}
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
func (w *waiters) watch(ctx context.Context) {
	next := uint64(0)
	for ctx.Err() == nil {
		v, err := w.ReadView(ctx, next)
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
