package api_test

import (
	"crypto/ed25519"
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// buy loads a contract for seats of sim that lasts so many days. It is bound to the cluster unless it
// has no edition.
func (f *fixture) buy(id string, seats uint64, days int, edition string) {
	f.t.Helper()
	var contract *signed.Contract
	document := contractDoc(f.t, id, 1, nil, func(c *signed.Contract) {
		contract, c.Expiry, c.GraceDays = c, epoch.AddDate(0, 0, days), 0
		c.Products = map[string]signed.Product{"sim": {Model: signed.Floating, Quantity: seats}}
		if edition != "" {
			c.Terms = map[string]signed.Terms{"sim": {Values: map[string]string{"edition": edition, "order": id}}}
		}
	})
	if edition != "" {
		binding, err := contract.Bind(public(clusterKey)).Sign(vendorKey)
		if err != nil {
			f.t.Fatal(err)
		}
		document += "\n" + binding
	}
	f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: document}).want(200)
}

// C6, K8: a program that names its vendor's key gets seats with a proof, also if licet chooses the pool.
func TestChosenPoolKeepsVendorKeys(t *testing.T) {
	f := newSeatsFixture(t)
	f.buy("any", 1, 30, "")
	f.buy("may", 1, 300, "pro")
	f.pool(`{"name":"lab","contract":"any","more_contracts":["may"],"size":2,"products":{"sim":{}}}`)
	body := `{"product":"sim","user":"ann","client":"ws","vendor_keys":["` + signed.KeyID(public(vendorKey)) + `"]}`
	if x := lease(f.do(request{method: "POST", path: "/v1/checkouts", body: body}).want(201)); x.Contracts != "may" {
		t.Errorf("the seat is of %q, which has no proof", x.Contracts)
	}
}

// U1, C6: a seat has the proof and the values of its own contract. Seats of several have the proof of
// the one that ends first, the values on which they agree, and no proof unless all have one.
func TestSeatsOfSeveralPurchases(t *testing.T) {
	f := newSeatsFixture(t)
	f.buy("may", 3, 300, "pro")
	f.buy("oct", 3, 30, "pro")
	f.buy("any", 1, 300, "")
	f.pool(`{"name":"lab","contract":"may","more_contracts":["oct","any"],"size":7,"products":{"sim":{}}}`)
	for _, tt := range []struct{ count, contracts, proof, order string }{{"4", "may, oct", "oct", ""}, {"1", "oct", "oct", "oct"}} {
		ask := request{
			method: "POST", path: "/v1/checkouts",
			body: `{"pool":"lab","product":"sim","user":"ann","client":"ws","count":` + tt.count + `}`,
		}
		a := f.do(ask.with("Licet-Prove", "true").with("Idempotency-Key", "k"+tt.count)).want(201)
		from, err := signed.VerifyProof(a.header.Get("Licet-Proof"), []ed25519.PublicKey{public(vendorKey)}, "k"+tt.count, a.body)
		x := lease(a)
		if x.Contracts != tt.contracts || err != nil || from.Contract != tt.proof {
			t.Errorf("%s seats are of %q, with the proof %+v, %v", tt.count, x.Contracts, from, err)
		}
		if x.Values == nil || (*x.Values)["edition"] != "pro" || (*x.Values)["order"] != tt.order {
			t.Errorf("%s seats have the values %v", tt.count, x.Values)
		}
	}
	// Two seats are left, and only one of them can be proven.
	two := request{method: "POST", path: "/v1/checkouts", body: `{"pool":"lab","product":"sim","user":"ann","client":"ws","count":2}`}
	f.do(two.with("Licet-Prove", "true")).want(409).refused(apiv1.CodeQuantityReached)
	trusting := strings.Replace(two.body, "{", `{"vendor_keys":["`+signed.KeyID(public(vendorKey))+`"],`, 1)
	f.do(request{method: "POST", path: two.path, body: trusting}).want(409).refused(apiv1.CodeQuantityReached)
	x := lease(f.do(two).want(201))
	renewed := f.do(request{
		method: "POST", path: "/v1/leases/3/renew", body: `{"handle":"` + x.Handle + `"}`,
	}.with("Licet-Prove", "true")).want(200)
	if x.Contracts != "any, oct" || renewed.header.Get("Licet-Proof") != "" {
		t.Errorf("2 seats are of %q, with the proof %q", x.Contracts, renewed.header.Get("Licet-Proof"))
	}
	supply := into[apiv1.Pool](f.get("/v1/pools/lab").want(200)).Supply
	want := apiv1.PoolShrinking{Contract: "oct", Product: "sim", At: epoch.AddDate(0, 0, 30), From: 7, To: 4}
	if supply.Now != 7 || *supply.Shrinks != want || supply.Contracts[1].Used["sim"] != 3 {
		t.Errorf("supply = %+v, want 7 now, 3 used of the second contract, and shrinking as %+v", supply, want)
	}
	f.send("PUT", "/v1/pools/lab",
		apiv1.PoolDefinition{Name: "lab", Contract: "may", Size: 3, Products: map[string]apiv1.PoolProduct{"sim": {}}}).
		want(409).refused(apiv1.CodeContractInUse)
}

// U2: a ticket says how many units it waits for.
func TestTicketHasItsUnits(t *testing.T) {
	f := newSeatsFixture(t)
	f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: contractDoc(t, "may", 1, nil, func(c *signed.Contract) {
		c.Products = map[string]signed.Product{"units": {Model: signed.Floating, Quantity: 5}, "sim": {Model: signed.Floating}}
		c.Terms = map[string]signed.Terms{"sim": {Uses: "units", Cost: 3}}
	})}).want(200)
	f.pool(`{"name":"lab","contract":"may","size":5,"queue_limit":1,"products":{"sim":{}}}`)
	ask := request{method: "POST", path: "/v1/checkouts", body: `{"pool":"lab","product":"sim","user":"ann","client":"ws","queue":true}`}
	f.do(ask).want(201)
	if x := into[apiv1.CheckoutDone](f.do(ask).want(202)).Ticket; x.Units != 3 {
		t.Errorf("ticket = %+v, want 3 units", x)
	}
}

// U1, C8: after a seat has moved, renewals bring the values of its new contract, even if that has none.
func TestValuesFollowTheSeat(t *testing.T) {
	f := newSeatsFixture(t)
	f.buy("may", 1, 300, "pro")
	f.buy("oct", 1, 300, "lite")
	f.buy("any", 1, 300, "")
	f.pool(`{"name":"lab","contract":"may","size":1,"products":{"sim":{}}}`)
	x := lease(f.do(request{
		method: "POST", path: "/v1/checkouts", body: `{"pool":"lab","product":"sim","user":"ann","client":"ws"}`,
	}).want(201))
	values := func() string {
		renewed := f.do(request{method: "POST", path: "/v1/leases/1/renew", body: `{"handle":"` + x.Handle + `"}`}).want(200)
		return fmt.Sprint(into[apiv1.Renewed](renewed).Values)
	}
	wantText(t, values(), "<nil>")
	for _, tt := range []struct{ contract, values string }{{"oct", "&map[edition:lite order:oct]"}, {"any", "&map[]"}} {
		f.send("PUT", "/v1/pools/lab", apiv1.PoolDefinition{
			Name: "lab", Contract: tt.contract, Size: 1, Products: map[string]apiv1.PoolProduct{"sim": {}},
		}).want(200)
		wantText(t, values(), tt.values)
	}
}

// K7, U1: the dry run of a revision shows what pools will promise of it.
func TestDryRunOfARevisionHasItsPromises(t *testing.T) {
	f := newSeatsFixture(t)
	f.buy("may", 3, 300, "")
	f.buy("oct", 3, 300, "")
	f.pool(`{"name":"lab","contract":"may","more_contracts":["oct"],"size":6,"products":{"sim":{}}}`)
	more := apiv1.ContractImport{Document: contractDoc(t, "may", 2, nil, func(c *signed.Contract) {
		c.Products = map[string]signed.Product{"sim": {Model: signed.Floating, Quantity: 5}}
	})}
	for _, path := range []string{"/v1/contracts?dry_run=true", "/v1/contracts"} {
		if x := into[apiv1.Contract](f.send("POST", path, more).want(200)).Products["sim"]; x.Promised != 5 {
			t.Errorf("product from %s = %+v, want 5 promised", path, x)
		}
	}
}
