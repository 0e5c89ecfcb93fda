package web_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// changing is something that the API shows, and that a colleague can change.
type changing struct {
	shown  string
	writes []string
}

func (c *changing) serve(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && !r.URL.Query().Has("dry_run") {
		body, _ := io.ReadAll(r.Body)
		c.writes = append(c.writes, r.Header.Get("If-Match")+" "+string(body))
	}
	consoletest.Respond(200, c.shown)(w, r)
}

func (c *changing) wantWrites(t *testing.T, want ...string) {
	t.Helper()
	if !slices.Equal(c.writes, want) {
		t.Fatalf("the API got %q instead of %q", c.writes, want)
	}
}

// E4: a note that was typed before a colleague raised the users does not take them back.
func TestSecondAdministratorKeepsBothChanges(t *testing.T) {
	const path = "/instances/1/change"
	portal := &changing{shown: `{"serial":1,"contract":"may","revision":70,"areas":{"primary":{"allocation":5}}}`}
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/instances/1":   portal.serve,
		"/v1/contracts/may": consoletest.Respond(200, `{"id":"may","revision":1,"areas":{"primary":{"max":30}}}`),
	})
	opened := send("GET", path, "")
	portal.shown = `{"serial":1,"contract":"may","revision":80,"areas":{"primary":{"allocation":12}}}`
	told := send("POST", path, consoletest.FilledIn(opened, "note", "for the <lab>"))
	consoletest.WantPage(t, told, 412, "Users in primary: they changed 5 to 12.",
		`value="12"`, `value="for the &lt;lab&gt;"`)
	consoletest.WantPage(t, send("POST", path, consoletest.FilledIn(opened, "allocation.primary", "8")),
		412, "You chose 8", `value="8"`)
	portal.shown = strings.Replace(portal.shown, `"revision"`, `"site":"lyon","revision"`, 1)
	consoletest.WantPage(t, send("POST", path, consoletest.FilledIn(opened)), 412, "Site: they entered “lyon”.")
	portal.shown = strings.Replace(portal.shown, `"site":"lyon",`, "", 1)
	// A double click is no conflict.
	consoletest.WantPage(t, send("POST", path, consoletest.FilledIn(opened, "allocation.primary", "12")), 303, "")
	portal.wantWrites(t)

	consoletest.WantPage(t, send("POST", path, consoletest.FilledIn(told)), 303, "")
	portal.wantWrites(t, `"80" {"note":"for the \u003clab\u003e"}`)
}

// E4: lists are merged by their lines, and survive the deletion of their group.
func TestTwoAdministratorsChangeOneGroup(t *testing.T) {
	const path = "/groups/lab/change"
	lab := &changing{shown: `{"name":"lab","revision":70,"members":{"users":["ann","bob","cid"]}}`}
	paths := map[string]http.HandlerFunc{"/v1/groups/lab": lab.serve}
	send := consoletest.SignIn(t, paths)
	opened := send("GET", path, "")
	lab.shown = `{"name":"lab","revision":80,"members":{"users":["ann","cid","dan"]}}`
	typed := consoletest.FilledIn(opened, "users", "ann\r\nbob\r\neva")
	told := send("POST", path, typed)
	consoletest.WantPage(t, told, 412, "Users: they added dan, and removed bob.")
	consoletest.WantPage(t, send("POST", path, consoletest.FilledIn(told)), 303, "")
	lab.wantWrites(t, `"80" {"users":["ann","dan","eva"]}`)

	paths["/v1/groups/lab"] = consoletest.Respond(404, `{"code":"group_not_found"}`)
	consoletest.WantPage(t, send("POST", path, typed), 412, "has deleted this", "eva", `name="revision" value="1"`)
	paths["/v1/groups/lab"] = consoletest.Respond(412, `{"code":"changed_meanwhile","facts":{"how":"created"}}`)
	consoletest.WantPage(t, send("POST", "/new/group", "group=lab&users=ann"), 400,
		"A group with this name already exists.")
}

// E1, E4: after an unknown outcome the form keeps its base, so that it still can't undo a colleague.
func TestUnknownOutcomeKeepsTheRevision(t *testing.T) {
	const path = "/contracts/may/responsible"
	shown := `{"contract":"may","address":"a@acme.example","revision":70}`
	send := consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/contracts/may/responsible": func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == http.MethodGet:
				consoletest.Respond(200, shown)(w, r)
			case r.Header.Get("If-Match") == `"70"`:
				consoletest.Respond(412, `{"code":"changed_meanwhile"}`)(w, r)
			default:
				t.Errorf("the form named the revision %s", r.Header.Get("If-Match"))
			}
		}})
	opened := send("GET", path, "")
	shown = `{"contract":"may","address":"b@acme.example","revision":80}`
	refused := send("POST", path,
		consoletest.FilledIn(opened, "address", "c@acme.example", "_id", "first", "_confirms", "first"))
	consoletest.WantPage(t, refused, 412, "a moment ago")
	consoletest.WantPage(t, send("POST", path, consoletest.FilledIn(refused)), 412,
		"they changed “a@acme.example” to “b@acme.example”. You chose “c@acme.example”")
}

// A saved address overrides that of the contract's later revisions.
func TestUnchangedContactAddressIsNotSaved(t *testing.T) {
	const path = "/contracts/may/responsible"
	contact := &changing{shown: `{"contract":"may","address":"a@acme.example","revision":70}`}
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{"/v1" + path: contact.serve})
	consoletest.WantPage(t, send("POST", path, consoletest.FilledIn(send("GET", path, ""))), http.StatusSeeOther)
	contact.wantWrites(t)
}

func TestSavingAPoolFirstShowsOldAndNewValues(t *testing.T) {
	const path = "/pools/lab/change"
	lab := &changing{shown: consoletest.LabPool}
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{"/v1/pools/lab": lab.serve})
	asked := send("POST", path,
		consoletest.FilledIn(send("GET", path, ""), "products.cad", "on", "size", "8", "note", "<new>"))
	consoletest.WantWords(t, asked, "Nothing has changed yet", "Seats58", "Notenot set<new>", "not 2 minutes2 minutes")
	// A confirmation is only good for the values that were shown.
	again := send("POST", path, consoletest.FilledIn(asked, "products.cad", "on", "size", "9"))
	consoletest.WantWords(t, again, "Seats59")
	lab.wantWrites(t)
	consoletest.WantPage(t, send("POST", path, consoletest.FilledIn(again, "products.cad", "on")), 303, "")
	if len(lab.writes) != 1 || !strings.Contains(lab.writes[0], `"size":9`) {
		t.Errorf("the API got %q", lab.writes)
	}

	const rules = "/pools/lab/access/change"
	consoletest.WantWords(t,
		send("POST", rules, consoletest.FilledIn(send("GET", rules, ""), "include_users", "ann\r\ncid")),
		"Allowed loginsbob, 1 unchangedcid, 1 unchanged")
}
