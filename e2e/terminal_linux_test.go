package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// terminal is one that a program runs in, with a person who types and reads.
type terminal struct {
	*process
	t *testing.T
	// keys is the person's end, screen the program's.
	keys, screen *os.File

	mu sync.Mutex
	// shown is what the program wrote, read is how much of it was looked at.
	shown strings.Builder
	read  int
	// found is how the terminal was set before the program started.
	found unix.Termios
}

// startTerminal starts a program in a terminal of so many rows and columns.
func startTerminal(t *testing.T, rows, columns uint16, env []string, args ...string) *terminal {
	t.Helper()
	x := &terminal{t: t}
	x.keys, x.screen = openTerminal(t)
	x.resize(rows, columns)
	x.found = x.settings()
	command := exec.Command(args[0], args[1:]...)
	command.Stdin, command.Stdout, command.Stderr = x.screen, x.screen, x.screen
	command.SysProcAttr = withParent()
	command.SysProcAttr.Setpgid, command.SysProcAttr.Setsid, command.SysProcAttr.Setctty = false, true, true
	var err error
	if x.process, err = start(args[0], command, append([]string{"TERM=xterm"}, env...)...); err != nil {
		t.Fatal(err)
	}
	go x.listen()
	t.Cleanup(x.kill)
	return x
}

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

func (x *terminal) resize(rows, columns uint16) {
	x.t.Helper()
	if err := unix.IoctlSetWinsize(int(x.screen.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: rows, Col: columns}); err != nil {
		x.t.Fatal(err)
	}
}

func (x *terminal) listen() {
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

func (x *terminal) press(keys string) {
	x.t.Helper()
	if _, err := x.keys.WriteString(keys); err != nil {
		x.t.Fatal(err)
	}
}

// reads waits until what was written since the last call matches, and returns all of that up to the match's end.
func (x *terminal) reads(pattern string) string {
	x.t.Helper()
	wanted, found := regexp.MustCompile(pattern), ""
	eventually(x.t, "the terminal shows "+pattern, func() error {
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
