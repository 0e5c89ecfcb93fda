package people

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// Real rows read as sentences, and a person is found after a restart but not once forgotten.
func TestConsolePeople(t *testing.T) {
	t.Parallel()
	c := ConsoleCluster(t, Setup{Nodes: Sites[:1]})
	n := c.Nodes[0]
	for range 3 {
		c.Takes(apiv1.Checkout{Pool: "of-lyon", Product: "cad", User: "Nina.Berg"}, apiv1.CodePoolFull)
	}
	const sam = `{"pool":"lab","product":"cad","user":"sam","client":"bench"}`
	deeds := []struct{ method, path, body, reads string }{
		{
			"POST", "/pools", `{"name":"lab","contract":"acme","size":2,"products":{"cad":{}},"ride_out":3600}`,
			"created pool lab of size 2 from contract acme.",
		},
		{"POST", "/checkouts", sam, "Denied samlabcadbenchPool lab was inactive."},
		{"POST", "/pools/lab/activate", "", "activated pool lab."},
		{"POST", "/checkouts", sam, "Checked out samlabcadbench"},
		{"DELETE", "/leases/5?reason=hung", "", "operator revoked sam's seat of cad on bench, with the note “hung”."},
		{
			"POST", "/seat-moves", `{"product":"cad","moves":[{"from":"lab","to":"of-paris","seats":1}]}`,
			"seats in pool lab from 2 to 1",
		},
		{
			"DELETE", "/pools/of-lyon",
			"", "tried to delete pool of-lyon, but the request was rejected. " +
				"Pool of-lyon is still in use, with 2 seats taken",
		},
		{"PATCH", "/instances/1", `{"allocation":{"primary":12}}`, "changed instance of-lyon: users in primary from 200 to 12."},
		{
			"POST", "/instances/1/accounts", `{"name":"ida","area":"primary"}`,
			"created user ida on instance of-lyon, in primary.",
		},
		{"PATCH", "/instances/1/accounts/ida", `{"state":"blocked"}`, "state from active to blocked by an administrator."},
		{"PUT", "/instances/1/dormant/rule", `{"days":90}`, "dormant user is blocked from none to 90 days."},
		{"PUT", "/groups/design", `{"users":["gus","ida"]}`, "changed group design: users: added gus, ida."},
		{"PATCH", "/settings", `{"offline_hours":72}`, "offline period of applications from 7 days to 3 days."},
		{"PUT", "/prices/cad", `{"cents":420000}`, "price of cad from 0.00 to 4,200.00."},
		{
			"PUT", "/contracts/acme/shares/lyon", `{"areas":{"primary":300},"products":{"cad":4}}`,
			"set the quota of site lyon in contract acme: users in primary from 0 to 300; seats of cad from 0 to 4.",
		},
		{
			"POST", "/requests", `{"contract":"acme","area":"primary","seats":10}`,
			"asked the vendor of contract acme for more: 10 seats in primary.",
		},
		{
			"POST", "/tokens", `{"name":"dana","role":"site-operator","only":"help-desk"}`,
			"created a token dana with the role site-operator for help-desk.",
		},
		{"GET", "/instances/2/key", "", "read the license key of instance 2."},
		{"DELETE", "/instances/2", "", "removed instance 2 (of-paris)."},
	}
	operator := SignedIn(n, Token)
	for _, x := range deeds {
		var headers []string
		if x.path == "/checkouts" {
			headers = []string{"Licet-Ride-Out: true"}
		}
		if a := MustAsk(t, x.method, n.URL()+"/v1"+x.path, x.body, headers...); a.Status == 400 {
			t.Fatalf("the request was rejected as malformed: %+v", a)
		}
		operator.Reads("/audit", x.reads)
	}
	for row := range len(deeds) + 15 {
		operator.Reads(fmt.Sprint("/audit/", row+1), "not doesn't know")
	}
	operator.Reads("/audit", "not checked for scheduled tasks")
	operator.Reads("/audit?show=changes", "activated pool lab", "not Checked out")

	operator.Wants(200, `"name":"ida"`, "/people/ida/stored", "")

	desk := c.TokenFor(apiv1.TokenCreation{Name: "desk", Role: "site-operator", Only: "help-desk"}).Token
	n.Stop()
	c.StartAll()
	v := SignedIn(n, desk)
	v.Reads("/search?q=BERG", "nina.berg", "holds no seats")
	v.Reads("/people/nina.berg", "was denied cad 3 times", "Pool of-lyon had 2 of 2 seats in use.")
	v.Reads("/people/nina.berg?product=no+such", "This isn't a valid product name.")
	v.Reads("/search?q=gus", "No results")
	operator.Reads("/search?q=gus", "is in a group")
	operator.Reads("/people/ida", "Group: design · Named user on of-lyon", "Blocked by an administrator")
	// The seat was anchored, so it ended in a row of its own.
	Eventually(t, "sam's seat has ended", func() error {
		if a := v.Send("/people/sam", ""); !strings.Contains(a.Body, "Holds no seats") {
			return fmt.Errorf("%s", a)
		}
		return nil
	})
	v.Reads("/people/sam", "operator revoked the seat of cad on bench, with the note “hung”.")

	c.On(n, "person", "forget", "nina.berg")
	Eventually(t, "the search has forgotten her, and nobody else", func() error {
		a := v.Send("/search?q=n", "").Body + v.Send("/search?q=sa", "").Body
		if strings.Contains(a, "nina") || strings.Contains(a, "forgotten") || !strings.Contains(a, "/people/sam") {
			return fmt.Errorf("%s", a)
		}
		return nil
	})
}
