package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// nodeWithNames answers by path, followed by the text searched for, and forbids everything else.
func nodeWithNames(t *testing.T, pages map[string]string) (environ []string, requests *atomic.Int32) {
	t.Helper()
	requests = new(atomic.Int32)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		page, known := pages[strings.TrimSpace(r.URL.Path+" "+r.URL.Query().Get("search"))]
		w.Header().Set("Content-Type", "application/problem+json")
		switch {
		case !known:
			w.WriteHeader(http.StatusForbidden)
			page = `{"status":403,"code":"forbidden","detail":"No."}`
		case strings.Contains(page, `"status":404`):
			w.WriteHeader(http.StatusNotFound)
		default:
			w.Header().Set("Content-Type", "application/json")
		}
		_, _ = io.WriteString(w, page)
	}))
	t.Cleanup(node.Close)
	return commandtest.EnvironFor(node), requests
}

func notFound(code, fact, name string) string {
	return fmt.Sprintf(`{"status":404,"code":%q,"detail":"Missing.","next":"Look.","facts":{%q:%q}}`, code, fact, name)
}

func TestMistypedNamesGetASuggestion(t *testing.T) {
	environ, requests := nodeWithNames(t, map[string]string{
		"/v1/pools":           `{"pools":[` + commandtest.PoolAnswer + `]}`,
		"/v1/pools/design":    commandtest.PoolAnswer,
		"/v1/pools/desing":    notFound("pool_not_found", "pool", "desing"),
		"/v1/pools/DESIGN":    notFound("pool_not_found", "pool", "DESIGN"),
		"/v1/pools/dexxxn":    notFound("pool_not_found", "pool", "dexxxn"),
		"/v1/contracts":       `{"contracts":[` + commandtest.ContractAnswer + `]}`,
		"/v1/contracts/temis": notFound("contract_not_found", "contract", "temis"),
		"/v1/leases":          `{"leases":[]}`,
		"/v1/denials":         `{"denials":[{"product":"cad"}]}`,
		// The customer is not on the first page, and only the last third of its name is typed correctly.
		"/v1/customers":           `{"customers":[{"name":"Acme"}],"next":"Acme"}`,
		"/v1/customers Ltd":       `{"customers":[{"name":"Zenit Ltd"}],"next":"Zenit Ltd"}`,
		"/v1/customers/Senot Ltd": notFound("customer_not_found", "wanted", "Senot Ltd"),
	})
	for _, c := range []struct {
		args     string
		exit     int
		advice   string
		requests int32
	}{
		{"pool,show,desing", command.ExitNotFound, "next: Did you mean design? Look.\n", 2},
		{"pool,show,DESIGN", command.ExitNotFound, "next: Did you mean design? Look.\n", 2},
		{"pool,show,dexxxn", command.ExitNotFound, "", 2},
		{"pool,show,desing,-o,json", command.ExitNotFound, "", 1},
		{"contract,show,temis", command.ExitNotFound, "Did you mean themis?", 2},
		{"customer,show,Senot Ltd", command.ExitNotFound, "Did you mean 'Zenit Ltd'?", 6},
		{"lease,list,--pool,desing,-o,short", command.ExitOK, "note: Did you mean design?\n", 2},
		{"lease,list,--pool,design,-o,short", command.ExitOK, "", 2},
		{"lease,list,--pool,desing", command.ExitOK, "", 1},
		{"denials,--product,cda,-o,short", command.ExitOK, "Did you mean cad?", 2},
		{"denials,--product,cad,-o,short", command.ExitOK, "", 1},
	} {
		requests.Store(0)
		got := run(t, environ, strings.Split(c.args, ",")...)
		isAsExpected := strings.Contains(got.Err, c.advice) && strings.Contains(got.Err, "Did you") == (c.advice != "")
		if got.Code != c.exit || !isAsExpected || requests.Load() != c.requests {
			t.Errorf("%s: %+v after %d requests, want %+v", c.args, got, requests.Load(), c)
		}
	}
}

func TestSuggestionsComeFromWhatTheTokenMayList(t *testing.T) {
	environ, _ := nodeWithNames(t, map[string]string{
		"/v1/tokens/self":  `{"role":"client","pools":["design"]}`,
		"/v1/pools/design": commandtest.PoolAnswer,
		"/v1/leases":       notFound("no_pool", "product", "cda"),
	})
	if got := run(t, environ, "checkout", "cda"); !strings.Contains(got.Err, "Did you mean cad?") {
		t.Errorf("a product of the token's pool: %+v", got)
	}
	for pool, wanted := range map[string]bool{"desing": true, "rigz": false} {
		got := run(t, environ, "pool", "show", pool)
		if got.Code != command.ExitRefused || strings.Contains(got.Err, "Did you mean") != wanted {
			t.Errorf("%s: %+v", pool, got)
		}
	}
}
