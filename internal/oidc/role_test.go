package oidc_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	gooidc "github.com/coreos/go-oidc/v3/oidc"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/oidc"
)

// Each group has its role, whichever algorithm the issuer signs with.
func TestRoles(t *testing.T) {
	p := startProvider(t, gooidc.RS256, gooidc.ES256, gooidc.EdDSA)
	i, _ := trusting(t, p, nil)
	for _, algorithm := range []string{gooidc.RS256, gooidc.ES256, gooidc.EdDSA} {
		for _, c := range []struct {
			claims map[string]any
			role   roles.Role
			scope  roles.Scope
		}{
			{groups("ops"), roles.Operator, roles.Scope{}},
			{groups("staff", "audit"), roles.Auditor, roles.Scope{}},
			{groups("Paris, operators"), roles.SiteOperator, roles.Scope{Site: "paris"}},
			{groups("portal"), roles.Instance, roles.Scope{Instance: 7}},
			{groups("designers"), roles.Client, roles.Scope{Pools: []string{"design"}, User: "ann@acme.example"}},
			{groups("farm"), roles.Client, roles.Scope{Pools: []string{"render"}}},
			{groups("vendor"), roles.Vendor, roles.Scope{}},
			{map[string]any{"groups": "ops"}, roles.Operator, roles.Scope{}},
			{groups("/staff", "/audit"), roles.Auditor, roles.Scope{}},
			{map[string]any{"groups": []any{1, nil, "ops"}}, roles.Operator, roles.Scope{}},
			{map[string]any{"aud": []string{"other", audience}}, roles.Operator, roles.Scope{}},
			// The first in the configuration counts, not in the token; pools of clients with the same users are joined.
			{groups("audit", "ops"), roles.Operator, roles.Scope{}},
			{
				groups("farm", "simulators", "designers", "named"), roles.Client, roles.Scope{
					Pools: []string{"cad", "design", "sim"}, User: "ann@acme.example",
				},
			},
		} {
			got, err := i.Principal(t.Context(), p.token(algorithm, c.claims))
			if err != nil {
				t.Errorf("%s: a valid token with claims %v was rejected: %v", algorithm, c.claims, err)
				continue
			}
			if got.Kind != roles.ByIssuer || got.ID != p.URL+"#ann" || got.Role != c.role || got.Scope.Site != c.scope.Site ||
				got.Scope.Instance != c.scope.Instance || got.Scope.User != c.scope.User || !slices.Equal(got.Scope.Pools, c.scope.Pools) {
				t.Errorf("%s, claims %v: got %+v, want ann with role %s and scope %+v",
					algorithm, c.claims, got, c.role, c.scope)
			}
			if !strings.HasPrefix(got.Actor(), "oidc-ann-") {
				t.Errorf("got actor %q, want the prefix oidc-ann-", got.Actor())
			}
		}
	}
	if p.times() != 1 {
		t.Errorf("the issuer was asked %d times for its keys", p.times())
	}
}

// A token that is good and gives no role, or names no user where one is needed, is for somebody who may do nothing.
func TestNoRole(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	i, _ := trusting(t, p, nil)
	for what, more := range map[string]map[string]any{
		"another group": groups("staff"), "a group within another": groups("/staff/ops"), "no groups": {"groups": nil},
		"groups of another kind": {"groups": map[string]any{"ops": true}}, "a number": {"groups": 7},
		"no address":            {"groups": "designers", "email": nil},
		"an address to come":    {"groups": "designers", "email_verified": false},
		"an address of nobody":  {"groups": "designers", "email_verified": nil},
		"no name":               {"groups": "named"},
		"a name of two lines":   {"groups": "named", "preferred_username": "a\nb"},
		"a name without an end": {"groups": "named", "preferred_username": strings.Repeat("a", 255)},
		"a subject of no text":  {"sub": "a\x00b"},
		"a long subject":        {"sub": strings.Repeat("a", 256)},
		"no subject":            {"sub": nil},
	} {
		got, err := i.Principal(t.Context(), p.token(gooidc.ES256, more))
		if codeOf(err) != "forbidden" || got.Role != "" {
			t.Errorf("%s: got principal %+v and error %v, want forbidden and no role", what, got, err)
		}
	}
}

// Entra ID leaves all groups out if they are too many, and says that it does.
func TestTooManyGroups(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	i, _ := trusting(t, p, nil)
	source := map[string]any{"src1": map[string]any{"endpoint": "https://graph.example/users/1/getMemberObjects"}}
	for _, more := range []map[string]any{
		{"groups": nil, "_claim_names": map[string]any{"groups": "src1"}, "_claim_sources": source},
		{"groups": nil, "hasgroups": true},
		{"groups": nil, "hasgroups": "true"},
	} {
		_, err := i.Principal(t.Context(), p.token(gooidc.ES256, more))
		var refused *oidc.Error
		if !errors.As(err, &refused) || refused.Code() != "forbidden" ||
			!strings.Contains(refused.Error(), "more groups") ||
			!strings.Contains(refused.Next(), "Groups assigned to the application") {
			t.Errorf("claims %v: got %v, want an error that explains the limit on groups", more, err)
		}
	}
}

// Claims within others are found, and one whose own name has dots goes before.
func TestNestedClaim(t *testing.T) {
	p := startProvider(t, gooidc.ES256)
	i, _ := trusting(t, p, func(o *oidc.Options) { o.GroupClaim = "realm_access.roles" })
	nested := map[string]any{"groups": nil, "realm_access": map[string]any{"roles": []string{"audit"}}}
	if got, err := i.Principal(t.Context(), p.token(gooidc.ES256, nested)); err != nil || got.Role != roles.Auditor {
		t.Errorf("a nested claim gave %+v, %v; want an auditor", got, err)
	}
	nested["realm_access.roles"] = "ops"
	if got, err := i.Principal(t.Context(), p.token(gooidc.ES256, nested)); err != nil || got.Role != roles.Operator {
		t.Errorf("a claim with a dot in its name gave %+v, %v; want an operator", got, err)
	}
}
