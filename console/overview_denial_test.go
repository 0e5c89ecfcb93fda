package console_test

import (
	"net/http"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// K16
func TestPagesShowWhoWasDenied(t *testing.T) {
	const entry = `"total":1,"denials":[{"user":"<ann>","product":"cad","pool":"lab","code":"user_barred"}]}`
	for counts, headline := range map[string]string{
		`{"people_unserved":9,"people_locked_out":8,`: `"fail">9 people were denied`,
		`{"people_unserved":1,`:                       `"warn">1 person was denied`,
	} {
		send := consoletest.SignIn(t, map[string]http.HandlerFunc{
			"/v1/denials":         consoletest.Respond(200, counts+entry),
			"/v1/reports/denials": consoletest.ReportOf(`"denials":[]`),
		})
		consoletest.WantPage(t, send("GET", "/", ""), 200, headline)
		for _, path := range []string{"/", "/people", "/reports/refusals"} {
			consoletest.WantPage(t, send("GET", path, ""), 200, "&lt;ann&gt;", "had no access to the pool", "No seat")
		}
	}
}

func TestQueueIsNoEmergency(t *testing.T) {
	paths := troubledCompany()
	delete(paths, "/v1/cluster/members")
	consoletest.WantPage(t, consoletest.SignIn(t, paths)("GET", "/", ""), 200,
		`<h1 class="warn">2 requests are waiting for a seat`)
}

func TestOverviewWarnsOnlyOfRealDeliveries(t *testing.T) {
	send := consoletest.SignIn(
		t,
		map[string]http.HandlerFunc{"/v1/deliveries": consoletest.Respond(200, `{"deliveries":[
		{"kind":"test","webhook":"new","reason":"403"},
		{"kind":"pool_expires","subject":"Pool lab expires","webhook":"ops","reason":"403"}]}`)},
	)
	consoletest.WantWords(t, send("GET", "/", ""), "A notification to ops", "not A notification to new")
	consoletest.WantWords(t, send("GET", "/cluster/deliveries", ""), "Pool lab expires")
}
