package api_test

import (
	"crypto/ed25519"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// boundDoc returns a contract that is bound to the cluster with the given key, in the form of a
// vendor's file.
func boundDoc(t *testing.T, revision uint64, cluster ed25519.PrivateKey) string {
	t.Helper()
	var contract *signed.Contract
	document := contractDoc(t, "acme", revision, map[string]uint64{"primary": 30}, sampleProducts,
		func(c *signed.Contract) { contract = c })
	binding, err := contract.Bind(public(cluster)).Sign(vendorKey)
	if err != nil {
		t.Fatal(err)
	}
	return document + "\n" + binding + "\n"
}

// C6: a caller that asks for a proof gets one. Other callers don't pay for the signature.
func TestAnswersAreProven(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(`{"name":"lab","contract":"acme","size":4,"products":{"cad":{"max_checkout_days":3}}}`)
	checkout := request{
		method: "POST", path: "/v1/checkouts",
		body: `{"pool":"lab","product":"cad","user":"ann@acme.example","client":"ws-1"}`,
	}.with("Licet-Prove", "true")
	proof := func(a *reply, request string) {
		t.Helper()
		if _, err := signed.VerifyProof(a.header.Get("Licet-Proof"), []ed25519.PublicKey{public(vendorKey)}, request, a.body); err != nil {
			t.Errorf("verifying the proof of %s: %v, want a valid proof", a, err)
		}
	}
	unproven := func(a *reply) {
		t.Helper()
		if a.header.Get("Licet-Proof") != "" {
			t.Errorf("%s: there is a proof", a)
		}
	}
	unproven(f.do(checkout).want(201))

	f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: boundDoc(t, 2, strangerKey)}).want(409).
		refused(apiv1.CodeContractElsewhere)
	bound := into[apiv1.Contract](f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: boundDoc(t, 2, clusterKey)}).want(200))
	if bound.ClusterKey != signed.KeyID(public(clusterKey)) || bound.Unproven {
		t.Errorf("contract = %+v, want it bound to the cluster's key, and proven", bound)
	}
	f.send("POST", "/v1/contracts",
		apiv1.ContractImport{Document: contractDoc(t, "acme", 3, map[string]uint64{"primary": 30}, sampleProducts)}).
		want(409).refused(apiv1.CodeContractUnbound)

	a := f.do(checkout.with("Idempotency-Key", "mine")).want(201)
	proof(a, "mine")
	x := lease(a)
	reads := f.node.reads()
	proof(f.do(request{
		method: "POST", path: "/v1/leases/2/renew", body: `{"handle":"` + x.Handle + `"}`,
	}.with("Licet-Prove", "true").with("Idempotency-Key", "next")).want(200), "next")
	if f.node.reads() != reads {
		t.Error("the renewal's proof waited for the log, which a node on a slow line may not have for minutes")
	}
	unproven(f.do(request{method: "POST", path: "/v1/leases/2/renew", body: `{"handle":"` + x.Handle + `"}`}).want(200))
	dry := checkout
	dry.path += "?dry_run=true"
	unproven(f.do(dry).want(200))

	for what, x := range map[string]struct{ document, proof string }{
		"license key": func() struct{ document, proof string } {
			f.create("acme", "lyon", 3).want(201)
			k := into[apiv1.LicenseKey](f.get("/v1/instances/1/key").want(200))
			return struct{ document, proof string }{k.Key, k.Proof}
		}(),
		"borrow": func() struct{ document, proof string } {
			x := lease(f.take("lab", "cad", "bob", `,"borrow_days":1`).want(201))
			return struct{ document, proof string }{x.Token, x.Proof}
		}(),
	} {
		if _, err := signed.VerifyProof(x.proof, []ed25519.PublicKey{public(vendorKey)}, "", []byte(x.document)); err != nil {
			t.Errorf("verifying the proof of %s: %v, want a valid proof", what, err)
		}
	}
}
