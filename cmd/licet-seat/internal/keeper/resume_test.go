package keeper

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// S7: the application closes while its node has no leader, but doesn't know yet that it is isolated. The keeper must
// record that the check-in has failed before it exits.
func TestClosedBeforeTheNodeKnowsOfThePartition(t *testing.T) {
	startNode(t)
	offers := make(chan string, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/return") && len(offers) < cap(offers) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"code":"no_leader","detail":"No."}`)
			return
		}
		if r.URL.Path == "/v1/checkouts" {
			offers <- r.Header.Get("Licet-Resume")
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(apiv1.CheckoutDone{Lease: &apiv1.Lease{
			ID: 1, Pool: "p", Product: "cad", User: "ann", Client: "ws",
			Count: 1, TTL: 300, Handle: "h", Anchor: "lyon",
		}})
	}))
	t.Cleanup(server.Close)
	t.Setenv("LICET_ENDPOINTS", server.URL)
	const take = "take\tproduct=cad\tuser=ann\tclient=ws"
	first := startApplication(t, Protocol, take)
	first.hears("held")
	first.say("close")
	first.hears("closed")
	startApplication(t, Protocol, take).hears("held")
	if _, offer := <-offers, <-offers; offer != "1.h" {
		t.Errorf("the next application offers to resume %q, want lease 1", offer)
	}
}

// A checkout would undo the revocation.
func TestSeatThatWasRevokedInAnOutageStaysLost(t *testing.T) {
	if testing.Short() {
		t.Skip("long: a lease runs out")
	}
	n := startNode(t)
	a := startApplication(t, Protocol, "take\tproduct=cad")
	a.hears("held")
	n.refusal.Store(new("no_leader"))
	a.hears("lost", "retry", "1")
	n.refusal.Store(new("revoked"))
	a.hears("lost", "code", "lease_ended", "retry", "0")
	a.say("again")
	a.hears("held", "lease", "2")
}
