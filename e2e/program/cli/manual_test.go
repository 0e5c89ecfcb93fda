package cli

import (
	"os"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// TestPagesAreUnderstood: each command of each page is run by a test, or has its reason why not.
func TestPagesAreUnderstood(t *testing.T) {
	t.Parallel()
	for _, name := range Pages(t) {
		t.Run(PageName(name), func(t *testing.T) { MustReadPage(t, name) })
	}
}

// TestExamplesInPages: Go in a page is that of an example, which compiles, and runs where it shows what comes out.
func TestExamplesInPages(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(Source("client/example_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range Pages(t) {
		for _, s := range MustReadPage(t, name) {
			for _, f := range s.Fences {
				if f.Example == "" {
					continue
				}
				_, code, found := strings.Cut(string(text), "\nfunc "+f.Example+"() {\n")
				code, _, _ = strings.Cut(code, "\n}\n")
				if !found || !strings.Contains(strings.ReplaceAll("\n"+code+"\n", "\n\t", "\n"), "\n"+f.Text) {
					t.Errorf("%s is not in %s of client/example_test.go", f, f.Example)
				}
			}
		}
	}
}

// TestPageReader: what no test would follow is an error of the page, so that nothing in it goes untested.
func TestPageReader(t *testing.T) {
	t.Parallel()
	const good = "# Page\n\n## Part\n\n<!-- commands: in a new cluster -->\n\n<!-- before: kill paris, wipe paris -->\n```sh\nlicet status\n```\n"
	sections, err := ReadPage("page.md", good)
	if err != nil || len(sections) != 2 || len(sections[1].Fences) != 1 || len(sections[1].Fences[0].Before) != 2 {
		t.Fatalf("readPage = %v, %v; want 2 sections, the second with 1 code block and 2 steps before it",
			sections, err)
	}
	if _, err := ReadPage("page.md",
		"# Page\n<!-- commands: not run: a drawing -->\n## Part\n```\no-o\n```\n"); err != nil {
		t.Errorf("an excused page: %v", err)
	}
	for what, page := range map[string]string{
		"has no end": "## Part\n<!-- commands: in a new cluster -->\n" +
			"```sh\nlicet status\n\n## Next\n",
		"indented block":                   good + "    licet status\n",
		"no test knows how to prepare":     good + "<!-- before: unplug lyon -->\n```sh\nlicet status\n```\n",
		"there are":                        "## Part\n<!-- commands: on a boat -->\n```sh\nlicet status\n```\n",
		"once a part":                      good + "<!-- commands: in a new cluster -->\n",
		"is no comment":                    good + "<!-- todo: more -->\n",
		"none follows":                     good + "<!-- before: stop lyon -->\n\n## Next\n",
		"only yaml":                        good + "<!-- into: a.yaml -->\n```sh\nlicet status\n```\n",
		"not below the reader's directory": good + "<!-- save: ../a.yaml -->\n```yaml\nraft: {}\n```\n",
		"so that a test knows when to go on": good +
			"<!-- terminal: another -->\n```sh\nlicet top\n```\n```sh\nlicet status\n```\n",
		"is empty": good + "```sh\n```\n",
	} {
		if _, err := ReadPage("page.md", page); err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("%q is not complained of, but: %v\n%s", what, err, page)
		}
	}
}

func TestShownOutput(t *testing.T) {
	long := strings.Repeat("word ", 15)
	for _, c := range []struct {
		shown, output string
		want          bool
	}{
		{"key 12ab  of 3\n", "key 9f of 3\n", true},
		{"key 12ab of 3\n", "key 12ab of 4\n", false},
		{"key 12ab of 3\n", "key none of 3\n", false},
		{"key 12ab of 3\n", "key 12ab of 3\nand more\n", false},
		{"…\nand more\n", "key 12ab of 3\nand more\n", true},
		{"  indented\n", "    indented\n", true},
		{"{a … z}\n", "{a b c z}\n", true},
		{"{a … z}\n", "{a b c d}\n", false},
		{"paris leads\n", "lyon leads\n", true},
		{"paris leads\n", "lyon follows\n", false},
		{"…\nand more\n", "key 12ab of 3\nand less\n", false},
		{"ann  just now  in 4 min\n", "ann  1 h 5 min ago  in 59 s\n", true},
		{"ends in 4 min\n", "ends 4 min ago\n", false},
		{"lasts 4 min\n", "lasts 5 min\n", false},
		{"since 4 Jan 2027, 21:05\n", "since 28 Feb 2028, 09:00\n", true},
		{"since 4 Jan 2027, 21:05\n", "since 2027-01-04T21:05:00Z\n", false},
		{long + "one\n  two three\n", long + "one two\n  three\n", true},
		{long + "one\n  two three\n", long + "one\n  three\n", false},
		{"one\ntwo\n", "one two\n", false},
	} {
		if got := LooksLike(c.shown, c.output); got != c.want {
			t.Errorf("%q for %q: %v", c.output, c.shown, got)
		}
	}
}
