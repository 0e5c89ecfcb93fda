package export_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/export"
	"github.com/licet/licet/internal/audit/verify"
)

// copying runs a copier, and tells what it says.
type copying struct {
	*export.Copier
	t      testing.TB
	stop   context.CancelFunc
	done   chan struct{}
	mu     sync.Mutex
	events []string
}

func startCopying(t testing.TB, dir, name string, target export.Target) *copying {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	c := &copying{t: t, stop: stop, done: make(chan struct{})}
	say := func(format string, args ...any) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.events = append(c.events, fmt.Sprintf(format, args...))
	}
	c.Copier = &export.Copier{
		Dir: dir, Name: name, Target: target, SkipRoutineEntries: name == "syslog",
		OnFailure: func(err error) { say("failed: %v", err) }, OnRecovery: func() { say("recovered") },
		OnLoss: func(from, to uint64) { say("lost %d to %d", from, to) },
	}
	go func() { defer close(c.done); c.Run(ctx) }()
	t.Cleanup(c.end)
	return c
}

func (c *copying) end() { c.stop(); <-c.done }

func (c *copying) reports() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(c.events, "\n")
}

func waitUntil(t testing.TB, what string, is func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for !is() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatalf("it never came to pass: %s", what)
		}
	}
}

// copyOf checks a copy in which nothing is to be found.
func copyOf(t testing.TB, path string, first, last uint64) {
	t.Helper()
	r, err := verify.Check(path, nil)
	if err != nil || len(r.Faults) > 0 || len(r.Gaps) > 0 || r.FirstSeq != first || r.LastSeq != last ||
		r.StoredEntries != last-first+1 {
		t.Fatalf("verifying %s: got %+v, %v; want entries %d to %d intact", path, r, err, first, last)
	}
}

// Rows come to the file whole and in their order, over restarts, after a crash in the middle of a row, and when the
// file is moved away.
func TestCopyToAFile(t *testing.T) {
	t.Parallel()
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	path := filepath.Join(t.TempDir(), "audit.jsonl")
	audittest.WriteView(t, o, h.AddDenials(9))
	c := startCopying(t, o.Dir, "file", &export.FileTarget{Path: path, Node: "lyon"})
	waitUntil(t, "10 rows", func() bool { return c.Progress().Sent == 10 })
	copyOf(t, path, 1, 10)
	audittest.WriteView(t, o, h.AddDenials(600))
	c.end() // what is left is copied at the end
	copyOf(t, path, 1, 610)

	// The process was killed in the middle of a row, and what it noted is older than the file.
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, text[:len(text)-40], 0o600); err != nil {
		t.Fatal(err)
	}
	audittest.WriteView(t, o, h.AddDenials(5))
	c = startCopying(t, o.Dir, "file", &export.FileTarget{Path: path, Node: "lyon"})
	waitUntil(t, "615 rows", func() bool { return c.Progress().Sent == 615 })
	copyOf(t, path, 1, 615)

	// logrotate: moved away, and cut to nothing.
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	audittest.WriteView(t, o, h.AddDenials(5))
	waitUntil(t, "620 rows", func() bool { return c.Progress().Sent == 620 })
	copyOf(t, path+".1", 1, 615)
	copyOf(t, path, 616, 620)
	if err := os.Truncate(path, 0); err != nil {
		t.Fatal(err)
	}
	audittest.WriteView(t, o, h.AddDenials(5))
	waitUntil(t, "625 rows", func() bool { return c.Progress().Sent == 625 })
	copyOf(t, path, 621, 625)
	c.end()

	// Moved away while nothing ran.
	if err := os.Rename(path, path+".2"); err != nil {
		t.Fatal(err)
	}
	audittest.WriteView(t, o, h.AddDenials(5))
	c = startCopying(t, o.Dir, "file", &export.FileTarget{Path: path, Node: "lyon"})
	waitUntil(t, "630 rows", func() bool { return c.Progress().Sent == 630 })
	copyOf(t, path, 626, 630)
	if said := c.reports(); said != "" || c.Progress().Lost != 0 {
		t.Errorf("the copier reported %q with progress %+v, want no report or loss", said, c.Progress())
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode of the copy: got %v, %v; want 0600", info.Mode(), err)
	}
}

// What is no copy is left alone, and said once; when it has gone, the copy goes on.
func TestCopyLeavesOtherFilesAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, text := range []string{"root:x:0:0\n", "secret", "{\"a\":1}\n"} {
			h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
			path := filepath.Join(t.TempDir(), "audit.jsonl")
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			audittest.WriteView(t, o, h.AddDenials(9))
			c := startCopying(t, o.Dir, "file", &export.FileTarget{Path: path, Node: "lyon"})
			waitUntil(t, "a failure", func() bool { return c.Progress().Failing })
			if now, err := os.ReadFile(path); err != nil || string(now) != text {
				t.Fatalf("the foreign file has %q, %v; want %q unchanged", now, err, text)
			}
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
			waitUntil(t, "recovery", func() bool { return strings.HasSuffix(c.reports(), "recovered") })
			copyOf(t, path, 1, 10)
			if strings.Count(c.reports(), "failed") != 1 ||
				!strings.Contains(c.reports(), "is not a copy of the audit trail") {
				t.Errorf("the copier reported %q, want one failure about a foreign file", c.reports())
			}
		}
	})
}

// Rows that have given way to the bound before they were copied are counted, and stand in the copy as a gap.
func TestCopyTellsOfLostRows(t *testing.T) {
	t.Parallel()
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	path := filepath.Join(t.TempDir(), "audit.jsonl")
	audittest.WriteView(t, o, h.AddDenials(9))
	c := startCopying(t, o.Dir, "file", &export.FileTarget{Path: path, Node: "lyon"})
	waitUntil(t, "10 rows", func() bool { return c.Progress().Sent == 10 })
	c.end()
	audittest.WriteView(t, o, h.AddDenials(60))
	files := audittest.FileNames(t, o.Dir)
	for _, name := range files[:len(files)-2] { // the last one is how far the copy is
		if err := os.Remove(filepath.Join(o.Dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	c = startCopying(t, o.Dir, "file", &export.FileTarget{Path: path, Node: "lyon"})
	waitUntil(t, "70 rows", func() bool { return c.Progress().Sent == 70 })
	r, err := verify.Check(path, nil)
	if err != nil || len(r.Faults) > 0 || len(r.Gaps) != 1 || r.Gaps[0].From != 11 || r.LastSeq != 70 {
		t.Fatalf("verification: got %+v, %v; want no damage, one gap from 11, and last entry 70", r, err)
	}
	lost := r.Gaps[0].To - 10
	if c.Progress().Lost != lost || c.reports() != fmt.Sprintf("lost 11 to %d", r.Gaps[0].To) {
		t.Errorf("want %d entries from 11 reported as lost, got %+v and %q", lost, c.Progress(), c.reports())
	}
}

// receiver takes syslog messages over TCP, counted by their octets (RFC 6587, section 3.4.1).
type receiver struct {
	net.Listener
	mu       sync.Mutex
	messages []string
	conns    []net.Conn
}

func startReceiver(t testing.TB, address string, read bool) *receiver {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return receiveFrom(t, l, read)
}

// receiveFrom takes messages of all who connect, if it reads at all.
func receiveFrom(t testing.TB, l net.Listener, read bool) *receiver {
	t.Helper()
	r := &receiver{Listener: l}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			r.mu.Lock()
			r.conns = append(r.conns, conn)
			r.mu.Unlock()
			if read {
				go r.take(conn)
			}
		}
	}()
	t.Cleanup(r.end)
	return r
}

func (r *receiver) end() {
	_ = r.Close()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, conn := range r.conns {
		_ = conn.Close()
	}
}

func (r *receiver) take(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	in := bufio.NewReader(conn)
	for {
		digits, err := in.ReadString(' ')
		if err != nil {
			return
		}
		n, err := strconv.Atoi(strings.TrimSuffix(digits, " "))
		message := make([]byte, max(n, 0))
		if _, readErr := io.ReadFull(in, message); errors.Join(err, readErr) != nil {
			return
		}
		r.mu.Lock()
		r.messages = append(r.messages, string(message))
		r.mu.Unlock()
	}
}

// rows are the lines of JSON that have come, each row once, and how many had come.
func (r *receiver) rows(t testing.TB) (lines []byte, all int) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	seen := make(map[string]bool)
	for _, m := range r.messages {
		head, text, found := strings.Cut(m, " licet - audit - ")
		if !found || !strings.HasPrefix(head, "<109>1 20") && !strings.HasPrefix(head, "<110>1 20") ||
			!strings.HasSuffix(head, "Z lyon") || strings.Contains(m, "\n") {
			t.Fatalf("got message %q, want one line with a syslog header from lyon", m)
		}
		if !seen[text] {
			lines = append(lines, text+"\n"...)
		}
		seen[text] = true
	}
	return lines, len(r.messages)
}

func (r *receiver) has(t testing.TB, last uint64) func() bool {
	return func() bool {
		lines, _ := r.rows(t)
		return bytes.Contains(lines, fmt.Appendf(nil, "{\"seq\":%d,", last))
	}
}

func syslogTo(address net.Addr) *export.Syslog {
	return &export.Syslog{URL: &url.URL{Scheme: "tcp", Host: address.String()}, Node: "lyon"}
}

// Rows come to a receiver of syslog in their order and without a gap, also after it was down and after a restart. Some
// come twice.
func TestCopyToSyslog(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it waits for real retries")
	}
	t.Parallel()
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	r := startReceiver(t, "127.0.0.1:0", true)
	address := r.Addr()
	audittest.WriteView(t, o, h.AddDenials(9))
	c := startCopying(t, o.Dir, "syslog", syslogTo(address))
	waitUntil(t, "10 rows", r.has(t, 10))
	lines, all := r.rows(t)
	copyOf(t, audittest.SaveTemp(t, lines), 1, 10)
	if all != 10 {
		t.Errorf("%d messages", all)
	}
	// The receiver goes. What is decided meanwhile waits in the files.
	r.end()
	audittest.WriteView(t, o, h.AddDenials(300))
	waitUntil(t, "a failure", func() bool { return c.Progress().Failing })
	back := startReceiver(t, address.String(), true)
	waitUntil(t, "310 rows", back.has(t, 310))
	lines, _ = back.rows(t)
	copyOf(t, audittest.SaveTemp(t, lines), 1, 310) // all of it: nothing said that the first ten had been read
	waitUntil(t, "recovery", func() bool { return strings.HasSuffix(c.reports(), "recovered") })
	if strings.Count(c.reports(), "failed") != 1 {
		t.Errorf("the copier reported %q, want one failure", c.reports())
	}
	// A stop that the receiver sees to its end needs no repetition.
	c.end()
	_, before := back.rows(t)
	audittest.WriteView(t, o, h.AddDenials(5))
	startCopying(t, o.Dir, "syslog", syslogTo(address))
	waitUntil(t, "315 rows", back.has(t, 315))
	lines, all = back.rows(t)
	copyOf(t, audittest.SaveTemp(t, lines), 1, 315)
	if all != before+5 {
		t.Errorf("%d messages after the restart", all-before)
	}
}

// A receiver that takes nothing holds up nobody: rows go on into the files, and a stop ends.
func TestHungSyslogHoldsUpNobody(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it waits for real timeouts")
	}
	t.Parallel()
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	o.MaxFileBytes, o.MaxTotalBytes = 1<<20, 64<<20
	r := startReceiver(t, "127.0.0.1:0", false)
	c := startCopying(t, o.Dir, "syslog", syslogTo(r.Addr()))
	w := audittest.OpenWriter(t, o)
	began := time.Now()
	for range 20 {
		if _, err := w.Append(h.AddDenials(1000)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); took > 20*time.Second {
		t.Errorf("20,000 rows took %s", took)
	}
	waitUntil(t, "the failure is told", func() bool { return c.Progress().Failing })
	if !strings.Contains(c.reports(), "i/o timeout") {
		t.Errorf("the copier reported %q, want a timeout", c.reports())
	}
	audittest.WantEntries(t, o.Dir, 1, 20001)
}

// Datagrams: one a row, and what is too long for one goes without its long parts.
func TestCopyInDatagrams(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "s") //nolint:usetesting // names of sockets are short, and a test's directory is not
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	path := filepath.Join(dir, "log")
	local, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	udp, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		socket net.Conn
		to     url.URL
	}{
		{local, url.URL{Scheme: "unix", Path: path}},
		{udp, url.URL{Scheme: "udp", Host: udp.LocalAddr().String()}},
	} {
		t.Run(x.to.Scheme, func(t *testing.T) {
			defer func() { _ = x.socket.Close() }()
			h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
			h.Apply(0, audittest.LongBulkCommand())
			audittest.WriteView(t, o, h.AddDenials(3))
			startCopying(t, o.Dir, "syslog", &export.Syslog{URL: &x.to, Node: "lyon"})
			checkDatagrams(t, x.socket)
		})
	}
}

// checkDatagrams reads five rows, the second of which is too long.
func checkDatagrams(t *testing.T, socket net.Conn) {
	t.Helper()
	if err := socket.SetReadDeadline(time.Now().Add(30 * time.Second)); err != nil {
		t.Fatal(err)
	}
	buffer := make([]byte, 1<<17)
	for seq := 1; seq <= 5; seq++ {
		n, err := socket.Read(buffer)
		if err != nil {
			t.Fatal(err)
		}
		head, text, _ := strings.Cut(string(buffer[:n]), " licet - audit - ")
		if !strings.HasPrefix(head, "<1") || !strings.HasPrefix(text, fmt.Sprintf(`{"seq":%d,`, seq)) ||
			!strings.Contains(text, `"chain":"`) {
			t.Errorf("got datagram %.200s, want a syslog message with entry %d and its chain", buffer[:n], seq)
		}
		if short := strings.HasSuffix(text, `"row":""}`); short != (seq == 2) || n > 32_000 {
			t.Errorf("row %d: %d bytes, short %v", seq, n, short)
		}
	}
}

// Nobody listens: datagrams are lost, and nothing waits or stops for them.
func TestDatagramsToNobody(t *testing.T) {
	t.Parallel()
	socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	to := url.URL{Scheme: "udp", Host: socket.LocalAddr().String()}
	if err := socket.Close(); err != nil {
		t.Fatal(err)
	}
	h, o := audittest.NewHistory(t), audittest.SmallFileOptions(t.TempDir())
	c := startCopying(t, o.Dir, "syslog", &export.Syslog{URL: &to, Node: "lyon"})
	waitUntil(t, "a failure, as the machine says that nobody listens", func() bool {
		audittest.WriteView(t, o, h.AddDenials(1))
		return c.Progress().Failing
	})
	if !strings.Contains(c.reports(), "refused") {
		t.Errorf("the copier reported %q, want a refused connection", c.reports())
	}
}

func TestSyslogGetsNoHeartbeats(t *testing.T) {
	for rules, want := range map[uint32][2]int{rules.Revision3: {300, 300}, rules.Newest: {0, 1}} {
		o, options, r := audittest.NewOffice(t, rules), audittest.PackOptions(
			t,
			64<<10,
		), startReceiver(t, "127.0.0.1:0", true)
		audittest.WriteView(t, options, o.Work(150))
		c := startCopying(t, options.Dir, "syslog", syslogTo(r.Addr()))
		waitUntil(t, "no rows wait", func() bool { return c.Progress().Sent == uint64(len(o.Entries)) })
		o.Work(150)
		o.WriteAndRotate(options)
		waitUntil(t, "the last row has come", r.has(t, uint64(len(o.Entries))))
		lines, _ := r.rows(t)
		path := audittest.SaveTemp(t, lines)
		if renewals, refusals, _ := o.WantAllDecisions(path); [2]int{renewals, refusals} != want || c.reports() != "" {
			t.Errorf("rules %d: %d renewals and %d refusals; %s", rules, renewals, refusals, c.reports())
		}
		audittest.WantIntact(t, path, options.Dir)
		// A message that is lost on the way still shows.
		audittest.EditLines(t, path, func(l []string) []string { return slices.Delete(l, 15, 16) })
		if !audittest.MustVerify(t, nil, path).Damaged() {
			t.Errorf("rules %d: a lost message goes unnoticed", rules)
		}
	}
}
