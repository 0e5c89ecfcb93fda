package feature

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// A node reads what it noted about versions. If this build announced a feature of the release by
// another hash, the nodes of a mixed cluster would refuse each other's commands.
func TestAnnouncementsOfReleases(t *testing.T) {
	for release, want := range map[string]struct {
		kinds, features int
		former          *PreviousVersion
	}{
		"552d427": {68, 407, &PreviousVersion{
			Announcement: Announcement{
				Version: "b008f8e", CommandKinds: []int32{2, 3, 4}, FeatureHashes: []uint32{2799311014, 3219990838},
				MaxSnapshotVersion: 1,
			},
			UpgradedTo: "552d427", RollbackBlocker: "rules 4", RollbackBlockedAtMs: 1772359200000,
		}},
		// Its former.json has the format of 552d427, so there is no second copy.
		"a773668": {kinds: 71, features: 471},
		"bebea40": {kinds: 72, features: 503},
		"07c36b9": {kinds: 78, features: 552},
		"c219c35": {kinds: 78, features: 571},
		"84722eb": {kinds: 82, features: 632},
		"fc41ba7": {kinds: 83, features: 654},
	} {
		t.Run(release, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS("testdata/released/"+release)); err != nil {
				t.Fatal(err)
			}
			m, err := Open(dir, "paris", release)
			if err != nil {
				t.Fatal(err)
			}
			diff := cmp.Diff(want.former, m.PreviousVersion(), cmpopts.IgnoreUnexported(Announcement{}))
			if want.former != nil && diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			then, now := m.Announcement("lyon"), m.Announcement("paris")
			if !strings.Contains(then.Version, release) || len(then.CommandKinds) != want.kinds ||
				len(then.FeatureHashes) != want.features {
				t.Fatalf("the release announced %+v", then)
			}
			for _, kind := range then.CommandKinds {
				if !slices.Contains(now.CommandKinds, kind) {
					t.Errorf("this build lacks command kind %d", kind)
				}
			}
			for _, hash := range then.FeatureHashes {
				if !slices.Contains(now.FeatureHashes, hash) {
					t.Errorf("this build lacks feature %d", hash)
				}
			}
		})
	}
}
