package command

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/windows"
)

// DefaultEditor is the editor for users who have chosen none.
const DefaultEditor = "notepad"

// Shell prepares a command line that the user has chosen, such as "code --wait", for the system's shell. Unless
// argument is empty, it is appended as one word that the shell doesn't interpret. It must be a path or a URL.
func (s Streams) Shell(ctx context.Context, line, argument string) *exec.Cmd {
	//nolint:gosec // G204: the user has chosen the command.
	shell := exec.CommandContext(ctx, cmp.Or(s.Getenv("ComSpec"), "cmd.exe"))
	shell.Env = slices.Clone(s.Environ)
	if argument != "" {
		// cmd.exe has no escape for a percent sign, but it doesn't expand a variable's value again. Only a URL can
		// contain a quotation mark.
		shell.Env = append(shell.Env, "SHELL_ARGUMENT="+strings.ReplaceAll(argument, `"`, "%22"))
		line += ` "%SHELL_ARGUMENT%"`
	}
	shell.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /d /v:off /s /c "` + line + `"`}
	return shell
}

// acceptsEscapes asks a console to interpret escape sequences, and reports whether it does.
func (Streams) acceptsEscapes(console *os.File) bool {
	handle := windows.Handle(console.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(handle, &mode); err != nil {
		return false
	}
	return windows.SetConsoleMode(handle, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}

// IsJournal is false, because Windows has no systemd.
func IsJournal(io.Writer) bool { return false }
