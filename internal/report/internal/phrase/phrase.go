// Package phrase builds parts of the sentences in reports.
package phrase

import "strings"

// JoinAnd joins the parts of a sentence as "a, b and c".
func JoinAnd(parts []string) string {
	last := len(parts) - 1
	if last < 1 {
		return strings.Join(parts, "")
	}
	return strings.Join(parts[:last], ", ") + " and " + parts[last]
}

// FirstSentence returns a text up to the end of its first sentence.
func FirstSentence(text string) string { return strings.TrimSpace(strings.SplitAfter(text, ". ")[0]) }
