package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The tests run each page's sh fences from top to bottom in one shell, logged in to a new cluster of `licet dev`.
// A text fence after an sh fence is the expected output. HTML comments, which readers don't see, change that:
//
//	<!-- commands: PLACE -->                 where a section (##) runs; before the first section, the whole page
//	<!-- before: kill paris, wipe paris -->  what has happened to the nodes before the next fence
//	<!-- setup: COMMANDS -->                 what the reader has already; testdata/pages.sh has helpers for it
//	<!-- into: licet-dev/*.yaml -->          adds the next yaml fence to these configuration files
//	<!-- save: design.yaml -->               saves the next fence as this file
//	<!-- example: ExampleClient_Hold -->     the next go fence is part of this example in client/example_test.go
//	<!-- terminal: another -->               the next fence keeps running, and its output arrives gradually
//	<!-- repeat: until it succeeds -->       the next fence may fail at first on a busy machine
//	<!-- not run: REASON -->                 skips the next fence
//
// PLACE is one of the constants below, "not run: REASON", or "by TestName" if another test runs the section.
// TestPackageInstalled runs the sections for three machines. A command that fails says so: `# exits with status 3`.
const (
	placeNew      = "in a new cluster"
	placeSource   = "in the source"
	placeMachines = "on three machines"
)

var (
	places    = []string{placeNew, placeSource, placeMachines}
	directive = regexp.MustCompile(`^<!-- (commands|before|setup|into|save|example|terminal|repeat|not run): (.*) -->$`)
	// marks stand around what other tests write into a page.
	marks       = regexp.MustCompile(`^<!-- (end of )?[a-z]+ -->$`)
	indented    = regexp.MustCompile(`^(    |\t)`)
	nestedItem  = regexp.MustCompile(`^ +- `)
	preparation = regexp.MustCompile(`^(stop|kill|wipe|start) (all|[a-z0-9-]+)$`)
)

// section is a part of a page with commands.
type section struct {
	title, place string
	// excuse is why nothing of it is run here.
	excuse string
	fences []*fence
}

// fence is a block of a page.
type fence struct {
	page           string
	line           int
	language, text string
	before         []string
	setup          string
	into, save     string
	example        string
	terminal       bool
	repeat         bool
	// shown: it is what the commands before it show.
	shown bool
	// excuse is why it is not run.
	excuse string
}

func (f *fence) String() string {
	return fmt.Sprintf("%s:%d", strings.TrimPrefix(f.page, "../"), f.line)
}

// followed says whether a test does something with the fence. Others are there to be read.
func (f *fence) followed() bool {
	return f.excuse == "" && f.example == "" && (f.language == "sh" || f.shown || f.into != "" || f.save != "")
}

// given says whether a comment has told anything of the fence.
func (f *fence) given() bool {
	return f.before != nil || f.setup != "" || f.into != "" || f.save != "" || f.example != "" || f.terminal || f.repeat || f.excuse != ""
}

// pageReader reads a page line by line, so that nothing between two fences is overlooked.
type pageReader struct {
	name     string
	sections []*section
	// at is the part, next what has been said of the next fence, open the fence that is read.
	at         *section
	next, open *fence
	errs       []error
}

// readPage reads a page, or says everything that a test would not know how to follow.
func readPage(name, page string) ([]*section, error) {
	r := &pageReader{name: name, next: &fence{}, at: &section{}}
	r.sections = append(r.sections, r.at)
	n := 0
	for line := range strings.Lines(page) {
		n++
		r.line(n, strings.TrimSuffix(line, "\n"))
	}
	if r.open != nil {
		r.complain(r.open.line, "the fence has no end")
	}
	r.end(n)
	return r.sections, errors.Join(r.errs...)
}

func (r *pageReader) complain(line int, format string, args ...any) {
	r.errs = append(r.errs, fmt.Errorf("%s:%d: %s", strings.TrimPrefix(r.name, "../"), line, fmt.Sprintf(format, args...)))
}

func (r *pageReader) line(n int, text string) {
	title, heading := strings.CutPrefix(text, "## ")
	switch {
	case r.open != nil && text == "```":
		r.closeFence(n)
	case r.open != nil:
		r.open.text += text + "\n"
		if strings.HasPrefix(text, "#") && strings.Contains(text, "## ") {
			r.complain(n, "a heading within a fence: the one of line %d has no end", r.open.line)
		}
	case strings.HasPrefix(strings.TrimSpace(text), "```"), strings.HasPrefix(strings.TrimSpace(text), "~~~"):
		r.openFence(n, text)
	case indented.MatchString(text) && !nestedItem.MatchString(text):
		r.complain(n, "an indented block: put it into a fence")
	case heading:
		r.end(n)
		r.at = &section{title: title, excuse: r.sections[0].excuse}
		r.sections = append(r.sections, r.at)
	case strings.Contains(text, "<!--") && !marks.MatchString(text):
		r.directive(n, text)
	}
}

// end ends a part.
func (r *pageReader) end(line int) {
	if r.next.given() {
		r.complain(line, "a comment belongs to a fence, and none follows")
		r.next = &fence{}
	}
}

func (r *pageReader) openFence(n int, text string) {
	r.open, r.next = r.next, &fence{}
	f := r.open
	f.page, f.line, f.language = r.name, n, strings.TrimPrefix(text, "```")
	var last *fence
	if len(r.at.fences) > 0 {
		last = r.at.fences[len(r.at.fences)-1]
	}
	f.shown = f.language == "text" && last != nil && last.language == "sh" && last.excuse == ""
	switch {
	case r.at.excuse != "" || f.excuse != "":
	case f.language != "yaml" && f.into != "":
		r.complain(n, "only yaml goes into a configuration")
	case f.save != "" && (f.language == "sh" || f.shown):
		r.complain(n, "commands and their output can't be saved")
	case f.language != "go" && f.example != "":
		r.complain(n, "only go stands in examples")
	case !f.shown && last != nil && last.terminal:
		r.complain(n, "what the terminal of line %d shows must follow it, so that a test knows when to go on", last.line)
	}
}

func (r *pageReader) closeFence(n int) {
	if strings.TrimSpace(r.open.text) == "" {
		r.complain(n, "the fence is empty")
	}
	r.at.fences = append(r.at.fences, r.open)
	r.open = nil
}

func (r *pageReader) directive(n int, text string) {
	m := directive.FindStringSubmatch(text)
	if m == nil {
		r.complain(n, "%q is no comment that a test follows", text)
		return
	}
	switch m[1] {
	case "commands":
		excused := strings.HasPrefix(m[2], "not run: ") || strings.HasPrefix(m[2], "by Test")
		if !excused && !slices.Contains(places, m[2]) || r.at.place != "" || r.at.excuse != "" {
			r.complain(n, "commands %q: there are %q, \"not run: REASON\" and \"by TestName\", once a part", m[2], places)
		}
		if excused {
			r.at.excuse = m[2]
		} else {
			r.at.place = m[2]
		}
	case "before":
		r.next.before = strings.Split(m[2], ", ")
		for _, what := range r.next.before {
			if !preparation.MatchString(what) {
				r.complain(n, "no test knows how to prepare %q; it can stop, kill, wipe and start a node, or all", what)
			}
		}
	case "setup":
		r.next.setup = m[2]
	case "into":
		r.next.into = m[2]
	case "save":
		r.next.save = m[2]
		if !filepath.IsLocal(m[2]) {
			r.complain(n, "%s is not below the reader's directory", m[2])
		}
	case "example":
		r.next.example = m[2]
	case "not run":
		r.next.excuse = m[2]
	case "terminal":
		r.next.terminal = true
		if m[2] != "another" {
			r.complain(n, "a terminal is another one, not %q", m[2])
		}
	case "repeat":
		r.next.repeat = true
		if m[2] != "until it succeeds" {
			r.complain(n, "a fence is repeated until it succeeds, not %q", m[2])
		}
	}
}

var endsWith = regexp.MustCompile(`(?m)^(.*?) +# exits with status ([0-9]+)$`)

// checkedEnds has commands fail that do not end as the page says.
func checkedEnds(commands string) string {
	return endsWith.ReplaceAllString(commands,
		`status=0; { $1; } || status=$$?; [ $$status = $2 ] || { echo "it ended with $$status instead of $2"; false; }`)
}

// mustReadPage reads a page.
func mustReadPage(t *testing.T, name string) []*section {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	all, err := readPage(name, string(text))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// pages are README.md and all of docs/.
func pages(t *testing.T) []string {
	t.Helper()
	var names []string
	for _, pattern := range []string{"../docs/*.md", "../docs/*/*.md"} {
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("%d pages match %s: %v", len(found), pattern, err)
		}
		names = append(names, found...)
	}
	return append([]string{"../README.md"}, names...)
}

// pageName names a page's test, for example quick-start or reference-cli.
func pageName(file string) string {
	return strings.NewReplacer("../docs/", "", "../", "", "/", "-", ".md", "").Replace(file)
}

// TestPagesAreUnderstood: each command of each page is run by a test, or has its reason why not.
func TestPagesAreUnderstood(t *testing.T) {
	t.Parallel()
	for _, name := range pages(t) {
		t.Run(pageName(name), func(t *testing.T) { mustReadPage(t, name) })
	}
}

// TestExamplesInPages: Go in a page is that of an example, which compiles, and runs where it shows what comes out.
func TestExamplesInPages(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../client/example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range pages(t) {
		for _, s := range mustReadPage(t, name) {
			for _, f := range s.fences {
				if f.example == "" {
					continue
				}
				_, code, found := strings.Cut(string(text), "\nfunc "+f.example+"() {\n")
				code, _, _ = strings.Cut(code, "\n}\n")
				if !found || !strings.Contains(strings.ReplaceAll("\n"+code+"\n", "\n\t", "\n"), "\n"+f.text) {
					t.Errorf("%s is not in %s of client/example_test.go", f, f.example)
				}
			}
		}
	}
}

// TestPageReader: what no test would follow is an error of the page, so that nothing in it goes untested.
func TestPageReader(t *testing.T) {
	t.Parallel()
	const good = "# Page\n\n## Part\n\n<!-- commands: in a new cluster -->\n\n<!-- before: kill paris, wipe paris -->\n```sh\nlicet status\n```\n"
	sections, err := readPage("page.md", good)
	if err != nil || len(sections) != 2 || len(sections[1].fences) != 1 || len(sections[1].fences[0].before) != 2 {
		t.Fatalf("readPage = %v, %v; want 2 sections, the second with 1 code block and 2 steps before it",
			sections, err)
	}
	if _, err := readPage("page.md", "# Page\n<!-- commands: not run: a drawing -->\n## Part\n```\no-o\n```\n"); err != nil {
		t.Errorf("an excused page: %v", err)
	}
	for what, page := range map[string]string{
		"has no end":                         "## Part\n<!-- commands: in a new cluster -->\n```sh\nlicet status\n\n## Next\n",
		"indented block":                     good + "    licet status\n",
		"no test knows how to prepare":       good + "<!-- before: unplug lyon -->\n```sh\nlicet status\n```\n",
		"there are":                          "## Part\n<!-- commands: on a boat -->\n```sh\nlicet status\n```\n",
		"once a part":                        good + "<!-- commands: in a new cluster -->\n",
		"is no comment":                      good + "<!-- todo: more -->\n",
		"none follows":                       good + "<!-- before: stop lyon -->\n\n## Next\n",
		"only yaml":                          good + "<!-- into: a.yaml -->\n```sh\nlicet status\n```\n",
		"not below the reader's directory":   good + "<!-- save: ../a.yaml -->\n```yaml\nraft: {}\n```\n",
		"so that a test knows when to go on": good + "<!-- terminal: another -->\n```sh\nlicet top\n```\n```sh\nlicet status\n```\n",
		"is empty":                           good + "```sh\n```\n",
	} {
		if _, err := readPage("page.md", page); err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("%q is not complained of, but: %v\n%s", what, err, page)
		}
	}
}

// chance decides which node leads.
var chance = strings.NewReplacer("bordeaux", "(bordeaux|lyon|paris)", "lyon", "(bordeaux|lyon|paris)", "paris", "(bordeaux|lyon|paris)",
	"leader", "(leader|follower)", "follower", "(leader|follower)")

// varies is a part of a word that is another each time: a time, a hash, an id, a port, but no number that one would count.
var (
	varies  = regexp.MustCompile(`[0-9A-Za-z]*[0-9][0-9A-Za-z]*`)
	counted = regexp.MustCompile(`^[0-9]{1,3}[.,;:)]?$`)
)

// looksLike says whether output is as the page shows it, up to times, hashes and the like, spaces, and which node is which. A line …
// stands for any lines, and … within a line for any text.
func looksLike(shown, output string) bool {
	var pattern strings.Builder
	for line := range strings.Lines(shown) {
		if strings.TrimSpace(line) == "…" {
			pattern.WriteString(`(.*\n)*`)
			continue
		}
		pattern.WriteString(` *`)
		for i, word := range strings.Fields(line) {
			if i > 0 {
				pattern.WriteString(` +`)
			}
			pattern.WriteString(patternOf(word))
		}
		pattern.WriteString(` *\n`)
	}
	return regexp.MustCompile(`^` + pattern.String() + `$`).MatchString(output)
}

func patternOf(word string) string {
	if counted.MatchString(word) {
		return regexp.QuoteMeta(word)
	}
	parts := varies.Split(word, -1)
	for i, part := range parts {
		parts[i] = strings.ReplaceAll(chance.Replace(regexp.QuoteMeta(part)), "…", ".*")
	}
	return strings.Join(parts, varies.String())
}

func TestShownOutput(t *testing.T) {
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
	} {
		if got := looksLike(c.shown, c.output); got != c.want {
			t.Errorf("%q for %q: %v", c.output, c.shown, got)
		}
	}
}
