package api_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// fakeMeter records its calls, and fails when its node does.
type fakeMeter struct {
	node *fakeNode

	mu       sync.Mutex
	underway int
	served   []string
	refused  []string
	// Text signals on entered, and then blocks until hold is closed. Both may be nil.
	hold, entered chan struct{}
}

func (m *fakeMeter) Began() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.underway++
}

func (m *fakeMeter) Served(route string, status int, took time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.underway--
	if took <= 0 {
		route += " in no time"
	}
	m.served = append(m.served, fmt.Sprintf("%s %d", route, status))
}

func (m *fakeMeter) Refused(kind string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refused = append(m.refused, kind)
}

// last returns the kind of the latest refusal.
func (m *fakeMeter) last() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.refused[len(m.refused)-1]
}

func (m *fakeMeter) Text(context.Context) ([]byte, error) {
	if m.hold != nil {
		m.entered <- struct{}{}
		<-m.hold
	}
	return []byte("licet_ready 1\n"), m.node.fault(context.Background(), "metrics")
}

// Each request is counted once, under its route pattern. Paths that clients invent don't become
// labels.
func TestExchangesAreMeasured(t *testing.T) {
	f, all := newSampleFixture(t)
	f.meter.served = nil
	f.do(all["getInstance"]).want(200)
	f.do(request{method: "GET", path: "/v1/instances/99"}).want(404)
	f.do(request{method: "GET", path: "/v1/made-up"}.bad()).want(404)
	f.do(request{method: "PUT", path: "/v1/status"}.bad()).want(405)
	f.do(request{method: "GET", path: "/v1/status"}.with("Authorization", "Bearer no")).want(401)
	f.node.panics = true
	f.do(all["getStatus"]).want(500)
	want := []string{
		"GET /v1/instances/{serial} 200", "GET /v1/instances/{serial} 404", " 404", " 405", "GET /v1/status 401",
		"GET /v1/status 500",
	}
	if !slices.Equal(f.meter.served, want) || f.meter.underway != 0 {
		t.Errorf("%d under way, served %q, want %q", f.meter.underway, f.meter.served, want)
	}
}

func TestMetricsToken(t *testing.T) {
	f, all := newSampleFixture(t)
	limited := func(r request) request { return r.with("Authorization", "Bearer "+scrapeToken) }
	a := f.do(limited(all["getMetrics"])).want(200)
	if string(a.body) != "licet_ready 1\n" || a.header.Get("Content-Type") != "text/plain; version=0.0.4; charset=utf-8" {
		t.Errorf("metrics and headers = %q, %v, want \"licet_ready 1\" in the Prometheus text format", a.body, a.header)
	}
	f.do(all["getMetrics"]).want(200)
	anonymous := all["getMetrics"]
	anonymous.anonymous = true
	f.do(anonymous).refused(apiv1.CodeUnauthorized)
	for id, r := range all {
		if id == "getMetrics" || r.anonymous {
			continue
		}
		if p := f.do(limited(r)).want(403).refused(apiv1.CodeForbidden); !strings.Contains(p.Detail, "metrics") {
			t.Errorf("detail for %s = %s, want it to mention metrics", id, p.Detail)
		}
	}
}

// Scrapes over the limit are refused at once, and finished scrapes free their slots.
func TestScrapesAreBounded(t *testing.T) {
	f, all := newSampleFixture(t)
	f.meter.hold, f.meter.entered = make(chan struct{}), make(chan struct{}, 3)
	release := sync.OnceFunc(func() { close(f.meter.hold) })
	// If the limit were broken, the third scrape would block for ever.
	defer time.AfterFunc(10*time.Second, release).Stop()
	var running sync.WaitGroup
	for range 2 {
		running.Go(func() { f.handler.ServeHTTP(httptest.NewRecorder(), all["getMetrics"].http(t.Context())) })
		<-f.meter.entered
	}
	f.do(all["getMetrics"]).refused(apiv1.CodeOverloaded)
	release()
	running.Wait()
	f.meter.hold = nil
	f.do(all["getMetrics"]).want(200)
}
