package console_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// V6, V7: a pool's page shows which job has which seat, and takes one out of service.
func TestPagesOfOwnSeats(t *testing.T) {
	const lab = `{"definition":{"name":"lab","contract":"own:lab","size":2,"products":{"rig":{}},
"seats":[{"number":1,"name":"a","values":{"port":"7"}},{"number":3,"name":"c","out_of_service":"the <fan>"}]},` +
		`"revision":7,"state":"active","use":{"used":1,"products":{"rig":{}}}}`
	var sent []byte
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/leases": consoletest.Respond(
			200,
			`{"leases":[{"id":4,"pool":"lab","product":"rig","user":"ci","job":"nightly","seat_numbers":[1],`+
				`"own_seats":[{"number":1,"name":"a"}]},`+
				// Seat 2 was removed while this job was using it.
				`{"id":5,"pool":"lab","product":"rig","user":"ci","seat_numbers":[2]}]}`,
		),
		"/v1/pools/lab": func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				sent, _ = io.ReadAll(r.Body)
			}
			consoletest.Respond(200, lab)(w, r)
		},
	})
	consoletest.WantPage(t, send("GET", "/pools/lab", ""), 200, "rig, seat a, job nightly", "port=7",
		"Out of service</span> the &lt;fan&gt;", "disable-seat?seat=1", "enable-seat?seat=3")
	consoletest.WantPage(t, send("GET", "/pools/lab/disable-seat?seat=1", ""),
		200, "Take seat a out of service?", "The job of ci is allowed to finish")
	consoletest.WantPage(t, send("GET", "/pools/lab/disable-seat?seat=2", ""), 404, "no such seat")
	for path, want := range map[string]string{
		"disable-seat?seat=1": `"number":1,"out_of_service":"dust"`,
		"enable-seat?seat=3":  `"number":3,"out_of_service":""`,
	} {
		if w := send("POST", "/pools/lab/"+path, "reason=dust&revision=7"); !strings.Contains(string(sent), want) {
			t.Errorf("%s sent %s, and answered %d %s", path, sent, w.Code, w.Body)
		}
	}
}
