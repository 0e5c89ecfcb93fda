package noun

import (
	"maps"
	"slices"

	"github.com/licet/licet/internal/humanize"
)

// countIfAny returns a text such as "2 seats", or "" if n is 0.
func countIfAny[N int | uint32 | uint64](n N, singular string) string {
	if n == 0 {
		return ""
	}
	return humanize.Plural(n, singular)
}

// labelled returns "label value", or "" if the value is empty.
func labelled(label, value string) string {
	if value == "" {
		return ""
	}
	return label + " " + value
}

// withRemark returns "text (remark)", or only the text if the remark is empty.
func withRemark(text, remark string) string {
	if remark == "" {
		return text
	}
	return text + " (" + remark + ")"
}

func sortedKeys[M ~map[string]V, V any](m M) []string { return slices.Sorted(maps.Keys(m)) }
