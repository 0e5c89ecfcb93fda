package e2e

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// TokenFor creates a token.
func (c *Cluster) TokenFor(x apiv1.TokenCreation) apiv1.Token {
	c.T.Helper()
	a, err := c.Client.CreateToken(c.T.Context(), x)
	if err != nil {
		c.T.Fatal(err)
	}
	return a.Value
}

// Takes is a program that asks for a seat, and is refused with a code or not at all.
func (c *Cluster) Takes(ask apiv1.Checkout, want apiv1.Code) {
	c.T.Helper()
	ask.Client = cmp.Or(ask.Client, "ws")
	if _, err := c.Client.Checkout(c.T.Context(), ask); client.CodeOf(err) != want {
		c.T.Fatalf("checkout %+v: got error %v, want the code %q", ask, err, want)
	}
}

// Visitor uses the console as a browser does, with cookies and redirects, but sends what it likes.
type Visitor struct {
	T testing.TB
	*http.Client
	Base string
}

// NewVisitor returns a visitor who hasn't signed in.
func NewVisitor(n *Node) *Visitor {
	jar, _ := cookiejar.New(nil)
	return &Visitor{n.Cluster.T, &http.Client{Jar: jar}, n.URL()}
}

// Send posts a form, or gets a page if there is none.
func (v *Visitor) Send(path, form string, headers ...string) Reply {
	v.T.Helper()
	r, err := http.NewRequest(map[bool]string{true: "GET", false: "POST"}[form == ""], v.Base+path, strings.NewReader(form))
	if err != nil {
		v.T.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Accept", "text/html")
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	a, err := v.Do(r)
	if err != nil {
		v.T.Fatal(err)
	}
	defer a.Body.Close()
	body, err := io.ReadAll(a.Body)
	if err != nil {
		v.T.Fatal(err)
	}
	return Reply{Status: a.StatusCode, Header: a.Header, Body: string(body)}
}

// Wants sends a request, and ends the test unless the response has a status and some words.
func (v *Visitor) Wants(status int, words, path, form string, headers ...string) Reply {
	v.T.Helper()
	a := v.Send(path, form, headers...)
	if a.Status != status || !strings.Contains(html.UnescapeString(a.Body), words) {
		v.T.Fatalf("%s: wanted %d with %q: %s", path, status, words, a)
	}
	return a
}

// SignedIn returns a visitor who has signed in with a token.
func SignedIn(n *Node, token string) *Visitor {
	v := NewVisitor(n)
	v.Wants(200, "Sign out", "/sign-in", "token="+token)
	return v
}

// markup is a name that would be an element, and would end a link, if it were not kept as text.
const markup = `a"><b>x&y#z`

// ConsoleCluster has an instance and a pool at Lyon and at Paris, with people in them.
func ConsoleCluster(t *testing.T, s Setup) *Cluster {
	t.Helper()
	c := StartCluster(t, s)
	n := c.Nodes[0]
	c.On(n, "contract", "apply",
		c.Write("acme.contract",
			c.Sign(ContractYAML("acme", 1, 500)+"products:\n  cad: {model: floating, quantity: 9}\n")))
	for i, site := range []string{"lyon", "paris"} {
		c.On(n, "instance", "create", "acme", "of-"+site, "--allocate", "primary=200", "--site", site, "--note", markup)
		c.On(n, "pool", "create", "--name", "of-"+site, "--contract", "acme", "--size", "2", "--product", "cad",
			"--site", site, "--queue-limit", "5")
		c.On(n, "pool", "activate", "of-"+site)
		for _, user := range []string{"ann@acme.example", markup, "ann@acme.example"} {
			c.Takes(apiv1.Checkout{Pool: "of-" + site, Product: "cad", User: user, Client: markup, Queue: true}, "")
		}
		if _, err := c.Client.CreateAccount(t.Context(), uint64(i+1), apiv1.AccountCreation{Name: markup, Area: "primary"}); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

var linkPattern = regexp.MustCompile(`<a [^>]*href="(/[^"]*)"`)

// Crawl follows every link, and returns the pages by address.
func (v *Visitor) Crawl() map[string]Reply {
	pages, sorted := map[string]Reply{}, map[string]bool{}
	for next := []string{"/"}; len(next) > 0; next = next[1:] {
		if _, seen := pages[next[0]]; !seen {
			pages[next[0]] = v.Send(next[0], "")
			for _, found := range linkPattern.FindAllStringSubmatch(pages[next[0]].Body, -1) {
				// The orders of a list have the same links, so one of them will do.
				to := html.UnescapeString(found[1])
				// The manual is the same for everybody, and has its own test.
				guide := strings.HasPrefix(to, "/manual/") && to != "/manual/hosted-licenses"
				if guide || strings.HasPrefix(next[0], "/manual") {
					continue
				}
				if path, _, _ := strings.Cut(to, "?"); strings.Contains(to, "sort=") {
					if sorted[path] {
						continue
					}
					sorted[path] = true
				}
				next = append(next, to)
			}
		}
	}
	return pages
}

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
		{apiv1.TokenCreation{Role: "instance", Instance: 1, ReadOnly: true}, "/instances/1", "/instances/1/key", "of-paris"},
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
	if a := v.Send("/pools/of-lyon/access/change", "revision=1"); !strings.Contains(a.Body, "Somebody else has changed") {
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

func TestConsoleSessions(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	n, own := c.Nodes[0], c.TokenFor(apiv1.TokenCreation{Name: "reader", Role: "auditor"})
	bare := &Visitor{T: t, Client: &http.Client{CheckRedirect: RawClient.CheckRedirect}, Base: n.URL()}
	bare.Wants(400, "token is unknown", "/sign-in", "token=wrong")
	for next, want := range map[string]string{
		"/pools": "/pools", "//other.example": "/", "/%5Cother.example": "/", "https://other.example": "/",
		"/a/..//other.example": "/other.example",
	} {
		if got := bare.Send("/sign-in?next="+next, "token="+own.Token).Header.Get("Location"); got != want {
			t.Errorf("%s leads to %s", next, got)
		}
	}
	NewVisitor(n).Wants(200, "Enter the token here", "/sign-in?token="+own.Token, "", "Sec-Fetch-Site", "cross-site")
	cookie, err := http.ParseSetCookie(bare.Send("/sign-in", "token="+own.Token, "X-Forwarded-Proto", "https").Header.Get("Set-Cookie"))
	if err != nil || !cookie.HttpOnly || !cookie.Secure || cookie.SameSite != http.SameSiteLaxMode ||
		strings.Contains(cookie.Value, own.Token) {
		t.Fatalf("session cookie = %v (%v), want HttpOnly, Secure, SameSite=Lax and no token in it", cookie, err)
	}
	sent := cookie.Name + "=" + cookie.Value
	for _, other := range c.Nodes {
		bare.Base = other.URL()
		bare.Wants(200, "reader · auditor", "/", "", "Cookie", sent)
	}
	bare.Wants(401, "unauthorized", "/v1/status", "", "Cookie", sent)
	bare.Wants(303, "/sign-in", "/", "", "Cookie", sent[:len(sent)-4])
	bare.Send("/sign-out", "a=b", "Cookie", sent)
	bare.Wants(303, "/sign-in", "/", "", "Cookie", sent)

	v := SignedIn(n, own.Token)
	v.Wants(200, "data: changed", "/live?index=1", "")
	c.On(n, "token", "revoke", fmt.Sprint(own.ID))
	c.Settled()
	v.Wants(200, "Your token has expired or was revoked", "/pools", "")
}

func TestConsoleTurnedOff(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1], Set: map[string]string{"http.console": "false"}})
	for _, path := range []string{"/", "/sign-in", "/console.js"} {
		NewVisitor(c.Nodes[0]).Wants(404, "route_not_found", path, "")
	}
}
