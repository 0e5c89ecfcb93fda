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
	// MaxPerCaller applies to each sender and to each address.
	MaxTotal, MaxPerCaller int

	mu        sync.Mutex
	total     int
	bySender  map[string]int
	byAddress map[netip.Prefix]int
}

// WaitRequest describes a request that is about to wait.
type WaitRequest struct {
	NodeID string
	// Sender names the principal, or the hosted customer if IsHostedCustomer is set.
	Sender           string
	IsHostedCustomer bool
	Address          netip.Prefix
}

// Acquire counts a long-running request until release is called. It returns a problem if there are
// too many.
func (w *WaitCounter) Acquire(r WaitRequest) (release func(), p *problems.Problem) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if p := w.checkLimits(r); p != nil {
		return nil, p
	}
	if w.bySender == nil {
		w.bySender = make(map[string]int)
		w.byAddress = make(map[netip.Prefix]int)
	}
	w.total++
	w.bySender[r.Sender]++
	w.byAddress[r.Address]++
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.total--
		decrement(w.bySender, r.Sender)
		decrement(w.byAddress, r.Address)
	}, nil
}

// checkLimits returns a problem if the limit on waiting requests is reached in total, for the principal or
// for the address.
func (w *WaitCounter) checkLimits(r WaitRequest) *problems.Problem {
	var p *problems.Problem
	senderLimit := w.MaxPerCaller
	if r.IsHostedCustomer {
		// A customer's quota shrinks as other callers use up the total limit.
		usedByOthers := w.total - w.bySender[r.Sender]
		senderLimit = contracts.ScaledQuota(senderLimit, w.MaxTotal, usedByOthers)
	}
	switch {
	case w.total >= w.MaxTotal:
		p = problems.Newf(apiv1.CodeOverloaded,
			"%d requests are already waiting on node %s, which is the maximum.", w.MaxTotal, r.NodeID)
	case w.bySender[r.Sender] >= senderLimit:
		p = problems.Newf(apiv1.CodeOverloaded,
			"%d requests from %s are already waiting on node %s, which is the maximum.",
			w.bySender[r.Sender], r.Sender, r.NodeID)
	case w.byAddress[r.Address] >= w.MaxPerCaller:
		p = problems.Newf(apiv1.CodeOverloaded,
			"%d requests from address %s are already waiting on node %s, which is the maximum.",
			w.MaxPerCaller, r.Address, r.NodeID)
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
