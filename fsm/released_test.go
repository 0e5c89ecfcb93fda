package fsm_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"testing"

	"github.com/licet/licet/fsm"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// releases lists the revision of the rules of each release, and how many snapshots and histories it wrote.
var releases = []struct {
	commit               string
	rules                uint32
	snapshots, histories int
}{
	{"552d427", 4, 28, 60},
	{"a773668", 5, 47, 109},
	{"bebea40", 6, 68, 256},
	{"07c36b9", 7, 88, 612},
	{"c219c35", 8, 159, 422},
}

// The golden log leaves many fields of records empty. These snapshots, taken in each release's tests, have them.
// A state that is written as it was read has lost nothing.
func TestSnapshotsOfReleases(t *testing.T) {
	for _, release := range releases {
		t.Run(release.commit, func(t *testing.T) {
			archive, err := zip.OpenReader("testdata/released/" + release.commit + "/snapshots.zip")
			if err != nil {
				t.Fatal(err)
			}
			defer archive.Close()
			Equal(t, "snapshots", len(archive.File), release.snapshots)
			for _, f := range archive.File {
				t.Run(f.Name, func(t *testing.T) {
					file, err := fs.ReadFile(archive, f.Name)
					if err != nil {
						t.Fatal(err)
					}
					s := MustRestore(t, file)
					Equal(t, "rules", s.View().Rules(), release.rules)
					sameBytes(t, "the snapshot, written again", SnapshotBytes(t, s.View()), file)
					CheckState(t, s)
				})
			}
		})
	}
}

// Each release applied these histories, and noted the digest at the end of each. The digest covers all outcomes,
// so this guards the decisions of the release's rules and the order of its offers. The histories are random ones of
// seats. Those of a773668 are followed by short ones from its other tests, for the remaining commands and outcomes.
// Those of bebea40 also come from its rule scripts, its API tests and running clusters. They have hosted customers'
// orders, trials, renewals and reductions, for pools and for named users, including the ones that it got wrong.
// Those of 07c36b9 come from its rule scripts, and from the tests of its state machine and its API. They have every
// kind of command that revision 7 added. Those of c219c35 come from its rule scripts and the tests of its state
// machine, and have every stored field that revision 8 added.
func TestHistoriesOfReleases(t *testing.T) {
	t.Parallel()
	for _, release := range releases {
		t.Run(release.commit, func(t *testing.T) {
			t.Parallel()
			list := readHistories(t, "testdata/released/"+release.commit+"/histories.json.gz")
			Equal(t, "histories", len(list), release.histories)
			for i, history := range list {
				s := history.replay(t)
				what := fmt.Sprintf("history %d %s", i, history.Name)
				Equal(t, "the rules of "+what, s.View().Rules(), release.rules)
				Equal(t, "the digest of "+what, s.Digest().String(), history.Digest)
			}
		})
	}
}

// releasedHistory is a snapshot, the log entries that follow it, and the digest after the last entry.
type releasedHistory struct {
	// Name says which test or scenario wrote the history. It is empty before bebea40.
	Name     string
	Snapshot []byte
	Entries  [][]byte
	Digest   string
}

func readHistories(t *testing.T, path string) []releasedHistory {
	t.Helper()
	packed, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	var list []releasedHistory
	if err := json.NewDecoder(text).Decode(&list); err != nil {
		t.Fatal(err)
	}
	return list
}

func (h releasedHistory) replay(t *testing.T) *fsm.State {
	t.Helper()
	s := MustRestore(t, h.Snapshot)
	for _, data := range h.Entries {
		e, err := fsm.DecodeEntry(data)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Apply(s.LastIndex+1, e.Term, data); err != nil {
			t.Fatal(err)
		}
	}
	return s
}
