package api_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

const jdoe = "jdoe@acme.example"

var (
	forgetJdoe = request{method: "POST", path: "/v1/people/forget", body: `{"name":"` + jdoe + `"}`}
	tryJdoe    = request{method: "POST", path: "/v1/people/forget?dry_run=true", body: forgetJdoe.body}
	showJdoe   = request{method: "POST", path: "/v1/people/search", body: forgetJdoe.body}
)

func (f *fixture) contractFor(customer string) {
	f.putContract(
		customer,
		1,
		map[string]uint64{"primary": 9},
		sampleProducts,
		func(c *signed.Contract) { c.Customer = customer },
	)
}

// employJdoe gives a customer somebody of that name wherever a name can stand, and returns her administrator's token.
// Jdoe is left with a lease that will run out.
func (f *fixture) employJdoe(customer string) string {
	f.t.Helper()
	fill := strings.NewReplacer("OWN", customer, "JDOE", jdoe).Replace
	as := func(secret, line string, status int) *reply {
		f.t.Helper()
		parts := append(strings.SplitN(fill(line), " ", 3), "")
		return f.do(bearer(request{method: parts[0], path: parts[1], body: parts[2]}, secret)).want(status)
	}
	f.contractFor(customer)
	for _, name := range []string{"OWN", "OWN-old"} {
		f.pool(
			fill(
				`{"name":"` + name + `","contract":"OWN","size":10,"shared":true,"note":"ask JDOE","products":{"cad":{}}}`,
			),
		)
	}
	for _, name := range []string{"kept", "gone"} {
		path := fmt.Sprint("/v1/instances/", into[apiv1.Instance](f.create(customer, name, 2).want(201)).Serial)
		as(token, "POST "+path+`/accounts {"name":"OWN-maiden","area":"primary"}`, 201)
		as(token, "PATCH "+path+`/accounts/OWN-maiden {"name":"JDOE"}`, 200)
		as(token, "POST "+path+`/accounts {"name":"JDOE","area":"primary"}`, 409)
		as(token, "PUT "+path+`/stagings/s/1 {"accounts":[{"name":"JDOE","area":"primary"}]}`, 200)
		if name == "gone" {
			as(token, "DELETE "+path, 200)
		}
	}
	// The rows of long commands lack their bodies.
	var crowd string
	for i := range 150 {
		crowd += fmt.Sprintf(`,"someone-%d"`, i)
	}
	as(token, `PUT /v1/groups/staff?customer=OWN {"users":["JDOE"`+crowd+`],"machines":["OWN-pc","ws"]}`, 200)
	const ask = `{"user":"JDOE","client":"OWN-pc","product":`
	for _, scope := range []string{`"pools":["OWN"]`, `"pools":["*"],"customer":"OWN"`} {
		desk := f.token(fill(`"name":"OWN-desk","role":"client","user":"JDOE",` + scope)).Token
		as(desk, "POST /v1/checkouts "+ask+`"none"}`, 404)
		as(
			desk,
			`POST /v1/bulk {"items":[`+strings.Join(
				slices.Repeat([]string{`{"checkout":` + ask + `"none"}}`}, 20),
				",",
			)+"]}",
			200,
		)
	}
	as(f.signedIn(jdoe, roles.SiteOperator, roles.Scope{Customer: customer}),
		`POST /v1/tokens {"name":"t","role":"client","pools":["*"],"customer":"OWN"}`, 201)
	lease := into[apiv1.CheckoutDone](f.take(customer+"-old", "cad", "jdoe", "").want(201)).Lease
	as(token, fmt.Sprintf("DELETE /v1/leases/%d?reason=JDOE+left", lease.ID), 200)
	f.send("POST", fmt.Sprintf("/v1/leases/%d/renew", lease.ID), apiv1.Held{Handle: lease.Handle}).
		refused(apiv1.CodeLeaseEnded)
	as(token, "DELETE /v1/pools/OWN-old", 200)
	as(token, `PUT /v1/contracts/OWN/responsible {"address":"JDOE"}`, 200)
	as(token, `POST /v1/checkouts `+ask+`"cad","pool":"OWN","ttl":60}`, 201)
	f.take(customer, "cad", "ann", `,"count":9,"ttl":3600,"cost_centre":"`+jdoe+`"`).want(201)
	f.post(&fsmpb.PostNotices{Pools: []string{customer}})
	deliveries := into[apiv1.DeliveryList](f.get("/v1/deliveries")).Deliveries
	f.note(deliveries[len(deliveries)-1].ID, notices.Attempt{Reason: "<" + jdoe + "> is unknown"})
	return f.token(fill(`"name":"admin","role":"site-operator","customer":"OWN","names":true`)).Token
}

func (f *fixture) letSeatsRunOut() {
	f.node.setNow(f.node.now.Add(5 * time.Minute))
	f.node.expire(f.t)
}

func (f *fixture) lastRow() uint64 {
	last, _, _ := f.node.view().Chain()
	return last
}

func (f *fixture) recordsWithJdoe() (list []string) {
	for _, m := range f.node.view().RecordsAbout(trail.EraserOf([]string{jdoe}, nil)) {
		if x, ok := m.(*fsmpb.TokenRecord); ok {
			x.UsedMs = 0 // it may be noted at any moment
		}
		list = append(list, fmt.Sprintf("%T %[1]v", m))
	}
	return list
}

func rowText(w *trail.Write) string { return string(w.Body()) + string(w.Outcome()) }

// R4, M1: her jdoe goes from everywhere, nobody else's does, and she is told what she would be told alone.
func TestACustomerForgetsOnlyHerOwn(t *testing.T) {
	alone := newFixture(t)
	admin := alone.employJdoe("rose")
	alone.do(bearer(forgetJdoe, admin)).refused(apiv1.CodePersonHasSeats)
	alone.take("rose", "cad", "jdoe", "").want(409) // as in the bulk request below
	alone.letSeatsRunOut()
	want := string(alone.do(bearer(forgetJdoe, admin)).want(200).body)
	if left := alone.recordsWithJdoe(); len(left) > 0 || !strings.Contains(want, "rose-maiden") {
		t.Errorf("%s leaves %q", want, left)
	}

	f := newFixture(t)
	admin = f.employJdoe("rose")
	hers := f.lastRow()
	f.employJdoe("tulip")
	f.do(bearer(request{method: "POST", path: "/v1/pools/rose/activate"}, f.signIn(jdoe))).want(200)
	f.send("PUT", "/v1/groups/tulips", map[string][]string{"users": {jdoe}, "machines": {"rose-pc"}}).want(200)
	f.send("PATCH", "/v1/settings", map[string]string{"operator_address": jdoe}).want(200)
	f.get("/v1/backup").want(200)
	const item = `{"checkout":{"product":"cad","user":"` + jdoe + `","client":"%[1]s-pc","pool":%[1]q}}`
	f.do(request{
		method: "POST", path: "/v1/bulk",
		body: `{"items":[` + fmt.Sprintf(item, "tulip") + "," + fmt.Sprintf(item, "rose") + "]}",
	}).want(200)
	f.letSeatsRunOut()
	f.do(tryJdoe).refused(apiv1.CodePersonAmbiguous)
	everywhere := tryJdoe
	everywhere.path += "&everywhere=true"
	wantText(t, fmt.Sprint(into[apiv1.PersonForgotten](f.do(everywhere).want(200)).Customers), "[rose tulip]")
	f.take("tulip", "cad", "jdoe", "").want(201)

	file := string(f.do(bearer(showJdoe, admin)).want(200).body)
	if strings.Contains(file, "tulip") || strings.Contains(file, "operator_address") ||
		!strings.Contains(file, "rose-old") || !strings.Contains(file, `"expire"`) {
		t.Errorf("person's data = %v, want rose-old and expire, but neither tulip nor operator_address", file)
	}
	before, backup := f.recordsWithJdoe(), f.node.view().Fork()
	wantText(t, string(f.do(bearer(tryJdoe, admin)).want(200).body), want)
	done := f.do(bearer(forgetJdoe.with("Idempotency-Key", "once"), admin)).want(200)
	wantText(t, string(done.body), want)
	f.node.expire(t)
	f.do(bearer(forgetJdoe.with("Idempotency-Key", "once"), admin)).want(200)

	left := f.recordsWithJdoe()
	changed := slices.ContainsFunc(
		left,
		func(x string) bool { return !slices.Contains(before, x) || strings.Contains(x, "rose") },
	)
	// Tulip has what rose had and a lease, and the vendor a group and an address.
	if changed || len(left) != (len(before)+3)/2 {
		t.Errorf("of %d records, these are left: %q", len(before), left)
	}
	checkErasedRows(t, f.node.view(), hers)
	if err := backup.TakeOverFrom(f.node.view(), fsm.Restoration{Actor: "operator", RequestID: "r"}); err != nil {
		t.Fatal(err)
	}
	if got := backup.View().
		RecordsAbout(trail.EraserOf([]string{jdoe}, nil)); len(got) != len(left) ||
		strings.Contains(fmt.Sprint(got), "rose") {
		t.Errorf("a restored backup has %v", got)
	}
}

// checkErasedRows expects rose's rows up to one, then those of others, with two that she shares with tulip.
func checkErasedRows(t *testing.T, v *fsm.View, hers uint64) {
	t.Helper()
	var shared []string
	for _, w := range v.WritesAfter(0, 1000) {
		switch text := rowText(w); {
		case w.Seq <= hers:
			if strings.Contains(text+w.Actor(), "oidc-") || strings.Contains(text, "jdoe") ||
				strings.Contains(text, "maiden") {
				t.Errorf("row %d, %s, has the name: %q", w.Seq, w.KindName(), text)
			}
		case w.KindName() == "activate_pool" && strings.Contains(text, "rose"):
			if o, _ := w.DecodeOutcome(); o.ActorName != jdoe || !strings.HasPrefix(w.Actor(), "oidc-") {
				t.Errorf("the vendor's jdoe has changed her pool, but row %d says %s", w.Seq, w.Actor())
			}
		case w.Erased():
			shared = append(shared, w.KindName())
			if !strings.Contains(text, "tulip-pc") || strings.Contains(text, "rose-pc") {
				t.Errorf("row %d, %s: %q", w.Seq, w.KindName(), text)
			}
		}
	}
	wantText(t, fmt.Sprint(shared), "[bulk expire]")
}

// R4, M2: before customers were kept apart, a pool's name could pass from one to another.
func TestForgettingInAPoolThatWasAnothers(t *testing.T) {
	for _, asker := range []string{"rose", "tulip"} {
		f := newFixtureWith(t, rules.Revision4)
		for i, customer := range []string{"rose", "tulip"} {
			holder := make([]byte, leases.HandleHashSize)
			for _, body := range []*fsmpb.Body{
				fsmtest.ContractBody(purchase(t, customer, 1, customer, 1)),
				fsmtest.PoolBody(cadPool("lab", customer, 1), true),
				fsmtest.ActivatePoolBody("lab", true),
				fsmtest.CheckoutBody(&fsmpb.Checkout{
					Pool: "lab", Product: "cad", User: jdoe, Client: customer + "-pc", Holder: holder,
				}),
				fsmtest.CheckInBody(uint64(i+1), holder),
				fsm.BodyOf(&fsmpb.DeletePool{Pool: "lab"}),
			} {
				f.node.propose(t, body)
			}
		}
		f.node.adoptNewestRules(t)
		f.send("POST", "/v1/people/forget?customer=typo", apiv1.PersonName{Name: jdoe}).refused(apiv1.CodeInvalid)
		f.send("POST", "/v1/people/forget?customer="+asker, apiv1.PersonName{Name: jdoe}).want(200)
		if text := f.trailText(t); strings.Contains(text, asker+"-pc") || !strings.Contains(text, "-pc") {
			t.Errorf("audit trail after erasing %s = %q, want only that person's host erased", asker, text)
		}
	}
}

// R4, R5, M6
func TestWhoMayForgetForACustomer(t *testing.T) {
	f := newFixture(t)
	f.contractFor("rose")
	f.contractFor("tulip")
	const role = `"name":"a","role":"site-operator","customer":"rose"`
	admin := f.token(role).Token
	for _, less := range []string{`,"site":"lyon"`, `,"only":"help-desk"`} {
		f.do(bearer(forgetJdoe, f.token(role+less).Token)).refused(apiv1.CodeForbidden)
	}
	f.do(bearer(request{method: "POST", path: forgetJdoe.path + "?customer=tulip", body: forgetJdoe.body}, admin)).
		refused(apiv1.CodeForbidden)
	if a := f.do(bearer(showJdoe, admin)).want(403); !bytes.Contains(a.body, []byte("--names")) {
		t.Errorf("response = %s, want it to mention --names", a.body)
	}
	for range trail.MaxCustomerErasures {
		f.do(bearer(forgetJdoe, admin)).want(200)
	}
	f.do(bearer(forgetJdoe, admin)).refused(apiv1.CodeCustomerLimitReached)
	f.do(bearer(forgetJdoe, f.token(`"name":"b","role":"site-operator","customer":"tulip"`).Token)).want(200)
	f.send("POST", forgetJdoe.path+"?customer=rose", apiv1.PersonName{Name: jdoe}).want(200)
	f.node.setNow(f.node.now.AddDate(0, 0, 35))
	f.do(bearer(forgetJdoe, admin)).want(200)
}
