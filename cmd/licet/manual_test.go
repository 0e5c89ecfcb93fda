package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
)

const manual = "../../docs/cli.md"

// TestManual: the tables of docs/cli.md say what `licet help` says, of every command.
func TestManual(t *testing.T) {
	text, err := os.ReadFile(manual)
	if err != nil {
		t.Fatal(err)
	}
	app := program().App(command.Streams{})
	tables := map[string]string{
		"flags": flagTable(app.Flags), "writes": flagTable(command.ReplaceFlags()), "reads": flagTable(command.ViewFlags()),
		"codes": codeTable(), "commands": commandTables(app.Commands),
	}
	want := string(text)
	for mark, table := range tables {
		place := regexp.MustCompile("(?s)<!-- " + mark + " -->\n.*?<!-- end of " + mark + " -->")
		if !place.MatchString(want) {
			t.Errorf("%s has no place for %s", manual, mark)
		}
		want = place.ReplaceAllLiteralString(want, "<!-- "+mark+" -->\n\n"+table+"\n<!-- end of "+mark+" -->")
	}
	if want == string(text) {
		return
	}
	if !*update {
		t.Fatalf("%s says otherwise than the program: go test ./cmd/licet -run Manual -update", manual)
	}
	if err := os.WriteFile(manual, []byte(want), 0o600); err != nil {
		t.Fatal(err)
	}
}

// commandTables has a table for each heading of the help.
func commandTables(commands []*cli.Command) (tables string) {
	for i, c := range commands {
		if i == 0 || c.Category != commands[i-1].Category {
			tables += "\n### " + c.Category + "\n\n| command | does | flags |\n| --- | --- | --- |\n"
		}
		command.Walk(commands[i:i+1], func(name string, c *cli.Command) {
			if len(c.Subcommands) == 0 {
				tables += row("`"+strings.TrimSpace("licet "+name+" "+c.ArgsUsage)+"`", c.Usage, ownFlags(c.Flags))
			}
		})
	}
	return strings.TrimPrefix(tables, "\n")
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
	value, _ := command.MeaningOf(f)
	var names []string
	for _, name := range f.Names() {
		names = append(names, strings.Repeat("-", min(2, len(name)))+name)
	}
	return "`" + strings.TrimSpace(strings.Join(names, ", ")+" "+value) + "`"
}

func flagRow(f cli.Flag) string {
	_, about := command.MeaningOf(f)
	return row(flagName(f), about)
}

func flagTable(flags []cli.Flag) string {
	table := "| flag | meaning |\n| --- | --- |\n"
	for _, f := range flags {
		table += flagRow(f)
	}
	return table
}

// codeTable has the exit codes as `licet help exit-codes` has them.
func codeTable() string {
	table := "| code | meaning |\n| --- | --- |\n"
	for _, line := range strings.Split(strings.TrimSpace(command.ExitCodesHelp), "\n")[1:] {
		code, meaning, _ := strings.Cut(strings.TrimSpace(line), "  ")
		table += row(code, meaning)
	}
	return table
}

func row(cells ...string) string {
	return fmt.Sprintf("| %s |\n", strings.ReplaceAll(strings.ReplaceAll(strings.Join(cells, "\x00"), "|", `\|`), "\x00", " | "))
}
