package desktop

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// nodeWithoutSeats denies every checkout. confirmation has the fields of its answer about a borrow.
func nodeWithoutSeats(t *testing.T, confirmation string) Connect {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/v1/keys":
			fmt.Fprint(w, `{"cluster":"c"}`)
		case "/v1/borrows/confirm":
			fmt.Fprint(w, `{"lease":1,`+confirmation+`}`)
		default:
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, `{"code":"contract_ended","detail":"The license is over."}`)
		}
	}))
	t.Cleanup(node.Close)
	return func() (*client.Client, error) { return client.New(client.Options{Endpoints: []string{node.URL}}) }
}

// K18: what a program that has run for days does when its extension is denied.
func TestOnlyAnUnpaidSeatStopsARunningProgram(t *testing.T) {
	for name, x := range map[string]struct {
		confirmation string
		// cause is empty if the program keeps its seat.
		cause string
	}{
		"a suspension":     {`"state":"counted","unpaid":true`, "The license is over."},
		"a refund":         {`"state":"ended","unpaid":true`, "The license is over."},
		"a revocation":     {`"state":"ended"`, "returned, moved or ended"},
		"a forgotten sale": {`"state":"uncounted"`, ""},
		"another denial":   {`"state":"counted"`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := beOn(t, "one", "laptop")
			s, _ := activated(t, r)
			seat := holds(t, s, r, nil)
			tracker := s.Track(seat, r)
			running := &extender{
				store: s, request: r.forActivation(), seat: seat, activationDecided: true,
				connect: nodeWithoutSeats(t, x.confirmation),
			}
			running.request.onlyExtend = true
			if err := running.attempt(t.Context()); err == nil {
				t.Fatal("the extension has succeeded")
			}

			tracker.syncWithStore()
			if stops := tracker.WasReturned(); stops != (x.cause != "") {
				t.Fatalf("the program stops: %t", stops)
			}
			if x.cause != "" && !strings.Contains(tracker.Cause().Error(), x.cause) {
				t.Errorf("the cause is %q, want %q", tracker.Cause(), x.cause)
			}
			if next, _ := s.HoldOffline(t.Context(), r); (next == nil) != (x.cause != "") {
				t.Errorf("the next start has the seat %v", next)
			}
		})
	}
}

// K18: a program that has not yet switched to its extended borrow stops too.
func TestUnpaidReplacementStopsAProgram(t *testing.T) {
	r := beOn(t, "one", "laptop")
	s, _ := activated(t, r)
	tracker := s.Track(holds(t, s, r, nil), r)
	tracker.mu.Lock()
	if _, err := s.Load(t.Context(), responseFor(t, s, r), nil); err != nil {
		t.Error(err)
	}
	old, next := tracker.entry, s.All()[0]
	if next.path == old.path {
		next = s.All()[1]
	}
	next.inheritSlots([]Entry{old})
	if err := s.save(&next); err != nil {
		t.Error(err)
	}
	old.Remove()
	next.markUnpaid(&client.Error{Detail: "It is suspended."})
	tracker.mu.Unlock()

	tracker.syncWithStore()
	if !tracker.WasReturned() || tracker.Cause().Error() != "It is suspended." {
		t.Errorf("the program stops: %t, because of %v", tracker.WasReturned(), tracker.Cause())
	}
}

// K15, K18: a rebuilt cluster that has forgotten a renewal can only grant less than the machine has.
func TestRebuiltClusterLeavesTheLongerToken(t *testing.T) {
	r := beOn(t, "one", "laptop")
	s, _ := activated(t, r)
	old := s.borrows(r)[0]
	old.stateInCluster = apiv1.BorrowStateExtended
	shorter := old
	shorter.Lease.Ends = old.Lease.Ends.Add(-day / 2)
	for cluster, want := range map[string]bool{"c": true, "rebuilt": false} {
		shorter.ClusterID = cluster
		if got := shorter.supersedes(old); got != want {
			t.Errorf("a shorter borrow from cluster %s supersedes the token: %t, want %t", cluster, got, want)
		}
	}
}
