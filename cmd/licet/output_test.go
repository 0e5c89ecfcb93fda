package main

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// Every list can be had as CSV: one table, with as many cells in each row, and nothing beside it.
func TestListsAsCSV(t *testing.T) {
	lists := 0
	for _, g := range slices.Concat(goldens, accountGoldens) {
		words := strings.Fields(g.args)
		if !slices.Contains(words, "list") && g.name != "cluster-members" {
			continue
		}
		lists++
		f := commandtest.NewFake(t, 200, g.answer)
		got := run(t, commandtest.EnvironFor(f.Server), append(words, "-o", "csv")...)
		rows, err := csv.NewReader(strings.NewReader(got.Out)).ReadAll()
		if got.Code != command.ExitOK || err != nil || len(rows) == 0 || len(rows[0]) < 3 {
			t.Errorf("%s -o csv: parse error %v, result %+v; want success and at least 3 columns", g.args, err, got)
		}
	}
	if lists < 8 {
		t.Errorf("%d lists were tried", lists)
	}
	hostile := strings.Replace(commandtest.LeaseAnswer, "ann@acme.example", `=1+1,\"x\"`, 1)
	f := commandtest.NewFake(t, 200, `{"leases":[`+hostile+`]}`)
	want := "LEASE,POOL,PRODUCT,USER,CLIENT,COUNT,PROJECT,STATE,SINCE,ENDS\n" +
		`42,design,cad,"'=1+1,""x""",ws-17,1,,in use,2026-09-01T08:00:00Z,2026-09-01T08:05:00Z` + "\n"
	if got := run(t, commandtest.EnvironFor(f.Server), "lease", "list", "-o", "csv"); got.Out != want {
		t.Errorf("%q, want %q", got.Out, want)
	}
	f = commandtest.NewFake(t, 200, commandtest.LeaseAnswer)
	got := run(t, commandtest.EnvironFor(f.Server), "lease", "show", "42", "-o", "csv")
	if got.Code != command.ExitUsage || !strings.Contains(got.Err, "only lists can be printed as csv") ||
		len(f.Requests) > 0 {
		t.Errorf("lease show -o csv: got %+v, want a usage error before any request", got)
	}
	got = run(t, append(commandtest.EnvironFor(f.Server), "LICET_OUTPUT=csv"), "lease", "show", "42")
	if got.Code != command.ExitOK || !strings.HasPrefix(got.Out, "lease     42") {
		t.Errorf("lease show with LICET_OUTPUT=csv: got %+v, want the ordinary output", got)
	}
}
