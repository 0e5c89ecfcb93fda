package contracts_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// M1: which customers a name means, and which names are free.
func TestNamesOfCustomers(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt", "core", "plain")
	for id, name := range map[string]string{"acme": "Ann@x.org", "bolt": "ann@X.org"} {
		r.Must(CustomerBody(&fsmpb.ChangeCustomer{Customer: id, Name: &name, RecommendFewerSeats: new(id == "bolt")}))
	}
	v := r.State.View()

	for name, want := range map[string]string{"acme": "acme", "Ann@x.org": "acme", "ann@x.org": "ann@x.org"} {
		Expect(t, "called "+name, v.CustomerID(name), want)
	}
	for name, want := range map[string]bool{
		"acme": false, "Ann@x.org": false, "new": false, "bolt": true, "ann@X.org": true, "plain": true,
		contracts.OwnVendor: true,
	} {
		Expect(t, name+" is another's", v.NamesOtherCustomer(name, "acme"), want)
	}
	for name, valid := range map[string]bool{"a.b": true, "...": true, ".": false, "..": false, "": false} {
		Expect(t, "valid: "+name, contracts.CheckCustomerName("name", name) == nil, valid)
	}

	Expect(t, "companies", Pluck([]string{"acme", "plain"}, v.CompanyOf), []string{"acme", ""})
	Expect(t, "forbids fewer seats", Pluck([]string{"acme", "bolt", "plain"}, v.ForbidsFewerSeats),
		[]bool{true, false, false})
	Expect(t, "bought", v.PurchasedQuantity("acme"), 6)
	_, refusal := v.FindCustomer("plain")
	ExpectRefusal(t, "a company that isn't hosted", refusal, refusals.CustomerNotFound)
}

// M6: quotas apply to a hosted customer who has neighbours.
func TestWhenQuotasApply(t *testing.T) {
	for _, revision := range []uint32{rules.Revision5, rules.Newest} {
		for names, want := range map[string]string{
			"plain":      "false false false",
			"acme":       "false false false",
			"acme plain": "false true true",
			"acme bolt":  "true true true",
		} {
			r := CustomersReplica(t, strings.Fields(names)...)
			r.Must(ResourcePoolBody("rigs", 1, true))
			r.SetRules(revision)
			v := r.State.View()
			got := fmt.Sprint(v.HostsSeveralCustomers(), v.QuotasApplyTo("acme", roles.Scope{}),
				v.QuotasApplyTo(strings.Fields(names)[0], roles.Scope{Customer: strings.Fields(names)[0]}))
			Expect(t, names, got, want)
			Expect(t, "has records", v.HostsCustomers(), names != "plain" && revision == rules.Newest)
		}
	}

	v := CustomersReplica(t, "acme", "plain").State.View()
	Expect(t, "for a company, by sender", Pluck([]roles.Scope{
		{},
		{Customer: "plain"},
		{Customer: "plain", Site: "lyon"},
	},
		func(sender roles.Scope) bool { return v.QuotasApplyTo("plain", sender) }), []bool{false, true, false})
}

// V2: what a caller may see of vendors, and which vendor a new token is for.
func TestVendorsOfACaller(t *testing.T) {
	r := CustomersReplica(t, "acme")
	tokenVendor := func(name string) string {
		id, refusal := r.State.TokenVendor(name)
		return id + refusal.GetCode()
	}
	r.Must(AddVendorBody("gone", NewKey(50)))
	r.Must(RemoveVendorBody("gone"))
	Expect(t, "with one vendor", Pluck([]string{"", "gone"}, tokenVendor), []string{"", "vendor_removed"})

	r.Must(AddVendorBody("north", NorthKey))
	r.Must(ContractBody(MustSign(t, NewContract("acme", 1, PrimaryUsers(1)), NorthKey)))
	Expect(t, "with two", Pluck([]string{"", "north"}, tokenVendor), []string{"vendor_needed", "north"})

	v := r.State.View()
	seenBy := func(role roles.Role, vendor string) []string {
		list := v.Vendors(roles.Principal{Role: role, Scope: roles.Scope{Vendor: vendor}})
		return Pluck(list, func(x contracts.VendorInfo) string { return x.ID })
	}
	Expect(t, "seen by vendors", [][]string{
		seenBy(roles.Vendor, ""), seenBy(roles.Vendor, "north"), seenBy(roles.Vendor, "gone"),
		seenBy(roles.Vendor, "x"),
	}, [][]string{{""}, {"north"}, nil, nil})
	Expect(t, "seen by an operator", len(seenBy(roles.Operator, "")), 3)

	for customer, want := range map[string][]string{"": {"", "north"}, "acme": {""}, "bolt": nil} {
		list := v.VendorsWithContract(roles.Principal{Scope: roles.Scope{Customer: customer}}, "acme")
		Expect(t, "with the contract of "+customer, Pluck(list, func(x *contracts.VendorRow) string { return x.ID }),
			want)
	}
	for name, want := range map[string]string{
		"first": " true", "north": "north true", "own": "own true", "west": "west false",
	} {
		id, ok := v.VendorIDByName(name)
		Expect(t, "the id of "+name, fmt.Sprint(id, " ", ok), want)
	}
}

// V1: only the first vendor can get another name, which must be free.
func TestRenamingAVendor(t *testing.T) {
	r := NewReplica(t)
	r.Must(AddVendorBody("north", NorthKey))
	for _, x := range []struct {
		name, to string
		code     refusals.Code
	}{
		{"first", "Own", refusals.Invalid},
		{"first", "NORTH", refusals.VendorExists},
		{"north", "west", refusals.VendorNameFixed},
		{"west", "east", refusals.VendorNotFound},
		{"first", "south", ""},
		{"south", "South", ""},
	} {
		body := &fsmpb.Body{Kind: &fsmpb.Body_RenameVendor{RenameVendor: &fsmpb.RenameVendor{Name: x.name, To: x.to}}}
		ExpectRefusal(t, fmt.Sprint(x), r.Do(body).Refusal, x.code)
	}
	Expect(t, "the name", r.State.VendorName(""), "South")
	Expect(t, "added vendors", r.State.AddedVendorCount(), 1)
}

// C3: a contract has the revision in force and the pending ones.
func TestRevisionsOfAContract(t *testing.T) {
	r := NewReplica(t)
	r.Must(Term{Revision: 2, Start: 0, Expiry: 10}.Body(t))
	r.Must(Term{Revision: 4, Start: 10, Expiry: 20}.Body(t))
	c, numbers := r.State.ContractNamed("acme"), []uint64{1, 2, 3, 4, 5}
	Expect(t, "has", Pluck(numbers, c.HasRevision), []bool{false, true, false, true, false})
	Expect(t, "has from", Pluck(numbers, c.HasRevisionFrom), []bool{true, true, true, true, false})
	Expect(t, "may be reduced at", c.ReductionTimes(), []int64{dayMs(10)})
}

// P8: a quota names only what its contract has, and is checked together with the site's present use.
func TestLinesOfASitesQuota(t *testing.T) {
	r := CustomersReplica(t, "acme")
	one := func(name string) []*fsmpb.Quantity { return []*fsmpb.Quantity{{Name: name, N: 1}} }
	for lines, code := range map[[2]string]refusals.Code{
		{"primary", "f"}: "", {"f", "f"}: refusals.Invalid, {"primary", "primary"}: refusals.Invalid,
	} {
		quota := &fsmpb.ShareRecord{Contract: "acme", Site: "lyon", Areas: one(lines[0]), Products: one(lines[1])}
		ExpectRefusal(t, fmt.Sprint(lines), r.Do(SiteQuotaBody(quota)).Refusal, code)
	}
	Expect(t, "has a quota", []bool{r.State.HasSiteQuota("acme", "lyon"), r.State.HasSiteQuota("acme", "paris")},
		[]bool{true, false})

	for i := range 999 {
		r.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: "acme", Site: fmt.Sprint("s", i), Areas: Primary(0)}))
	}
	r.MustFail(refusals.Invalid, SiteQuotaBody(&fsmpb.ShareRecord{Contract: "acme", Site: "more", Areas: Primary(0)}))
	r.Must(SiteQuotaBody(&fsmpb.ShareRecord{Contract: "acme", Site: "lyon", Areas: Primary(0)}))
}

// C6: the ids of trusted keys are kept once, if they are a vendor's.
func TestKnownVendorKeys(t *testing.T) {
	known, unknown := signed.KeyID(PublicKey(VendorKey)), signed.KeyID(PublicKey(StrangerKey))
	Expect(t, "known keys", NewReplica(t).State.KnownVendorKeys([]string{unknown, known, known}), []string{known})
}

// C1: a preview has the trial's end and the extra seats of its time, whatever the cluster's rules are.
func TestPreviewOfAContract(t *testing.T) {
	r := NewReplica(t)
	r.SetRules(0)
	c := SeatContract("acme", map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 5}})
	c.TrialDays = 30
	c.Extra = []signed.Extra{{
		Product: "f", Quantity: 2, Start: Epoch.AddDate(0, 0, 5),
		Expiry: Epoch.AddDate(0, 0, 20),
	}}

	got, err := r.State.PreviewContract(MustSign(t, c, VendorKey), "", dayMs(10))
	if err != nil {
		t.Fatal(err)
	}
	line, _ := got.ProductLine("f")
	Expect(t, "the end", got.EndsMs(), dayMs(40))
	Expect(t, "the seats", line.Quantity, 7)
	Expect(t, "the cluster's rules", r.State.Meta.Rules, 0)
}

// C5, C6: a proof that must outlast a revision comes from the renewal, and an instance's from a bound contract.
func TestProofsOfRenewalsAndInstances(t *testing.T) {
	r := NewReplica(t)
	load := func(id string, revision uint64, start, expiry int, bound bool) string {
		c := NewContract(id, revision, PrimaryUsers(1))
		c.Start, c.Expiry, c.Application = Epoch.AddDate(0, 0, start), Epoch.AddDate(0, 0, expiry), "wiki"
		body := waitingBody(t, c)
		if bound {
			body.GetPutContract().Binding = BoundContractBody(t, c, VendorKey, ClusterKey).GetPutContract().Binding
		}
		r.Must(body)
		return body.GetPutContract().Binding
	}
	first, renewal := load("a", 1, 0, 10, true), load("a", 2, 10, 20, true)
	load("a", 3, 25, 30, true)
	load("b", 1, 0, 90, false)

	binding := func(untilMs int64) string {
		document, _ := r.State.BindingAndChainUntil("a", untilMs, false)
		return document
	}
	Expect(t, "bindings", Pluck([]int64{dayMs(10), dayMs(10) + 1, dayMs(28)}, binding),
		[]string{first, renewal, renewal})
	Expect(t, "the contract of instances", r.State.InstanceProofContract("b"), "a")
}
