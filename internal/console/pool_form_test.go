package console

import (
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

const ruledDefinition = `{"name":"cae","contract":"may","size":100,"order":2,"pass_for":600,"idle_after":900,"idle_always":true,"login_domain":"acme.example",
"trust_caller_groups":false,"restriction":{"exclude_machines":["kiosk"]},"limits":[{"name":"each","seats":2,"each":"person"}],
"products":{"solver":{"seat":"person_machine","sessions":2,"idle_after":1200,"low_water":42,"borrow_restriction":{"include_groups":["field"]}}}}`

// H2, L1, U2, W3: the pool's form sets a product's rules, keeps what it doesn't show, and says units.
func TestPoolFormKeepsAllRules(t *testing.T) {
	const pool = `{"definition":` + ruledDefinition +
		`,"revision":7,"state":"active","units":"tokens","use":{"free":2,"products":{"solver":{"cost":42,"free":2}}}}`
	var sent, want apiv1.PoolDefinition
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/contracts/may": answers(200,
			`{"id":"may","revision":1,"products":{"tokens":{"quantity":150},"solver":{"terms":{"uses":"tokens","cost":42}}}}`),
		"/v1/pools/cae": func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				if err := json.NewDecoder(r.Body).Decode(&sent); err != nil {
					t.Error(err)
				}
			}
			answers(200, pool)(w, r)
		},
	})
	wantPage(t, send("GET", "/pools/cae", ""), 200, "2 seats", "limit each is 2 units, but a seat of solver takes 42")
	wantPage(t, send("GET", "/pools/cae/access", ""), 200, "2 units")
	wantPage(t, send("GET", "/pools/cae/limit", ""), 200, "Maximum units")
	form := send("GET", "/pools/cae/change", "")
	wantPage(t, form, 200, "A seat costs 42 units. The contract has 150.",
		"Maximum units for solver", `value="20 minutes"`)
	if strings.Contains(form.Body.String(), "Include tokens") {
		t.Error("the form offers the units as a program")
	}
	send("POST", "/pools/cae/change", "revision=7&size=100&order=2&pass_for=10+min&idle_after=15+min&idle_always=on"+
		"&products.solver.standby=lyon%3D3,+paris%3D0"+
		"&products.solver=on&products.solver.low_water=42&products.solver.seat=person_machine&products.solver.sessions=2&products.solver.idle_after=30+min")
	err := json.Unmarshal([]byte(strings.Replace(ruledDefinition, "1200", `1800,"standby":{"lyon":3}`, 1)), &want)
	if err != nil || !reflect.DeepEqual(sent, want) {
		t.Errorf("the form sent %+v (%v)", sent, err)
	}
}

// A quota keeps a line for which the contract's present revision has nothing.
func TestShareFormKeepsAllLines(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/contracts/acme": answers(200, `{"id":"acme","revision":2,"products":{"cad":{"quantity":5}}}`),
		"/v1/contracts/acme/shares": answers(200,
			`{"shares":[{"contract":"acme","site":"lyon","revision":7,"lines":[{"of":"product","name":"cam","share":3}]}]}`),
	})
	wantPage(t, send("GET", "/contracts/acme/shares/change?site=lyon", ""), 200, "Seats of cad", "Seats of cam", `value="3"`)
}
