package contracts

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/input/accountlist"
)

// A3: the refusal of one permanent id in two rows names both lines of the file.
func TestPermanentIDTwice(t *testing.T) {
	list := []accountlist.Account{{Line: 2}, {Line: 3, ExternalID: "7"}, {Line: 4}, {Line: 6, ExternalID: "7"}}
	if err := checkIDs("staff.csv", list[:3]); err != nil {
		t.Error(err)
	}
	if err := checkIDs("staff.csv", list); err == nil || !strings.Contains(err.Error(), "lines 3 and 6") {
		t.Error(err)
	}
}

// A3: an empty file blocks an area only with --allow-empty, and a file with unreadable rows never does.
func TestSyncOfAnEmptyFile(t *testing.T) {
	for text, isEmpty := range map[string]bool{
		"": true, "\ufeff\r\n": true, "# exported on Monday\n": true, "mail\n": true, "name,area\n,\n": true,
		"the export has failed\n": false, "Name,mail\nAnn Adler,\n": false,
	} {
		file := t.TempDir() + "/list"
		commandtest.WriteFile(t, file, text)
		f := commandtest.NewFake(t, 200, `{}`)
		args := []string{"account", "sync", "1", file, "--area", "primary", "--block-missing", "5"}

		got := run(t, commandtest.EnvironFor(f.Server), args...)
		if got.Code == 0 || strings.Contains(got.Err, "--allow-empty") != isEmpty {
			t.Errorf("%q: got %+v", text, got)
		}
		got = run(t, commandtest.EnvironFor(f.Server), append(args, "--allow-empty")...)
		if blocks := strings.Contains(strings.Join(f.Requests, " "), "=primary"); blocks != isEmpty {
			t.Errorf("%q with --allow-empty: got %+v after sending %q", text, got, f.Requests)
		}
	}
}
