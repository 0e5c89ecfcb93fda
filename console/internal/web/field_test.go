package web_test

import (
	"encoding/base64"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/console/internal/consoletest"
)

func TestFormsProposeNames(t *testing.T) {
	send := consoletest.SignIn(t, nil)
	for path, name := range map[string]string{
		"/new/own-pool": "name", "/new/token": "name", "/new/webhook": "webhook",
		"/new/vendor": "name", "/new/role": "site",
		"/pools/a/limit": "name", "/pools/a/reserve": "name",
	} {
		consoletest.WantPage(t, send("POST", path, url.Values{name: {"Prüfstand 2"}}.Encode()),
			400, `value="prufstand-2"`, "Submit the form again")
	}
	var f ui.Form
	x := f.AddList("others", "Products", new([]string)).SuggestNames()
	if f.Parse(url.Values{"others": {"CAD\r\nRig 1, Rig 2"}}) || x.Value != "CAD\nrig-1\nrig-2" {
		t.Errorf("the field is %+v, want it rejected with the suggestions CAD, rig-1 and rig-2", x)
	}
}

// A form has one hidden copy of a file, which all its lists would import.
func TestListsKeepNoFile(t *testing.T) {
	send := consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/pools/lab": consoletest.Respond(200, consoletest.LabPool)})
	file := base64.RawURLEncoding.EncodeToString([]byte("ann@acme.example"))
	w := send("POST", "/pools/lab/access/change", url.Values{"include_users": {"\x00"}, "_kept": {file}}.Encode())
	consoletest.WantPage(t, w, 400, "choose the file again")
	if strings.Contains(w.Body.String(), file) {
		t.Errorf("the form keeps the file: %s", w.Body)
	}
}

func TestSettingsHaveUnits(t *testing.T) {
	var sent []byte
	send := consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/settings": func(w http.ResponseWriter, r *http.Request) {
			sent, _ = io.ReadAll(r.Body)
			consoletest.Respond(
				200,
				`{"warn_percent":80,"alarm_percent":90,"offline_hours":36,"usage_hours":9600,`+
					`"retention_days":36500,"pseudonym_days":0,
			"usage_limit":1000,"request_ttl_seconds":600,"request_limit":1000,"request_bytes":268435456}`,
			)(
				w,
				r,
			)
		}})
	page := send("GET", "/cluster/settings", "")
	consoletest.WantPage(t, page, 200, `"36 hours"`, `"400 days"`, `"never"`, `"0 days"`, `"10 minutes"`, `"256 MB"`)
	rest := "currency=EUR&warn_percent=80&alarm_percent=90&usage_limit=1000&request_limit=1000&usage_hours=400+days&"
	w := send("POST", "/cluster/settings",
		rest+"offline_hours=90+min&retention_days=2&pseudonym_days=&request_ttl_seconds=never&request_bytes=17+GB")
	consoletest.WantPage(t, w, 400, "from 1 hour to 366 days.", "from 1 day to 99 years, or never.", "from 0 days to",
		"from 1 minute to 7 days.", "from 1 MB to 16 GB.")
	send("POST", "/cluster/settings",
		rest+"offline_hours=2d&retention_days=2+years&pseudonym_days=Never&request_ttl_seconds=1+h&request_bytes=1gb")
	for _, want := range []string{
		`"offline_hours":48`, `"retention_days":730`, `"pseudonym_days":36500`, `"request_ttl_seconds":3600`,
		`"request_bytes":1073741824`,
	} {
		if !strings.Contains(string(sent), want) {
			t.Errorf("%s is not in %s", want, sent)
		}
	}
}
