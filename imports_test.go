// Package licet_test checks which package may import which, and that the manual names only what
// exists.
package licet_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/licet/licet/"

// pure is the part of the standard library that knows neither the machine nor the time (rule D1).
// TestPure in fsm checks how package time is used.
const pure = `bufio bytes cmp compress/flate crypto crypto/ed25519 crypto/sha256 crypto/x509 encoding/base64
	encoding/binary encoding/hex encoding/json encoding/pem errors fmt hash hash/crc32 hash/fnv io iter maps math math/bits
	net/netip regexp slices sort strconv strings sync time unicode unicode/utf8`

// server are the packages that only a node needs.
const server = "api api/scim cluster/... transport cmd/licet/server"

// rules are lists of import paths, ours without the module. A path that ends in /... includes all
// packages below it.
var rules = []struct {
	packages, except string
	// only limits their direct imports; never forbids an import, however indirect.
	only, never string
	// direct limits never to direct imports.
	direct bool
	why    string
}{
	{
		packages: "fsm/...", except: "fsm/fsmpb", only: pure + " fsm/... google.golang.org/protobuf/... github.com/tidwall/btree",
		why: "the state machine must compute the same bytes everywhere (rule D1)",
	},
	{packages: "fsm/signed", only: pure, why: "applications verify documents with it and the standard library alone"},
	{
		packages: "client/... api/apiv1 examples/...",
		never:    server + " fsm fsm/base fsm/fsmpb config google.golang.org/... github.com/hashicorp/...",
		why:      "third parties build on the client, so it brings no server with it",
	},
	{
		packages: "cmd/licet-seat", never: server + " fsm fsm/base fsm/fsmpb config google.golang.org/... github.com/hashicorp/...",
		why: "vendors ship the program for desktops, so it is small and has neither a server nor the state machine",
	},
	{packages: "internal/...", never: server + " cmd/...", why: "these work without a node; the console is a client, not a back door"},
	{packages: "api/...", never: "cluster/... config cmd/...", why: "the API declares what it needs of a node, and is tested without one"},
	{packages: "cluster/...", never: "api/... config cmd/...", why: "a node knows neither its API nor its configuration file"},
	{packages: "transport config", never: "api/... cluster/... fsm/...", why: "they know nothing of what they carry"},
	{
		packages: "cmd/licet/command/... cmd/licet/online/contracts cmd/licet/online/seats cmd/licet/online/seatrequest " +
			"cmd/licet/run cmd/licet/offline/...",
		except: "cmd/licet/offline/certs cmd/licet/offline/datadir", never: server,
		why: "a change of the server must not rebuild these commands",
	},
	{
		packages: "...", except: "cluster/... e2e/company", direct: true,
		never: "github.com/hashicorp/raft/... github.com/hashicorp/raft-autopilot github.com/hashicorp/raft-boltdb/... github.com/hashicorp/memberlist",
		why:   "only the cluster knows Raft and gossip; the generator of a company writes a snapshot",
	},
	{packages: "cmd/...", never: "e2e/... internal/testsupport/fsmtest", why: "tests and their generators are not shipped"},
	{packages: "...", never: "github.com/armon/go-metrics", why: "Raft's metrics would go there, where nobody reads them"},
}

func matches(patterns, name string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		parent, all := strings.CutSuffix(pattern, "...")
		return name == pattern || all && strings.HasPrefix(name+"/", parent)
	})
}

func TestImports(t *testing.T) {
	const format = `{{.ImportPath}}|{{join .Imports " "}}|{{join .Deps " "}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-tags", "hashicorpmetrics", "-f", format, "./...").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rules {
		checked := 0
		for line := range strings.Lines(strings.ReplaceAll(string(out), module, "")) {
			parts := strings.Split(line, "|")
			name, imports, deps := parts[0], strings.Fields(parts[1]), strings.Fields(parts[2])
			if !matches(r.packages, name) || matches(r.except, name) {
				continue
			}
			checked++
			for _, dep := range deps {
				direct := slices.Contains(imports, dep)
				if direct && r.only != "" && !matches(r.only, dep) || (direct || !r.direct) && matches(r.never, dep) {
					t.Errorf("%s must not depend on %s: %s", name, dep, r.why)
				}
			}
		}
		if checked == 0 {
			t.Errorf("no package matches %q", r.packages)
		}
	}
}

// sourceFiles returns the files of a package and of those below it, without tests, by the name of their directory.
// It includes the files for other systems, and leaves out generated ones.
func sourceFiles(t *testing.T, root string) map[string][]*ast.File {
	t.Helper()
	files := map[string][]*ast.File{}
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err == nil && !ast.IsGenerated(file) {
			name := filepath.Base(filepath.Dir(path))
			files[name] = append(files[name], file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// pictureRows returns the rows of the picture in docs/internals/architecture.md that has a package.
func pictureRows(t *testing.T, name string) (rows []string) {
	t.Helper()
	text, err := os.ReadFile("docs/internals/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	picture := regexp.MustCompile(`┌[^└]*│ ` + name + ` [^└]*`).FindString(string(text))
	for _, row := range regexp.MustCompile(`(?m)^│ ([a-z ]+)│$`).FindAllStringSubmatch(picture, -1) {
		rows = append(rows, row[1])
	}
	return rows
}

// The pictures of the node and of the state machine have each package once, and imports only go down in them.
func TestPackagesAreAsPictured(t *testing.T) {
	for root, pictured := range map[string]string{"cluster": "cluster cluster/internal/...", "fsm": "fsm/..."} {
		files := sourceFiles(t, root)
		rows := map[string]int{}
		for i, row := range pictureRows(t, root) {
			for name := range strings.FieldsSeq(row) {
				if files[name] == nil || rows[name] != 0 {
					t.Errorf("the picture of %s has %s twice, or there is no such package", root, name)
				}
				rows[name] = i + 1
			}
		}
		for name, list := range files {
			if rows[name] == 0 {
				t.Errorf("the picture of %s lacks %s", root, name)
			}
			for _, file := range list {
				for _, spec := range file.Imports {
					path, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module)
					other := filepath.Base(path)
					if ours && matches(pictured, path) && rows[other] <= rows[name] {
						t.Errorf("%s imports %s, which is not below it in the picture of %s", name, other, root)
					}
				}
			}
		}
	}
}

// A type with too many methods has more than one job. Embedding another of the node's types hides
// nothing, because its methods count too.
func TestNodeHasNoLargeType(t *testing.T) {
	const most = 60
	own, embeds := map[string]int{}, map[string][]string{}
	for pkg, list := range sourceFiles(t, "cluster") {
		for _, file := range list {
			for node := range ast.Preorder(file) {
				switch x := node.(type) {
				case *ast.FuncDecl:
					if x.Recv != nil {
						own[typeName(pkg, x.Recv.List[0].Type)]++
					}
				case *ast.TypeSpec:
					embeds[typeName(pkg, x.Name)] = embedded(pkg, x.Type)
				}
			}
		}
	}
	if own["cluster.Node"] == 0 {
		t.Fatal("no methods of cluster.Node were found")
	}
	var methods func(name string) int
	methods = func(name string) int {
		count := own[name]
		for _, inner := range embeds[name] {
			count += methods(inner)
		}
		return count
	}
	for name := range embeds {
		if count := methods(name); count > most {
			t.Errorf("%s has %d methods, more than %d: give a part of its work a type of its own", name, count, most)
		}
	}
}

// embedded returns the types that a struct embeds.
func embedded(pkg string, typ ast.Expr) (names []string) {
	if s, ok := typ.(*ast.StructType); ok {
		for _, field := range s.Fields.List {
			if field.Names == nil {
				names = append(names, typeName(pkg, field.Type))
			}
		}
	}
	return names
}

// typeName returns a type's name with its package, and without a star or type parameters.
func typeName(pkg string, typ ast.Expr) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(types.ExprString(typ), "*"), "[")
	if strings.Contains(name, ".") {
		return name
	}
	return pkg + "." + name
}
