package main

import (
	"bytes"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestWhichTestsAreLong(t *testing.T) {
	const plain = "package p; func TestPlain() { helper() }; func helper() {}; "
	for _, c := range []struct {
		what, source, want string
		isWhole            bool
	}{
		{what: "nothing"},
		{what: "a guard", source: "func TestA() { if testing.Short() {} }", want: "TestA"},
		{what: "a property", source: "func FuzzA() { rapid.MakeFuzz(nil) }", want: "FuzzA"},
		{what: "helpers", source: "func TestA() { a() }; func a() { b() }; func b() { rapid.Check() }", want: "TestA"},
		{what: "a table", source: "func TestA() { _ = all }; var all = []any{testing.Short}", want: "TestA"},
		{
			what:   "a method",
			source: "func TestA() { serve(outer{}) }; type outer struct{ *x }; func (*x) m() { testing.Short() }",
			want:   "TestA",
		},
		{what: "TestMain", source: "func TestMain() { testing.Short() }", want: "TestPlain", isWhole: true},
		{what: "a plain TestMain", source: "func TestMain() { helper() }"},
	} {
		g := newGraph()
		if err := g.addFile("p_test.go", plain+c.source); err != nil {
			t.Fatal(err)
		}
		if tests, isWhole := g.longTests(); strings.Join(tests, " ") != c.want || isWhole != c.isWhole {
			t.Errorf("%s: the long tests are %q, and the package runs whole: %t", c.what, tests, isWhole)
		}
	}
}

// The graph has only a package's own test files, and knows imports only by their usual names.
func TestNoShortenerIsHidden(t *testing.T) {
	renamed := regexp.MustCompile(`(?m)^(\t|import )[\w.]+ "(testing|pgregory.net/rapid)"$`)
	repository := os.DirFS("../..")
	err := fs.WalkDir(repository, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", ".bin", "e2e/long"}, path):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go"):
			return nil
		}

		source, err := fs.ReadFile(repository, path)
		if renamed.Match(source) {
			t.Errorf("%s must import testing and rapid under their own names", path)
		}
		for _, name := range shorteners {
			if !strings.HasSuffix(path, "_test.go") && bytes.Contains(source, []byte(name)) {
				t.Errorf("%s uses %s, which `make test-long` finds only in test files", path, name)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
