package history

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestSpreadsheetHasAllAuditEntries(t *testing.T) {
	const entries = 2191
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		after, _ := strconv.ParseUint(r.FormValue("after"), 10, 64)
		limit, _ := strconv.ParseUint(r.FormValue("limit"), 10, 64)
		list := apiv1.AuditList{Last: entries + after} // the trail keeps growing
		for list.Next = after; list.Next < min(after+limit, list.Last); list.Next++ {
			list.Rows = append(list.Rows, apiv1.AuditRow{Seq: list.Next + 1})
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(list) // the command reports a broken response
	}))
	defer server.Close()
	list := func(flags string) commandtest.Result {
		return run(t, commandtest.EnvironFor(server), strings.Fields("audit list -o csv "+flags)...)
	}

	defer func(limit int) { maxSpreadsheetEntries = limit }(maxSpreadsheetEntries)
	maxSpreadsheetEntries = entries
	for flags, want := range map[string]int{"": entries, "--before 1500": 1499, "--limit 7": 7} {
		if got := list(flags); strings.Count(got.Out, "\n") != 1+want {
			t.Errorf("%q: got %d lines, want %d entries: %s", flags, strings.Count(got.Out, "\n"), want, got.Err)
		}
	}
	maxSpreadsheetEntries--
	if got := list(""); got.Code != command.ExitUsage || got.Out != "" {
		t.Errorf("above the limit: status %d and %d bytes, want an error", got.Code, len(got.Out))
	}
}
