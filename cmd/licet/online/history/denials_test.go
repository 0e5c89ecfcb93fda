package history

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestDenialsSayWhatWasSearched(t *testing.T) {
	f := commandtest.NewFake(t, 200, `{"denials":[],"total":4000}`)
	for _, format := range []string{"table", "json"} {
		got := run(t, commandtest.EnvironFor(f.Server), "denials", "--product", "cad", "-o", format)
		if !strings.Contains(got.Out+got.Err, "Only the newest 1000 of 4000 entries were searched") {
			t.Errorf("-o %s: %+v, want a note on the entries that were not searched", format, got)
		}
	}
}

func TestSpreadsheetAsksForAllDenials(t *testing.T) {
	f := commandtest.NewFake(t, 200, `{"denials":[],"total":1001}`)
	got := run(t, commandtest.EnvironFor(f.Server), "denials", "-o", "csv")
	if !strings.HasSuffix(f.Requests[len(f.Requests)-1], "limit=10000") || !strings.Contains(got.Out, "0 of 1001") {
		t.Errorf("sent %q and got %+v, want a request for all, and a note in the file", f.Requests, got)
	}
}
