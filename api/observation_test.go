package api_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
)

func (f *fixture) observe(rest string) *reply {
	return f.do(request{method: "POST", path: "/v1/observations", body: `{"server":"cae"` + rest + `}`})
}

// O2, O6: a part of an observation concerns only its own features, and nobody but the server ends an outside lease.
func TestObservationInParts(t *testing.T) {
	f, _ := newSampleFixture(t)
	f.observe(`,"features":[{"name":"z","issued":1},{"name":"a","issued":1},
		{"name":"m","issued":2,"in_use":1,"holders":[{"user":"ann@acme.example","client":"ws","seats":1}]}]`).want(200)
	f.observe(`,"from":"b","features":[{"name":"a","issued":1}]`).refused(apiv1.CodeInvalid)
	if got := into[apiv1.Observed](f.observe(`,"from":"m","before":"z"`).want(200)); got.Stale != 1 {
		t.Errorf("observation = %+v, want 1 stale pool", got)
	}
	for name, stale := range map[string]bool{"a": false, "m": true, "z": false} {
		w := into[apiv1.Pool](f.do(request{method: "GET", path: "/v1/pools/cae." + name}).want(200)).Watch
		if w.Stale != stale || w.Seen == nil {
			t.Errorf("monitoring status of %s = %+v, want stale=%t and a time last seen", name, w, stale)
		}
	}
	f.do(request{
		method: "POST", path: "/v1/checkouts", body: `{"pool":"cae.m","product":"m","user":"bob","client":"ws"}`,
	}).refused(apiv1.CodePoolStale)
	id := into[apiv1.LeaseList](f.do(request{method: "GET", path: "/v1/leases?pool=cae.m"}).want(200)).Leases[0].ID
	at, own := fmt.Sprint("leases/", id), f.token(`"name":"own","role":"client","pools":["cae.m"],"user":"ann@acme.example"`).Token
	f.do(bearer(request{method: "DELETE", path: "/v1/me/" + at}, own)).refused(apiv1.CodeLeaseOutside)
	f.do(request{method: "DELETE", path: "/v1/" + at}).refused(apiv1.CodeLeaseOutside)
	other := into[apiv1.CheckoutDone](f.send("POST", "/v1/checkouts",
		apiv1.Checkout{Pool: "cae.a", Product: "a", User: "bob", Client: "ws"}).want(201))
	f.send("POST", "/v1/"+at+"/return", apiv1.Held{Handle: other.Lease.Handle}).refused(apiv1.CodeLeaseOutside)
}

// O8: events that are sent a second time are refused, because the cursor has moved on.
func TestLogEventsCountOnce(t *testing.T) {
	f, _ := newSampleFixture(t)
	cursor := func() string {
		return into[apiv1.LogCursor](f.do(request{method: "GET", path: "/v1/observations/cae/cursor"}).want(200)).Cursor
	}
	if got := cursor(); got != "" {
		t.Errorf("an unknown server has the cursor %q", got)
	}
	const features = `,"features":[{"name":"m","issued":1,"logged":true}]`
	const denial = `{"kind":"no_seat","feature":"m","user":"ann","client":"ws","at":"2026-03-01T10:00:00Z"}`
	f.observe(features + `,"log":{"to":"a"}`).want(200)
	f.observe(features + `,"log":{"from":"a","to":"b","events":[` + denial + `]}`).want(200)
	f.observe(features + `,"log":{"from":"a","to":"b","events":[` + denial + `]}`).refused(apiv1.CodeLogCursorMoved)
	if got := cursor(); got != "b" {
		t.Errorf("the cursor is %q", got)
	}
}

func TestLimitOfWatchedPools(t *testing.T) {
	if testing.Short() {
		t.Skip("long: fills the cluster with monitored pools")
	}
	f, _ := newSampleFixture(t)
	features := func(from, n int) string {
		list := make([]string, n)
		for i := range list {
			list[i] = fmt.Sprintf(`{"name":"f%d","issued":1}`, from+i)
		}
		return `,"features":[` + strings.Join(list, ",") + "]"
	}
	for from := 0; from < monitoring.MaxMonitoredPools; from += monitoring.MaxObservedFeatures {
		f.observe(features(from, monitoring.MaxObservedFeatures)).want(200)
	}
	f.observe(features(monitoring.MaxMonitoredPools-1, 2)).refused(apiv1.CodeTooManyWatched)
	f.observe(features(monitoring.MaxMonitoredPools-1, 1)).want(200)
}

// largeStatus has 200 features with ten holders each, and 100 ignored ones. The first feature lists one more user, who
// has no seat and so no lease.
func largeStatus(user string) request {
	o := apiv1.Observation{Server: "cae"}
	for i := range 300 {
		feature := apiv1.ObservedFeature{Name: fmt.Sprint("f", i), Issued: 50, InUse: 10, Ignored: i%3 == 2}
		for j := 0; j < 10 && !feature.Ignored; j++ {
			holder := apiv1.ObservedHolder{User: fmt.Sprint("user", 10*i+j), Client: "ws", Seats: 1}
			feature.Holders = append(feature.Holders, holder)
		}
		o.Features = append(o.Features, feature)
	}
	o.Features[0].Holders = append(o.Features[0].Holders, apiv1.ObservedHolder{User: user, Client: "ws", Seats: 1})
	body, _ := json.Marshal(o)
	return request{method: "POST", path: "/v1/observations", body: string(body)}
}

// O11
func TestObservationLogsOnlyItsChanges(t *testing.T) {
	f := newFixture(t)
	observe := func(what string, r request, want string) {
		t.Helper()
		var got []string
		f.node.before = func(body *fsmpb.Body) {
			got = append(got, map[bool]string{true: "short", false: "whole"}[body.SizeVT() < 200])
		}
		f.do(r).want(200)
		if strings.Join(got, " ") != want {
			t.Errorf("%s: proposed %v, want %s", what, got, want)
		}
	}
	wantStored := func(name string, want bool) {
		t.Helper()
		p, _ := f.node.view().Pool("cae.f0")
		if got := bytes.Contains(f.node.view().LastObservation(p.Pool).Status, []byte(name)); got != want {
			t.Errorf("%s is in the state: %t, want %t", name, got, want)
		}
	}

	first := largeStatus("quist").with("Idempotency-Key", "first")
	observe("the first", first, "whole")
	observe("unchanged", largeStatus("quist"), "short")
	outdated := f.node.view()
	observe("one line changed", largeStatus("zweig"), "short")
	observe("a repeated request", first, "short")
	wantStored("zweig", true)
	f.do(largeStatus("zweig").with("Idempotency-Key", "first")).refused(apiv1.CodeIdempotencyMismatch)

	f.node.behind = outdated
	observe("at a node that is behind", largeStatus("quist"), "short whole")
	f.node.behind = nil
	wantStored("quist", true)

	f.do(request{method: "POST", path: "/v1/people/forget", body: `{"name":"quist"}`}).want(200)
	wantStored("quist", false)
	observe("after an erasure", largeStatus("zweig"), "whole")
	f.observe("").want(200)
	wantStored("zweig", false) // the pool is stale
}
