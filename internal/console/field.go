package console

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/text"
)

// field is an input of a form. Its name is the API's, so that an error of the API finds its field.
type field struct {
	Name, Label, Hint, Kind, Value, Error string
	// Options are the values that a choice offers, or that a text input suggests. Words has the labels that
	// differ from their values.
	Options  []string
	Words    map[string]string
	Required bool
	// Short is a text of a word or two.
	Short bool
	// Chosen is the name of the file that Value holds.
	Chosen string
	// set stores what was typed, or says what is wrong with it.
	set  func(typed string) (complaint string)
	file *[]byte
	// source is the file that adds to a list of people, and notes say what was made of both.
	source *field
	notes  []string
	// was is the value that the form began with.
	was string
	// changed is true if the submitted value differs from the initial one.
	changed bool
	// codes are the refusals that are about this field; with a subject, only those that name this area.
	codes   []apiv1.Code
	subject string
}

func (x *field) required() *field {
	x.Required = true
	return x
}

func (x *field) hint(words string) { x.Hint = words }

func (x *field) about(codes ...apiv1.Code) *field {
	x.codes = codes
	return x
}

// named is where the field's name ends in the path that a message of the API begins with, as in "restriction: include_domains[2]: …".
// It is 0 if the path does not have it.
func (x *field) named(message string) int {
	name := strings.ReplaceAll(regexp.QuoteMeta(x.Name), `\.`, `(\.|: )`)
	return len(regexp.MustCompile(`(?i)^([^;"]*(: |\.))?` + name + `(\[\d+\])?: `).FindString(message))
}

func (x *field) concerns(e *client.Error) bool {
	if x.Name == e.Facts["field"].String() {
		return true
	}
	return slices.Contains(x.codes, e.Code) && (x.subject == "" || x.subject == e.Facts["area"].String())
}

func (f *form) add(kind, name, label, value string, set func(string) string) *field {
	x := &field{Kind: kind, Name: name, Label: label, Value: value, was: value, set: set}
	f.Fields = append(f.Fields, x)
	return x
}

// offers reports whether the visitor's forms have a field. Somebody who manages one site can't choose another.
func (v *visit) offers(of *noun.Field) bool {
	hidden := of.Name == "site" && v.who.Site != "" || v.hosted() && slices.Contains(clusterFields, of.Name)
	return of.Label != "" && !hidden
}

// input adds a field of a noun, whose value is in a struct of package apiv1. It returns nil for one that this visitor can't fill in.
func (v *visit) input(f *form, of *noun.Field, into any) (x *field) {
	if !v.offers(of) {
		return nil
	}
	if of.Heading != "" {
		f.heading(of.Heading)
	}
	switch value := of.ValueIn(into).Addr().Interface().(type) {
	case *string:
		x = f.line(of.Name, of.Label, value)
		if of.Kind == noun.KindName {
			x.proposing()
		}
	case *[]string:
		if accountlist.HoldsPeople(of.Name) {
			x = v.people(f, of.Name, of.Label, value)
		} else {
			x = f.list(of.Name, of.Label, value)
		}
	case *bool:
		x = f.tick(of.Name, of.Label, value)
	case *uint32:
		x = amount(f, of, value)
	case *uint64:
		x = amount(f, of, value)
	case **time.Time:
		x = f.lastDay(of.Name, of.Label, v.zone, value)
	default:
		return nil
	}
	x.Required = of.Required
	x.Hint = of.Hint
	x.codes = of.About
	return x
}

// within bounds a number. Only a field that is required must not be 0.
func (x *field) within(least, most uint64) *field {
	set := x.set
	x.set = func(typed string) string {
		n, err := strconv.ParseUint(typed, 10, 64)
		tooSmall := n < least && (n > 0 || x.Required)
		if err == nil && (tooSmall || n > most) {
			return fmt.Sprintf("Enter a number from %d to %d.", least, most)
		}
		return set(typed)
	}
	return x
}

// inputs adds all fields of a noun that this visitor can fill in, and returns those.
func (v *visit) inputs(f *form, fields noun.Fields, into any) (shown noun.Fields) {
	first := len(f.Fields)
	for _, of := range fields {
		if v.input(f, &of, into) != nil {
			shown = append(shown, of)
		}
	}
	f.peopleFiles(f.Fields[first:])
	return shown
}

func (f *form) heading(words string) { f.add("heading", "", words, "", nil) }

// fold hides the fields that follow behind a label, up to the next fold or unfold.
func (f *form) fold(label string) { f.add("fold", "", label, "", nil) }

func (f *form) unfold() { f.fold("") }

func (f *form) line(name, label string, into *string) *field {
	return f.add("text", name, label, *into, func(typed string) string {
		*into = typed
		return ""
	})
}

func (f *form) choice(name, label string, into *string, options ...string) *field {
	x := f.line(name, label, into)
	x.Kind = "select"
	x.Options = options
	return x
}

// list takes entries on lines of their own, or between the commas and semicolons that mail programs put there.
func (f *form) list(name, label string, into *[]string) *field {
	return f.add("lines", name, label, strings.Join(*into, "\n"), func(typed string) string {
		before := *into
		*into = nil
		for line := range strings.Lines(typed) {
			entries := []string{strings.TrimSpace(line)}
			if !slices.Contains(before, entries[0]) {
				entries = strings.FieldsFunc(line, func(r rune) bool { return r == ',' || r == ';' })
			}
			for _, entry := range entries {
				entry = strings.TrimSpace(entry)
				if entry != "" {
					*into = append(*into, entry)
				}
			}
		}
		return ""
	})
}

func (f *form) tick(name, label string, into *bool) *field {
	value := ""
	if *into {
		value = "on"
	}
	return f.add("checkbox", name, label, value, func(typed string) string {
		*into = typed != ""
		return ""
	})
}

// number takes a whole number; nothing is 0.
func number[N uint32 | uint64](f *form, name, label string, into *N) *field {
	value := ""
	if *into != 0 {
		value = fmt.Sprint(*into)
	}
	return f.add("number", name, label, value, func(typed string) string {
		n, err := strconv.ParseUint(cmp.Or(typed, "0"), 10, 64)
		switch {
		case errors.Is(err, strconv.ErrRange) || uint64(N(n)) != n:
			return "This number is too big."
		case err != nil:
			return "Enter a whole number with digits only, such as 15."
		}
		*into = N(n)
		return ""
	})
}

// lastDay takes a date, and stores the end of that day in a zone. A date that was left as it is keeps its time of day.
func (f *form) lastDay(name, label string, zone *time.Location, into **time.Time) *field {
	shown := ""
	if *into != nil {
		shown = (*into).Add(-time.Millisecond).In(zone).Format(time.DateOnly)
	}
	return f.add("date", name, label, shown, func(typed string) string {
		begin, err := time.ParseInLocation(time.DateOnly, typed, zone)
		switch {
		case typed == shown:
		case typed == "":
			*into = nil
		case err != nil || begin.Year() < 1970 || begin.Year() > 9998:
			return "Enter a date such as 2027-03-31."
		default:
			*into = new(begin.AddDate(0, 0, 1).UTC())
		}
		return ""
	})
}

func (f *form) upload(label string, into *[]byte) *field {
	x := f.add("file", "file", label, "", nil)
	f.Upload = true
	x.file = into
	return x
}

// receive takes the file that was chosen, or else the one that the form has kept: a browser forgets it from page to page.
func (x *field) receive(r *http.Request, most int64) {
	name := r.PostForm.Get("_chosen")
	content, err := base64.RawURLEncoding.DecodeString(r.PostForm.Get("_kept"))
	if file, header, missing := r.FormFile(x.Name); missing == nil {
		name = header.Filename
		content, err = io.ReadAll(file)
	}
	switch {
	case err != nil || len(content) == 0 && x.Required:
		x.Error = "Choose a file that is not empty."
	case int64(len(content)) > most:
		x.Error = fmt.Sprintf("This file is larger than the limit of %d MB.", most>>20)
	case len(content) <= maxFile:
		x.Chosen = fmt.Sprintf("%.255s", name)
		x.Value = base64.RawURLEncoding.EncodeToString(content)
	}
	*x.file = content
}

// document adds inputs for a signed document of one of the kinds, as a file or as pasted text. It returns
// a function that reads the document. A contract keeps its binding.
func (f *form) document(kinds []string, codes ...apiv1.Code) func() (string, error) {
	var (
		file   []byte
		pasted string
	)
	chosen := f.upload("File", &file)
	typed := f.line("document", "Or paste its text", &pasted)
	typed.Kind = "lines"
	return func() (string, error) {
		used := chosen
		if pasted != "" {
			used = typed
			file = []byte(pasted)
			chosen.Value = ""
		}
		used.about(append(codes, apiv1.CodeDocumentInvalid)...)
		given := string(text.Decode(file))
		document, err := signed.Received(given, kinds...)
		binding := ""
		if err == nil && signed.IsContract(document) {
			binding, err = signed.ReceivedBeside(given, signed.BindingKind)
		}
		if err != nil {
			return "", wrong(used.Name, "%s", sentence(err.Error()))
		}
		if !strings.HasPrefix(document, "licet-") {
			return "", wrong(used.Name,
				"Choose the signed document that the vendor sent, or paste its text. "+
					"It has a line that begins with %s.",
				kinds[0])
		}
		return strings.TrimSpace(document + "\n" + binding), nil
	}
}
