package people

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// Each role is offered only what works for it, and finds nothing more at the addresses that others are offered.
func TestConsoleRoles(t *testing.T) {
	t.Parallel()
	c := ConsoleCluster(t, Setup{Nodes: Sites[:1]})
	c.TokenFor(apiv1.TokenCreation{Name: "spare", Role: "operator"})
	operator := SignedIn(c.Nodes[0], Token)
	operator.Wants(200, "No seat is free in pool of-paris (2 of 2 in use)", "/choice?product=cad", "")
	operator.Wants(200, ">Full<", "/pools", "")
	all := operator.Crawl()
	for _, x := range []struct {
		apiv1.TokenCreation
		has, lacks, hidden string
	}{
		{apiv1.TokenCreation{Role: "operator"}, "/seats/3/end", "/cluster/keys/vendor", ""},
		{apiv1.TokenCreation{Role: "auditor"}, "/reports/idle", "/seats/1/end", `">Confirm`},
		{apiv1.TokenCreation{Role: "site-operator", Site: "lyon"}, "/seats/1/end", "/seats/3/end", "of-paris"},
		{apiv1.TokenCreation{Role: "instance", Instance: 1}, "/instances/1/import", "/instances/2/key", "of-paris"},
		{
			apiv1.TokenCreation{Role: "instance", Instance: 1, ReadOnly: true},
			"/instances/1", "/instances/1/key", "of-paris",
		},
		{
			apiv1.TokenCreation{Role: "client", Pools: []string{"of-lyon"}, User: "ann@acme.example"},
			"/mine/seats/1",
			"/seats/2/end", "of-paris",
		},
		{apiv1.TokenCreation{Role: "client", Pools: []string{"of-lyon"}}, "/pools/of-lyon", "/mine", "ann@"},
		{apiv1.TokenCreation{Role: "site-operator", Only: "help-desk"}, "/seats/1/end", "/reports", ""},
		{apiv1.TokenCreation{Role: "site-operator", Customer: "Another SA"}, "/contracts", "/seats/1/end", "ann@"},
		{apiv1.TokenCreation{Role: "auditor", Only: "reports"}, "/reports/idle", "/pools", "ann@"},
		{apiv1.TokenCreation{Role: "vendor"}, "/new/contract", "/pools", "ann@"},
	} {
		x.Name = "test"
		v := SignedIn(c.Nodes[0], c.TokenFor(x.TokenCreation).Token)
		own := v.Crawl()
		for path, a := range own {
			page := strings.HasPrefix(a.Header.Get("Content-Type"), "text/html")
			if a.Status != 200 || page && strings.Contains(a.Body, "<b>") ||
				!strings.Contains(a.Header.Get("Content-Security-Policy"), "script-src 'self';") {
				t.Errorf("%s is offered %s: %s", x.Role, path, a)
			}
		}
		if own[x.has].Status != 200 || v.Send(x.lacks, "").Status != 403 {
			t.Errorf("%s should have %s and not %s: %v", x.Role, x.has, x.lacks, slices.Sorted(maps.Keys(own)))
		}
		for path := range all {
			hidden := x.hidden
			if strings.HasPrefix(path, "/people/"+hidden) {
				// The page repeats the name in its address, but must have nothing of that person.
				hidden = "of-"
			}
			if a := v.Send(path, ""); a.Status >= 500 || x.hidden != "" && strings.Contains(a.Body, hidden) {
				t.Errorf("%s reads %s: %s", x.Role, path, a)
			}
		}
	}
}

func TestConsoleForms(t *testing.T) {
	t.Parallel()
	c := ConsoleCluster(t, Setup{Nodes: Sites[:1]})
	writes := func() string {
		return regexp.MustCompile(`.*note_access.*\n`).
			ReplaceAllString(c.On(c.Nodes[0], "audit", "list", "--actor", "operator", "--outcome", "ok", "-o",
				"csv"), "")
	}
	v, before := SignedIn(c.Nodes[0], Token), writes()
	v.Wants(403, "another website", "/sign-out", "a=b", "Sec-Fetch-Site", "same-site")
	for path, a := range v.Crawl() {
		if strings.Contains(a.Body, `class="change"`) {
			v.Wants(403, "another website", path, "name=x", "Sec-Fetch-Site", "cross-site")
			v.Wants(403, "another website", path, "name=x", "Origin", "https://other.example")
		}
	}
	v.Wants(200, "Nothing has changed yet", "/instances/1/remove", "_confirms=something+else")
	v.Wants(400, "wasn't received completely", "/instances/1/add", "%zz")
	v.Wants(404, "no such page", "/nowhere", "")
	v.Wants(413, "too large", "/sign-in", "token="+strings.Repeat("x", 40_000))
	a := v.Send("/pools/of-lyon/access/change", "revision=1")
	if !strings.Contains(a.Body, "Somebody else has changed") {
		t.Errorf("a form of an older revision: %s", a)
	}
	if after := writes(); after != before {
		t.Errorf("the state has changed to %s", after)
	}
	for range 2 {
		v.Wants(200, "Instance 3 of", "/new/instance?contract=acme", "_id=clicked-twice&name=once&allocation.primary=1")
	}
	renewal := strings.Replace(ContractYAML("acme", 2, 700), "start: 2026-01-01", "start: 2090-01-01", 1)
	v.Wants(200, "700 users instead of 500", "/new/contract", "document="+url.QueryEscape(c.Sign(renewal)))
	list := "name,area\n"
	for i := range 60 {
		list += fmt.Sprintf("user-%02d,primary\n", i)
	}
	c.On(c.Nodes[0], "account", "import", "1", c.Write("list.csv", list))
	v.Wants(200, `?after=user-49&find=USER">Next page`, "/instances/1?find=USER", "")
	v.Wants(200, "user-59", "/instances/1?after=user-49&find=USER", "")
	v.Wants(400, "no such time zone", "/time-zone", "zone=Paris")
	v.Wants(200, "Asia/Tokyo", "/time-zone", "zone=Asia/Tokyo")
	first, err := c.Client.AuditRow(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	tokyo := time.FixedZone("Tokyo", 9*60*60)
	v.Wants(200, first.Value.Time.In(tokyo).Format("2 Jan 2006, 15:04"), "/audit/1", "")
	// A contract's days are those on its paper, in every zone.
	v.Wants(200, "runs from 1 Jan 2026 until 31 Dec 2099", "/contracts/acme", "")
}

func TestConsoleTurnedOff(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1], Set: map[string]string{"http.console": "false"}})
	for _, path := range []string{"/", "/sign-in", "/console.js"} {
		NewVisitor(c.Nodes[0]).Wants(404, "route_not_found", path, "")
	}
}
