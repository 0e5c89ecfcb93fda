package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/licet/licet/e2e/mutation/mutant"
)

const sample = `package main

const limit = 3

func f(a, b int) (n int) {
	if a < limit && b != 0 {
		n += a - b
	}
	return n
}
`

const caller = `package main

import "fmt"

func main() { fmt.Print(f(2, 1), f(3, 1), f(2, 0)) }
`

// Each mutant changes one thing, and without one the code is as it was.
func TestMutantsChangeOneThing(t *testing.T) {
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	pkg := &packages.Package{Fset: token.NewFileSet(), TypesInfo: info}
	file, err := parser.ParseFile(pkg.Fset, "f.go", sample, 0)
	must(t, err)
	pkg.Types, err = new(types.Config).Check("f", pkg.Fset, []*ast.File{file}, pkg.TypesInfo)
	must(t, err)
	source, all := rewrite(pkg, file, "f.go", []byte(sample), nil)

	dir := t.TempDir()
	program := filepath.Join(dir, "f.exe")
	mutatedFile, mainFile := filepath.Join(dir, "f.go"), filepath.Join(dir, "main.go")
	must(t, os.WriteFile(mutatedFile, source, 0o644))
	must(t, os.WriteFile(mainFile, []byte(caller), 0o644))
	if out, err := exec.Command("go", "build", "-o", program, mutatedFile, mainFile).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s\n%s", err, out, source)
	}

	var got []string
	for _, m := range append([]mutation{{kind: "none"}}, all...) {
		cmd := exec.Command(program)
		cmd.Env = append(os.Environ(), fmt.Sprint(mutant.Variable, "=", m.id))
		out, err := cmd.Output()
		must(t, err)
		got = append(got, fmt.Sprintf("%s %d: %s", m.kind, m.column, out))
	}
	want := []string{
		"none 0: 1 0 0", "negate 15: 0 2 2", "and-or 15: 1 2 2", "negate 7: 0 2 0", "boundary 7: 1 2 0",
		"negate 20: 0 0 2", "constant 23: 0 0 2", "sign 5: -1 0 0", "drop 3: 0 0 0", "sign 10: 3 0 0",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
