package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// shop returns the holder of a new shop's token, and the token.
func (f *fixture) shop(name, more string) (visitor, *apiv1.Token) {
	f.t.Helper()
	body := fmt.Sprintf(`{"name":%q,%s%s}`, name, asShop, more)
	created := into[apiv1.Token](visitor{f, token, ""}.ask("POST", "tokens", body).want(201))
	return visitor{f, created.Token, ""}, &created
}

// sells sends an order for an existing customer.
func (x visitor) sells(document, more string) *reply {
	x.f.t.Helper()
	return x.ask("POST", "customers", fmt.Sprintf(`{"document":%q,"existing":true%s}`, document, more))
}

// wantPower checks whether a shop may suspend and resume Bolt.
func (x visitor) wantPower(status int) {
	x.f.t.Helper()
	x.ask("POST", "customers/Bolt/suspend", "{}").want(status)
	x.ask("POST", "customers/Bolt/resume", "{}").want(status)
}

// M10: however Bolt came to be there, and whichever tokens they lack, a shop can only sell them more.
func TestShopHasNoPowerOverAnEarlierCustomer(t *testing.T) {
	first := purchase(t, "first", 1, "Bolt", 5)
	for name, begin := range map[string]func(*fixture){
		"loaded": func(f *fixture) { f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: first}) },
		"added by an operator who has left": func(f *fixture) {
			f.revokeKey(f.colleague(asOperator, 1).order(first).Desktops)
			f.daysPass(2)
		},
		"sold by another shop": func(f *fixture) {
			other, _ := f.shop("reseller", "")
			f.revokeKey(other.order(first).Desktops)
		},
	} {
		for _, revision := range []uint32{rules.Revision10, rules.Newest} {
			t.Run(fmt.Sprint(name, revision), func(t *testing.T) {
				f := newFixtureWith(t, revision)
				begin(f)
				shop, _ := f.shop("shop", "")
				lastToken := f.node.view().LastToken()

				shop.sells(first, "").refused(apiv1.CodeForbidden)
				shop.sells(purchase(t, "first", 2, "Bolt", 1), "").refused(apiv1.CodeForbidden)
				for _, revision := range []uint64{1, 1, 2} {
					sold := into[apiv1.CustomerSetup](
						shop.sells(purchase(t, "more", revision, "Bolt", 2), "").want(200))
					warnsOfKey := strings.Contains(fmt.Sprint(sold.Warnings), "has created no key")
					if sold.Administrator != nil || sold.Desktops != nil || len(sold.Pools) != 1 || !warnsOfKey {
						t.Errorf("revision %d gives the shop %+v, want only a pool and a warning", revision, sold)
					}
				}
				shop.wantPower(403)

				v := f.node.view()
				if v.LastToken() != lastToken || v.ContractNamed("first").Doc.Revision != 1 {
					t.Error("the shop has created a token, or revised the first contract")
				}
				list := into[apiv1.CustomerContracts](shop.ask("GET", "customers/Bolt/contracts", "").want(200))
				if !list.Contracts[0].ReadOnly || list.Contracts[1].ReadOnly {
					t.Errorf("the shop reads %+v, want only the first contract read-only", list.Contracts)
				}
			})
		}
	}
}

// M10: an order's other effects reach the whole customer too.
func TestShopChangesNothingElseOfAnEarlierCustomer(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "first", 1, "Bolt", 5)})
	shop, _ := f.shop("shop", "")
	more := purchase(t, "more", 1, "Bolt", 2, expiringIn(900),
		func(c *signed.Contract) { c.Email = "shop@example.com" })
	const limited = `,"valid_until":"2026-08-01T00:00:00Z"`
	for _, options := range []string{`,"size":1`, `,"fixed":true`, `,"pool":"first"` + limited} {
		shop.sells(more, options).refused(apiv1.CodeForbidden)
	}
	shop.sells(more, `,"pool":"own"`+limited).want(200)
	if address := into[apiv1.Customer](f.get("/v1/customers/Bolt")).ContactAddress; address != "it@acme.example" {
		t.Errorf("notifications go to %s", address)
	}

	shop.operator().ask("DELETE", "customers/Bolt", "").want(200)
	shop.sells(purchase(t, "more", 2, "Bolt", 3), "").refused(apiv1.CodeForbidden)

	f.token(`"name":"t","role":"client","pools":["*"],"customer":"Core"`)
	shop.sells(purchase(t, "core", 1, "Core", 3), "").refused(apiv1.CodeForbidden)
}

// M10: a support desk's change doesn't end a subscription, but what an operator adds is not the shop's.
func TestShopKeepsWhatItHasSold(t *testing.T) {
	for _, revision := range []uint32{rules.Revision10, rules.Newest} {
		f, first := newFixtureWith(t, revision), purchase(t, "bolt", 1, "Bolt", 5)
		shop, _ := f.shop("shop", "")
		shop.order(first)
		f.onboard(shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 6)})
		f.node.adoptNewestRules(t)
		shop.order(purchase(t, "bolt", 3, "Bolt", 6))
		shop.wantPower(200)

		document := purchase(t, "core", 1, "Core", 5)
		key := keyIn(shop.order(document))
		f.wantKey(keyIn(shop.order(document)), 200)
		f.onboard(shopOrder{Document: purchase(t, "more", 1, "Core", 5), Existing: true})
		if again := shop.order(document); again.Desktops != nil || again.Administrator != nil {
			t.Errorf("a repeat gives %+v, which now reaches an operator's contract", again)
		}
		f.wantKey(key, 200)

		f.putContract("bolt", 4, someUsers, soldTo("Bolt"))
		shop.sells(purchase(t, "bolt", 5, "Bolt", 6), "").refused(apiv1.CodeForbidden)
		shop.wantPower(403)
	}
}

// M10.
func TestShopsSalesOutlastItsToken(t *testing.T) {
	f := newFixture(t)
	shop, first := f.shop("shop", "")
	shop.order(purchase(t, "bolt", 1, "Bolt", 5))
	namesake, second := f.shop("shop", "")
	successor, _ := f.shop("shop-2", "")
	reseller, _ := f.shop("reseller", `,"sells_to":["Bolt"]`)

	f.revokeKey(first)
	namesake.order(purchase(t, "bolt", 2, "Bolt", 5))
	successor.wantPower(403)

	f.revokeKey(second)
	reseller.wantPower(403)
	successor.wantPower(200)
	successor.order(purchase(t, "bolt", 3, "Bolt", 5))
	late, _ := f.shop("shop", "")
	late.wantPower(403)
}

// M10.
func TestCustomerIsHandedToAShop(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 5)})
	shop, _ := f.shop("shop", "")
	handOver := func(caller visitor, name string) *reply {
		return caller.ask("PATCH", "customers/Bolt", `{"shop":"`+name+`"}`)
	}
	handOver(shop, "shop").want(403)
	handOver(shop.operator(), "shpo").refused(apiv1.CodeInvalid)
	shop.wantPower(403)

	if name := into[apiv1.Customer](handOver(shop.operator(), "shop").want(200)).Shop; name != "shop" {
		t.Errorf("the customer's shop is %q", name)
	}
	shop.wantPower(200)
	shop.order(purchase(t, "bolt", 2, "Bolt", 6))

	handOver(shop.operator(), "").want(200)
	shop.wantPower(403)
	shop.sells(purchase(t, "bolt", 3, "Bolt", 6), "").refused(apiv1.CodeForbidden)
}

// M8: the end of a chargeback doesn't let a customer back in whom the vendor has locked out.
func TestShopCantEndAnOperatorsSuspension(t *testing.T) {
	f := newFixture(t)
	shop, _ := f.shop("shop", "")
	shop.order(purchase(t, "bolt", 1, "Bolt", 5))
	for _, caller := range []visitor{shop, shop.operator(), shop} {
		caller.ask("POST", "customers/Bolt/suspend", "{}").want(200)
	}
	shop.ask("POST", "customers/Bolt/resume", "{}").refused(apiv1.CodeForbidden)
	shop.operator().ask("POST", "customers/Bolt/resume", "{}").want(200)
	shop.wantPower(200)

	shop.operator().ask("POST", "customers/Bolt/suspend", `{"contact":"legal"}`).want(200)
	again := into[apiv1.Customer](shop.ask("POST", "customers/Bolt/suspend", `{"contact":"shop"}`).want(200))
	if again.VendorContact != "legal" {
		t.Errorf("users are told to contact %s", again.VendorContact)
	}
	shop.operator().ask("DELETE", "customers/Bolt", "").want(200)
	shop.sells(purchase(t, "bolt", 2, "Bolt", 5), "").refused(apiv1.CodeForbidden)
	shop.operator().order(purchase(t, "bolt", 2, "Bolt", 5))
	shop.wantPower(200)
}
