package serverlog

import (
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// O8: after an upgrade, no line is skipped or counted twice. The release had read 153 lines, from a rotated file
// that is longer than headBytes and from a short current one.
func TestCursorOfReleases(t *testing.T) {
	l := &liveLog{T: t, dir: t.TempDir(), pattern: "log", now: written.Add(3 * time.Second), lines: 153}
	l.must(os.CopyFS(l.dir, os.DirFS("testdata/released/bebea40")))
	l.cursor = l.text("cursor.json")
	want := cursor{
		LastWriteNs: l.now.UnixNano(),
		Files:       []position{{HeadHash: "PPHTtNr7xPw7", Offset: 62}, {HeadHash: "FoAH0SZ-p1K3", Offset: 4573}},
		Daemons:     []string{"loom"},
	}
	var got cursor
	l.must(json.Unmarshal([]byte(l.cursor), &got))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	l.grow("log.1", 1)
	l.grow("log", 1)
	if users := l.follow(200); !slices.Equal(users, []string{"154", "155"}) {
		t.Errorf("the new checkouts are by %v", users)
	}
}
