package licet_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestArchitectureNamesWhatExists keeps docs/internals/architecture.md true where a machine can tell:
// files that it names are there, and so is what it says is in them.
func TestArchitectureNamesWhatExists(t *testing.T) {
	text, err := os.ReadFile("docs/internals/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	named := regexp.MustCompile("(?:`([A-Za-z]+)`(?: in |, ))?`([a-z.][a-z0-9/_.-]*(?:\\.go|\\.yaml|/formats|/golden))`").
		FindAllStringSubmatch(string(text), -1)
	if named == nil {
		t.Fatal("no file found: the pattern no longer fits the text")
	}
	for _, m := range named {
		content, err := os.ReadFile(m[2])
		if info, statErr := os.Stat(m[2]); statErr == nil && info.IsDir() {
			continue
		}
		if err != nil {
			t.Error(err)
		} else if !strings.Contains(string(content), m[1]) {
			t.Errorf("%s has no %s", m[2], m[1])
		}
	}
}

// TestNamedTestsExist holds the page on testing to tests that exist.
func TestNamedTestsExist(t *testing.T) {
	var code strings.Builder
	err := filepath.WalkDir(".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		content, err := os.ReadFile(path)
		code.Write(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	text, err := os.ReadFile("docs/internals/testing.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile("`(Test[A-Za-z0-9]+)`").FindAllStringSubmatch(string(text), -1) {
		if !strings.Contains(code.String(), "\nfunc "+m[1]+"(t *testing.T)") {
			t.Errorf("docs/internals/testing.md names %s, which does not exist", m[1])
		}
	}
}

// TestLinks: what a page links to in this tree is there, and has the heading.
func TestLinks(t *testing.T) {
	known := map[string]map[string]bool{}
	for _, file := range append(manualPages(t), "README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`\]\(([^)\s]+)\)`).FindAllStringSubmatch(string(text), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			name, heading, _ := strings.Cut(m[1], "#")
			target := file
			if name != "" {
				target = filepath.Join(filepath.Dir(file), name)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s has a broken link: %v", file, err)
				continue
			}
			if heading != "" && known[target] == nil {
				known[target] = headings(t, target)
			}
			if heading != "" && !known[target][heading] {
				t.Errorf("%s: %s has no heading #%s", file, target, heading)
			}
		}
	}
}

// headings are those of a page as links name them: without marks, in lower case, with hyphens for spaces.
func headings(t *testing.T, file string) map[string]bool {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	text = regexp.MustCompile("(?ms)^```.*?^```$").ReplaceAll(text, nil)
	all := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(string(text), -1) {
		name := regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(strings.ToLower(m[1]), "")
		all[strings.ReplaceAll(name, " ", "-")] = true
	}
	return all
}

// manualPages returns the pages below docs.
func manualPages(t *testing.T) (pages []string) {
	t.Helper()
	for _, pattern := range []string{"docs/*.md", "docs/*/*.md"} {
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("%d pages match %s: %v", len(found), pattern, err)
		}
		pages = append(pages, found...)
	}
	return pages
}

func TestEveryPageIsListed(t *testing.T) {
	for _, index := range []string{"docs/README.md", "mkdocs.yml"} {
		text, err := os.ReadFile(index)
		if err != nil {
			t.Fatal(err)
		}
		for _, page := range manualPages(t) {
			link := "(" + strings.TrimPrefix(page, "docs/") + ")"
			if page != index && !strings.Contains(string(text), page) && !strings.Contains(string(text), link) {
				t.Errorf("%s doesn't list %s", index, page)
			}
		}
	}
}
