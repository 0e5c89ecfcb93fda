package ui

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

	"golang.org/x/text/unicode/norm"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/system/lazy"
)

// Field is an input of a form. It has the same name as the API's field, so that the API's errors can be shown beside
// it.
type Field struct {
	Name, Label, Hint, Value, Error string
	// Kind selects how the field is rendered, such as "text" or "checkbox". The kinds "heading" and "group" only
	// structure the form, and take no input.
	Kind string
	// Options are the values of a select field, or the suggestions of a text input or a list.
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

// AddOption adds a choice to a drop-down list.
func (f *Field) AddOption(value, label string) {
	if f.Labels == nil {
		f.Labels = map[string]string{}
	}
	f.Options = append(f.Options, value)
	f.Labels[value] = label
}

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
			// Mail programs put commas and semicolons between addresses. An existing entry stays whole anyway.
			entries := strings.FieldsFunc(line, func(r rune) bool { return r == ',' || r == ';' })
			if slices.Contains(before, strings.TrimSpace(line)) {
				entries = []string{line}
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
func (f *Form) AddNumber[N uint32 | uint64](name, label string, into *N) *Field {
	value := ""
	if *into != 0 {
		value = fmt.Sprint(*into)
	}
	return f.AddField("number", name, label, value, func(input string) string {
		n, err := strconv.ParseUint(cmp.Or(input, "0"), 10, 64)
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

// AddLastDay adds a date input, which stores the end of that day in a time zone. An unchanged date keeps its time of
// day. A day that the cluster stores is in UTC, as in files and on the command line.
func (f *Form) AddLastDay(name, label string, zone *time.Location, into **time.Time) *Field {
	const minYear, maxYear = 1970, 9998 // the day after must still have a four-digit year
	shown := ""
	if *into != nil {
		// The stored time is the midnight after the last day, so step back into that day.
		shown = (*into).Add(-time.Millisecond).In(zone).Format(time.DateOnly)
	}
	return f.AddField("date", name, label, shown, func(input string) string {
		begin, err := time.Parse(time.DateOnly, input)
		switch {
		case input == shown:
			// Keep the stored time.
		case input == "":
			*into = nil
		case err != nil || begin.Year() < minYear || begin.Year() > maxYear:
			return "Enter a date such as 2027-03-31."
		default:
			*into = new(humanize.StartOfDay(begin.Year(), begin.Month(), begin.Day()+1, zone).UTC())
		}
		return ""
	})
}

// AddFirstDay adds an optional date input, which stores the start of that day in UTC.
func (f *Form) AddFirstDay(name, label string, into **time.Time) *Field {
	return f.AddField("date", name, label, "", func(input string) string {
		if input == "" {
			return ""
		}
		begin, err := time.Parse(time.DateOnly, input)
		if err != nil {
			return "Enter a date such as 2027-03-31."
		}
		*into = &begin
		return ""
	})
}

// AddTime adds an input for a date with the time of day in a time zone. An empty input leaves the variable as it is.
func (f *Form) AddTime(name, label string, zone *time.Location, into *time.Time) *Field {
	return f.AddField("datetime-local", name, label, "", func(input string) string {
		at, err := time.ParseInLocation("2006-01-02T15:04", strings.Replace(input, " ", "T", 1), zone)
		if err == nil {
			*into = at.UTC()
		} else if input != "" {
			return "Enter a date and a time, such as 2027-03-31 18:00."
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

// AddAmount adds an input for a numeric field. A duration or a size is entered with its unit, such as "2 h".
func (f *Form) AddAmount[N uint32 | uint64](spec *noun.Field, into *N) (field *Field) {
	scale, ok := noun.Scales[spec.Name]
	if !ok {
		return f.AddNumber(spec.Name, spec.Label, into).LimitRange(spec.Min, spec.Max)
	}
	shown := ""
	if *into != 0 || scale.Never {
		shown = scale.Format(uint64(*into), spec.Max)
	}
	field = f.AddField("text", spec.Name, spec.Label, shown, func(input string) string {
		n, ok := scale.ParseWithUnit(input, spec.Max)
		// Zero needs no unit. An empty input means zero too, except in a field that accepts "never".
		wellFormed := ok || input == "0" || input == "" && !scale.Never
		inRange := n >= spec.Min && n <= spec.Max || n == 0 && !field.Required
		if wellFormed && inRange {
			*into = N(n)
			return ""
		}
		return describeRange(scale, spec)
	})
	field.Short = true
	return field
}

// describeRange returns the error message for an amount that is invalid or out of range.
func describeRange(scale noun.Scale, spec *noun.Field) string {
	maximum := scale.Format(spec.Max, spec.Max)
	if scale.Never {
		// spec.Max stands for "never", so the message gives a year less as the longest duration.
		const daysPerYear = 365
		maximum = scale.Format(spec.Max-daysPerYear, spec.Max) + ", or never"
	}
	return fmt.Sprintf("Enter a number and a unit, from %s to %s.", scale.Format(spec.Min, spec.Max), maximum)
}

// AddUpload adds a file input.
func (f *Form) AddUpload(label string, into *[]byte) *Field {
	field := f.AddField("file", "file", label, "", nil)
	f.Upload = true
	field.FileContent = into
	return field
}

// ReceiveFile reads the uploaded file, or else the copy in the form's hidden fields. The copy is needed because
// browsers clear a file input when the form is shown again.
func (f *Field) ReceiveFile(r *http.Request, limit int64) {
	name := r.PostForm.Get(FileNameField)
	content, err := base64.RawURLEncoding.DecodeString(r.PostForm.Get(FileContentField))
	file, header, fileErr := r.FormFile(f.Name)
	if fileErr == nil {
		name = header.Filename
		content, err = io.ReadAll(file)
	}
	switch {
	case err != nil, len(content) == 0 && (f.Required || fileErr == nil):
		f.Error = "Choose a file that is not empty."
	case int64(len(content)) > limit:
		f.Error = fmt.Sprintf("This file is larger than the limit of %d MB.", limit>>20)
	case len(content) <= MaxFileSize:
		// The file is small enough for a copy in the hidden fields.
		f.FileName = fmt.Sprintf("%.255s", name)
		f.Value = base64.RawURLEncoding.EncodeToString(content)
	}
	*f.FileContent = content
}

// AddDocument adds inputs for a signed document of one of the kinds, as a file or as pasted text. It returns a
// function that reads the document. If a contract comes with a binding to a cluster, the result includes both.
func (f *Form) AddDocument(kinds []string, codes ...apiv1.Code) func() (string, error) {
	var file []byte
	var pasted string
	fileField := f.AddUpload("File", &file)
	textField := f.AddText("document", "Or paste its text", &pasted)
	textField.Kind = "lines"
	return func() (string, error) {
		source := fileField
		if pasted != "" {
			source = textField
			file = []byte(pasted)
			fileField.Value = "" // drop the hidden copy of an earlier upload
		}
		source.ShowErrors(append(codes, apiv1.CodeDocumentInvalid)...)
		decoded := text.Decode(file)
		if err := text.Check(decoded); err != nil {
			return "", InvalidInput(source.Name, err)
		}
		return extractSubmittedDocument(string(decoded), kinds, source)
	}
}

// extractSubmittedDocument finds a signed document in content, which may be a whole e-mail. A contract's binding, if
// there is one, follows on a second line. Errors are shown at the field source.
func extractSubmittedDocument(content string, kinds []string, source *Field) (string, error) {
	document, err := signed.Received(content, kinds...)
	binding := ""
	if err == nil && signed.IsContract(document) {
		binding, err = signed.ReceivedBeside(content, signed.BindingKind)
	}
	if err != nil {
		return "", InvalidInput(source.Name, err)
	}
	// If signed.Received finds no document, it returns the text itself.
	if !strings.HasPrefix(document, "licet-") {
		return "", FieldError(source.Name,
			"Choose the signed document that the vendor sent, or paste its text. "+
				"It has a line that begins with %s.", kinds[0])
	}
	return strings.TrimSpace(document + "\n" + binding), nil
}

// ImportOptionLabels are the labels of the fields that control how a file of people is read.
var ImportOptionLabels = map[accountlist.Option]string{
	accountlist.OptionArea: "Area", accountlist.OptionName: "Name column", accountlist.OptionID: "Permanent ID column",
	accountlist.OptionState: "State column", accountlist.OptionSheet: "Sheet",
}

// DescribeImportOption names an option's field in an error message.
func DescribeImportOption(option accountlist.Option) string {
	return "the field “" + ImportOptionLabels[option] + "”"
}

func (f *Form) addImportOption(option accountlist.Option, into *string) *Field {
	return f.AddText(string(option), ImportOptionLabels[option], into)
}

// AddColumnFields adds the fields that override which sheet and columns of a file are read.
func (f *Form) AddColumnFields(options *accountlist.Options) {
	f.BeginCollapsedGroup("Columns, if licet doesn't detect them correctly")
	f.addImportOption(accountlist.OptionName, &options.NameColumn).
		SetHint("The column's heading, or its number (the first column is 1).")
	f.addImportOption(accountlist.OptionID, &options.IDColumn).
		SetHint("The column's heading, or “none”. The ID lets users keep their license when their name changes.")
	f.addImportOption(accountlist.OptionState, &options.StateColumn).SetHint("The column's heading, or “none”. " +
		"You can add the values that mean active, for example: Status=active,on leave")
	f.addImportOption(accountlist.OptionSheet, &options.Sheet).
		SetHint("The sheet's name, if the workbook has several lists.")
}

// AddPeopleUploads adds a file input for each list of people among the fields, and inputs that select the file's
// column and sheet.
func (f *Form) AddPeopleUploads(fields []*Field) {
	lists := Filter(fields, func(x *Field) bool { return x.PeopleUpload != nil })
	if len(lists) == 0 {
		return
	}
	f.BeginCollapsedGroup("Add people from a file, such as a directory export or a spreadsheet")
	for _, field := range lists {
		f.Fields = append(f.Fields, field.PeopleUpload)
		f.Upload = true
	}
	// These two fields need no variable, because the code that reads the files takes their values from the request.
	f.addImportOption(accountlist.OptionName, new("")).
		SetHint("Only needed if licet asks for it. Enter the column's heading, or its number (the first column is 1).")
	f.addImportOption(accountlist.OptionSheet, new("")).SetHint("The sheet's name, if the workbook has several lists.")
	f.EndCollapsedGroup()
}

var (
	// asciiSpellings spells the Latin letters that are more than a letter with an accent.
	asciiSpellings = strings.NewReplacer("ß", "ss", "æ", "ae", "œ", "oe", "ø", "o",
		"ł", "l", "đ", "d", "ð", "d", "þ", "th", "ı", "i")
	accents          = lazy.Regexp(`\pM`)
	invalidNameChars = lazy.Regexp(`[^a-z0-9._]+`)
	// otherLetters matches letters that have no ASCII spelling.
	otherLetters = lazy.Regexp(`[^\PLa-z]`)
)

// suggestName returns the valid name that is closest to the input, or "" if there is none. For example, "Café Rigs"
// becomes "cafe-rigs".
func suggestName(input string) string {
	// NFKD separates accents from their letters, so that the accents can be removed.
	unaccented := accents().ReplaceAllString(norm.NFKD.String(input), "")
	name := asciiSpellings.Replace(strings.ToLower(unaccented))
	if otherLetters().MatchString(name) {
		return ""
	}
	name = strings.TrimLeft(invalidNameChars().ReplaceAllString(name, "-"), "._-")
	return strings.TrimRight(name[:min(len(name), signed.MaxName)], "._-")
}

// AddName adds a required input for the name of an object, such as a pool.
func (f *Form) AddName(name, label string, into *string) *Field {
	field := f.AddText(name, label, into).Require().SuggestNames()
	field.SetHint("The name is also used in commands. If it contains spaces or accents, licet suggests a valid name.")
	return field
}

// SuggestNames makes the field replace invalid names with valid ones, and ask the user to submit the form again.
func (f *Field) SuggestNames() *Field {
	parse := f.Parse
	f.Parse = func(input string) string {
		entries := []string{input}
		if f.Kind == "lines" {
			entries = strings.FieldsFunc(input, func(r rune) bool { return strings.ContainsRune("\r\n,;", r) })
		}
		suggestion := "" // stays empty if all names are valid
		for i, entry := range entries {
			entry = strings.TrimSpace(entry)
			if entry == "" || signed.CheckName("", entry) == nil {
				continue
			}
			entries[i] = suggestName(entry)
			if entries[i] == "" {
				return "Enter a name with letters from A to Z, digits, dots and dashes, such as test-rigs."
			}
			suggestion = fmt.Sprintf("“%.80s” isn't a valid name. "+
				"Submit the form again to use %s instead, or enter another name.", entry, entries[i])
		}
		if suggestion == "" {
			return parse(input)
		}
		f.Value = strings.Join(entries, "\n")
		return suggestion
	}
	return f
}
