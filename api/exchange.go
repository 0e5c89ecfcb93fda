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

// This file writes responses, and logs and measures each request.

// exchange records one request and its response for the log, the metrics and the trace.
type exchange struct {
	http.ResponseWriter
	header    headerWriter
	id        string // unique to this attempt; sent as Licet-Request-Id
	actor     string // who sent the request, once they are authenticated
	routeName string
	status    int // 0 until the response has begun
	bodyBytes int64
	errorCode apiv1.Code
	startTime time.Time
	// span is nil unless the exchange is traced.
	span trace.Span
}

// exchangeOf returns the exchange that withObservability has put around a response writer.
func exchangeOf(w http.ResponseWriter) *exchange { return w.(*exchange) }

// Unwrap is for http.ResponseController.
func (e *exchange) Unwrap() http.ResponseWriter { return e.ResponseWriter }

func (e *exchange) WriteHeader(status int) {
	if e.status == 0 {
		e.status = status
	}
	e.ResponseWriter.WriteHeader(status)
}

func (e *exchange) Write(p []byte) (int, error) {
	if e.status == 0 {
		e.status = http.StatusOK
	}
	n, err := e.ResponseWriter.Write(p) //nolint:gosec // G705: it is never HTML, and nosniff is set
	e.bodyBytes += int64(n)
	return n, err
}

// withObservability is the outermost middleware. It assigns a request id, sets the common headers, recovers
// from panics, and logs and measures the request.
func (s *service) withObservability(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		startTime := time.Now()
		ex := &exchange{
			ResponseWriter: w,
			header:         headerWriter{headers: w.Header()},
			id:             ulid.Make().String(),
			startTime:      startTime,
		}
		header := &ex.header
		header.Set("Licet-Request-Id", ex.id)
		header.Set("Licet-Node", s.Node.ID())
		// Responses can contain license keys.
		header.Set("Cache-Control", "no-store")
		header.Set("X-Content-Type-Options", "nosniff")
		s.Meter.Began()
		// gofail: var requestReceived struct{}
		defer s.finishExchange(ex, r, startTime)
		defer s.recoverPanic(ex, r)
		next.ServeHTTP(ex, r)
	})
}

// finishExchange records a completed request in the trace, the metrics and the debug log.
func (s *service) finishExchange(ex *exchange, r *http.Request, startTime time.Time) {
	ex.endSpan()
	s.Meter.Served(ex.routeName, ex.status, time.Since(startTime))
	if !s.Log.IsDebug() {
		return
	}
	s.Log.Debug("request", "request_id", ex.id, "method", r.Method, "path", loggedPath(r), "status", ex.status,
		"code", ex.errorCode, "bytes", ex.bodyBytes, "actor", ex.actor, "remote", r.RemoteAddr,
		"took", time.Since(startTime))
}

// recoverPanic turns a handler's panic into an error response. It must be deferred.
func (s *service) recoverPanic(ex *exchange, r *http.Request) {
	value := recover()
	if value == nil {
		return
	}
	if err, ok := value.(error); ok && errors.Is(err, http.ErrAbortHandler) {
		panic(value) // the handler wants net/http to abort the connection
	}
	s.Log.Error("a handler panicked", "request_id", ex.id, "method", r.Method, "path", loggedPath(r),
		"panic", value, "stack", string(debug.Stack()))
	if ex.status != 0 {
		// Abort the connection, so that a partial response doesn't look complete.
		panic(http.ErrAbortHandler)
	}
	s.writeProblem(ex, r, problems.Newf(apiv1.CodeInternal,
		"The node had an internal error. Its log has the details under this request id."))
}

// writeResponse writes a successful response.
func (s *service) writeResponse(w *exchange, r *http.Request, resp *response) {
	if document, ok := resp.body.(encodedBody); ok {
		w.header.Set("Content-Type", document.mediaType)
		sendBody(w, resp.status, document.text)
		return
	}
	if stream, ok := resp.body.(streamedBody); ok {
		w.header.Set("Content-Type", stream.mediaType)
		w.WriteHeader(resp.status)
		if err := stream.write(w); err != nil {
			// Abort the connection, so that a partial response doesn't look complete.
			panic(http.ErrAbortHandler)
		}
		return
	}
	if resp.body == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.header.Set("Content-Type", "application/json")
	if scim.IsSCIMPath(r.URL.Path) {
		w.header.Set("Content-Type", scim.MediaType)
	}
	if err := writeJSON(bodyWriter{w, resp.status}, resp.body); err != nil {
		s.writeProblem(w, r, err)
	}
}

// bodyWriter sends the text of a single Write as the whole response. A JSON encoder calls Write once for a value,
// or not at all if encoding fails, so no extra buffer is needed.
type bodyWriter struct {
	exchange *exchange
	status   int
}

func (b bodyWriter) Write(text []byte) (int, error) {
	sendBody(b.exchange, b.status, text)
	return len(text), nil
}

// encodedBody is a response body that is already encoded.
type encodedBody struct {
	mediaType string
	text      []byte
}

// streamedBody is a response body that is sent while it is being produced.
type streamedBody struct {
	mediaType string
	write     func(io.Writer) error
}

// writeProblem writes an error as a JSON problem document (RFC 9457). The routes of SCIM, the protocol with which
// identity providers manage users, get that protocol's error format instead.
func (s *service) writeProblem(w http.ResponseWriter, r *http.Request, err error) {
	problem := problems.From(err)
	ex := exchangeOf(w)
	ex.errorCode = problem.Code
	header := w.Header()
	status := problem.Status()
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden:
		if problem.AuthChallenge != "" {
			header.Set("WWW-Authenticate", problem.AuthChallenge)
		}
	case http.StatusServiceUnavailable, http.StatusTooManyRequests:
		header.Set("Retry-After", strconv.FormatInt(ceilSeconds(problem.RetryAfter), 10))
	}
	if status >= http.StatusInternalServerError && problem.Cause != nil {
		s.logServerError(r, ex, problem)
	}
	header.Set("Content-Type", "application/problem+json")
	body := any(problem.Body(ex.id))
	if scim.IsSCIMPath(r.URL.Path) {
		header.Set("Content-Type", scim.MediaType)
		body = scim.ErrorBody(problem.Body(ex.id), problem.SCIMType)
	}
	text, err := encodeJSON(body)
	if err != nil {
		panic(err)
	}
	header.Del("Location") // the handler may have set it before it failed
	sendBody(ex, status, text)
}

// logServerError logs the cause of a 5xx response. Expected node errors, such as overload or a missing
// leader, are only logged at debug level.
func (s *service) logServerError(r *http.Request, ex *exchange, p *problems.Problem) {
	level := hclog.Warn
	var nodeErr NodeError
	switch {
	case p.Code == apiv1.CodeInternal:
		level = hclog.Error
	case errors.As(p.Cause, &nodeErr):
		level = hclog.Debug
	}
	s.Log.Log(level, "request failed", "request_id", ex.id, "method", r.Method, "path", loggedPath(r),
		"code", p.Code, "error", p.Cause)
}

func sendBody(w *exchange, status int, text []byte) {
	w.header.Set("Content-Length", strconv.Itoa(len(text)))
	// gofail: var beforeAnswer struct{}
	w.WriteHeader(status)
	// Ignore the error: it only means that the client has gone.
	_, _ = w.Write(text)
}

func encodeJSON(body any) ([]byte, error) {
	var text bytes.Buffer
	err := writeJSON(&text, body)
	return text.Bytes(), err
}

func writeJSON(w io.Writer, body any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	return e.Encode(body)
}

// personInPath matches an account's name or id in a path.
var personInPath = lazy.Regexp(`(/accounts/|/Users/).+`)

// loggedPath returns the request path without personal names, because erasing a person's data can't
// remove them from the logs.
func loggedPath(r *http.Request) string { return personInPath().ReplaceAllString(r.URL.Path, "$1*") }
