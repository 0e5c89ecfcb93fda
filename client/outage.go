package client

import (
	"context"
	"errors"
	"log"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/system/roundtrip"
)

type outageHandlerKey struct{}

// WithOutageHandler returns a context in which a request that may wait reports network partitions
// and other outages to handle. That applies to Hold, Await, RetryInOutage, and a Checkout with Queue
// set, which otherwise fails after the client's Timeout. handle is called after each failure, on the
// caller's goroutine, and returns whether to keep waiting.
func WithOutageHandler(ctx context.Context, handle func(error) (wait bool)) context.Context {
	return context.WithValue(ctx, outageHandlerKey{}, handle)
}

// outageHandler returns the context's handler, or nil.
func outageHandler(ctx context.Context) func(error) bool {
	handle, _ := ctx.Value(outageHandlerKey{}).(func(error) bool)
	return handle
}

// withOutageLog adds the default handler to a context that has none. It always waits, and logs the reason once.
func withOutageLog(ctx context.Context) context.Context {
	if outageHandler(ctx) != nil {
		return ctx
	}
	var once sync.Once
	return WithOutageHandler(ctx, func(err error) bool {
		once.Do(func() { log.Print("Waiting for the license servers to be available again: ", err) })
		return true
	})
}

// RetryInOutage calls try until it succeeds, fails for another reason than an outage, or ctx is
// done, and returns its last error. try must be safe to repeat, like a read.
//
// If this client has never reached a node, the endpoints may be wrong, so RetryInOutage doesn't
// retry. Unless ctx comes from WithOutageHandler, the reason for the wait goes to the standard logger.
func (c *Client) RetryInOutage(ctx context.Context, try func() error) error {
	onOutage := outageHandler(withOutageLog(ctx))
	for failures := 0; ; failures++ {
		err := try()
		if !isTemporary(err) || !c.hasReachedNode() || ctx.Err() != nil {
			return err
		}
		if !onOutage(err) || !sleep(ctx, backOff(failures)) {
			return err
		}
	}
}

// hasReachedNode reports whether the endpoints seem to be right. When a farm starts thousands of jobs at once, a node
// may be too busy to answer a job's first request.
func (c *Client) hasReachedNode() bool { return c.anyNodeResponded.Load() || c.anyNodeWasSlow.Load() }

// checkOutThroughOutage is like checkOutOnce, but a request that may queue waits for an outage to end. The second
// result is the time, on the client's clock, at which the successful request was first sent.
func (c *Client) checkOutThroughOutage(
	ctx context.Context, checkout apiv1.Checkout,
) (*Answer[apiv1.CheckoutDone], time.Duration, error) {
	var answer *Answer[apiv1.CheckoutDone]
	var sent time.Duration
	// inDoubt is the error of an attempt that may have been applied. Later attempts repeat its request id (rule E2).
	var inDoubt *Error
	try := func() (err error) {
		if inDoubt != nil {
			answer, err = c.checkOutOnce(WithRequestID(ctx, inDoubt.RequestID), checkout)
			return err
		}
		sent = c.clock()
		answer, err = c.checkOutOnce(ctx, checkout)
		if CodeOf(err) == apiv1.CodeOutcomeUnknown {
			inDoubt, _ = errors.AsType[*Error](err)
		}
		return err
	}
	var err error
	if checkout.Queue && outageHandler(ctx) != nil {
		err = c.RetryInOutage(ctx, try)
	} else {
		err = try()
	}
	if inDoubt != nil && isTemporary(err) {
		err = inDoubt
	}
	return answer, sent, err
}

// renewIfDelayed renews a new lease if an outage has delayed its response by more than half of the lease time. sent is
// when the checkout was sent. The result is the start of the lease time: either sent, or when the renewal was sent.
func (c *Client) renewIfDelayed(ctx context.Context, lease *apiv1.Lease, sent time.Duration) (time.Duration, error) {
	if lease.Borrow || c.clock()-sent <= seconds(lease.TTL)/2 {
		return sent, nil
	}
	// An isolated node can only grant an extension, which may be shorter than the lease time. Accept an extension
	// only if the lease itself came from an isolated node (Riding).
	renewer := *c
	renewer.wantsHomeNode = lease.Riding
	err := c.RetryInOutage(ctx, func() error {
		sent = c.clock()
		answer, err := renewer.Renew(withoutRequestID(ctx), lease.ID, lease.Handle, 0)
		if err == nil && lease.Riding {
			lease.TTL = answer.Value.TTL
			lease.Ends = answer.Value.Ends
		}
		return err
	})
	if err != nil {
		c.abandonCheckout(ctx, apiv1.CheckoutDone{Lease: lease})
	}
	return sent, err
}

// A checkout that reaches an isolated node looks for other nodes until isolatedSearchTime after its start, but
// for at least minIsolatedSearchTime. So the user gets an answer within two seconds.
const (
	isolatedSearchTime    = 1400 * time.Millisecond
	minIsolatedSearchTime = 500 * time.Millisecond
)

// excludeUnreachable records that an isolated node, one that can't reach a quorum, has rejected a request. The
// first time, it probes all endpoints and excludes the unreachable ones from the call: they are on the other
// side of the network partition, and waiting for them won't help.
func (s *callState) excludeUnreachable(ctx context.Context) {
	first := s.lastIsolated == nil
	s.lastIsolated = s.lastFailure
	if !first {
		return
	}
	timeout := max(isolatedSearchTime-time.Since(s.startedAt), minIsolatedSearchTime)
	var probes sync.WaitGroup
	for i := range s.order.endpoints {
		if node := &s.order.endpoints[i]; !node.excluded {
			probes.Go(func() {
				ctx, cancel := roundtrip.WithBriefTimeout(ctx, timeout)
				defer cancel()
				node.excluded = !s.client.isReachable(ctx, node.endpoint)
			})
		}
	}
	probes.Wait()
}

// Isolated reports whether a node refused because it has been isolated for a while, and not because of an
// election. A Stale read at Meta.Endpoint still works.
func (e *Error) Isolated() bool {
	_, isolated := e.Facts["alone_seconds"]
	return isolated && e.Code == apiv1.CodeNoLeader
}
