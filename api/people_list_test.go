package api_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
)

// N1: a name that can't be anybody's is refused, but one that an earlier version took stands in nobody's way.
func TestNamesOfNobody(t *testing.T) {
	const row = "17,ann@acme.example,user"
	f := newSeatsFixture(t)
	f.send("PUT", "/v1/groups/staff", apiv1.GroupMembers{Users: []string{row}}).refused(apiv1.CodeBadRequest)
	f.node.propose(t, &fsmpb.Body{
		Kind: &fsmpb.Body_ChangeGroup{
			ChangeGroup: &fsmpb.ChangeGroup{Group: "staff", Replace: true, Add: &fsmpb.Members{Users: []string{row}}},
		},
	})
	f.send("PUT", "/v1/groups/staff", apiv1.GroupMembers{Users: []string{row, "Bob <bob@acme.example>; cid@acme.example"}}).want(200)
	f.send("PATCH", "/v1/groups/staff", apiv1.GroupEdit{Remove: &apiv1.GroupMembers{Users: []string{row}}}).want(200)
	got := fmt.Sprint(into[apiv1.Group](f.get("/v1/groups/staff").want(200)).Members.Users)
	if got != "[bob@acme.example cid@acme.example]" {
		t.Errorf("members = %v, want [bob@acme.example cid@acme.example]", got)
	}
	const pool = `{"name":"p","contract":"acme","size":1,"products":{"cad":{"borrow_restriction":{"exclude_users":["ann, bob"]}}}}`
	f.do(request{method: "POST", path: "/v1/pools", body: pool}).refused(apiv1.CodeBadRequest)
	f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "Ann <ann@acme.example>", Area: "primary"}).
		refused(apiv1.CodeBadRequest)
}
