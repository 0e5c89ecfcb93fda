package console

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// A form that replaces something carries the revision and the values that it began with (rule E4).
// If a colleague was faster, nothing is saved. The form comes back with their changes and with what
// the visitor typed, and says which is which.
const revisionField, shownField = "revision", "_shown"

// overtaken is for a change that came between the console's own read and write.
const overtaken = "Somebody else changed this a moment ago, so nothing was saved. " +
	"Submit the form again to see their changes."

var (
	errMeanwhile = refuse(http.StatusPreconditionFailed,
		"Somebody else has changed this in the meantime, so nothing was saved. "+
			"The form now shows both their changes and yours. Check it and submit it again.")
	errDeleted = refuse(http.StatusPreconditionFailed,
		"Somebody else has deleted this in the meantime, so nothing was saved. Submit the form again to recreate it.")
)

// keepBase adds the hidden fields that say what the form began with. They keep what a browser
// sends, also through an ended session.
func (f *form) keepBase() {
	if f.revision == 0 {
		return
	}
	shown := url.Values{}
	for _, x := range f.Fields {
		if x.set != nil && x.Kind != "hidden" && x.Value != "" {
			shown.Set(x.Name, x.Value)
		}
	}
	f.line(shownField, "", new(shown.Encode())).Kind = "hidden"
	f.line(revisionField, "", new(fmt.Sprint(f.revision))).Kind = "hidden"
}

// advance bases what was sent on the present revision.
func (f *form) advance(sent url.Values) {
	for _, x := range f.Fields {
		if x.Name == revisionField || x.Name == shownField {
			sent.Set(x.Name, x.Value)
		}
	}
}

// rebase compares what the form began with and what is there now. It reports whether the visitor's
// change is saved already, as after a double click. Otherwise the form's writes name the revision.
func (v *visit) rebase(f *form, sent url.Values) (saved bool, err error) {
	if f.revision == 0 {
		return false, nil
	}
	// A form of an older node has no revision.
	began, _ := strconv.ParseUint(sent.Get(revisionField), 10, 64)
	began = cmp.Or(began, f.revision)
	v.ctx = client.WithRevision(v.ctx, began)
	switch {
	case began == f.revision:
		f.advance(sent)
		return false, nil
	case sent.Has("_id") && sent.Get("_confirms") == sent.Get("_id"):
		// The change may be the visitor's own, whose outcome is unknown. The cluster can tell.
		return false, nil
	case f.revision == client.AbsentRevision:
		f.advance(sent)
		f.read(sent)
		return false, errDeleted
	}
	merged, saved := f.merge(sent)
	if saved {
		v.flash("Your changes have already been saved.")
		return true, nil
	}
	f.advance(merged)
	f.read(merged)
	if len(f.Meanwhile) == 0 {
		f.Meanwhile = []string{"They changed something that this form does not show."}
	}
	if f.atOnce {
		err = f.dryRun(client.WithRevision(v.ctx, f.revision))
	}
	return false, cmp.Or(err, error(errMeanwhile))
}

// merge returns the present values with the visitor's changes, and notes the colleague's in
// f.Meanwhile. It reports whether the visitor has made changes that are all there already.
func (f *form) merge(sent url.Values) (merged url.Values, saved bool) {
	shown, _ := url.ParseQuery(sent.Get(shownField)) // a malformed value counts as empty
	merged = maps.Clone(sent)
	touched, differs := false, false
	for _, x := range f.Fields {
		if x.set == nil || x.Kind == "hidden" {
			continue
		}
		was := shown.Get(x.Name)
		typed := strings.ReplaceAll(strings.TrimSpace(sent.Get(x.Name)), "\r", "")
		value := typed
		switch {
		case was == x.Value:
		case x.Kind == "lines":
			value = mergeLines(was, x.Value, typed)
			f.Meanwhile = append(f.Meanwhile, x.changedLines(was))
		case typed == was || typed == x.Value:
			value = x.Value
			f.Meanwhile = append(f.Meanwhile, x.changedFrom(was))
		default:
			f.Meanwhile = append(f.Meanwhile, x.changedFrom(was)+" You chose "+x.reads(typed)+", which would replace that.")
		}
		merged.Set(x.Name, value)
		touched = touched || typed != was
		differs = differs || value != x.Value
	}
	return merged, touched && !differs
}

// reads is a value of the field as a sentence has it.
func (x *field) reads(value string) string {
	switch {
	case value == "" && x.Words[value] == "":
		return "nothing"
	case x.Kind == "number":
		return fmt.Sprintf("%.20s", value)
	}
	return fmt.Sprintf("“%.300s”", cmp.Or(x.Words[value], value))
}

func (x *field) changedFrom(was string) string {
	switch {
	case x.Kind == "checkbox" && was == "":
		return x.Label + ": they ticked it."
	case x.Kind == "checkbox":
		return x.Label + ": they unticked it."
	case was == "" && x.Words[was] == "":
		return fmt.Sprintf("%s: they entered %s.", x.Label, x.reads(x.Value))
	case x.Value == "" && x.Words[x.Value] == "":
		return fmt.Sprintf("%s: they removed %s.", x.Label, x.reads(was))
	}
	return fmt.Sprintf("%s: they changed %s to %s.", x.Label, x.reads(was), x.reads(x.Value))
}

func (x *field) changedLines(was string) string {
	describe := func(verb string, lines []string) string {
		if len(lines) == 0 {
			return ""
		}
		return verb + humanize.AbbreviateList(lines)
	}
	added := describe("added ", linesBeyond(x.Value, was))
	removed := describe("removed ", linesBeyond(was, x.Value))
	changes := humanize.JoinNonEmpty(", and ", added, removed)
	return fmt.Sprintf("%s: they %s.", x.Label, cmp.Or(changes, "changed the order"))
}

// mergeLines adds to the present lines those that the visitor added, and drops those they removed.
func mergeLines(was, now, typed string) string {
	kept := linesBeyond(now, strings.Join(linesBeyond(was, typed), "\n"))
	return strings.Join(slices.Concat(kept, linesBeyond(typed, was+"\n"+now)), "\n")
}

// linesBeyond returns the lines of a text that another does not have.
func linesBeyond(text, other string) (lines []string) {
	has := map[string]bool{"": true}
	for line := range strings.Lines(other) {
		has[strings.TrimSpace(line)] = true
	}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if !has[line] {
			lines = append(lines, line)
		}
	}
	return lines
}

// taken says beside a field that the name of something new is in use.
func taken(err error, field, words string) error {
	e, ok := errors.AsType[*client.Error](err)
	if ok && e.Code == apiv1.CodeChangedMeanwhile && e.Facts["how"].String() == "created" {
		return wrong(field, "%s", words)
	}
	return err
}
