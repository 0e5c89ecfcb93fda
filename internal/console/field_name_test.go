package console

import (
	"net/url"
	"strings"
	"testing"
)

func TestFittingName(t *testing.T) {
	for typed, want := range map[string]string{
		"Bancs d'essai Lyon": "bancs-d-essai-lyon", "Große Łódź - Øst": "grosse-lodz-ost", "_a (b)": "a-b", "試験 2": "", "?": "",
		strings.Repeat("é", 70): strings.Repeat("e", 64),
	} {
		if got := fittingName(typed); got != want {
			t.Errorf("%q became %q instead of %q", typed, got, want)
		}
	}
}

func TestFormsProposeNames(t *testing.T) {
	send := scripted(t, nil)
	for path, name := range map[string]string{
		"/new/own-pool": "name", "/new/token": "name", "/new/webhook": "webhook", "/new/vendor": "name", "/new/role": "site",
		"/pools/a/limit": "name", "/pools/a/reserve": "name",
	} {
		wantPage(t, send("POST", path, url.Values{name: {"Prüfstand 2"}}.Encode()),
			400, `value="prufstand-2"`, "Submit the form again")
	}
	var f form
	x := f.list("others", "Products", new([]string)).proposing()
	if f.read(url.Values{"others": {"CAD\r\nRig 1, Rig 2"}}) || x.Value != "CAD\nrig-1\nrig-2" {
		t.Errorf("the field is %+v, want it rejected with the suggestions CAD, rig-1 and rig-2", x)
	}
}
