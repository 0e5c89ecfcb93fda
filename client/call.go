package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection/proxy"
)

// call sends a request and decodes the answer. That may take several attempts at different nodes. An attempt is
// "in doubt" if it has failed for the client, but the cluster may have applied it, as when only the response was lost.
func call[T any](ctx context.Context, c *Client, r *request) (_ *Answer[T], err error) {
	a := new(Answer[T])
	if a.Raw, err = c.callInto(ctx, r, &a.Meta, &a.Value); err != nil {
		return nil, err
	}
	return a, nil
}

// fetch is like call, for a response of another media type than JSON.
func (c *Client) fetch(ctx context.Context, r *request, accept string) (*Answer[[]byte], error) {
	r.accept = accept
	return call[[]byte](ctx, c, r)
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
		r.recordFailure(node.endpoint, failure)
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
func (r *request) recordFailure(endpoint string, f *attemptFailure) {
	if f.Raw != nil {
		r.declinedBy = endpoint
	}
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

// callHistory records the results of a call's attempts.
type callHistory struct {
	startedAt                time.Time
	attempts, internalErrors int
	lastInDoubt              *attemptFailure
	// lastErrorResponse is the latest failure that came with a response.
	lastFailure, lastErrorResponse *attemptFailure
	// lastIsolated is the latest rejection by a node that can't reach a quorum.
	lastIsolated *attemptFailure
	// unreachableReasons maps each endpoint that did not answer to the reason.
	unreachableReasons map[string]string
	// connectionErr is the latest connection error. A timeout, or the error of an endpoint that the call gives up on,
	// never replaces an earlier error.
	connectionErr error
	// unknownCAEndpoints have a certificate from an unknown CA, and unknownCAErr is the latest such error.
	unknownCAEndpoints map[string]bool
	unknownCAErr       error
	sawOtherCluster    bool
	// delayReported is true once Options.Waiting has been called.
	delayReported bool
}

// add records a failed attempt at an endpoint.
func (h *callHistory) add(endpoint string, failure *attemptFailure) {
	h.lastFailure = failure
	if failure.inDoubt {
		h.lastInDoubt = failure
	}
	if failure.Code == apiv1.CodeInternal {
		h.internalErrors++
	}
	if failure.Code != CodeUnreachable {
		h.lastErrorResponse = failure
		return
	}
	h.addUnreachable(endpoint, failure)
}

// addUnreachable records why an endpoint could not be reached.
func (h *callHistory) addUnreachable(endpoint string, failure *attemptFailure) {
	h.sawOtherCluster = h.sawOtherCluster || errors.Is(failure.cause, errOtherCluster)
	timedOut := errors.Is(failure.cause, context.DeadlineExceeded)
	informative := !failure.excludeEndpoint && !timedOut
	if h.connectionErr == nil || informative {
		h.connectionErr = failure.cause
	}
	if h.unreachableReasons == nil {
		h.unreachableReasons = make(map[string]string)
		h.unknownCAEndpoints = make(map[string]bool)
	}
	if isUnknownCA(failure.cause) {
		h.unknownCAEndpoints[endpoint] = true
		h.unknownCAErr = failure.cause
	}
	if _, known := h.unreachableReasons[endpoint]; known && timedOut {
		// Keep the endpoint's earlier error, which says more than a timeout.
		return
	}
	h.unreachableReasons[endpoint] = failure.Detail
}

// isHopeless reports whether further attempts can only fail in the same way.
func (h *callHistory) isHopeless(c *Client) bool {
	const internalErrorsPerEndpoint = 2
	if h.internalErrors > internalErrorsPerEndpoint*len(c.endpoints) {
		return true
	}
	return h.lacksCA(c) && len(h.unreachableReasons) == len(c.endpoints)
}

// lacksCA reports whether the client doesn't trust the nodes' CA, so that waiting won't help. At least half of
// the endpoints must show this, because a single node may just have a wrong certificate.
func (h *callHistory) lacksCA(c *Client) bool {
	mayHaveReachedNode := h.lastErrorResponse != nil || h.lastInDoubt != nil
	return !mayHaveReachedNode && 2*len(h.unknownCAEndpoints) >= len(c.endpoints)
}

// minAttemptTime returns how much time must remain to start another attempt. Normally any time will do. But if a write
// has certainly failed so far, a hasty last attempt could time out, and turn that clear result into an unknown outcome.
func (h *callHistory) minAttemptTime(r *request, c *Client) time.Duration {
	certainlyNotApplied := h.lastErrorResponse != nil && h.lastInDoubt == nil
	if r.mutates && certainlyNotApplied {
		return min(time.Second, c.timeout/4)
	}
	return 0
}

// finalResult returns the result of a call whose last failure is not retryable.
func (h *callHistory) finalResult(r *request) (*reply, *Error) {
	failure := h.lastFailure
	failure.Meta.Attempts = h.attempts
	switch {
	case h.lastInDoubt == nil || failure.rejectedByQuorum:
		// No earlier attempt is in doubt, or the cluster's decision on this request id shows that none was applied.
		return nil, failure.Error
	case r.isMemberRemoved(failure):
		return &reply{meta: failure.Meta}, nil
	default:
		return nil, h.outcomeUnknownError(r)
	}
}

// isMemberRemoved reports whether the retry of a member's removal found the member gone, so that the earlier
// attempt must have worked. Changes of membership have no request id by which the cluster could recognise a retry.
func (r *request) isMemberRemoved(f *attemptFailure) bool {
	return r.method == "DELETE" && r.id == "" && f.Code == apiv1.CodeMemberNotFound
}

// giveUpError returns the error for a call that has run out of time or endpoints.
func (h *callHistory) giveUpError(ctx context.Context, r *request, c *Client) *Error {
	if h.lastInDoubt != nil {
		return h.outcomeUnknownError(r)
	}
	if h.lastErrorResponse != nil {
		h.lastErrorResponse.Meta.Attempts = h.attempts
		return h.lastErrorResponse.Error
	}
	e := &Error{
		Code:      CodeUnreachable,
		Detail:    h.describeUnreachable(c),
		RequestID: r.id,
		Meta:      Meta{RequestID: r.id, Attempts: h.attempts},
		cause:     ctx.Err(),
	}
	if h.lastFailure != nil {
		e.cause = errors.Join(e.cause, h.lastFailure.cause)
	}
	reason := h.connectionErr
	if h.lacksCA(c) {
		reason = h.unknownCAErr
		e.Code = CodeUntrusted
		e.Detail = fmt.Sprintf("The license server's certificate is from an unknown certificate authority (CA), "+
			"%.100q. %s", issuerOf(reason), e.Detail)
	}
	e.Next, e.userAdvice = connectionAdvice(reason), proxyAdvice(reason)
	if errors.As(reason, new(*proxy.Error)) {
		e.Next = cmp.Or(e.userAdvice, e.Next)
	}
	return e
}

// describeDelay says why the call has not succeeded yet.
func (h *callHistory) describeDelay(c *Client) string {
	if h.lastErrorResponse != nil {
		return h.lastErrorResponse.Detail
	}
	return h.describeUnreachable(c)
}

// describeUnreachable returns a sentence that says why each endpoint did not answer.
func (h *callHistory) describeUnreachable(c *Client) string {
	var reasons []string
	for _, endpoint := range c.endpoints {
		if reason, ok := h.unreachableReasons[endpoint]; ok {
			reasons = append(reasons, endpoint+": "+reason)
		}
	}
	switch {
	case len(reasons) == 0:
		return "The request timed out before a license server could be contacted."
	case isRejectedConnection(h.connectionErr):
		return "The connection to the license server failed (" + strings.Join(reasons, "; ") + ")."
	case len(c.endpoints) == 1:
		return c.endpoints[0] + " is not responding (" + h.unreachableReasons[c.endpoints[0]] + ")."
	}
	return "No license server responded (" + strings.Join(reasons, "; ") + ")."
}

// outcomeUnknownError returns the error for a write that may have been carried out. It describes the
// attempt in doubt, because later attempts changed nothing.
func (h *callHistory) outcomeUnknownError(r *request) *Error {
	why := strings.TrimSuffix(h.lastInDoubt.Detail, ".")
	if h.lastInDoubt.Code == CodeUnreachable {
		why = h.lastInDoubt.Meta.Endpoint + ": " + why
	}
	e := &Error{
		Code:      apiv1.CodeOutcomeUnknown,
		Status:    h.lastInDoubt.Status,
		RequestID: r.id,
		Meta:      h.lastInDoubt.Meta,
		cause:     h.lastInDoubt.Error,
		Detail:    "The request may or may not have been applied (" + why + ").",
		Next:      "Send the same request again with request id " + r.id + ". It will be applied at most once.",
	}
	e.userAdvice = h.lastInDoubt.userAdvice
	if h.lastIsolated != nil {
		e.Detail += " " + h.lastIsolated.Detail
	}
	if r.id == "" {
		// A write without a request id is a change of membership.
		e.Next = "Check the cluster's members, and send the request again if it is still needed."
	}
	e.Meta.RequestID = r.id
	e.Meta.Attempts = h.attempts
	return e
}

// staleIdleTime is how long a connection must have been idle to be suspect: meanwhile a laptop may have
// changed its network, or a NAT may have forgotten it.
const staleIdleTime = 10 * time.Second

// send sends one HTTP request. If its connection has gone silent, the next request gets a new one.
// nothingSent is true if the transport asked for a connection but never got one. It is always false with a custom
// transport that doesn't support httptrace.
func (c *Client) send(httpRequest *http.Request) (_ *http.Response, nothingSent bool, _ error) {
	var connRequested atomic.Bool
	var connInfo atomic.Pointer[httptrace.GotConnInfo]
	ctx := httptrace.WithClientTrace(httpRequest.Context(), &httptrace.ClientTrace{
		GetConn: func(string) { connRequested.Store(true) },
		GotConn: func(info httptrace.GotConnInfo) { connInfo.Store(&info) },
	})
	start := time.Now()
	response, err := c.http.Do(httpRequest.WithContext(ctx))
	if err == nil {
		if c.discovery != nil {
			c.discovery.updateMembers(httpRequest.URL, response.Header)
		}
		return response, false, nil
	}
	info := connInfo.Load()
	if info == nil {
		return nil, connRequested.Load(), err
	}
	cause := context.Cause(ctx)
	timedOut := errors.Is(cause, context.DeadlineExceeded) || errors.As(cause, new(unresponsiveError))
	if timedOut && time.Since(start) >= healthCheckDelay {
		closeHTTP2(info)
	}
	if info.IdleTime >= staleIdleTime && !errors.Is(cause, context.Canceled) {
		// The other idle connections may be as dead, and each would cost an attempt.
		c.http.CloseIdleConnections()
	}
	return nil, false, err
}

// closeHTTP2 closes a connection if it speaks HTTP/2, as proxies do. The transport closes an HTTP/1.1 connection
// when its request is abandoned, but would keep sending requests into a dead HTTP/2 connection.
func closeHTTP2(info *httptrace.GotConnInfo) {
	conn, ok := info.Conn.(*tls.Conn)
	if ok && conn.ConnectionState().NegotiatedProtocol == "h2" {
		// Closing the TLS layer would wait to send an alert.
		_ = conn.NetConn().Close()
	}
}
