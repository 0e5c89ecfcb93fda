package console

import (
	"cmp"

	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// edit is a field whose value the visitor is about to replace. Of a list, it has the entries that go and that come.
type edit struct{ Label, Before, After string }

// edits compares what was sent with what the form began with.
func (f *form) edits() (all []edit) {
	for _, x := range f.Fields {
		if x.set == nil || x.Kind == "hidden" {
			continue
		}
		before, after := x.shows(x.was), x.shows(x.Value)
		if x.Kind == "lines" {
			gone := linesBeyond(x.was, x.Value)
			added := linesBeyond(x.Value, x.was)
			kept := len(linesBeyond(x.was, "")) - len(gone)
			before = x.showsLines(gone, kept)
			after = x.showsLines(added, kept)
		}
		if before != after {
			all = append(all, edit{x.Label, before, after})
		}
	}
	return all
}

// shows is a value of the field as a table has it.
func (x *field) shows(value string) string {
	if x.Kind == "checkbox" {
		return humanize.YesNo(value != "")
	}
	return cmp.Or(x.Words[value], value, "not set")
}

// showsLines leaves nothing out of a change, so that its confirmation covers all of it.
func (x *field) showsLines(changed []string, kept int) string {
	if kept > 0 {
		changed = append(changed, noun.FormatValue(kept)+" unchanged")
	}
	return x.shows(humanize.JoinNonEmpty(", ", changed...))
}
