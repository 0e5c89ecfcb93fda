package main

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/input/accountlist"
)

// Lists go into workbooks as they are, without a formula, and the list of accounts comes back out of one.
func TestListsAsWorkbook(t *testing.T) {
	dir := t.TempDir()
	for _, g := range slices.Concat(goldens, accountGoldens) {
		if !slices.Contains(strings.Fields(g.args), "list") {
			continue
		}
		f := commandtest.NewFake(t, 200, g.answer)
		file := filepath.Join(dir, g.name+".xlsx")
		got := run(t, commandtest.EnvironFor(f.Server), append(strings.Fields(g.args), "-o", file)...)
		packed, err := os.ReadFile(file)
		if got.Code != command.ExitOK || got.Out != "" || err != nil || !strings.HasPrefix(string(packed), "PK") {
			t.Errorf("%s: read error %v, result %+v; want a workbook and no output", g.args, err, got)
		}
		if g.name != "account-list" {
			continue
		}
		list, err := accountlist.ReadAny(packed, accountlist.Options{})
		if err != nil || len(list.Accounts) == 0 {
			t.Errorf("reading the workbook back: got %v and error %v, want named users", list, err)
		}
	}
	f := commandtest.NewFake(t, 200, commandtest.LeaseAnswer)
	got := run(t, commandtest.EnvironFor(f.Server), "lease", "show", "42", "-o", filepath.Join(dir, "x.xlsx"))
	if got.Code != command.ExitUsage || len(f.Requests) > 0 {
		t.Errorf("lease show into a workbook: got %+v, want a usage error before any request", got)
	}
}

// An export is read again from every file that it is written to. Its accents are marked for Excel in files alone.
func TestExportForPeople(t *testing.T) {
	for name, export := range map[string]string{
		"plain":  "name,area,account state\r\nann,primary,Yes\r\nbob,primary,No\r\n",
		"accent": "name,area,account state\r\nchloé,primary,Yes\r\n\"ann;=1+1\",primary,No\r\n",
	} {
		f := commandtest.NewFake(t, 200, export)
		f.ContentType = "text/csv"
		if got := run(t, commandtest.EnvironFor(f.Server), "account", "export", "1"); got.Out != export {
			t.Errorf("%s: the output is %q", name, got.Out)
		}
		rows, err := csv.NewReader(strings.NewReader(export)).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		for _, end := range []string{".csv", ".xlsx"} {
			file := filepath.Join(t.TempDir(), name+end)
			run(t, commandtest.EnvironFor(f.Server), "account", "export", "1", "--out", file)
			saved, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if marked := strings.HasPrefix(string(saved), "\ufeff"); marked != (name == "accent" && end == ".csv") {
				t.Errorf("%s%s: marked: %t", name, end, marked)
			}
			list, err := accountlist.ReadAny(saved, accountlist.Options{})
			if err != nil {
				t.Fatal(err)
			}
			var got [][]string
			for _, a := range list.Accounts {
				got = append(got, a.Record())
			}
			if fmt.Sprint(got) != fmt.Sprint(rows[1:]) {
				t.Errorf("%s%s: %v instead of %v", name, end, got, rows[1:])
			}
		}
	}
}
