package api_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
)

func TestOwnSeats(t *testing.T) {
	f, _ := newSampleFixture(t)
	as := func(user, pool, method, path string) *reply {
		token := f.token(`"name":"own","role":"client","pools":["` + pool + `"],"user":"` + user + `@acme.example"`).Token
		return f.do(bearer(request{method: method, path: "/v1/me/" + path}, token))
	}
	mine := into[apiv1.MySeats](as("Ann", "design", "GET", "seats").want(200))
	if len(mine.Leases) != 1 || mine.Leases[0].ID != 1 || len(mine.Tickets) != 0 {
		t.Errorf("ann has %+v", mine)
	}
	for _, path := range []string{"leases/2", "tickets/2", "leases/4"} {
		as("ann", "design", "DELETE", path).refused(apiv1.CodeForbidden)
	}
	as("ann", "design", "DELETE", "leases/99").refused(apiv1.CodeLeaseNotFound)
	as("ann", "design", "DELETE", "tickets/99").refused(apiv1.CodeTicketNotFound)
	// A borrow can't be returned this way, because its token would still work offline.
	as("bob", "design", "DELETE", "leases/2").refused(apiv1.CodeBorrowTokenNeeded)
	for _, again := range []bool{false, true} {
		left := into[apiv1.TicketLeft](as("eva", "design", "DELETE", "tickets/2").want(200))
		ended := into[apiv1.LeaseEnded](as("ann", "design", "DELETE", "leases/1").want(200))
		if left.Already != again || ended.Already != again {
			t.Errorf("again %v: %+v, %+v", again, left, ended)
		}
	}
	f.pool(`{"name":"few","contract":"acme","size":1,"shared":true,"products":{"team":{},"cad":{"restriction":{"exclude_emails":["ann@acme.example"]}}}}`)
	got := into[apiv1.MyPoolList](as("ann", "few", "GET", "pools").want(200)).Pools
	if len(got) != 1 || !slices.Equal(got[0].Products, []apiv1.MyProduct{{Name: "team", Free: true}}) {
		t.Errorf("ann may use %+v", got)
	}
}

func TestConversionWithoutAHandle(t *testing.T) {
	f, _ := newSampleFixture(t)
	r := request{method: "POST", path: "/v1/pools/tokens/projects/convert", body: `{"project":"x","product":"mono"}`}
	f.do(bearer(r, f.issue("bob", roles.Client, roles.Scope{Pools: []string{"tokens"}}))).refused(apiv1.CodeBadRequest)
	f.do(bearer(r, f.issue("bob", roles.SiteOperator, roles.Scope{Site: "paris"}))).refused(apiv1.CodeForbidden)
	if got := into[apiv1.Project](f.do(r).want(200)); got.Product != "mono" {
		t.Errorf("project = %+v, want product mono", got)
	}
	r.body = `{"project":"closed","product":"mono"}`
	f.do(r).refused(apiv1.CodeLeaseNotFound)
}

func TestSearch(t *testing.T) {
	f, all := newSampleFixture(t)
	f.do(all["renewLease"]).want(200)
	f.take("design", "cad", "ann", "").want(409)
	for query, want := range map[string]int{
		"pools?search=SIG": 1, "pools?full=true": 1, "pools?search=none": 0, "leases?search=Ann": 2,
		"leases?search=ann&pool=design": 1, "leases?pool=design&after=1": 1,
		"audit?user=Ann@acme.example": 3, "audit?lease=1": 2, "audit?lease=1&renewals=false": 1,
		"audit?pool=design&outcome=refused": 1, "audit?lease=3": 2, "audit?pool=tokens": 3,
	} {
		var got struct{ Pools, Leases, Rows []any }
		a := f.do(request{method: "GET", path: "/v1/" + query}).want(200)
		if err := json.Unmarshal(a.body, &got); err != nil || len(got.Pools)+len(got.Leases)+len(got.Rows) != want {
			t.Errorf("%s: not %d: %s", query, want, a.body)
		}
	}
}
