package ui

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/licet/licet/internal/humanize"
)

// A form that edits an object has hidden fields with its revision and initial values (rule E4). If a colleague
// has changed the object in the meantime, nothing is saved. The form is shown again with both sets of changes
// merged, and lists the colleague's changes.
const (
	RevisionField      = "revision"
	initialValuesField = "_shown"
)

// AddRevisionFields adds hidden fields with the form's revision and initial values. Like other input, they survive an
// expired session.
func (f *Form) AddRevisionFields() {
	if f.Revision == 0 {
		return
	}
	initialValues := url.Values{}
	for _, field := range f.Fields {
		if field.Parse != nil && field.Kind != "hidden" && field.Value != "" {
			initialValues.Set(field.Name, field.Value)
		}
	}
	f.AddText(initialValuesField, "", new(initialValues.Encode())).Kind = "hidden"
	f.AddText(RevisionField, "", new(fmt.Sprint(f.Revision))).Kind = "hidden"
}

// UpdateRevision replaces the submitted revision and initial values with the current ones.
func (f *Form) UpdateRevision(values url.Values) {
	for _, field := range f.Fields {
		if field.Name == RevisionField || field.Name == initialValuesField {
			values.Set(field.Name, field.Value)
		}
	}
}

// MergeConcurrentChanges applies the user's changes to the current values, and describes the colleague's changes in
// ConcurrentChanges. saved is true if the user made changes and all of them are already stored.
func (f *Form) MergeConcurrentChanges(values url.Values) (merged url.Values, saved bool) {
	initialValues, _ := url.ParseQuery(values.Get(initialValuesField)) // a malformed value counts as empty
	merged = maps.Clone(values)
	userEdited := false
	needsSaving := false
	for _, field := range f.Fields {
		if field.Parse == nil || field.Kind == "hidden" {
			continue
		}
		initial := initialValues.Get(field.Name)
		input := strings.ReplaceAll(strings.TrimSpace(values.Get(field.Name)), "\r", "")
		value := input
		switch {
		case initial == field.Value:
			// field.Value is the stored value, so the colleague hasn't changed this field.
		case field.Kind == "lines":
			value = mergeLines(initial, field.Value, input)
			f.ConcurrentChanges = append(f.ConcurrentChanges, field.describeListChange(initial))
		case input == initial || input == field.Value:
			value = field.Value
			f.ConcurrentChanges = append(f.ConcurrentChanges, field.describeChange(initial))
		default:
			f.ConcurrentChanges = append(f.ConcurrentChanges,
				field.describeChange(initial)+" You chose "+field.quoteValue(input)+", which would replace that.")
		}
		merged.Set(field.Name, value)
		userEdited = userEdited || input != initial
		needsSaving = needsSaving || value != field.Value
	}
	return merged, userEdited && !needsSaving
}

// quoteValue formats a value of the field for use in a sentence.
func (f *Field) quoteValue(value string) string {
	switch {
	case value == "" && f.Labels[value] == "":
		return "nothing"
	case f.Kind == "number":
		return fmt.Sprintf("%.20s", value)
	}
	return fmt.Sprintf("“%.300s”", cmp.Or(f.Labels[value], value))
}

func (f *Field) describeChange(initial string) string {
	switch {
	case f.Kind == "checkbox" && initial == "":
		return f.Label + ": they ticked it."
	case f.Kind == "checkbox":
		return f.Label + ": they unticked it."
	case initial == "" && f.Labels[initial] == "":
		return fmt.Sprintf("%s: they entered %s.", f.Label, f.quoteValue(f.Value))
	case f.Value == "" && f.Labels[f.Value] == "":
		return fmt.Sprintf("%s: they removed %s.", f.Label, f.quoteValue(initial))
	}
	return fmt.Sprintf("%s: they changed %s to %s.", f.Label, f.quoteValue(initial), f.quoteValue(f.Value))
}

func (f *Field) describeListChange(initial string) string {
	describe := func(verb string, lines []string) string {
		if len(lines) == 0 {
			return ""
		}
		return verb + humanize.AbbreviateList(lines)
	}
	added := describe("added ", subtractLines(f.Value, initial))
	removed := describe("removed ", subtractLines(initial, f.Value))
	changes := humanize.JoinNonEmpty(", and ", added, removed)
	return fmt.Sprintf("%s: they %s.", f.Label, cmp.Or(changes, "changed the order"))
}

// mergeLines adds to the present lines those that the user added, and drops those they removed.
func mergeLines(initial, current, input string) string {
	removed := subtractLines(initial, input)
	kept := subtractLines(current, strings.Join(removed, "\n"))
	added := subtractLines(input, initial+"\n"+current)
	return strings.Join(slices.Concat(kept, added), "\n")
}

// subtractLines returns the lines of a text that another does not have.
func subtractLines(text, other string) (lines []string) {
	excluded := map[string]bool{"": true}
	for line := range strings.Lines(other) {
		excluded[strings.TrimSpace(line)] = true
	}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if !excluded[line] {
			lines = append(lines, line)
		}
	}
	return lines
}
