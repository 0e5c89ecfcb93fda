// Long finds the long tests, which are those that -short skips or shortens. `make test-long` runs them in full.
//
//	long list PACKAGE...        prints each long test after its package
//	long exec PROGRAM FLAG...   runs the long tests of the package in this directory; it is for go test -exec
//
// A test is long if it can reach testing.Short, or a property of rapid, which tries fewer cases under -short. If
// TestMain can, all tests of its package are long, and the package runs without a filter.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

func main() {
	log.SetFlags(0)
	var err error
	switch args := os.Args[1:]; {
	case len(args) > 1 && args[0] == "list":
		err = list(args[1:])
	case len(args) > 1 && args[0] == "exec":
		err = execute(args[1], args[2:])
	default:
		log.Fatal("usage: long list PACKAGE... | long exec PROGRAM FLAG...")
	}
	if err != nil {
		log.Fatal(err)
	}
}

func list(patterns []string) error {
	packages, err := load(patterns...)
	for _, pkg := range packages {
		for _, test := range pkg.longTests {
			fmt.Println(pkg.ImportPath, test)
		}
	}
	return err
}

func execute(program string, flags []string) error {
	packages, err := load(".")
	if err != nil {
		return err
	}

	args := []string{program}
	if pkg := packages[0]; !pkg.isWhole {
		args = append(args, "-test.run=^("+strings.Join(pkg.longTests, "|")+")$")
	}
	return syscall.Exec(program, append(args, flags...), os.Environ())
}

// testedPackage is what `go list` says about a package, and what its test files show.
type testedPackage struct {
	ImportPath, Dir           string
	TestGoFiles, XTestGoFiles []string

	longTests []string
	isWhole   bool
}

func load(patterns ...string) ([]testedPackage, error) {
	args := append([]string{"list", "-find", "-json=ImportPath,Dir,TestGoFiles,XTestGoFiles"}, patterns...)
	cmd := exec.CommandContext(context.Background(), "go", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}

	var packages []testedPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var pkg testedPackage
		if err := decoder.Decode(&pkg); err != nil {
			return nil, err
		}
		graph := newGraph()
		for _, name := range slices.Concat(pkg.TestGoFiles, pkg.XTestGoFiles) {
			if err := graph.addFile(filepath.Join(pkg.Dir, name), nil); err != nil {
				return nil, err
			}
		}
		pkg.longTests, pkg.isWhole = graph.longTests()
		packages = append(packages, pkg)
	}
	return packages, nil
}
