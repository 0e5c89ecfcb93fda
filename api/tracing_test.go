package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/api"
)

// A request becomes a span in the caller's trace. The span is named after the route, and reveals
// nothing confidential.
func TestSpanOfAnExchange(t *testing.T) {
	f, spans := newTracedFixture(t)
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	path := "/v1/instances/7/accounts/ann%40secret.example?dry_run=true"
	a := f.do(request{method: "DELETE", path: path}.with("Traceparent", parent).with("Idempotency-Key", "secret-request"))
	x := theSpan(t, spans)
	if x.Name != "DELETE /v1/instances/{serial}/accounts/{account}" || x.SpanKind != trace.SpanKindServer {
		t.Errorf("it is called %q and of kind %s", x.Name, x.SpanKind)
	}
	if x.Parent.TraceID().String() != parent[3:35] || x.Parent.SpanID().String() != parent[36:52] || !x.Parent.IsRemote() {
		t.Errorf("its parent is %v", x.Parent)
	}
	told := map[string]string{}
	for _, a := range x.Attributes {
		told[string(a.Key)] = a.Value.String()
	}
	want := map[string]string{
		"http.request.method": "DELETE", "http.route": "/v1/instances/{serial}/accounts/{account}", "http.response.status_code": "404",
		"error.type": "instance_not_found", "licet.request_id": a.header.Get("Licet-Request-Id"),
		"url.path": "/v1/instances/7/accounts/REDACTED", "url.scheme": "http", "url.query": "dry_run=REDACTED",
		"server.address": "licet.example",
	}
	if fmt.Sprint(told) != fmt.Sprint(want) {
		t.Errorf("it tells %v, want %v", told, want)
	}
	if x.Status.Code == codes.Error {
		t.Error("a refusal is no fault of the server")
	}
	if !x.EndTime.After(x.StartTime) {
		t.Error("it took no time")
	}
	if text := fmt.Sprintf("%+v", x); strings.Contains(text, "secret") || strings.Contains(text, token) {
		t.Errorf("it tells too much: %s", text)
	}
}

// A span's path shows the names of objects, but not personal names or secrets.
func TestSpanOfAPath(t *testing.T) {
	for path, want := range map[string]string{
		"/v1/pools/design/usage?product=private": "/v1/pools/design/usage", "/v1/leases/42": "/v1/leases/42",
		"/v1/leases/private":            "/v1/leases/REDACTED",
		"/v1/instances/7/accounts/4711": "/v1/instances/7/accounts/REDACTED", "/v1/pools/pri%2Fvate": "/v1/pools/REDACTED",
	} {
		f, spans := newTracedFixture(t)
		f.do(request{method: "GET", path: path}.bad())
		x := theSpan(t, spans)
		if !slices.Contains(x.Attributes, attribute.String("url.path", want)) || strings.Contains(fmt.Sprint(x.Attributes), "private") {
			t.Errorf("span attributes of %s = %v, want url.path %s and nothing private", path, x.Attributes, want)
		}
	}
}

// Unauthenticated requests, health checks and scrapes produce no spans.
func TestExchangesWithoutSpans(t *testing.T) {
	f, spans := newTracedFixture(t)
	for _, r := range []request{
		{method: "GET", path: "/v1/status", anonymous: true},
		request{method: "GET", path: "/v1/status"}.with("Authorization", "Bearer not-"+token),
		{method: "GET", path: "/healthz"},
		{method: "GET", path: "/readyz"},
		{method: "GET", path: "/metrics"},
		request{method: "GET", path: "/v1/nothing"}.bad(),
		// The caller has turned sampling off.
		request{method: "GET", path: "/v1/status"}.with("Traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"),
	} {
		f.do(r.with("Traceparent", append(r.header["Traceparent"], "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")[0]))
		if n := len(spans.GetSpans()); n != 0 {
			t.Fatalf("%s %s: %d spans", r.method, r.path, n)
		}
	}
	// An invalid header starts a new trace.
	f.do(request{method: "GET", path: "/v1/status"}.with("Traceparent", "nonsense"))
	if x := theSpan(t, spans); x.Parent.IsValid() {
		t.Errorf("its parent is %v", x.Parent)
	}
}

// A server error marks the span as failed.
func TestSpanOfAFault(t *testing.T) {
	f, spans := newTracedFixture(t)
	f.node.fail = codedError{code: "no_leader", text: "there is none"}
	f.do(request{method: "GET", path: "/v1/contracts"})
	if x := theSpan(t, spans); x.Status.Code != codes.Error || x.Status.Description != "no_leader" {
		t.Errorf("it ended as %v", x.Status)
	}
}

func newTracedFixture(t *testing.T) (*fixture, *tracetest.InMemoryExporter) {
	t.Helper()
	f, spans := newFixture(t), tracetest.NewInMemoryExporter()
	var err error
	f.handler, err = api.New(api.Options{
		Node: f.node, Tokens: []api.Token{api.NewRootToken("operator", token)}, Meter: f.meter,
		Tracer: sdk.NewTracerProvider(sdk.WithSyncer(spans)).Tracer("test"),
	})
	if err != nil {
		t.Fatal(err)
	}
	return f, spans
}

func theSpan(t *testing.T, spans *tracetest.InMemoryExporter) tracetest.SpanStub {
	t.Helper()
	all := spans.GetSpans()
	if len(all) != 1 {
		t.Fatalf("%d spans", len(all))
	}
	return all[0]
}
