package api_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"runtime/metrics"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/console"
)

var buyers = flag.Int("buyers", 100_000, "how many buyers BenchmarkSupportDesk has")

// sellQuickly adds a buyer with an activated laptop, without checking the requests against the API's description.
func (f *fixture) sellQuickly(i int) (licenseKey string) {
	send := func(r request) []byte {
		w := httptest.NewRecorder()
		f.handler.ServeHTTP(w, r.http(f.t.Context()))
		if w.Code >= http.StatusMultipleChoices {
			f.t.Fatalf("%s: %s", r.path, w.Body)
		}
		return w.Body.Bytes()
	}
	name := fmt.Sprintf("buyer%d@example.org", i)
	document := purchase(f.t, fmt.Sprint("sale-", i), 1, name, 1, forOneComputer(name))
	order := fmt.Sprintf(`{"document":%q,"reference":"pi_%d","license_key":true}`, document, i)
	var setup apiv1.CustomerSetup
	if err := json.Unmarshal(send(request{method: "POST", path: "/v1/customers", body: order}), &setup); err != nil {
		f.t.Fatal(err)
	}

	body := activation(fmt.Sprint("laptop-", i), "")
	send(request{method: "POST", path: "/v1/checkouts", body: body, usual: setup.Desktops.Token})
	f.log.Reset()
	return setup.Desktops.LicenseKey
}

// sellToMany also writes and indexes the audit trail, as a node would. It returns the last key.
func (f *fixture) sellToMany(n int) (licenseKey string) {
	w, _, err := audit.Open(auditdir.Options{Dir: f.t.TempDir(), Node: "lyon", MaxFileBytes: 1 << 26, MaxTotalBytes: 1 << 34})
	for i := 0; i < n && err == nil; i++ {
		licenseKey = f.sellQuickly(i)
		f.node.setNow(f.node.now.Add(10 * time.Second))
		if i%100 == 0 || i == n-1 {
			_, err = w.Append(f.node.view())
		}
	}
	if err == nil {
		err = errors.Join(w.Close(), f.node.trailIndex.Update(w.Dir, nil, w.LastSeq(), f.t.Context().Err))
	}
	if err != nil {
		f.t.Fatal(err)
	}
	return licenseKey
}

func liveHeapBytes() float64 {
	runtime.GC()
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return float64(sample[0].Value.Uint64())
}

// BenchmarkSupportDesk shows whole pages of the console to a vendor with many buyers, all of whom have the same login.
// Each page should take less than 100 ms.
func BenchmarkSupportDesk(b *testing.B) {
	f := newFixture(b)
	key := f.sellToMany(*buyers)
	pages := console.New(console.Options{
		API: f.handler, Log: hclog.NewNullLogger(), CookieKey: func() ([]byte, error) { return make([]byte, 32), nil },
	})
	var cookies []*http.Cookie
	show := func(b *testing.B, method, path, body, want string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(b.Context(), method, path, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for _, c := range cookies {
			r.AddCookie(c)
		}
		pages.ServeHTTP(w, r)
		if !strings.Contains(w.Header().Get("Location")+w.Body.String(), want) {
			b.Fatalf("%s lacks %q: %s", path, want, w.Body)
		}
		return w
	}
	cookies = show(b, "POST", "/sign-in", "token="+token, "/").Result().Cookies()
	show(b, "GET", "/customers", "", "Customers") // a node's first list builds the order by renewal date

	before, began := liveHeapBytes(), time.Now()
	show(b, "GET", "/search?q=nobody", "", "No results")
	b.Logf("the first search builds the index in %s, with %.0f bytes for each buyer",
		time.Since(began), (liveHeapBytes()-before)/float64(*buyers))

	last, next := *buyers-1, *buyers
	name := fmt.Sprintf("buyer%d@example.org", last)
	for _, x := range [][5]string{
		{"page", "GET", "/customers/" + name, "", "can use cad now"},
		{"address", "GET", "/search?q=" + url.QueryEscape(name), "", "/customers/" + name},
		{"order", "GET", fmt.Sprint("/search?q=pi_", last), "", "/customers/" + name},
		{"host", "GET", fmt.Sprint("/search?q=laptop-", last), "", "/customers/" + name},
		{"key", "POST", "/search", "q=" + key, "/customers/" + name},
		{"common login", "GET", "/search?q=admin", "", "best matches"},
	} {
		b.Run(x[0], func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				next++
				f.sellQuickly(next) // the index has to follow
				b.StartTimer()
				show(b, x[1], x[2], x[3], x[4])
			}
		})
	}
}
