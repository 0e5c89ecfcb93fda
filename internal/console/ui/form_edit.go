package ui

import (
	"cmp"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Edit is a change that the user is asked to confirm. For a list, Before has the removed entries and After the added
// ones.
type Edit struct{ Label, Before, After string }

// ChangedFields compares the submitted values with the form's initial values.
func (f *Form) ChangedFields() (edits []Edit) {
	for _, field := range f.Fields {
		if field.Parse == nil || field.Kind == "hidden" {
			continue
		}
		before := field.DisplayValue(field.initialValue)
		after := field.DisplayValue(field.Value)
		if field.Kind == "lines" {
			removed := subtractLines(field.initialValue, field.Value)
			added := subtractLines(field.Value, field.initialValue)
			initialLines := subtractLines(field.initialValue, "") // all lines that aren't blank
			kept := len(initialLines) - len(removed)
			before = field.displayLines(removed, kept)
			after = field.displayLines(added, kept)
		}
		if before != after {
			edits = append(edits, Edit{field.Label, before, after})
		}
	}
	return edits
}

// DisplayValue formats a value of the field for a table.
func (f *Field) DisplayValue(value string) string {
	if f.Kind == "checkbox" {
		return humanize.YesNo(value != "")
	}
	return cmp.Or(f.Labels[value], value, "not set")
}

// displayLines lists every changed line, so that the user confirms the whole change, and counts the others.
func (f *Field) displayLines(changed []string, kept int) string {
	if kept > 0 {
		changed = append(changed, noun.FormatValue(kept)+" unchanged")
	}
	return f.DisplayValue(humanize.JoinNonEmpty(", ", changed...))
}
