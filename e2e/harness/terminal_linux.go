package harness

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Terminal is one that a program runs in, with a person who types and reads.
type Terminal struct {
	*Process
	T *testing.T
	// keys is the person's end, screen the program's.
	keys, screen *os.File

	mu sync.Mutex
	// shown is what the program wrote, read is how much of it was looked at.
	shown strings.Builder
	read  int
	// Found is how the terminal was set before the program started.
	Found unix.Termios
}

// StartTerminal starts a program in a terminal of so many rows and columns.
func StartTerminal(t *testing.T, rows, columns uint16, env []string, args ...string) *Terminal {
	t.Helper()
	x := NewTerminal(t, rows, columns)
	command := exec.Command(args[0], args[1:]...)
	command.Stdin, command.Stdout, command.Stderr = x.screen, x.screen, x.screen
	command.SysProcAttr = WithParent()
	command.SysProcAttr.Setpgid, command.SysProcAttr.Setsid, command.SysProcAttr.Setctty = false, true, true
	var err error
	if x.Process, err = StartProcess(args[0], command, append([]string{"TERM=xterm"}, env...)...); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.KillAndWait)
	return x
}

// NewTerminal returns a terminal without a Process, for programs that the caller starts.
func NewTerminal(t *testing.T, rows, columns uint16) *Terminal {
	t.Helper()
	x := &Terminal{T: t}
	x.keys, x.screen = openTerminal(t)
	x.Resize(rows, columns)
	x.Found = x.Settings()
	go x.listen()
	return x
}

// Screen is the file to which programs write.
func (x *Terminal) Screen() *os.File { return x.screen }

// openTerminal has both ends stay open, so that neither sees an end while the test looks at it.
func openTerminal(t *testing.T) (keys, screen *os.File) {
	t.Helper()
	keys, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = keys.Close() })
	if err := unix.IoctlSetPointerInt(int(keys.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetInt(int(keys.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	screen, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = screen.Close() })
	return keys, screen
}

// Resize changes the size of the terminal's window.
func (x *Terminal) Resize(rows, columns uint16) {
	x.T.Helper()
	if err := unix.IoctlSetWinsize(int(x.screen.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: rows, Col: columns}); err != nil {
		x.T.Fatal(err)
	}
}

func (x *Terminal) listen() {
	text := make([]byte, 4096)
	for {
		n, err := x.keys.Read(text)
		if err != nil {
			return
		}
		x.mu.Lock()
		x.shown.Write(text[:n])
		x.mu.Unlock()
	}
}

// Press types keys.
func (x *Terminal) Press(keys string) {
	x.T.Helper()
	if _, err := x.keys.WriteString(keys); err != nil {
		x.T.Fatal(err)
	}
}

// Reads waits until what was written since the last call matches, and returns all of that up to the match's end.
func (x *Terminal) Reads(pattern string) string {
	x.T.Helper()
	wanted, found := regexp.MustCompile(pattern), ""
	Eventually(x.T, "the terminal shows "+pattern, func() error {
		x.mu.Lock()
		defer x.mu.Unlock()
		fresh := x.shown.String()[x.read:]
		at := wanted.FindStringIndex(fresh)
		if at == nil {
			return fmt.Errorf("it shows %q", fresh)
		}
		found = fresh[:at[1]]
		x.read += at[1]
		return nil
	})
	return found
}

// Unread returns all that was written to the terminal since the last call of Reads or Unread, with plain newlines.
func (x *Terminal) Unread() string {
	x.T.Helper()
	// A terminal keeps the order of what it is given, so the rest has arrived once this mark has.
	const mark = "\x00end of the output\x00"
	if _, err := x.screen.WriteString(mark); err != nil {
		x.T.Fatal(err)
	}
	return strings.ReplaceAll(strings.TrimSuffix(x.Reads(mark), mark), "\r\n", "\n")
}

// RunOnTerminal runs a program to its end on a terminal of so many columns, and returns all that it wrote there.
func RunOnTerminal(t *testing.T, columns uint16, env []string, args ...string) (code int, shown string) {
	t.Helper()
	x := StartTerminal(t, 50, columns, append([]string{BriefGC}, env...), args...)
	select {
	case <-x.Ended:
	case <-time.After(Patience):
		t.Fatalf("%q is still running, and shows\n%s", args, x.Unread())
	}
	return x.ExitCode(), x.Unread()
}

// unseen matches escape sequences, and the part of a line that is overwritten after a carriage return.
var unseen = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]|[^\n]*\r`)

// PlainText returns the text that stays on a terminal, without its colours.
func PlainText(shown string) string {
	return unseen.ReplaceAllString(strings.ReplaceAll(shown, "\r\n", "\n"), "")
}

// Settings are how the terminal treats what is typed and written.
func (x *Terminal) Settings() unix.Termios {
	x.T.Helper()
	now, err := unix.IoctlGetTermios(int(x.screen.Fd()), unix.TCGETS)
	if err != nil {
		x.T.Fatal(err)
	}
	return *now
}
