package console_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

const rigPool = `{"definition":{"name":"lab","contract":"own:lab","size":2,"products":{"rig":{}},"seats":[
{"id":71,"number":1,"name":"a","values":{"args":"x=1,y=2","motd":"<script>alert(1)</script>"}},
{"id":73,"number":3,"name":"c","out_of_service":"the <fan>"}]},"revision":7,"state":"active",
"maintenance":[{"id":9,"from":"2099-01-01T10:00:00Z","until":"2099-01-01T12:00:00Z",
"reason":"<script>","seat_numbers":[1]}],
"use":{"used":1,"limited_by":"out_of_service","products":{"rig":{}}}}`

// rigConsole returns a console with rigPool, and the body of its latest real change to that pool.
func rigConsole(
	t *testing.T, who string,
) (send func(method, path, body string) *httptest.ResponseRecorder, sent *string) {
	t.Helper()
	sent = new("")
	return consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens/self": consoletest.Respond(200, who),
		"/v1/leases": consoletest.Respond(200,
			`{"leases":[{"id":4,"pool":"lab","user":"ci","job":"nightly","seat_numbers":[1]},`+
				// Seat 2 was removed while this job was using it.
				`{"id":5,"pool":"lab","user":"ci","seat_numbers":[2]}]}`),
		"/v1/pools/lab/tickets": consoletest.Respond(200,
			`{"tickets":[{"id":6,"product":"rig","where":"bus=can","count":2}]}`),
		"/v1/pools/lab": func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPut {
				*sent = r.Header.Get("If-Match") + string(body)
			}
			consoletest.Respond(200, rigPool)(w, r)
		},
	}), sent
}

// V6, V7, V14: a pool of rigs has one table of them, and whatever people have typed stays text.
func TestPagesOfResources(t *testing.T) {
	send, _ := rigConsole(t, `{"role":"operator"}`)
	pool, rig := send("GET", "/pools/lab", ""), send("GET", "/pools/lab/resources/a", "")
	consoletest.WantPage(t, pool, 200, "Out of service</span> the &lt;fan&gt;", "disable-seat?seat=1",
		"enable-seat?seat=3", "/seats/5/end", "/pools/lab/maintenance/9", `"Selection">bus=can (2 seats)<`)
	consoletest.WantWords(t, pool, "nightly", "not Seats in use", "not contract", "not rig")
	consoletest.WantWords(t, send("GET", "/pools/lab/settings", ""), "Size", "not Include rig", "not per product")
	consoletest.WantWords(t, send("GET", "/pools/lab?find=night", ""), "x=1,y=2", "not the <fan>")
	for _, w := range []*httptest.ResponseRecorder{pool, rig, send("GET", "/pools/lab/change-seat?seat=1", "")} {
		consoletest.WantPage(t, w, 200, "&lt;script&gt;alert(1)&lt;/script&gt;")
		if strings.Contains(w.Body.String(), "<script>") {
			t.Errorf("a value has become a script: %s", w.Body)
		}
	}
	consoletest.WantPage(t, send("GET", "/pools/lab/disable-seat?seat=1", ""),
		200, "Take resource a out of service?", "The job of ci is allowed to finish")
	consoletest.WantPage(t, send("GET", "/pools/lab/disable-seat?seat=2", ""), 404, "no such resource")
}

// A client token may read the pool, but not who uses it. So it must not be told that a busy rig is free.
func TestResourcesForAClient(t *testing.T) {
	send, _ := rigConsole(t, `{"role":"client"}`)
	for _, path := range []string{"/pools/lab", "/pools/lab/resources/a"} {
		consoletest.WantWords(t, send("GET", path, ""),
			"Planned", "not nightly", "not Free", "not Cancel", "not Plan m")
	}
	consoletest.WantPage(t, send("GET", "/pools/lab/change-seat?seat=1", ""), 403, "role")
}

// V12: each form saves the pool that the user has seen, and a renamed rig keeps its id.
func TestFormsOfResources(t *testing.T) {
	send, sent := rigConsole(t, `{"role":"operator"}`)
	submit := func(path string, typed ...string) *httptest.ResponseRecorder {
		return send("POST", "/pools/lab/"+path, consoletest.FilledIn(send("GET", "/pools/lab/"+path, ""), typed...))
	}
	for _, x := range [][]string{
		{"disable-seat?seat=1", `"number":1,"out_of_service":"dust"`, "reason", "dust"},
		{"enable-seat?seat=3", `"number":3,"out_of_service":""`},
		{"remove-seat?seat=3", `alert(1)\u003c/script\u003e"}}],`},
		{
			"add-seat", `{"name":"d","values":{"bus":"can,wifi","mcu":"stm32"}}],`,
			"name", "d", "values", "mcu=stm32,bus=can,wifi",
		},
		{
			"change-seat?seat=1", `{"id":71,"name":"b","number":1,"values":{"args":"x=1,y=2"}}`,
			"name", "b", "values", "args=x=1,y=2\nmotd=",
		},
	} {
		if w := submit(x[0], x[2:]...); !strings.Contains(*sent, x[1]) || !strings.HasPrefix(*sent, `"7"`) {
			t.Errorf("%s sent %s, and answered %d", x[0], *sent, w.Code)
		}
	}
	consoletest.WantPage(t, submit("add-seat", "name", "c", "values", "stm32"),
		400, "already has a resource", "is not KEY=TEXT")
	consoletest.WantPage(t, submit("add-seat", "name", "d", "values", "bus=can\nbus=lin"), 400, "bus appears twice")
}

// V8: another host can borrow a revoked seat at once, but not a revoked rig.
func TestRevokingABorrow(t *testing.T) {
	for ended, want := range map[string]string{
		`{}`:                                    "Another host can borrow",
		`{"held_until":"2099-01-01T00:00:00Z"}`: "not Another host",
	} {
		lease := func(w http.ResponseWriter, r *http.Request) {
			answers := map[string]string{http.MethodGet: `{"id":4,"borrow":true}`, http.MethodDelete: ended}
			consoletest.Respond(200, answers[r.Method])(w, r)
		}
		send := consoletest.SignIn(t, map[string]http.HandlerFunc{"/v1/leases/4": lease})
		consoletest.WantWords(t, send("GET", "/seats/4/end", ""), "The seat is borrowed", want)
	}
}

// V14: planned maintenance of a pool of licenses is no fault of its contract.
func TestPoolUnderMaintenance(t *testing.T) {
	const pool = `{"definition":{"name":"cad","contract":"acme","size":2,"products":{"cad":{}}},"state":"active",
"maintenance":[{"id":9,"reason":"server move","whole_pool":true,"in_progress":true}],
"use":{"products":{"cad":{"none_free":"out_of_service"}}}}`
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{"/v1/pools/cad": consoletest.Respond(200, pool)})
	consoletest.WantWords(t, send("GET", "/pools/cad", ""),
		"Pool cad Maintenance", "the whole poolserver moveEnd now", "not contract's pools", "not Add a resource")
	consoletest.WantWords(t, send("GET", "/pools/cad/maintenance", ""), "Until", "not Selection")
}
