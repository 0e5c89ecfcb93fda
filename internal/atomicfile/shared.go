package atomicfile

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"
)

// busyTimeout is how long Open, Rename and Remove wait for a file. Windows rejects these calls while another program,
// such as a virus scanner, has the file open.
const busyTimeout = 2 * time.Second

// Open is like os.Open, but waits for a busy file.
func Open(path string) (f *os.File, err error) {
	err = retryWhileBusy(func() error {
		f, err = os.Open(path) //nolint:gosec // G304: the caller chooses the file.
		return err
	})
	return f, err
}

// Rename is like os.Rename, but waits for a busy file.
func Rename(from, to string) error {
	return retryWhileBusy(func() error { return os.Rename(from, to) })
}

// Remove is like os.Remove, but waits for a busy file.
func Remove(path string) error { return retryWhileBusy(func() error { return os.Remove(path) }) }

func retryWhileBusy(call func() error) error {
	// Add up the pauses instead of reading the clock, so that a laptop's sleep doesn't use up the timeout.
	var waited time.Duration
	for pause := time.Millisecond; ; pause += time.Millisecond {
		if err := call(); !isBusy(err) || waited >= busyTimeout {
			return err
		}
		<-time.After(pause)
		waited += pause
	}
}

// isBusy reports whether an error may mean that another program is using the file. Windows reports "access denied" for
// a file that is being replaced, so a real lack of permission also counts as busy.
func isBusy(err error) bool {
	const accessDenied, sharingViolation syscall.Errno = 5, 32
	return runtime.GOOS == "windows" && (errors.Is(err, accessDenied) || errors.Is(err, sharingViolation))
}
