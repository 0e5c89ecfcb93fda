package api_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"net/http/httptest"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
)

// Without the option, even operators get no profiles. Anonymous callers don't learn whether it is
// set.
func TestProfilesAreOff(t *testing.T) {
	f := newFixture(t)
	var err error
	f.handler, err = api.New(api.Options{Node: f.node, Tokens: []api.Token{api.NewRootToken("operator", token)}})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"profile", "heap", "allocs", "goroutine"} {
		r := request{method: "GET", path: "/debug/pprof/" + name}
		if p := f.do(r).want(404).refused(apiv1.CodeProfilingOff); !strings.Contains(p.Next, "http.profiling: true") {
			t.Errorf("problem for %s = %+v, want advice to set http.profiling", name, p)
		}
		r.anonymous = true
		f.do(r).want(401).refused(apiv1.CodeUnauthorized)
	}
}

// Each profile is in pprof's format: compressed, and with function names.
func TestProfiles(t *testing.T) {
	if testing.Short() {
		t.Skip("long: records a CPU profile in real time")
	}
	f := newFixture(t)
	for _, path := range []string{"profile?seconds=1", "heap", "allocs", "goroutine"} {
		a := f.get("/debug/pprof/" + path).want(200)
		r, err := gzip.NewReader(bytes.NewReader(a.body))
		if err != nil {
			t.Fatalf("reading profile %s: %v, want gzip data", path, err)
		}
		text, err := io.ReadAll(r)
		if err != nil || path == "goroutine" && !bytes.Contains(text, []byte("TestProfiles")) {
			t.Errorf("%s: %d bytes, %v", path, len(text), err)
		}
	}
	for path, word := range map[string]string{
		"heap?seconds=5": "only the CPU profile (profile) has a duration",
		"symbol":         "not one of profile, allocs, goroutine, heap", "cmdline": "not one of",
		"profile?seconds=61": "60", "profile?seconds=0": "60",
	} {
		p := f.do(request{method: "GET", path: "/debug/pprof/" + path}.bad()).want(400).refused(apiv1.CodeBadRequest)
		if !strings.Contains(p.Detail, word) {
			t.Errorf("detail for %s = %s, want it to contain %q", path, p.Detail, word)
		}
	}
}

// Only one profile runs at a time. It counts as a waiting request, and ends with its request or the
// server.
func TestProfilesAreBounded(t *testing.T) {
	f := newFixture(t)
	cpu := request{method: "GET", path: "/debug/pprof/profile?seconds=60"}
	leave := api.FillWaiters(
		f.handler,
		api.DefaultMaxWaitsPerCaller,
		func(int) (string, string) { return "operator", "198.51.100.1:1" },
	)
	if p := f.do(cpu).
		want(503).
		refused(apiv1.CodeOverloaded); !strings.Contains(
		p.Detail,
		"250 requests from operator",
	) {
		t.Errorf("problem = %+v, want it to mention 250 requests from operator", p)
	}
	f.get("/debug/pprof/heap").want(200)
	leave()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	run := func() <-chan *reply {
		done := make(chan *reply, 1)
		w, r := httptest.NewRecorder(), cpu.http(ctx)
		go func() {
			f.handler.ServeHTTP(w, r)
			done <- &reply{t: t, request: cpu, status: w.Code, header: w.Header(), body: w.Body.Bytes()}
		}()
		api.WaitProfile(t.Context(), f.handler)
		return done
	}
	ended := func(done <-chan *reply) *reply {
		t.Helper()
		select {
		case a := <-done:
			return a
		case <-time.After(30 * time.Second):
			t.Fatal("the profile does not end")
			return nil
		}
	}
	first := run()
	for _, name := range []string{"profile", "heap"} {
		a := f.get("/debug/pprof/" + name).want(503)
		if p := a.refused(apiv1.CodeOverloaded); a.header.Get("Retry-After") == "" || !strings.Contains(p.Detail, "one at a time") {
			t.Errorf("problem for %s = %+v, want \"one at a time\" and a Retry-After header", name, p)
		}
	}
	if n := api.Waiting(f.handler); n != 1 {
		t.Errorf("%d requests count as waiting", n)
	}
	cancel()
	a := ended(first)
	a.want(504).refused(apiv1.CodeTimeout)
	route, params := findRoute(cpu)
	f.checkAnswer(a, route, params)
	if n := api.Waiting(f.handler); n != 0 {
		t.Errorf("%d requests count as waiting", n)
	}
	// A shorter timeout ends the profile early. Four seconds leave one for the response, which a
	// busy machine needs.
	f.do(cpu.with("Licet-Timeout-Ms", "4000")).want(200)
	ctx = t.Context()
	last := run()
	f.handler.(*api.Handler).Drain()
	ended(last).want(200)
}

// If other code in the process is already profiling, the request is refused and that profile
// continues.
func TestProfileBesideAnother(t *testing.T) {
	f := newFixture(t)
	if err := pprof.StartCPUProfile(io.Discard); err != nil {
		t.Fatal(err)
	}
	f.get("/debug/pprof/profile?seconds=1").want(503).refused(apiv1.CodeOverloaded)
	if err := pprof.StartCPUProfile(io.Discard); err == nil {
		t.Error("the other one has ended")
	}
	pprof.StopCPUProfile()
	f.get("/debug/pprof/profile?seconds=1").want(200)
}
