package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
	"golang.org/x/text/width"

	"github.com/licet/licet/cmd/licet/command"
	. "github.com/licet/licet/e2e/harness"
)

const (
	terminalColumns = 80
	mostLines       = 300
)

// notReading lists the commands that are missing from ReadingCommands although no flag marks them as changes.
var notReading = map[string][]string{
	"they keep running":  {"dev", "server", "run", "top", "audit events"},
	"they set up a node": {"init", "join", "cluster convert", "cluster recover"},
	"they change the members or their secrets": {
		"cluster transfer", "cluster remove", "cluster replace", "cluster leave", "cluster invite",
		"cluster join-token", "cluster signing-key rotate", "cluster gossip-key rotate",
	},
	"they write files": {
		"login", "logout", "export", "audit export", "cluster backup", "cluster recovery-file",
		"vendor keygen", "vendor sign", "vendor renew", "vendor endorse", "cluster gossip-key create",
		"cluster tls init", "cluster tls node", "cluster tls client", "cluster tls request", "cluster tls sign",
	},
}

// printsFile lists the commands whose output is a file for a program to read, even on a terminal.
var printsFile = []string{
	"completion", "pool example", "pool from-flexnet", "account export", "customer export", "cluster config example",
}

// TestNoReadingCommandIsLeftOut makes a new command part of the tests of the terminal and of pipes.
func TestNoReadingCommandIsLeftOut(t *testing.T) {
	t.Parallel()
	listed := map[string]bool{}
	for _, line := range ReadingCommands {
		name, _ := CommandOf(line)
		listed[name] = true
	}
	for _, names := range notReading {
		for _, name := range names {
			listed[name] = true
		}
	}

	marksChange := func(f cli.Flag) bool { return f.Names()[0] == "dry-run" || f.Names()[0] == "request-id" }
	command.Walk(Catalog(), func(name string, c *cli.Command) {
		if len(c.Subcommands) == 0 && !listed[name] && !slices.ContainsFunc(c.Flags, marksChange) {
			t.Errorf("add licet %s to harness.ReadingCommands, or to notReading if it changes something", name)
		}
		delete(listed, name)
	})
	for name := range listed {
		t.Errorf("%q is listed, but is not a command", name)
	}
}

// TestReadableOnATerminal runs every reading command on a narrow terminal. With -v, it prints what they show.
func TestReadableOnATerminal(t *testing.T) {
	t.Parallel()
	s := StartShowcase(t, (*Node).URL)
	for _, line := range ReadingCommands {
		t.Run(line, func(t *testing.T) { checkReadable(t, s.OperatorEnv(), line, s.Args(line)) })
	}
}

// TestEmptyListsOnATerminal runs every list and report that needs no arguments in a new cluster.
func TestEmptyListsOnATerminal(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	for _, line := range ReadingCommands {
		if name, verb := CommandOf(line); name == line && command.PrintsList(name, verb) {
			t.Run(line, func(t *testing.T) { checkReadable(t, c.OperatorEnv(), line, strings.Fields(line)) })
		}
	}
}

// checkReadable runs a command in Paris, first on a modern terminal, and then without UTF-8 and colours.
func checkReadable(t *testing.T, env []string, line string, args []string) {
	t.Helper()
	name, _ := CommandOf(line)
	run := func(more ...string) string {
		env := slices.Concat(env, []string{"TZ=Europe/Paris", "TERM=xterm-256color", "LC_ALL=", "LC_CTYPE="}, more)
		code, shown := RunOnTerminal(t, terminalColumns, env, append([]string{Program}, args...)...)
		if code != 0 && (name != "diff" || code != command.ExitDiffers) {
			t.Errorf("exit status %d with %s", code, more)
		}
		return shown
	}
	modern, plain := PlainText(run("LANG=C.UTF-8", "NO_COLOR=")), run("LANG=C", "NO_COLOR=1")

	var faults []string
	if !slices.Contains(printsFile, name) {
		faults = readingFaults(name, modern)
		if len(faults) == 0 {
			faults = readingFaults(name, PlainText(plain))
		}
	}
	if strings.Contains(plain, "\x1b") {
		faults = append(faults, "an escape sequence with NO_COLOR")
	}
	if found := notASCII.FindString(strings.ReplaceAll(plain, JapaneseName, "")); found != "" {
		faults = append(faults, fmt.Sprintf("%q with LANG=C", found))
	}

	for _, fault := range faults {
		t.Error("hard to read:", fault)
	}
	t.Logf("licet %s\n%s", line, firstLines.FindString(modern))
}

var (
	notASCII   = regexp.MustCompile(`[[:^ascii:]]+`)
	firstLines = regexp.MustCompile(`^(.*\n){0,40}`)
	tableRow   = regexp.MustCompile(`\S {2,}\S`)
	// typed matches what the reader may have to type, which keeps its spelling: text in backticks, and a command.
	typed = regexp.MustCompile("`[^`]*`|(?m)^ *(next: )?licet [a-z].*")

	forMachines = []struct {
		what    string
		pattern *regexp.Regexp
	}{
		{"JSON", regexp.MustCompile(`\{\s*".*`)},
		{"a time for machines", regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\S*`)},
		{"a duration for machines", regexp.MustCompile(`\b\d{3,} s\b|\b(\d+h)?\d+m\d+(\.\d+)?s\b`)},
		{"a code in place of words", regexp.MustCompile(`(?m)(^|[ (])[a-z]+(_[a-z]+)+\b`)},
	}
	// typedNames matches the names that the reader types into a flag or a file, by the command that shows them.
	typedNames = map[string]*regexp.Regexp{
		"settings show":         regexp.MustCompile(`(?m)^[a-z_]+  `),
		"cluster keys":          regexp.MustCompile(`cluster_key:`),
		"settings webhook list": regexp.MustCompile(`seats_denied`),
	}
)

// readingFaults returns what makes a command's output hard to read for a person.
func readingFaults(name, shown string) (faults []string) {
	prose := typed.ReplaceAllString(shown, "")
	if names := typedNames[name]; names != nil {
		prose = names.ReplaceAllString(prose, "")
	}
	for _, kind := range forMachines {
		if found := kind.pattern.FindString(prose); found != "" {
			faults = append(faults, fmt.Sprintf("%s, %.40q", kind.what, strings.TrimSpace(found)))
		}
	}

	lines := strings.FieldsFunc(shown, func(r rune) bool { return r == '\n' })
	widest := 0
	for _, line := range lines {
		if tableRow.MatchString(line) {
			widest = max(widest, displayWidth(strings.TrimRight(line, " ")))
		}
	}
	if widest > terminalColumns {
		faults = append(faults, fmt.Sprintf("a table of %d columns", widest))
	}

	switch {
	case len(lines) > mostLines:
		faults = append(faults, fmt.Sprintf("%d lines", len(lines)))
	case len(lines) <= 1 && shown == strings.ToUpper(shown):
		faults = append(faults, "no word about an empty list")
	}
	return faults
}

// displayWidth counts a line's columns, without the library that licet uses for that.
func displayWidth(line string) (columns int) {
	for _, r := range line {
		columns++
		if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
			columns++
		}
	}
	return columns
}
