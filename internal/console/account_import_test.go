package console

import (
	"encoding/base64"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/system/intake"
)

func TestImportAsksAndSaysWhatItRead(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/instances/1":                answers(200, `{"serial":1,"areas":{"primary":{},"extranet":{}}}`),
		"/v1/instances/1/imports/staged": answers(200, `{"active":1,"blocked":0}`),
	})
	form := url.Values{
		"_kept":     {base64.RawURLEncoding.EncodeToString([]byte("uid,mail\nann,ann@acme.example\n"))},
		"list_area": {"as given in the file"},
	}
	wantPage(t, send("POST", "/instances/1/import", form.Encode()), 400, "choose one with the field “Name column”")
	form.Set("name_column", "mail")
	wantPage(t, send("POST", "/instances/1/import", form.Encode()), 400, "choose an area with the field “Area”")
	form.Set("list_area", "extranet")
	wantPage(t, send("POST", "/instances/1/import", form.Encode()), 200, "1 active",
		html.EscapeString(`name from "mail", all in area extranet`))
}

func TestImportBlocksLeavers(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/instances/1": answers(200, `{"serial":1,"areas":{"primary":{},"extranet":{}}}`),
		"/v1/instances/1/syncs/staged": func(w http.ResponseWriter, r *http.Request) {
			missing := ""
			if q := r.URL.Query(); q.Get("block_missing") == "5" && q.Get("areas") == "extranet,primary" {
				missing = `,"missing":["bob"],"missing_total":1`
			}
			answers(200, `{"results":["unchanged"]`+missing+`}`)(w, r)
		},
	})
	file := base64.RawURLEncoding.EncodeToString([]byte("login,area,enabled\nann,primary,True\nbob,extranet,False\n"))
	form := url.Values{"_kept": {file}, "list_area": {"as given in the file"}, "sync": {"on"}}
	wantPage(t, send("POST", "/instances/1/import", form.Encode()),
		200, "1 unchanged", "Inactive users in the file: 1.")
	form.Del("sync")
	form.Set("block_missing", "5")
	wantPage(t, send("POST", "/instances/1/import", form.Encode()), 200, "because they have left: 1.", "Leavers: bob.")
}

// What a form takes is neither split nor sent back if it is far too long.
func TestLongForms(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{"/v1/instances/1": answers(200, `{"serial":1}`)})
	for body, says := range map[string]string{
		"name=" + strings.Repeat("<", maxTyped+1): "longer than the limit of 512 KB",
		strings.Repeat("a&", 1<<20):               "received completely",
	} {
		w := send("POST", "/instances/1/add", body)
		if w.Body.Len() > 50_000 {
			t.Fatalf("the page has %d bytes", w.Body.Len())
		}
		wantPage(t, w, 400, says)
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
	c, text := &console{}, strings.Repeat("x", intake.Each/uploads)
	send := func(actor string, rest io.Reader) int {
		r := httptest.NewRequestWithContext(t.Context(), "POST", "/", io.MultiReader(strings.NewReader(text), rest))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		v := &visit{console: c, w: httptest.NewRecorder(), r: r, ctx: t.Context(), who: apiv1.Principal{Actor: actor}}
		p, _ := v.fill(&form{})
		return p.status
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
