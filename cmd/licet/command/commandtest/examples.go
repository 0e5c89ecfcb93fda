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
		if page := ProgramRunner(program)(t, nil, strings.Fields("help "+name)...); !strings.Contains(page.Out, "\nExamples:\n") {
			t.Errorf("the help of %s has no example: %+v", name, page)
		}
	})
	for _, example := range program.ParsedExamples() {
		call, _, _ := strings.Cut(example.Call, " > ")
		arranged, err := command.Arrange(app, shellWords(call))
		end := slices.Index(arranged, "--")
		if err != nil || end < 0 {
			t.Errorf("%s: %v", example.Line, err)
			continue
		}
		path := slices.DeleteFunc(slices.Clone(arranged[:end]), func(word string) bool { return word[0] == '-' })
		if !strings.HasPrefix(call, strings.Join(path, " ")) {
			t.Errorf("%s is an old spelling", example.Line)
		}
		if usage := command.Find(app, path...).ArgsUsage; !matchesUsage(usage, len(arranged)-end-1) {
			t.Errorf("%s doesn't have the arguments %s", example.Line, usage)
		}
	}
}

// shellWords splits a line at the spaces outside double quotes.
func shellWords(line string) (words []string) {
	for i, part := range strings.Split(line, `"`) {
		if i%2 == 1 {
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
	minimum := maximum - strings.Count(" "+usage, " [")
	return arguments >= minimum && (arguments <= maximum || strings.Contains(usage, "..."))
}
