package command

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// Example is a command line for the help.
type Example struct {
	// Comment begins with # and describes Line, the whole command line.
	Comment, Line string
	// Call is the part of Line after the program's name.
	Call string
}

// ParsedExamples reads the program's examples.
func (p Program) ParsedExamples() (all []Example) {
	comment := ""
	for line := range strings.Lines(p.Examples) {
		line = strings.TrimSpace(line)
		_, call, isCall := strings.Cut(line, cmp.Or(p.Name, "licet")+" ")
		switch {
		case strings.HasPrefix(line, "#"):
			comment = line
		case isCall:
			all = append(all, Example{Comment: comment, Line: line, Call: call})
			comment = ""
		}
	}
	return all
}

// listExamples prints the examples of a command. For a group, it prints one example each for the first few
// subcommands.
func listExamples(p *Page, app *cli.App, name string) {
	const maxPerGroup = 3
	examples := programOf(app).ParsedExamples()
	examplesOf := func(verb string) []Example {
		return slices.DeleteFunc(slices.Clone(examples), func(example Example) bool {
			return !strings.HasPrefix(example.Call+" ", verb+" ")
		})
	}
	shown := examplesOf(name)
	if subcommands := Find(app, strings.Fields(name)...).Subcommands; len(subcommands) > 0 {
		shown = nil
		for _, c := range subcommands[:min(len(subcommands), maxPerGroup)] {
			matches := examplesOf(name + " " + c.Name)
			if len(matches) > 0 {
				shown = append(shown, matches[0])
			}
		}
	}
	if len(shown) > 0 {
		p.Line("\nExamples:")
	}
	for _, example := range shown {
		if example.Comment != "" {
			p.Line("  %s", example.Comment)
		}
		p.Line("  %s", example.Line)
	}
}
