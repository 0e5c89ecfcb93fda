// Overlay writes copies of a node's source files that count their steps, and the file overlay.json for
// `go test -overlay`. Run it in the repository's root. Its argument is the directory for these files.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"hash/crc32"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	counted = []string{"admin", "api", "cluster", "cmd/licet/server", "console", "fsm", "internal"}

	// An overlay can't change other modules, and changing the standard library would rebuild everything. So the caller
	// counts for these functions, which walk a list without calling back.
	walksArgument = regexp.MustCompile(
		`^(slices\.(Clone|Compact|Concat|Contains|Equal|Index|Max|Min|Reverse|Sort)|maps\.(Clone|Keys|Values))$`)
	returnsCopy = regexp.MustCompile(`\.(Keys|Values)$`)
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: overlay DIRECTORY")
	}
	if err := writeOverlay(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func writeOverlay(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}

	copies := map[string]string{}
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := withCounters(path)
		if err != nil {
			return err
		}
		copies[path] = filepath.Join(dir, strings.ReplaceAll(path, "/", "-")+".txt")
		return os.WriteFile(copies[path], source, 0o644)
	}
	for _, root := range counted {
		if err := filepath.WalkDir(root, visit); err != nil {
			return err
		}
	}

	text, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "overlay.json"), text, 0o644)
}

// withCounters returns a file's source with a counter for each line. The lines keep their numbers.
func withCounters(path string) ([]byte, error) {
	source, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}

	lines := positions.File(file.Pos())
	counters := fmt.Sprintf("_steps%x", crc32.ChecksumIEEE([]byte(path)))
	insert := map[token.Pos]string{file.Name.End(): `; import _steps "github.com/licet/licet/e2e/cost/steps"`}
	countRounds := func(body *ast.BlockStmt) {
		insert[body.Lbrace+1] += fmt.Sprintf("%s[%d].Add(1);", counters, lines.Line(body.Lbrace))
	}
	countElements := func(list ast.Expr) {
		insert[list.Pos()] += fmt.Sprintf("_steps.Walk(&%s[%d], ", counters, lines.Line(list.Pos()))
		insert[list.End()] += ")"
	}
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.FuncDecl:
			// The periodic check of rule D6 reads the whole state, and then pauses a thousand times as long. In virtual
			// time it takes no time, so it would never pause for long. And only the larger company has enough audit
			// rows to compress them, which multiplies the cost of reading one by a constant.
			if n.Name.Name == "CheckIfDue" || n.Name.Name == "packOlderRows" {
				insert[n.Body.Lbrace+1] += "return;"
			}
		case *ast.ForStmt:
			countRounds(n.Body)
		case *ast.RangeStmt:
			countRounds(n.Body)
		case *ast.FuncLit:
			countRounds(n.Body)
		case *ast.CallExpr:
			if name := types.ExprString(n.Fun); walksArgument.MatchString(name) {
				countElements(n.Args[0])
			} else if returnsCopy.MatchString(name) && len(n.Args) == 0 {
				countElements(n)
			}
		}
	}

	var out bytes.Buffer
	for offset, b := range source {
		out.WriteString(insert[lines.Pos(offset)])
		out.WriteByte(b)
	}
	fmt.Fprintf(&out, "\nvar %s [%d]_steps.Counter\n", counters, lines.LineCount()+1)
	fmt.Fprintf(&out, "func init() { _steps.Register(%q, %s[:]) }\n", path, counters)
	return out.Bytes(), nil
}
