package harness

import (
	"cmp"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"slices"
	"strings"
	"testing"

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
	r, err := http.NewRequest(map[bool]string{true: "GET", false: "POST"}[form == ""],
		v.Base+path, strings.NewReader(form))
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
		c.On(n, "pool", "create", "of-"+site, "--contract", "acme", "--size", "2", "--product", "cad",
			"--site", site, "--queue-limit", "5")
		for _, user := range []string{"ann@acme.example", markup, "ann@acme.example"} {
			c.Takes(apiv1.Checkout{Pool: "of-" + site, Product: "cad", User: user, Client: markup, Queue: true}, "")
		}
		if _, err := c.Client.CreateAccount(t.Context(), uint64(i+1),
			apiv1.AccountCreation{Name: markup, Area: "primary"}); err != nil {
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

var (
	// unread is what nobody reads of a page, and what is meant for a terminal or a program.
	unread = regexp.MustCompile(`(?s)<(code|pre|datalist)\b.*?</(code|pre|datalist)>|` +
		`<textarea id="(?:copy|line)".*?</textarea>|<input type="hidden"[^>]*>`)
	// Tags matches an HTML tag, and captures the value of an input.
	Tags = regexp.MustCompile(`<input[^>]* value="([^"]*)"[^>]*>|<[^>]*>`)
	// jargonPattern matches a field's name or a code, the number that stands for never, and a count of bytes.
	jargonPattern = regexp.MustCompile(`(?:^|[\s(.])([a-z]+(?:_[a-z]+)+|36,?500|\d{7,}|\d{4,} (?:bytes|seconds))(?:$|[\s).,:;\[])`)
)

// Jargon returns what a page says in the words of programs.
func Jargon(page string) (found []string) {
	words := html.UnescapeString(Tags.ReplaceAllString(unread.ReplaceAllString(page, " "), " $1 "))
	for _, x := range jargonPattern.FindAllStringSubmatch(words, -1) {
		found = append(found, x[1])
	}
	return found
}

// AnyTag matches an HTML tag.
var AnyTag = regexp.MustCompile(`<[^>]*>`)

// Reads wants sentences on a page, whatever links are in them, and none that begin with "not ".
func (v *Visitor) Reads(path string, texts ...string) {
	v.T.Helper()
	page := v.Wants(200, "", path, "").Body
	words := html.UnescapeString(AnyTag.ReplaceAllString(page, ""))
	if found := Jargon(page); found != nil {
		v.T.Errorf("%s says %q", path, found)
	}
	for _, text := range texts {
		if wanted, not := strings.CutPrefix(text, "not "); strings.Contains(words, wanted) == not {
			v.T.Errorf("%s: wanted %q: %s", path, text, words)
		}
	}
}
