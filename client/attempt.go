package client

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"
)

// A call of the API consists of one or more attempts, possibly at different nodes. This file makes a single attempt.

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
	// inDoubt is true if the request may have been carried out.
	inDoubt bool
	// retryable is true if another attempt may succeed.
	retryable bool
	// excludeEndpoint is true if the call should not try this endpoint again.
	excludeEndpoint bool
	// rejectedByQuorum is true if the cluster has processed the request id and rejected the request. All attempts have
	// the same id, so this shows that no earlier attempt was carried out either.
	rejectedByQuorum bool
	// retryAfter is the wait that the node asked for in Retry-After.
	retryAfter time.Duration
}

// allowRetryIfSafe makes the failure retryable, unless its outcome is unknown and the request forbids a retry then.
func (f *attemptFailure) allowRetryIfSafe(r *request) {
	isUnsafe := f.inDoubt && r.noRetryInDoubt
	f.retryable = !isUnsafe
}

// tryEndpoint makes one attempt at one endpoint.
func (c *Client) tryEndpoint(ctx context.Context, endpoint string, r *request) (*reply, *attemptFailure) {
	if r.isStreamed() {
		return c.tryStream(ctx, endpoint, r)
	}
	limit := c.attemptTimeout
	if r.noRetryInDoubt {
		limit = c.timeout // an attempt that times out can't be retried, so it gets the time of the whole call
	}
	ctx, cancel := context.WithTimeout(ctx, limit+r.longPollTime)
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	c.cancelIfUnresponsive(ctx, endpoint, r, abort)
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
	result, failure := readResponse(endpoint, r, response)
	c.trackLogIndex(r, httpRequest, parseMeta(response.Header))
	if failure == nil {
		failure = c.verifyResponse(r, response.Header, result)
	}
	if failure != nil {
		return nil, failure
	}
	return result, nil
}

// trackLogIndex records the highest Raft log index that the client has seen. A new write always gets a higher index
// than an earlier one. A lower index means that the cluster was rolled back to older data, so trackLogIndex calls
// onRollback, which is Options.SetBack.
func (c *Client) trackLogIndex(r *request, sent *http.Request, meta Meta) {
	isNewWrite := r.id != "" && !meta.Repeated && !meta.DryRun
	if !isNewWrite || meta.Index == 0 {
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
