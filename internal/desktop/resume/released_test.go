//go:build unix

package resume

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/licet/licet/api/apiv1"
)

// S7: programs of different releases share the directory. At an isolated site, Ann closed her program, Bob's
// `licet run` was killed, and Cid's was killed during its check-in.
func TestMarksOfReleases(t *testing.T) {
	const bobResumes = 597714139172 + 11*time.Second
	s, now := newStore(t)
	s.BootID = "1f146e46-46f1-4fc8-8dfd-8e0aa257dbbb\n"
	if err := os.CopyFS(s.Dir, os.DirFS("testdata/released/07c36b9")); err != nil {
		t.Fatal(err)
	}
	for _, m := range s.listMarks() {
		passOffAsOriginal(t, m)
	}
	for _, x := range []struct {
		user   string
		at     time.Duration
		handle string // empty if the user can't resume
	}{
		{"ann", 0, "SO_or8sSgG9Lrgvz1yBpFbrMm_6ufYna"},
		{"bob", bobResumes - 1, ""},
		{"bob", bobResumes, "JhrxXn02etYhIFw410NCpsRQHDL8nZLJ"},
		{"cid", time.Hour, ""},
		{"cid", 2 * time.Hour, ""}, // the delay after the first attempt is over
	} {
		*now = x.at
		checkout := apiv1.Checkout{Pool: "shop", Product: "cam", User: x.user, Client: "ws-1"}
		search, err := s.Search(checkout, []string{"http://localhost:24401"})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if m := search.Next(); m != nil {
			got = m.Handle
			if want := s.markOf(got).dir; m.dir != want {
				t.Errorf("the mark is in %s, but a check-in looks in %s", m.dir, want)
			}
		}
		search.Close()
		if got != x.handle {
			t.Errorf("at %s, %s resumes the handle %q, want %q", x.at, x.user, got, x.handle)
		}
	}
}

// passOffAsOriginal gives a copied mark the identity of its new lock file, in the form that 0.6.0 writes.
func passOffAsOriginal(t *testing.T, m *Mark) {
	t.Helper()
	var lock unix.Stat_t
	if err := unix.Stat(m.lockPath(), &lock); err != nil {
		t.Fatal(err)
	}
	saved, err := os.ReadFile(m.recordPath())
	if err != nil {
		t.Fatal(err)
	}
	id := fmt.Appendf(nil, `"lock_id":"%d %d %d"`, lock.Dev, lock.Ino, lock.Ctim.Nano())
	saved = regexp.MustCompile(`"lock_id":"\d+ \d+ \d+"`).ReplaceAll(saved, id)
	if err := os.WriteFile(m.recordPath(), saved, 0o600); err != nil {
		t.Fatal(err)
	}
}

// S7: Bob has resumed his lease and closed his program again. His next program offers the resumed handle.
func TestResumedMarkOfReleases(t *testing.T) {
	s, _ := newStore(t)
	s.BootID = "745cc111-fe8a-42aa-942b-f9153b59fd23\n"
	if err := os.CopyFS(s.Dir, os.DirFS("testdata/released/c219c35")); err != nil {
		t.Fatal(err)
	}
	for _, m := range s.listMarks() {
		passOffAsOriginal(t, m)
	}

	checkout := apiv1.Checkout{Pool: "office", Product: "cad", User: "bob", Client: "ws-1"}
	search, err := s.Search(checkout, []string{"http://127.0.0.1:17102"})
	if err != nil {
		t.Fatal(err)
	}
	defer search.Close()
	const want = "resumed_1798927963691_FLCC-iDQZgQI07U9a7x5NNE3NQvi_U5U"
	if m := search.Next(); m == nil || m.Handle != want || m.dir != s.markOf(want).dir {
		t.Errorf("got the mark %+v, want the handle %s, where a check-in looks for it", m, want)
	}
}
