// Package phrase builds parts of the sentences in reports.
package phrase

import (
	"fmt"
	"strings"
)

// JoinAnd joins the parts of a sentence as "a, b and c".
func JoinAnd(parts []string) string {
	last := len(parts) - 1
	if last < 1 {
		return strings.Join(parts, "")
	}
	return strings.Join(parts[:last], ", ") + " and " + parts[last]
}

// CountOf returns a number with its noun, such as "1 seat" or "2 seats".
func CountOf[N int | uint64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
