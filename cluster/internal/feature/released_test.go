package feature

import (
	"os"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// A node reads what it noted about versions. If this build announced a feature of the release by
// another hash, the nodes of a mixed cluster would refuse each other's commands.
func TestAnnouncementsOfReleases(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/released/552d427")); err != nil {
		t.Fatal(err)
	}
	m, err := Open(dir, "paris", "552d427")
	if err != nil {
		t.Fatal(err)
	}
	want := &Former{
		Announcement: Announcement{Version: "b008f8e", Kinds: []int32{2, 3, 4}, Features: []uint32{2799311014, 3219990838}, Snapshot: 1, Admissions: true},
		Successor:    "552d427", ClosedBy: "rules 4", ClosedMs: 1772359200000,
	}
	if diff := cmp.Diff(want, m.Former(), cmpopts.IgnoreUnexported(Announcement{})); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	then, now := m.Of("lyon"), m.Of("paris")
	if then.Version != "552d427" || len(then.Kinds) != 68 || len(then.Features) != 407 {
		t.Fatalf("the release announced %+v", then)
	}
	for _, hash := range then.Features {
		if !slices.Contains(now.Features, hash) {
			t.Errorf("this build lacks feature %d", hash)
		}
	}
}
