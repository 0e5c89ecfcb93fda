package console_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

const shrinkingPool = `{"definition":{"name":"cae","contract":"may","more_contracts":["oct"],` +
	`"size":100,"products":{"solver":{}}},"revision":7,"state":"active",
"units":"tokens","use":{"used":42,"products":{"solver":{"used":42,"cost":42}}},
"supply":{"now":100,"contracts":[{"contract":"may","allotted":{"tokens":60}}],` +
	`"shrinks":{"contract":"may","product":"tokens","at":"2020-06-01T00:00:00Z","from":100,"to":40}}}`

// U1, U2: pages say units, warn before a pool shrinks, and add a purchase.
func TestPagesOfPurchases(t *testing.T) {
	var sent []byte
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/pools":         consoletest.Respond(200, `{"pools":[`+shrinkingPool+`]}`),
		"/v1/contracts/dec": consoletest.Respond(200, `{"id":"dec","products":{"tokens":{"quantity":50}}}`),
		"/v1/pools/cae": func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				sent, _ = io.ReadAll(r.Body)
			}
			consoletest.Respond(200, shrinkingPool)(w, r)
		},
	})
	consoletest.WantPage(t, send("GET", "/", ""), 200, "Pool cae will shrink from 100 to 40 units of tokens")
	consoletest.WantPage(t, send("GET", "/pools/cae", ""),
		200, "42 of 100 units in use", "solver (42 units)", "Pool cae will shrink")
	consoletest.WantPage(t, send("GET", "/pools/cae/settings", ""), 200, "60 tokens", "Add a contract")
	consoletest.WantPage(t, send("GET", "/pools/cae/add-contract", ""), 200, "New pool size in units")
	consoletest.WantWords(t, send("POST", "/pools/cae/remove-contract", "contract=may&size=40&revision=7"),
		"Contractsmay, octoct", "Size100 units40 units")
	for form, want := range map[string][]string{
		"add-contract?contract=dec":            {`"more_contracts":["oct","dec"]`, `"size":150`},
		"remove-contract?contract=may&size=40": {`"contract":"oct"`, `"size":40`},
	} {
		path, body, _ := strings.Cut(form, "?")
		w := send("POST", "/pools/cae/"+path,
			consoletest.FilledIn(send("POST", "/pools/cae/"+path, body+"&revision=7")))
		if !strings.Contains(string(sent), want[0]) || !strings.Contains(string(sent), want[1]) {
			t.Errorf("%s sent %s, and answered %d %s", form, sent, w.Code, w.Body)
		}
	}
}
