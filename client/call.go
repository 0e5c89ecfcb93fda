package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file carries out one API call, which may take several attempts at different nodes. An attempt is "in doubt" if
// it has failed for the client, but the cluster may have applied it, for example because only the response was lost.

// call sends a request and decodes the answer.
func call[T any](ctx context.Context, c *Client, r *request) (_ *Answer[T], err error) {
	a := new(Answer[T])
	if a.Raw, err = c.callInto(ctx, r, &a.Meta, &a.Value); err != nil {
		return nil, err
	}
	return a, nil
}

// callInto does the work of call. It is not generic, so that the compiler doesn't copy it for each response
// type.
func (c *Client) callInto(ctx context.Context, r *request, meta *Meta, value any) (raw []byte, _ error) {
	if r.argumentErr != nil {
		return nil, r.argumentErr
	}
	response, failed := c.sendWithRetries(ctx, r)
	if failed != nil {
		return nil, failed
	}
	*meta = response.meta
	if len(response.body) == 0 {
		return response.body, nil
	}
	// A caller that asks for bytes gets the body as its value, without decoding.
	if text, ok := value.(*[]byte); ok {
		*text = response.body
		return nil, nil
	}
	if err := json.Unmarshal(response.body, value); err != nil {
		r.inDoubt = true // the node has reported success, but the result is unreadable
		return nil, decodeError(r, response.meta, err)
	}
	return response.body, nil
}

// decodeError returns the error for a successful answer that the client can't decode. For a write,
// it reports an unknown outcome instead of a failure.
func decodeError(r *request, meta Meta, err error) *Error {
	e := &Error{
		Code:      CodeBadAnswer,
		Detail:    fmt.Sprintf("%s sent an unexpected response: %v.", meta.Endpoint, err),
		Next:      "Check that the client and the nodes have compatible versions.",
		RequestID: r.id,
		Meta:      meta,
		cause:     err,
	}
	if r.mutates {
		e.Code = apiv1.CodeOutcomeUnknown
	}
	return e
}

// sendWithRetries tries the endpoints in turn until the request has a final answer or times out.
func (c *Client) sendWithRetries(parent context.Context, r *request) (*reply, *Error) {
	ctx, cancel := context.WithTimeout(parent, c.timeout+r.longPollTime)
	defer cancel()
	deadline, _ := ctx.Deadline()
	if r.isStreamed() {
		// A stream may take as long as it makes progress, so the deadline only limits the start of new attempts.
		ctx = parent
	}
	c = c.withCurrentMembers()
	order := newEndpointRotation(c.endpoints, c.preferredIndex())
	history := &callHistory{startedAt: time.Now()}
	for {
		now := time.Now()
		node, wait := order.next(now)
		exhausted := node == nil || !r.mayTry(node) || history.isHopeless(c)
		earliestEnd := now.Add(wait + history.minAttemptTime(r, c))
		if exhausted || !earliestEnd.Before(deadline) {
			return nil, history.giveUpError(parent, r, c)
		}
		if !sleep(ctx, wait) {
			return nil, history.giveUpError(parent, r, c)
		}
		history.attempts++
		result, failure := c.tryWithReauthentication(ctx, node.endpoint, r)
		nodeResponded := failure == nil || failure.Raw != nil // Raw is the node's error document
		if nodeResponded {
			c.anyNodeResponded.Store(true)
		}
		if failure == nil {
			c.preferredEndpoint.Store(&node.endpoint)
			result.meta.Attempts = history.attempts
			return result, nil
		}
		history.add(node.endpoint, failure)
		r.recordFailure(failure)
		if !failure.retryable {
			return history.finalResult(r)
		}
		c.scheduleRetry(ctx, order, node, r, history)
		// If none of the discovered members responds, continue with a copy of the client that also tries all
		// configured addresses. Otherwise c and order stay the same.
		c, order = c.fallBackToConfigured(order, history)
		c.reportDelay(history, deadline)
	}
}

// mayTry reports whether the request may go to an endpoint. A request about the node itself tries each only once.
func (r *request) mayTry(node *endpointState) bool {
	return !r.nodeLocal || node.failures == 0
}

// recordFailure notes a failed attempt. CodeUnproven means that the client has rejected a response because it lacks a
// valid proof of the vendor's license. The cluster may have applied the write all the same.
func (r *request) recordFailure(f *attemptFailure) {
	r.mayBatch = false // only a first attempt may wait to be batched with other renewals
	r.inDoubt = r.inDoubt || f.inDoubt || f.Code == CodeUnproven
}

// reportDelayAfter is how long a call tries before it calls Options.Waiting.
const reportDelayAfter = 2 * time.Second

// reportDelay tells the application once that a request is taking long, and why.
func (c *Client) reportDelay(h *callHistory, deadline time.Time) {
	if c.onDelay != nil && !h.delayReported && time.Since(h.startedAt) >= reportDelayAfter {
		h.delayReported = true
		c.onDelay(h.describeDelay(c), time.Until(deadline))
	}
}

// scheduleRetry decides when the node that has just failed is tried again, and which node comes next.
func (c *Client) scheduleRetry(
	ctx context.Context, order *endpointRotation, node *endpointState, r *request, history *callHistory,
) {
	failure := history.lastFailure
	node.recordFailure(time.Now(), failure.retryAfter)
	node.excluded = failure.excludeEndpoint || c.triesEachEndpointOnce
	if len(r.endingLeases) > 0 {
		// The request may end leases, so its outcome must be known. Sending it into a dead connection would
		// leave the outcome in doubt, whereas a failure to open a new connection doesn't.
		c.http.CloseIdleConnections()
	}
	var unresponsive unresponsiveError
	switch {
	case errors.As(failure.cause, &unresponsive):
		// This node hangs, but another one has responded to a health check. Try that one next.
		if i := slices.Index(c.endpoints, unresponsive.responsiveEndpoint); !order.endpoints[i].excluded {
			order.nextIndex = i
		}
	case r.failIfIsolated && failure.Isolated():
		// The node can't reach a quorum, and a person is waiting, so don't wait for the node to recover.
		node.excluded = true
		r.isolatedEndpoints = append(r.isolatedEndpoints, node.endpoint)
		c.excludeUnreachable(ctx, order, history)
	}
}

// sleep waits for d. It returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
