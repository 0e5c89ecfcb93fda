package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// call sends a request and decodes the answer.
func call[T any](ctx context.Context, c *Client, r *request) (_ *Answer[T], err error) {
	a := new(Answer[T])
	if a.Raw, err = c.callInto(ctx, r, &a.Meta, &a.Value); err != nil {
		return nil, err
	}
	return a, nil
}

// callInto is the part of call that needs no type. A program has a copy of the rest for each type of answer.
func (c *Client) callInto(ctx context.Context, r *request, meta *Meta, value any) (raw []byte, _ error) {
	if r.refusal != nil {
		return nil, r.refusal
	}
	got, failed := c.do(ctx, r)
	if failed != nil {
		return nil, failed
	}
	*meta = got.meta
	if len(got.body) == 0 {
		return got.body, nil
	}
	if text, ok := value.(*[]byte); ok {
		*text = got.body
		return nil, nil
	}
	if err := json.Unmarshal(got.body, value); err != nil {
		r.inDoubt = true
		return nil, undecodable(r, got.meta, err)
	}
	return got.body, nil
}

// undecodable returns the error for a successful answer that the client can't decode. For a write,
// it reports an unknown outcome instead of a failure.
func undecodable(r *request, meta Meta, err error) *Error {
	e := &Error{
		Code: CodeBadAnswer, Detail: fmt.Sprintf("%s sent an unexpected response: %v.", meta.Endpoint, err),
		Next: "Check that the client and the nodes have compatible versions.", RequestID: r.key, Meta: meta, cause: err,
	}
	if r.changes {
		e.Code = apiv1.CodeOutcomeUnknown
	}
	return e
}

// history records the results of a call's attempts.
type history struct {
	begun              time.Time
	attempts, internal int
	// doubt is the last attempt that may have been carried out.
	doubt *fault
	// last is the latest fault. lastProblem is the latest fault that came with an answer.
	last, lastProblem *fault
	// alone is the latest refusal by an isolated node.
	alone *fault
	// silent maps each endpoint that did not answer to the reason.
	silent map[string]string
	// why is the latest connection error. A timeout never replaces an earlier error.
	why error
	// strangers are the endpoints whose certificate comes from an unknown authority.
	strangers map[string]bool
	// otherCluster is true if a node of another cluster has responded.
	otherCluster bool
	// delayReported is true once Options.Waiting has been called.
	delayReported bool
}

func (h *history) add(endpoint string, f *fault) {
	h.last = f
	if f.unknown {
		h.doubt = f
	}
	if f.Code == apiv1.CodeInternal {
		h.internal++
	}
	if f.Code != CodeUnreachable {
		h.lastProblem = f
		return
	}
	h.otherCluster = h.otherCluster || errors.Is(f.cause, errOtherCluster)
	if h.why == nil || !f.elsewhere && !errors.Is(f.cause, context.DeadlineExceeded) {
		h.why = f.cause
	}
	if h.silent == nil {
		h.silent = make(map[string]string)
		h.strangers = make(map[string]bool)
	}
	if unknownAuthority(f.cause) {
		h.strangers[endpoint] = true
	}
	if _, known := h.silent[endpoint]; known && errors.Is(f.cause, context.DeadlineExceeded) {
		// Keep the endpoint's earlier error, which says more than a timeout.
		return
	}
	h.silent[endpoint] = f.Detail
}

// do tries the endpoints in turn until the request has a final answer or times out.
func (c *Client) do(parent context.Context, r *request) (*reply, *Error) {
	ctx, cancel := context.WithTimeout(parent, c.timeout+r.wait)
	defer cancel()
	deadline, _ := ctx.Deadline()
	if r.streams() {
		ctx = parent
	}
	c = c.current()
	t := newRotation(c.endpoints, c.first())
	h := &history{begun: time.Now()}
	for {
		now := time.Now()
		s, wait := t.next(now)
		over := s == nil || r.here && s.failed > 0 || h.hopeless(c)
		if over || !now.Add(wait+h.reserve(r, c)).Before(deadline) || !sleep(ctx, wait) {
			return nil, h.verdict(parent, r, c)
		}
		h.attempts++
		got, f := c.tryRefreshing(ctx, s.endpoint, r)
		if f == nil || f.Raw != nil {
			c.answered.Store(true)
		}
		if f == nil {
			c.preferred.Store(&s.endpoint)
			got.meta.Attempts = h.attempts
			return got, nil
		}
		h.add(s.endpoint, f)
		r.failed(f)
		if !f.again {
			return h.finalAnswer(r)
		}
		c.turnAway(ctx, t, s, r, h)
		c, t = c.startOver(t, h)
		c.reportDelay(h, deadline)
	}
}

// failed notes a failed attempt. A response without a valid proof may still come from a write that was applied.
func (r *request) failed(f *fault) {
	r.patient = false
	r.inDoubt = r.inDoubt || f.unknown || f.Code == CodeUnproven
}

// reportDelay tells the application once that a request is taking long, and why.
func (c *Client) reportDelay(h *history, deadline time.Time) {
	if c.waiting != nil && !h.delayReported && time.Since(h.begun) >= reportDelayAfter {
		h.delayReported = true
		c.waiting(h.reason(c), time.Until(deadline))
	}
}

// turnAway decides when the stop that has just failed is tried again, and which comes next.
func (c *Client) turnAway(ctx context.Context, t *rotation, s *stop, r *request, h *history) {
	f := h.last
	s.failure(time.Now(), f.after)
	s.out = f.elsewhere || c.oneRound
	if len(r.ending) > 0 {
		// A request into a dead connection would be in doubt, but a connection that can't be opened leaves none.
		c.http.CloseIdleConnections()
	}
	var deserted silentError
	switch {
	case errors.As(f.cause, &deserted):
		if i := slices.Index(c.endpoints, deserted.answers); !t.stops[i].out {
			t.turn = i
		}
	case r.hurried && f.Isolated():
		s.out = true
		r.isolated = append(r.isolated, s.endpoint)
		c.leaveAlone(ctx, t, h)
	}
}

// untrusted reports whether the client lacks the nodes' authority, so that waiting won't help. One
// stranger among nodes that are down may just have a wrong certificate.
func (h *history) untrusted(c *Client) bool {
	return h.lastProblem == nil && h.doubt == nil && 2*len(h.strangers) >= len(c.endpoints)
}

// reserve returns how much time must remain to start another attempt. Once a node has said that a
// write was not done, a last attempt that timed out would make the outcome unknown.
func (h *history) reserve(r *request, c *Client) time.Duration {
	if r.changes && h.lastProblem != nil && h.doubt == nil {
		return min(time.Second, c.timeout/4)
	}
	return 0
}

// reportDelayAfter is how long a call tries before it calls Options.Waiting.
const reportDelayAfter = 2 * time.Second

// finalAnswer returns the result of a call whose last fault is not worth a retry.
func (h *history) finalAnswer(r *request) (*reply, *Error) {
	f := h.last
	f.Meta.Attempts = h.attempts
	switch {
	case h.doubt == nil || f.decided:
		return nil, f.Error
	case r.gone(f):
		return &reply{meta: f.Meta}, nil
	default:
		return nil, h.outcomeUnknown(r)
	}
}

// gone reports whether the retry of a member's removal found the member gone, so that the earlier
// attempt must have worked.
func (r *request) gone(f *fault) bool {
	return r.method == "DELETE" && r.key == "" && f.Code == apiv1.CodeMemberNotFound
}

// verdict returns the error for a call that has run out of time or endpoints.
func (h *history) verdict(ctx context.Context, r *request, c *Client) *Error {
	if h.doubt != nil {
		return h.outcomeUnknown(r)
	}
	if h.lastProblem != nil {
		h.lastProblem.Meta.Attempts = h.attempts
		return h.lastProblem.Error
	}
	e := &Error{
		Code: CodeUnreachable, Detail: h.silence(c), RequestID: r.key, Meta: Meta{RequestID: r.key, Attempts: h.attempts}, cause: ctx.Err(),
	}
	if h.last != nil {
		e.cause = errors.Join(e.cause, h.last.cause)
	}
	e.Next = adviceOn(h.why)
	if h.untrusted(c) {
		e.Code = CodeUntrusted
		e.Next = adviceOnAuthority
		e.Detail = "The license server's certificate is from an unknown certificate authority (CA). " + e.Detail
	}
	return e
}

// reason says why the call has not succeeded yet.
func (h *history) reason(c *Client) string {
	if h.lastProblem != nil {
		return h.lastProblem.Detail
	}
	return h.silence(c)
}

// silence returns a sentence that says why each endpoint did not answer.
func (h *history) silence(c *Client) string {
	var reasons []string
	for _, endpoint := range c.endpoints {
		if reason, ok := h.silent[endpoint]; ok {
			reasons = append(reasons, endpoint+": "+reason)
		}
	}
	switch {
	case len(reasons) == 0:
		return "The request timed out before a license server could be contacted."
	case len(c.endpoints) == 1:
		return c.endpoints[0] + " is not responding (" + h.silent[c.endpoints[0]] + ")."
	}
	return "No license server responded (" + strings.Join(reasons, "; ") + ")."
}

// outcomeUnknown returns the error for a write that may have been carried out. It describes the
// attempt in doubt, because later attempts changed nothing.
func (h *history) outcomeUnknown(r *request) *Error {
	why := strings.TrimSuffix(h.doubt.Detail, ".")
	if h.doubt.Code == CodeUnreachable {
		why = h.doubt.Meta.Endpoint + ": " + why
	}
	e := &Error{
		Code: apiv1.CodeOutcomeUnknown, Status: h.doubt.Status, RequestID: r.key, Meta: h.doubt.Meta, cause: h.doubt.Error,
		Detail: "The request may or may not have been applied (" + why + ").",
		Next:   "Send the same request again with request id " + r.key + ". It will be applied at most once.",
	}
	if h.alone != nil {
		e.Detail += " " + h.alone.Detail
	}
	if r.key == "" {
		e.Next = "Check the cluster's members, and send the request again if it is still needed."
	}
	e.Meta.RequestID = r.key
	e.Meta.Attempts = h.attempts
	return e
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

// hopeless reports whether further attempts can only fail in the same way.
func (h *history) hopeless(c *Client) bool {
	return h.internal > 2*len(c.endpoints) || h.untrusted(c) && len(h.silent) == len(c.endpoints)
}
