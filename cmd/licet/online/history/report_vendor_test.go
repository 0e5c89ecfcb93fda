package history

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestReportsForAVendor(t *testing.T) {
	f := commandtest.NewFake(t, 200, `{"sessions":[{"lease":7,"pool":"lab","product":"cad","user":"ann","client":"ws",`+
		`"seats":2,"start":"2026-02-28T12:00:00Z"}]}`+"\n"+
		`{"answer":{"from":"2026-03-01T00:00:00Z","until":"2026-03-02T06:00:00Z","named_users":[{"contract":"acme",`+
		`"area":"staff","renewal_due":"2027-01-01T00:00:00Z","owned":9,"peak":8,"active":7,"waiting":3,"needed":10}]}}`+
		"\n")
	f.ContentType = "application/x-ndjson"
	for report, want := range map[string]string{
		"sessions":    "\ncad,ann,ws,2026-02-28T12:00:00Z,,30.00,2,no,lab,7\n",
		"named-users": "\nacme,staff,2027-01-01T00:00:00Z,no,9,8,7,3,10\n",
	} {
		got := run(t, commandtest.EnvironFor(f.Server), "report", report, "-o", "csv")
		if !strings.HasSuffix(got.Out, want) {
			t.Errorf("%s: got %+v, want the row %q", report, got, want)
		}
	}
}
