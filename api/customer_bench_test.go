//go:build unix

package api_test

import (
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"runtime/metrics"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/console"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
)

var buyers = flag.Int("buyers", 100_000, "how many buyers BenchmarkSupportDesk has")

// sellToMany also writes and indexes the audit trail, as a node would. It returns the last key.
func (f *fixture) sellToMany(n int) (licenseKey string) {
	options := auditdir.Options{Dir: f.t.TempDir(), Node: "lyon", MaxFileBytes: 1 << 26, MaxTotalBytes: 1 << 34}
	w, _, err := audit.Open(options)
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

// processorTime is what this process has used so far. Unlike the elapsed time, other programs hardly affect it.
func processorTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it can't fail for RUSAGE_SELF
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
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
		w := httptest.NewRecorder()
		r := httptest.NewRequestWithContext(b.Context(), method, path, strings.NewReader(body))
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
	cookies = show(b, "POST", "/sign-in", "token="+f.colleague(asOperator, 0).token, "/").Result().Cookies()
	show(b, "GET", "/customers", "", "Customers") // a node's first list builds the order by renewal date

	before, began := liveHeapBytes(), processorTime()
	show(b, "GET", "/search?q=nobody", "", "No results")
	b.Logf("the first search builds the index in %s of processor time, with %.0f bytes for each buyer",
		processorTime()-began, (liveHeapBytes()-before)/float64(*buyers))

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
			var used time.Duration
			for b.Loop() {
				b.StopTimer()
				next++
				f.sellQuickly(next) // the index has to follow
				b.StartTimer()
				began := processorTime()
				show(b, x[1], x[2], x[3], x[4])
				used += processorTime() - began
			}
			b.ReportMetric(float64(used.Nanoseconds())/float64(b.N), "cpu-ns/op")
		})
	}
}
