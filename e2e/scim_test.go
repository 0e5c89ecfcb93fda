package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// TestScim: an identity provider with the token of an instance provisions through whichever node it reaches, at the limit
// (A3) and after the leader died.
func TestScim(t *testing.T) {
	t.Parallel()
	c := startCluster(t, setup{})
	c.putContract("acme", 30)
	portal, err := c.http.CreateInstance(t.Context(), "acme", "portal", apiv1.Quantities{"primary": 2})
	if err != nil {
		t.Fatal(err)
	}
	serial := portal.Value.Serial
	made, err := c.http.CreateToken(t.Context(), apiv1.TokenCreation{Name: "entra", Role: apiv1.AccessRoleInstance, Instance: serial})
	if err != nil {
		t.Fatal(err)
	}
	provider := func(n *Node, method, path, body string) (apiv1.ScimUser, error) {
		r, err := ask(method, fmt.Sprintf("%s/scim/v2/instances/%d/primary%s", n.URL(), serial, path), body,
			"Authorization: Bearer "+made.Value.Token, "Content-Type: application/scim+json")
		var u apiv1.ScimUser
		if err == nil && r.status >= http.StatusMultipleChoices {
			err = fmt.Errorf("%s %s: %s", method, path, r)
		}
		if err == nil {
			err = json.Unmarshal([]byte(r.body), &u)
		}
		return u, err
	}
	users := make([]apiv1.ScimUser, len(c.nodes))
	for i, n := range c.nodes {
		if users[i], err = provider(n, "POST", "/Users", fmt.Sprintf(`{"userName":"user%d@acme.example","active":true}`, i)); err != nil {
			t.Fatal(err)
		}
	}
	if a, err := c.http.Account(t.Context(), serial, users[2].UserName); err != nil || a.Value.Reason != "limit" {
		t.Errorf("want the third user to wait for one of two licenses: %v, %v", a, err)
	}
	leader := c.Leader()
	leader.Kill()
	left := c.nodes[(slices.Index(c.nodes, leader)+1)%len(c.nodes)]
	eventually(t, "the provider goes on, and who waited has the seat", func() error {
		if _, err := provider(left, "PATCH", "/Users/"+users[0].ID,
			`{"Operations":[{"op":"Replace","path":"active","value":"False"}]}`); err != nil {
			return err
		}
		a, err := c.http.Account(t.Context(), serial, users[2].UserName)
		if err == nil && a.Value.State != apiv1.AccountStateActive {
			err = fmt.Errorf("%s is not active", a.Value.Name)
		}
		return err
	})
}
