package sales

import (
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// A customer is added with the command through two nodes, and another with the form.
func TestNewCustomer(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:3]})
	sold := func(id, customer string) string {
		return c.Sign(strings.Replace(ContractYAML(id, 1, 5), "ACME SARL", customer, 1) +
			"products:\n  cad: {model: floating, quantity: 9}\n")
	}
	v := SignedIn(c.Nodes[0], Token)
	add := []string{
		"customer", "add", c.Write("bolt.contract", sold("bolt", "Bolt")), "--connection", c.Path("bolt.licet"),
	}
	c.Fails(0, append(add, "--dry-run")...)
	c.Fails(1, append(add, "--out", c.Path("no/such/directory"))...)
	for _, path := range []string{"/", "/contracts"} {
		if strings.Contains(v.Wants(200, "Sign out", path, "").Body, "/customers") {
			t.Errorf("%s leads to customers, and there are none", path)
		}
	}
	var secrets []string
	for _, n := range c.Nodes[:2] {
		said := c.On(n, add...)
		file, _ := os.ReadFile(c.Path("bolt.licet"))
		secrets = append(secrets, regexp.MustCompile(`licet_\d+_[\w-]+`).FindAllString(said+string(file), -1)...)
	}
	if len(secrets) != 4 || secrets[0] != secrets[2] || secrets[1] != secrets[3] {
		t.Fatalf("the nodes gave the secrets %q", secrets)
	}
	SignedIn(c.Nodes[1], secrets[0]).Wants(403, "Your role does not allow this", "/customers", "")

	v.Wants(400, "Tick this if they are the same company", "/new/customer",
		"document="+url.QueryEscape(sold("other", "Bolt")))
	form := "valid_until=2098-06-30&document=" + url.QueryEscape(sold("crane", "Crane"))
	tried := v.Wants(200, "Pool crane (active) has 9 seats of cad", "/new/customer", form)
	v.Wants(200, "Download the connection file", "/new/customer",
		form+"&_confirms="+regexp.MustCompile(`name="_confirms" value="(\w+)"`).FindStringSubmatch(tried.Body)[1])
	v.Wants(200, `href="/customers"`, "/contracts", "")
	overview := v.Send("/", "").Body
	if !regexp.MustCompile(`(?s)Next renewals.*Crane.*30 Jun 2098.*Bolt`).MatchString(overview) {
		t.Errorf("the overview doesn't begin with Crane's renewal: %s", overview)
	}
	for _, list := range []string{v.Send("/customers", "").Body, c.Fails(0, "customer", "list")} {
		if !regexp.MustCompile(`(?s)Crane.*pool crane.*Bolt.*(contract bolt|>cad<)`).MatchString(list) {
			t.Errorf("Crane is not listed before Bolt: %s", list)
		}
	}

	administrator := SignedIn(c.Nodes[0], secrets[0])
	v.Wants(200, "Bolt was suspended", "/customers/Bolt/suspend", "contact=billing@north.example")
	administrator.Wants(200, "Contact billing@north.example", "/", "")
	v.Wants(200, "Bolt was resumed", "/customers/Bolt/resume", "_id=resume")
	v.Wants(200, "Bolt Group", "/customers/Bolt/change", "name=Bolt+Group")
	v.Wants(200, `"contracts":[{`, "/customers/Bolt/export", "")
	tried = v.Wants(200, "licet deletes customer Bolt Group (pool bolt, 2 tokens)", "/customers/Bolt/remove", "")
	v.Wants(200, "Bolt Group was removed", "/customers/Bolt/remove",
		"_confirms="+regexp.MustCompile(`name="_confirms" value="(\w+)"`).FindStringSubmatch(tried.Body)[1])
	for _, deed := range []string{"suspended", "resumed", "changed", "removed"} {
		v.Wants(200, deed+" the customer Bolt", "/audit", "")
	}
}
