package history

import (
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
)

// Scripts parse the inPipes headings in a pipe and in CSV, while a terminal shows the short ones.
func TestReportHeadings(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs a company's history")
	}
	trail, gap := officeFile(t), regexp.MustCompile(`  +`)
	for report, want := range map[string]struct{ inPipes, short string }{
		"denials --summary": {
			"REASON,REQUESTS,TRUE,LATER,OPEN,USERS,SCARCE",
			"REASON,DENIALS,TRUE DENIALS,SERVED LATER,UNDECIDED,USERS,SEAT SHORTAGE",
		},
		"report idle --all": {
			"LEASE,POOL,PRODUCT,USER,CLIENT,SEATS,SINCE,HELD,LAST SIGN,IDLE",
			"LEASE,POOL,PRODUCT,USER,HOST,SEATS,SINCE,HELD FOR,LAST RENEWED,WHY IDLE",
		},
		"report forecast": {
			"POOL,OUTLOOK,SIZE,PEAK,FULL DAYS,DAYS,A WEEK,EXHAUSTED,EARLIEST,LATEST",
			"POOL,FORECAST,SIZE,RECENT PEAK,DAYS AT CAPACITY,DAYS OF DATA,WEEKLY GROWTH,RUNS OUT ON,EARLIEST,LATEST,GROWTH SO FAR",
		},
		"report what-if --pool design --seats 1": {
			"MORE,SIZE,NEEDS,UNMET,DENIALS,VANISHED,WAITED,AVERAGE WAIT,HOURS LOST",
			"CHANGE,SIZE,REQUESTS,UNSERVED,DENIALS,DENIALS AVOIDED,SERVED FROM QUEUE,AVERAGE WAIT,HOURS WAITED",
		},
	} {
		for form, header := range map[string]string{"table": want.inPipes, "csv": want.inPipes, "short": want.short} {
			got := run(t, nil, append(strings.Fields(report), "--file", trail, "-o", form)...)
			first, _, _ := strings.Cut(got.Out, "\n")
			if got.Code != command.ExitOK || gap.ReplaceAllString(strings.TrimSpace(first), ",") != header {
				t.Errorf("%s -o %s: %q %s, want %s", report, form, first, got.Err, header)
			}
		}
	}
}
