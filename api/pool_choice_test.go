package api_test

import (
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
)

func anyPool(path, more string) request {
	return request{
		method: "POST", path: path,
		body: `{"product":"cad","user":"ann@acme.example","client":"ws-1"` + more + `}`,
	}
}

// K8: licet chooses only within the caller's scope, and explain shows no other pool.
func TestChoiceStaysInScope(t *testing.T) {
	f := newStoryFixture(t)
	f.pool(`{"name":"first","site":"paris","order":1,"contract":"acme","size":2,"products":{"cad":{}}}`)
	for _, token := range []string{
		f.issue("desk", roles.Client, roles.Scope{Pools: []string{"gone", "lab"}}),
		f.issue("lyon", roles.SiteOperator, roles.Scope{Site: "lyon"}),
	} {
		x := into[apiv1.Explanation](f.do(bearer(anyPool("/v1/checkouts/explain", ""), token)).want(200))
		if !x.Granted || x.Pool != "lab" || len(x.Pools) != 1 {
			t.Errorf("explanation = %+v, want granted, with lab as the only pool", x)
		}
		if got := lease(f.do(bearer(anyPool("/v1/checkouts", ""), token)).want(201)); got.Pool != "lab" {
			t.Errorf("lease = %+v, want pool lab", got)
		}
	}
	bob := f.issue("bob", roles.Client, roles.Scope{Pools: []string{"first"}, User: "bob@acme.example"})
	for _, path := range []string{"/v1/checkouts", "/v1/checkouts/explain"} {
		f.do(bearer(anyPool(path, ""), bob)).want(403).refused(apiv1.CodeForbidden)
	}
}

// K8: a request finds only the pools of the vendor that it names, or whose key it trusts.
func TestChoiceFindsNoPool(t *testing.T) {
	f := newStoryFixture(t)
	for _, path := range []string{"/v1/checkouts", "/v1/checkouts/explain"} {
		for more, want := range map[string]string{
			`,"vendor":"nobody"`:                  "from vendor nobody",
			`,"vendor_keys":["0123456789abcdef"]`: "from the vendor with key 0123456789abcdef",
		} {
			p := f.do(anyPool(path, more)).want(404).refused(apiv1.CodeNoPool)
			if !strings.HasSuffix(p.Detail, want+" is not in any pool that you can use.") {
				t.Errorf("detail for %s = %s, want that %s is in no usable pool", more, p.Detail, want)
			}
		}
	}
	own := f.node.view().VendorKeys()[0].ID()
	f.do(anyPool("/v1/checkouts", `,"vendor_keys":["0123456789abcdef","`+own+`"]`)).want(201)
	for _, more := range []string{`,"vendor_keys":["x"]`, `,"vendor":""`, `,"pool":""`} {
		f.do(anyPool("/v1/checkouts", more).bad()).want(400)
	}
}

// K8, Q7, R2: the trail has the chosen pool, for grants, refusals and tickets that move.
func TestTrailKnowsTheChosenPool(t *testing.T) {
	f := newStoryFixture(t)
	f.pool(`{"name":"more","contract":"acme","size":1,"products":{"cad":{}}}`)
	f.take("lab", "cad", "bob", `,"count":2`).want(201)
	held := f.do(anyPool("/v1/checkouts", "")).want(201)
	f.do(anyPool("/v1/checkouts", "")).want(409).refused(apiv1.CodePoolFull)
	if x := ticket(f.do(anyPool("/v1/checkouts", `,"queue":true`)).want(202)); !x.AnyPool || x.Pool != "lab" {
		t.Errorf("ticket = %+v, want one for any pool, waiting in lab", x)
	}
	f.returned(held).want(200)
	var got []string
	for _, row := range f.audit("?user=ann@acme.example").Rows {
		for _, x := range row.Seats {
			got = append(got, x.Event+" "+x.Pool)
		}
	}
	wantText(t, strings.Join(got, "\n"), "lease_began more", "refused lab", "ticket_began lab", "lease_ended more",
		"ticket_moved more", "offer_made more")
}
