package client

import (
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
		c.noteRejectedKey(failed)
		c.explainToBuyer(failed, r.product)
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
		Next:      checkVersionsAdvice,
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
	s := c.beginCall(r)
	for {
		now := time.Now()
		node, wait := s.order.next(now)
		if !s.mayTry(node) || !now.Add(wait+s.minAttemptTime()).Before(deadline) || !sleep(ctx, wait) {
			if end, ok := parent.Deadline(); ok && !now.Before(end) {
				<-parent.Done() // otherwise the caller could take the end of its own time for an outage
			}
			return nil, s.giveUpError(parent)
		}
		s.attempts++
		result, failure := s.client.tryWithReauthentication(ctx, node.endpoint, r)
		if failure == nil {
			c.anyNodeResponded.Store(true)
			c.preferredEndpoint.Store(&node.endpoint)
			result.meta.Attempts = s.attempts
			return result, nil
		}
		if failure.Raw != nil { // the node's error document
			c.anyNodeResponded.Store(true)
			r.declinedBy = node.endpoint
		}
		r.mayBatch = false
		// The cluster may have applied a write whose response the client has rejected for lack of a proof.
		r.inDoubt = r.inDoubt || failure.inDoubt || failure.Code == CodeUnproven
		s.recordFailure(node, failure)
		if !failure.retryable {
			return s.finalResult()
		}
		s.prepareRetry(ctx, node)
		s.fallBackToConfigured()
		s.reportDelay(deadline)
	}
}

// reportDelayAfter is how long a call tries before it calls Options.Waiting.
const reportDelayAfter = 2 * time.Second

// reportDelay tells the application once that a request is taking long, and why.
func (s *callState) reportDelay(deadline time.Time) {
	if s.client.onDelay == nil || s.delayReported || time.Since(s.startedAt) < reportDelayAfter {
		return
	}
	s.delayReported = true
	reason := s.describeUnreachable()
	if s.lastErrorResponse != nil {
		reason = s.lastErrorResponse.Detail
	}
	s.client.onDelay(reason, time.Until(deadline))
}

// prepareRetry decides which node comes after the one that has just failed.
func (s *callState) prepareRetry(ctx context.Context, node *endpointState) {
	if len(s.request.endingLeases) > 0 {
		// The request may end leases, so its outcome must be known. Sending it into a dead connection would
		// leave the outcome in doubt, whereas a failure to open a new connection doesn't.
		s.client.http.CloseIdleConnections()
	}
	if hung, ok := errors.AsType[unresponsiveError](s.lastFailure.cause); ok {
		if i := slices.Index(s.client.endpoints, hung.responsiveEndpoint); !s.order.endpoints[i].excluded {
			s.order.nextIndex = i
		}
	} else if s.request.failIfIsolated && s.lastFailure.Isolated() {
		node.excluded = true
		s.request.isolatedEndpoints = append(s.request.isolatedEndpoints, node.endpoint)
		s.excludeUnreachable(ctx)
	}
}

// sleep waits for d. It returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// callState has the endpoints that a call tries, and the results of its attempts.
type callState struct {
	// client is a copy whose endpoints are the nodes to try. order says whose turn it is.
	client                   *Client
	order                    *endpointRotation
	request                  *request
	startedAt                time.Time
	attempts, internalErrors int
	// lastErrorResponse is the latest failure that came with a response.
	lastFailure, lastErrorResponse, lastInDoubt *attemptFailure
	// lastIsolated is the latest rejection by a node that can't reach a quorum.
	lastIsolated *attemptFailure
	// unreachableReasons maps each endpoint that did not answer to the reason.
	unreachableReasons map[string]string
	// connectionErr is the connection error that says most; see keepTellingError.
	connectionErr error
	// unknownCAEndpoints have a certificate from an unknown CA, and unknownCAErr is the latest such error.
	unknownCAEndpoints map[string]bool
	unknownCAErr       error
	sawOtherCluster    bool
	delayReported      bool
}

func (c *Client) beginCall(r *request) *callState {
	c = c.withCurrentMembers()
	order := newEndpointRotation(c.endpoints, c.preferredIndex())
	return &callState{client: c, order: order, request: r, startedAt: time.Now()}
}

// recordFailure records a failed attempt, and decides when its node is tried again.
func (s *callState) recordFailure(node *endpointState, failure *attemptFailure) {
	node.pause(failure.retryAfter)
	node.excluded = failure.excludeEndpoint || s.client.triesEachEndpointOnce
	s.lastFailure = failure
	if failure.inDoubt {
		s.lastInDoubt = failure
	}
	if failure.Code == apiv1.CodeInternal {
		s.internalErrors++
	}
	if failure.Code != CodeUnreachable {
		s.lastErrorResponse = failure
		return
	}
	s.sawOtherCluster = s.sawOtherCluster || errors.Is(failure.cause, errOtherCluster)
	timedOut := errors.Is(failure.cause, context.DeadlineExceeded)
	s.keepTellingError(failure.cause, timedOut || failure.excludeEndpoint)
	if s.unreachableReasons == nil {
		s.unreachableReasons = make(map[string]string)
		s.unknownCAEndpoints = make(map[string]bool)
	}
	if isUnknownCA(failure.cause) {
		s.unknownCAEndpoints[node.endpoint] = true
		s.unknownCAErr = failure.cause
	}
	// An earlier error says more than a timeout.
	if _, known := s.unreachableReasons[node.endpoint]; !known || !timedOut {
		s.unreachableReasons[node.endpoint] = failure.Detail
	}
}

// keepTellingError chooses the error that decides the advice. One with advice of its own, such as a rejected
// certificate, shows that the network works, so it counts for more than the silence of other endpoints. Among equals,
// the later error wins unless it is minor.
func (s *callState) keepTellingError(err error, isMinor bool) {
	isTelling := s.client.adviseOn(err) != adviceOnSilence
	wasTelling := s.client.adviseOn(s.connectionErr) != adviceOnSilence
	if s.connectionErr == nil || isTelling && !wasTelling || isTelling == wasTelling && !isMinor {
		s.connectionErr = err
	}
}

// mayTry reports whether a further attempt is allowed, and can do more than fail in the same way.
func (s *callState) mayTry(node *endpointState) bool {
	const internalErrorsPerEndpoint = 2
	if node == nil || s.request.nodeLocal && node.failures > 0 {
		return false
	}
	trustsNoNode := s.lacksCA() && len(s.unreachableReasons) == len(s.client.endpoints)
	return !trustsNoNode && s.internalErrors <= internalErrorsPerEndpoint*len(s.client.endpoints)
}

func (s *callState) mayHaveReachedNode() bool {
	return s.lastErrorResponse != nil || s.lastInDoubt != nil
}

// lacksCA reports whether the client doesn't trust the nodes' CA, so that waiting won't help. At least half of
// the endpoints must show this, because a single node may just have a wrong certificate.
func (s *callState) lacksCA() bool {
	return !s.mayHaveReachedNode() && 2*len(s.unknownCAEndpoints) >= len(s.client.endpoints)
}

// minAttemptTime returns how much time must remain to start another attempt. Normally any time will do. But if a write
// has certainly failed so far, a hasty last attempt could time out, and turn that clear result into an unknown outcome.
func (s *callState) minAttemptTime() time.Duration {
	if s.request.mutates && s.lastErrorResponse != nil && s.lastInDoubt == nil {
		return min(time.Second, s.client.timeout/4)
	}
	return 0
}

// finalResult returns the result of a call whose last failure is not retryable.
func (s *callState) finalResult() (*reply, *Error) {
	failure := s.lastFailure
	failure.Meta.Attempts = s.attempts
	switch {
	case s.lastInDoubt == nil || failure.rejectedByQuorum:
		return nil, failure.Error
	case s.request.method == "DELETE" && s.request.id == "" && failure.Code == apiv1.CodeMemberNotFound:
		// The member is gone, so the earlier attempt has removed it. Changes of membership have no request id by which
		// the cluster could recognise a retry.
		return &reply{meta: failure.Meta}, nil
	}
	return nil, s.outcomeUnknownError()
}

// giveUpError returns the error for a call that has run out of time or endpoints.
func (s *callState) giveUpError(ctx context.Context) *Error {
	if s.lastInDoubt != nil {
		return s.outcomeUnknownError()
	}
	if s.lastErrorResponse != nil {
		s.lastErrorResponse.Meta.Attempts = s.attempts
		return s.lastErrorResponse.Error
	}
	e := &Error{
		Code:      CodeUnreachable,
		Detail:    s.describeUnreachable(),
		RequestID: s.request.id,
		Meta:      Meta{RequestID: s.request.id, Attempts: s.attempts},
		cause:     ctx.Err(),
	}
	if s.lastFailure != nil {
		e.cause = errors.Join(e.cause, s.lastFailure.cause)
	}
	reason := s.connectionErr
	if s.lacksCA() {
		reason = s.unknownCAErr
		e.Code = CodeUntrusted
		e.Detail = fmt.Sprintf("The license server's certificate is from an unknown certificate authority (CA), "+
			"%.100q. %s", issuerOf(reason), e.Detail)
	}
	advice := s.client.adviseOn(reason)
	e.Next, e.userAdvice = advice.operator, advice.user
	e.hasKnownCause = advice != adviceOnSilence
	if s.client.hasLicenseKey {
		e.Next, e.userAdvice = advice.buyer, advice.buyer
	}
	if s.client.runsOnMacOS && mayLackLocalNetwork(reason) {
		e.Next, e.userAdvice = allowLocalNetwork+e.Next, allowLocalNetwork+e.advice()
	}
	return e
}

// describeUnreachable returns a sentence that says why each endpoint did not answer.
func (s *callState) describeUnreachable() string {
	endpoints := s.client.endpoints
	var reasons []string
	for _, endpoint := range endpoints {
		if reason, ok := s.unreachableReasons[endpoint]; ok {
			reasons = append(reasons, endpoint+": "+reason)
		}
	}
	viaProxy, proxied := errors.AsType[*proxy.Error](s.connectionErr)
	switch {
	case len(reasons) == 0:
		return "The request timed out before a license server could be contacted."
	case proxied && viaProxy.Rejected(), errors.As(s.connectionErr, new(*tls.CertificateVerificationError)):
		return "The connection to the license server failed (" + strings.Join(reasons, "; ") + ")."
	case len(endpoints) == 1:
		return endpoints[0] + " is not responding (" + s.unreachableReasons[endpoints[0]] + ")."
	}
	return "No license server responded (" + strings.Join(reasons, "; ") + ")."
}

// outcomeUnknownError returns the error for a write that may have been carried out. It describes the
// attempt in doubt, because later attempts changed nothing.
func (s *callState) outcomeUnknownError() *Error {
	failure, id := s.lastInDoubt, s.request.id
	why := strings.TrimSuffix(failure.Detail, ".")
	if failure.Code == CodeUnreachable {
		why = failure.Meta.Endpoint + ": " + why
	}
	e := &Error{
		Code:       apiv1.CodeOutcomeUnknown,
		Status:     failure.Status,
		RequestID:  id,
		Meta:       failure.Meta,
		cause:      failure.Error,
		Detail:     "The request may or may not have been applied (" + why + ").",
		Next:       "Send the same request again with request id " + id + ". It will be applied at most once.",
		userAdvice: failure.userAdvice,
	}
	if s.lastIsolated != nil {
		e.Detail += " " + s.lastIsolated.Detail
	}
	if id == "" { // a change of membership
		e.Next = "Check the cluster's members, and send the request again if it is still needed."
	}
	e.Meta.RequestID = id
	e.Meta.Attempts = s.attempts
	return e
}

// staleIdleTime is how long a connection must have been idle to be suspect: meanwhile a laptop may have
// changed its network, or a NAT may have forgotten it.
const staleIdleTime = 10 * time.Second

// send sends one HTTP request. If its connection has gone silent, the next request gets a new one.
// nothingSent is true if the request never got a connection. A custom transport may not support httptrace, so it must
// have asked for one. The built-in transport doesn't even ask if the context has just ended.
func (c *Client) send(httpRequest *http.Request) (_ *http.Response, nothingSent bool, _ error) {
	var connRequested, accepted atomic.Bool
	var connInfo atomic.Pointer[httptrace.GotConnInfo]
	ctx := httptrace.WithClientTrace(httpRequest.Context(), &httptrace.ClientTrace{
		GetConn: func(string) { connRequested.Store(true) },
		GotConn: func(info httptrace.GotConnInfo) { connInfo.Store(&info) },

		TLSHandshakeStart: func() { accepted.Store(true) },
	})
	start := time.Now()
	response, err := c.http.Do(httpRequest.WithContext(ctx))
	if err == nil {
		if c.discovery != nil {
			c.discovery.updateMembers(httpRequest.URL, response.Header)
		}
		return response, false, nil
	}
	if accepted.Load() && isTimeout(err) {
		c.anyNodeWasSlow.Store(true)
	}

	info := connInfo.Load()
	if info == nil {
		_, isBuiltIn := c.http.Transport.(*proxy.Transport)
		return nil, isBuiltIn || connRequested.Load(), err
	}
	cause := context.Cause(ctx)
	timedOut := errors.Is(cause, context.DeadlineExceeded) || errors.As(cause, new(unresponsiveError))
	conn, isTLS := info.Conn.(*tls.Conn)
	if timedOut && time.Since(start) >= healthCheckDelay && isTLS && conn.ConnectionState().NegotiatedProtocol == "h2" {
		// The transport closes an HTTP/1.1 connection when its request is abandoned, but would keep sending requests
		// into a dead HTTP/2 connection to a proxy. Closing the TLS layer would wait to send an alert.
		_ = conn.NetConn().Close()
	}
	if info.IdleTime >= staleIdleTime && !errors.Is(cause, context.Canceled) {
		// The other idle connections may be as dead, and each would cost an attempt.
		c.http.CloseIdleConnections()
	}
	return nil, false, err
}
