package api_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
)

// signedIn returns the issuer's token for a person whose groups give a role.
func (f *fixture) signedIn(person string, role roles.Role, scope roles.Scope) string {
	text := f.issue("subject", role, scope)
	p := f.issued[text]
	p.Person = person
	f.issued[text] = p
	return text
}

// R1: a token for a person gives their company account a role, until it ends or is revoked.
func TestRoleForACompanyAccount(t *testing.T) {
	f, all := newSampleFixture(t)
	ann := f.signedIn("Zoë@acme.example", roles.Client, roles.Scope{Pools: []string{"tokens"}})
	as := func(text string, r request) *reply {
		r.usual = text
		return f.do(r)
	}
	leases, give := request{method: "GET", path: "/v1/leases"}, func(more string) *reply {
		return f.do(request{method: "POST", path: "/v1/tokens", body: `{"name":"desk","person":"ZOË@acme.example",` + more + `}`})
	}
	const helpDesk = `"role":"site-operator","only":"help-desk"`
	as(ann, leases).want(403)
	give(`"role":"vendor"`).want(400)
	if made := into[apiv1.Token](give(helpDesk).want(201)); made.Token != "" || made.Person != "zoë@acme.example" {
		t.Errorf("token = %+v, want one for zoë@acme.example without a secret", made)
	}
	give(`"role":"operator"`).want(409).refused(apiv1.CodePersonHasRole)
	as(ann, leases).want(200)
	as(ann, all["getSettings"]).want(403)
	granted := into[apiv1.CheckoutDone](as(ann, all["checkout"]).want(201))
	as(f.signedIn("zoe@acme.example", roles.Client, roles.Scope{Pools: []string{"tokens"}}), leases).want(403)
	as(connection.TokenText(2, make([]byte, 32)), leases).want(401)

	f.do(request{method: "DELETE", path: "/v1/tokens/2"}).want(200)
	as(ann, leases).want(403)

	// It does not count as the operator's token that always stays.
	give(`"role":"operator"`).want(201)
	f.do(all["bootstrapTokens"]).want(201)
	f.do(request{method: "DELETE", path: "/v1/tokens/4"}).want(409).refused(apiv1.CodeLastOperatorToken)
	// R7: the lease remembers her sign-in, so it must end first.
	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/leases/", granted.Lease.ID)}).want(200)
	f.send("POST", "/v1/people/forget", apiv1.PersonName{Name: "zoë@acme.example"}).want(200)
	as(ann, leases).want(403)
	list := into[apiv1.TokenList](f.get("/v1/tokens?revoked=true")).Tokens
	if len(list) != 2 || list[0].Person != list[1].Person || list[0].Person == "zoë@acme.example" {
		t.Errorf("revoked tokens = %+v, want 2 with the same replacement for the erased name", list)
	}

	give(`"role":"auditor","expires":"` + f.node.now.Add(time.Hour).Format(time.RFC3339) + `"`).want(201)
	as(ann, all["getSettings"]).want(200)
	f.node.setNow(f.node.now.Add(time.Hour))
	as(ann, all["getSettings"]).want(403)
	give(helpDesk).want(201)
	as(ann, leases).want(200)
}
