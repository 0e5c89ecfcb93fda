package main

import (
	"io/fs"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestEveryVerbHasAnExample(t *testing.T) { commandtest.CheckExamples(t, program()) }

// calledBy is the command that a command line begins with.
func calledBy(t *testing.T, app *cli.App, line string) *cli.Command {
	t.Helper()
	words := strings.Fields(line)
	for n := len(words); n > 0; n-- {
		if c, err := command.ResolveCommand(app, words[:n]...); err == nil {
			return c
		}
	}
	t.Fatalf("%s calls no command", line)
	return nil
}

func TestRareFlagsHaveTopics(t *testing.T) {
	for _, c := range []struct{ command, flag, topic string }{
		{"pool list", "--min-index", "flags"},
		{"pool update", "--if-revision", "flags"},
		{"pool update", "--pass-for", "pool-flags"},
		{"checkout", "--cost-centre", "checkout-flags"},
	} {
		page := run(t, nil, strings.Fields("help "+c.command)...).Out
		if strings.Contains(page, c.flag) || !strings.Contains(page, "`licet help "+c.topic+"`") {
			t.Errorf("the help of %s has %s, or doesn't name its topic:\n%s", c.command, c.flag, page)
		}
		run.Want(t, command.ExitOK, c.flag, "help", c.topic)
	}
	run.Want(t, command.ExitOK, "licet "+program().Version, "--version")
}

var (
	// mention is a command in backticks, or on a line of a shell script in the manual.
	mention = regexp.MustCompile("(?m)(?:`|^|sudo |until |\\| |\\$\\()(?:\\./)?licet ([a-z][^`\n|;#)\"]*)")
	fences  = regexp.MustCompile("(?ms)^```sh$.*?^```$|`licet [^`\n]*`")
)

// The manual, and the advice in messages, name only commands that exist, with flags that they have.
func TestMentionedCommandsExist(t *testing.T) {
	app := program().App(command.Streams{})
	root, checked := os.DirFS("../.."), 0
	err := fs.WalkDir(root, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() && name != "." && (e.Name()[0] == '.' || e.Name() == "testdata" || name == "e2e") {
			return fs.SkipDir
		}
		if err != nil || !mayAdvise(name) {
			return err
		}
		text, err := fs.ReadFile(root, name)
		for _, part := range fences.FindAllString(string(text), -1) {
			for _, found := range mention.FindAllStringSubmatch(part, -1) {
				checked++
				if fault := commandtest.CallFault(app, found[1]); fault != "" {
					t.Errorf("%s: `licet %s`: %s", name, found[1], fault)
				}
			}
		}
		return err
	})
	if err != nil || checked < 500 {
		t.Fatalf("%d mentions were checked: %v", checked, err)
	}
}

func mayAdvise(name string) bool {
	isSource := slices.Contains([]string{".go", ".md", ".yaml"}, path.Ext(name))
	return isSource && name != "CHANGELOG.md" && !strings.HasSuffix(name, "_test.go") && !strings.HasSuffix(name, ".pb.go")
}

// Messages also name commands without backticks, and in strings that span several lines.
func TestAdviceNamesWhatExists(t *testing.T) { commandtest.CheckSource(t, program(), "../..") }

func TestBadAdviceIsFound(t *testing.T) {
	for output, want := range map[string]int{
		"licet: the report is too long\nnext: Use --from, or --timeout.\n":   0,
		"next: Run `licet report usage` with --by, or `git log --all`.\n":    0,
		"licet: licet could not write the chart\n":                           1,
		"next: Try --by day or --pool. `licet help report week` has more.\n": 1,
	} {
		args := []string{"-o", "short", "report", "week"}
		if got := commandtest.AdviceFaults(program(), args, output); len(got) != want {
			t.Errorf("%q: got %q, want %d faults", output, got, want)
		}
	}
}

func TestShorthandsAreTheFullNames(t *testing.T) {
	// The Kubernetes jobs of 0.9.0 call backup and restore.
	pairs := map[string]string{"whoami": "token self", "backup": "cluster backup", "restore": "cluster restore"}
	command.Walk(program().App(command.Streams{}).Commands, func(path string, _ *cli.Command) {
		if group, isList := strings.CutSuffix(path, " list"); isList {
			pairs[group+" ls"] = path
		}
	})
	node := commandtest.NewFake(t, http.StatusOK, `{}`)
	environ := append(commandtest.EnvironFor(node.Server), "LICET_OUTPUT=csv")

	for short, full := range pairs {
		for _, flags := range []string{"", " --help"} {
			got, want := run(t, environ, strings.Fields(short+flags)...), run(t, environ, strings.Fields(full+flags)...)
			if got != want {
				t.Errorf("%s%s: %+v, want %+v", short, flags, got, want)
			}
		}
	}
	run(t, environ, "pool", "show", "ls")
	if last := node.Requests[len(node.Requests)-1]; !strings.Contains(last, "/v1/pools/ls") {
		t.Errorf("a pool called ls was read with %s", last)
	}
}
