package instancepages_test

import (
	"encoding/base64"
	"html"
	"net/http"
	"net/url"
	"testing"

	"github.com/licet/licet/internal/console/consoletest"
)

func TestImportAsksAndSaysWhatItRead(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/instances/1":                consoletest.Respond(200, `{"serial":1,"areas":{"primary":{},"extranet":{}}}`),
		"/v1/instances/1/imports/staged": consoletest.Respond(200, `{"active":1,"blocked":0}`),
	})
	form := url.Values{
		"_kept":     {base64.RawURLEncoding.EncodeToString([]byte("uid,mail\nann,ann@acme.example\n"))},
		"list_area": {"as given in the file"},
	}
	consoletest.WantPage(t, send("POST", "/instances/1/import", form.Encode()), 400,
		"choose one with the field “Name column”")
	form.Set("name_column", "mail")
	consoletest.WantPage(t, send("POST", "/instances/1/import", form.Encode()), 400,
		"choose an area with the field “Area”")
	form.Set("list_area", "extranet")
	consoletest.WantPage(t, send("POST", "/instances/1/import", form.Encode()), 200, "1 active",
		html.EscapeString(`name from "mail", all in area extranet`))
}

func TestImportBlocksLeavers(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/instances/1": consoletest.Respond(200, `{"serial":1,"areas":{"primary":{},"extranet":{}}}`),
		"/v1/instances/1/syncs/staged": func(w http.ResponseWriter, r *http.Request) {
			missing := ""
			if q := r.URL.Query(); q.Get("block_missing") == "5" && q.Get("areas") == "extranet,primary" {
				missing = `,"missing":["bob"],"missing_total":1`
			}
			consoletest.Respond(200, `{"results":["unchanged"]`+missing+`}`)(w, r)
		},
	})
	file := base64.RawURLEncoding.EncodeToString([]byte("login,area,enabled\nann,primary,True\nbob,extranet,False\n"))
	form := url.Values{"_kept": {file}, "list_area": {"as given in the file"}, "sync": {"on"}}
	consoletest.WantPage(t, send("POST", "/instances/1/import", form.Encode()),
		200, "1 unchanged", "Inactive users in the file: 1.")
	form.Del("sync")
	form.Set("block_missing", "5")
	consoletest.WantPage(t, send("POST", "/instances/1/import", form.Encode()), 200,
		"because they have left: 1.", "Leavers: bob.")
}
