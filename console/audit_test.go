package console_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

const zoe = `"actor":"oidc-142a2a1f-00","actor_name":"zoe@acme.example",`

// sentences are rows of the trail, and how they read.
var sentences = []struct{ row, want string }{
	{
		zoe + `"kind":"put_pool","subject":{"pool":{"name":"lab"}},` +
			`"changes":[{"field":"size","before":"5","after":"8"},{"field":"offer_ttl","before":"60","after":"600"},
{"field":"products.c.a.d.restriction.exclude_domains","before":"a.example","after":"b.example"},` +
			`{"field":"note","after":"=1+1"}]`,
		"zoe@acme.example changed pool lab: seats from 5 to 8; time to claim an offered seat from 1 minute to " +
			"10 minutes; " +
			"excluded domains of c.a.d: added b.example and removed a.example; and 1 more change.",
	},
	{
		`"actor":"token-3","actor_name":"dana","kind":"put_settings","changes":[{"field":"retention_days",` +
			`"after":"90"},{"field":"request_bytes","before":"268435456","after":"1048576"}]`,
		"dana changed the settings: history retention from never to 90 days; " +
			"memory for remembered requests from 256 MB to 1 MB.",
	},
	{
		zoe + `"kind":"put_contract","subject":{"id":"acme"},` +
			`"changes":[{"field":"expiry","before":"2027-01-11T00:00:00Z","after":"2028-01-11T00:00:00Z"},` +
			`{"field":"products.cad","before":"9","after":"4"}]`,
		"zoe@acme.example loaded a new revision of contract acme: last day from 10 Jan 2027 to 10 Jan 2028; " +
			"seats of cad from 9 to 4.",
	},
	{
		zoe + `"kind":"revoke","subject":{"lease":"3","reason":"it {hung} [again]"},` +
			`"seats":[{"event":"lease_ended","cause":"revoked","seats":-4,"lease":3,"pool":"lab",` +
			`"product":"cad","user":"<ann>","client":"ws-1"}]`,
		"zoe@acme.example revoked <ann>'s 4 seats of cad on ws-1, with the note “it {hung} [again]”.",
	},
	{
		`"actor":"app","kind":"checkout","outcome":"user_barred","repeats":2,"facts":{"of":"pool","name":"lab",` +
			`"rule":"not_included"},"seats":[{"event":"refused","cause":"user_barred","product":"cad",` +
			`"user":"=eve","client":"pc"}]`,
		"=eve was denied cad on pc 3 times. This person had no access to pool lab, " +
			"because they were not on the allow list.",
	},
	{
		zoe + `"kind":"delete_pool","outcome":"pool_in_use","detail":"Pool lab has 1 seat in use.",` +
			`"subject":{"pool":"lab"}`,
		"zoe@acme.example tried to delete pool lab, but the request was rejected. Pool lab has 1 seat in use.",
	},
	{`"kind":"expire","result":{"pools":"1"}`, "licet ran scheduled tasks; pools expired: 1."},
	{`"kind":"kind 999"`, "licet made a change that this version of licet doesn't know."},
}

// trail answers with the sentences' rows, after one of licet's own, and notes what was asked.
func auditRoutes(asked *[]string) map[string]http.HandlerFunc {
	rows := []string{`{"seq":1,"kind":"expire","outcome":"ok"}`}
	paths := map[string]http.HandlerFunc{"/v1/audit": func(w http.ResponseWriter, r *http.Request) {
		*asked = append(*asked, r.URL.Query().Encode())
		switch from := r.URL.Query().Get("from"); {
		case strings.HasPrefix(from, "2026-06-01"):
			consoletest.Respond(200, `{"rows":[`+rows[2]+`]}`)(w, r)
		case from != "":
			consoletest.Respond(200, `{"rows":[],"last":99}`)(w, r)
		default:
			consoletest.Respond(200, `{"rows":[`+strings.Join(rows, ",")+`]}`)(w, r)
		}
	}}
	for i, x := range sentences {
		outcome := ""
		if !strings.Contains(x.row, `"outcome"`) {
			outcome = `"outcome":"ok",`
		}
		rows = append(rows, fmt.Sprintf(`{"seq":%d,"time":"2026-06-01T12:00:00Z",%s%s}`, i+2,
			outcome, x.row))
		paths[fmt.Sprint("/v1/audit/", i+2)] = consoletest.Respond(200, rows[i+1])
	}
	return paths
}

func TestTheAuditReadsAsSentences(t *testing.T) {
	var asked []string
	send := consoletest.SignIn(t, auditRoutes(&asked))
	for i, x := range sentences {
		// The columns tell of a denial without a sentence.
		listed := strings.Replace(x.want, "=eve was denied cad on pc 3 times. ", "Denied =evecadpc", 1)
		consoletest.WantWords(t, send("GET", "/audit", ""), listed, "not checked for scheduled tasks")
		consoletest.WantWords(t, send("GET", fmt.Sprint("/audit/", i+2), ""), x.want)
	}
	consoletest.WantPage(t, send("GET", "/audit", ""), 200, `<a href="/people/%3Cann%3E">&lt;ann&gt;</a>`,
		`<a href="/pools/lab">lab</a>`)
	consoletest.WantPage(t, send("GET", "/audit", ""), 200, `data-head="Host">pc<`,
		"This happened 3 times.", `fail">Rejected<`)
	consoletest.WantWords(t, send("GET", "/audit/2", ""), "Seats58", "Notenone“=1+1”")
	if !strings.Contains(asked[0], "without=note_token_uses") || !strings.Contains(asked[0], "renewals=false") {
		t.Errorf("bookkeeping is asked for: %s", asked[0])
	}
	asked = nil
	consoletest.WantWords(t, send("GET", "/audit?show=all", ""), "licet checked for scheduled tasks.")
	if strings.Contains(asked[0], "without") || strings.Contains(asked[0], "renewals") {
		t.Errorf("bookkeeping is not asked for: %s", asked[0])
	}
}

func TestTheAuditFiltersByDay(t *testing.T) {
	var asked []string
	send := consoletest.SignIn(t, auditRoutes(&asked))
	consoletest.WantWords(t, send("GET", "/audit?from=2026-06-01&to=2026-06-01", ""),
		"changed the settings", "not changed pool lab")
	if all := strings.Join(asked, " "); !strings.Contains(all, "from=2026-06-02T00") ||
		!strings.Contains(all, "before=100") {
		t.Errorf("the last day is not whole: %s", all)
	}
	consoletest.WantWords(t, send("GET", "/audit?from=2026-06-02&to=2026-06-01", ""),
		"The last day is before the first.")
	consoletest.WantPage(t, send("GET", "/audit.xlsx?from=soon", ""), 400, "Enter a date")
}

func TestTheAuditDownloadsAsText(t *testing.T) {
	var asked []string
	file := consoletest.SignIn(t, auditRoutes(&asked))("GET", "/audit.xlsx", "").Body.Bytes()
	book, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	part, err := book.Open("xl/worksheets/sheet1.xml")
	if err != nil {
		t.Fatal(err)
	}
	sheet, _ := io.ReadAll(part)
	wanted := []string{`<t xml:space="preserve">=eve</t>`, "note from none to “=1+1”", "2026-06-01 12:00:00"}
	for _, want := range wanted {
		if !bytes.Contains(sheet, []byte(want)) || bytes.Contains(sheet, []byte("<f>")) {
			t.Errorf("wanted %s: %s", want, sheet)
		}
	}
	if !strings.Contains(asked[0], "row=true") {
		t.Errorf("the download leaves no row in the trail: %s", asked[0])
	}
}
