package api_test

import (
	"crypto/ed25519"
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

var northKey, southKey = testKey(41), testKey(42)

func admission(name string, key ed25519.PrivateKey) string {
	text, err := signed.EncodePublicKey(public(key))
	if err != nil {
		panic(err)
	}
	return fmt.Sprintf(`{"name":%q,"keys":%q}`, name, text)
}

func (f *fixture) admit(name string, key ed25519.PrivateKey) *reply {
	f.t.Helper()
	return f.do(request{method: "POST", path: "/v1/vendors", body: admission(name, key)})
}

// northContract loads north's contract with the given id. It has the sample's products, and is
// bound to the cluster's present key.
func (f *fixture) northContract(id string) request {
	t := f.t
	t.Helper()
	c := &signed.Contract{
		ID: id, Revision: 1, Customer: "Acme SA", Email: "north@acme.example", Start: epoch.AddDate(0, -1, 0),
		Expiry: epoch.AddDate(1, 0, 0),
		Users:  map[string]uint64{"primary": 7},
	}
	sampleProducts(c)
	document, err := c.Sign(northKey)
	if err != nil {
		t.Fatal(err)
	}
	binding, err := c.Bind(f.node.view().SigningKeys()[0]).Sign(northKey)
	if err != nil {
		t.Fatal(err)
	}
	return request{method: "POST", path: "/v1/contracts", body: fmt.Sprintf(`{"document":%q}`, document+"\n"+binding)}
}

// twoVendors is like newAccountFixture. North has a contract acme, too.
func twoVendors(t *testing.T) (*fixture, map[string]request) {
	f, all := newAccountFixture(t)
	f.admit("north", northKey).want(200)
	f.do(f.northContract("acme")).want(200)
	return f, all
}

// K8: a product that two vendors have needs the vendor's name.
func TestAmbiguousProduct(t *testing.T) {
	f, _ := twoVendors(t)
	f.pool(`{"name":"north-cad","contract":"north:acme","size":3,"products":{"cad":{}}}`)
	const ask = `{"product":"cad","user":"zoe@acme.example","client":"ws-9"`
	for _, path := range []string{"/v1/checkouts", "/v1/checkouts/explain"} {
		f.do(request{method: "POST", path: path, body: ask + "}"}).refused(apiv1.CodeProductAmbiguous)
	}
	done := into[apiv1.CheckoutDone](f.do(request{method: "POST", path: "/v1/checkouts", body: ask + `,"vendor":"north"}`}).want(201))
	if done.Lease.Pool != "north-cad" {
		t.Errorf("north's program got %+v", done.Lease)
	}
}

// V2: every route refuses an id that two vendors use, and answers give names that work.
func TestAmbiguousContract(t *testing.T) {
	f, all := twoVendors(t)
	all["replacePool"] = request{method: "PUT", path: "/v1/pools/lab", body: samplePool}
	for _, op := range operations() {
		if !strings.Contains(fmt.Sprint(problemsOf(op.Operation)), "contract_ambiguous") {
			continue
		}
		if p := f.do(all[op.OperationID]).refused(apiv1.CodeContractAmbiguous); !strings.Contains(p.Next, "first:acme, north:acme") {
			t.Errorf("advice of %s = %s, want it to list first:acme, north:acme", op.OperationID, p.Next)
		}
	}
	list := into[apiv1.ContractList](f.get("/v1/contracts").want(200)).Contracts
	if len(list) != 2 {
		t.Fatalf("contracts = %+v, want 2", list)
	}
	for i, most := range []uint64{30, 7} {
		x := into[apiv1.Contract](f.get("/v1/contracts/" + list[i].ID).want(200))
		if x.Areas["primary"].Max != most || x.ID != x.Vendor+":acme" {
			t.Errorf("contract = %+v, want %d users and an id that includes the vendor", x, most)
		}
	}
	if x := into[apiv1.Pool](f.get("/v1/pools/design").want(200)); x.Definition.Contract != "first:acme" {
		t.Errorf("pool = %+v, want contract first:acme", x)
	}
	// A pool's file names its contract as it did before the other vendor came.
	f.do(samples["replacePool"]).want(200)
	f.do(f.northContract("only")).want(200)
	if x := into[apiv1.Instance](f.create("only", "oslo", 1).want(201)); x.Contract != "north:only" {
		t.Errorf("instance = %+v, want contract north:only", x)
	}
	more := f.putContract("more", 1, map[string]uint64{"primary": 1})
	if got := fmt.Sprint(append(more.AddsUpWith, more.SeparateFrom...)); got != "[first:acme]" {
		t.Errorf("the related contracts are %s, want first:acme", got)
	}
}

// V2: a vendor's token finds its own contract under the bare id, and nothing of another vendor.
func TestVendorsSeeOnlyTheirOwn(t *testing.T) {
	f, _ := twoVendors(t)
	f.send("POST", "/v1/requests", apiv1.LicenseRequestOpening{
		Contract: "north:acme", Area: "primary", Seats: 6, Note: "for north",
	}).want(201)
	for vendor, theirs := range map[string][]string{
		"first": {"north", signed.KeyID(public(northKey))},
		"north": {"first", signed.KeyID(public(vendorKey)), "extranet", `"seats":5`},
	} {
		token := f.token(`"name":"desk","role":"vendor","vendor":"` + vendor + `"`).Token
		for path, own := range map[string]string{
			"contracts": `"id":"acme"`, "contracts/acme": `"vendor":"` + vendor, "contracts/acme/totals": "primary",
			"requests":                           `"contract":"acme"`,
			"contracts/acme/usage?month=2026-06": `"contract":"acme"`, "vendors": vendor, "vendor-keys": vendor,
			"keys": vendor, "tokens/self": vendor,
		} {
			body := string(f.do(bearer(request{method: "GET", path: "/v1/" + path}, token)).want(200).body)
			if !strings.Contains(body, own) {
				t.Errorf("%s doesn't see its own in %s: %s", vendor, path, body)
			}
			for _, text := range theirs {
				if strings.Contains(body, text) {
					t.Errorf("%s sees %s in %s: %s", vendor, text, path, body)
				}
			}
		}
		unknown := request{
			method: "POST", path: "/v1/vendor-keys",
			body: `{"statement":"` + statement(t, testKey(44), nil, southKey) + `"}`,
		}
		if p := f.do(bearer(unknown, token)).refused(apiv1.CodeDocumentInvalid); strings.Contains(p.Detail, theirs[1]) {
			t.Errorf("%s sees another's key: %s", vendor, p.Detail)
		}
		other := map[string]string{"first": "2", "north": "1"}[vendor]
		f.do(bearer(request{method: "GET", path: "/v1/requests/" + other}, token)).refused(apiv1.CodeForbidden)
		f.do(bearer(request{method: "POST", path: "/v1/requests/" + other + "/close", body: `{"as":"rejected"}`},
			token)).refused(apiv1.CodeForbidden)
	}
}

// Signed documents have the bare id, which released programs compare with the vendor's binding.
func TestDocumentsOfAnAdmittedVendor(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 3})
	f.admit("north", northKey).want(200)
	f.do(f.northContract("acme")).want(200)
	x := into[apiv1.Instance](f.create("north:acme", "oslo", 1).want(201))
	key := into[apiv1.LicenseKey](f.get(fmt.Sprint("/v1/instances/", x.Serial, "/key")).want(200))
	permit := into[apiv1.Permit](f.get(fmt.Sprint("/v1/instances/", x.Serial, "/permit")).want(200)).Permit
	usage := into[apiv1.ContractUsage](f.get("/v1/contracts/north:acme/usage?month=2026-06").want(200))
	for document, proof := range map[string]string{key.Key: key.Proof, permit.Document: permit.Proof, usage.Document: usage.Proof} {
		from, err := signed.VerifyProof(proof, []ed25519.PublicKey{public(northKey)}, "", []byte(document))
		if err != nil || from.Contract != "acme" {
			t.Errorf("origin and error of %.20s = %+v, %v, want a proof for contract acme", document, from, err)
		}
	}
	// An application names its contract as its license key does.
	asked := request{method: "POST", path: "/v1/requests", body: `{"contract":"acme","area":"primary","seats":5}`}
	id := into[apiv1.LicenseRequest](f.do(bearer(asked, key.Key)).want(201)).ID
	if r := into[apiv1.LicenseRequest](f.get(fmt.Sprint("/v1/requests/", id)).want(200)); r.Contract != "north:acme" {
		t.Errorf("license request = %+v, want contract north:acme", r)
	}
}

// V1, V3
func TestVendorRefusals(t *testing.T) {
	f, _ := twoVendors(t)
	rename := func(vendor, to string) *reply {
		return f.send("PATCH", "/v1/vendors/"+vendor, apiv1.VendorRenaming{Name: to})
	}
	remove := func(vendor string) *reply { return f.do(request{method: "DELETE", path: "/v1/vendors/" + vendor}) }
	token := func(vendor string) *reply {
		return f.send("POST", "/v1/tokens", apiv1.TokenCreation{Name: "desk", Role: "vendor", Vendor: vendor})
	}
	f.admit("north", southKey).refused(apiv1.CodeVendorExists)
	f.admit("NORTH", southKey).refused(apiv1.CodeVendorExists)
	f.admit("south", northKey).refused(apiv1.CodeVendorKeyTaken)
	f.admit("south", vendorKey).refused(apiv1.CodeVendorKeyTaken)
	f.admit("own", southKey).refused(apiv1.CodeInvalid)
	f.state(statement(t, northKey, nil, vendorKey)).refused(apiv1.CodeVendorKeyTaken)
	f.state(statement(t, nil, northKey, vendorKey)).refused(apiv1.CodeVendorKeyNotFound)
	rename("first", "north").refused(apiv1.CodeVendorExists)
	rename("north", "polar").refused(apiv1.CodeVendorNameFixed)
	rename("south", "polar").refused(apiv1.CodeVendorNotFound)
	token("").refused(apiv1.CodeVendorNeeded)
	token("south").refused(apiv1.CodeVendorNotFound)
	f.do(request{
		method: "PUT", path: "/v1/pools/design",
		body: `{"name":"design","contract":"north:acme","size":2,"products":{"cad":{}}}`,
	}).refused(apiv1.CodeVendorDiffers)
	remove("first").refused(apiv1.CodeVendorInUse)
	remove("south").refused(apiv1.CodeVendorNotFound)
	remove("north").want(200)
	for _, a := range []*reply{
		remove("north"), rename("north", "polar"), token("north"), f.do(f.northContract("acme")),
		f.state(statement(t, southKey, nil, northKey)),
	} {
		a.refused(apiv1.CodeVendorRemoved)
	}
	for n := 1; n < contracts.MaxVendors; n++ {
		key := fmt.Appendf(nil, "%032d", n)
		f.node.propose(t, &fsmpb.Body{
			Kind: &fsmpb.Body_AdmitVendor{
				AdmitVendor: &fsmpb.AdmitVendor{Name: fmt.Sprint("v", n), Keys: [][]byte{key}},
			},
		})
	}
	f.admit("south", southKey).refused(apiv1.CodeVendorLimitReached)
}

// A contract's name is never longer than the releases promised.
func TestContractNamesStayShort(t *testing.T) {
	f, _ := twoVendors(t)
	id := strings.Repeat("a", signed.MaxName-len("north:"))
	f.do(f.northContract(id)).want(200)
	f.get("/v1/contracts/north:" + id).want(200)
	f.do(f.northContract(id + "a")).refused(apiv1.CodeInvalid)
	f.do(request{method: "GET", path: "/v1/contracts/north:a" + id}.bad()).refused(apiv1.CodeBadRequest)
	f.send("PATCH", "/v1/vendors/first", apiv1.VendorRenaming{Name: id + "aa"}).want(200)
	if x := into[apiv1.Pool](f.get("/v1/pools/design").want(200)); x.Definition.Contract != "first:acme" {
		t.Errorf("pool = %+v, want contract first:acme", x)
	}
}
