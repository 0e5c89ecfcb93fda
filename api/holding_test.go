package api_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// sell loads the contract "sold", with two seats of cad under the given terms.
func (f *fixture) sell(t *testing.T, terms signed.Terms) {
	t.Helper()
	now := f.node.Wall().UTC().Truncate(time.Second)
	c := &signed.Contract{
		ID: "sold", Revision: 1, Customer: "Acme SA", Email: "it@acme.example", Start: now.AddDate(0, -1, 0), Expiry: now.AddDate(1, 0, 0),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 2}},
	}
	if !terms.IsZero() {
		c.Terms = map[string]signed.Terms{"cad": terms}
	}
	document, err := c.Sign(vendorKey)
	if err != nil {
		t.Fatal(err)
	}
	f.do(request{method: "POST", path: "/v1/contracts", body: `{"document":"` + document + `"}`}).want(200)
}

// H1, H2, N1: a machine has one seat in any spelling, and a pool can't be more generous.
func TestSeatOfAMachine(t *testing.T) {
	f := newSeatsFixture(t)
	f.sell(t, signed.Terms{Seat: signed.SeatMachine, IdleMinutes: 15})
	const pool = `{"name":"farm","contract":"sold","size":2,"idle_after":%d,"products":{"cad":{%s}}}`
	f.do(request{method: "POST", path: "/v1/pools", body: fmt.Sprintf(pool, 900, `"seat":"person"`)}).want(409).
		refused(apiv1.CodeTermsExceeded)
	f.pool(fmt.Sprintf(pool, 900, ""))
	f.do(request{method: "PUT", path: "/v1/pools/farm", body: fmt.Sprintf(pool, 899, "")}).want(409).refused(apiv1.CodeTermsExceeded)
	for i, client := range []string{"BÜRO-1", "büro-1.local", "Büro-1.lan."} {
		body := fmt.Sprintf(`{"pool":"farm","product":"cad","user":"u%d","client":%q}`, i, client)
		x := into[apiv1.CheckoutDone](f.do(request{method: "POST", path: "/v1/checkouts", body: body}).want(201)).Lease
		if x.Client != client || x.Count != 1 || x.Seat != "machine" || x.IdleAfter != 900 {
			t.Errorf("lease = %+v, want one machine seat on %s, idle after 900 s", x, client)
		}
	}
	if x := into[apiv1.Pool](f.do(request{method: "GET", path: "/v1/pools/farm"}).want(200)); x.Use.Used != 1 {
		t.Errorf("%d seats are in use", x.Use.Used)
	}
}
