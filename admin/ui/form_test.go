package ui

import (
	"errors"
	"net/url"
	"testing"
)

func TestAllMistakesShowAtOnce(t *testing.T) {
	f := &Form{Validate: func() error {
		return errors.Join(FieldError("name", "It is taken."), FieldError("site", "There is none."))
	}}
	f.AddText("name", "Name", new(string))
	f.AddNumber("size", "Seats", new(uint32))
	f.BeginCollapsedGroup("More")
	f.AddText("site", "Site", new(string))
	f.BeginCollapsedGroup("Even more")
	f.AddText("note", "Note", new("as it was"))
	f.ShowError(f.ParseAndValidate(url.Values{"size": {"many"}, "note": {"as it was"}}))
	sets := f.FieldSets()
	if f.Error != ErrInvalidFields.Detail || f.Fields[0].Error != "It is taken." || f.Fields[1].Error == "" ||
		sets[1].Fields[0].Error != "There is none." {
		t.Errorf("the form has the error %q and the fields %+v, want each error beside its field", f.Error, f.Fields)
	}
	if !sets[1].Open || sets[2].Open {
		t.Error("only the fold with a mistake must be open")
	}
}
