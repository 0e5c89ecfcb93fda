package oidc

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/roles"
)

func releasedIssuer(t *testing.T) *Issuer {
	t.Helper()
	i, err := New(Options{
		IssuerURL: "https://id.example", Audience: "licet", GroupClaim: "groups", UserClaim: "email",
		Roles:    []Role{{Group: "ops", Role: roles.Operator}},
		LoginKey: func() ([]byte, error) { return []byte("made-up"), nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// During an upgrade, a node accepts the login tokens of the nodes that still run the release.
func TestLoginTokenOfReleases(t *testing.T) {
	saved, err := os.ReadFile("testdata/released/07c36b9/login-token.txt")
	if err != nil {
		t.Fatal(err)
	}
	i, token := releasedIssuer(t), strings.TrimSpace(string(saved))
	identity, failure := i.verifyLoginToken(token)
	if failure != nil || !IsLoginToken(token) {
		t.Fatalf("the token is not accepted as a login token: %v", failure)
	}
	if identity.Subject != "ann" || identity.Ends != 1798812000 || identity.Key != "key-1" ||
		!slices.Equal(identity.Groups, []string{"ops", "staff"}) {
		t.Errorf("the identity is %+v", identity)
	}
	p, failure := i.principalOfIdentity(identity)
	if failure != nil || p.Role != roles.Operator || p.Person != "ann@acme.example" {
		t.Errorf("got %+v, %v; want the operator ann@acme.example", p, failure)
	}
}
