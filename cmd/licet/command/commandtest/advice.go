package commandtest

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
)

var (
	// repeatedName matches an error that begins with the program's name twice.
	repeatedName = regexp.MustCompile("(?m)^licet: `?[Ll]icet(-seat)?[ :].*")
	nextLine     = regexp.MustCompile(`(?m)^ *next: (.*)`)
	// quotedCall matches a command in backticks, and captures the program and its arguments.
	quotedCall = regexp.MustCompile("`([a-z][a-z-]*) ([^`]*)`")
	longFlag   = regexp.MustCompile("(?:^|[ (`])--([a-z][a-z-]*[a-z])")
	// flagAfterCall matches the end of "`licet checkout` with --queue".
	flagAfterCall = regexp.MustCompile("` with `?(--[a-z-]+)`?")
	// serverSource matches the files whose messages any command may print.
	serverSource = regexp.MustCompile(`^(api|cluster|fsm)/`)
)

const noSuchCommand = "there is no such command"

// AdviceFaults returns what is wrong with the errors and the next steps that a command line has printed.
func AdviceFaults(program command.Program, args []string, output string) (faults []string) {
	for _, line := range repeatedName.FindAllString(output, -1) {
		faults = append(faults, fmt.Sprintf("%q begins with the program's name twice", line))
	}

	for _, next := range nextLine.FindAllStringSubmatch(output, -1) {
		app := program.App(command.Streams{})
		for _, flag := range strayFlags(app, calledBy(app, args), next[1]) {
			if !slices.Contains(args, "--"+flag) { // advice may repeat an old flag that the user has typed
				faults = append(faults, fmt.Sprintf("%q advises --%s, which the command doesn't have", next[1], flag))
			}
		}
	}
	return faults
}

// calledBy returns the command that a command line calls, or nil. The line may have mistakes.
func calledBy(app *cli.App, args []string) (called *cli.Command) {
	var path []string
	for _, word := range args {
		if c, err := command.ResolveCommand(app, append(path, word)...); err == nil {
			called, path = c, append(path, word)
		}
	}
	return called
}

// strayFlags returns the flags in a text that belong neither to the command that prints it, which may be nil, nor to a
// command that the text names. It returns none if the text names a command that the app lacks.
func strayFlags(app *cli.App, printer *cli.Command, text string) (stray []string) {
	owners := []*cli.Command{printer}
	for _, call := range quotedCall.FindAllStringSubmatch(text, -1) {
		if call[1] != "licet" {
			text = strings.Replace(text, call[0], "", 1)
			continue
		}

		if CallFault(app, call[2]) == noSuchCommand {
			return nil
		}
		named, _ := splitCall(app, strings.TrimPrefix(call[2], "help "))
		owners = append(owners, named)
	}

	for _, flag := range longFlag.FindAllStringSubmatch(text, -1) {
		if !slices.ContainsFunc(owners, func(c *cli.Command) bool { return offersFlag(app, c, flag[1]) }) {
			stray = append(stray, flag[1])
		}
	}
	return stray
}

// splitCall returns the command whose name a line begins with, or nil, and the remaining words.
func splitCall(app *cli.App, line string) (c *cli.Command, rest []string) {
	words := strings.Fields(line)
	n := 0
	for n < len(words) && command.Find(app, words[:n+1]...) != nil {
		n++
	}
	return command.Find(app, words[:n]...), words[n:]
}

// offersFlag reports whether a flag is global, or in the help of a command. c may be nil.
func offersFlag(app *cli.App, c *cli.Command, name string) bool {
	named := func(f cli.Flag) bool { return slices.Contains(f.Names(), name) }
	return name == "help" || slices.ContainsFunc(app.Flags, named) ||
		c != nil && slices.ContainsFunc(c.Flags, named)
}

// CallFault says what is wrong with a command line, or returns "". The line lacks the program's name, and may be
// incomplete or have placeholders.
func CallFault(app *cli.App, line string) string {
	c, rest := splitCall(app, line)
	switch {
	case c == nil || len(c.Subcommands) > 0 && len(rest) > 0 && isWord(rest[0]):
		return noSuchCommand
	case len(c.Subcommands) > 0 || c.Name == "help":
		return ""
	}

	own, _, _ := strings.Cut(strings.Join(rest, " ")+" ", "-- ")
	for _, flag := range longFlag.FindAllStringSubmatch(own, -1) {
		if !offersFlag(app, c, flag[1]) {
			return "it has no flag --" + flag[1]
		}
	}
	return ""
}

func isWord(word string) bool {
	return strings.Trim(word, "abcdefghijklmnopqrstuvwxyz-") == "" && word[0] != '-'
}

// CheckSource fails unless each command of the program that a string in the source under root names exists under
// its current name, with its flags and help topics. A node doesn't know which command prints its message, so such a
// message must also name the command that each of its flags belongs to.
func CheckSource(t *testing.T, program command.Program, root string) {
	t.Helper()
	app, checked := program.App(command.Streams{}), 0
	name := cmp.Or(program.Name, "licet")
	mention := regexp.MustCompile("(^|[`“\"]|: |\\b(?:[Rr]un|with|use|of|from) )" + name + " ([a-z][^`”\"\n|;:,)]*)")

	eachString(t, root, func(file, text string) {
		for _, found := range mention.FindAllStringSubmatch(flagAfterCall.ReplaceAllString(text, " $1`"), -1) {
			line := strings.TrimRight(strings.Split(found[2], ". ")[0], ".")
			if found[1] != "`" && calledBy(app, strings.Fields(line)[:1]) == nil {
				continue // a sentence about licet
			}

			checked++
			if fault := cmp.Or(CallFault(app, line), helpFault(t, program, line)); fault != "" {
				t.Errorf("%s: `%s %s`: %s", file, name, line, fault)
			}
		}

		isNodeMessage := name == "licet" && serverSource.MatchString(file) && strings.HasSuffix(text, ".")
		if isNodeMessage && len(strayFlags(app, nil, text)) > 0 {
			t.Errorf("%s: %q has a flag without its command", file, text)
		}
	})
	if checked == 0 {
		t.Error("the source names no command")
	}
}

// helpFault returns the error of a line that asks for help on something unknown.
func helpFault(t *testing.T, program command.Program, line string) string {
	t.Helper()
	words := strings.Fields(line)
	if words[0] != "help" || slices.ContainsFunc(words, func(word string) bool { return !isWord(word) }) {
		return ""
	}
	return ProgramRunner(program)(t, nil, words...).Err
}

// eachString visits the strings in the hand-written source of the programs. A sum of strings counts as one.
func eachString(t *testing.T, root string, visit func(file, text string)) {
	t.Helper()
	skipped := regexp.MustCompile(`^(\..|e2e|tools)|testdata|commandtest|_test\.go$|\.pb\.go$`)
	tree := os.DirFS(root)
	err := fs.WalkDir(tree, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || skipped.MatchString(name) || !strings.HasSuffix(name, ".go") {
			return err
		}

		file, err := parser.ParseFile(token.NewFileSet(), root+"/"+name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, text := range stringsIn(file) {
			visit(name, text)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func stringsIn(file *ast.File) (texts []string) {
	ast.Inspect(file, func(node ast.Node) bool {
		text, literals := joinLiterals(node)
		if literals > 0 && !strings.Contains(text, "\x00") { // a NUL marks the input of a hash
			texts = append(texts, text)
		}
		return literals == 0
	})
	return texts
}

// joinLiterals returns the value of a string or of a sum of strings, with X for each part that is no literal.
func joinLiterals(node ast.Node) (text string, literals int) {
	if sum, ok := node.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
		left, inLeft := joinLiterals(sum.X)
		right, inRight := joinLiterals(sum.Y)
		return left + right, inLeft + inRight
	}
	if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		value, _ := strconv.Unquote(literal.Value) // the parser has checked it
		return value, 1
	}
	return "X", 0
}
