package history

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
)

// Nobody in the office starts before 8:00 UTC, which is 17:00 in Tokyo.
func TestReportOfTheWeek(t *testing.T) {
	week := func(more ...string) (out, notes string) {
		t.Helper()
		got := run(t, nil, append([]string{"report", "week", "--file", officeFile(t)}, more...)...)
		if got.Code != command.ExitOK {
			t.Fatalf("report week %q: got %+v, want success", more, got)
		}
		return got.Out, got.Err
	}
	row := func(table, hour string) string {
		return regexp.MustCompile("(?m)^" + hour + ":00 +(.+)$").FindStringSubmatch(table)[1]
	}
	utc, _ := week()
	tokyo, _ := week("--zone", "Asia/Tokyo")
	if !regexp.MustCompile(`^HOUR +MON +TUE +WED +THU +FRI +SAT +SUN\n`).MatchString(utc) ||
		row(utc, "10") != row(tokyo, "19") || row(utc, "10") == row(tokyo, "10") || !strings.Contains(utc, "*") {
		t.Errorf("want weekday columns, a star, and hour 10 shifted to 19 in Tokyo; got UTC:\n%s\nTokyo:\n%s",
			utc, tokyo)
	}
	if csv, _ := week("-o", "csv"); strings.Count(csv, "\n") != 1+7*24 {
		t.Errorf("want a CSV header and a line for each hour of the week, got:\n%s", csv)
	}
	if _, notes := week("--zone", "Asia/Kolkata"); !strings.Contains(notes, "30 minutes later") {
		t.Errorf("got notes %q for Kolkata, want one about its offset of 30 minutes", notes)
	}
}

func TestRenewalReportsAsSpreadsheets(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs a company's history")
	}
	for args, want := range map[string]string{
		"recommend --product cad": "cad,check,12,11,0,",
		// Simulations were refused because cad filled their pool, and never reached their cap.
		"recommend":            "simulation,check,4,3,0,",
		"seat-hours --by user": "ann@acme.example,cad,",
	} {
		args := append(strings.Fields("report "+args), "--file", officeFile(t), "-o")
		if got := run(t, nil, append(args, "csv")...); got.Code != command.ExitOK || !strings.Contains(got.Out, want) {
			t.Errorf("%s csv: got %+v, want success with %q", args, got, want)
		}
		workbook := filepath.Join(t.TempDir(), "report.xlsx")
		got := run(t, nil, append(args, workbook)...)
		if made, _ := filepath.Glob(workbook); got.Code != command.ExitOK || made == nil {
			t.Errorf("%s: got %+v and files %q, want success and a workbook", args, got, made)
		}
	}
}
