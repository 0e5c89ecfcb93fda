package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file interprets the result of one attempt to call the API. For a failure, it decides whether another attempt may
// help, and whether the request is in doubt, which means that it may have been carried out all the same.

// readResponse turns an HTTP response into a reply or a failure.
func readResponse(endpoint string, r *request, response *http.Response) (*reply, *attemptFailure) {
	meta := parseMeta(response.Header)
	meta.Endpoint = endpoint
	if response.StatusCode/100 != 2 {
		return nil, readProblem(r, response, meta)
	}
	body, err := readBody(response.Body, maxResponseBytes)
	switch {
	case errors.Is(err, errTooLong):
		return nil, badResponse(r, response, meta, err.Error())
	case err != nil:
		const nothingSent = false // the node has responded, so it has received the request
		return nil, connectionFailure(endpoint, r, err, nothingSent)
	case response.StatusCode == http.StatusNoContent && len(body) == 0:
		return &reply{meta: meta}, nil
	}
	want := r.accept
	if want == "" {
		want = jsonType
	}
	if kind := mediaType(response.Header); kind != want {
		return nil, badResponse(r, response, meta, fmt.Sprintf("%.60q instead of %s", kind, want))
	}
	if want == jsonType && !json.Valid(body) {
		return nil, badResponse(r, response, meta, "malformed JSON")
	}
	return &reply{meta: meta, body: body}, nil
}

// errTooLong is always wrapped, to read "a body longer than N bytes".
var errTooLong = errors.New("a body longer")

func readBody(body io.Reader, limit int64) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(body, limit+1))
	if err == nil && int64(len(text)) > limit {
		err = fmt.Errorf("%w than %d bytes", errTooLong, limit)
	}
	return text, err
}

func mediaType(h http.Header) string {
	kind, _, _ := mime.ParseMediaType(h.Get("Content-Type"))
	return kind
}

// readProblem decodes an error response, and decides from its code and status whether a retry can
// help.
func readProblem(r *request, response *http.Response, meta Meta) *attemptFailure {
	body, err := readBody(response.Body, maxProblemBytes)
	var problem apiv1.Problem
	switch kind := mediaType(response.Header); {
	case kind != problemType:
		return badResponse(r, response, meta, fmt.Sprintf("%.60q instead of %s", kind, problemType))
	case err != nil || json.Unmarshal(body, &problem) != nil || problem.Code == "":
		return badResponse(r, response, meta, "an unreadable error document")
	}
	meta.RequestID = r.id
	failure := &attemptFailure{Error: &Error{
		Code:      problem.Code,
		Status:    response.StatusCode,
		Detail:    problem.Detail,
		Next:      problem.Next,
		RequestID: r.id,
		Facts:     problem.Facts,
		Rows:      problem.Rows,
		Meta:      meta,
		Raw:       body,
	}}
	failure.retryAfter = retryAfter(response.Header)
	switch {
	case problem.Code == apiv1.CodeOutcomeUnknown, problem.Code == apiv1.CodeInternal:
		failure.inDoubt = r.mutates
		failure.allowRetryIfSafe(r)
	case response.StatusCode == http.StatusServiceUnavailable, response.StatusCode == http.StatusTooManyRequests,
		problem.Code == apiv1.CodeTimeout, problem.Code == apiv1.CodeIndexTimeout:
		failure.retryable = true
	case response.StatusCode >= 500 && problem.Code != apiv1.CodeUnsupported:
		// This may be a newer node's code, so assume that the write may have happened.
		failure.inDoubt = r.mutates
	default:
		// The node echoes the request id if the rejection is the cluster's decision about that id.
		failure.rejectedByQuorum = r.id != "" && response.Header.Get("Idempotency-Key") == r.id
	}
	return failure
}

// badResponse returns the failure for a response that no licet node would send, such as a proxy's error page.
func badResponse(r *request, response *http.Response, meta Meta, description string) *attemptFailure {
	failure := &attemptFailure{Error: &Error{
		Code: CodeBadAnswer, Status: response.StatusCode, RequestID: r.id, Meta: meta,
		Detail: fmt.Sprintf("%s responded with status %d and %s.", meta.Endpoint, response.StatusCode, description),
		Next:   "Check that the endpoint is a licet node, and that no proxy modifies its responses.",
	}}
	if response.StatusCode >= http.StatusBadGateway {
		failure.Next += " A load balancer also responds like this if it reaches no node that is ready."
	}
	if strings.HasPrefix(meta.Endpoint, "http://") {
		failure.Next += " If the node uses TLS, use https://."
	}
	// A proxy sends a redirect or a 4xx instead of forwarding the request. With other statuses, it may have forwarded
	// it.
	mayHaveReachedNode := response.StatusCode < 300 || response.StatusCode >= 500
	failure.inDoubt = r.mutates && mayHaveReachedNode
	failure.allowRetryIfSafe(r)
	failure.excludeEndpoint = !mayHaveReachedNode
	return failure
}

// retryAfter returns the wait in the Retry-After header, or 0 if there is none.
func retryAfter(h http.Header) time.Duration {
	seconds, err := strconv.ParseUint(h.Get("Retry-After"), 10, 31)
	if err != nil {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

// connectionFailure describes an attempt that got no response. Its Detail holds only the bare reason.
func connectionFailure(endpoint string, r *request, err error, nothingSent bool) *attemptFailure {
	e := &Error{Code: CodeUnreachable, Detail: describeNetworkError(err), Meta: Meta{Endpoint: endpoint}, cause: err}
	f := &attemptFailure{Error: e}
	f.inDoubt = r.mutates && !nothingSent
	f.allowRetryIfSafe(r)
	return f
}

// describeNetworkError returns a short text for a network error, without the method, address and system call.
func describeNetworkError(err error) string {
	var netErr net.Error
	networkTimeout := errors.As(err, &netErr) && netErr.Timeout()
	if networkTimeout || errors.Is(err, context.DeadlineExceeded) {
		return "timed out"
	}
	var request *url.Error
	if errors.As(err, &request) {
		err = request.Err
	}
	var op *net.OpError
	if errors.As(err, &op) && op.Err != nil {
		err = op.Err
	}
	var call *os.SyscallError
	if errors.As(err, &call) {
		err = call.Err
	}
	return err.Error()
}
