package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/testsupport/manual"
)

// The tables of the reference say what `licet help` says.
func TestManualCommands(t *testing.T) {
	app := program().App(command.Streams{})
	manual.CheckSections(t, "reference/cli.md", map[string]string{
		"flags": flagTable(app.Flags), "writes": flagTable(command.ReplaceFlags()), "reads": flagTable(command.ViewFlags()),
		"codes": codeTable(), "commands": commandTables(app.Commands),
	})
}

// commandTables has a table for each heading of the help.
func commandTables(commands []*cli.Command) (tables string) {
	for i, c := range commands {
		if i == 0 || c.Category != commands[i-1].Category {
			tables += "\n### " + c.Category + "\n\n" + manual.Table("Command", "Description", "Flags")
		}
		command.Walk(commands[i:i+1], func(name string, c *cli.Command) {
			if len(c.Subcommands) == 0 {
				call := strings.TrimSpace("licet " + name + " " + c.ArgsUsage)
				tables += manual.Row("`"+call+"`", c.Usage, ownFlags(c.Flags))
			}
		})
	}
	return tables
}

// ownFlags names the flags that the page's first tables don't have.
func ownFlags(flags []cli.Flag) string {
	shared := flagTable(slices.Concat(command.ReplaceFlags(), command.ViewFlags()))
	var names []string
	for _, f := range flags {
		if !strings.Contains(shared, flagRow(f)) {
			names = append(names, flagName(f))
		}
	}
	return strings.Join(names, " ")
}

// flagName is a flag with the name of its value.
func flagName(f cli.Flag) string {
	value, _ := command.DescribeFlag(f)
	var names []string
	for _, name := range f.Names() {
		names = append(names, strings.Repeat("-", min(2, len(name)))+name)
	}
	return "`" + strings.TrimSpace(strings.Join(names, ", ")+" "+value) + "`"
}

func flagRow(f cli.Flag) string {
	_, about := command.DescribeFlag(f)
	return manual.Row(flagName(f), about)
}

func flagTable(flags []cli.Flag) string {
	table := manual.Table("Flag", "Meaning")
	for _, f := range flags {
		table += flagRow(f)
	}
	return table
}

// codeTable has the exit codes as `licet help exit-codes` has them.
func codeTable() string {
	table := manual.Table("Status", "Meaning")
	for _, line := range strings.Split(strings.TrimSpace(command.ExitCodesHelp), "\n")[1:] {
		code, meaning, _ := strings.Cut(strings.TrimSpace(line), "  ")
		table += manual.Row(code, meaning)
	}
	return table
}
