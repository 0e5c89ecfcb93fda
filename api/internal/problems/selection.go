package problems

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/internal/humanize"
)

// KnownValues returns a sentence that says what a request could select in place of a condition that matches nothing, or
// "". known has the conditions that some resource satisfies, in order.
func KnownValues(unmatched string, known []string) string {
	key, _, _ := strings.Cut(unmatched, "=")
	key = strings.TrimRight(key, "!~")
	var keys, conditions []string
	for _, condition := range known {
		name, _, _ := strings.Cut(condition, "=")
		keys = append(keys, name)
		if name == key {
			conditions = append(conditions, condition)
		}
	}
	switch {
	case len(conditions) > 0:
		return " Its seats have " + humanize.AbbreviateList(conditions) + "."
	case len(keys) > 0 && key != selection.NameKey:
		return " Its seats have values for " + humanize.AbbreviateList(slices.Compact(keys)) + "."
	}
	return ""
}
