package e2e

import (
	"html"
	"regexp"
	"strings"
	"testing"
)

var (
	// unread is what nobody reads of a page, and what is meant for a terminal or a program.
	unread = regexp.MustCompile(`(?s)<(code|pre|datalist)\b.*?</(code|pre|datalist)>|` +
		`<textarea id="(?:copy|line)".*?</textarea>|<input type="hidden"[^>]*>`)
	Tags = regexp.MustCompile(`<input[^>]* value="([^"]*)"[^>]*>|<[^>]*>`)
	// jargonPattern matches a field's name or a code, the number that stands for never, and a count of bytes.
	jargonPattern = regexp.MustCompile(`(?:^|[\s(.])([a-z]+(?:_[a-z]+)+|36,?500|\d{7,}|\d{4,} (?:bytes|seconds))(?:$|[\s).,:;\[])`)
)

// Jargon returns what a page says in the words of programs.
func Jargon(page string) (found []string) {
	words := html.UnescapeString(Tags.ReplaceAllString(unread.ReplaceAllString(page, " "), " $1 "))
	for _, x := range jargonPattern.FindAllStringSubmatch(words, -1) {
		found = append(found, x[1])
	}
	return found
}

func TestJargonIsFound(t *testing.T) {
	page := `<p class="a_b">offer_ttl: no (not_included), 36500 is never.</p><input name="c_d" value="268435456"> <code>e_f</code> 1 Jan 2027`
	if got := strings.Join(Jargon(page), " "); got != "offer_ttl not_included 36500 268435456" {
		t.Errorf("jargon found %q, want the page's two identifiers and two raw numbers", got)
	}
}
