package sales

import (
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// How the vendor runs the cluster is not a hosted customer's business.
func TestConsoleHidesTheClusterFromCustomers(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	n := c.Nodes[0]
	contract := ContractYAML("acme", 1, 5) + "products:\n  cad: {model: floating, quantity: 9}\n"
	c.On(n, "contract", "apply", c.Write("acme.contract", c.Sign(contract)))
	c.On(n, "instance", "create", "acme", "wiki", "--allocate", "primary=2", "--site", "oslo")
	c.On(n, "pool", "create", "design", "--contract", "acme", "--size", "1", "--product", "cad",
		"--site", "oslo", "--queue-limit", "5", "--ride-out", "3600")
	for _, user := range []string{"ann", "bob"} {
		c.Takes(apiv1.Checkout{Pool: "design", Product: "cad", User: user, Queue: true}, "")
	}
	bought, err := c.Client.Contract(t.Context(), "acme")
	if err != nil {
		t.Fatal(err)
	}
	administrator := c.TokenFor(apiv1.TokenCreation{Name: "it", Role: "site-operator", Customer: bought.Value.Customer})

	words := regexp.MustCompile(`(?i).{0,40}\b(sites?|nodes?|partitions?|outages?|cluster|oslo|` + n.ID + `)\b.{0,40}`)
	mentions := func(a Reply) []string {
		if !strings.HasPrefix(a.Header.Get("Content-Type"), "text/html") {
			return nil
		}
		return words.FindAllString(html.UnescapeString(Tags.ReplaceAllString(a.Body, " ")), -1)
	}
	operator, customer := SignedIn(n, Token), SignedIn(n, administrator.Token)
	pages := customer.Crawl()
	for _, path := range []string{"/pools/design/settings", "/pools/design/change", "/instances", "/contracts/acme"} {
		if pages[path].Status != 200 || len(mentions(operator.Send(path, ""))) < 2 {
			t.Errorf("%s shows nothing: the customer doesn't get there, or it has nothing to hide", path)
		}
	}
	for _, path := range []string{"/manual", "/contracts/acme/shares", "/cluster"} {
		pages[path] = customer.Send(path, "")
	}
	for path, a := range pages {
		if found := mentions(a); found != nil {
			t.Errorf("%s says %q", path, found)
		}
	}
}
