package web_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/consoletest"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/internal/system/intake"
)

func TestFormOutlivesItsSession(t *testing.T) {
	made := 0
	send := consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/tokens": func(w http.ResponseWriter, r *http.Request) {
			made++
			consoletest.Respond(200, `{"token":"licet_new"}`)(w, r)
		}})
	send("POST", "/sign-out", "")
	to := send("POST", "/new/token", "name=desks&role=client&pools=%3Ccad%3E").Header().Get("Location")
	if to != "/sign-in?next=%2Fnew%2Ftoken" {
		t.Fatalf("it leads to %q", to)
	}
	send("POST", "/sign-in", "token=secret")
	if strings.Contains(send("GET", "/new/group", "").Body.String(), "desks") {
		t.Error("another form has the draft")
	}
	consoletest.WantPage(t, send("GET", "/new/token", ""), 200, `value="desks"`, "&lt;cad&gt;", "<details open>")
	if strings.Contains(send("GET", "/new/token", "").Body.String(), "desks") || made > 0 {
		t.Error("the draft is there twice, or was carried out")
	}

	send("POST", "/sign-out", "")
	long := strings.Repeat("p", web.MaxDraftBytes)
	consoletest.WantPage(t, send("POST", "/new/token", "_id=first&name=desks&pools="+long),
		401, `name="pools" value="`+long,
		`name="_id" value="first"`, `target="_blank"`)
}

func TestSecretIsShownOnce(t *testing.T) {
	send := consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/tokens": consoletest.Respond(200, `{"token":"licet_new"}`)})
	for i, step := range []struct {
		id          string
		sent, shown int
	}{{"clicked-twice", 2, 1}, {"", 0, 0}, {"clicked-twice", 1, 0}, {"another", 1, 1}} {
		var all string
		for range step.sent {
			all += send("POST", "/new/token", "name=desks&role=operator&_id="+step.id).Body.String()
		}
		all += send("GET", "/secret", "").Body.String()
		if strings.Count(all, "licet_new") != step.shown {
			t.Errorf("step %d: %s", i, all)
		}
	}
}

func TestUnknownOutcomeKeepsTheRequestID(t *testing.T) {
	for code, status := range map[string]int{"outcome_unknown": 504, "account_exists": 409} {
		w := consoletest.SignIn(t, map[string]http.HandlerFunc{
			"/v1/instances/1/accounts": consoletest.Respond(status, `{"code":"`+code+`"}`),
			"/v1/instances/1":          consoletest.Respond(200, `{"serial":1}`),
		})("POST", "/instances/1/add", "_id=first-try&name=ann")
		consoletest.WantPage(t, w, status, `value="ann"`)
		if kept := strings.Contains(w.Body.String(), `name="_id" value="first-try"`); kept != (status == 504) {
			t.Errorf("%s: the id is kept: %v", code, kept)
		}
	}
}

// What a form takes is neither split nor sent back if it is far too long.
func TestLongForms(t *testing.T) {
	send := consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/instances/1": consoletest.Respond(200, `{"serial":1}`)})
	for body, says := range map[string]string{
		"name=" + strings.Repeat("<", ui.MaxTextSize+1): "longer than the limit of 4 MB",
		strings.Repeat("a&", 1<<20):                     "received completely",
	} {
		w := send("POST", "/instances/1/add", body)
		if w.Body.Len() > 50_000 {
			t.Fatalf("the page has %d bytes", w.Body.Len())
		}
		consoletest.WantPage(t, w, 400, says)
	}
	if w := send("POST", "/instances/1/import", "_kept=YQ&_chosen="+strings.Repeat("<", 1<<20)); w.Body.Len() > 50_000 {
		t.Errorf("the page has %d bytes", w.Body.Len())
	}
}

// stalled is the end of an upload that does not arrive until the test says so.
type stalled struct{ reached, end chan struct{} }

func (s stalled) Read([]byte) (int, error) {
	s.reached <- struct{}{}
	<-s.end
	return 0, io.ErrUnexpectedEOF
}

func TestArrivingFormsAreBounded(t *testing.T) {
	const uploads = 4
	c, text := &web.Server{}, strings.Repeat("x", intake.MaxSenderBytes/uploads)
	send := func(actor string, rest io.Reader) int {
		r := httptest.NewRequestWithContext(t.Context(), "POST", "/", io.MultiReader(strings.NewReader(text), rest))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		req := &web.Request{
			Server: c,
			Writer: httptest.NewRecorder(),
			HTTP:   r,
			Ctx:    t.Context(),
			User:   apiv1.Principal{Actor: actor},
		}
		p, _ := req.ServeForm(&ui.Form{})
		return p.HTTPStatus
	}
	slow, broken := stalled{make(chan struct{}), make(chan struct{})}, iotest.ErrReader(io.ErrUnexpectedEOF)
	var sending sync.WaitGroup
	for range uploads {
		sending.Go(func() { send("ann", slow) })
		<-slow.reached
	}
	if ann, bob := send("ann", broken), send("bob", broken); ann != 503 || bob != 400 {
		t.Errorf("ann's next upload got %d, and bob's first %d", ann, bob)
	}
	close(slow.end)
	sending.Wait()
	if ann := send("ann", broken); ann != 400 {
		t.Errorf("after her uploads had ended, ann got %d", ann)
	}
}
