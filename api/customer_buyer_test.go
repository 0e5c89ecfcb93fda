package api_test

import (
	"bytes"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

const annAtHome, annAtWork = "quist@home.example", "quist@work.example"

// payment is the order of a private buyer, whose address is also their name.
func (f *fixture) payment(contract string, revision uint64, address, reference string) shopOrder {
	withAddress := func(c *signed.Contract) { c.Email = address }
	return shopOrder{
		Document: purchase(f.t, contract, revision, address, revision, withAddress), Reference: reference,
		PreparedFrom: f.contractsOf(address).Revision,
	}
}

func (f *fixture) updateCustomer(name, fields string) *reply {
	f.t.Helper()
	return visitor{f, token, ""}.ask("PATCH", customerPath(name), "{"+fields+"}")
}

func (f *fixture) forgetAt(customer, name string) *reply {
	f.t.Helper()
	path := "people/forget"
	if customer != "" {
		path += "?customer=" + url.QueryEscape(customer)
	}
	return visitor{f, token, ""}.ask("POST", path, fmt.Sprintf(`{"name":%q}`, name))
}

// M1.
func TestContractsInAnotherSpelling(t *testing.T) {
	t.Parallel()
	const name = "Bäcker Works"
	f := newFixture(t)
	_, desktops := f.people(f.onboard(shopOrder{Document: purchase(t, "first", 1, name, 1)}))
	f.onboard(shopOrder{Document: purchase(t, "unaccented", 1, "Backer Works", 1)})

	for i, typed := range []string{"BÄCKER works", "Bäcker\u00a0Works", "Ba\u0308cker  Works"} {
		order := shopOrder{Document: purchase(t, fmt.Sprint("further-", i), 1, typed, 1)}
		f.send("POST", "/v1/customers", order).refused(apiv1.CodeCustomerExists)
		order.Existing = true
		revision := shopOrder{Document: purchase(t, "first", uint64(2+i), typed, 1)}
		got := []string{f.onboard(order).Customer, f.onboard(revision).Customer}
		got = append(got, f.contractsOf(url.PathEscape(typed)).Customer)
		if !slices.Equal(got, []string{name, name, name}) {
			t.Errorf("%q means %q", typed, got)
		}
		f.updateCustomer("Backer Works", fmt.Sprintf(`"name":%q`, typed)).refused(apiv1.CodeCustomerNameTaken)
	}
	desktops.wantSeats(4)

	f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: purchase(t, "file", 1, "bäcker works", 1)})
	if got := fsmtest.CheckRestored(t, f.node.view().Fork()).View().CustomerOf("file"); got != name {
		t.Errorf("a contract file belongs to %q", got)
	}
	f.updateCustomer(name, `"name":"BÄCKER WORKS"`).want(200)
}

// M1: earlier releases have made two customers of two spellings.
func TestStoredSpellingsStayApart(t *testing.T) {
	t.Parallel()
	f := newFixtureWith(t, rules.Revision10)
	f.onboard(shopOrder{Document: purchase(t, "upper", 1, "BOLT", 1)})
	f.onboard(shopOrder{Document: purchase(t, "lower", 1, "bolt", 1)})
	f.node.adoptNewestRules(t)

	for contract, name := range map[string]string{"upper": "BOLT", "lower": "bolt"} {
		if got := f.onboard(shopOrder{Document: purchase(t, contract, 2, name, 2)}); got.Customer != name {
			t.Errorf("the renewal of %s goes to %s", name, got.Customer)
		}
	}
	third := shopOrder{Document: purchase(t, "third", 1, "Bolt", 1), Existing: true}
	f.send("POST", "/v1/customers", third).refused(apiv1.CodeInvalid)
}

// M1.
func TestNewAddressGetsTheMail(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.onboard(f.payment("home", 1, annAtHome, "pay-1"))
	for _, step := range []struct{ fields, want string }{
		{`"name":"second@example.com"`, "second@example.com"},
		{`"name":"third@example.com"`, "third@example.com"},
		{`"name":"Ann Quist"`, "third@example.com"},
		{`"name":"fourth@example.com","contact_address":"billing@example.com"`, "billing@example.com"},
		{`"name":"fifth@example.com"`, "billing@example.com"},
	} {
		f.updateCustomer(annAtHome, step.fields).want(200)
		if got := f.node.view().ContractContact("home"); got != step.want {
			t.Errorf("after %s, mail goes to %s", step.fields, got)
		}
	}
}

// M14.
func TestRefundUnderTheWrongName(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	shop, _ := f.shop("shop", "")
	stranger, _ := f.shop("stranger", "")
	send := func(seller visitor, contract, customer, more string) *reply {
		return seller.ask("POST", "customers",
			fmt.Sprintf(`{"document":%q,%s}`, purchase(t, contract, 1, customer, 1), more))
	}
	refund := func(reference string) string { return `"refund":true,"reference":"` + reference + ` (reduced)"` }
	for _, reference := range []string{"pi_123", "1", "shared"} {
		send(shop, "ann", annAtHome, `"reference":"`+reference+`"`).want(200)
	}
	send(shop, "cy", "cy@example.com", `"reference":"shared"`).want(200)
	send(shop, "bob", "bob@example.com", `"reference":"pi_456"`).want(200)

	for _, seller := range []visitor{shop, shop.operator()} {
		refusal := send(seller, "bob", "bob@example.com", refund("pi_123")).refused(apiv1.CodeCustomerDiffers)
		if !strings.Contains(refusal.Detail, annAtHome) {
			t.Errorf("the refusal says: %s", refusal.Detail)
		}
	}
	for reference, namesAnn := range map[string]bool{"1": true, "shared": true, "pi_789": false, "pi_456": false} {
		early := send(shop, "bob", "bob@example.com", refund(reference)).want(200)
		if bytes.Contains(early.body, []byte(annAtHome)) != namesAnn {
			t.Errorf("the refund of %s gets %s", reference, early.body)
		}
	}
	got := send(stranger, "dee", "dee@example.com", refund("pi_123")).want(200)
	if bytes.Contains(got.body, []byte("quist")) {
		t.Errorf("another shop learns of the buyer: %s", got.body)
	}
}

// M16.
func TestMergedBuyers(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	home := f.onboard(f.payment("home", 1, annAtHome, "pay-1"))
	work := f.onboard(f.payment("work", 2, annAtWork, "pay-2"))
	backup := fsmtest.SnapshotBytes(t, f.node.view())
	running := leaseIn(visitor{f, keyIn(work), ""}.seat("", "ann"))

	for range 2 {
		f.updateCustomer(annAtHome, `"merge":"Quist@Work.example"`).want(200)
	}
	fsmtest.CheckRestored(t, f.node.view().Fork())
	for _, when := range []string{"after the merge", "after a restore"} {
		visitor{f, keyIn(work), ""}.renews(running).want(200)
		visitor{f, keyIn(home), ""}.wantSeats(2)
		visitor{f, keyIn(work), ""}.wantSeats(2)
		found := f.contractsOf(annAtWork)
		if found.Customer != annAtHome || len(found.Contracts) != 2 || f.node.view().CustomerCount() != 1 {
			t.Errorf("%s, the second address finds %s with %d contracts", when, found.Customer, len(found.Contracts))
		}
		if got := f.node.view().ContractContact("work"); got != annAtHome {
			t.Errorf("%s, mail goes to %s", when, got)
		}
		if keyIn(f.onboard(f.payment("work", 2, annAtWork, "pay-2"))) != keyIn(work) {
			t.Errorf("%s, a repeated order doesn't get its key", when)
		}
		f.restore(backup, false)
	}

	f.revokeKey(work.Desktops)
	f.onboard(f.payment("work", 3, annAtWork, "pay-3"))
	f.wantKey(keyIn(work), 401)
	f.wantKey(keyIn(home), 200)
}

// M16.
func TestMergeLosesNothing(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	operator := visitor{f, token, ""}
	for _, name := range []string{annAtHome, "late@example.com", "group@example.com", "Bolt"} {
		f.onboard(shopOrder{Document: purchase(t, name[:4], 1, name, 1)})
	}
	operator.ask("POST", "customers/late@example.com/suspend", "{}").want(200)
	operator.ask("PUT", "groups/staff?customer=group@example.com", `{}`).want(200)

	for _, other := range []string{"late@example.com", "group@example.com", "Bolt"} {
		f.updateCustomer(annAtHome, `"merge":"`+other+`"`).refused(apiv1.CodeInvalid)
	}
	f.updateCustomer("late@example.com", `"merge":"`+annAtHome+`"`).refused(apiv1.CodeInvalid)
	f.updateCustomer(annAtHome, `"merge":"nobody@example.com"`).refused(apiv1.CodeCustomerNotFound)
}

// wantNoQuist checks that neither the state nor its audit rows have the buyer's addresses, login or contracts.
func (f *fixture) wantNoQuist(when string) {
	f.t.Helper()
	for f.node.view().LastErasureIndex() == 0 {
		f.node.expire(f.t)
	}
	snapshot := fsmtest.SnapshotBytes(f.t, fsmtest.CheckRestored(f.t, f.node.view().Fork()).View())
	if i := bytes.Index(snapshot, []byte("quist")); i >= 0 {
		f.t.Errorf("%s, the state has %q", when, snapshot[max(i-100, 0):min(i+60, len(snapshot))])
	}
	if f.node.view().ContractNamed("home") != nil || f.node.view().ContractNamed("work") != nil {
		f.t.Errorf("%s, a signed contract has the address", when)
	}
}

// M17.
func TestErasedBuyer(t *testing.T) {
	t.Parallel()
	for _, within := range []string{annAtHome, ""} {
		f := newFixture(t)
		operator := visitor{f, token, ""}
		_, other := f.people(f.onboard(shopOrder{Document: purchase(t, "crane", 1, "Crane", 1)}))
		leaseIn(other.seat("", "zed"))
		first := f.payment("home", 1, annAtHome, "pay-1")
		home := f.onboard(first)
		f.onboard(f.payment("work", 1, annAtWork, "pay-2"))
		visitor{f, keyIn(home), ""}.seat("", "aquist").want(201)
		visitor{f, keyIn(home), ""}.seat("", "bquist").want(409)
		f.forgetAt(annAtWork, "cquist").want(200)
		backup := fsmtest.SnapshotBytes(t, f.node.view())
		f.updateCustomer(annAtHome, `"merge":"`+annAtWork+`","name":"quist@former.example"`).want(200)
		f.updateCustomer(annAtHome, `"name":"quist@present.example"`).want(200)

		kept := into[apiv1.PersonForgotten](f.forgetAt(within, annAtHome).want(200))
		if kept.ErasedCustomer != "" || !strings.Contains(fmt.Sprint(kept.Warnings), "remains") {
			t.Errorf("forgetting an active buyer gives %+v", kept)
		}
		operator.ask("DELETE", customerPath(annAtHome), "").want(200)
		if got := into[apiv1.PersonForgotten](f.forgetAt(within, annAtHome).want(200)); got.ErasedCustomer == "" {
			t.Errorf("forgetting a removed buyer gives %+v", got)
		}
		f.forgetAt(annAtHome, "aquist").want(200)
		for _, late := range []shopOrder{first, {Document: first.Document}} {
			if got := f.onboard(late); got.State != apiv1.CustomerRemoved {
				t.Errorf("a late repeat gives %+v", got)
			}
		}
		f.send("POST", "/v1/contracts", apiv1.ContractImport{Document: first.Document}).refused(apiv1.CodeInvalid)
		f.wantNoQuist("after the erasure")
		if !bytes.Contains(f.get("/v1/audit?limit=1000").body, []byte("zed")) {
			t.Error("another customer's user was erased")
		}
		f.restore(backup, false)
		f.wantNoQuist("after a restore")

		// She returns, and her contract has the same id.
		again := f.onboard(f.payment("home", 2, annAtHome, "pay-3"))
		f.restore(backup, false)
		f.wantKey(keyIn(home), 401)
		visitor{f, keyIn(again), ""}.wantSeats(2)
	}
}
