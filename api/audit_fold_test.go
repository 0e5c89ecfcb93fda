package api_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// newFoldedFixture has a packed file in which 300 people were refused five times each. The state
// has dropped those rows.
func newFoldedFixture(t *testing.T) *fixture {
	t.Helper()
	f := newAuditFixture(t)
	for person := range 300 {
		ask := &fsmpb.Checkout{Pool: "design", Product: "cad", User: fmt.Sprint("person-", person)}
		f.node.propose(t, slices.Repeat([]*fsmpb.Body{{Kind: &fsmpb.Body_Checkout{Checkout: ask}}}, 5)...)
	}
	o := auditdir.Options{Dir: t.TempDir(), Node: "lyon", MaxFileBytes: 1 << 20, MaxTotalBytes: 1 <<
		30, SignPack: func(row, index uint64, chain, kept auditfile.Hash) (string, error) {
		return (&signed.Checkpoint{
			Cluster: "c", Node: "lyon", Issued: epoch, Index: index, Row: row, Chain: hex.EncodeToString(chain[:]),
			Kept: hex.EncodeToString(kept[:]),
		}).Sign(clusterKey)
	}}
	w, _, err := audit.Open(o)
	for err == nil && f.node.view().WriteCount() > 1 {
		_, err = w.Append(f.node.view())
		f.node.setNow(f.node.now.Add(2 * time.Hour))
		f.node.expire(t)
	}
	if err == nil {
		err = errors.Join(w.Close(), (&audit.Packer{Options: o}).Pack(f.node.now.UnixMilli(), t.Context().Err),
			f.node.trailIndex.Update(o.Dir, nil, w.LastSeq(), t.Context().Err))
	}
	if err == nil {
		f.node.files, err = auditdir.ReadEntries(o.Dir, 0, 10_000)
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// Folded rows are not missing, wherever a page ends.
func TestAuditOfFoldedRows(t *testing.T) {
	f := newFoldedFixture(t)
	for _, query := range []string{"after=0", "before=9999"} {
		var rows, repeats uint64
		for more := true; more; {
			list := f.audit("?limit=99&" + query)
			for _, row := range list.Rows {
				rows, repeats = rows+1+row.Folded, repeats+row.Repeats
			}
			if len(list.Missing) > 0 {
				t.Fatalf("missing entries for %s = %v, want none", query, list.Missing)
			}
			if strings.HasPrefix(query, "after") {
				query, more = fmt.Sprint("after=", list.Next), list.Next > 0
			} else {
				query, more = fmt.Sprint("before=", list.Previous), list.Previous > 0
			}
		}
		if last, _, _ := f.node.view().Chain(); rows != last || repeats != 900 {
			t.Errorf("%s: %d of %d rows, %d repeats", query, rows, last, repeats)
		}
	}
	if list := f.audit("?before=9&limit=1"); seqs(list) != "6" || len(list.Missing) > 0 {
		t.Errorf("before a folded row: %+v", list)
	}
	if p := f.get("/v1/audit/8").refused(apiv1.CodeAuditRowNotFound); !strings.Contains(p.Detail, "has compacted audit entry 8") {
		t.Errorf("detail = %v, want it to say that entry 8 was compacted", p.Detail)
	}
}

func TestSearchReadsOnlyBlocksWithThePerson(t *testing.T) {
	f := newFoldedFixture(t)
	for _, query := range []string{"?user=Person-10", "?user=person-10&after=0"} {
		if list := f.audit(query); seqs(list) != "56 60" || list.Searched > 400 {
			t.Errorf("%s: rows %s of %d", query, seqs(list), list.Searched)
		}
	}
}

func TestEventsGoOnAfterAFoldedRow(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		x := newFoldedFixture(t).wire().follow(t, events("?after=7&user=person-1"))
		soon()
		if list := x.events(); len(list) != 2 || list[1].Seq != 15 || list[1].Repeats != 3 {
			t.Errorf("events = %+v, want 2, the second with number 15 and 3 repeats", list)
		}
	})
}
