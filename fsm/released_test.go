package fsm_test

import (
	"archive/zip"
	"io/fs"
	"testing"

	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// The golden log leaves many fields of records empty. These snapshots, taken in each release's tests, have them.
// A state that is written as it was read has lost nothing.
func TestSnapshotsOfReleases(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it restores hundreds of snapshots")
	}
	for _, release := range Releases {
		t.Run(release.Commit, func(t *testing.T) {
			archive, err := zip.OpenReader("testdata/released/" + release.Commit + "/snapshots.zip")
			if err != nil {
				t.Fatal(err)
			}
			defer archive.Close()
			Equal(t, "snapshots", len(archive.File), release.Snapshots)
			for _, f := range archive.File {
				t.Run(f.Name, func(t *testing.T) {
					file, err := fs.ReadFile(archive, f.Name)
					if err != nil {
						t.Fatal(err)
					}
					s := MustRestore(t, file)
					Equal(t, "rules", s.View().Rules(), release.Rules)
					sameBytes(t, "the snapshot, written again", SnapshotBytes(t, s.View()), file)
					CheckState(t, s)
				})
			}
		})
	}
}
