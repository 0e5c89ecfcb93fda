//go:build unix

package process

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"golang.org/x/term"
)

// alertTimeout limits the program that shows a notification.
const alertTimeout = 5 * time.Second

// Alert shows a desktop notification about a program, unless the user reads licet's notes in a terminal. It doesn't
// wait for the result, and does nothing on a machine without a desktop.
func (j *Job) Alert(program, text string) {
	if f, ok := j.notes.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return
	}
	title, text := "licet: "+program, strings.ToUpper(text[:1])+text[1:]
	var args []string
	switch {
	case runtime.GOOS == "darwin":
		const show = "display notification (item 2 of argv) with title (item 1 of argv)"
		args = []string{"/usr/bin/osascript", "-e", "on run argv", "-e", show, "-e", "end run", title, text}
	case os.Getenv("DISPLAY") != "" || os.Getenv("WAYLAND_DISPLAY") != "":
		// A critical notification stays until it is read, and the user may be away from their desk.
		args = []string{"notify-send", "--app-name=licet", "--urgency=critical", "--", title, text}
	default:
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), alertTimeout)
	notifier := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // G204: the texts are only arguments.
	_ = notifier.Start()                                       // the note on standard error remains
	go func() {
		defer cancel()
		_ = notifier.Wait() // only to reap the process
	}()
}
