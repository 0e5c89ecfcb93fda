package api_test

import (
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// A2: an export is accepted as it was saved. The response names the columns used, and parameters
// resolve any ambiguity.
func TestImportOfAnExport(t *testing.T) {
	f, _ := newAccountFixture(t)
	const export = "Block credential,Display name,State,User principal name,Mail\nTrue,Eve Early,IL,eve@acme.example,e@acme.example\nTrue,Printer,,printer@acme.example,\n"
	post := func(path string) *reply { return f.do(request{method: "POST", path: path, body: export}) }
	says := func(r *reply, words string) {
		t.Helper()
		if p := r.want(400).refused(apiv1.CodeBadRequest); !strings.Contains(p.Detail, words) {
			t.Errorf("detail = %v, want it to contain %q", p.Detail, words)
		}
	}
	says(post("/v1/instances/2/imports"), "the areas extranet, primary: choose an area with the parameter area")
	says(post("/v1/instances/2/imports?area=primary&id_column=id"), `the parameter id_column is "id"`)
	post("/v1/instances/99/imports").want(404).refused(apiv1.CodeInstanceNotFound)
	for path, want := range map[string]apiv1.Imported{
		"/v1/instances/1/imports": {
			Blocked: 2, Columns: `name from "User principal name", all in area primary, state from "Block credential", no permanent ids`,
		},
		"/v1/instances/2/imports?area=extranet&name_column=mail&state_column=none": {
			Active: 1, Columns: `name from "Mail", all in area extranet, no states (all active), no permanent ids`,
			Note: `rows skipped because "Mail" is empty: 1, the first in line 3`,
		},
	} {
		if got := into[apiv1.Imported](post(path).want(200)); got != want {
			t.Errorf("import through %s = %+v, want %+v", path, got, want)
		}
	}
}
