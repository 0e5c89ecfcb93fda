// Package manual lets tests keep the generated parts of the manual in step with the code.
// `make manual` runs these tests with UPDATE_MANUAL=1, which rewrites the pages instead of checking them.
package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Read returns the text of a page. The name is relative to the directory docs.
func Read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(pathOf(t, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Check fails unless the page has exactly this text.
func Check(t *testing.T, name, want string) {
	t.Helper()
	got := Read(t, name)
	switch {
	case got == want:
	case os.Getenv("UPDATE_MANUAL") == "":
		t.Errorf("docs/%s is out of date: run `make manual`. The first new line would be:\n%s", name, firstNewLine(got, want))
	default:
		if err := os.WriteFile(pathOf(t, name), []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// CheckSections fails unless the page has each text between the comments "NAME" and "end of NAME".
func CheckSections(t *testing.T, name string, sections map[string]string) {
	t.Helper()
	want := Read(t, name)
	for mark, text := range sections {
		begin := "<!-- " + mark + " -->\n"
		end := "<!-- end of " + mark + " -->"
		before, rest, _ := strings.Cut(want, begin)
		_, after, found := strings.Cut(rest, end)
		if !found {
			t.Fatalf("docs/%s has no section %s", name, mark)
		}
		want = before + begin + "\n" + strings.TrimSpace(text) + "\n\n" + end + after
	}
	Check(t, name, want)
}

// Table returns the heading of a Markdown table.
func Table(headings ...string) string {
	return Row(headings...) + strings.Repeat("| --- ", len(headings)) + "|\n"
}

// Row returns a row of a Markdown table.
func Row(cells ...string) string {
	row := "|"
	for _, cell := range cells {
		oneLine := strings.Join(strings.Fields(Text(cell)), " ")
		row += " " + strings.ReplaceAll(oneLine, "|", `\|`) + " |"
	}
	return row + "\n"
}

// Text keeps angle brackets and asterisks outside of code from being read as markup.
func Text(text string) string {
	// Code spans and ** are matched too, so that the characters in them stay unchanged.
	markup := regexp.MustCompile("`[^`]*`|\\*\\*|[<*]")
	return markup.ReplaceAllStringFunc(text, func(match string) string {
		switch match {
		case "<":
			return "&lt;"
		case "*":
			return `\*`
		}
		return match
	})
}

// firstNewLine returns the first line of current that differs from old.
func firstNewLine(old, current string) string {
	for line := range strings.Lines(current) {
		rest, same := strings.CutPrefix(old, line)
		if !same {
			return line
		}
		old = rest
	}
	return "none, because the page has too many lines"
}

// pathOf finds a page from the directory of any package.
func pathOf(t *testing.T, name string) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "mkdocs.yml")); err == nil {
			return filepath.Join(dir, "docs", name)
		}
	}
	t.Fatal("the test doesn't run inside the repository")
	return ""
}
