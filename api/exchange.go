package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/oklog/ulid/v2"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/scim"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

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
	span      trace.Span // nil unless the exchange is traced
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

// withObservability is the outermost middleware. It also assigns a request id, and recovers from panics.
func (s *service) withObservability(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ex := &exchange{
			ResponseWriter: w,
			header:         headerWriter{headers: w.Header()},
			id:             ulid.Make().String(),
			startTime:      time.Now(),
		}
		header := &ex.header
		header.Set("Licet-Request-Id", ex.id)
		header.Set("Licet-Node", s.Node.ID())
		// Responses can contain license keys.
		header.Set("Cache-Control", "no-store")
		header.Set("X-Content-Type-Options", "nosniff")
		s.Meter.Began()
		// gofail: var requestReceived struct{}
		defer s.finishExchange(ex, r)
		defer s.recoverPanic(ex, r)
		next.ServeHTTP(ex, r)
	})
}

func (s *service) finishExchange(ex *exchange, r *http.Request) {
	ex.endSpan()
	s.Meter.Served(ex.routeName, ex.status, time.Since(ex.startTime))
	if s.Log.IsDebug() {
		s.Log.Debug("request", "request_id", ex.id, "method", r.Method, "path", loggedPath(r), "status", ex.status,
			"code", ex.errorCode, "bytes", ex.bodyBytes, "actor", ex.actor, "remote", r.RemoteAddr,
			"took", time.Since(ex.startTime))
	}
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
	s.writeProblem(ex, r, problems.Internal())
}

func (s *service) writeResponse(w *exchange, r *http.Request, status int, body any) {
	switch body := body.(type) {
	case nil:
		w.WriteHeader(http.StatusNoContent)
	case encodedBody:
		w.header.Set("Content-Type", body.mediaType)
		sendBody(w, status, body.text)
	case streamedBody:
		w.header.Set("Content-Type", body.mediaType)
		w.WriteHeader(status)
		if err := body.write(w); err != nil {
			// Abort the connection, so that a partial response doesn't look complete.
			panic(http.ErrAbortHandler)
		}
	default:
		w.header.Set("Content-Type", "application/json")
		if scim.IsSCIMPath(r.URL.Path) {
			w.header.Set("Content-Type", scim.MediaType)
		}
		if err := writeJSON(bodyWriter{w, status}, body); err != nil {
			s.writeProblem(w, r, err)
		}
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

type encodedBody struct {
	mediaType string
	text      []byte
}

type streamedBody struct {
	mediaType string
	write     func(io.Writer) error
}

// wordedFor returns a problem in words that the caller knows.
func (s *service) wordedFor(c *call, problem *problems.Problem) *problems.Problem {
	customer := c.principal.Scope.Customer
	if c.principal.Role == roles.Client && customer != "" && s.Node.View().IsPrivateBuyer(customer) {
		return problem.ForPrivateBuyer()
	}
	return problem.ForRole(c.principal)
}

// writeProblem writes an error as a problem document (RFC 9457), or in SCIM's own format on its routes.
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
		level := hclog.Warn
		if problem.Code == apiv1.CodeInternal {
			level = hclog.Error
		} else if _, isNodeError := errors.AsType[NodeError](problem.Cause); isNodeError {
			level = hclog.Debug // overload or a missing leader is to be expected
		}
		s.Log.Log(level, "request failed", "request_id", ex.id, "method", r.Method, "path", loggedPath(r),
			"code", problem.Code, "error", problem.Cause)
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

func sendBody(w *exchange, status int, text []byte) {
	w.header.Set("Content-Length", strconv.Itoa(len(text)))
	// gofail: var beforeAnswer struct{}
	w.WriteHeader(status)
	_, _ = w.Write(text) // an error only means that the client has gone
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

var personInPath = lazy.Regexp(`(/accounts/|/Users/).+`)

// loggedPath returns the path without an account's name or id, because an erasure can't remove those from the logs.
func loggedPath(r *http.Request) string { return personInPath().ReplaceAllString(r.URL.Path, "$1*") }

// headerWriter sets the headers of a response more cheaply than http.Header.Set, which canonicalises each name and
// allocates a slice for each value. Callers must pass names in their canonical form, such as "Content-Type".
type headerWriter struct {
	headers http.Header
	// slots stores the values of the first headers. A response has about ten.
	slots     [12]string
	usedSlots int
}

// Set replaces a header.
func (h *headerWriter) Set(name, value string) {
	if h.usedSlots == len(h.slots) {
		h.headers[name] = []string{value}
		return
	}
	slot := h.usedSlots
	h.usedSlots++
	h.slots[slot] = value
	// The slice has a capacity of 1, so that appending to it can't overwrite the next header.
	h.headers[name] = h.slots[slot : slot+1 : slot+1]
}

// Del removes a header.
func (h *headerWriter) Del(name string) { delete(h.headers, name) }

// buildPage converts up to limit rows. Callers fetch one more, and if that exists, next is the key of the last row.
// It fails if ctx has ended.
func buildPage[T, Row any, K comparable](
	ctx context.Context, found []T, limit int, toAPI func(T) Row, key func(Row) K,
) (rows []Row, next K, err error) {
	rows = make([]Row, min(limit, len(found)))
	for i := range rows {
		if err := ctx.Err(); err != nil {
			return nil, next, err
		}
		rows[i] = toAPI(found[i])
	}
	if len(found) > limit {
		next = key(rows[limit-1])
	}
	return rows, next, ctx.Err()
}

// fetchMatching reads page after page until it has limit+1 rows that the caller may see, or the rows run out. It gives
// up when ctx ends, which buildPage then reports.
func fetchMatching[K, T any](
	ctx context.Context, after K, limit int, fetchPage func(after K, n int) []T, key func(T) K, matches func(T) bool,
) []T {
	var list []T
	for {
		rows := fetchPage(after, limit+1)
		for _, row := range rows {
			if ctx.Err() != nil {
				return nil
			}
			if matches(row) {
				list = append(list, row)
			}
			if len(list) > limit {
				return list
			}
		}
		if len(rows) <= limit {
			return list
		}
		after = key(rows[len(rows)-1])
	}
}

// readSearchMatcher returns a function that reports whether a text contains the parameter "search", ignoring case.
func readSearchMatcher(q *request.Query) func(text string) bool {
	part := strings.ToLower(names.Person(q.Text("search", request.CheckPerson)))
	return func(text string) bool { return part == "" || strings.Contains(strings.ToLower(text), part) }
}

// A read returns the object's revision as its ETag, and a write can require that revision with If-Match.

func (c *call) withETag(revision uint64, body any) any {
	c.responseHeader.Set("Etag", etag(revision))
	return body
}

func etag(revision uint64) string { return `"` + strconv.FormatUint(revision, 10) + `"` }

// pathChecks has the checks of path parameters, by the path up to the parameter. A route runs them
// before its handler, so the handler can use the values as they are.
//
// Handlers check the remaining parameters themselves. They report some of them together with the faults of the query or
// the body. The ids of leases and tickets are on the hot path, where parsePathID parses them only once.
var pathChecks = map[string]request.Check{
	"/v1/audit/{seq}":                                  request.NumberUpTo(request.MaxID),
	"/v1/cluster/members/{id}":                         request.CheckNodeID,
	"/v1/cluster/signing-key/{key}":                    signed.CheckKeyID,
	"/v1/contracts/{id}":                               request.WithClippedError(signed.CheckContractName),
	"/v1/customers/{customer}":                         request.WithClippedError(plain.CheckLine),
	"/v1/deliveries/{delivery}":                        request.NumberUpTo(request.MaxID),
	"/v1/groups/{group}":                               request.CheckGroup,
	"/v1/instances/{serial}":                           request.NumberUpTo(request.MaxID),
	"/v1/instances/{serial}/accounts/{account}":        request.WithClippedError(checkAccountName),
	"/v1/instances/{serial}/stagings/{staging}":        request.WithClippedError(signed.CheckName),
	"/v1/instances/{serial}/stagings/{staging}/{part}": request.NumberUpTo(accounts.MaxParts),
	"/v1/pools/{pool}":                                 signed.CheckName,
	"/v1/pools/{pool}/maintenance/{window}":            request.NumberUpTo(request.MaxID),
	"/v1/requests/{request}":                           request.NumberUpTo(request.MaxID),
	"/v1/sites/{site}":                                 signed.CheckName,
	"/v1/tokens/{token}":                               request.NumberUpTo(request.MaxID),
	"/v1/vendors/{vendor}":                             request.WithClippedError(signed.CheckName),
	"/v1/webhooks/{webhook}":                           signed.CheckName,
}

// checkAccountName validates the name of an account as it was typed.
var checkAccountName = request.Normalised(accounts.CheckAccountName)

// routesWithOwnPathChecks lists the routes that skip pathChecks, because they report other faults first.
var routesWithOwnPathChecks = []string{"DELETE /v1/pools/{pool}", "POST /v1/instances/{serial}/logins"}

// withPathChecks returns a route's handler, preceded by the checks of its path from left to right.
func withPathChecks(rt *route, handle handlerFunc) handlerFunc {
	if slices.Contains(routesWithOwnPathChecks, rt.name) {
		return handle
	}
	// Each check wraps the handler so far. Wrapping from right to left makes the leftmost check run first.
	segments := strings.Split(rt.path, "/")
	for i, segment := range slices.Backward(segments) {
		check := pathChecks[strings.Join(segments[:i+1], "/")]
		if check == nil {
			continue
		}
		name := strings.Trim(segment, "{}")
		next := handle
		handle = func(s *service, c *call) (any, error) {
			if err := c.checkPathParam(name, check); err != nil {
				return nil, err
			}
			return next(s, c)
		}
	}
	return handle
}

func (c *call) checkPathParam(name string, check request.Check) error {
	if err := check(name, c.PathValue(name)); err != nil {
		return request.MalformedField(name, err.Error())
	}
	return nil
}

// pathNumber returns a numeric path parameter. It is valid if it is listed in pathChecks, and may be 0 otherwise.
func (c *call) pathNumber(name string) uint64 {
	n, _ := strconv.ParseUint(c.PathValue(name), 10, 64)
	return n
}

// parsePathID checks and returns a numeric path parameter that the route has not checked.
func parsePathID(c *call, name string) (uint64, error) {
	n, err := request.ParseUint(c.PathValue(name), 1, request.MaxID)
	if err != nil {
		return 0, request.MalformedField(name, name+": "+err.Error())
	}
	return n, nil
}
