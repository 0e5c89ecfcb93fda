package catalog

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
)

// runAsOnWindows runs a command line with the commands for Windows, and returns its exit status and output.
func runAsOnWindows(t *testing.T, line string) (int, string) {
	t.Helper()
	program := Program("")
	program.Commands = commandsFor("windows")
	var output strings.Builder
	status := program.Run(t.Context(), strings.Fields("licet "+line), command.Streams{Out: &output, Err: &output})
	return status, output.String()
}

func TestNodeCommandsExplainThemselvesOnWindows(t *testing.T) {
	for path, advice := range nodeCommands {
		// With the surplus arguments, a command that wasn't disabled fails before it touches this machine.
		status, output := runAsOnWindows(t, path+" a b c d")
		explains := strings.Contains(output, "nodes don't run on Windows") && strings.Contains(output, advice)
		if status != command.ExitUsage || !explains {
			t.Errorf("%s: got status %d and %q, want a usage error with the reason and advice", path, status, output)
		}
		if _, help := runAsOnWindows(t, "help "+path); !strings.Contains(help, "(not on Windows)") {
			t.Errorf("the help of %s doesn't say that Windows lacks the command: %s", path, help)
		}
	}
}
