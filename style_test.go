package licet_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// hiddenSteps returns the lines on which an if or a switch begins with a statement that belongs on a line of its own.
func hiddenSteps(t *testing.T, name string, source []byte) (lines []int) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if ast.IsGenerated(file) {
		return nil
	}
	for node := range ast.Preorder(file) {
		var first ast.Stmt
		switch x := node.(type) {
		case *ast.IfStmt:
			first = x.Init
		case *ast.SwitchStmt:
			first = x.Init
		}
		if first != nil && !preparesCondition(first) {
			lines = append(lines, positions.Position(first.Pos()).Line)
		}
	}
	return lines
}

// preparesCondition reports whether a statement declares variables, or assigns the usual result of a check.
func preparesCondition(statement ast.Stmt) bool {
	assignment, ok := statement.(*ast.AssignStmt)
	if !ok {
		return false
	}
	last, ok := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident)
	return assignment.Tok == token.DEFINE || ok && slices.Contains([]string{"err", "ok", "refusal"}, last.Name)
}

// No linter that we use has this check.
func TestOneStepPerLine(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it parses all sources")
	}
	const sample = `package p
func f() {
	if err = g(); err != nil {}
	if x.done = true; x.n > 0 {}
	if g(); x.n > 0 {}
	switch x.n++; x.n {}
}`
	if got := hiddenSteps(t, "sample.go", []byte(sample)); !slices.Equal(got, []int{4, 5, 6}) {
		t.Fatalf("in the sample, the check finds lines %v", got)
	}
	for _, name := range readSource(t, os.DirFS(".")).paths {
		if !strings.HasSuffix(name, ".go") {
			continue
		}
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range hiddenSteps(t, name, source) {
			t.Errorf("%s:%d: put the statement before the semicolon on a line of its own", name, line)
		}
	}
}

var (
	textSearch = regexp.MustCompile(`^strings\.(Contains|Index|Cut|(Has|Cut|Trim)(Prefix|Suffix))$`)
	// messageName matches the expressions that usually hold a text for people.
	messageName = regexp.MustCompile(
		`(?i)(\.Error\(\)|detail|\.next|hint|message|reason|why|note|warning|sentence|advice|declined)\)?$`)
	wordLiteral = regexp.MustCompile("[\"`][^\"`]*[a-z]{3}.*[\"`]")
)

// searchedMessages are the searches for words in a message that have to stay, by file and reason.
var searchedMessages = map[string][]string{
	// These are the texts of other libraries, which have no error types.
	"client/error.go":                         {`"server gave HTTP response to HTTPS client"`},
	"cluster/node.go":                         {`"while dial"`},
	"cmd/licet/online/directory/directory.go": {`"timed out"`},
	"internal/humanize/humanize.go":           {`"day out of range"`},
	"internal/input/yamlfile/yamlfile.go":     {`"mapping value is not allowed"`},
	// A released node says only in words that an invitation is bad.
	"cmd/licet/install/join.go": {`"the token"`},
	// Explain is a released function that takes a text.
	"fsm/signed/document.go": {`" parts instead of 4"`, `" exceed the limit of "`},
	// The reason why a request is invalid is only text, because the log must not depend on it.
	"fsm/refusals/limit.go": {`" limit of "`, `"the limit is "`},
	// The name licet keeps its small letter at the start of a sentence.
	"admin/reportview/reportview.go": {`"licet "`},
}

// searchedWords returns the literals with words that a file searches for in messages.
func searchedWords(file *ast.File) (literals []string) {
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok || !textSearch.MatchString(types.ExprString(call.Fun)) {
			continue
		}
		text, words := types.ExprString(call.Args[0]), types.ExprString(call.Args[1])
		if messageName.MatchString(text) && wordLiteral.MatchString(words) {
			literals = append(literals, words)
		}
	}
	return literals
}

// Messages are reworded between releases, so code must go by error codes and facts.
func TestNoCodeReadsMessages(t *testing.T) {
	found := map[string][]string{}
	for _, root := range []string{
		"admin", "api", "client", "cluster", "cmd", "config", "console", "fsm", "internal", "transport",
	} {
		for dir, files := range sourceFiles(t, root) {
			if strings.HasSuffix(dir, "test") || strings.Contains(dir, "testsupport") {
				continue
			}
			for _, file := range files {
				found[filepath.ToSlash(positions.File(file.Pos()).Name())] = searchedWords(file)
			}
		}
	}

	for name, literals := range found {
		if !slices.Equal(literals, searchedMessages[name]) {
			t.Errorf("%s searches messages for %s, want %s: use a code or a fact",
				name, literals, searchedMessages[name])
		}
	}
}
