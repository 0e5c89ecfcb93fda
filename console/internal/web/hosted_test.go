package web_test

import (
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

const customersAdministrator = `{"role":"site-operator","customer":"Bolt","actor":"token-1"}`

var clusterWords = regexp.MustCompile(`(?i)\b(sites?|nodes?|partition|outage|isolated|lyon)\b`)

func clusterWordsOf(w *httptest.ResponseRecorder) []string {
	return clusterWords.FindAllString(html.UnescapeString(consoletest.TagPattern.ReplaceAllString(w.Body.String(),
		" ")), -1)
}

func TestCustomersFormKeepsHiddenFields(t *testing.T) {
	const path = "/pools/lab/change"
	lab := &changing{shown: consoletest.LabPool}
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens/self": consoletest.Respond(200, customersAdministrator), "/v1/pools/lab": lab.serve,
	})
	asked := send("POST", path, consoletest.FilledIn(send("GET", path, ""), "products.cad", "on", "size", "4"))
	send("POST", path, consoletest.FilledIn(asked, "products.cad", "on", "site", "paris", "ride_out", "0"))
	for _, want := range []string{`"size":4`, `"site":"lyon"`, `"ride_out":14400`} {
		if len(lab.writes) != 1 || !strings.Contains(lab.writes[0], want) {
			t.Errorf("the API got %q, without %s", lab.writes, want)
		}
	}
}

// The test in e2e reads all pages of a healthy cluster.
func TestCustomerSeesNothingOfAPartition(t *testing.T) {
	const lease = `{"id":1,"pool":"lab","user":"ann","anchor":"lyon","riding":true,"ride_until":"2030-01-01T00:00:00Z"`
	who := ""
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens/self": func(w http.ResponseWriter, r *http.Request) {
			stale := strings.Contains(r.URL.RawQuery, "stale")
			respond := consoletest.Respond(503, `{"code":"no_leader"}`)
			if stale {
				respond = consoletest.Respond(200, who)
			}
			respond(w, r)
		},
		"/v1/status": consoletest.Respond(200,
			`{"riding":[{"site":"lyon","seats":2,"until":"2030-01-01T00:00:00Z"}]}`),
		"/v1/pools/lab": consoletest.Respond(200, consoletest.LabPool),
		"/v1/leases":    consoletest.Respond(200, `{"leases":[`+lease+`},`+lease+`,"revoked":true}]}`),
		"/v1/groups/a":  consoletest.Respond(503, `{"code":"no_leader"}`),
	})
	for _, path := range []string{"/", "/pools/lab", "/groups/a"} {
		who = `{"role":"operator","actor":"token-1"}`
		if clusterWordsOf(send("GET", path, "")) == nil {
			t.Errorf("%s tells an operator nothing of the partition", path)
		}
		who = customersAdministrator
		w := send("GET", path, "")
		if found := clusterWordsOf(w); found != nil || !strings.Contains(w.Body.String(), "The data shown is from") {
			t.Errorf("%s tells a customer of %q: %s", path, found, w.Body)
		}
	}
}
