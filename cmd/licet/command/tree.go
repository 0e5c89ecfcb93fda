package command

import (
	"slices"

	"github.com/urfave/cli/v2"
)

// Group returns a command that only holds subcommands, such as `licet pool`.
func Group(name, usage string, subcommands ...*cli.Command) *cli.Command {
	return &cli.Command{Name: name, Usage: usage, Subcommands: subcommands}
}

// WithSubcommands adds subcommands, usually from other packages, to a group.
func WithSubcommands(group func() *cli.Command, more ...func() *cli.Command) func() *cli.Command {
	return func() *cli.Command {
		c := group()
		for _, sub := range more {
			c.Subcommands = append(c.Subcommands, sub())
		}
		return c
	}
}

// HelpSection puts commands under a heading of the first page of help.
func HelpSection(heading string, commands ...func() *cli.Command) (section []func() *cli.Command) {
	for _, command := range commands {
		section = append(section, func() *cli.Command {
			c := command()
			c.Category = heading
			return c
		})
	}
	return section
}

// Find returns the command that has these words as its current name, or nil.
func Find(app *cli.App, words ...string) (c *cli.Command) {
	commands := app.Commands
	for _, word := range words {
		c = commandNamed(commands, word)
		if c == nil {
			return nil
		}
		commands = c.Subcommands
	}
	return c
}

// Walk visits commands and all those below them. path is relative to the given commands.
func Walk(commands []*cli.Command, visit func(path string, c *cli.Command)) {
	for _, c := range commands {
		visit(c.Name, c)
		Walk(c.Subcommands, func(path string, sub *cli.Command) { visit(c.Name+" "+path, sub) })
	}
}

func commandNamed(commands []*cli.Command, name string) *cli.Command {
	i := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.HasName(name) })
	if i < 0 {
		return nil
	}
	return commands[i]
}

func visibleNames(commands []*cli.Command) []string {
	var names []string
	for _, c := range commands {
		if !c.Hidden {
			names = append(names, c.Name)
		}
	}
	return names
}
