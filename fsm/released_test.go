package fsm

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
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

// 552d427 has applied these random histories of seats, and noted the digest at the end of each. The digest covers
// all outcomes, so this guards the decisions of revision 4 and the order of its offers.
func TestHistoriesOfReleases(t *testing.T) {
	t.Parallel()
	packed, err := os.ReadFile("testdata/released/552d427/histories.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	var list []struct {
		Snapshot []byte
		Entries  [][]byte
		Digest   string
	}
	text, err := gzip.NewReader(bytes.NewReader(packed))
	if err == nil {
		err = json.NewDecoder(text).Decode(&list)
	}
	if err != nil || len(list) != 60 {
		t.Fatal(len(list), err)
	}
	for i, history := range list {
		s := mustRestore(t, history.Snapshot)
		for _, data := range history.Entries {
			e, err := DecodeEntry(data)
			if err == nil {
				_, err = s.Apply(s.index+1, e.Term, data)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		equal(t, fmt.Sprint("the digest of history ", i), s.Digest().String(), history.Digest)
	}
}
