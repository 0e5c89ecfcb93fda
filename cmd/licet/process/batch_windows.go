package process

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/windows"
)

// percentVariable names a variable whose value is a percent sign. cmd.exe expands variables even between quotes
// and has no escape for that, but it does not look at their values again.
const percentVariable = "PERCENT_SIGN"

func isBatch(path string) bool {
	// Windows drops dots and spaces at the end of a name.
	ext := strings.ToLower(filepath.Ext(strings.TrimRight(path, ". ")))
	return ext == ".bat" || ext == ".cmd"
}

// wrapInCmdExe changes c to run its batch file through cmd.exe. Windows would do that itself, but with quoting that
// is unsafe for cmd.exe, which would run what follows the & in R&D.dwg.
func wrapInCmdExe(c *exec.Cmd) error {
	line, err := batchLine(filepath.Clean(c.Path), c.Args[1:], windows.UTF16PtrToString(windows.GetCommandLine()))
	if err != nil {
		return err
	}
	system, err := windows.GetSystemDirectory()
	if err != nil {
		return os.NewSyscallError("GetSystemDirectory", err)
	}
	c.Path = filepath.Join(system, "cmd.exe")
	c.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /d /v:off /s /c "` + line + `"`}
	if strings.Contains(line, "%") {
		c.Env = append(c.Environ(), percentVariable+"=%")
	}
	return nil
}

// batchLine returns a command line that passes args to a batch file literally. An argument that is quoted in licet's
// own command line stays quoted, because a batch file splits unquoted arguments at , ; and =.
func batchLine(path string, args []string, ownCommandLine string) (string, error) {
	words := []string{`"` + path + `"`}
	for _, arg := range args {
		if strings.ContainsAny(arg, "\r\n") {
			return "", errors.New("a batch file can't take an argument with a line break")
		}
		if arg == "" || strings.ContainsAny(arg, " \t&|<>^()%!\"") || strings.Contains(ownCommandLine, ` "`+arg+`"`) {
			arg = quoteBatchArg(arg)
		}
		words = append(words, arg)
	}
	return strings.ReplaceAll(strings.Join(words, " "), "%", "%"+percentVariable+"%"), nil
}

// quoteBatchArg encloses an argument in quotes. It doubles each quote inside, so that cmd.exe treats the whole argument
// as quoted. It also doubles backslashes before a quote, as expected by a program that the batch file passes the
// argument to.
func quoteBatchArg(arg string) string {
	parts := strings.Split(arg, `"`)
	for i, part := range parts {
		trailingBackslashes := part[len(strings.TrimRight(part, `\`)):]
		parts[i] += trailingBackslashes
	}
	return `"` + strings.Join(parts, `""`) + `"`
}
