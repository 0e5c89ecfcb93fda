package audit_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/licet/licet/internal/audit"
)

// The files in testdata/released were written by nodes of those releases. They verify as they did
// then, and packing them changes no row.
func TestTrailsOfReleases(t *testing.T) {
	for release, want := range map[string]audit.Report{
		"1793d1a": {Node: "solo", Rows: 26, Chain: "1449f306627cbeb239b5e31e9fc46b112cf748ee8abcae8d93022387ccab81cd"},
		"b008f8e": {Node: "solo", Rows: 26, Chain: "85e52e948262a2f35b250fa4ccda8507c6fb44d5fb6624f68d4a1f0895c07298"},
		"552d427": {Node: "lyon", Rows: 16, Chain: "7d29b555986ea806dcfc0153ec0db17cba99fc66b46e4cca4cc66be790a1e87e"},
	} {
		original, o := filepath.Join("testdata", "released", release), packing(t, 1<<20)
		o.TotalBytes = 1 // everything is due
		next := fmt.Sprintf(`{"licet_audit":2,"node":%q,"first":%d,"before":%q,"oldest":1}`+"\n", want.Node, want.Rows+1, want.Chain)
		err := errors.Join(os.CopyFS(o.Dir, os.DirFS(original)), os.WriteFile(filepath.Join(o.Dir, fmt.Sprintf("%020d.jsonl", want.Rows+1)), []byte(next), 0o600))
		if err := errors.Join(err, (&audit.Packer{Options: o}).Pack(0, t.Context().Err)); err != nil || len(packs(t, o.Dir)) != 1 {
			t.Fatal(release, names(t, o.Dir), err)
		}
		sum := verified(t, nil, original, o.Dir)
		for _, r := range sum.Reports {
			if sum.Damaged() || sum.Incomplete() || r.Rows != want.Rows || r.Chain != want.Chain {
				t.Errorf("%s: %+v", release, r)
			}
		}
		before, _ := audit.Rows(original, 0, 100)
		if after, err := audit.Rows(o.Dir, 0, 100); err != nil || !reflect.DeepEqual(before, after) {
			t.Errorf("%s: packing has changed the rows: %v", release, err)
		}
	}
}

// Nodes keep packed files for years, so their layout, their seal and their filters must not change.
func TestAStoredPackedFile(t *testing.T) {
	dir := filepath.Join("testdata", "packed")
	r := whole(t, dir)
	var index audit.Index
	if err := index.Update(dir, nil, r.Last, t.Context().Err); err != nil || r.Folded == 0 {
		t.Fatal(r, err)
	}
	for term, lacks := range map[string]bool{"person-9": false, audit.LeaseTerm(9): false, "check_in": false, "person-99": true} {
		search := index.Search(term)
		if search.Part(1).Lacks != lacks {
			t.Errorf("the filter is wrong about %s", term)
		}
		search.Close()
	}
}
