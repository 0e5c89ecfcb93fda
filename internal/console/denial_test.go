package console

import (
	"net/http"
	"testing"
)

// K16
func TestPagesShowWhoWasDenied(t *testing.T) {
	const entry = `"total":1,"denials":[{"user":"<ann>","product":"cad","pool":"lab","code":"user_barred"}]}`
	for counts, headline := range map[string]string{
		`{"people_unserved":9,"people_locked_out":8,`: `"fail">9 people were denied`,
		`{"people_unserved":1,`:                       `"warn">1 person was denied`,
	} {
		send := scripted(t, map[string]http.HandlerFunc{
			"/v1/denials": answers(200, counts+entry), "/v1/reports/denials": reportOf(`"denials":[]`),
		})
		wantPage(t, send("GET", "/", ""), 200, headline)
		for _, path := range []string{"/", "/people", "/reports/refusals"} {
			wantPage(t, send("GET", path, ""), 200, "&lt;ann&gt;", "had no access to the pool", "No seat")
		}
	}
}

func TestQueueIsNoEmergency(t *testing.T) {
	paths := troubledCompany()
	delete(paths, "/v1/cluster/members")
	wantPage(t, scripted(t, paths)("GET", "/", ""), 200, `<h1 class="warn">2 requests are waiting for a seat`)
}

func TestOverviewWarnsOnlyOfRealDeliveries(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{"/v1/deliveries": answers(200, `{"deliveries":[
		{"kind":"test","webhook":"new","reason":"403"},
		{"kind":"pool_expires","subject":"Pool lab expires","webhook":"ops","reason":"403"}]}`)})
	wantWords(t, send("GET", "/", ""), "A notification to ops", "not A notification to new")
	wantWords(t, send("GET", "/cluster/deliveries", ""), "Pool lab expires")
}
