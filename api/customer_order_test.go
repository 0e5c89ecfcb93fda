package api_test

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

type shopOrder = apiv1.CustomerOrder

// purchase is a signed contract for seats of cad.
func purchase(t testing.TB, id string, revision uint64, customer string, seats uint64, edit ...func(*signed.Contract)) string {
	t.Helper()
	return contractDoc(t, id, revision, nil, slices.Insert(edit, 0, func(c *signed.Contract) {
		c.Customer, c.Products = customer, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: seats}}
	})...)
}

func expiringIn(days int) func(*signed.Contract) {
	return func(c *signed.Contract) { c.Expiry = epoch.AddDate(0, 0, days) }
}

func (f *fixture) onboard(x shopOrder) apiv1.CustomerSetup {
	f.t.Helper()
	setup := into[apiv1.CustomerSetup](f.send("POST", "/v1/customers", x).want(200))
	// Nearly all contracts of these tests are unbound, so leave that warning out.
	isUnbound := func(warning string) bool { return strings.HasPrefix(warning, "This contract isn't bound") }
	setup.Warnings = append([]string(nil), slices.DeleteFunc(setup.Warnings, isUnbound)...)
	return setup
}

func (f *fixture) daysPass(days int) {
	f.node.setNow(f.node.now.AddDate(0, 0, days))
	f.node.expire(f.t)
}

func (f *fixture) fromDesktop(x apiv1.CustomerSetup, product, more string) *reply {
	f.t.Helper()
	return f.do(request{
		method: "POST", path: "/v1/checkouts", usual: x.Desktops.Token,
		body: `{"product":"` + product + `","user":"ann","client":"ws"` + more + `}`,
	})
}

// wantSetUp checks that the cluster has one customer, with all that she needs and nothing twice.
func (f *fixture) wantSetUp(x apiv1.CustomerSetup) {
	f.t.Helper()
	v := f.node.view()
	pools := v.Pools("", "", 9)
	if len(pools) != 1 || pools[0].Note != "" || len(v.Tokens(0, 9)) != 2 || x.Administrator == nil || x.Desktops == nil {
		f.t.Fatalf("%d pools and %d tokens: %+v", len(pools), len(v.Tokens(0, 9)), x)
	}
	f.fromDesktop(x, "cad", "").want(201)
	p := into[apiv1.Principal](f.do(request{method: "GET", path: "/v1/tokens/self", usual: x.Administrator.Token}).want(200))
	if p.Customer != x.Customer || !p.Names {
		f.t.Errorf("her administrator is %+v", p)
	}
}

// orderSteps is how many commands a new customer takes.
const orderSteps = 4

func (f *fixture) atStep(step int, do func()) {
	f.node.before = func(*fsmpb.Body) {
		step--
		if step == -1 {
			do()
		}
	}
}

func TestOrderGoesOnAfterEachInterruption(t *testing.T) {
	for step := range orderSteps {
		for _, days := range []int{0, 9} {
			f, x := newFixture(t), shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 5)}
			x.LicenseKey = days == 0
			f.atStep(step, func() { f.node.fail = codedError{"no_leader", "nobody leads", time.Second} })
			f.send("POST", "/v1/customers", x).refused(apiv1.CodeOutcomeUnknown)
			f.node.fail = nil
			f.daysPass(days)
			f.wantSetUp(f.onboard(x))
		}
	}
}

// M11: the note of a stored pool promises that a repeated order finishes its setup.
func TestOrderFinishesAStoredPoolSetup(t *testing.T) {
	f, document := newFixtureWith(t, rules.Revision6), purchase(t, "bolt", 1, "Bolt", 5)
	pool := cadPool("bolt", "bolt", 5)
	pool.Note = "This pool is being set up. If this note stays, add the customer again."
	f.node.propose(t, fsmtest.ContractBody(document), fsmtest.PoolBody(pool, true))
	f.node.adoptNewestRules(t)
	f.wantSetUp(f.onboard(shopOrder{Document: document}))
}

func cadPool(name, contract string, size uint64) *fsmpb.Pool {
	return &fsmpb.Pool{
		Name: name, Contract: contract, Size: size, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}
}

// E1: a node of 0.9.0 takes a retry for the same request only if it builds the same command, with these revisions.
func TestOrdersDeclareTheReleasedRules(t *testing.T) {
	for want, x := range map[uint32]shopOrder{
		rules.Revision5:  {},
		rules.Revision9:  {Reference: "order-1"},
		rules.Revision10: {Reference: "order-1", Purchase: &apiv1.Purchase{Reference: "order-1", Opens: true}},
	} {
		f := newFixtureWith(t, rules.Revision10)
		f.node.before = func(body *fsmpb.Body) {
			if put := body.GetPutContract(); put != nil && put.Rules != want {
				t.Errorf("an order declares revision %d, want %d", put.Rules, want)
			}
		}
		x.Document = purchase(t, "bolt", 1, "Bolt", 5)
		f.onboard(x)
	}
}

func TestOrdersAtTheSameTime(t *testing.T) {
	x := shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 5)}
	for step := range orderSteps {
		f, other := newFixture(t), apiv1.CustomerSetup{}
		f.atStep(step, func() { other = f.onboard(x) })
		f.wantSetUp(f.onboard(x))
		f.wantSetUp(other)
	}
	f := newFixture(t)
	f.atStep(0, func() { f.onboard(shopOrder{Document: purchase(t, "namesake", 1, "Bolt", 5)}) })
	f.send("POST", "/v1/customers", x).refused(apiv1.CodeCustomerExists)
	f.get("/v1/contracts/bolt").refused(apiv1.CodeContractNotFound)
}

func TestOrderRepeatedLateUndoesNothing(t *testing.T) {
	f, x := newFixture(t), shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 5)}
	first := f.onboard(x)
	f.daysPass(9)
	again := f.onboard(x)
	if first.Repeated || !again.Repeated || again.Administrator.Token != first.Administrator.Token ||
		again.Desktops.Token != first.Desktops.Token {
		t.Errorf("first %+v, then %+v", first, again)
	}
	body := `{"document":"` + x.Document + `"}`
	for _, r := range []request{
		{method: "POST", path: "/v1/customers", body: body, usual: f.colleague(asOperator, 30).token},
		{method: "POST", path: "/v1/customers?dry_run=true", body: body},
	} {
		if a := f.do(r).want(200); strings.Contains(string(a.body), "licet_") {
			t.Errorf("a colleague or a dry run gets secrets: %s", a.body)
		}
	}
	for _, change := range []string{
		"POST /v1/pools/bolt/deactivate", "DELETE /v1/tokens/1", "DELETE /v1/tokens/2", "DELETE /v1/pools/bolt",
	} {
		method, path, _ := strings.Cut(change, " ")
		f.do(request{method: method, path: path}).want(200)
		if again := f.onboard(x); !again.Repeated {
			t.Errorf("after %s: %+v", change, again)
		}
	}
	// She comes back.
	f.fromDesktop(f.onboard(shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 5)}), "cad", "").want(201)
}

func TestOrderRefusedLeavesNothing(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 5), Person: "ann@bolt.example"})
	f.onboard(shopOrder{Document: purchase(t, "gone", 1, "Gone", 5)})
	f.do(request{method: "DELETE", path: "/v1/pools/gone"}).want(200)
	f.putContract("acme", 1, nil, sampleProducts)
	good, before := purchase(t, "new", 1, "New", 5), f.node.view().Digest()
	for code, orders := range map[apiv1.Code][]shopOrder{
		apiv1.CodeCustomerExists:   {{Document: purchase(t, "new", 1, "Bolt", 5)}, {Document: purchase(t, "new", 1, "Acme SA", 5)}},
		apiv1.CodeCustomerDiffers:  {{Document: purchase(t, "bolt", 2, "New", 5)}, {Document: purchase(t, "acme", 2, "New", 5)}},
		apiv1.CodeRevisionStale:    {{Document: purchase(t, "bolt", 1, "Bolt", 5)}},
		apiv1.CodeRevisionConflict: {{Document: purchase(t, "bolt", 2, "Bolt", 6)}},
		apiv1.CodeDocumentInvalid:  {{Document: good[:len(good)-8] + "AAAAAAAA"}},
		apiv1.CodeContractEnded:    {{Document: purchase(t, "new", 1, "New", 5, expiringIn(-20))}},
		apiv1.CodePoolExists:       {{Document: good, Pool: "bolt"}},
		apiv1.CodePoolNameTaken:    {{Document: good, Pool: "gone"}},
		apiv1.CodePersonHasRole:    {{Document: good, Person: "ann@bolt.example"}},
		apiv1.CodeInvalid: {
			{Document: purchase(t, "new", 1, "own", 5)},
			{Document: purchase(t, "new", 1, strings.Repeat("é", 200), 5)},
			{Document: good, Existing: true},
			{Document: good, Size: 6},
			{Document: good, ValidUntil: new(epoch.Add(-time.Hour))},
		},
	} {
		for _, x := range orders {
			f.send("POST", "/v1/customers", x).refused(code)
			if f.node.view().Digest() != before {
				t.Fatalf("%s has changed the state", code)
			}
		}
	}
}

func TestOrderRenewsAndBuysMore(t *testing.T) {
	f := newFixture(t)
	first := f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 1, func(c *signed.Contract) { c.TrialDays = 9 }), Fixed: true})
	f.onboard(shopOrder{Document: purchase(t, "part", 1, "Part", 5), Size: 2, ValidUntil: new(epoch.AddDate(0, 0, 5))})
	f.daysPass(40)
	f.onboard(shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 3)})
	f.fromDesktop(first, "cad", `,"count":3`).want(201)
	if x := f.onboard(shopOrder{
		Document: purchase(t, "bolt-2", 1, "Bolt", 2), Existing: true,
	}); x.Administrator != nil || x.Desktops != nil {
		t.Errorf("a second purchase gets tokens: %+v", x)
	}
	f.fromDesktop(first, "cad", `,"count":2`).want(201)
	x := f.onboard(shopOrder{Document: purchase(t, "part", 2, "Part", 0, sampleProducts), ValidUntil: new(epoch.AddDate(0, 0, 99))})
	// The pool keeps the size that was sold, so the new products get another one.
	if len(x.Pools) != 2 || x.Pools[0].Definition.Size != 2 || x.WithoutPool != nil {
		t.Errorf("want a pool of 2 and a second one for the new products, got %+v", x)
	}
	for _, p := range x.Pools {
		if p.State != apiv1.PoolStateActive || !p.Ends.Equal(epoch.AddDate(0, 0, 99)) {
			t.Errorf("pool %s is %s until %s, want active for 99 days", p.Definition.Name, p.State, p.Ends)
		}
	}
	f.fromDesktop(first, "cad", `,"pool":"part"`).refused(apiv1.CodeForbidden)
}

func TestOrderRenewsOneOfTwoPurchases(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "a", 1, "Alder", 10)})
	f.onboard(shopOrder{Document: purchase(t, "b", 1, "Alder", 4), Existing: true})
	f.send("POST", "/v1/customers", shopOrder{Document: purchase(t, "b", 2, "Alder", 6), Size: 3}).refused(apiv1.CodeInvalid)
	if x := f.onboard(shopOrder{Document: purchase(t, "b", 2, "Alder", 6)}); x.Pools[0].Definition.Size != 16 {
		t.Errorf("pool = %+v, want size 16", x.Pools[0])
	}
}

func TestBoughtTrialIsNotDue(t *testing.T) {
	f := newFixture(t)
	f.onboard(shopOrder{Document: purchase(t, "trial", 1, "Alder", 1, func(c *signed.Contract) { c.TrialDays = 9 })})
	f.onboard(shopOrder{Document: purchase(t, "bought", 1, "Alder", 5), Existing: true})
	var renewals fsm.RenewalList
	renewals.Update(f.node.view())
	if list := renewals.After("", 2); len(list) != 1 || list[0].Contract.Key() != "bought" {
		t.Errorf("renewals = %+v, want only the contract \"bought\"", list)
	}
}

// M1: an operator can list one customer's contracts and pools, and a customer nobody else's.
func TestListsOfOneCustomer(t *testing.T) {
	f := newFixture(t)
	alder := f.onboard(shopOrder{Document: purchase(t, "alder", 1, "Alder", 5)})
	f.onboard(shopOrder{Document: purchase(t, "birch", 1, "Birch", 5)})

	for _, path := range []string{"/v1/contracts?customer=Birch", "/v1/pools?customer=Birch"} {
		if body := string(f.get(path).body); !strings.Contains(body, `"birch"`) || strings.Contains(body, "alder") {
			t.Errorf("%s lists %s, want only birch", path, body)
		}
		if got := f.do(request{method: "GET", path: path, usual: alder.Administrator.Token}); got.status != 403 {
			t.Errorf("%s answers another customer with status %d, want 403", path, got.status)
		}
	}
	if body := string(f.get("/v1/pools?customer=Birch&contract=alder").body); strings.Contains(body, "alder") {
		t.Errorf("Birch's pools of Alder's contract are %s, want none", body)
	}
}

func TestOrderFollowsTheContract(t *testing.T) {
	f := newFixture(t)
	terms := func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 2, Overdraft: 1}
		c.Products["units"], c.Products["fem"] = signed.Product{Model: signed.Floating, Quantity: 20 * c.Revision},
			signed.Product{Model: signed.Floating}
		c.Terms = map[string]signed.Terms{"cad": {Borrow: &signed.BorrowTerms{Days: 7}}, "fem": {Uses: "units", Cost: 10}}
	}
	x := f.onboard(shopOrder{Document: purchase(t, "bolt", 1, "Bolt", 0, terms)})
	f.fromDesktop(x, "cad", `,"borrow_days":8`).refused(apiv1.CodeBorrowBeyondTerms)
	f.returned(f.fromDesktop(x, "cad", `,"count":3`).want(201))
	f.fromDesktop(x, "cad", `,"borrow_days":7`).want(201)
	f.fromDesktop(x, "fem", `,"count":2`).want(201)
	if x := f.onboard(shopOrder{
		Document: contractDoc(t, "acme", 1, map[string]uint64{"primary": 3}),
	}); len(x.Pools) > 0 || x.Desktops != nil || x.Administrator.Token == "" {
		t.Errorf("with accounts only: %+v", x)
	}
	f.onboard(shopOrder{
		Document: purchase(t, "later", 1, "Later", 0, terms,
			func(c *signed.Contract) { c.Start = epoch.AddDate(0, 1, 0) }),
	})
	f.daysPass(400)
	f.onboard(shopOrder{Document: purchase(t, "bolt", 2, "Bolt", 0, terms, expiringIn(800))})
	f.fromDesktop(x, "fem", `,"count":4`).want(201)
}

// V2: two vendors use the same id.
func TestOrderOfAnIDThatAnotherVendorUses(t *testing.T) {
	f := newFixture(t)
	f.admit("north", northKey).want(200)
	doc, _ := signed.ReadContract(purchase(t, "one", 1, "Polar", 1))
	north, _ := doc.Sign(northKey)
	for _, x := range []shopOrder{{Document: north, Pool: "polar"}, {Document: purchase(t, "one", 1, "Bolt", 1)}} {
		f.fromDesktop(f.onboard(x), "cad", "").want(201)
	}
}

func TestCustomersByRenewal(t *testing.T) {
	f := newFixture(t)
	f.putContract("not-hosted", 1, nil, sampleProducts)
	f.onboard(shopOrder{Document: purchase(t, "a", 1, "Ended", 1, expiringIn(1))})
	f.onboard(shopOrder{Document: purchase(t, "b", 1, "Renewed", 1, expiringIn(50))})
	f.onboard(shopOrder{Document: purchase(t, "b", 2, "Renewed", 1, func(c *signed.Contract) { c.Start = epoch.AddDate(0, 0, 50) })})
	f.onboard(shopOrder{Document: purchase(t, "c", 1, "Twice", 9, expiringIn(2))})
	f.onboard(shopOrder{Document: purchase(t, "d", 1, "Twice", 1, expiringIn(70)), Existing: true, Pool: "d"})
	f.onboard(shopOrder{Document: purchase(t, "e", 1, "Pool", 4), ValidUntil: new(epoch.AddDate(0, 0, 60))})
	f.onboard(shopOrder{Document: purchase(t, "f", 1, "Grace", 1, expiringIn(30))})
	f.take("d", "cad", "ann", `,"borrow_days":40`).want(201)
	for _, days := range []int{0, 30, 1} {
		f.daysPass(days)
		f.take("d", "cad", "bob", "").want(409)
	}
	var got []string
	for after := "0"; after != ""; {
		page := into[apiv1.CustomerList](f.get("/v1/customers?limit=2&after=" + url.QueryEscape(after)).want(200))
		for _, x := range page.Customers {
			got = append(got, fmt.Sprintf("%s %d %d/%d %d", x.Name, x.Due.Sub(epoch)/(24*time.Hour), x.Used, x.Seats, x.Refusals))
		}
		after = page.Next
	}
	want := []string{"Grace 30 0/1 0", "Pool 60 0/4 0", "Twice 70 1/1 2", "Renewed 365 0/1 0", "Ended 1 0/0 0"}
	if !slices.Equal(got, want) {
		t.Errorf("%q instead of %q", got, want)
	}
}

// BenchmarkCustomers is the overview's request with 500 customers.
func BenchmarkCustomers(b *testing.B) {
	f := newFixture(b)
	for i := range 500 {
		f.onboard(shopOrder{Document: purchase(b, fmt.Sprint("c", i), 1, fmt.Sprint("Customer ", i), 100)})
	}
	for b.Loop() {
		f.get("/v1/customers?limit=10").want(200)
	}
}
