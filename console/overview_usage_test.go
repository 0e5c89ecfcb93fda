package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/console/internal/consoletest"
)

func TestOverviewChartsTheTightestPools(t *testing.T) {
	api := map[string]http.HandlerFunc{}
	var pools []string
	for _, name := range []string{"big", "single", "suite"} {
		pool := fmt.Sprintf(`{"state":"active","definition":{"name":%q,"size":9}}`, name)
		pools, api["/v1/pools/"+name] = append(pools, pool), consoletest.Respond(200, pool)
	}
	api["/v1/pools"] = consoletest.Respond(200, `{"pools":[`+strings.Join(pools, ",")+`]}`)
	api["/v1/pools/deleted"] = consoletest.Respond(404, `{"code":"pool_not_found"}`)
	api["/v1/reports/usage"] = func(w http.ResponseWriter, r *http.Request) {
		points := fmt.Sprintf(`{"from":%q,"peak":1,"size":1}`, time.Now().UTC().Format(time.RFC3339))
		switch q := r.URL.Query(); {
		case q.Get("by") == "hour":
		case q.Get("per") == "pool-product":
			points = `{"pool":"suite","product":"cad","peak":3,"size":3,"full_days":2,"denials":8}`
		default:
			points = `{"pool":"big","peak":400,"size":900,"denials":50},
				{"pool":"deleted","peak":5,"size":5,"full_days":20,"denials":90},
				{"pool":"single","peak":1,"size":1,"full_days":22},
				{"pool":"suite","peak":4,"size":10,"denials":8}`
		}
		consoletest.ReportOf(`"points":[`+strings.ReplaceAll(points, "\n", "")+`]`)(w, r)
	}
	w := whenDrawn(t, consoletest.SignIn(t, api))
	consoletest.WantOrder(t, w, "Tightest pool: suite, product cad", "chart timeline",
		"Next tightest: single", "chart timeline")
	consoletest.WantWords(t, w, "not tightest: big", "not deleted")
}

func TestNotesFollowTheReport(t *testing.T) {
	const notes = "\"notes\":[\"licet saw no log (`licet observe --log`)\",\"a pool was stale\"]"
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/reports/usage": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/x-ndjson")
			fmt.Fprintln(w, `{"points":[{"pool":"design","peak":1,"size":2}],"answer":{`+notes+`}}`)
		},
	})
	consoletest.WantOrder(t, send("GET", "/reports/usage", ""),
		"</table>", "licet saw no log (<code>licet observe --log</code>", "). A pool was stale.")
}
