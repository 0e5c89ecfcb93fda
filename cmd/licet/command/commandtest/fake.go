package commandtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// UnreachableAddress is an address at which nothing listens. The system never assigns port 1 to a listener on port 0.
const UnreachableAddress = "127.0.0.1:1"

// JSONHandler returns a handler that serves fixed JSON by request URI (path and query), and 404 for other URIs.
func JSONHandler(pages map[string]string) http.Handler {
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

// EnvironFor returns the environment variables that point a command at a test server.
func EnvironFor(s *httptest.Server) []string {
	return []string{"LICET_ENDPOINTS=" + s.URL, "LICET_TOKEN=secret", "LICET_TIMEOUT=5s"}
}

// Fake is a node that sends the same response to every request, and records the requests.
type Fake struct {
	*httptest.Server
	// The response.
	status            int
	ContentType, Body string
	Header            map[string]string
	// The method and URI, the body and the Idempotency-Key of each request.
	Requests   []string
	Bodies     []string
	RequestIDs []string
	// Token is the Authorization header of the last request.
	Token string
}

// NewFake starts a fake node, and stops it when the test ends.
func NewFake(t *testing.T, status int, body string) *Fake {
	t.Helper()
	f := &Fake{status: status, Body: body, ContentType: "application/json"}
	if status >= 400 {
		f.ContentType = "application/problem+json"
	}
	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		f.Requests = append(f.Requests, r.Method+" "+r.URL.RequestURI())
		f.Bodies = append(f.Bodies, string(text))
		f.Token = r.Header.Get("Authorization")
		f.RequestIDs = append(f.RequestIDs, r.Header.Get("Idempotency-Key"))
		w.Header().Set("Idempotency-Key", r.Header.Get("Idempotency-Key"))
		for name, value := range f.Header {
			w.Header().Set(name, value)
		}
		if f.status != http.StatusNoContent {
			w.Header().Set("Content-Type", f.ContentType)
		}
		w.WriteHeader(f.status)
		_, _ = io.WriteString(w, f.Body)
	}))
	t.Cleanup(f.Close)
	return f
}

// QueueHandler returns a handler that queues every checkout. The ticket waits for the given number of polls, and is
// then offered a seat.
func QueueHandler(polls int) http.Handler {
	var mu sync.Mutex
	ticket := strings.TrimSuffix(TicketAnswer, "}")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		answer := TicketAnswer
		status := http.StatusOK
		switch r.Method + " " + r.URL.Path {
		case "POST /v1/checkouts":
			answer = `{"ticket":` + ticket + `,"handle":"secret"}}`
			status = http.StatusAccepted
		case "GET /v1/pools/design":
			answer = PoolAnswer
		case "GET /v1/tickets/7":
			polls--
			if polls < 0 {
				answer = strings.Replace(TicketAnswer, "waiting", "offered", 1)
			}
		case "POST /v1/tickets/7/claim":
			answer = `{"lease":` + strings.TrimSuffix(LeaseAnswer, "}") + `,"handle":"secret"}}`
			status = http.StatusCreated
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	})
}
