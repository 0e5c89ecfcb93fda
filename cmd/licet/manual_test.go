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
	"github.com/licet/licet/cmd/licet/online/history"
)

const manual = "../../docs/cli.md"

// parts are the tables of docs/cli.md with the commands that each has.
var parts = map[string][]string{
	"contracts": {"contract", "customer", "instance", "account", "request", "notice", "webhook"},
	"pools":     {"pool", "group", "import", "observe", "checkout", "run", "explain", "mine", "lease", "borrow", "project", "queue"},
	"records":   {"audit", "events", "report", "price", "person"},
	"cluster":   {"init", "join", "convert", "invite", "recovery-file", "shut-out", "status", "top", "alive", "ready", "doctor", "cluster", "gossip", "settings", "backup", "restore"},
	"access":    {"token", "share", "keys", "vendors", "vendor-key", "tls"},
	"local":     {"verify", "vendor", "config", "server", "dev", "debug", "completion", "version", "help"},
}

// TestManual: the tables of docs/cli.md say what `licet help` says, of every command.
func TestManual(t *testing.T) {
	text, err := os.ReadFile(manual)
	if err != nil {
		t.Fatal(err)
	}
	app := program().App(command.Streams{})
	tables := map[string]string{"flags": flagTable(app.Flags), "writes": flagTable(command.WriteFlags()), "reads": flagTable(command.ViewFlags()), "codes": codeTable(), "reports": "Every report takes " + flagNames(history.ReportFlags(false)) + ", but `verdict` takes no pool, and `renewal` only a vendor or a contract.\n"}
	described := 0
	for part, names := range parts {
		tables[part] = "| command | does | flags |\n| --- | --- | --- |\n"
		for _, name := range names {
			i := slices.IndexFunc(app.Commands, func(c *cli.Command) bool { return c.Name == name })
			if i < 0 {
				t.Fatalf("there is no command %s", name)
			}
			tables[part] += commandRows(app.Commands[i:i+1], "licet")
			described++
		}
	}
	if described != len(app.Commands) {
		t.Errorf("%d of %d commands have a place in %s", described, len(app.Commands), manual)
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

// commandRows has a line for each command that does something, with the flags that are its own.
func commandRows(commands []*cli.Command, path string) string {
	shared := flagTable(slices.Concat(command.WriteFlags(), command.ViewFlags()))
	if path == "licet report" {
		shared += flagTable(history.ReportFlags(false))
	}
	rows := ""
	for _, c := range commands {
		if len(c.Subcommands) > 0 {
			rows += commandRows(c.Subcommands, path+" "+c.Name)
			continue
		}
		var flags []string
		for _, f := range c.Flags {
			if !strings.Contains(shared, flagRow(f)) {
				flags = append(flags, flagName(f))
			}
		}
		rows += row("`"+strings.TrimSpace(path+" "+c.Name+" "+c.ArgsUsage)+"`", c.Usage, strings.Join(flags, " "))
	}
	return rows
}

// flagNames are those of flags that only some commands have.
func flagNames(flags []cli.Flag) string {
	shared, names := flagTable(command.ViewFlags()), []string{}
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
	return "`" + strings.TrimSpace("--"+strings.Join(f.Names(), ", -")+" "+value) + "`"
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
