package keeper

import (
	"bufio"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection"
)

// node lends seats for three seconds. The trials in e2e/program use real nodes.
type node struct {
	leases, returns atomic.Int64
	// isolated makes every request fail.
	isolated atomic.Bool
	// refusal is the code for every renewal, if it is set.
	refusal atomic.Pointer[string]
	// numbers are the shared resources of each new lease, or nil for a vendor's seats.
	numbers atomic.Pointer[[]uint32]
	// asked is the latest checkout, and denial is the code for each one that names a resource.
	asked  atomic.Pointer[apiv1.Checkout]
	denial atomic.Pointer[apiv1.Code]
}

func startNode(t *testing.T) *node {
	n := &node{}
	server := httptest.NewServer(n)
	t.Cleanup(server.Close)
	t.Setenv("LICET_ENDPOINTS", server.URL)
	for _, name := range []string{"LICET_CONNECTION", "LICET_TOKEN_FILE", "LICET_CA"} {
		t.Setenv(name, "")
	}
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME"} {
		t.Setenv(name, t.TempDir())
	}
	return n
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	var body struct {
		apiv1.Checkout
		Idle uint32
	}
	_ = json.NewDecoder(r.Body).Decode(&body)
	switch code := n.refusal.Load(); {
	case n.isolated.Load():
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprint(w, `{"code":"no_leader","detail":"No.","facts":{"alone_seconds":12}}`)
	case r.URL.Query().Has("dry_run"):
		fmt.Fprint(w, `{"lease":{"pool":"p","product":"cad","count":1}}`)
	case r.URL.Path == "/v1/checkouts" && (code == nil || *code != "unauthorized"):
		n.checkout(w, body.Checkout)
	case strings.HasSuffix(r.URL.Path, "/return"):
		n.returns.Add(1)
		fmt.Fprint(w, `{}`)
	case code != nil && *code == "cut":
		fmt.Fprint(w, `{"ttl":3,"cut_off":"lyon","ride_for":20}`)
	case code != nil && (*code == "revoked" || *code == "forgotten"):
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusGone)
		fmt.Fprintf(w, `{"code":"lease_ended","detail":"No.","facts":{"cause":%q}}`, *code)
	case code != nil:
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(map[string]int{
			"lease_ended": http.StatusGone, "no_leader": http.StatusServiceUnavailable,
			"unauthorized": http.StatusUnauthorized,
		}[*code])
		fmt.Fprintf(w, `{"code":%q,"detail":"No."}`, *code)
	case body.Idle > 0:
		fmt.Fprint(w, `{"ttl":2,"idle_after":1,"warned":true}`)
	default:
		fmt.Fprint(w, `{"ttl":3,"idle_after":1}`)
	}
}

func (n *node) checkout(w http.ResponseWriter, ask apiv1.Checkout) {
	n.asked.Store(&ask)
	if code := n.denial.Load(); code != nil && *code != "" && ask.Seat != "" {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusConflict)
		fmt.Fprintf(w, `{"code":%q,"detail":"No."}`, *code)
		return
	}
	n.refusal.Store(nil)
	id := n.leases.Add(1)
	_ = json.NewEncoder(w).Encode(apiv1.CheckoutDone{Lease: &apiv1.Lease{
		ID: uint64(id), Pool: "p", Product: "cad", Count: 1, TTL: 3, IdleAfter: 1, Handle: rand.Text(),
		Values: &map[string]string{"tier": "a\tb"}, SeatNumbers: n.numbers.Load(),
		Ends: time.Now().Add(3 * time.Second),
	}})
}

// application is the other end of the pipe.
type application struct {
	t     *testing.T
	in    *io.PipeWriter
	lines *bufio.Scanner
	terms chan<- os.Signal
}

func startApplication(t *testing.T, protocol, first string) *application {
	terms := make(chan os.Signal)
	in, tell := io.Pipe()
	hear, out := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		Serve(t.Context(), terms, protocol, in, out)
	}()
	hangs := time.AfterFunc(time.Minute, func() { _ = hear.Close() })
	t.Cleanup(func() {
		hangs.Stop()
		_, _ = in.Close(), hear.Close()
		<-done
	})
	a := &application{t, tell, bufio.NewScanner(hear), terms}
	go a.say(first)
	return a
}

func (a *application) say(text string) { _, _ = io.WriteString(a.in, text+"\r\n") }

// hears returns the next line that is no renewal, unless a renewal is wanted.
func (a *application) hears(word string, fields ...string) map[string]string {
	a.t.Helper()
	for a.lines.Scan() {
		l, err := parseLine(a.lines.Text())
		if l.verb() == "held" && word != "held" {
			continue
		}
		got := map[string]string{}
		for pair := range slices.Chunk(l[1:], 2) {
			got[pair[0]] = pair[1]
		}
		for pair := range slices.Chunk(fields, 2) {
			if !strings.Contains(got[pair[0]], pair[1]) {
				err = fmt.Errorf("%s lacks %q", pair[0], pair[1])
			}
		}
		if err != nil || l.verb() != word {
			a.t.Fatalf("wanted %s, heard %q: %v", word, l, err)
		}
		return got
	}
	a.t.Fatalf("wanted %s, heard nothing", word)
	return nil
}

func TestDeadlineMovesWithEachRenewal(t *testing.T) {
	n := startNode(t)
	a := startApplication(t, Protocol, "\ufefftake\tproduct=cad")
	first, second := a.hears("held", "lease", "1", "pool", "p", "value.tier", "a\tb"), a.hears("held")
	// The holder stops a tenth of the TTL early.
	if left, err := strconv.Atoi(first["for"]); err != nil || left > 2700 || second["until"] <= first["until"] {
		t.Errorf("%v, then %v", first, second)
	}
	_ = a.in.Close()
	a.hears("closed")
	if n.returns.Load() != 1 {
		t.Errorf("the seat was returned %d times", n.returns.Load())
	}
}

func TestSeatIsKeptWhileNobodyReads(t *testing.T) {
	n := startNode(t)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	for range 100 * maxPendingLines {
		a.say("status")
	}
	a.say("close")
	a.hears("closed")
	if n.returns.Load() != 1 {
		t.Errorf("the seat was returned %d times", n.returns.Load())
	}
}

func TestRevokedSeatIsTakenOnlyOnRequest(t *testing.T) {
	n := startNode(t)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	n.refusal.Store(new("lease_ended"))
	a.hears("lost", "code", "lease_ended", "retry", "0")
	a.say("status")
	a.hears("lost")
	if n.leases.Load() != 1 {
		t.Fatal("the seat was taken again unasked")
	}
	a.say("again")
	a.hears("held", "lease", "2")
}

func TestSeatComesBackAfterAnOutage(t *testing.T) {
	n := startNode(t)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	n.refusal.Store(new("no_leader"))
	a.hears("lost", "retry", "1")
	// A node that has just started knows no tokens.
	n.refusal.Store(new("unauthorized"))
	a.hears("lost", "code", "unauthorized")
	n.refusal.Store(nil)
	a.hears("held", "lease", "1")
	if n.returns.Load() != 0 {
		t.Error("the lease that the cluster had kept was given back")
	}
	n.refusal.Store(new("no_leader"))
	a.hears("lost", "retry", "1")
	n.refusal.Store(new("lease_ended"))
	a.hears("held", "lease", "2")
}

// S2
func TestApplicationHearsOfACut(t *testing.T) {
	n := startNode(t)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	n.refusal.Store(new("cut"))
	a.hears("notice", "code", "cut_off", "message", "A network outage has disconnected site lyon")
	a.hears("held", "lease", "1", "cut_until", "Z")
	n.refusal.Store(nil)
	a.hears("notice", "code", "all_well")
	if held := a.hears("held", "lease", "1"); held["cut_until"] != "" {
		t.Errorf("cut_until is %q after the partition has ended, want none", held["cut_until"])
	}
}

// L2
func TestIdleSeatGoesAndComesBack(t *testing.T) {
	startNode(t)
	a := startApplication(t, Protocol, "take\tproduct=cad\nactive")
	a.hears("idle", "in", "1")
	a.hears("lost", "code", "idle", "retry", "1")
	a.say("active")
	a.hears("held", "lease", "2")
}

func TestFaultyRequestsTakeNothing(t *testing.T) {
	n := startNode(t)
	startApplication(t, "2", "take\tproduct=cad").hears("error", "code", "unsupported")
	for first, want := range map[string]string{
		"":                                  "is not take",
		"take":                              "product: ",
		"take\tcad":                         "NAME=VALUE",
		"take\tproduct=100%":                "percent sign",
		"take\tproduct=cad\tcolour=red":     "colour: unknown field",
		"take\tproduct=cad\tcount=0":        "count: ",
		"take\tproduct=cad\twait=yes":       "wait: ",
		"take\tproduct=cad\treleased=soon":  "released: ",
		"take\tproduct=cad\tvendor_key=":    "not a public key",
		"take\tproduct=cad\tdays=1":         "only with borrow",
		"activate\tproduct=cad\tmove=1":     "move: allowed only",
		"take\tproduct=cad\tmove_from=a":    "move_from: allowed only",
		"write_return\tproduct=cad":         "file: the value is missing",
		"borrow\tproduct=cad":               "days: ",
		"borrow\tproduct=cad\tdays=3651":    "days: ",
		"take\t" + strings.Repeat("x", 1e5): "longer than 65536 bytes",
	} {
		startApplication(t, Protocol, first).hears("error", "code", "bad_request", "message", want)
	}
	startApplication(t, Protocol, "take\tproduct=cad\tconnection=nowhere").hears("error", "code", "no_connection", "message", "nowhere")
	key := connection.LicenseKey(connection.TokenText(1, make([]byte, connection.TokenSecretBytes)))
	startApplication(t, Protocol, "take\tproduct=cad\tconnection=nowhere\tlicense_key="+key).
		hears("error", "code", "no_connection", "advice", "the application's vendor")
	// The released libraries recognise a licet-seat that is too old by these words.
	startApplication(t, Protocol, "newer\tproduct=cad").hears("error", "code", "bad_request", "message", `: "newer" is n`)
	startApplication(t, Protocol, "return\tproduct=cad").hears("error", "code", "not_borrowed")
	if n.leases.Load() != 0 {
		t.Errorf("%d seats were taken", n.leases.Load())
	}
}
