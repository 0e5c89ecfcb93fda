package console_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

func TestUndoHasOneButtonAndTheLabelsOfForms(t *testing.T) {
	const fields = "size, products.cad.reservations.r"
	paths := map[string]http.HandlerFunc{
		"/v1/pools/lab/undo": consoletest.Respond(200,
			`{"entry":7,"changes":[{"field":"pools.lab.size","before":"5","after":"6"}]}`),
	}
	send := consoletest.SignIn(t, paths)
	if page := send("GET", "/pools/lab/undo/7", "").Body.String(); strings.Count(page, "Confirm: Undo") != 1 {
		t.Errorf("want one button in %s", page)
	}

	paths["/v1/pools/lab/undo"] = consoletest.Respond(409,
		`{"code":"not_undoable","detail":"Changed again: `+fields+`.","facts":{"fields":"`+fields+`"}}`)
	consoletest.WantPage(t, send("GET", "/pools/lab/undo/7", ""), 200, "again: Seats, Reservations of cad (r).")
}

func TestRemovingRequestTwiceReturnsToQueue(t *testing.T) {
	removedBy := ""
	ticket := func(w http.ResponseWriter, r *http.Request) {
		id := r.Header.Get("Idempotency-Key")
		if removedBy != "" && id != removedBy {
			consoletest.Respond(410, `{"code":"ticket_gone","detail":"Ticket 4 was cancelled."}`)(w, r)
			return
		}
		if r.Method != http.MethodGet && !r.URL.Query().Has("dry_run") {
			removedBy = id
		}
		consoletest.Respond(200, `{"id":4,"pool":"lab","user":"farm"}`)(w, r)
	}
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{"/v1/tickets/4": ticket})
	const path = "/tickets/4/remove"
	first, other := consoletest.FilledIn(send("GET", path, "")), consoletest.FilledIn(send("GET", path, ""))

	for click := range 2 {
		if w := send("POST", path, first); w.Header().Get("Location") != "/pools/lab" {
			t.Fatalf("click %d gets status %d: %s", click+1, w.Code, w.Body)
		}
	}
	consoletest.WantPage(t, send("POST", path, other), 410, "Ticket 4 was cancelled.")
}
