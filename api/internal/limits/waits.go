package limits

import (
	"net/netip"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/contracts"
)

// WaitCounter limits the long-running requests on a node: ticket waits, event streams and CPU profiles. It is safe for
// concurrent use.
type WaitCounter struct {
	// Max is the total limit. MaxEach is the limit per principal and per address.
	Max, MaxEach int

	mu sync.Mutex
	// total counts all waiting requests. principals and addresses count them per caller.
	total      int
	principals map[string]int
	addresses  map[netip.Prefix]int
}

// WaitRequest describes a request that is about to wait.
type WaitRequest struct {
	// Node is the id of this node, for error messages.
	Node string
	// Sender names the principal, or the hosted customer if Hosted is set.
	Sender  string
	Hosted  bool
	Address netip.Prefix
}

// Acquire counts a long-running request until release is called. It returns a problem if there are
// too many.
func (w *WaitCounter) Acquire(r WaitRequest) (release func(), p *problems.Problem) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if p := w.checkLimits(r); p != nil {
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
		decrement(w.principals, r.Sender)
		decrement(w.addresses, r.Address)
	}, nil
}

// checkLimits returns a problem if the limit on waiting requests is reached in total, for the principal or
// for the address.
func (w *WaitCounter) checkLimits(r WaitRequest) *problems.Problem {
	var p *problems.Problem
	senderLimit := w.MaxEach
	if r.Hosted {
		// A customer's quota shrinks as other callers use up the total limit.
		usedByOthers := w.total - w.principals[r.Sender]
		senderLimit = contracts.ScaledQuota(senderLimit, w.Max, usedByOthers)
	}
	switch {
	case w.total >= w.Max:
		p = problems.Newf(apiv1.CodeOverloaded,
			"%d requests are already waiting on node %s, which is the maximum.", w.Max, r.Node)
	case w.principals[r.Sender] >= senderLimit:
		p = problems.Newf(apiv1.CodeOverloaded,
			"%d requests from %s are already waiting on node %s, which is the maximum.",
			w.principals[r.Sender], r.Sender, r.Node)
	case w.addresses[r.Address] >= w.MaxEach:
		p = problems.Newf(apiv1.CodeOverloaded,
			"%d requests from address %s are already waiting on node %s, which is the maximum.",
			w.MaxEach, r.Address, r.Node)
	default:
		return nil
	}
	p.Next = "Use another node, or send the request without waiting."
	p.RetryAfter = time.Second
	return p
}

// Total returns the number of waiting requests.
func (w *WaitCounter) Total() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.total
}
