package commandtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// Nobody listens at this address, nor is it given to a listener that asks for any port.
const Nobody = "127.0.0.1:1"

// PagesOf answers each path, with its query, with a text of JSON, and others with 404.
func PagesOf(pages map[string]string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page, known := pages[r.URL.RequestURI()]
		w.Header().Set("Content-Type", "application/json")
		if !known {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusNotFound)
			page = `{"status":404,"code":"route_not_found","detail":"The test has no such page."}`
		}
		_, _ = io.WriteString(w, page)
	})
}

// At is the environment that leads to a server.
func At(s *httptest.Server) []string {
	return []string{"LICET_ENDPOINTS=" + s.URL, "LICET_TOKEN=secret", "LICET_TIMEOUT=5s"}
}

// Fake is a node that answers everything alike, and remembers what it was asked.
type Fake struct {
	*httptest.Server
	status     int
	Kind, Body string
	Header     map[string]string
	Asked      []string
	Bodies     []string
	Keys       []string
	Token      string
}

// NewFake starts a node that ends with the test.
func NewFake(t *testing.T, status int, body string) *Fake {
	t.Helper()
	f := &Fake{status: status, Body: body, Kind: "application/json"}
	if status >= 400 {
		f.Kind = "application/problem+json"
	}
	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		f.Asked = append(f.Asked, r.Method+" "+r.URL.RequestURI())
		f.Bodies = append(f.Bodies, string(text))
		f.Token = r.Header.Get("Authorization")
		f.Keys = append(f.Keys, r.Header.Get("Idempotency-Key"))
		w.Header().Set("Idempotency-Key", r.Header.Get("Idempotency-Key"))
		for name, value := range f.Header {
			w.Header().Set(name, value)
		}
		if f.status != http.StatusNoContent {
			w.Header().Set("Content-Type", f.Kind)
		}
		w.WriteHeader(f.status)
		_, _ = io.WriteString(w, f.Body)
	}))
	t.Cleanup(f.Close)
	return f
}

// Queue answers a checkout with a ticket, which is offered seats after so many waits.
func Queue(waits int) http.Handler {
	var mu sync.Mutex
	ticket := strings.TrimSuffix(TicketAnswer, "}")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		answer := TicketAnswer
		status := 200
		switch r.Method + " " + r.URL.Path {
		case "POST /v1/checkouts":
			answer = `{"ticket":` + ticket + `,"handle":"secret"}}`
			status = 202
		case "GET /v1/pools/design":
			answer = PoolAnswer
		case "GET /v1/tickets/7":
			waits--
			if waits < 0 {
				answer = strings.Replace(TicketAnswer, "waiting", "offered", 1)
			}
		case "POST /v1/tickets/7/claim":
			answer = `{"lease":` + strings.TrimSuffix(LeaseAnswer, "}") + `,"handle":"secret"}}`
			status = 201
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	})
}
