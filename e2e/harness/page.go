package harness

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The tests run each page's sh fences from top to bottom in one shell, logged in to a new cluster of `licet dev`.
// A text fence after an sh fence is the expected output, on a terminal of 100 columns in UTC. HTML comments, which
// readers don't see, change that:
//
//	<!-- commands: PLACE -->                 where a section (##) runs; before the first section, the whole page
//	<!-- before: kill paris, wipe paris -->  what has happened to the nodes before the next fence
//	<!-- setup: COMMANDS -->                 what the reader has already; runbook/testdata/pages.sh has helpers for it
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
	PlaceNew      = "in a new cluster"
	PlaceSource   = "in the source"
	PlaceMachines = "on three machines"
)

var (
	places    = []string{PlaceNew, PlaceSource, PlaceMachines}
	directive = regexp.MustCompile(`^<!-- (commands|before|setup|into|save|example|terminal|repeat|not run): (.*) -->$`)
	// marks stand around what other tests write into a page.
	marks       = regexp.MustCompile(`^<!-- (end of )?[a-z]+ -->$`)
	indented    = regexp.MustCompile(`^(    |\t)`)
	nestedItem  = regexp.MustCompile(`^ +- `)
	preparation = regexp.MustCompile(`^(stop|kill|wipe|start) (all|[a-z0-9-]+)$`)
)

// Section is a part of a page with commands.
type Section struct {
	Title, Place string
	// Excuse is why nothing of it is run here.
	Excuse string
	Fences []*Fence
}

// Fence is a block of a page.
type Fence struct {
	Page           string
	Line           int
	Language, Text string
	Before         []string
	Setup          string
	Into, Save     string
	Example        string
	Terminal       bool
	Repeat         bool
	// Shown: it is what the commands before it show.
	Shown bool
	// excuse is why it is not run.
	excuse string
}

func (f *Fence) String() string {
	return fmt.Sprintf("%s:%d", f.Page, f.Line)
}

// Followed says whether a test does something with the fence. Others are there to be read.
func (f *Fence) Followed() bool {
	return f.excuse == "" && f.Example == "" && (f.Language == "sh" || f.Shown || f.Into != "" || f.Save != "")
}

// given says whether a comment has told anything of the fence.
func (f *Fence) given() bool {
	return f.Before != nil || f.Setup != "" || f.Into != "" || f.Save != "" || f.Example != "" || f.Terminal ||
		f.Repeat || f.excuse != ""
}

// pageReader reads a page line by line, so that nothing between two fences is overlooked.
type pageReader struct {
	name     string
	sections []*Section
	// at is the part, next what has been said of the next fence, open the fence that is read.
	at         *Section
	next, open *Fence
	errs       []error
}

// ReadPage reads a page, or says everything that a test would not know how to follow.
func ReadPage(name, page string) ([]*Section, error) {
	r := &pageReader{name: name, next: &Fence{}, at: &Section{}}
	r.sections = append(r.sections, r.at)
	n := 0
	for line := range strings.Lines(page) {
		n++
		r.line(n, strings.TrimSuffix(line, "\n"))
	}
	if r.open != nil {
		r.complain(r.open.Line, "the fence has no end")
	}
	r.end(n)
	return r.sections, errors.Join(r.errs...)
}

func (r *pageReader) complain(line int, format string, args ...any) {
	r.errs = append(r.errs, fmt.Errorf("%s:%d: %s", r.name, line, fmt.Sprintf(format, args...)))
}

func (r *pageReader) line(n int, text string) {
	title, heading := strings.CutPrefix(text, "## ")
	switch {
	case r.open != nil && text == "```":
		r.closeFence(n)
	case r.open != nil:
		r.open.Text += text + "\n"
		if strings.HasPrefix(text, "#") && strings.Contains(text, "## ") {
			r.complain(n, "a heading within a fence: the one of line %d has no end", r.open.Line)
		}
	case strings.HasPrefix(strings.TrimSpace(text), "```"), strings.HasPrefix(strings.TrimSpace(text), "~~~"):
		r.openFence(n, text)
	case indented.MatchString(text) && !nestedItem.MatchString(text):
		r.complain(n, "an indented block: put it into a fence")
	case heading:
		r.end(n)
		r.at = &Section{Title: title, Excuse: r.sections[0].Excuse}
		r.sections = append(r.sections, r.at)
	case strings.Contains(text, "<!--") && !marks.MatchString(text):
		r.directive(n, text)
	}
}

// end ends a part.
func (r *pageReader) end(line int) {
	if r.next.given() {
		r.complain(line, "a comment belongs to a fence, and none follows")
		r.next = &Fence{}
	}
}

func (r *pageReader) openFence(n int, text string) {
	r.open, r.next = r.next, &Fence{}
	f := r.open
	f.Page, f.Line, f.Language = r.name, n, strings.TrimPrefix(text, "```")
	var last *Fence
	if len(r.at.Fences) > 0 {
		last = r.at.Fences[len(r.at.Fences)-1]
	}
	f.Shown = f.Language == "text" && last != nil && last.Language == "sh" && last.excuse == ""
	switch {
	case r.at.Excuse != "" || f.excuse != "":
	case f.Language != "yaml" && f.Into != "":
		r.complain(n, "only yaml goes into a configuration")
	case f.Save != "" && (f.Language == "sh" || f.Shown):
		r.complain(n, "commands and their output can't be saved")
	case f.Language != "go" && f.Example != "":
		r.complain(n, "only go stands in examples")
	case !f.Shown && last != nil && last.Terminal:
		r.complain(n, "what the terminal of line %d shows must follow it, so that a test knows when to go on", last.Line)
	}
}

func (r *pageReader) closeFence(n int) {
	if strings.TrimSpace(r.open.Text) == "" {
		r.complain(n, "the fence is empty")
	}
	r.at.Fences = append(r.at.Fences, r.open)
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
		if !excused && !slices.Contains(places, m[2]) || r.at.Place != "" || r.at.Excuse != "" {
			r.complain(n,
				"commands %q: there are %q, \"not run: REASON\" and \"by TestName\", once a part", m[2], places)
		}
		if excused {
			r.at.Excuse = m[2]
		} else {
			r.at.Place = m[2]
		}
	case "before":
		r.next.Before = strings.Split(m[2], ", ")
		for _, what := range r.next.Before {
			if !preparation.MatchString(what) {
				r.complain(n, "no test knows how to prepare %q; it can stop, kill, wipe and start a node, or all", what)
			}
		}
	case "setup":
		r.next.Setup = m[2]
	case "into":
		r.next.Into = m[2]
	case "save":
		r.next.Save = m[2]
		if !filepath.IsLocal(m[2]) {
			r.complain(n, "%s is not below the reader's directory", m[2])
		}
	case "example":
		r.next.Example = m[2]
	case "not run":
		r.next.excuse = m[2]
	case "terminal":
		r.next.Terminal = true
		if m[2] != "another" {
			r.complain(n, "a terminal is another one, not %q", m[2])
		}
	case "repeat":
		r.next.Repeat = true
		if m[2] != "until it succeeds" {
			r.complain(n, "a fence is repeated until it succeeds, not %q", m[2])
		}
	}
}

var endsWith = regexp.MustCompile(`(?m)^(.*?) +# exits with status ([0-9]+)$`)

// CheckedEnds has commands fail that do not end as the page says.
func CheckedEnds(commands string) string {
	return endsWith.ReplaceAllString(commands,
		`status=0; { $1; } || status=$$?; [ $$status = $2 ] || { echo "it ended with $$status instead of $2"; false; }`)
}

// MustReadPage reads a page by its path in the repository, such as docs/deploy.md.
func MustReadPage(t *testing.T, name string) []*Section {
	t.Helper()
	text, err := os.ReadFile(Source(name))
	if err != nil {
		t.Fatal(err)
	}
	all, err := ReadPage(name, string(text))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Pages are README.md and all of docs/.
func Pages(t *testing.T) []string {
	t.Helper()
	var names []string
	for _, pattern := range []string{"docs/*.md", "docs/*/*.md"} {
		found, err := fs.Glob(os.DirFS(Root), pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("%d pages match %s: %v", len(found), pattern, err)
		}
		names = append(names, found...)
	}
	return append([]string{"README.md"}, names...)
}

// PageName names a page's test, for example quick-start or reference-cli.
func PageName(file string) string {
	return strings.NewReplacer("docs/", "", "/", "-", ".md", "").Replace(file)
}

// chance decides which node leads.
var chance = strings.NewReplacer("bordeaux", "(bordeaux|lyon|paris)", "lyon", "(bordeaux|lyon|paris)",
	"paris", "(bordeaux|lyon|paris)", "leader", "(leader|follower)", "follower", "(leader|follower)")

// varies is a part of a word that is another each time: a time, a hash, an id, a port, but no number that one would
// count.
var (
	varies  = regexp.MustCompile(`[0-9A-Za-z]*[0-9][0-9A-Za-z]*`)
	counted = regexp.MustCompile(`^[0-9]{1,3}[.,;:)]?$`)
)

const elapsed = `(\d+\s+h\s+)?\d+\s+(s|min)\b`

// moments are the dates and relative times of a terminal. Each stands for any other of its kind.
var moments = map[string]*regexp.Regexp{
	"some day":      regexp.MustCompile(`\b\d\d?\s+(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\s+\d{4}\b`),
	"some time ago": regexp.MustCompile(`\b(just\s+now|` + elapsed + `\s+ago)\b`),
	"in some time":  regexp.MustCompile(`\bin\s+` + elapsed),
}

// wrappedLine is the length from which a line may have been wrapped, at a word that depends on the values in it.
const wrappedLine = 70

// LooksLike says whether output is as the page shows it, up to times, hashes and the like, spaces, where long lines
// wrap, and which node is which. A line … stands for any lines, and … within a line for any text.
func LooksLike(shown, output string) bool {
	for name, moment := range moments {
		shown, output = moment.ReplaceAllString(shown, name), moment.ReplaceAllString(output, name)
	}

	var pattern strings.Builder
	continues := false
	for line := range strings.Lines(shown) {
		if strings.TrimSpace(line) == "…" {
			pattern.WriteString(`(.*\n)*`)
			continue
		}

		space, end := ` +`, ` *\n`
		isLong := len(line) > wrappedLine
		if isLong || continues {
			space = `( +|\n *)`
		}
		continues = isLong
		if isLong {
			end = `( +| *\n)`
		}

		words := strings.Fields(line)
		for i, word := range words {
			words[i] = patternOf(word)
		}
		pattern.WriteString(` *` + strings.Join(words, space) + end)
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

// DevelopersPage is the manual's page on the libraries.
const DevelopersPage = "docs/libraries.md"

// VendorKeyLine is the line of base64 in the vendor's public key.
func (c *Cluster) VendorKeyLine() string {
	c.T.Helper()
	key, err := os.ReadFile(c.Path("vendor.pub"))
	if err != nil {
		c.T.Fatal(err)
	}
	return regexp.MustCompile(`(?m)^MC\S+`).FindString(string(key))
}

// FenceWith is the block of a page in which something stands.
func FenceWith(t *testing.T, page, what string) string {
	t.Helper()
	for _, part := range MustReadPage(t, page) {
		for _, f := range part.Fences {
			if strings.Contains(f.Text, what) {
				return f.Text
			}
		}
	}
	t.Fatalf("%s has no block with %s", page, what)
	return ""
}
