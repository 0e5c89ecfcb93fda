package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// exportFake is a node that has rows 1 to 6 but for the third, gives two on a page, and has come to row 7 meanwhile.
func exportFake(t *testing.T, whole bool, setbacks ...apiv1.ClockSetback) *commandtest.Fake {
	t.Helper()
	var rows []apiv1.AuditRow
	var chain [32]byte
	for seq := uint64(1); seq <= 7; seq++ {
		p := &fsmpb.WriteRecord{Seq: seq, Index: seq, WallMs: int64(seq) * 86_400_000, Kind: 7, Fingerprint: make([]byte, 32)}
		chain = trail.NextChain(chain, p)
		p.Chain = chain[:]
		row, err := proto.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		r := apiv1.AuditRow{Seq: seq, Chain: hex.EncodeToString(chain[:])}
		if whole {
			r.Row = row
		}
		rows = append(rows, r)
	}
	rows = slices.Delete(rows, 2, 3)
	f := commandtest.NewFake(t, 200, "")
	asked := 0
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		var seq, after uint64
		if _, err := fmt.Sscanf(r.URL.Path, "/v1/audit/%d", &seq); err == nil {
			i := slices.IndexFunc(rows, func(r apiv1.AuditRow) bool { return r.Seq == seq })
			_ = json.NewEncoder(w).Encode(rows[i])
			return
		}
		_, _ = fmt.Sscan(r.URL.Query().Get("after"), &after)
		asked++
		page := apiv1.AuditList{Last: 6, Rows: []apiv1.AuditRow{}, ClockSetbacks: setbacks}
		if asked > 1 {
			page.Last = 7
		}
		for _, row := range rows {
			if row.Seq > after && row.Seq <= page.Last && len(page.Rows) < 2 {
				page.Rows, page.Next = append(page.Rows, row), row.Seq
			}
		}
		if page.Next == page.Last {
			page.Next = 0
		}
		_ = json.NewEncoder(w).Encode(page)
	})
	return f
}

// The rows come page by page, up to the one that was the newest at first; what nobody has is a gap.
func TestAuditExport(t *testing.T) {
	for _, c := range []struct{ args, first, seqs string }{
		{"", `{"licet_audit":1,"node":"","first":1,"before":"0000`, "1 2 4 5 6"},
		{"--after 4", `{"licet_audit":1,"node":"","first":5,`, "5 6"},
		{"--after 2", `{"gap":{"from":3,"to":3}}`, "4 5 6"},
		{"--from 1970-01-03 --to 1970-01-05", `{"licet_audit":1,"node":"","first":2,`, "2 4"},
	} {
		out := filepath.Join(t.TempDir(), "out")
		got := run(t, commandtest.EnvironFor(exportFake(t, true).Server),
			append([]string{"audit", "export", "--out", out}, strings.Fields(c.args)...)...)
		text, err := os.ReadFile(out)
		if got.Code != command.ExitOK || err != nil || !strings.HasPrefix(string(text), c.first) {
			t.Fatalf("audit export %s: got %+v, read error %v and the file\n%s\nwant success and the prefix %q",
				c.args, got, err, text, c.first)
		}
		var seqs []string
		for _, line := range strings.Split(string(text), "\n") {
			if seq, ok := strings.CutPrefix(line, `{"seq":`); ok {
				seqs = append(seqs, seq[:strings.Index(seq, ",")])
			}
		}
		if strings.Join(seqs, " ") != c.seqs {
			t.Errorf("%s: rows %v", c.args, seqs)
		}
		const missing = "entries from before 1970-01-05T00:00:00Z are missing (1 in total)"
		if strings.Contains(got.Err, missing) != strings.Contains(string(text), `"gap"`) {
			t.Errorf("audit export %s printed %q; want a warning about missing entries only if the file has a gap",
				c.args, got.Err)
		}
		want := command.ExitOK
		if strings.Contains(string(text), `"gap"`) {
			want = command.ExitNotFound
		}
		if verified := run(t, nil, "audit", "verify", "--file", out); verified.Code != want {
			t.Errorf("verifying the export of %s: got %+v, want exit %d", c.args, verified, want)
		}
	}
	// A node that gives no whole rows; what was in the file stays there.
	out := filepath.Join(t.TempDir(), "out")
	if err := os.WriteFile(out, []byte("before"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := run(t, commandtest.EnvironFor(exportFake(t, false).Server), "audit", "export", "--out", out)
	text, err := os.ReadFile(out)
	if got.Code != command.ExitInternal || err != nil || string(text) != "before" {
		t.Errorf("export without whole entries: got %+v and the file %q (%v), want a failure and an unchanged file",
			got, text, err)
	}
}

// D5: a row with a wrong date does not end an export early.
func TestAuditExportAcrossASetback(t *testing.T) {
	node := exportFake(t, true, apiv1.ClockSetback{Row: 6, To: time.Date(1970, 1, 3, 0, 0, 0, 0, time.UTC)})
	got := run(t, commandtest.EnvironFor(node.Server), "audit", "export", "--to", "1970-01-03")
	if !strings.Contains(got.Err, "exported entries 1 to 5") {
		t.Errorf("export across a clock setback: got %+v, want entries 1 to 5", got)
	}
}
