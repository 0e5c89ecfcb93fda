package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/oklog/ulid/v2"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/scim"
	"github.com/licet/licet/internal/system/lazy"
)

// exchange records one request and its response for the log, the metrics and the trace.
type exchange struct {
	http.ResponseWriter
	header header
	id     string
	actor  string
	route  string
	status int
	bytes  int64
	code   apiv1.Code
	began  time.Time
	// span is nil unless the exchange is traced.
	span trace.Span
}

// exchangeOf returns the exchange that observed has put around a response writer.
func exchangeOf(w http.ResponseWriter) *exchange { return w.(*exchange) }

// Unwrap is for http.ResponseController.
func (x *exchange) Unwrap() http.ResponseWriter { return x.ResponseWriter }

func (x *exchange) WriteHeader(status int) {
	if x.status == 0 {
		x.status = status
	}
	x.ResponseWriter.WriteHeader(status)
}

func (x *exchange) Write(p []byte) (int, error) {
	if x.status == 0 {
		x.status = http.StatusOK
	}
	n, err := x.ResponseWriter.Write(p) //nolint:gosec // G705: it is never HTML, and nosniff is set
	x.bytes += int64(n)
	return n, err
}

// observed is the outermost middleware. It assigns a request id, sets the common headers, recovers
// from panics, and logs and measures the request.
func (s *service) observed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		x := &exchange{ResponseWriter: w, header: header{all: w.Header()}, id: ulid.Make().String(), began: began}
		h := &x.header
		h.Set("Licet-Request-Id", x.id)
		h.Set("Licet-Node", s.Node.ID())
		// Responses can contain license keys.
		h.Set("Cache-Control", "no-store")
		h.Set("X-Content-Type-Options", "nosniff")
		s.Meter.Began()
		// gofail: var requestReceived struct{}
		defer func() {
			x.endSpan()
			s.Meter.Served(x.route, x.status, time.Since(began))
			if !s.Log.IsDebug() {
				return
			}
			s.Log.Debug("request", "request_id", x.id, "method", r.Method, "path", loggedPath(r), "status", x.status,
				"code", x.code, "bytes", x.bytes, "actor", x.actor, "remote", r.RemoteAddr, "took", time.Since(began))
		}()
		defer s.recovered(x, r)
		next.ServeHTTP(x, r)
	})
}

// recovered turns a handler's panic into an error response. It must be deferred.
func (s *service) recovered(x *exchange, r *http.Request) {
	fault := recover()
	if fault == nil {
		return
	}
	if err, ok := fault.(error); ok && errors.Is(err, http.ErrAbortHandler) {
		panic(fault)
	}
	s.Log.Error("a handler panicked", "request_id", x.id, "method", r.Method, "path", loggedPath(r),
		"panic", fault, "stack", string(debug.Stack()))
	if x.status != 0 {
		// Abort the connection, so that a partial response doesn't look complete.
		panic(http.ErrAbortHandler)
	}
	s.fail(x, r, problems.Newf(apiv1.CodeInternal,
		"The node had an internal error. Its log has the details under this request id."))
}

// reply writes a successful response.
func (s *service) reply(w *exchange, r *http.Request, a *answer) {
	if document, ok := a.body.(document); ok {
		w.header.Set("Content-Type", document.kind)
		send(w, a.status, document.text)
		return
	}
	if flow, ok := a.body.(stream); ok {
		w.header.Set("Content-Type", flow.kind)
		w.WriteHeader(a.status)
		if err := flow.write(w); err != nil {
			// Abort the connection, so that a partial response doesn't look complete.
			panic(http.ErrAbortHandler)
		}
		return
	}
	if a.body == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.header.Set("Content-Type", "application/json")
	if scim.Owns(r.URL.Path) {
		w.header.Set("Content-Type", scim.MediaType)
	}
	if err := encodeTo(wholeBody{w, a.status}, a.body); err != nil {
		s.fail(w, r, err)
	}
}

// wholeBody sends what is written to it as the response. A JSON encoder writes a value at once, or
// not at all, so its text needs no copy.
type wholeBody struct {
	to     *exchange
	status int
}

func (b wholeBody) Write(text []byte) (int, error) {
	send(b.to, b.status, text)
	return len(text), nil
}

// document is a response body that is already encoded.
type document struct {
	kind string
	text []byte
}

// stream is a response body that is sent while it is being produced.
type stream struct {
	kind  string
	write func(io.Writer) error
}

// fail writes an error as a problem response.
func (s *service) fail(w http.ResponseWriter, r *http.Request, err error) {
	p := problems.From(err)
	x := exchangeOf(w)
	x.code = p.Code
	h := w.Header()
	status := p.Status()
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden:
		if p.Challenge != "" {
			h.Set("WWW-Authenticate", p.Challenge)
		}
	case http.StatusServiceUnavailable, http.StatusTooManyRequests:
		h.Set("Retry-After", strconv.FormatInt(seconds(p.RetryAfter), 10))
	}
	if status >= http.StatusInternalServerError && p.Cause != nil {
		s.logFault(r, x, p)
	}
	h.Set("Content-Type", "application/problem+json")
	body := any(p.Body(x.id))
	if scim.Owns(r.URL.Path) {
		h.Set("Content-Type", scim.MediaType)
		body = scim.ErrorBody(p.Body(x.id), p.SCIMType)
	}
	text, err := encode(body)
	if err != nil {
		panic(err)
	}
	h.Del("Location")
	send(x, status, text)
}

// logFault logs the cause of a 5xx response. Expected node errors, such as overload or a missing
// leader, are only logged at debug level.
func (s *service) logFault(r *http.Request, x *exchange, p *problems.Problem) {
	level := hclog.Warn
	var known NodeError
	switch {
	case p.Code == apiv1.CodeInternal:
		level = hclog.Error
	case errors.As(p.Cause, &known):
		level = hclog.Debug
	}
	s.Log.Log(level, "request failed", "request_id", x.id, "method", r.Method, "path", loggedPath(r),
		"code", p.Code, "error", p.Cause)
}

func send(w *exchange, status int, text []byte) {
	w.header.Set("Content-Length", strconv.Itoa(len(text)))
	// gofail: var beforeAnswer struct{}
	w.WriteHeader(status)
	// Ignore the error: it only means that the client has gone.
	_, _ = w.Write(text)
}

func encode(body any) ([]byte, error) {
	var text bytes.Buffer
	err := encodeTo(&text, body)
	return text.Bytes(), err
}

func encodeTo(w io.Writer, body any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	return e.Encode(body)
}

// personInPath matches an account's name or id in a path.
var personInPath = lazy.Regexp(`(/accounts/|/Users/).+`)

// loggedPath returns the request path without personal names, because forgetting a person can't
// remove them from the logs.
func loggedPath(r *http.Request) string { return personInPath().ReplaceAllString(r.URL.Path, "$1*") }
