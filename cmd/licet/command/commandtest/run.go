// Package commandtest runs commands inside a test's process, and provides fake nodes and sample files.
package commandtest

import (
	"bytes"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
)

// Run runs a program with an environment, arguments and an empty input.
type Run func(t *testing.T, environ []string, args ...string) Result

// Result is the exit code and the output of a command.
type Result struct {
	Code     int
	Out, Err string
}

// ProgramRunner returns a function that runs the given program.
func ProgramRunner(p command.Program) Run {
	return func(t *testing.T, environ []string, args ...string) Result {
		t.Helper()
		var out, err bytes.Buffer
		code := p.Run(t.Context(), append([]string{"licet"}, args...), command.Streams{
			In:      strings.NewReader(""),
			Out:     &out,
			Err:     &err,
			Environ: environ,
		})
		return Result{code, out.String(), err.String()}
	}
}

// CommandRunner returns a function that runs a program with only the given commands. Calling any other command fails
// the test, so that "no such command" can't be mistaken for an expected usage error.
func CommandRunner(commands ...func() *cli.Command) Run {
	run := ProgramRunner(command.Program{Commands: commands})
	return func(t *testing.T, environ []string, args ...string) Result {
		t.Helper()
		got := run(t, environ, args...)
		if strings.Contains(got.Err, "licet has no command") {
			t.Fatalf("the test called a command that its program lacks: %s", got.Err)
		}
		return got
	}
}

// Want runs a command, and checks its exit code and that its output contains a text.
func (run Run) Want(t *testing.T, code int, part string, args ...string) Result {
	t.Helper()
	got := run(t, nil, args...)
	if got.Code != code || !strings.Contains(got.Out+got.Err, part) {
		t.Errorf("licet %s: %+v, want exit %d and %q", strings.Join(args, " "), got, code, part)
	}
	return got
}
