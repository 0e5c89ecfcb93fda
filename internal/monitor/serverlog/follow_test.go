package serverlog

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// liveLog is a directory with a log, and the cursor that a cluster would store.
type liveLog struct {
	*testing.T
	dir, pattern, cursor string
	now                  time.Time
	lines                int
}

func (l *liveLog) path(name string) string { return filepath.Join(l.dir, name) }

func (l *liveLog) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func (l *liveLog) text(name string) string {
	text, _ := os.ReadFile(l.path(name))
	return string(text)
}

func (l *liveLog) write(name, text string) {
	l.now = l.now.Add(time.Second)
	l.must(os.WriteFile(l.path(name), []byte(text), 0o600))
	l.must(os.Chtimes(l.path(name), l.now, l.now))
}

// grow appends checkouts by users who are numbered in order.
func (l *liveLog) grow(name string, n int) {
	text := l.text(name)
	for range n {
		l.lines++
		text += flex(fmt.Sprint("9:00:00 ", l.lines))
	}
	l.write(name, text)
}

// follow takes at most so many new checkouts, and returns their users.
func (l *liveLog) follow(most int) (users []string) {
	l.Helper()
	news, err := Follow([]string{l.path(l.pattern)}, l.cursor, l.now)
	l.must(err)
	taken := min(most, len(news.Entries))
	for _, e := range news.Entries[:taken] {
		users = append(users, news.Holders[e.HolderIndex].User)
	}
	l.cursor = news.CursorBefore(taken)
	return users
}

// Each way of rotating leaves three lines unread in the old file.
var rotations = map[string]func(l *liveLog){
	"none":   func(*liveLog) {},
	"rename": func(l *liveLog) { l.must(os.Rename(l.path("log"), l.path("log.1"))) },
	"the server writes on after a rename": func(l *liveLog) {
		l.must(os.Rename(l.path("log"), l.path("log.1")))
		l.write("log", "")
		l.grow("log.1", 2)
	},
	"copy and truncate": func(l *liveLog) {
		l.write("log.1", l.text("log"))
		l.write("log", "")
	},
	"compress": func(l *liveLog) {
		l.write("log.1.gz", packed(l.text("log")))
		l.write("log", "")
	},
	"while compressing": func(l *liveLog) {
		l.write("log.1", l.text("log"))
		l.write("log.1.gz", packed(l.text("log"))[:60])
		l.write("log", "")
	},
	"three times": func(l *liveLog) {
		l.must(os.Rename(l.path("log"), l.path("log.3")))
		l.grow("log-20260301", 2)
		l.grow("log.1", 2)
		l.write("log", "")
	},
	"a copy stays": func(l *liveLog) { l.write("log.bak", l.text("log")) },
}

func TestEachLineIsFollowedOnce(t *testing.T) {
	for name, rotate := range rotations {
		for _, pattern := range []string{"log", "log*"} {
			// A short log is known by all of its text. A long one is known by its beginning, and may take several requests.
			for _, size := range [][2]int{{2, 100}, {500, 100}, {500, 2}} {
				old, most := size[0], size[1]
				l := &liveLog{T: t, dir: t.TempDir(), pattern: pattern, now: written}
				l.write("log.2.gz", packed(flex("8:00:00 ancient")))
				l.grow("log", old)
				got := l.follow(most)
				l.grow("log", 3)
				rotate(l)
				for range 3 {
					l.grow("log", 1)
					got = append(got, l.follow(most)...)
				}
				got = append(got, l.follow(100)...)
				var want []string
				for n := old + 1; n <= l.lines; n++ {
					want = append(want, fmt.Sprint(n))
				}
				if fmt.Sprint(got) != fmt.Sprint(want) {
					t.Errorf("%s, %s, after %d lines, %d at a time: got %v, want %v", name, pattern, old, most, got, want)
				}
			}
		}
	}
}

// A server that doesn't append leaves a hole after each truncation, and starts at offset 0 after a restart.
func TestLogsWithHolesAreToldApart(t *testing.T) {
	l := &liveLog{T: t, dir: t.TempDir(), pattern: "log", now: written}
	l.grow("log", 1)
	l.follow(9)
	for _, hole := range []int{3 * maxLineBytes, maxLineBytes - 10, headBytes, 10, 2 * maxLineBytes} {
		l.grow("log", 1)
		l.write("log.1.gz", packed(l.text("log")))
		l.write("log", strings.Repeat("\x00", hole))
		l.grow("log", 2)
		got := append(l.follow(2), l.follow(9)...)
		if want := []int{l.lines - 2, l.lines - 1, l.lines}; fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("after %d NULs: got %v, want %v", hole, got, want)
		}
	}
	// This is the hash of 4,096 NULs, by which release 0.5.0 knew the file.
	l.cursor = fmt.Sprintf(`{"written":%d,"files":[{"head":"rX-sslhvxulm","offset":%d}]}`,
		l.now.UnixNano(), len(l.text("log")))
	l.grow("log", 1)
	if got := l.follow(9); len(got) != 1 {
		t.Errorf("after an upgrade: got %v", got)
	}
}

func TestAnotherServersLogIsNotFollowed(t *testing.T) {
	l := &liveLog{T: t, dir: t.TempDir(), pattern: "log", now: written}
	l.grow("log", 1)
	l.follow(9)
	l.grow("log.27001", 1)
	l.grow("log", 1)
	if got := l.follow(9); fmt.Sprint(got) != "[3]" {
		t.Errorf("got %v", got)
	}
}

func TestFollowWaitsForTheEndOfALine(t *testing.T) {
	l := &liveLog{T: t, dir: t.TempDir(), pattern: "log", now: written}
	l.write("log", "")
	l.follow(9)
	text := flex("8:59:30 ann", "9:00:00 bob")
	l.write("log", strings.TrimSuffix(text, "s\n"))
	first := l.follow(9)
	l.write("log", text)
	if got := fmt.Sprint(first, l.follow(9)); got != "[ann] [bob]" {
		t.Errorf("the two reads gave users %s, want [ann] [bob]", got)
	}
}

func TestFollowDatesByTheFile(t *testing.T) {
	l := &liveLog{T: t, dir: t.TempDir(), pattern: "log", now: written}
	l.grow("log", 1)
	l.follow(9)
	l.write("log", l.text("log")+flex("23:59:50 ann", "0:00:20 bob"))
	news, err := Follow([]string{l.path("log")}, l.cursor, l.now.Add(time.Minute))
	l.must(err)
	if got := news.Entries[0].At - l.now.Unix(); got != -30 || fmt.Sprint(news.Daemons()) != "[loom]" {
		t.Errorf("got an entry at %d s and daemons %v, want -30 s and [loom]", got, news.Daemons())
	}
	news, err = Follow([]string{l.path("log")}, l.cursor, l.now.Add(2*SilentAfter))
	if err != nil || news.Daemons() != nil {
		t.Errorf("a log that nobody writes counts: %v, %v", news, err)
	}
	l.write("notes", "dear sir\n")
	if _, err := Follow([]string{l.path("notes")}, "", l.now); err == nil {
		t.Error("any file passes for a log")
	}
}
