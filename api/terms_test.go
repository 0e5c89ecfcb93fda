package api_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// C1, C7: a contract shows its extra seats, update limits and trial. A dry run gives the same response.
func TestContractsWithMoreTerms(t *testing.T) {
	f := newFixture(t)
	now := f.node.Wall().UTC().Truncate(time.Second)
	c := &signed.Contract{
		ID: "trial", Revision: 1, Customer: "Acme SA", Email: "it@acme.example", Start: now.AddDate(0, -1, 0),
		Expiry: now.AddDate(1, 0, 0), TrialDays: 30,
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 2}},
		Extra:    []signed.Extra{{Product: "cad", Quantity: 3, Start: now.AddDate(0, 0, -1), Expiry: now.AddDate(0, 0, 1)}},
		Updates:  map[string]time.Time{"cad": now},
	}
	document, err := c.Sign(vendorKey)
	if err != nil {
		t.Fatal(err)
	}
	body := `{"document":"` + document + `"}`
	for _, path := range []string{"/v1/contracts?dry_run=true", "/v1/contracts"} {
		x := into[apiv1.Contract](f.do(request{method: "POST", path: path, body: body}).want(200))
		line := x.Products["cad"]
		if x.TrialDays != 30 || !x.Ends.Equal(now.AddDate(0, 0, 30)) || line.Quantity != 5 || line.Extra == nil ||
			len(*line.Extra) != 1 || line.UpdatesUntil == nil {
			t.Errorf("contract from %s = %+v, want a 30-day trial of 5 seats, with 1 extra and an end of updates",
				path, x)
		}
	}
	f.pool(`{"name":"desk","contract":"trial","size":2,"products":{"cad":{}}}`)
	ask := func(released time.Time) *reply {
		return f.take("desk", "cad", "ann", `,"released":"`+released.Format(time.RFC3339)+`"`)
	}
	ask(now.AddDate(0, 0, -1)).want(201)
	ask(now).want(409).refused(apiv1.CodeReleaseNotCovered)
	request := into[apiv1.LicenseRequest](f.do(request{
		method: "POST", path: "/v1/requests", body: `{"contract":"trial","product":"cad","seats":1}`,
	}).want(201))
	if request.Product != "cad" || request.Area != "cad" {
		t.Errorf("license request = %+v, want cad as product and area", request)
	}
}

// T5, C7: a conversion keeps to the end of updates, as a checkout does.
func TestConversionOfALaterRelease(t *testing.T) {
	f := newFixture(t)
	now := f.node.Wall().UTC().Truncate(time.Second)
	c := &signed.Contract{
		ID: "maps", Revision: 1, Customer: "Acme SA", Email: "it@acme.example", Start: now.AddDate(0, -1, 0), Expiry: now.AddDate(1, 0, 0),
		Products: map[string]signed.Product{"mono": {Model: signed.Mono, Quantity: 1}, "team": {Model: signed.Team, Quantity: 1}},
		Updates:  map[string]time.Time{"team": now},
		Terms:    map[string]signed.Terms{"team": {IdleMinutes: 1}},
	}
	document, err := c.Sign(vendorKey)
	if err != nil {
		t.Fatal(err)
	}
	f.do(request{method: "POST", path: "/v1/contracts", body: `{"document":"` + document + `"}`}).want(200)
	f.pool(`{"name":"desk","contract":"maps","size":1,"products":{"mono":{},"team":{}}}`)
	x := lease(f.take("desk", "mono", "ann", `,"project":"alps","released":"`+now.Format(time.RFC3339)+`"`).want(201))
	conversion := apiv1.Conversion{Project: "alps", Product: "team", Lease: x.ID, Handle: x.Handle}
	f.send("POST", "/v1/pools/desk/projects/convert", conversion).want(409).refused(apiv1.CodeReleaseNotCovered)
}

// A pool can't be changed while its deletion is still ending its many connections.
func TestPoolBeingDeleted(t *testing.T) {
	f := newSeatsFixture(t)
	const definition = `{"name":"large","contract":"acme","size":1,"products":{"team":{}}}`
	f.pool(definition)
	var items []string
	for i := range 1000 {
		items = append(items, fmt.Sprintf(`{"checkout":{"pool":"large","product":"team","project":"x","user":"u%d","client":"ws"}}`, i))
	}
	for range 2 {
		f.do(request{method: "POST", path: "/v1/bulk", body: `{"items":[` + strings.Join(items, ",") + `]}`}).want(200)
	}
	f.do(request{method: "DELETE", path: "/v1/pools/large?force=true"}).want(200)
	f.do(request{method: "PUT", path: "/v1/pools/large", body: definition}).want(409).refused(apiv1.CodePoolExists)
}

// A reseller's key can only sign contracts within its limits.
func TestLimitedVendorKey(t *testing.T) {
	f := newSeatsFixture(t)
	now := f.node.Wall().UTC().Truncate(time.Second)
	reseller := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{77}, ed25519.SeedSize))
	adds := func(added, signer ed25519.PrivateKey, limits *signed.Limits) *reply {
		statement, err := (&signed.Statement{
			Adds: hex.EncodeToString(public(added)), Name: "shop", Issued: now, Expiry: now.AddDate(0, 0, 30), Limits: limits,
		}).Sign(signer)
		if err != nil {
			t.Fatal(err)
		}
		return f.do(request{method: "POST", path: "/v1/vendor-keys", body: `{"statement":"` + statement + `"}`})
	}
	adds(reseller, vendorKey, &signed.Limits{Users: map[string]uint64{"primary": 5}, Until: now.AddDate(2, 0, 0)}).want(200)
	adds(ed25519.NewKeyFromSeed(bytes.Repeat([]byte{78}, ed25519.SeedSize)), reseller, nil).want(409).refused("vendor_key_limited")
	for users, status := range map[uint64]int{5: 200, 6: 409} {
		c := &signed.Contract{
			ID: fmt.Sprint("small-", users), Revision: 1, Customer: "Acme SA", Email: "it@acme.example", Start: now,
			Expiry: now.AddDate(1, 0, 0), Users: map[string]uint64{"primary": users},
		}
		document, err := c.Sign(reseller)
		if err != nil {
			t.Fatal(err)
		}
		a := f.do(request{method: "POST", path: "/v1/contracts", body: `{"document":"` + document + `"}`}).want(status)
		if status != 200 {
			a.refused("vendor_key_limited")
		}
	}
}

// If a client has seen a later index than the cluster has, the setback is recorded once. The
// month's usage report shows it.
func TestContractUsage(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(`{"name":"lab","contract":"acme","size":4,"products":{"cad":{}}}`)
	f.take("lab", "cad", "ann", `,"count":3`).want(201)
	month := f.node.Wall().UTC().Format("2006-01")
	usage := func() apiv1.ContractUsage {
		return into[apiv1.ContractUsage](f.get("/v1/contracts/acme/usage?month=" + month).want(200))
	}
	if x := usage(); x.Products["cad"].Peak != 3 || x.SetBack != nil {
		t.Errorf("usage = %+v, want a peak of 3 and no setback", x)
	}
	for range 2 {
		f.do(request{
			method: "POST", path: "/v1/checkouts", body: `{"pool":"lab","product":"cad","user":"bob","client":"ws"}`,
		}.with("Licet-Seen", "5000"))
	}
	if back := f.node.View().DataRollback(); back == nil || back.Seen != 5000 {
		t.Fatalf("setback = %v, want one with the seen index 5000", back)
	}
	f.node.setNow(f.node.now.Add(time.Minute))
	x := usage()
	u, err := signed.VerifyUsage(x.Document, []ed25519.PublicKey{public(clusterKey)})
	if err != nil || u.Products["cad"].Peak != 4 || u.SetBack == nil || x.SetBack == nil {
		t.Errorf("usage, signed report and error = %+v, %+v, %v, want a peak of 4 and a setback", x, u, err)
	}
	// Released verifiers refuse fields that they don't know.
	if u.DetailedFrom != nil || u.Areas != nil || u.Products["cad"].SeatSeconds != 0 {
		t.Errorf("the plain page has details: %+v", u)
	}
	full, err := signed.VerifyUsage(x.FullDocument, []ed25519.PublicKey{public(clusterKey)})
	if err != nil || full.Products["cad"].SeatSeconds != 4*60 || x.Products["cad"].SeatSeconds != 4*60 || len(full.Areas) != len(x.Areas) {
		t.Errorf("usage, full report and error = %+v, %+v, %v, want 240 seat seconds and as many areas in both",
			x, full, err)
	}
	f.get("/v1/contracts/acme/usage?month=2001-01").
		bad400(t, "month: no usage was recorded in 2001-01; the cluster has recorded usage since ")
	f.get("/v1/contracts/acme/usage?month=9000-01").bad400(t, "is not the current month or a past month")
	f.get("/v1/contracts/nope/usage?month=" + month).want(404).refused(apiv1.CodeContractNotFound)
}
