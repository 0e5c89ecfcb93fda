package people

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// TestScim: an identity provider with the token of an instance provisions through whichever node it reaches, at the limit
// (A3) and after the leader died.
func TestScim(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	c.PutContract("acme", 30)
	portal, err := c.Client.CreateInstance(t.Context(), "acme", "portal", apiv1.Quantities{"primary": 2})
	if err != nil {
		t.Fatal(err)
	}
	serial := portal.Value.Serial
	made, err := c.Client.CreateToken(t.Context(),
		apiv1.TokenCreation{Name: "entra", Role: apiv1.AccessRoleInstance, Instance: serial})
	if err != nil {
		t.Fatal(err)
	}
	provider := func(n *Node, method, path, body string) (apiv1.ScimUser, error) {
		r, err := Ask(method, fmt.Sprintf("%s/scim/v2/instances/%d/primary%s", n.URL(), serial, path), body,
			"Authorization: Bearer "+made.Value.Token, "Content-Type: application/scim+json")
		var u apiv1.ScimUser
		if err == nil && r.Status >= http.StatusMultipleChoices {
			err = fmt.Errorf("%s %s: %s", method, path, r)
		}
		if err == nil {
			err = json.Unmarshal([]byte(r.Body), &u)
		}
		return u, err
	}
	users := make([]apiv1.ScimUser, len(c.Nodes))
	for i, n := range c.Nodes {
		if users[i], err = provider(n, "POST", "/Users", fmt.Sprintf(`{"userName":"user%d@acme.example","active":true}`, i)); err != nil {
			t.Fatal(err)
		}
	}
	if a, err := c.Client.Account(t.Context(), serial, users[2].UserName); err != nil || a.Value.Reason != "limit" {
		t.Errorf("want the third user to wait for one of two licenses: %v, %v", a, err)
	}
	leader := c.Leader()
	leader.Kill()
	left := c.Nodes[(slices.Index(c.Nodes, leader)+1)%len(c.Nodes)]
	Eventually(t, "the provider goes on, and who waited has the seat", func() error {
		if _, err := provider(left, "PATCH", "/Users/"+users[0].ID,
			`{"Operations":[{"op":"Replace","path":"active","value":"False"}]}`); err != nil {
			return err
		}
		a, err := c.Client.Account(t.Context(), serial, users[2].UserName)
		if err == nil && a.Value.State != apiv1.AccountStateActive {
			err = fmt.Errorf("%s is not active", a.Value.Name)
		}
		return err
	})
}
