package api

import (
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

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
	if query := redactedQuery(c.URL.Query(), rt); query != "" {
		attributes = append(attributes, attribute.String("url.query", query))
	}
	attributes = append(attributes, serverAttributes(c.Host)...)
	c.ctx, ex.span = s.Tracer.Start(parent, rt.name,
		trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(ex.startTime),
		trace.WithAttributes(attributes...))
}

// redacted replaces values that must not appear in a trace.
const redacted = "REDACTED"

// traceableParams are the path parameters that are safe to trace. Numeric values are safe too, unless
// they could be a person's name.
var traceableParams = map[string]bool{"{id}": true, "{pool}": true, "{profile}": true, "{webhook}": true}

// redactedPath returns the request path for a trace. It redacts personal names, and anything that
// could be a misplaced secret.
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

// redactedQuery returns the query for a trace: only the route's own parameters, with their values
// redacted.
func redactedQuery(query url.Values, rt *route) string {
	public := url.Values{}
	for _, name := range rt.params {
		if query.Has(name) {
			public.Set(name, redacted)
		}
	}
	return public.Encode()
}

// serverAttributes returns the span attributes for the Host header. If the header has no port, the scheme's
// default is implied.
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

// endSpan records the response status and ends the span.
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
