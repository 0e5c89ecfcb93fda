package console_test

import (
	"net/http"
	"regexp"
	"slices"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// A9: the user reads whom a rule would block before it is set.
func TestDormantAccounts(t *testing.T) {
	var asked []string
	noting := func(body string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			asked = append(asked, r.Method+" "+r.URL.Query().Get("dormant_days")+r.URL.Query().Get("dry_run"))
			consoletest.Respond(200, body)(w, r)
		}
	}
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/instances/1":              consoletest.Respond(200, `{"serial":1,"name":"portal","dormant_days":60}`),
		"/v1/instances/1/accounts":     noting(`{"accounts":[{"name":"ann","area":"primary","state":"active"}]}`),
		"/v1/instances/1/dormant/rule": noting(`{"accounts":["ann","bob"],"total":2}`),
	})
	consoletest.WantPage(t, send("GET", "/instances/1/dormant", ""), 200, "after 60 days", "Remove the rule", ">ann<")
	consoletest.WantPage(t, send("GET", "/instances/1/dormant?days=30", ""), 200, "/instances/1/dormant/block?days=30")
	consoletest.WantPage(t, send("GET", "/instances/1/dormant?days=3651", ""), 200, "from 1 to 3650")
	consoletest.WantPage(t, send("POST", "/instances/1/dormant/block", "days=0"), 400, "from 1 to 3650")

	const filled = "days=30&rule=on"
	tried := send("POST", "/instances/1/dormant/block", filled)
	consoletest.WantPage(t, tried, 200, "This blocks 2 users: ann, bob.", "after 30 days")
	confirms := regexp.MustCompile(`name="_confirms" value="(\w+)"`).FindStringSubmatch(tried.Body.String())[1]
	consoletest.WantPage(t, send("POST", "/instances/1/dormant/block", filled+"&_confirms="+confirms), 303, "")
	if want := []string{"GET 60", "GET 30", "PUT true", "PUT true", "PUT "}; !slices.Equal(asked, want) {
		t.Errorf("the API was asked %q instead of %q", asked, want)
	}
}
