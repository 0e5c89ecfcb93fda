package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// denials returns the counts of a list of denials, and then its entries.
func (f *fixture) denials(token, query string) string {
	f.t.Helper()
	x := into[apiv1.DenialList](f.getAs(token, "/v1/denials"+query).want(200))
	lines := []string{fmt.Sprint(x.Total, x.PeopleUnserved, x.PeopleLockedOut)}
	for _, d := range x.Denials {
		lines = append(lines, fmt.Sprint(strings.TrimSuffix(d.User, "@acme.example"), " ", d.Code, " ", d.Times))
	}
	return strings.Join(lines, "\n")
}

// K16, R5, R6
func TestEachRoleSeesItsDenials(t *testing.T) {
	f := newWeekFixture(t)
	f.take("far", "cad", "kim", "").want(403)
	f.take("nowhere", "cad", "tom", "").want(404)
	paris := f.token(`"name":"p","role":"site-operator","site":"paris"`).Token
	wantText(t, f.denials(token, ""), "3 3 2", "tom pool_not_found 1", "kim user_barred 1", "eve pool_full 3")
	wantText(t, f.denials(token, "?limit=1"), "3 3 2", "tom pool_not_found 1")
	wantText(t, f.denials(paris, "?limit=10000"), "1 1 1", "kim user_barred 1")
	f.do(request{method: "GET", path: "/v1/denials?limit=10001"}.bad()).refused(apiv1.CodeBadRequest)
	wantText(t, f.denials(paris, "?pool=lab"), "0 0 0")
	f.getAs(f.token(`"name":"r","role":"auditor","only":"reports"`).Token, "/v1/denials").want(403)

	f.take("lab", "cad", "eve", `,"queue":true`).want(202)
	wantText(t, f.denials(token, "?pool=lab"), "1 0 0", "eve pool_full 3")

	f.send("PATCH", "/v1/settings", map[string]int{"pseudonym_days": 0}).want(200)
	wantText(t, f.denials(paris, ""), "1 1 1", " user_barred 1")
	if body := string(f.getAs(paris, "/v1/denials").body); strings.Contains(body, "kim") {
		t.Errorf("the name is in %s", body)
	}
	f.node.setNow(f.node.now.Add(59 * time.Minute))
	wantText(t, f.denials(token, "?unserved=true"), "2 2 1", "tom pool_not_found 1", "kim user_barred 1")
	f.node.setNow(f.node.now.Add(time.Minute))
	wantText(t, f.denials(token, "?unserved=true"), "1 1 0", "kim user_barred 1")
}

// K16
func TestSharedLoginCountsForEachHost(t *testing.T) {
	f := newWeekFixture(t)
	for _, host := range []string{"pc-1", "pc-2"} {
		f.send("POST", "/v1/checkouts",
			map[string]string{"pool": "far", "product": "cad", "user": "kim@acme.example", "client": host}).want(403)
	}
	wantText(t, f.denials(token, "?pool=far"), "2 2 2", "kim user_barred 1", "kim user_barred 1")
}

// P5, W3: clients find the cause of a denial in its facts.
func TestCausesOfDenialsAreFacts(t *testing.T) {
	f := newStoryFixture(t)
	f.pool(`{"name":"staff","contract":"acme","size":1,"products":{"cad":{}},` +
		`"restriction":{"include_domains":["acme.example"]}}`)
	for user, isLogin := range map[string]bool{"bob": true, "bob@other.example": false} {
		denial := f.send("POST", "/v1/checkouts",
			apiv1.Checkout{Pool: "staff", Product: "cad", User: user, Client: "pc"})
		if facts := denial.problem().Facts; (facts["lacks"] == apiv1.Text("email")) != isLogin {
			t.Errorf("%s is denied with the facts %v", user, facts)
		}
	}

	f = newSeatsFixture(t)
	f.pool(`{"name":"p","contract":"acme","size":5,"queue_limit":5,"products":{"cad":{}},` +
		`"limits":[{"name":"two","seats":2,"each":"person"}]}`)
	f.take("p", "cad", "ann", "").want(201)
	f.take("p", "cad", "ann", `,"count":2,"queue":true`).want(202)
	small := apiv1.Checkout{Pool: "p", Product: "cad", User: "ann@acme.example", Client: "pc"}
	var clauses string
	for _, c := range into[apiv1.Explanation](f.send("POST", "/v1/checkouts/explain", small).want(200)).Conditions {
		if clause, ok := c.Facts["kept_in_limit"]; ok {
			clauses += clause.String()
		}
	}
	wantText(t, clauses, "an earlier request waits for the room that is left in limit two")
}
