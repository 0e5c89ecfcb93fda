package commandtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
)

// CheckExamples fails unless each verb's help has an example, and each example has the right flags
// and enough arguments.
func CheckExamples(t *testing.T, program command.Program) {
	t.Helper()
	app := program.App(command.Streams{})
	command.Walk(app.Commands, func(name string, _ *cli.Command) {
		run := ProgramRunner(program)
		page := run(t, nil, strings.Fields("help "+name)...)
		if !strings.Contains(page.Out, "\nExamples:\n") {
			t.Errorf("the help of %s has no example: %+v", name, page)
		}
	})
	for _, example := range program.ParsedExamples() {
		call, _, _ := strings.Cut(example.Call, " > ")
		arranged, err := command.Arrange(app, shellWords(call))
		// Arrange puts the command's name and flags before "--", and its arguments after.
		dashes := slices.Index(arranged, "--")
		if err != nil || dashes < 0 {
			t.Errorf("%s: %v", example.Line, err)
			continue
		}
		path := slices.DeleteFunc(slices.Clone(arranged[:dashes]), func(word string) bool { return word[0] == '-' })
		if !strings.HasPrefix(call, strings.Join(path, " ")) {
			t.Errorf("%s is an old spelling", example.Line)
		}
		argumentCount := len(arranged) - dashes - 1
		if usage := command.Find(app, path...).ArgsUsage; !matchesUsage(usage, argumentCount) {
			t.Errorf("%s doesn't have the arguments %s", example.Line, usage)
		}
	}
}

// shellWords splits a line at the spaces outside double quotes.
func shellWords(line string) (words []string) {
	for i, part := range strings.Split(line, `"`) {
		insideQuotes := i%2 == 1
		if insideQuotes {
			words = append(words, part)
		} else {
			words = append(words, strings.Fields(part)...)
		}
	}
	return words
}

// matchesUsage reports whether a number of arguments is valid for a usage such as "[POOL] PRODUCT".
func matchesUsage(usage string, arguments int) bool {
	maximum := len(strings.Fields(usage))
	optional := strings.Count(" "+usage, " [")
	minimum := maximum - optional
	repeatable := strings.Contains(usage, "...")
	return arguments >= minimum && (arguments <= maximum || repeatable)
}
