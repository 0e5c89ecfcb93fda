package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection/proxy"
)

// The most bytes that the client reads of a successful answer and of an error.
const (
	maxResponseBytes = 64 << 20
	maxProblemBytes  = 64 << 10
)

// reply is a successful answer before decoding.
type reply struct {
	meta Meta
	body []byte
}

// attemptFailure describes why one attempt of a call failed, and whether the call may be retried.
type attemptFailure struct {
	*Error
	inDoubt, retryable bool
	// excludeEndpoint is true if the call should not try this endpoint again.
	excludeEndpoint bool
	// rejectedByQuorum is true if the cluster has processed the request id and rejected the request. All attempts have
	// the same id, so this shows that no earlier attempt was carried out either.
	rejectedByQuorum bool
	// retryAfter is the wait that the node asked for in Retry-After.
	retryAfter time.Duration
}

// setInDoubt makes the failure retryable, unless it is in doubt and the request forbids a retry then.
func (f *attemptFailure) setInDoubt(r *request, mayHaveReachedNode bool) {
	f.inDoubt = r.mutates && mayHaveReachedNode
	f.retryable = !f.inDoubt || !r.noRetryInDoubt
}

// tryEndpoint makes one attempt at one endpoint.
func (c *Client) tryEndpoint(ctx context.Context, endpoint string, r *request) (*reply, *attemptFailure) {
	if r.isStreamed() {
		return c.tryStream(ctx, endpoint, r)
	}
	limit := c.attemptTimeout
	const largeBodyBytes = 1 << 20
	if r.noRetryInDoubt || len(r.body) > largeBodyBytes {
		limit = c.timeout // a second attempt is either impossible, or would be as slow
	}
	ctx, cancel := context.WithTimeout(ctx, limit+r.longPollTime)
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	ctx = httptrace.WithClientTrace(ctx, c.cancelIfUnresponsive(ctx, endpoint, r, abort))
	httpRequest, err := c.newHTTPRequest(ctx, endpoint, r)
	if err != nil {
		return nil, &attemptFailure{Error: invalidRequest(err)}
	}
	response, nothingSent, err := c.send(httpRequest)
	if err != nil {
		return nil, connectionFailure(endpoint, r, unresponsiveCause(ctx, err), nothingSent)
	}
	defer func() {
		// Drain the body, so that the connection can be reused.
		_, _ = io.CopyN(io.Discard, response.Body, maxProblemBytes)
		_ = response.Body.Close()
	}()
	meta := parseMeta(endpoint, response.Header)
	result, failure := readResponse(r, response, meta)
	c.trackLogIndex(r, httpRequest, meta)
	if warning := response.Header.Get("Licet-Warning"); warning != "" && c.onWarning != nil {
		c.onWarning(warning)
	}
	if failure == nil {
		failure = c.verifyResponse(r, response.Header, result)
	}
	if failure != nil {
		c.nameProxy(endpoint, failure.Error)
		return nil, failure
	}
	return result, nil
}

// nameProxy adds the proxy, if there is one, to the error for a page that no node has sent. A proxy that inspects TLS
// sends such a page if it rejects the node's certificate.
func (c *Client) nameProxy(endpoint string, e *Error) {
	used := c.ProxyUsed(endpoint)
	if e.Code != CodeBadAnswer || used == "" {
		return
	}
	e.Detail += " The request went through the proxy " + used + "."
	if e.Status >= http.StatusInternalServerError && strings.HasPrefix(endpoint, "https://") {
		e.Next = "The proxy may inspect TLS, and may not trust the cluster's CA. Ask your network administrator to " +
			"exempt the license server from TLS inspection, or to make the proxy trust that CA. " +
			"If that doesn't help, ask your license administrator whether the license server is running."
		e.userAdvice = e.Next
	}
}

// trackLogIndex records the highest Raft log index that the client has seen. A new write always gets a higher index
// than an earlier one. A lower index means that the cluster was rolled back to older data.
func (c *Client) trackLogIndex(r *request, sent *http.Request, meta Meta) {
	if r.id == "" || meta.Repeated || meta.DryRun || meta.Index == 0 {
		return
	}
	// Compare with the highest index at the time of sending, because concurrent calls may have raised it since.
	seenIndex, _ := strconv.ParseUint(sent.Header.Get("Licet-Seen"), 10, 64) // 0 if the header is absent
	if meta.Index < seenIndex {
		// If several concurrent calls notice the rollback, only the one that lowers the index reports it.
		lowered := c.highestLogIndex.CompareAndSwap(seenIndex, meta.Index)
		if lowered && c.onRollback != nil {
			c.onRollback(seenIndex, meta.Index)
		}
		return
	}
	storeMax(c.highestLogIndex, meta.Index)
}

// storeMax atomically raises highest to n, unless it is at least n already.
func storeMax(highest *atomic.Uint64, n uint64) {
	for {
		old := highest.Load()
		if old >= n || highest.CompareAndSwap(old, n) {
			return
		}
	}
}

func (c *Client) newHTTPRequest(ctx context.Context, endpoint string, r *request) (*http.Request, error) {
	var body io.Reader
	if r.body != nil {
		body = bytes.NewReader(r.body)
	}
	httpRequest, err := http.NewRequestWithContext(ctx, r.method, r.url(endpoint), body)
	if err != nil {
		return nil, err
	}
	if err := c.authorise(httpRequest); err != nil {
		return nil, err
	}
	if r.body != nil || r.uploadFrom != nil {
		httpRequest.Header.Set("Content-Type", cmp.Or(r.contentType, jsonType))
	}
	for _, header := range []struct{ name, value string }{
		{"Idempotency-Key", r.id}, {"Licet-Handle", r.handle}, {"Licet-Sender", r.sender},
	} {
		if header.value != "" {
			httpRequest.Header.Set(header.name, header.value)
		}
	}
	if r.revision != 0 {
		httpRequest.Header.Set("If-Match", fmt.Sprintf(`"%d"`, r.revision))
	}
	c.setClusterHeader(httpRequest.Header, endpoint, r)
	c.setProofHeaders(httpRequest.Header, r)
	c.setHomeNodeHeaders(ctx, httpRequest.Header, r)
	if r.mayBatch {
		httpRequest.Header.Set("Licet-May-Wait", "true")
	}
	if ctx.Value(syncedKey{}) != nil {
		httpRequest.Header.Set("Licet-Synced", "true")
	}
	if r.mayDefer {
		httpRequest.Header.Set("Licet-May-Defer", "true")
	}
	isLocalRead := r.nodeLocal && !r.mutates
	if deadline, ok := ctx.Deadline(); ok && !isLocalRead {
		// The node should time out slightly before the client does, because the node's error is more informative.
		left := time.Until(deadline)
		margin := min(left/10, 250*time.Millisecond)
		timeout := min(max(left-margin, time.Millisecond), time.Hour)
		httpRequest.Header.Set("Licet-Timeout-Ms", strconv.FormatInt(timeout.Milliseconds(), 10))
	}
	return httpRequest, nil
}

// acquiresOrRenewsSeats reports whether the request is a checkout, a claim, a renewal or a project conversion.
func (r *request) acquiresOrRenewsSeats() bool { return r.checkResponse != nil }

// setHomeNodeHeaders sets the headers that keep a lease working through a network partition (rule S1).
func (c *Client) setHomeNodeHeaders(ctx context.Context, header http.Header, r *request) {
	// Ask this node to become the home node, unless the job that needs the seat has yet to start.
	if c.wantsHomeNode && r.acquiresOrRenewsSeats() && !awaitsStart(ctx) {
		header.Set("Licet-Ride-Out", "true")
	}
	// Somebody else may have the seat by now, which a node on an old copy of its disk wouldn't know (rule S7).
	if c.hasLapsed != nil && strings.HasSuffix(r.path, "/renew") && c.hasLapsed() {
		header.Set("Licet-Lapsed", "true")
	}
	// A restarted program names its earlier lease, to get it back.
	if lease := r.resumeMark; lease != nil {
		header.Set("Licet-Resume", fmt.Sprintf("%d.%s", lease.ID, lease.Handle))
	}
}

// setProofHeaders asks for a proof, and sends the highest log index seen, so that the cluster notices a rollback.
func (c *Client) setProofHeaders(header http.Header, r *request) {
	verifiesProofs := len(c.vendorKeys) > 0
	if r.acquiresOrRenewsSeats() && (verifiesProofs || c.prefersProvableSeats) {
		header.Set("Licet-Prove", "true")
	}
	if verifiesProofs || r.mayBorrow || r.method == http.MethodGet || strings.HasSuffix(r.path, "/logins") {
		header.Set("Licet-Proof-Version", "3") // the newest format that this client knows
	}
	if seen := c.highestLogIndex.Load(); r.acquiresOrRenewsSeats() && seen > 0 {
		header.Set("Licet-Seen", strconv.FormatUint(seen, 10))
	}
}

func readResponse(r *request, response *http.Response, meta Meta) (*reply, *attemptFailure) {
	if response.StatusCode/100 != 2 {
		return nil, readProblem(r, response, meta)
	}
	body, err := readBody(response.Body, maxResponseBytes)
	switch {
	case errors.Is(err, errTooLong):
		return nil, badResponse(r, response, meta, err.Error())
	case err != nil:
		return nil, connectionFailure(meta.Endpoint, r, err, false)
	case response.StatusCode == http.StatusNoContent && len(body) == 0:
		return &reply{meta: meta}, nil
	}
	want := cmp.Or(r.accept, jsonType)
	if failure := checkMediaType(r, response, meta, want); failure != nil {
		return nil, failure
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

func checkMediaType(r *request, response *http.Response, meta Meta, want string) *attemptFailure {
	if kind, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type")); kind != want {
		return badResponse(r, response, meta, fmt.Sprintf("%.60q instead of %s", kind, want))
	}
	return nil
}

// readProblem decodes an error response, and decides from its code and status whether a retry can help.
func readProblem(r *request, response *http.Response, meta Meta) *attemptFailure {
	body, err := readBody(response.Body, maxProblemBytes)
	if failure := checkMediaType(r, response, meta, problemType); failure != nil {
		return failure
	}
	var problem apiv1.Problem
	if err != nil || json.Unmarshal(body, &problem) != nil || problem.Code == "" {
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
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 31); err == nil {
		failure.retryAfter = time.Duration(seconds) * time.Second
	}
	switch {
	case problem.Code == apiv1.CodeOutcomeUnknown, problem.Code == apiv1.CodeInternal:
		failure.setInDoubt(r, true)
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
		Next:   checkEndpointAdvice,
	}}
	if response.StatusCode >= http.StatusBadGateway {
		failure.Next += " A load balancer also responds like this if it reaches no node that is ready."
	}
	if strings.HasPrefix(meta.Endpoint, "http://") {
		failure.Next += " If the node uses TLS, use https://."
	}
	// A proxy sends a redirect or a 4xx instead of forwarding the request.
	mayHaveReachedNode := response.StatusCode < 300 || response.StatusCode >= 500
	failure.setInDoubt(r, mayHaveReachedNode)
	failure.excludeEndpoint = !mayHaveReachedNode
	return failure
}

// connectionFailure describes an attempt that got no response. Its Detail holds only the bare reason.
func connectionFailure(endpoint string, r *request, err error, nothingSent bool) *attemptFailure {
	e := &Error{Code: CodeUnreachable, Detail: describeNetworkError(err), Meta: Meta{Endpoint: endpoint}, cause: err}
	f := &attemptFailure{Error: e}
	if viaProxy, ok := errors.AsType[*proxy.Error](err); ok {
		e.Detail = viaProxy.Describe(describeNetworkError)
		nothingSent = nothingSent || viaProxy.Rejected()
		f.excludeEndpoint = viaProxy.Final()
	}
	f.setInDoubt(r, !nothingSent)
	return f
}

func isTimeout(err error) bool {
	netErr, ok := errors.AsType[net.Error](err)
	return ok && netErr.Timeout() || errors.Is(err, context.DeadlineExceeded)
}

// describeNetworkError returns a short text for a network error, without the method, address and system call.
func describeNetworkError(err error) string {
	if isTimeout(err) {
		return "timed out"
	}
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Err != nil {
		err = op.Err
	}
	if call, ok := errors.AsType[*os.SyscallError](err); ok {
		err = call.Err
	}
	return err.Error()
}

// Answer is the response to a successful call.
type Answer[T any] struct {
	Meta
	Value T
	// Raw is the JSON body as the node sent it, or nil if there is none.
	Raw json.RawMessage
}

// Meta holds the metadata of a response. Fields that a route does not supply are zero.
type Meta struct {
	// Index is the Raft index of the state that was read, or of the entry that held the write.
	Index uint64
	// Term is the Raft term of the state that was read.
	Term uint64
	// Node is the id of the node that responded, and Endpoint is its address.
	Node, Endpoint string
	// RequestID is the write's idempotency key (rule E1). It is empty for a read.
	RequestID string
	// ExchangeID identifies this attempt in the node's log.
	ExchangeID string
	// Age is the maximum age of the data in a stale read.
	Age time.Duration
	// Repeated is true if this is the recorded outcome of an earlier attempt with the same request
	// id.
	Repeated bool
	// DryRun is true if the write was a dry run and changed nothing.
	DryRun bool
	// Attempts is the number of attempts that the call needed.
	Attempts int
	// Revision is the revision of the object that was read. Pass it to WithRevision to make a later
	// write conditional (rule E4).
	Revision uint64
	// Date is the time of the response on the node's clock, in whole seconds.
	Date time.Time
}

func parseMeta(endpoint string, h http.Header) Meta {
	index, _ := strconv.ParseUint(h.Get("Licet-Index"), 10, 64)
	term, _ := strconv.ParseUint(h.Get("Licet-Term"), 10, 64)
	age, _ := strconv.ParseUint(h.Get("Licet-Age-Ms"), 10, 32)
	revision, _ := strconv.ParseUint(strings.Trim(h.Get("ETag"), `W/"`), 10, 64)
	date, _ := http.ParseTime(h.Get("Date"))
	return Meta{
		Endpoint:   endpoint,
		Revision:   revision,
		Date:       date,
		Index:      index,
		Term:       term,
		Node:       h.Get("Licet-Node"),
		RequestID:  h.Get("Idempotency-Key"),
		ExchangeID: h.Get("Licet-Request-Id"),
		Age:        time.Duration(age) * time.Millisecond,
		Repeated:   h.Get("Licet-Repeated") == "true",
		DryRun:     h.Get("Licet-Dry-Run") == "true",
	}
}
