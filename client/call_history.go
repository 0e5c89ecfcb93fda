package client

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file tracks the failed attempts of one API call, to decide whether another attempt is worthwhile and which error
// the caller gets. An attempt is "in doubt" if it has failed for the client, but the cluster may have applied it, for
// example because only the response was lost.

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
	connectionErr      error
	unknownCAEndpoints map[string]bool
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
	e.Next = connectionAdvice(h.connectionErr)
	if h.lacksCA(c) {
		e.Code = CodeUntrusted
		e.Next = unknownCAAdvice
		e.Detail = "The license server's certificate is from an unknown certificate authority (CA). " + e.Detail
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
