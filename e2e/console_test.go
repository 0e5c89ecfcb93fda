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

func (c *Cluster) tokenFor(x apiv1.TokenCreation) apiv1.Token {
	c.t.Helper()
	a, err := c.http.CreateToken(c.t.Context(), x)
	if err != nil {
		c.t.Fatal(err)
	}
	return a.Value
}

// takes is a program that asks for a seat, and is refused with a code or not at all.
func (c *Cluster) takes(ask apiv1.Checkout, want apiv1.Code) {
	c.t.Helper()
	ask.Client = cmp.Or(ask.Client, "ws")
	if _, err := c.http.Checkout(c.t.Context(), ask); client.CodeOf(err) != want {
		c.t.Fatalf("checkout %+v: got error %v, want the code %q", ask, err, want)
	}
}

// visitor uses the console as a browser does, with cookies and redirects, but sends what it likes.
type visitor struct {
	t testing.TB
	*http.Client
	base string
}

func newVisitor(n *Node) *visitor {
	jar, _ := cookiejar.New(nil)
	return &visitor{n.c.t, &http.Client{Jar: jar}, n.URL()}
}

// send posts a form, or gets a page if there is none.
func (v *visitor) send(path, form string, headers ...string) reply {
	v.t.Helper()
	r, err := http.NewRequest(map[bool]string{true: "GET", false: "POST"}[form == ""], v.base+path, strings.NewReader(form))
	if err != nil {
		v.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Accept", "text/html")
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	a, err := v.Do(r)
	if err != nil {
		v.t.Fatal(err)
	}
	defer a.Body.Close()
	body, err := io.ReadAll(a.Body)
	if err != nil {
		v.t.Fatal(err)
	}
	return reply{status: a.StatusCode, header: a.Header, body: string(body)}
}

func (v *visitor) wants(status int, words, path, form string, headers ...string) reply {
	v.t.Helper()
	a := v.send(path, form, headers...)
	if a.status != status || !strings.Contains(html.UnescapeString(a.body), words) {
		v.t.Fatalf("%s: wanted %d with %q: %s", path, status, words, a)
	}
	return a
}

func signedIn(n *Node, token string) *visitor {
	v := newVisitor(n)
	v.wants(200, "Sign out", "/sign-in", "token="+token)
	return v
}

// markup is a name that would be an element, and would end a link, if it were not kept as text.
const markup = `a"><b>x&y#z`

// consoleCluster has an instance and a pool at Lyon and at Paris, with people in them.
func consoleCluster(t *testing.T, s setup) *Cluster {
	t.Helper()
	c := startCluster(t, s)
	n := c.nodes[0]
	c.on(n, "contract", "apply",
		c.write("acme.contract",
			c.sign(contractYAML("acme", 1, 500)+"products:\n  cad: {model: floating, quantity: 9}\n")))
	for i, site := range []string{"lyon", "paris"} {
		c.on(n, "instance", "create", "acme", "of-"+site, "--allocate", "primary=200", "--site", site, "--note", markup)
		c.on(n, "pool", "create", "--name", "of-"+site, "--contract", "acme", "--size", "2", "--product", "cad",
			"--site", site, "--queue-limit", "5")
		c.on(n, "pool", "activate", "of-"+site)
		for _, user := range []string{"ann@acme.example", markup, "ann@acme.example"} {
			c.takes(apiv1.Checkout{Pool: "of-" + site, Product: "cad", User: user, Client: markup, Queue: true}, "")
		}
		if _, err := c.http.CreateAccount(t.Context(), uint64(i+1), apiv1.AccountCreation{Name: markup, Area: "primary"}); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

var linkPattern = regexp.MustCompile(`<a [^>]*href="(/[^"]*)"`)

// crawl follows every link, and returns the pages by address.
func (v *visitor) crawl() map[string]reply {
	pages, sorted := map[string]reply{}, map[string]bool{}
	for next := []string{"/"}; len(next) > 0; next = next[1:] {
		if _, seen := pages[next[0]]; !seen {
			pages[next[0]] = v.send(next[0], "")
			for _, found := range linkPattern.FindAllStringSubmatch(pages[next[0]].body, -1) {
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
	c := consoleCluster(t, setup{nodes: sites[:1]})
	c.tokenFor(apiv1.TokenCreation{Name: "spare", Role: "operator"})
	operator := signedIn(c.nodes[0], token)
	operator.wants(200, "No seat is free in pool of-paris (2 of 2 in use)", "/choice?product=cad", "")
	operator.wants(200, ">Full<", "/pools", "")
	all := operator.crawl()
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
		v := signedIn(c.nodes[0], c.tokenFor(x.TokenCreation).Token)
		own := v.crawl()
		for path, a := range own {
			page := strings.HasPrefix(a.header.Get("Content-Type"), "text/html")
			if a.status != 200 || page && strings.Contains(a.body, "<b>") ||
				!strings.Contains(a.header.Get("Content-Security-Policy"), "script-src 'self';") {
				t.Errorf("%s is offered %s: %s", x.Role, path, a)
			}
		}
		if own[x.has].status != 200 || v.send(x.lacks, "").status != 403 {
			t.Errorf("%s should have %s and not %s: %v", x.Role, x.has, x.lacks, slices.Sorted(maps.Keys(own)))
		}
		for path := range all {
			hidden := x.hidden
			if strings.HasPrefix(path, "/people/"+hidden) {
				// The page repeats the name in its address, but must have nothing of that person.
				hidden = "of-"
			}
			if a := v.send(path, ""); a.status >= 500 || x.hidden != "" && strings.Contains(a.body, hidden) {
				t.Errorf("%s reads %s: %s", x.Role, path, a)
			}
		}
	}
}

func TestConsoleForms(t *testing.T) {
	t.Parallel()
	c := consoleCluster(t, setup{nodes: sites[:1]})
	writes := func() string {
		return regexp.MustCompile(`.*note_access.*\n`).
			ReplaceAllString(c.on(c.nodes[0], "audit", "list", "--actor", "operator", "--outcome", "ok", "-o",
				"csv"), "")
	}
	v, before := signedIn(c.nodes[0], token), writes()
	v.wants(403, "another website", "/sign-out", "a=b", "Sec-Fetch-Site", "same-site")
	for path, a := range v.crawl() {
		if strings.Contains(a.body, `class="change"`) {
			v.wants(403, "another website", path, "name=x", "Sec-Fetch-Site", "cross-site")
			v.wants(403, "another website", path, "name=x", "Origin", "https://other.example")
		}
	}
	v.wants(200, "Nothing has changed yet", "/instances/1/remove", "_confirms=something+else")
	v.wants(400, "wasn't received completely", "/instances/1/add", "%zz")
	v.wants(404, "no such page", "/nowhere", "")
	v.wants(413, "too large", "/sign-in", "token="+strings.Repeat("x", 40_000))
	if a := v.send("/pools/of-lyon/access/change", "revision=1"); !strings.Contains(a.body, "Somebody else has changed") {
		t.Errorf("a form of an older revision: %s", a)
	}
	if after := writes(); after != before {
		t.Errorf("the state has changed to %s", after)
	}
	for range 2 {
		v.wants(200, "Instance 3 of", "/new/instance?contract=acme", "_id=clicked-twice&name=once&allocation.primary=1")
	}
	renewal := strings.Replace(contractYAML("acme", 2, 700), "start: 2026-01-01", "start: 2090-01-01", 1)
	v.wants(200, "700 users instead of 500", "/new/contract", "document="+url.QueryEscape(c.sign(renewal)))
	list := "name,area\n"
	for i := range 60 {
		list += fmt.Sprintf("user-%02d,primary\n", i)
	}
	c.on(c.nodes[0], "account", "import", "1", c.write("list.csv", list))
	v.wants(200, `?after=user-49&find=USER">Next page`, "/instances/1?find=USER", "")
	v.wants(200, "user-59", "/instances/1?after=user-49&find=USER", "")
	v.wants(400, "no such time zone", "/time-zone", "zone=Paris")
	v.wants(200, "Asia/Tokyo", "/time-zone", "zone=Asia/Tokyo")
	first, err := c.http.AuditRow(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	tokyo := time.FixedZone("Tokyo", 9*60*60)
	v.wants(200, first.Value.Time.In(tokyo).Format("2 Jan 2006, 15:04"), "/audit/1", "")
	// A contract's days are those on its paper, in every zone.
	v.wants(200, "runs from 1 Jan 2026 until 31 Dec 2099", "/contracts/acme", "")
}

func TestConsoleSessions(t *testing.T) {
	t.Parallel()
	c := startCluster(t, setup{})
	n, own := c.nodes[0], c.tokenFor(apiv1.TokenCreation{Name: "reader", Role: "auditor"})
	bare := &visitor{t, &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}, n.URL()}
	bare.wants(400, "token is unknown", "/sign-in", "token=wrong")
	for next, want := range map[string]string{
		"/pools": "/pools", "//other.example": "/", "/%5Cother.example": "/", "https://other.example": "/",
		"/a/..//other.example": "/other.example",
	} {
		if got := bare.send("/sign-in?next="+next, "token="+own.Token).header.Get("Location"); got != want {
			t.Errorf("%s leads to %s", next, got)
		}
	}
	newVisitor(n).wants(200, "Enter the token here", "/sign-in?token="+own.Token, "", "Sec-Fetch-Site", "cross-site")
	cookie, err := http.ParseSetCookie(bare.send("/sign-in", "token="+own.Token, "X-Forwarded-Proto", "https").header.Get("Set-Cookie"))
	if err != nil || !cookie.HttpOnly || !cookie.Secure || cookie.SameSite != http.SameSiteLaxMode ||
		strings.Contains(cookie.Value, own.Token) {
		t.Fatalf("session cookie = %v (%v), want HttpOnly, Secure, SameSite=Lax and no token in it", cookie, err)
	}
	sent := cookie.Name + "=" + cookie.Value
	for _, other := range c.nodes {
		bare.base = other.URL()
		bare.wants(200, "reader · auditor", "/", "", "Cookie", sent)
	}
	bare.wants(401, "unauthorized", "/v1/status", "", "Cookie", sent)
	bare.wants(303, "/sign-in", "/", "", "Cookie", sent[:len(sent)-4])
	bare.send("/sign-out", "a=b", "Cookie", sent)
	bare.wants(303, "/sign-in", "/", "", "Cookie", sent)

	v := signedIn(n, own.Token)
	v.wants(200, "data: changed", "/live?index=1", "")
	c.on(n, "token", "revoke", fmt.Sprint(own.ID))
	c.Settled()
	v.wants(200, "Your token has expired or was revoked", "/pools", "")
}

func TestConsoleTurnedOff(t *testing.T) {
	t.Parallel()
	c := startCluster(t, setup{nodes: sites[:1], set: map[string]string{"http.console": "false"}})
	for _, path := range []string{"/", "/sign-in", "/console.js"} {
		newVisitor(c.nodes[0]).wants(404, "route_not_found", path, "")
	}
}
