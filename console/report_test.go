package console_test

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/console/internal/consoletest"
)

// headingsOf returns the first row of a workbook, with a bar between the cells.
func headingsOf(t *testing.T, workbook []byte) string {
	t.Helper()
	archive, err := zip.NewReader(bytes.NewReader(workbook), int64(len(workbook)))
	if err != nil {
		t.Fatalf("the download isn't a workbook: %v: %s", err, workbook)
	}
	text, err := fs.ReadFile(archive, "xl/worksheets/sheet1.xml")
	if err != nil {
		t.Fatal(err)
	}
	first, _, _ := strings.Cut(string(text), "</row>")
	var headings []string
	for _, found := range regexp.MustCompile(`>([^<>]+)</t>`).FindAllStringSubmatch(first, -1) {
		headings = append(headings, found[1])
	}
	return strings.Join(headings, "|")
}

// Formulas and scripts find a column by its heading, so these must not change when a page is reworded.
func TestSpreadsheetsKeepTheirHeadings(t *testing.T) {
	paths := reportsOfCad(t, `{"role":"operator"}`)
	for _, kind := range []string{"holders", "forecast", "what-if", "sessions"} {
		paths["/v1/reports/"+kind] = paths["/v1/reports/week"] // an empty report
	}
	send := consoletest.SignIn(t, paths)
	for path, want := range map[string]string{
		"/reports/usage?download=true":        "Pool|Most in use|Average|Seats|Refusals",
		"/reports/usage?download=true&pool=a": "Time (UTC)|Most in use|Average|Seats|Refusals",
		"/reports/refusals?download=true": "Reason|Requests|Missed|Got one within 10 minutes|Too early to say|" +
			"People|For want of seats|Jobs|Setting to change",
		"/reports/idle?download=true": "Person|Machine|Pool|Product|Hours held|Why it seems idle",
		"/reports/forecast?download=true": "Pool|Outlook|Seats|Most in use lately|Days full lately|Growth a week|" +
			"Runs out|At the earliest|At the latest",
		"/reports/what-if?download=true&pool=a": "Seats|Difference|Needed a seat|Missed|Refusals|Waited|" +
			"Average wait in minutes|Hours that people wait|Missed by a rule|Jobs|Minutes that a job waits|" +
			"Jobs that never run",
		"/products/cad?vendor=first&download=refusals":           "Person|Missed|Requests|Main reason",
		"/products/cad?vendor=first&download=seat-hours":         "Cost centre|Seat hours|Share",
		"/products/cad?vendor=first&download=seat-hours&by=user": "Person|Seat hours|Share",
		"/audit.xlsx": "Time (UTC)|Asked by|What happened|Person|Pool|Product|Refused|Decision",

		"/reports/sessions?download=true":    "PRODUCT|USER|HOST|START|END|HOURS|SEATS|BORROWED|POOL|LEASE",
		"/reports/named-users?download=true": "CONTRACT|AREA|EXPIRY|RENEWED|OWNED|PEAK|ACTIVE|WAITING|NEEDED",
	} {
		if got := headingsOf(t, send("GET", path, "").Body.Bytes()); got != want {
			t.Errorf("%s has the headings\n%s\ninstead of\n%s", path, got, want)
		}
	}
	consoletest.WantPage(t, send("GET", "/reports/refusals", ""), 200, "True denials")
}
