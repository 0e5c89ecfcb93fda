// Command overlay builds variants of licet for tests, without touching its sources. A variant has a deliberate bug that
// the tests should find (a mutation, from mutations.go), or size limits that are small enough for a test to reach
// (bounds.go). The command writes the changed files into a directory, with an overlay.json for go build's -overlay.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// edit replaces the text old, which must occur exactly once in a file, with the text next. file is a path in the
// repository. For a dependency, it is the module's name, a space, and the path in that module.
type edit struct{ file, old, next string }

func main() {
	mutation := flag.String("mutation", "", "add this fault, to see whether simulations find it")
	list := flag.Bool("mutations", false,
		"print which faults there are, and the test that is to find each if simulations are not, and do nothing else")
	small := flag.Bool("small", false, "make the bounds of the state machine small")
	flag.Parse()
	if *list {
		for _, m := range mutations {
			fmt.Printf("%s\t%s\n", m.name, m.test)
		}
		return
	}
	nothingToChange := *mutation == "" && !*small
	if nothingToChange || flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: overlay -mutations | overlay [-small] [-mutation NAME] DIRECTORY")
		os.Exit(2)
	}
	if err := buildOverlay(flag.Arg(0), *mutation, *small); err != nil {
		fmt.Fprintln(os.Stderr, "overlay:", err)
		os.Exit(1)
	}
}

// runGo runs the go command and returns its output.
func runGo(args ...string) (string, error) {
	output, err := exec.Command("go", args...).Output() //nolint:noctx // it ends with this process
	return strings.TrimSpace(string(output)), err
}

// buildOverlay writes the changed source files and overlay.json into dir.
func buildOverlay(dir, mutation string, small bool) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	root, err := runGo("list", "-m", "-f", "{{.Dir}}")
	if err != nil {
		return err
	}
	changed := map[string]string{}
	if mutation != "" {
		if err := mutate(dir, root, changed, mutation); err != nil {
			return err
		}
	}
	if small {
		if err := shrinkBounds(filepath.Join(root, "fsm"), changed); err != nil {
			return err
		}
	}
	return saveOverlay(dir, changed)
}

// apply makes the edit in memory. changed maps paths to their new contents; a file's first edit reads it from disk.
func (e edit) apply(changed map[string]string, path string) error {
	if changed[path] == "" {
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		changed[path] = string(text)
	}
	if n := strings.Count(changed[path], e.old); n != 1 {
		return fmt.Errorf("%q is %d times in %s", e.old, n, path)
	}
	changed[path] = strings.Replace(changed[path], e.old, e.next, 1)
	return nil
}

// mutate applies the edits of the named mutation. Changed files of the repository go into changed.
func mutate(dir, root string, changed map[string]string, name string) error {
	i := slices.IndexFunc(mutations, func(m mutation) bool { return m.name == name })
	if i < 0 {
		return fmt.Errorf("there is no mutation %q", name)
	}
	for _, e := range mutations[i].edits {
		module, file, inDependency := strings.Cut(e.file, " ")
		if inDependency {
			if err := mutateModule(dir, module, edit{file, e.old, e.next}); err != nil {
				return err
			}
			continue
		}
		if err := e.apply(changed, filepath.Join(root, e.file)); err != nil {
			return err
		}
	}
	return nil
}

// mutateModule edits a file of a dependency. An overlay can't replace such a file, so it edits a copy of the module.
func mutateModule(dir, module string, e edit) error {
	copied := filepath.Join(dir, "module")
	if _, err := os.Stat(copied); err != nil { // no earlier edit has made the copy
		if err := copyModule(dir, module, copied); err != nil {
			return err
		}
	}
	path := filepath.Join(copied, e.file)
	changed := map[string]string{}
	if err := e.apply(changed, path); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(changed[path]), 0o600)
}

// copyModule copies a dependency, and writes a go.mod and go.sum into dir with which `go build -modfile` uses the copy.
func copyModule(dir, module, copied string) error {
	root, err := runGo("list", "-m", "-f", "{{.Dir}}", module)
	if err != nil {
		return err
	}
	if err := os.CopyFS(copied, os.DirFS(root)); err != nil {
		return err
	}
	goMod, err := runGo("env", "GOMOD")
	if err != nil {
		return err
	}
	text, err := os.ReadFile(goMod)
	if err != nil {
		return err
	}
	sums, err := os.ReadFile(filepath.Join(filepath.Dir(goMod), "go.sum"))
	if err != nil {
		return err
	}
	text = fmt.Appendf(text, "\nreplace %s => %s\n", module, copied)
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "go.mod"), text, 0o600),
		os.WriteFile(filepath.Join(dir, "go.sum"), sums, 0o600),
	)
}

// saveOverlay writes the changed files and the overlay that names them.
func saveOverlay(dir string, changed map[string]string) error {
	replace := map[string]string{}
	for path, text := range changed {
		copyPath := filepath.Join(dir, strings.ReplaceAll(strings.Trim(path, "/"), "/", "_"))
		if err := os.WriteFile(copyPath, []byte(text), 0o600); err != nil {
			return err
		}
		replace[path] = copyPath
	}
	text, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "overlay.json"), text, 0o600)
}
