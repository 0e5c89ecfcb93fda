package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// M10: a sale needs the terms of the customer's contracts, and the sale of 0.8.0 reads them from the documents.
func TestShopReadsContractsWithoutSignatures(t *testing.T) {
	f, document := newFixture(t), purchase(t, "bolt", 1, "Bolt", 5)
	shop := f.colleague(asShop, 0)
	key := keyIn(shop.order(document))
	read := func(caller visitor) string {
		response := caller.ask("GET", "customers/Bolt/contracts", "").want(200)
		return into[apiv1.CustomerContracts](response).Contracts[0].Document
	}

	copied := read(shop)
	if contract, err := signed.ReadContract(copied); err != nil || contract.Products["cad"].Quantity != 5 {
		t.Errorf("the shop reads %+v, %v", contract, err)
	}
	shop.ask("POST", "customers", `{"document":"`+copied+`"}`).refused(apiv1.CodeDocumentInvalid)
	if keyIn(shop.order(document)) != key {
		t.Error("an honest retry gets no key")
	}
	if read(shop.operator()) != document {
		t.Error("an operator doesn't get the signed document")
	}
}

// M10: a shop that has got hold of the file of an operator's contract.
func TestShopCantOrderALoadedContract(t *testing.T) {
	for _, revision := range []uint32{rules.Revision10, rules.Newest} {
		f, document := newFixtureWith(t, revision), purchase(t, "bolt", 1, "Bolt", 5)
		f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: document})
		shop := f.colleague(asShop, 0)
		for range 2 {
			shop.ask("POST", "customers", `{"document":"`+document+`","existing":true}`).refused(apiv1.CodeForbidden)
		}
		if f.node.view().IsHosted("Bolt") || len(f.node.view().CustomerPools("Bolt")) > 0 {
			t.Error("the shop has set up the customer")
		}
		if sold := shop.operator().order(document); keyIn(sold) == "" || sold.Administrator == nil {
			t.Errorf("an operator gets %+v", sold)
		}
	}
}

// M13: neither a repeat nor a renewal undoes the revocation, even when the cluster has forgotten the token.
func TestOrderKeepsAnAdministratorRevoked(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "core", 1, "Core", 5)}) // quotas need a second customer
	shop := f.colleague(asShop, 0)
	administrator := shop.order(purchase(t, "bolt", 1, "Bolt", 5)).Administrator
	f.revokeKey(administrator)
	for range contracts.MaxCustomerRevokedTokens {
		f.revokeKey(new(f.token(`"name":"t","role":"client","pools":["*"],"customer":"Bolt"`)))
	}
	if f.node.view().TokenEvenIfRevoked(administrator.ID) != nil {
		t.Fatal("the cluster remembers the token")
	}

	lastToken := f.node.view().LastToken()
	shop.order(purchase(t, "bolt", 1, "Bolt", 5))
	shop.order(purchase(t, "bolt", 2, "Bolt", 6))
	if f.node.view().LastToken() != lastToken {
		t.Error("an order has created a token")
	}

	// A customer who returns after a removal begins again.
	shop.operator().ask("DELETE", "customers/Bolt", "").want(200)
	f.daysPass(1)
	if shop.order(purchase(t, "bolt", 3, "Bolt", 6)).Administrator == nil {
		t.Error("a returning customer gets no administrator")
	}
}

// M10.
func TestShopLimitedToCustomers(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "core", 1, "Core", 5)})
	shop := f.colleague(asShop+`,"sells_to":["Bolt, Inc.","Ann@Example.com"]`, 0)
	shop.ask("GET", "customers/ANN@example.com/contracts", "").want(200)
	shop.order(purchase(t, "ann", 1, "ann@example.com", 1))
	shop.order(purchase(t, "bolt", 1, "Bolt, Inc.", 5))
	shop.operator().ask("PATCH", "customers/Bolt,%20Inc.", `{"name":"Bolt Group"}`).want(200)
	shop.order(purchase(t, "bolt", 2, "Bolt Group", 6))

	statuses := map[string]int{"Bolt%20Group": 200, "ann@example.com": 200, "Core": 403, "Dale": 403}
	for customer, status := range statuses {
		shop.ask("GET", "customers/"+customer+"/contracts", "").want(status)
		shop.ask("POST", "customers/"+customer+"/suspend", "{}").want(status)
		shop.ask("POST", "customers/"+customer+"/resume", "{}").want(status)
	}
	for _, document := range []string{
		purchase(t, "core", 2, "Core", 6), purchase(t, "dale", 1, "Dale", 1), purchase(t, "core", 2, "Bolt, Inc.", 6),
	} {
		refusal := shop.ask("POST", "customers", fmt.Sprintf(`{"document":%q}`, document)).refused(apiv1.CodeForbidden)
		if strings.Contains(refusal.Detail, "Core") {
			t.Errorf("the shop learns of another customer: %s", refusal.Detail)
		}
	}

	for _, fields := range []string{asOperator + `,"sells_to":["Core"]`, asShop + `,"sells_to":[]`} {
		f.do(request{method: "POST", path: "/v1/tokens", body: `{"name":"t",` + fields + `}`}.bad()).want(400)
	}
}

// M13: a revocation that the customer's record doesn't mention is known from the revoked token.
func TestOrderKeepsAStoredRevocation(t *testing.T) {
	f, document := newFixtureWith(t, rules.Revision9), purchase(t, "bolt", 1, "Bolt", 5)
	f.node.propose(t,
		fsm.BodyOf(&fsmpb.PutContract{Document: document, Order: new(fsmpb.Order)}),
		fsmtest.TokenBody("administrator", roles.SiteOperator, &fsmpb.TokenScope{Customer: "Bolt", Names: true}),
		fsmtest.RevokeTokenBody(1))
	f.node.adoptNewestRules(t)
	if sold := f.onboard(shopOrder{Document: document}); sold.Administrator != nil || sold.Desktops == nil {
		t.Errorf("a repeated order gives %+v, want only a key", sold)
	}
}
