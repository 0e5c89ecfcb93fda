package api_test

import (
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/rules"
)

// D7: a new feature says how to finalise, and the audit trail says who did.
func TestFinalise(t *testing.T) {
	f := newFixtureWith(t, rules.Revision10)
	inactive := request{method: "POST", path: "/v1/configuration", body: `{"define":{},"inactive":true}`}
	if p := into[apiv1.Problem](f.do(inactive).want(501)); !strings.Contains(p.Next, "`licet cluster finalise`") {
		t.Errorf("the next step is %q", p.Next)
	}

	f.do(request{method: "POST", path: "/v1/cluster/finalise?dry_run=true"}).want(204)
	if got := f.node.view().Rules(); got != rules.Revision10 {
		t.Errorf("a dry run has adopted revision %d", got)
	}
	f.do(request{method: "POST", path: "/v1/cluster/finalise"}).want(204)
	if got := f.node.view().Rules(); got != rules.Newest {
		t.Errorf("the cluster has revision %d", got)
	}
	f.do(inactive).want(200)

	rows := into[apiv1.AuditList](f.get("/v1/audit?kind=adopt_rules").want(200)).Rows
	if len(rows) != 1 || rows[0].Actor != "operator" {
		t.Errorf("the audit trail has %+v", rows)
	}
}
