package commandtest

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
)

// CheckReleasedCommands fails unless the program still has each released command and flag. testdata/commands.txt has
// one line for each command: its name, a colon, and its flags. A flag that takes a value ends in "=".
func CheckReleasedCommands(t *testing.T, program command.Program) {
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
		app := program.App(command.Streams{})
		words := strings.Fields(name)[1:] // without the program's name
		c, err := command.ResolveCommand(app, words...)
		if err != nil {
			t.Errorf("%s is gone: %v", name, err)
			continue
		}
		if c == nil { // the line is about the program itself
			c = &cli.Command{Flags: app.Flags}
		}
		for flag := range strings.FieldsSeq(flags) {
			if !hasFlag(c.Flags, flag) {
				t.Errorf("%s: %s is gone, or takes a value where it did not", name, flag)
			}
		}
	}
}

func hasFlag(list []cli.Flag, want string) bool {
	name, wantsValue := strings.CutSuffix(strings.TrimLeft(want, "-"), "=")
	for _, f := range list {
		documented, ok := f.(cli.DocGenerationFlag)
		takesValue := ok && documented.TakesValue()
		if slices.Contains(f.Names(), name) && takesValue == wantsValue {
			return true
		}
	}
	return false
}
