package api

import (
	"bytes"
	"context"
	"net"
	"net/http"
	"net/url"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/signed"
)

// beginSpan starts a request's span, backdated to its arrival. The span joins the caller's trace if
// there is one (W3C Trace Context). It starts after authentication, so that anonymous callers can't
// make the node export anything. Scrapes are too frequent to trace.
//
// The span has the attributes that OpenTelemetry's semantic conventions require of HTTP servers.
// Anything in the path or query that could be personal or secret is redacted.
func (s *service) beginSpan(c *call, rt *route) {
	if s.Tracer == nil || rt.path == metricsPath {
		return
	}
	ex := c.exchange
	parent := propagation.TraceContext{}.Extract(c.ctx, propagation.HeaderCarrier(c.Header))
	scheme := "http"
	if c.TLS != nil {
		scheme = "https"
	}
	attributes := []attribute.KeyValue{
		attribute.String("http.request.method", rt.method),
		attribute.String("http.route", rt.path),
		attribute.String("licet.request_id", ex.id),
		attribute.String("url.path", redactedPath(c.Request, rt)),
		attribute.String("url.scheme", scheme),
	}
	query, traced := c.URL.Query(), url.Values{}
	for _, name := range rt.params {
		if query.Has(name) {
			traced.Set(name, redacted)
		}
	}
	if len(traced) > 0 {
		attributes = append(attributes, attribute.String("url.query", traced.Encode()))
	}
	attributes = append(attributes, serverAttributes(c.Host)...)
	c.ctx, ex.span = s.Tracer.Start(parent, rt.name,
		trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(ex.startTime),
		trace.WithAttributes(attributes...))
}

const redacted = "REDACTED"

// traceableParams are the path parameters that are safe to trace, besides numbers that can't be a person's name.
var traceableParams = map[string]bool{"{id}": true, "{pool}": true, "{profile}": true, "{webhook}": true}

// redactedPath hides personal names in the path, and anything that could be a misplaced secret.
func redactedPath(r *http.Request, rt *route) string {
	parts := strings.Split(rt.path, "/")
	for i, part := range parts {
		if !strings.HasPrefix(part, "{") {
			continue
		}
		value := r.PathValue(strings.Trim(part, "{}"))
		const maxUint64Digits = 20
		isNumber := value != "" && len(value) <= maxUint64Digits && strings.Trim(value, "0123456789") == ""
		safeName := traceableParams[part] && signed.CheckName("", value) == nil
		safeNumber := isNumber && part != "{account}" && part != "{user}"
		parts[i] = redacted
		if safeName || safeNumber {
			parts[i] = value
		}
	}
	return strings.Join(parts, "/")
}

// serverAttributes describes the Host header. If that has no port, the scheme's default is implied.
func serverAttributes(host string) []attribute.KeyValue {
	name, port, err := net.SplitHostPort(host)
	if err != nil {
		return []attribute.KeyValue{attribute.String("server.address", strings.Trim(host, "[]"))}
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		return []attribute.KeyValue{attribute.String("server.address", name)}
	}
	return []attribute.KeyValue{attribute.String("server.address", name), attribute.Int("server.port", number)}
}

func (e *exchange) endSpan() {
	if e.span == nil {
		return
	}
	e.span.SetAttributes(attribute.Int("http.response.status_code", e.status))
	if e.errorCode != "" {
		e.span.SetAttributes(attribute.String("error.type", string(e.errorCode)))
	}
	if e.status >= http.StatusInternalServerError {
		e.span.SetStatus(codes.Error, string(e.errorCode))
	}
	e.span.End()
}

const (
	// cpuProfile is pprof's name for the CPU profile, the only one that has a duration.
	cpuProfile            = "profile"
	defaultProfileSeconds = 30
)

// profileNames lists the available profiles. Mutex and block profiles are left out because recording
// them has a permanent cost. The command line is left out because it reveals file paths.
var profileNames = []string{cpuProfile, "allocs", "goroutine", "heap"}

func (s *service) getProfile(c *call) (any, error) {
	if !s.Profiling {
		return nil, problems.Newf(apiv1.CodeProfilingOff, "Profiling is turned off on node %s.", s.Node.ID())
	}
	name := c.PathValue("profile")
	if !slices.Contains(profileNames, name) {
		c.query.Reject("profile", "profile: "+request.Quote(name)+" is not one of "+strings.Join(profileNames, ", "))
	}
	if name != cpuProfile && c.query.Values.Has("seconds") {
		c.query.Reject("seconds", "seconds: only the CPU profile ("+cpuProfile+") has a duration")
	}
	length := c.query.Seconds("seconds", 1, defaultProfileSeconds)
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	select {
	case s.profileSlots <- struct{}{}:
		defer func() { <-s.profileSlots }()
	default:
		return nil, s.profileBusyProblem()
	}
	var text bytes.Buffer
	var err error
	if name == cpuProfile {
		err = s.profileCPU(c, &text, length)
	} else {
		err = pprof.Lookup(name).WriteTo(&text, 0)
	}
	return encodedBody{"application/octet-stream", text.Bytes()}, err
}

func (s *service) profileBusyProblem() *problems.Problem {
	return problems.Newf(apiv1.CodeOverloaded,
		"Node %s is already recording a profile, and can record only one at a time.", s.Node.ID()).
		WithNext("Try again when that profile has finished.")
}

// profileCPU records a CPU profile of the given length. It stops early if the request is about to
// time out or the node is draining. It counts towards MaxWaits.
func (s *service) profileCPU(c *call, text *bytes.Buffer, length time.Duration) error {
	release, err := s.beginLongRequest(c)
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := context.WithTimeout(c.ctx, request.ShortenToDeadline(c.ctx, length))
	defer cancel()
	if err := c.extendWriteDeadline(length + s.RequestTimeout); err != nil {
		return err
	}
	if err := pprof.StartCPUProfile(text); err != nil {
		return s.profileBusyProblem()
	}
	select {
	case <-ctx.Done():
	case <-s.drainStarted:
	}
	pprof.StopCPUProfile()
	// If the context has ended, nobody is waiting for the profile.
	return c.ctx.Err()
}
