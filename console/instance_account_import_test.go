package console_test

import (
	"encoding/base64"
	"html"
	"io"
	"net/http"
	"net/url"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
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
		"/v1/instances/1":          consoletest.Respond(200, `{"serial":1,"areas":{"primary":{},"extranet":{}}}`),
		"/v1/instances/1/accounts": consoletest.Respond(200, `{"accounts":[{"name":"bob","area":"extranet"}]}`),
		"/v1/instances/1/syncs/staged": func(w http.ResponseWriter, r *http.Request) {
			missing, q := "", r.URL.Query()
			if q.Get("block_disabled") == "7" || q.Get("block_missing") == "5" && q.Get("areas") == "extranet,primary" {
				missing = `,"missing":["bob"],"missing_total":1`
			}
			consoletest.Respond(200, `{"results":["unchanged"]`+missing+`}`)(w, r)
		},
	})
	file := base64.RawURLEncoding.EncodeToString([]byte("login,area,enabled\nann,primary,True\nbob,extranet,False\n"))
	form := url.Values{"_kept": {file}, "list_area": {"as given in the file"}, "sync": {"on"}}
	form.Set("block_disabled", "7")
	consoletest.WantPage(t, send("POST", "/instances/1/import", form.Encode()), 200, "1 unchanged", "Leavers: bob.")
	form.Del("block_disabled")
	form.Del("sync")
	form.Set("block_missing", "5")
	consoletest.WantPage(t, send("POST", "/instances/1/import", form.Encode()), 200,
		"because they have left: 1.", "Leavers: bob.")
}

// A13.
func TestMoveAccounts(t *testing.T) {
	var asked []byte
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/instances/1":    consoletest.Respond(200, `{"serial":1,"name":"lyon","contract":"acme"}`),
		"/v1/contracts/acme": consoletest.Respond(200, `{}`),
		"/v1/instances":      consoletest.Respond(200, `{"instances":[{"serial":1},{"serial":2,"name":"oslo"}]}`),
		"/v1/instances/1/moves": func(w http.ResponseWriter, r *http.Request) {
			asked, _ = io.ReadAll(r.Body)
			consoletest.Respond(200, `{"active":2}`)(w, r)
		},
	})
	consoletest.WantPage(t, send("GET", "/instances/1/move", ""), 200, "oslo (acme)")
	consoletest.WantPage(t, send("POST", "/instances/1/move", "users=ann,bob&to=2&with_licenses=on"), 200, "2 active")
	if want := `{"to":2,"users":["ann","bob"],"with_licenses":true}`; string(asked) != want {
		t.Errorf("request = %s, want %s", asked, want)
	}
}
