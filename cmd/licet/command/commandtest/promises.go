package commandtest

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
)

// CommandsStay fails unless the program has each command and flag of testdata/commands.txt.
func CommandsStay(t *testing.T, program command.Program) {
	t.Helper()
	text, err := os.ReadFile("testdata/commands.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		name, flags, _ := strings.Cut(strings.TrimSpace(line), ":")
		c := commandNamed(program.App(command.Streams{}), strings.Fields(name)[1:])
		if c == nil {
			t.Errorf("%s is gone", name)
			continue
		}
		for flag := range strings.FieldsSeq(flags) {
			if !hasFlag(c.Flags, flag) {
				t.Errorf("%s: %s is gone, or takes a value where it did not", name, flag)
			}
		}
	}
}

// commandNamed finds a command by the words that lead to it, nil if there is none.
func commandNamed(app *cli.App, words []string) *cli.Command {
	c := &cli.Command{Subcommands: app.Commands, Flags: app.Flags}
	for _, word := range words {
		at := slices.IndexFunc(c.Subcommands, func(c *cli.Command) bool { return c.HasName(word) })
		if at < 0 {
			return nil
		}
		c = c.Subcommands[at]
	}
	return c
}

func hasFlag(list []cli.Flag, want string) bool {
	name, takes := strings.CutSuffix(strings.TrimLeft(want, "-"), "=")
	for _, f := range list {
		for _, other := range f.Names() {
			if valued, ok := f.(cli.DocGenerationFlag); other == name && (ok && valued.TakesValue()) == takes {
				return true
			}
		}
	}
	return false
}
