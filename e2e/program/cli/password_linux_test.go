package cli

import (
	"errors"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	. "github.com/licet/licet/e2e/harness"
)

// TestPasswordInATerminal: licet asks for a key's password without showing it, and Ctrl-C leaves the terminal as it
// was.
func TestPasswordInATerminal(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	x := StartTerminal(t, 24, 100, []string{"NO_COLOR=1"}, Program, "vendor", "keygen", "--password", "--dir", dir)
	before := x.Found
	x.Reads(`^New password: $`)
	types(x, "correct horse\n")
	x.Reads(`^\r\nRepeat the password: $`)
	types(x, "correct horse\n")
	x.Reads(`^\r\nkey id +[0-9a-f]{16}`)
	if code := x.ExitCode(); code != 0 {
		t.Errorf("keygen ends with %d", code)
	}
	x = StartTerminal(t, 24, 200, nil, Program, "vendor", "endorse", "--revokes", "34750f98bd59fcfc", "--key",
		filepath.Join(dir, "vendor.key"))
	x.Reads(`^Password for .*: $`)
	types(x, "\x03")
	x.Reads(`: interrupted`)
	if code := x.ExitCode(); code == 0 || x.Settings() != before {
		t.Errorf("after Ctrl-C: exit code %d, the terminal was %+v, is %+v", code, before, x.Settings())
	}
}

// types presses keys once the terminal hides them.
func types(x *Terminal, keys string) {
	x.T.Helper()
	Eventually(x.T, "the terminal hides what is typed", func() error {
		if x.Settings().Lflag&unix.ECHO != 0 {
			return errors.New("it shows it")
		}
		return nil
	})
	x.Press(keys)
}
