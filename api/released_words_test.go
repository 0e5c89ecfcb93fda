package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// Clients up to 0.7.0 choose their advice by these words, so they must stay in the messages.
func TestWordsThatReleasedClientsLookFor(t *testing.T) {
	f := newStoryFixture(t, rules.Newest)
	f.pool(`{"name":"staff","contract":"acme","size":1,"products":{"cad":{}},` +
		`"restriction":{"include_domains":["acme.example"]}}`)
	for pool, size := range map[string]int{"lab": 2, "staff": 1} { // with a queue, and without
		f.take(pool, "cad", "ann", fmt.Sprintf(`,"count":%d`, size)).want(201)
		if next := f.take(pool, "cad", "bob", "").problem().Next; !strings.Contains(next, "--queue") {
			t.Errorf("the full pool %s advises %q", pool, next)
		}
	}

	login := f.send("POST", "/v1/checkouts", apiv1.Checkout{Pool: "staff", Product: "cad", User: "bob", Client: "pc"})
	if detail := login.problem().Detail; !strings.HasSuffix(detail, "is not an e-mail address.") {
		t.Errorf("a login without a domain gets %q", detail)
	}

	forged := f.do(request{method: "GET", path: "/v1/pools", usual: signed.LicenseKeyKind + ".a.b.c"})
	if detail := forged.want(401).problem().Detail; !strings.HasPrefix(detail, "The license key") {
		t.Errorf("a forged license key gets %q", detail)
	}

	move := newStoryFixture(t, rules.Revision6).take("lab", "cad", "ann", `,"borrow_days":1,"move_from":"old"`)
	if detail := move.problem().Detail; !strings.Contains(detail, "named host") {
		t.Errorf("a move before the upgrade is finalised gets %q", detail)
	}
}

// P5, W3: current clients find the same causes in facts.
func TestCausesOfDenialsAreFacts(t *testing.T) {
	for revision, want := range map[uint32]bool{rules.Revision8: false, rules.Newest: true} {
		f := newStoryFixture(t, revision)
		f.pool(`{"name":"staff","contract":"acme","size":1,"products":{"cad":{}},` +
			`"restriction":{"include_domains":["acme.example"]}}`)
		for user, isLogin := range map[string]bool{"bob": true, "bob@other.example": false} {
			denial := f.send("POST", "/v1/checkouts",
				apiv1.Checkout{Pool: "staff", Product: "cad", User: user, Client: "pc"})
			if facts := denial.problem().Facts; (facts["lacks"] == apiv1.Text("email")) != (want && isLogin) {
				t.Errorf("revision %d denies %s with the facts %v", revision, user, facts)
			}
		}
	}

	f := newSeatsFixture(t)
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
