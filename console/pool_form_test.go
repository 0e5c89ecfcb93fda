package console_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/consoletest"
	"github.com/licet/licet/internal/display/noun"
)

const ruledDefinition = `{"name":"cae","contract":"may","size":100,"order":2,"pass_for":600,"idle_after":900,` +
	`"idle_always":true,"login_domain":"acme.example",
"trust_caller_groups":false,"restriction":{"exclude_machines":["kiosk"]},` +
	`"limits":[{"name":"each","seats":2,"each":"person"}],
"products":{"solver":{"seat":"person_machine","sessions":2,"idle_after":1200,"low_water":42,` +
	`"borrow_restriction":{"include_groups":["field"]}}}}`

// H2, L1, U2, W3: the pool's form sets a product's rules, keeps what it doesn't show, and says units.
func TestPoolFormKeepsAllRules(t *testing.T) {
	const pool = `{"definition":` + ruledDefinition +
		`,"revision":7,"state":"active","units":"tokens","use":{"free":2,"products":{"solver":{"cost":42,"free":2}}}}`
	var sent, want apiv1.PoolDefinition
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/contracts/may": consoletest.Respond(
			200,
			`{"id":"may","revision":1,"products":{"tokens":{"quantity":150},`+
				`"solver":{"terms":{"uses":"tokens","cost":42}}}}`,
		),
		"/v1/pools/cae": func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				if err := json.NewDecoder(r.Body).Decode(&sent); err != nil {
					t.Error(err)
				}
			}
			consoletest.Respond(200, pool)(w, r)
		},
	})
	consoletest.WantPage(t, send("GET", "/pools/cae", ""), 200, "2 seats",
		"limit each is 2 units, but a seat of solver takes 42")
	consoletest.WantPage(t, send("GET", "/pools/cae/access", ""), 200, "2 units")
	consoletest.WantPage(t, send("GET", "/pools/cae/limit", ""), 200, "Maximum units")
	form := send("GET", "/pools/cae/change", "")
	consoletest.WantPage(t, form, 200, "A seat costs 42 units. The contract has 150.",
		"Maximum units for solver", `value="20 minutes"`)
	if strings.Contains(form.Body.String(), "Include tokens") {
		t.Error("the form offers the units as a program")
	}
	send("POST", "/pools/cae/change", "revision=7&size=100&order=2&pass_for=10+min&idle_after=15+min&idle_always=on"+
		"&products.solver.standby=lyon%3D3,+paris%3D0"+
		"&products.solver=on&products.solver.low_water=42&products.solver.seat=person_machine"+
		"&products.solver.sessions=2&products.solver.idle_after=30+min")
	err := json.Unmarshal([]byte(strings.Replace(ruledDefinition, "1200", `1800,"standby":{"lyon":3}`, 1)), &want)
	if err != nil || !reflect.DeepEqual(sent, want) {
		t.Errorf("the form sent %+v (%v)", sent, err)
	}
}

// P11
func TestPoolFormFollows(t *testing.T) {
	for _, x := range []struct {
		followed          bool
		typed, sent, page string
	}{
		{false, "size=3&follow=on", "0 true", "The pool will have 8 seats"},
		{false, "follow=on", "0 true", "The pool will have 8 seats"},
		{false, "size=", "", "Enter a size, or"},
		{true, "size=3", "3 false", ""},
		{true, "size=2&follow=on", "2 true", "It no longer follows.<"},
	} {
		var sent string
		pool := func(w http.ResponseWriter, r *http.Request) {
			var d apiv1.PoolDefinition
			if json.NewDecoder(r.Body).Decode(&d) != nil {
				const stored = `{"definition":{"name":"p","contract":"c","size":3,"follow":%t,` +
					`"products":{"cad":{}}},"revision":7}`
				consoletest.Respond(200, fmt.Sprintf(stored, x.followed))(w, r)
				return
			}
			sent = fmt.Sprint(d.Size, noun.FollowsContracts(d))
			const changed = `{"pool":{"definition":{"size":8,"follow":true}},"warnings":[%q]}`
			consoletest.Respond(200, fmt.Sprintf(changed, "It no longer follows. Run `licet`."))(w, r)
		}
		send := consoletest.SignIn(t, map[string]http.HandlerFunc{"/v1/pools/p": pool})
		page := send("POST", "/pools/p/change", "revision=7&products.cad=on&"+x.typed).Body.String()
		if sent != x.sent || !strings.Contains(page, x.page) {
			t.Errorf("%+v: sent %q, and shows %s", x, sent, page)
		}
	}
}
