package api_test

import (
	"crypto/ed25519"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// C10, K4: a trial is prolonged and then bought, by revisions that wait. Running and borrowed seats tell of it, and a
// borrow verifies until its last day.
func TestTrialBecomesAPurchase(t *testing.T) {
	g := newGoBetween(t)
	now := g.node.Wall().UTC().Truncate(time.Second)
	day := func(n int) time.Time { return now.AddDate(0, 0, n) }
	sell := func(revision uint64, start, expiry int, trial uint32) {
		var contract *signed.Contract
		document := contractDoc(t, "try", revision, nil, sampleProducts, func(c *signed.Contract) {
			contract, c.Start, c.Expiry, c.GraceDays, c.TrialDays = c, day(start), day(expiry), 0, trial
		})
		binding, err := contract.Bind(public(clusterKey)).Sign(vendorKey)
		if err != nil {
			t.Fatal(err)
		}
		g.send("POST", "/v1/contracts", apiv1.ContractImport{Document: document + "\n" + binding}).want(200)
	}
	sell(1, -1, 10, 9)
	g.pool(`{"name":"try","contract":"try","size":5,"products":{"cad":{"max_checkout_days":400}}}`)
	running := lease(g.take("try", "cad", "ann", "").want(201))
	if v := running.Validity; v == nil || !v.Trial || !v.Ends.Equal(day(9)) {
		t.Errorf("the checkout tells %+v", v)
	}
	// With vendor keys, it would hold the binding against the real date.
	online, err := client.New(client.Options{Endpoints: []string{"http://node:1"}, HTTPClient: &http.Client{Transport: g}})
	if err != nil {
		t.Fatal(err)
	}
	offline := func(l apiv1.Lease) (*client.Seat, error) {
		v := &client.Verifier{
			Keys: []ed25519.PublicKey{public(vendorKey)}, User: l.User, Client: l.Client, Mark: client.FileMark(t.TempDir() + "/mark"),
			Now: func() time.Time { return l.Ends.Add(-time.Hour) },
		}
		return v.Hold(t.Context(), cadIn("try"), client.BorrowText(l))
	}
	tells := func(trial bool, days int) apiv1.Lease {
		t.Helper()
		l := lease(g.do(request{
			method: "POST", path: "/v1/checkouts", header: http.Header{"Licet-Proof-Version": {"2"}},
			body: `{"pool":"try","product":"cad","user":"bob@acme.example","client":"ws-bob","borrow_days":3650}`,
		}).want(201))
		borrowed, err := offline(l)
		renewed, err2 := online.Resume(t.Context(), cadIn("try"), running)
		if err := errors.Join(err, err2); err != nil || !l.Ends.Equal(day(days)) {
			t.Fatalf("the borrow ends on %s: %v", l.Ends, err)
		}
		for _, seat := range []*client.Seat{borrowed, renewed} {
			if seat.Trial() != trial || !seat.ContractEnds().Equal(day(days)) {
				t.Errorf("lease %d: trial is %t, until %s", seat.Lease().ID, seat.Trial(), seat.ContractEnds())
			}
			_ = seat.Close()
		}
		running = lease(g.take("try", "cad", "ann", "").want(201))
		return l
	}
	first := tells(true, 9)
	sell(2, 5, 100, 20)
	tells(true, 20)
	sell(3, 20, 365, 0)
	first.SignedValidity = tells(false, 365).SignedValidity
	if _, err := offline(first); !errors.Is(err, signed.ErrMalformed) {
		t.Errorf("with another borrow's validity: %v", err)
	}
	plain := lease(g.take("try", "cad", "bob", `,"borrow_days":3650`).want(201))
	if seat, err := offline(plain); err != nil || seat.Trial() || !seat.ContractEnds().IsZero() || seat.Close() != nil {
		t.Errorf("without a validity, as from an earlier release: %v", err)
	}
}
