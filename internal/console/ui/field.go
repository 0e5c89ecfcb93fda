package ui

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
)

// Field is an input of a form. It has the same name as the API's field, so that the API's errors can be shown beside
// it.
type Field struct {
	Name, Label, Hint, Value, Error string
	// Kind selects how the field is rendered, such as "text" or "checkbox". The kinds "heading" and "group" only
	// structure the form, and take no input.
	Kind string
	// Options are the values of a select field, or the suggestions of a text input.
	Options []string
	// Labels has the labels of the options whose label differs from their value.
	Labels   map[string]string
	Required bool
	// Short makes the input narrow.
	Short bool
	// FileName is set for an upload. It is the name of the uploaded file, whose content Value carries when the form is
	// shown again.
	FileName string
	// Parse stores the input in the caller's variable, or returns an error message.
	Parse func(input string) (message string)
	// FileContent receives the content of an upload.
	FileContent *[]byte
	// PeopleUpload is set for a text area that lists people. It is the upload field with which the user can add more
	// people from a file.
	PeopleUpload *Field
	// Notes explain how a list of people was interpreted.
	Notes        []string
	initialValue string
	// changed is true if the submitted value differs from the initial one.
	changed bool
	// ErrorCodes are the API errors that are shown beside this field.
	ErrorCodes []apiv1.Code
	// ErrorArea limits ErrorCodes to errors about one area of named users.
	ErrorArea string
}

// Require marks the field as required.
func (f *Field) Require() *Field {
	f.Required = true
	return f
}

// SetHint sets the help text below the field.
func (f *Field) SetHint(text string) { f.Hint = text }

// ShowErrors shows the API errors with these codes beside the field.
func (f *Field) ShowErrors(codes ...apiv1.Code) *Field {
	f.ErrorCodes = codes
	return f
}

// errorPathLength returns the length of the field path that starts an API error message, such as "restriction:
// include_domains[2]: ". It returns 0 if the path doesn't name this field.
func (f *Field) errorPathLength(message string) int {
	// A nested name such as "a.b" may appear in the message as "a: b".
	name := strings.ReplaceAll(regexp.QuoteMeta(f.Name), `\.`, `(\.|: )`)
	const (
		enclosingFields = `([^;"]*(: |\.))?` // such as "restriction: " or "products.cad."
		listIndex       = `(\[\d+\])?`       // such as "[2]"
	)
	pathPattern := regexp.MustCompile(`(?i)^` + enclosingFields + name + listIndex + `: `)
	return len(pathPattern.FindString(message))
}

// matchesError reports whether an API error belongs beside this field, because it names the field or has one of its
// ErrorCodes.
func (f *Field) matchesError(apiErr *client.Error) bool {
	if f.Name == apiErr.Facts["field"].String() {
		return true
	}
	return slices.Contains(f.ErrorCodes, apiErr.Code) &&
		(f.ErrorArea == "" || f.ErrorArea == apiErr.Facts["area"].String())
}

// AddField adds a field of any kind, with its initial value and its parser.
func (f *Form) AddField(kind, name, label, value string, parse func(string) string) *Field {
	field := &Field{Kind: kind, Name: name, Label: label, Value: value, initialValue: value, Parse: parse}
	f.Fields = append(f.Fields, field)
	return field
}

// LimitRange sets the range of a number. An optional field also accepts 0.
func (f *Field) LimitRange(minimum, maximum uint64) *Field {
	parse := f.Parse
	f.Parse = func(input string) string {
		n, err := strconv.ParseUint(input, 10, 64)
		tooSmall := n < minimum && (n > 0 || f.Required)
		if err == nil && (tooSmall || n > maximum) {
			return fmt.Sprintf("Enter a number from %d to %d.", minimum, maximum)
		}
		return parse(input)
	}
	return f
}

// AddHeading adds a heading between fields.
func (f *Form) AddHeading(text string) { f.AddField("heading", "", text, "", nil) }

// BeginCollapsedGroup collapses the following fields under a label, up to the next BeginCollapsedGroup or
// EndCollapsedGroup.
func (f *Form) BeginCollapsedGroup(label string) { f.AddField("group", "", label, "", nil) }

// EndCollapsedGroup ends a collapsed group of fields. A group without a label stands for the end.
func (f *Form) EndCollapsedGroup() { f.BeginCollapsedGroup("") }

// AddText adds an input for one line of text.
func (f *Form) AddText(name, label string, into *string) *Field {
	return f.AddField("text", name, label, *into, func(input string) string {
		*into = input
		return ""
	})
}

// AddSelect adds a drop-down list.
func (f *Form) AddSelect(name, label string, into *string, options ...string) *Field {
	field := f.AddText(name, label, into)
	field.Kind = "select"
	field.Options = options
	return field
}

// AddList adds a text area with one entry per line.
func (f *Form) AddList(name, label string, into *[]string) *Field {
	return f.AddField("lines", name, label, strings.Join(*into, "\n"), func(input string) string {
		before := *into
		*into = nil
		for line := range strings.Lines(input) {
			for _, entry := range splitListLine(line, before) {
				entry = strings.TrimSpace(entry)
				if entry != "" {
					*into = append(*into, entry)
				}
			}
		}
		return ""
	})
}

// splitListLine splits a line at commas and semicolons, which mail programs put between addresses. A line that is one
// of the list's existing entries stays whole, even if it contains such a character.
func splitListLine(line string, existing []string) []string {
	if entry := strings.TrimSpace(line); slices.Contains(existing, entry) {
		return []string{entry}
	}
	return strings.FieldsFunc(line, func(r rune) bool { return r == ',' || r == ';' })
}

// AddCheckbox adds a checkbox.
func (f *Form) AddCheckbox(name, label string, into *bool) *Field {
	value := ""
	if *into {
		value = "on"
	}
	return f.AddField("checkbox", name, label, value, func(input string) string {
		*into = input != ""
		return ""
	})
}

// AddNumber adds an input for a whole number. An empty input means 0.
func AddNumber[N uint32 | uint64](form *Form, name, label string, into *N) *Field {
	value := ""
	if *into != 0 {
		value = fmt.Sprint(*into)
	}
	return form.AddField("number", name, label, value, func(input string) string {
		n, err := strconv.ParseUint(cmp.Or(input, "0"), 10, 64)
		fitsType := uint64(N(n)) == n
		switch {
		case errors.Is(err, strconv.ErrRange) || !fitsType:
			return "This number is too big."
		case err != nil:
			return "Enter a whole number with digits only, such as 15."
		}
		*into = N(n)
		return ""
	})
}

// AddLastDay adds a date input, which stores the end of that day in a time zone. An unchanged date keeps its time of
// day.
func (f *Form) AddLastDay(name, label string, zone *time.Location, into **time.Time) *Field {
	const minYear, maxYear = 1970, 9998 // the day after must still have a four-digit year
	shown := ""
	if *into != nil {
		// The stored time is the midnight after the last day, so step back into that day.
		shown = (*into).Add(-time.Millisecond).In(zone).Format(time.DateOnly)
	}
	return f.AddField("date", name, label, shown, func(input string) string {
		begin, err := time.ParseInLocation(time.DateOnly, input, zone)
		switch {
		case input == shown:
			// Keep the stored time.
		case input == "":
			*into = nil
		case err != nil || begin.Year() < minYear || begin.Year() > maxYear:
			return "Enter a date such as 2027-03-31."
		default:
			*into = new(begin.AddDate(0, 0, 1).UTC())
		}
		return ""
	})
}

// ValidateAs makes a text field reject the values that the API would reject.
func (f *Field) ValidateAs(spec *noun.Field) *Field {
	parse := f.Parse
	f.Parse = func(input string) string {
		if _, err := spec.Parse("", input); err != nil {
			// The error has the form "NAME: reason", and the name is empty here.
			return Sentence(strings.TrimPrefix(err.Error(), ": "))
		}
		return parse(input)
	}
	return f
}
