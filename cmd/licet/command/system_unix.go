//go:build unix

package command

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
)

// DefaultEditor is the editor for users who have chosen none.
const DefaultEditor = "vi"

// Shell prepares a command line that the user has chosen, such as "code --wait", for the system's shell. Unless
// argument is empty, it is appended as one word that the shell doesn't interpret.
func (s Streams) Shell(ctx context.Context, line, argument string) *exec.Cmd {
	args := []string{"-c", line}
	if argument != "" {
		args = []string{"-c", line + ` "$1"`, "sh", argument}
	}
	shell := exec.CommandContext(ctx, "/bin/sh", args...) //nolint:gosec // G204: the user has chosen the command.
	shell.Env = s.Environ
	return shell
}

// acceptsEscapes reports whether a terminal understands escape sequences.
func (s Streams) acceptsEscapes(*os.File) bool { return s.Getenv("TERM") != "" }

// IsJournal reports whether w is connected to systemd's journal. Programs also inherit the variable when their output
// goes elsewhere, so it names the stream.
func IsJournal(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	if err != nil {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}
