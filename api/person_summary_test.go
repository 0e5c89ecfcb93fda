package api_test

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/humanize"
)

// newWeekFixture has the full pool lab at Lyon, and the pool far at Paris. eve was refused three
// times and holds nothing. ida has only an account, gus is only in a group, and kim on a pool's list.
func newWeekFixture(t *testing.T) *fixture {
	t.Helper()
	f := newStoryFixture(t)
	f.send("PATCH", "/v1/settings", map[string]int{"request_ttl_seconds": base.MaxRequestTTL}).want(200)
	f.pool(`{"name":"far","site":"paris","contract":"acme","size":1,"shared":true,"products":{"cad":{}},"restriction":{"exclude_emails":["kim@acme.example"]}}`)
	f.take("lab", "cad", "ann", `,"count":2`).want(201)
	for range 3 {
		f.take("lab", "cad", "Eve", "").want(409)
	}
	f.take("far", "cad", "pia", "").want(201)
	f.take("lab", "cad", "wim", `,"queue":true`).want(202)
	f.create("acme", "hq", 5).want(201)
	f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "Ida.Jörg@acme.example", Area: "primary"}).want(201)
	f.do(request{method: "PUT", path: "/v1/groups/design", body: `{"users":["gus@acme.example"]}`}).want(200)
	return f
}

func (f *fixture) found(token, part string) string {
	f.t.Helper()
	x := into[apiv1.Found](f.getAs(token, "/v1/search?q="+url.QueryEscape(part)).want(200))
	var list []string
	for _, p := range x.People {
		list = append(list, strings.TrimSuffix(p.Name, "@acme.example"))
	}
	for _, m := range x.Machines {
		list = append(list, m.Name)
	}
	return strings.Join(slices.Concat(list, x.Pools, x.Products), " ")
}

// R6
func TestEachRoleFindsWhatItMaySee(t *testing.T) {
	f := newWeekFixture(t)
	desk := f.token(`"name":"d","role":"site-operator","only":"help-desk"`).Token
	lyon := f.token(`"name":"l","role":"site-operator","site":"lyon"`).Token
	eve := f.token(`"name":"e","role":"client","pools":["lab"],"user":"eve@acme.example"`).Token
	for _, x := range []struct{ token, part, want string }{
		{token, "@ACME", "ann eve gus kim pia wim ida.jörg"},
		{token, "EV", "eve ws-eve"},
		{token, "JORG ida", "ida.jörg"},
		{token, "CA", "cad"},
		{token, "far", "far"},
		{desk, "@acme", "ann eve pia wim"},
		{desk, "ws-p", "ws-pia"},
		{lyon, "@acme", "ann eve wim"},
		{lyon, "ws-p", ""},
		{lyon, "far", ""},
		{lyon, "lab", "lab"},
		{eve, "@acme", "eve"},
		{eve, "ws-", "ws-eve"},
		{f.token(`"name":"p","role":"client","pools":["lab"]`).Token, "a", "lab cad"},
		{f.token(`"name":"i","role":"instance","instance":1`).Token, "a", "ida.jörg"},
		{f.token(`"name":"r","role":"auditor","only":"reports"`).Token, "a", "far lab cad"},
		{f.token(`"name":"v","role":"vendor"`).Token, "ad", "cad"},
		{f.issueRoleless("kim@acme.example"), "a", "kim lab cad"},
	} {
		if got := f.found(x.token, x.part); got != x.want {
			t.Errorf("%q finds %q instead of %q", x.part, got, x.want)
		}
	}
}

// issueRoleless returns the token of somebody who signed in, and has no role.
func (f *fixture) issueRoleless(person string) string {
	token := f.signIn(person)
	p := f.issued[token]
	p.Role = ""
	f.issued[token] = p
	return token
}

func TestSearchKeepsTheBestMatches(t *testing.T) {
	f := newStoryFixture(t)
	var users []string
	for i := range 26 {
		users = append(users, fmt.Sprintf(`"a%02d-zed"`, i))
	}
	for n, more := range map[int]bool{24: false, 25: true} {
		f.do(request{method: "PUT", path: "/v1/groups/all", body: `{"users":[` + strings.Join(users[:n], ",") + `,"zed"]}`}).want(200)
		x := into[apiv1.Found](f.getAs(token, "/v1/search?q=zed").want(200))
		if len(x.People) != 25 || x.People[0].Name != "zed" || x.More != more {
			t.Errorf("%d others: %+v", n, x)
		}
	}
}

// told sums up a person's events and chances, one on each line.
func (f *fixture) told(token, query string) string {
	f.t.Helper()
	x := into[apiv1.PersonSummary](f.getAs(token, "/v1/person?name="+query).want(200))
	var lines []string
	for _, e := range x.Events {
		lines = append(lines, humanize.JoinNonEmpty(" ", fmt.Sprint(e.Times), e.Seat.Event, e.Seat.Cause, e.Seat.Pool,
			e.By,
			e.Note, e.Facts["limit"].String()))
	}
	for _, c := range x.Chances {
		lines = append(lines, humanize.JoinNonEmpty(" ", c.Product, c.Pool, fmt.Sprint(c.Granted), string(c.Code),
			c.OtherPool))
	}
	return strings.Join(lines, "\n")
}

// R6, K7
func TestTheHelpDeskExplainsARefusal(t *testing.T) {
	f := newWeekFixture(t)
	desk := f.token(`"name":"desk","role":"site-operator","only":"help-desk"`).Token
	lyon := f.token(`"name":"l","role":"site-operator","only":"help-desk","site":"lyon"`).Token
	wantText(t, f.told(desk, "EVE@acme.example"), "3 refused pool_full lab 2", "cad lab false pool_full")
	f.do(bearer(request{method: "DELETE", path: "/v1/leases/2?reason=hung"}, desk)).want(200)
	wantText(t, f.told(desk, "pia@acme.example"), "1 lease_ended revoked far desk hung 0", "1 lease_began far 0", "cad far true")
	wantText(t, f.told(desk, "eve@acme.example"), "3 refused pool_full lab 2", "cad lab false pool_full far")
	wantText(t, f.told(desk, "new&product=cad"), "cad far true")
	wantText(t, f.told(desk, "kim@acme.example&product=cad"), "cad lab false pool_full")
	wantText(t, f.told(desk, "new&product=other"), "other false")

	// Another site's pool is in no answer.
	wantText(t, f.told(lyon, "pia@acme.example"), "")
	wantText(t, f.told(lyon, "eve@acme.example"), "3 refused pool_full lab 2", "cad lab false pool_full")
	for token, n := range map[string]int{token: 1, desk: 0} {
		gus := into[apiv1.PersonSummary](f.getAs(token, "/v1/person?name=gus").want(200))
		ida := into[apiv1.PersonSummary](f.getAs(token, "/v1/person?name="+url.QueryEscape("IDA.JÖRG@acme.example")).want(200))
		if len(gus.Groups) != n || len(ida.Accounts) != n {
			t.Errorf("wanted %d: %+v, %+v", n, gus, ida)
		}
	}
}

// R5, R6
func TestPeopleSeeTheirOwnHistoryAlone(t *testing.T) {
	f := newWeekFixture(t)
	desk := f.token(`"name":"desk","role":"site-operator","only":"help-desk"`).Token
	eve := f.issueRoleless("eve@acme.example")
	for _, own := range []string{eve, f.token(`"name":"e","role":"client","pools":["lab"],"user":"eve@acme.example"`).Token} {
		wantText(t, f.told(own, "Eve@acme.example"), "3 refused pool_full lab 2", "cad lab false pool_full")
		f.getAs(own, "/v1/person?name=ann@acme.example").refused(apiv1.CodeForbidden)
	}
	f.send("PATCH", "/v1/settings", map[string]int{"pseudonym_days": 1}).want(200)
	for _, x := range []struct {
		after          time.Duration
		desk, operator bool
	}{{23 * time.Hour, true, true}, {2 * time.Hour, false, true}, {30 * 24 * time.Hour, false, false}} {
		f.node.setNow(f.node.now.Add(x.after))
		for token, sees := range map[string]bool{eve: x.operator, desk: x.desk} {
			if got := f.told(token, "eve@acme.example"); strings.Contains(got, "refused") != sees {
				t.Errorf("%s later, sees %v: %s", x.after, sees, got)
			}
		}
		if got := f.found(desk, "eve@"); (got == "eve") != x.desk {
			t.Errorf("%s later, the help desk finds %q", x.after, got)
		}
	}
}

func TestAPersonsEventsComeInPages(t *testing.T) {
	f := newStoryFixture(t)
	for range 15 {
		f.returned(f.take("lab", "cad", "ann", "").want(201)).want(200)
	}
	first := into[apiv1.PersonSummary](f.getAs(token, "/v1/person?name=ann@acme.example").want(200))
	rest := into[apiv1.PersonSummary](f.getAs(token, fmt.Sprint("/v1/person?name=ann@acme.example&before=", first.Previous)).want(200))
	if len(first.Events) != 20 || len(rest.Events) != 10 || rest.Previous != 0 || rest.Events[9].Seat.Lease != 1 {
		t.Errorf("%+v, then %+v", first, rest)
	}
}

// In packed files, repeats are folded.
func TestFoldedRefusalsAreCounted(t *testing.T) {
	f := newFoldedFixture(t)
	x := into[apiv1.PersonSummary](f.getAs(token, "/v1/person?name=person-17").want(200))
	if len(x.Events) != 1 || x.Events[0].Times != 5 {
		t.Errorf("events = %+v, want one that happened 5 times", x.Events)
	}
}

func TestAuditLeavesOutKinds(t *testing.T) {
	f := newWeekFixture(t)
	rows := f.audit("?without=checkout,initialise&results=true").Rows
	if len(rows) == 0 || slices.ContainsFunc(rows, func(x apiv1.AuditRow) bool { return x.Kind == "checkout" || x.Event == "" }) {
		t.Errorf("entries = %+v, want some, all with an event name and none a checkout", rows)
	}
	f.do(request{method: "GET", path: "/v1/audit?without=checkout,"}.bad()).refused(apiv1.CodeBadRequest)
}
