package clients

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/activation"
	. "github.com/licet/licet/e2e/harness"
)

// K4, K12, K13: Go activates as the other languages do. The store is found through the environment, so this test
// can't run in parallel.
func TestActivationInGo(t *testing.T) {
	s, ctx := newShop(t, "{days: 30, moves: 5}"), t.Context()
	t.Setenv("HOME", s.Path("ann"))
	t.Setenv("XDG_CONFIG_HOME", s.Path("ann"))
	wants := func(code apiv1.Code, err error) {
		t.Helper()
		if client.CodeOf(err) != code || code == "" && err != nil {
			t.Fatalf("got the code %q (%v), want %q", client.CodeOf(err), err, code)
		}
	}
	options, err := client.FromFile(s.Path("desk.licet"))
	wants("", err)
	offline := activation.Request{Checkout: apiv1.Checkout{Product: "cad", User: "ann"}}
	online := activation.Request{Checkout: offline.Checkout, Options: options}
	start := func(r activation.Request, code apiv1.Code) *activation.Seat {
		t.Helper()
		seat, err := activation.Activate(ctx, r)
		wants(code, err)
		return seat
	}

	start(offline, "no_connection")
	seat := start(online, "")
	start(online, apiv1.CodePoolFull)
	start(offline, "borrow_unusable")
	wants("", seat.Close())
	first := seat.Lease().ID
	seat = start(online, "")
	Eventually(t, "the running program has an extended seat", func() error {
		if seat.Lease().ID == first {
			return errors.New("it has the first lease")
		}
		return seat.Err()
	})
	wants("", activation.Return(ctx, online))
	select {
	case <-seat.Lost():
	case <-time.After(Patience):
	}
	wants(apiv1.CodeLeaseEnded, seat.Err())
	wants("", seat.Close())

	wants("", activation.WriteRequest(ctx, offline, s.Path("request"), ""))
	s.wants(s.online("bob"), 0, "has borrowed", "borrow --for @request --out @response")
	for _, other := range []apiv1.Checkout{{Product: "cam", User: "ann"}, {Product: "cad", User: "bob"}} {
		_, err = activation.LoadResponse(ctx, activation.Request{Checkout: other}, s.Path("response"))
		wants("bad_file", err)
	}
	_, err = activation.LoadResponse(ctx, offline, s.Path("response"))
	wants("", err)
	wants("", start(offline, "").Close())
	wants("", activation.WriteReturn(ctx, offline, s.Path("return")))
	s.wants(s.online("bob"), 0, "You have returned", "return --for @return")

	s.wants(s.online("old"), 0, "has borrowed", "borrow cad --days 30 --user ann --client old")
	start(online, apiv1.CodeBorrowLowWater)
	_, err = activation.Move(ctx, online, "old")
	wants("", err)
	wants("", start(offline, "").Close())
}

// K4: a program that exits at once still extends its seat at a far node, but waits for that only once a day.
func TestShortProgramExtendsAtAFarNode(t *testing.T) {
	s := newShop(t, "{days: 30, moves: 0}")
	t.Setenv("HOME", s.Path("ann"))
	t.Setenv("XDG_CONFIG_HOME", s.Path("ann"))
	options, err := client.FromFile(s.Path("desk.licet"))
	node, parseErr := url.Parse(s.Endpoints()[0])
	if err := errors.Join(err, parseErr); err != nil {
		t.Fatal(err)
	}
	var delay atomic.Int64
	proxy := httputil.NewSingleHostReverseProxy(node)
	line := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(time.Duration(delay.Load())):
			proxy.ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	}))
	defer line.Close()
	options.Endpoints = []string{line.URL}
	run := func() uint64 {
		t.Helper()
		request := activation.Request{Checkout: apiv1.Checkout{Product: "cad", User: "ann"}, Options: options}
		seat, err := activation.Activate(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		defer seat.Close()
		return seat.Lease().ID
	}
	// age makes the stored borrow a day older, and returns its file.
	age := func() string {
		t.Helper()
		files, _ := filepath.Glob(s.Path("ann/licet/seats/*.json"))
		if len(files) != 1 || os.Chtimes(files[0], time.Time{}, time.Now().Add(-25*time.Hour)) != nil {
			t.Fatalf("want one stored borrow, got %q", files)
		}
		return files[0]
	}

	first := run()
	delay.Store(int64(600 * time.Millisecond))
	run()
	age()
	if id := run(); id != first {
		t.Fatalf("a program waited for lease %d on the day of its activation", id)
	}
	file := age()
	delay.Store(int64(time.Hour))
	if run() == first {
		t.Error("the seat was not extended after a day")
	}
	if info, err := os.Stat(file); err != nil || time.Since(info.ModTime()) > time.Hour {
		t.Errorf("the next program would wait for the silent node again: %v", err)
	}
}
