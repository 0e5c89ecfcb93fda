package fsm

import (
	"archive/zip"
	"io/fs"
	"testing"
)

// The golden log leaves many fields of records empty. These snapshots of 552d427's tests have them, with
// rules of revision 4. A state that is written as it was read has lost nothing.
func TestSnapshotsOfReleases(t *testing.T) {
	archive, err := zip.OpenReader("testdata/released/552d427/snapshots.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	equal(t, "snapshots", len(archive.File), 28)
	for _, f := range archive.File {
		t.Run(f.Name, func(t *testing.T) {
			file, err := fs.ReadFile(archive, f.Name)
			if err != nil {
				t.Fatal(err)
			}
			s := mustRestore(t, file)
			equal(t, "rules", s.View().Rules(), 4)
			sameBytes(t, "the snapshot, written again", snapshotBytes(t, s.View()), file)
			checkState(t, s)
		})
	}
}
