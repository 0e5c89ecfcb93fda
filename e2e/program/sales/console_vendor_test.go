package sales

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// sellCad adds a revision of a contract for some seats of the silver edition.
func sellCad(c *Cluster, id, customer string, revision, seats int, flags ...string) {
	text := fmt.Sprintf("id: %s\nrevision: %d\ncustomer: %s\nemail: it@example.com\nstart: 2026-01-01\n"+
		"expiry: 2099-12-31\nproducts: {cad: {model: floating, quantity: %d, values: {edition: silver}}}\n",
		id, revision, customer, seats)
	add := []string{"customer", "add", c.Write("order", c.Sign(text)), "--connection", c.Path(id + ".licet")}
	c.On(c.Nodes[0], append(add, flags...)...)
}

func textOf(a Reply) string {
	return strings.Join(strings.Fields(html.UnescapeString(Tags.ReplaceAllString(a.Body, " "))), " ")
}

// M15
func TestConsoleSpeaksToVendor(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it starts a node")
	}
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	sellCad(c, "cad-1a", "Ann", 1, 1)
	sellCad(c, "cad-2b", "Bob", 1, 3)
	sellCad(c, "cad-3c", "Cy", 1, 2)
	sellCad(c, "cad-3c", "Cy", 2, 0)
	c.Takes(apiv1.Checkout{Pool: "cad-1a", Product: "cad", User: "ann"}, "")
	vendor := SignedIn(c.Nodes[0], Token)

	for path, words := range map[string]string{
		"/customers":        `Ann Active .*Cy No license`,
		"/customers/Ann":    `Ann Active .*edition=silver`,
		"/customers/Cy":     `Cy No license`,
		"/products/cad":     `2 customers have 4 seats.*cad-1a Ann`,
		"/pools?find=ann":   `cad-1a Ann Active 1 of 1`,
		"/pools/cad-1a":     `Pool cad-1a of Ann Active`,
		"/contracts/cad-1a": `Contract cad-1a of Ann`,
		"/search?q=cad-2":   `cad-2b of Bob`,
		"/reports/renewal":  `The list of customers has their renewals`,
	} {
		if text := textOf(vendor.Send(path, "")); !regexp.MustCompile(words).MatchString(text) {
			t.Errorf("%s lacks %q: %s", path, words, text)
		}
	}

	wrong := regexp.MustCompile(`(?i).{0,40}(ask the vendor|you have \d|you own|you have bought|not allocated|` +
		`what to order|buy more|request more|too early for a recommendation|pools? full|pool is full|tightest).{0,40}`)
	for path, page := range vendor.Crawl() {
		if strings.HasPrefix(path, "/manual") || !strings.HasPrefix(page.Header.Get("Content-Type"), "text/html") {
			continue
		}
		if found := wrong.FindString(textOf(page)); found != "" {
			t.Errorf("%s says %q", path, found)
		}
		if strings.Contains(page.Body, `aria-hidden="true" class="full"`) && !strings.HasPrefix(path, "/products/") {
			t.Errorf("%s has a red bar", path)
		}
	}

	// To the buyer, the same seats are still her own.
	token := c.TokenFor(apiv1.TokenCreation{Name: "it", Role: "site-operator", Customer: "Ann"})
	buyer := SignedIn(c.Nodes[0], token.Token)
	buyer.Wants(200, "This pool is full", "/pools/cad-1a", "")
	text := textOf(buyer.Wants(200, "You have 1 seat", "/products/cad", ""))
	if strings.Contains(text, "not allocated") {
		t.Errorf("her seat is in her pool: %s", text)
	}
}

func TestDoctorNoticesReducedContract(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it starts a node")
	}
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	n := c.Nodes[0]
	own := func(revision, seats int) {
		text := ContractYAML("acme", revision, 5)
		text += fmt.Sprintf("products: {sim: {model: floating, quantity: %d}}", seats)
		c.On(n, "contract", "apply", c.Write("acme.contract", c.Sign(text)))
	}
	own(1, 9)
	c.On(n, "pool", "create", "lab", "--contract", "acme", "--size", "8", "--product", "sim")
	sellCad(c, "cad-1a", "Ann", 1, 5, "--size", "4")
	sellCad(c, "cad-2b", "Bob", 1, 5)
	if out := c.On(n, "doctor"); strings.Contains(out, "grants") {
		t.Errorf("the contracts cover their pools:\n%s", out)
	}

	own(2, 6)
	sellCad(c, "cad-1a", "Ann", 2, 2)
	sellCad(c, "cad-2b", "Bob", 2, 0)
	out := c.On(n, "doctor")
	for _, want := range []string{
		"the pools of contract acme have more seats than it grants: 8 of sim instead of 6",
		"customer Ann: pool cad-1a has a size of 4, but contract cad-1a grants only 2 seats",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("the doctor doesn't say %q:\n%s", want, out)
		}
	}
	if strings.Contains(out, "cad-2b") || strings.Contains(out, "the vendor") {
		t.Errorf("a refund is no fault, and the reader is the vendor:\n%s", out)
	}
}
