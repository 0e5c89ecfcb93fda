package console

import (
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/notices"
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
	answers(200, c.shown)(w, r)
}

var inputPattern = regexp.MustCompile(`<input [^>]*name="([^"]+)"[^>]* value="([^"]*)"|<textarea [^>]*name="([^"]+)"[^>]*>([^<]*)`)

// filledIn is what a browser sends of a page's form, after typing values into fields.
func filledIn(w *httptest.ResponseRecorder, typed ...string) string {
	sent := url.Values{}
	for _, x := range inputPattern.FindAllStringSubmatch(w.Body.String(), -1) {
		sent.Set(x[1]+x[3], strings.ReplaceAll(html.UnescapeString(x[2]+x[4]), "\n", "\r\n"))
	}
	for pair := range slices.Chunk(typed, 2) {
		sent.Set(pair[0], pair[1])
	}
	return sent.Encode()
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
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/instances/1": portal.serve, "/v1/contracts/may": answers(200, `{"id":"may","revision":1,"areas":{"primary":{"max":30}}}`),
	})
	opened := send("GET", path, "")
	portal.shown = `{"serial":1,"contract":"may","revision":80,"areas":{"primary":{"allocation":12}}}`
	told := send("POST", path, filledIn(opened, "note", "for the <lab>"))
	wantPage(t, told, 412, "Users in primary: they changed 5 to 12.", `value="12"`, `value="for the &lt;lab&gt;"`)
	wantPage(t, send("POST", path, filledIn(opened, "allocation.primary", "8")), 412, "You chose 8", `value="8"`)
	portal.shown = strings.Replace(portal.shown, `"revision"`, `"site":"lyon","revision"`, 1)
	wantPage(t, send("POST", path, filledIn(opened)), 412, "Site: they entered “lyon”.")
	portal.shown = strings.Replace(portal.shown, `"site":"lyon",`, "", 1)
	// A double click is no conflict.
	wantPage(t, send("POST", path, filledIn(opened, "allocation.primary", "12")), 303, "")
	portal.wantWrites(t)

	wantPage(t, send("POST", path, filledIn(told)), 303, "")
	portal.wantWrites(t, `"80" {"note":"for the \u003clab\u003e"}`)
}

// E4: lists are merged by their lines, and survive the deletion of their group.
func TestTwoAdministratorsChangeOneGroup(t *testing.T) {
	const path = "/groups/lab/change"
	lab := &changing{shown: `{"name":"lab","revision":70,"members":{"users":["ann","bob","cid"]}}`}
	paths := map[string]http.HandlerFunc{"/v1/groups/lab": lab.serve}
	send := scripted(t, paths)
	opened := send("GET", path, "")
	lab.shown = `{"name":"lab","revision":80,"members":{"users":["ann","cid","dan"]}}`
	typed := filledIn(opened, "users", "ann\r\nbob\r\neva")
	told := send("POST", path, typed)
	wantPage(t, told, 412, "Users: they added dan, and removed bob.")
	wantPage(t, send("POST", path, filledIn(told)), 303, "")
	lab.wantWrites(t, `"80" {"users":["ann","dan","eva"]}`)

	paths["/v1/groups/lab"] = answers(404, `{"code":"group_not_found"}`)
	wantPage(t, send("POST", path, typed), 412, "has deleted this", "eva", `name="revision" value="1"`)
	paths["/v1/groups/lab"] = answers(412, `{"code":"changed_meanwhile","facts":{"how":"created"}}`)
	wantPage(t, send("POST", "/new/group", "group=lab&users=ann"), 400, "A group with this name already exists.")
}

// E1, E4: after an unknown outcome the form keeps its base, so that it still can't undo a colleague.
func TestUnknownOutcomeKeepsTheRevision(t *testing.T) {
	const path = "/contracts/may/responsible"
	shown := `{"contract":"may","address":"a@acme.example","revision":70}`
	send := scripted(t, map[string]http.HandlerFunc{"/v1/contracts/may/responsible": func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodGet:
			answers(200, shown)(w, r)
		case r.Header.Get("If-Match") == `"70"`:
			answers(412, `{"code":"changed_meanwhile"}`)(w, r)
		default:
			t.Errorf("the form named the revision %s", r.Header.Get("If-Match"))
		}
	}})
	opened := send("GET", path, "")
	shown = `{"contract":"may","address":"b@acme.example","revision":80}`
	refused := send("POST", path, filledIn(opened, "address", "c@acme.example", "_id", "first", "_confirms", "first"))
	wantPage(t, refused, 412, "a moment ago")
	wantPage(t, send("POST", path, filledIn(refused)), 412, "they changed “a@acme.example” to “b@acme.example”. You chose “c@acme.example”")
}

func TestEveryNoticeHasWords(t *testing.T) {
	for _, kind := range notices.NoticeKinds() {
		if kind.Occasion() == "" {
			t.Errorf("noticeWords lacks %s", kind)
		}
	}
}
