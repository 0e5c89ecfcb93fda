package client_test

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// If the cluster's log index goes back, the client tells the cluster and the application, once
// each.
func TestSetBack(t *testing.T) {
	var index, seen atomic.Uint64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n, _ := strconv.ParseUint(r.Header.Get("Licet-Seen"), 10, 64)
		seen.Store(n)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Licet-Index", strconv.FormatUint(index.Load(), 10))
		if r.Header.Get("Idempotency-Key") == "again" {
			w.Header().Set("Licet-Repeated", "true")
		}
		_, _ = w.Write([]byte(`{"lease":{"id":1,"pool":"p","product":"c","user":"u","client":"c","count":1,"handle":"h"}}`))
	}))
	defer server.Close()
	var told [][2]uint64
	c, err := client.New(client.Options{Endpoints: []string{server.URL}, SetBack: func(seen, met uint64) {
		told = append(told, [2]uint64{seen, met})
	}})
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		request     string
		index, sent uint64
		told        int
	}{
		{"a", 100, 0, 0}, {"b", 120, 100, 0}, {"again", 100, 120, 0}, {"c", 121, 120, 0}, {"d", 50, 121, 1}, {"e", 51, 50, 1},
	} {
		index.Store(step.index)
		_, err := c.Checkout(client.WithRequestID(t.Context(), step.request),
			apiv1.Checkout{Pool: "p", Product: "c", User: "u", Client: "c"})
		if err != nil {
			t.Fatal(err)
		}
		if seen.Load() != step.sent || len(told) != step.told {
			t.Errorf("step %d: %d was sent instead of %d, %v were told", i+1, seen.Load(), step.sent, told)
		}
	}
	if len(told) == 1 && told[0] != [2]uint64{121, 50} {
		t.Errorf("SetBack was called with %v, want [121 50]", told)
	}
}
