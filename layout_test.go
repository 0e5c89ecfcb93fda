package licet_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var positions = token.NewFileSet()

// sourceFiles returns the files of a package and of those below it, without tests, by their directory.
// It includes the files for other systems, and leaves out generated ones.
func sourceFiles(t *testing.T, root string) map[string][]*ast.File {
	t.Helper()
	files := map[string][]*ast.File{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if filepath.Base(path) == "testdata" || err == nil && entry.IsDir() && notSource.MatchString(path) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(positions, path, nil, parser.ParseComments)
		if err == nil && !ast.IsGenerated(file) {
			name := filepath.ToSlash(filepath.Dir(path))
			files[name] = append(files[name], file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// diagram is a diagram of docs/internals/architecture.md, whose title is the directory that it shows, or licet for
// the whole repository.
type diagram struct {
	root string
	// rows has the row of each name, counted from 1 at the top.
	rows map[string]int
}

func readDiagram(t *testing.T, root string) diagram {
	t.Helper()
	page, err := os.ReadFile("docs/internals/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	d := diagram{root: root, rows: map[string]int{}}
	title := root
	if root == "." {
		title = "licet"
	}
	box := regexp.MustCompile(`┌─ ` + title + ` [^└]*`).FindString(string(page))
	for i, row := range regexp.MustCompile(`(?m)^│ ([a-z0-9/ ]+)│$`).FindAllStringSubmatch(box, -1) {
		for name := range strings.FieldsSeq(row[1]) {
			if d.rows[name] != 0 {
				t.Errorf("the diagram of %s has %s twice", root, name)
			}
			d.rows[name] = i + 1
		}
	}
	return d
}

// nameOf returns the name that stands for a package in the diagram, or "" if the package is outside its directory.
func (d diagram) nameOf(pkg string) string {
	if d.root == "." {
		if d.rows[pkg] != 0 { // api/apiv1 has a row apart from its directory
			return pkg
		}
		name, _, _ := strings.Cut(pkg, "/")
		return name
	}
	if pkg == d.root {
		return filepath.Base(pkg)
	}
	below, ok := strings.CutPrefix(pkg, d.root+"/")
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(below, "internal/"), "/")
	return name
}

// The diagrams have each package once, and imports only go down in them.
func TestPackagesAreAsPictured(t *testing.T) {
	roots := []string{".", "admin", "api", "cluster", "console", "fsm", "internal", "internal/audit", "internal/report"}
	for _, root := range roots {
		d := readDiagram(t, root)
		unseen := maps.Clone(d.rows)
		for pkg, files := range sourceFiles(t, root) {
			name := d.nameOf(pkg)
			delete(unseen, name)
			if d.rows[name] == 0 && pkg != "." { // the root only embeds the manual
				t.Errorf("the diagram of %s lacks %s", root, name)
			}
			for _, file := range files {
				for _, spec := range file.Imports {
					other := d.nameOf(strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module))
					if other != name && d.rows[other] != 0 && d.rows[other] <= d.rows[name] {
						t.Errorf("%s imports %s, which is not below it in the diagram of %s", pkg, other, root)
					}
				}
			}
		}
		for name := range unseen {
			t.Errorf("the diagram of %s has %s, but there is no such package", root, name)
		}
	}
}

// A test in the wrong place, or without its directory's build tag, would run with the wrong target or not at all.
func TestEachEndToEndTestHasATarget(t *testing.T) {
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	if stray, _ := filepath.Glob("e2e/testdata/*.txtar"); stray != nil {
		t.Errorf("no test runs %v: move them to e2e/program/cli/testdata", stray)
	}

	err = fs.WalkDir(os.DirFS("e2e"), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		source, err := os.ReadFile("e2e/" + name)
		tagged := strings.HasPrefix(string(source), "//go:build suites")
		isSuite := regexp.MustCompile(`: suite/` + path.Dir(name) + `\s`).Match(makefile)
		switch {
		case path.Dir(name) == ".":
			t.Errorf("e2e/%s belongs in the directory of its subject", name)
		case tagged != isSuite:
			t.Errorf("e2e/%s: has the build tag suites: %v; a target runs it as a suite: %v", name, tagged, isSuite)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// A view has the methods of all Tables. Without a store.Writer, they can't change a collection. This test covers the
// two remaining ways: assigning to a field, and making a Writer.
func TestQueriesChangeNothing(t *testing.T) {
	isQuery := regexp.MustCompile(`^\*([Tt]ables|View)$`)
	queries := 0
	for _, files := range sourceFiles(t, "fsm") {
		for _, file := range files {
			for _, declaration := range file.Decls {
				f, ok := declaration.(*ast.FuncDecl)
				if !ok || f.Recv == nil || !f.Name.IsExported() ||
					!isQuery.MatchString(types.ExprString(f.Recv.List[0].Type)) {
					continue
				}
				queries++
				if change := changeIn(f); change != "" {
					t.Errorf("%s: %s has %s, so it belongs to a State", positions.Position(f.Pos()), f.Name, change)
				}
			}
		}
	}
	if queries < 400 {
		t.Errorf("found only %d queries", queries)
	}
}

// changeIn returns an expression with which a method changes its receiver, or "".
func changeIn(method *ast.FuncDecl) (change string) {
	for node := range ast.Preorder(method) {
		var targets []ast.Expr
		switch x := node.(type) {
		case *ast.AssignStmt:
			targets = x.Lhs
		case *ast.IncDecStmt:
			targets = []ast.Expr{x.X}
		case *ast.SelectorExpr:
			if text := types.ExprString(x); slices.Contains([]string{"base.Current", "store.Writer"}, text) {
				return text
			}
		}
		for _, target := range targets {
			for _, receiver := range method.Recv.List[0].Names {
				if text := types.ExprString(target); strings.HasPrefix(text, receiver.Name+".") {
					return text
				}
			}
		}
	}
	return ""
}

func TestUnpromisedPackagesSaySo(t *testing.T) {
	const sentence = "It is not a stable API."
	promised := []string{"api/apiv1", "client", "client/activation", "client/sale", "fsm/signed"}
	roots := []string{
		"admin", "api", "client", "cluster", "cmd", "config", "console", "e2e", "examples", "fsm", "transport",
	}
	for _, root := range roots {
		for pkg, files := range sourceFiles(t, root) {
			if files[0].Name.Name == "main" || strings.Contains(pkg, "/internal/") {
				continue
			}
			saysSo := slices.ContainsFunc(files, func(f *ast.File) bool {
				return strings.Contains(strings.Join(strings.Fields(f.Doc.Text()), " "), sentence)
			})
			if want := !slices.Contains(promised, pkg); saysSo != want {
				t.Errorf("the comment of %s says %q: %t, want %t", pkg, sentence, saysSo, want)
			}
		}
	}
}
