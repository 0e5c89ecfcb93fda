package licet_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	fenced   = regexp.MustCompile("(?ms)^```.*?^```$")
	codeSpan = regexp.MustCompile("`([^`]+)`")
	// identifier is a name with or without qualifiers, such as lacksSeats or audit.total_bytes.
	identifier = regexp.MustCompile(`^[A-Za-z_]\w*(\.\w+)*(\(\))?$`)
	// compound finds the identifiers among other text: they have an underscore or an inner capital.
	compound = regexp.MustCompile(`[A-Za-z0-9]_[A-Za-z]|[a-z][A-Z]`)
	// placeholder stands for other text: PAYLOAD, licet_NUMBER_SECRET, or a prefix such as seat_.
	placeholder = regexp.MustCompile(`^[A-Z]+$|[a-z]_[A-Z]+(_|$)|_$`)
	// sourceFile ends the name of a file that can only be in the repository.
	sourceFile = regexp.MustCompile(`\.(go|proto|txtar|md)$`)
	// notSource matches what git, go, make and `licet dev` leave in a clone.
	notSource = regexp.MustCompile(`^(\.git|\.bin|\.vagrant|dist|site|licet|licet-.*|cover\.out|.*\.test)$`)
)

// foreignNames are rightly in the docs, although the repository doesn't have them.
var foreignNames = []string{
	"MonotonicLogStore", "VerifyLeader", // hashicorp/raft
	"SendAsApp", "ServicePrincipal", "MailboxPermission", // Exchange Online
	"AppData", "MaxRetentionSec", "SupplementaryGroups", "madvise", "perf", // Windows and Linux
	"licet_applications",                    // Compose puts the project's name before the network's
	"LoadBalancer", "externalTrafficPolicy", // Kubernetes
	"UnzipSizeLimit", "UnzipXMLSizeLimit", // excelize
	"tcp_bbr",    // Linux
	"HTTP_PROXY", // net/http
	"plist",      // macOS
}

// TestDocsNameWhatExists: the identifiers and paths that the docs set in backticks are in the repository.
func TestDocsNameWhatExists(t *testing.T) {
	root := os.DirFS(".")
	source := readSource(t, root)
	for _, page := range append(manualPages(t), "README.md", "CONTRIBUTING.md") {
		text, err := fs.ReadFile(root, page)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range source.missing(string(text)) {
			if !slices.Contains(foreignNames, name) {
				t.Errorf("%s names %s, which is not in the repository", page, name)
			}
		}
	}
}

// Messages and comments send their readers to pages of the manual, which must exist.
func TestMentionedPagesExist(t *testing.T) {
	root := os.DirFS(".")
	page, checked := regexp.MustCompile(`docs/[a-z/-]+\.md`), 0
	for _, name := range readSource(t, root).paths {
		text, err := fs.ReadFile(root, name)
		if err != nil || strings.Contains(name, "testdata/released") || name == "docs_names_test.go" {
			continue // directories, and files that may name other pages
		}
		for _, mentioned := range page.FindAllString(string(text), -1) {
			checked++
			if _, err := fs.Stat(root, mentioned); err != nil && !strings.HasSuffix(name, ".md") {
				t.Errorf("%s mentions a page that doesn't exist: %v", name, err)
			}
		}
	}
	if checked < 100 {
		t.Errorf("only %d mentions were found", checked)
	}
}

func TestMadeUpNamesAreFound(t *testing.T) {
	source := readSource(t, fstest.MapFS{
		"fsm/seat.go":  {Data: []byte("package fsm\n\n// oldName is gone.\nfunc lacksSeats() string { return \"pool_full\" }\n")},
		"docs/page.md": {Data: []byte("`wantOfSeats`")},
	})
	const good = "`lacksSeats`, `fsm.lacksSeats()`, `code: pool_full`, `fsm/seat.go`, `seat.go`, `fsm/*.go`, `go test ./fsm`, `/etc/licet`, `NAME`\n```\n`inFence`\n```\n"
	if got := source.missing(good); got != nil {
		t.Errorf("these exist or are not checked: %q", got)
	}
	got := source.missing("`wantOfSeats`, `oldName`, `fsm.gone`, `code: pool_empty`, `fsm/chair.go`, `fms/seat.go`, `go test ./fsm/gone`")
	want := []string{"wantOfSeats", "oldName", "gone", "pool_empty", "fsm/chair.go", "fms/seat.go", "fsm/gone"}
	if !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

// sourceIndex has the paths of a repository, and the words in its files.
type sourceIndex struct {
	paths []string
	words map[string]bool
}

// readSource takes no words from Markdown, Go's comment lines and this file, where a name can outlive its code.
func readSource(t *testing.T, root fs.FS) *sourceIndex {
	t.Helper()
	s := &sourceIndex{words: map[string]bool{}}
	err := fs.WalkDir(root, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if notSource.MatchString(name) {
			if e.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		s.paths = append(s.paths, name)
		if !e.Type().IsRegular() || path.Ext(name) == ".md" || name == "docs_names_test.go" {
			return nil
		}
		text, err := fs.ReadFile(root, name)
		for line := range strings.Lines(string(text)) {
			if path.Ext(name) == ".go" && strings.HasPrefix(strings.TrimSpace(line), "//") {
				continue
			}
			for _, word := range wordsOf(line) {
				s.words[word] = true
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func wordsOf(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool {
		return r != '_' && (r < '0' || r > '9') && (r < 'A' || r > 'Z') && (r < 'a' || r > 'z')
	})
}

// missing returns the names in a page that the repository lacks. Fences are left to the tests that run them.
func (s *sourceIndex) missing(page string) (names []string) {
	for _, span := range codeSpan.FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
		for field := range strings.FieldsSeq(span[1]) {
			if name := path.Clean(field); s.isPath(name) {
				if !s.hasPath(name) {
					names = append(names, name)
				}
				continue
			}
			for _, word := range wordsOf(field) {
				if !s.words[word] && !placeholder.MatchString(word) && (identifier.MatchString(span[1]) || compound.MatchString(word)) {
					names = append(names, word)
				}
			}
		}
	}
	return names
}

// isPath tells the repository's paths from those on a node or a desktop.
func (s *sourceIndex) isPath(name string) bool {
	top, _, below := strings.Cut(name, "/")
	return sourceFile.MatchString(name) || below && slices.Contains(s.paths, top)
}

// hasPath accepts wildcards, and a file's name without its directory.
func (s *sourceIndex) hasPath(pattern string) bool {
	return slices.ContainsFunc(s.paths, func(name string) bool {
		if !strings.Contains(pattern, "/") {
			name = path.Base(name)
		}
		matched, err := path.Match(pattern, name)
		return matched && err == nil
	})
}
