package console

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestSettingsHaveUnits(t *testing.T) {
	var sent []byte
	send := scripted(t, map[string]http.HandlerFunc{"/v1/settings": func(w http.ResponseWriter, r *http.Request) {
		sent, _ = io.ReadAll(r.Body)
		answers(200, `{"warn_percent":80,"alarm_percent":90,"offline_hours":36,"usage_hours":9600,"retention_days":36500,"pseudonym_days":0,
			"usage_limit":1000,"request_ttl_seconds":600,"request_limit":1000,"request_bytes":268435456}`)(w, r)
	}})
	page := send("GET", "/cluster/settings", "")
	wantPage(t, page, 200, `"36 hours"`, `"400 days"`, `"never"`, `"0 days"`, `"10 minutes"`, `"256 MB"`)
	rest := "currency=EUR&warn_percent=80&alarm_percent=90&usage_limit=1000&request_limit=1000&usage_hours=400+days&"
	w := send("POST", "/cluster/settings",
		rest+"offline_hours=90+min&retention_days=2&pseudonym_days=&request_ttl_seconds=never&request_bytes=17+GB")
	wantPage(t, w, 400, "from 1 hour to 366 days.", "from 1 day to 99 years, or never.", "from 0 days to",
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

func TestAllMistakesShowAtOnce(t *testing.T) {
	f := &form{check: func() error { return errors.Join(wrong("name", "It is taken."), wrong("site", "There is none.")) }}
	f.line("name", "Name", new(string))
	number(f, "size", "Seats", new(uint32))
	f.fold("More")
	f.line("site", "Site", new(string))
	f.fold("Even more")
	f.line("note", "Note", new("as it was"))
	f.blame(f.examine(url.Values{"size": {"many"}, "note": {"as it was"}}))
	sets := f.Sets()
	if f.Error != errFields.Detail || f.Fields[0].Error != "It is taken." || f.Fields[1].Error == "" ||
		sets[1].Fields[0].Error != "There is none." {
		t.Errorf("the form has the error %q and the fields %+v, want each error beside its field", f.Error, f.Fields)
	}
	if !sets[1].Open || sets[2].Open {
		t.Error("only the fold with a mistake must be open")
	}
}

func TestFormOutlivesItsSession(t *testing.T) {
	made := 0
	send := scripted(t, map[string]http.HandlerFunc{"/v1/tokens": func(w http.ResponseWriter, r *http.Request) {
		made++
		answers(200, `{"token":"licet_new"}`)(w, r)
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
	wantPage(t, send("GET", "/new/token", ""), 200, `value="desks"`, "&lt;cad&gt;", "<details open>")
	if strings.Contains(send("GET", "/new/token", "").Body.String(), "desks") || made > 0 {
		t.Error("the draft is there twice, or was carried out")
	}

	send("POST", "/sign-out", "")
	long := strings.Repeat("p", maxDraft)
	wantPage(t, send("POST", "/new/token", "_id=first&name=desks&pools="+long), 401, `name="pools" value="`+long,
		`name="_id" value="first"`, `target="_blank"`)
}

func TestSecretIsShownOnce(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{"/v1/tokens": answers(200, `{"token":"licet_new"}`)})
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
