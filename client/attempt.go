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
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// The most bytes that the client reads of a successful answer and of an error.
const (
	maxAnswer  = 64 << 20
	maxProblem = 64 << 10
)

// reply is a successful answer before decoding.
type reply struct {
	meta Meta
	body []byte
}

// fault describes a failed attempt.
type fault struct {
	*Error
	// unknown is true if the request may have been carried out.
	unknown bool
	// again is true if another attempt may succeed.
	again bool
	// elsewhere is true if the call should not try this endpoint again.
	elsewhere bool
	// decided is true if the cluster has refused this request id, which settles any earlier doubt.
	decided bool
	// after is the wait that the node asked for in Retry-After.
	after time.Duration
}

// try makes one attempt at one endpoint.
func (c *Client) try(ctx context.Context, endpoint string, r *request) (*reply, *fault) {
	if r.streams() {
		return c.tryStream(ctx, endpoint, r)
	}
	limit := c.attempt
	if r.once {
		limit = c.timeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit+r.wait)
	defer cancel()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	c.watch(ctx, endpoint, r, end)
	hr, err := c.build(ctx, endpoint, r)
	if err != nil {
		return nil, &fault{Error: refused(err)}
	}
	answer, nothingSent, err := c.send(hr)
	if err != nil {
		return nil, broken(endpoint, r, silent(ctx, err), nothingSent)
	}
	defer func() {
		// Drain the body, so that the connection can be reused.
		_, _ = io.CopyN(io.Discard, answer.Body, maxProblem)
		_ = answer.Body.Close()
	}()
	got, f := read(endpoint, r, answer)
	c.see(r, hr, metaOf(answer.Header))
	if f == nil {
		f = c.prove(r, answer.Header, got)
	}
	if f != nil {
		return nil, f
	}
	return got, nil
}

// see tracks the highest log index that the client has seen. A new write always gets a higher index
// than an earlier answer. A lower one means that the cluster went back to older data, so see calls
// Options.SetBack.
func (c *Client) see(r *request, sent *http.Request, m Meta) {
	if r.key == "" || m.Index == 0 || m.Repeated || m.DryRun {
		return
	}
	before, _ := strconv.ParseUint(sent.Header.Get("Licet-Seen"), 10, 64) // 0 if the header is absent
	if m.Index < before {
		if c.seen.CompareAndSwap(before, m.Index) && c.setBack != nil {
			c.setBack(before, m.Index)
		}
		return
	}
	for now := c.seen.Load(); now < m.Index && !c.seen.CompareAndSwap(now, m.Index); now = c.seen.Load() {
	}
}

func (c *Client) build(ctx context.Context, endpoint string, r *request) (*http.Request, error) {
	var body io.Reader
	if r.body != nil {
		body = bytes.NewReader(r.body)
	}
	hr, err := http.NewRequestWithContext(ctx, r.method, r.url(endpoint), body)
	if err != nil {
		return nil, err
	}
	token := c.token
	if token == "" && c.currentToken != nil {
		token = c.currentToken()
	}
	if token != "" {
		hr.Header.Set("Authorization", "Bearer "+token)
	}
	if r.body != nil || r.source != nil {
		hr.Header.Set("Content-Type", cmp.Or(r.kind, jsonType))
	}
	for _, h := range [][2]string{
		{"Idempotency-Key", r.key}, {"If-Match", r.match}, {"Licet-Handle", r.handle}, {"Licet-Sender", r.sender},
	} {
		if h[1] != "" {
			hr.Header.Set(h[0], h[1])
		}
	}
	c.nameCluster(hr.Header, endpoint, r)
	c.askForProofs(hr.Header, r)
	c.askForAnchor(ctx, hr.Header, r)
	if r.patient {
		hr.Header.Set("Licet-May-Wait", "true")
	}
	if deadline, ok := ctx.Deadline(); ok && (!r.here || r.changes) {
		// Make the node time out before the client does, because its error says more.
		left := time.Until(deadline)
		left -= min(left/10, 250*time.Millisecond)
		hr.Header.Set("Licet-Timeout-Ms", strconv.FormatInt(min(max(left.Milliseconds(), 1), 3600_000), 10))
	}
	return hr, nil
}

// broken returns the fault for an attempt that got no answer. Its Detail holds only the bare
// reason.
func broken(endpoint string, r *request, err error, nothingSent bool) *fault {
	f := &fault{Error: &Error{Code: CodeUnreachable, Detail: reason(err), Meta: Meta{Endpoint: endpoint}, cause: err}}
	f.unknown = r.changes && !nothingSent
	f.again = !f.unknown || !r.once
	return f
}

// reason returns a short text for a network error, without the method, address and system call.
func reason(err error) string {
	var timeout net.Error
	if errors.Is(err, context.DeadlineExceeded) || errors.As(err, &timeout) && timeout.Timeout() {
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

// read turns an HTTP response into a reply or a fault.
func read(endpoint string, r *request, answer *http.Response) (*reply, *fault) {
	meta := metaOf(answer.Header)
	meta.Endpoint = endpoint
	if answer.StatusCode/100 != 2 {
		return nil, readProblem(r, answer, meta)
	}
	body, err := readBody(answer.Body, maxAnswer)
	switch {
	case errors.Is(err, errTooLong):
		return nil, badAnswer(r, answer, meta, err.Error())
	case err != nil:
		return nil, broken(endpoint, r, err, false)
	case answer.StatusCode == http.StatusNoContent && len(body) == 0:
		return &reply{meta: meta}, nil
	}
	want := r.accept
	if want == "" {
		want = jsonType
	}
	if kind := mediaType(answer.Header); kind != want {
		return nil, badAnswer(r, answer, meta, fmt.Sprintf("%.60q instead of %s", kind, want))
	}
	if want == jsonType && !json.Valid(body) {
		return nil, badAnswer(r, answer, meta, "malformed JSON")
	}
	return &reply{meta: meta, body: body}, nil
}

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
func readProblem(r *request, answer *http.Response, meta Meta) *fault {
	body, err := readBody(answer.Body, maxProblem)
	var p apiv1.Problem
	switch kind := mediaType(answer.Header); {
	case kind != problemType:
		return badAnswer(r, answer, meta, fmt.Sprintf("%.60q instead of %s", kind, problemType))
	case err != nil || json.Unmarshal(body, &p) != nil || p.Code == "":
		return badAnswer(r, answer, meta, "an unreadable error document")
	}
	meta.RequestID = r.key
	f := &fault{Error: &Error{
		Code:      p.Code,
		Status:    answer.StatusCode,
		Detail:    p.Detail,
		Next:      p.Next,
		RequestID: r.key,
		Facts:     p.Facts,
		Rows:      p.Rows,
		Meta:      meta,
		Raw:       body,
	}}
	f.after = retryAfter(answer.Header)
	switch {
	case p.Code == apiv1.CodeOutcomeUnknown, p.Code == apiv1.CodeInternal:
		f.unknown = r.changes
		f.again = !f.unknown || !r.once
	case answer.StatusCode == http.StatusServiceUnavailable, answer.StatusCode == http.StatusTooManyRequests,
		p.Code == apiv1.CodeTimeout, p.Code == apiv1.CodeIndexTimeout:
		f.again = true
	case answer.StatusCode >= 500 && p.Code != apiv1.CodeUnsupported:
		// This may be a newer node's code, so assume that the write may have happened.
		f.unknown = r.changes
	default:
		f.decided = r.key != "" && answer.Header.Get("Idempotency-Key") == r.key
	}
	return f
}

// badAnswer returns the fault for a response that no licet node would send, such as a proxy's error
// page.
func badAnswer(r *request, answer *http.Response, meta Meta, what string) *fault {
	f := &fault{Error: &Error{
		Code: CodeBadAnswer, Status: answer.StatusCode, RequestID: r.key, Meta: meta,
		Detail: fmt.Sprintf("%s responded with status %d and %s.", meta.Endpoint, answer.StatusCode, what),
		Next:   "Check that the endpoint is a licet node, and that no proxy modifies its responses.",
	}}
	if strings.HasPrefix(meta.Endpoint, "http://") {
		f.Next += " If the node uses TLS, use https://."
	}
	passed := answer.StatusCode < 300 || answer.StatusCode >= 500
	f.unknown = r.changes && passed
	f.again = !f.unknown || !r.once
	f.elsewhere = !passed
	return f
}

// retryAfter returns the wait in the Retry-After header, or 0 if there is none.
func retryAfter(h http.Header) time.Duration {
	seconds, err := strconv.ParseUint(h.Get("Retry-After"), 10, 31)
	if err != nil {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

// askForAnchor has a Seat's checkouts, claims and renewals anchor its lease at the node (rule S1).
func (c *Client) askForAnchor(ctx context.Context, header http.Header, r *request) {
	if c.anchors && r.checks != nil && !awaitsStart(ctx) {
		header.Set("Licet-Ride-Out", "true")
	}
	if m := r.resumes; m != nil {
		header.Set("Licet-Resume", fmt.Sprintf("%d.%s", m.ID, m.Handle))
	}
}

// askForProofs sets the headers with which the client checks the cluster.
func (c *Client) askForProofs(header http.Header, r *request) {
	if r.checks != nil && (len(c.vendors) > 0 || c.provable) {
		header.Set("Licet-Prove", "true")
	}
	if len(c.vendors) > 0 || r.borrows || r.method == http.MethodGet || strings.HasSuffix(r.path, "/logins") {
		// Only these answers can have a proof, so the others save the header.
		header.Set("Licet-Proof-Version", "3")
	}
	if seen := c.seen.Load(); r.checks != nil && seen > 0 {
		header.Set("Licet-Seen", strconv.FormatUint(seen, 10))
	}
}
