package ui

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

const (
	// MaxFileSize is the default size limit for an uploaded file. A file of up to this size stays in the form
	// between the dry run and the real request.
	MaxFileSize = 4 << 20
	// MaxTextSize is the longest text that a field takes: twice the longest signed document.
	MaxTextSize = 512 << 10
	// UploadTimeout is how long a file may take to arrive and to be used.
	UploadTimeout = 5 * time.Minute
)

// The names of the hidden inputs that page.html adds to a form.
const (
	// RequestIDField holds Form.ID.
	RequestIDField = "_id"
	// DigestField holds Form.PreviewDigest. If the cluster couldn't tell whether the change was applied, it holds
	// the request ID instead, which marks the next submission as a retry.
	DigestField = "_confirms"
	// FileContentField and FileNameField keep an uploaded file until the user confirms the form.
	FileContentField = "_kept"
	FileNameField    = "_chosen"
)

// Form describes an HTML form, and what happens when it is submitted. Each field parses its input into a variable of
// the caller. Validate, DryRun and Apply then run in that order, and read those variables. A filter is a form
// without these functions.
type Form struct {
	Title, Lead, Button string
	// Back is the target of Cancel.
	Back string
	// SuccessURL is the page to open after a success. The default is Back.
	SuccessURL string
	Fields     []*Field
	// Validate finds errors that involve several fields. It runs even if some fields are invalid.
	Validate func() error
	// DryRun usually makes the same API calls as Apply, but its context tells the API to change nothing. It returns the
	// preview: sentences that say what would happen. The user confirms them before Apply is called. If there are none,
	// no confirmation is needed.
	DryRun func(ctx context.Context) ([]string, error)
	// DryRunOnOpen shows the dry run as soon as the form opens, for a form that needs no input.
	DryRunOnOpen bool
	// ListEdits returns old and new values after the dry run. The user confirms these too.
	ListEdits func() []Edit
	// Apply makes the change and returns a confirmation message.
	Apply func(context.Context) (string, error)
	// ResultPage can be set by Apply, to show a one-off page instead of redirecting.
	ResultPage *Page
	// MaxRequestBytes overrides the default size limit of the request.
	MaxRequestBytes int64
	// Revision is the revision of the object that the form replaces, if any. See form_merge.go.
	Revision uint64

	// The console fills in the following fields while it handles the form.

	// ID is the request id: a form that is sent twice is applied once.
	ID    string
	Error string
	// Outcome and Edits are the results of DryRun and ListEdits.
	Outcome []string
	Edits   []Edit
	// ConcurrentChanges is what somebody else has changed since the form was opened.
	ConcurrentChanges []string
	// PreviewDigest identifies the dry run's outcome that the user has read. If the outcome has changed by
	// the time they confirm, they are asked again.
	PreviewDigest string

	// Upload is true if the form can send files.
	Upload bool
	// SearchAsYouType submits a filter after each keystroke.
	SearchAsYouType bool
}

// Class returns the CSS classes of the form's button.
func (f *Form) Class() string { return Link{Text: f.Button, Primary: true}.Class() }

// NeedsConfirmation reports whether the form has something for the user to confirm.
func (f *Form) NeedsConfirmation() bool { return len(f.Outcome)+len(f.Edits) > 0 }

// FieldSet is a group of consecutive fields. A group with a label is collapsed, unless Open is true.
type FieldSet struct {
	Label  string
	Open   bool
	Fields []*Field
}

// FieldSets splits the fields into groups. A group is open if it has an error or a changed value.
func (f *Form) FieldSets() []*FieldSet {
	// The first group has no label. Each field of the kind "group" is a heading that starts the next one.
	sets := []*FieldSet{{}}
	for _, field := range f.Fields {
		if field.Kind == "group" {
			sets = append(sets, &FieldSet{Label: field.Label})
			continue
		}
		last := sets[len(sets)-1]
		last.Fields = append(last.Fields, field)
		last.Open = last.Open || field.Error != "" || field.changed
	}
	return sets
}

// ErrInvalidFields is shown above a form whose errors are beside its fields.
var ErrInvalidFields = Errorf(http.StatusBadRequest, "Nothing was changed. Correct the fields marked below.")

// ParseAndValidate finds all errors that the console can detect without the API.
func (f *Form) ParseAndValidate(values url.Values) error {
	var err error
	if !f.Parse(values) {
		err = ErrInvalidFields
	}
	if f.Validate != nil {
		return errors.Join(f.Validate(), err)
	}
	return err
}

// Parse passes the submitted values to the fields, and reports whether all are valid.
func (f *Form) Parse(values url.Values) bool {
	for _, field := range f.Fields {
		if field.Parse == nil {
			continue // the field takes no input
		}
		input := strings.TrimSpace(values.Get(field.Name))
		field.changed = strings.ReplaceAll(input, "\r", "") != field.Value // browsers send line breaks as \r\n
		field.Value = input
		switch {
		case field.Required && field.Value == "":
			field.Error = "This field is required."
		case len(field.Value) > MaxTextSize:
			field.Value = ""
			field.Error = fmt.Sprintf("This text is longer than the limit of %d KB.", MaxTextSize>>10)
		default:
			field.Error = field.Parse(field.Value)
		}
	}
	return !slices.ContainsFunc(f.Fields, func(x *Field) bool { return x.Error != "" })
}

// ParseQuery is Parse for a filter. Fields that the query doesn't name keep their values.
func (f *Form) ParseQuery(query url.Values) bool {
	values := maps.Clone(query)
	for _, field := range f.Fields {
		if !values.Has(field.Name) {
			values.Set(field.Name, field.Value)
		}
	}
	return f.Parse(values)
}

// PreviewDryRun makes the dry run, and stores its outcome and a digest of it in the form.
func (f *Form) PreviewDryRun(ctx context.Context) (err error) {
	outcome, err := f.DryRun(client.WithDryRun(ctx))
	if err != nil {
		return err
	}
	if f.ListEdits != nil {
		f.Edits = f.ListEdits()
	}
	f.PreviewDigest = f.digestOfPreview(outcome)
	// Also show the notes on how the input was parsed. They must not be in the digest: when the user confirms, the
	// form submits input that is already parsed and so yields no notes, and the digest must still be the same.
	for _, field := range f.Fields {
		for _, note := range field.Notes {
			outcome = append(outcome, field.Label+": "+note+".")
		}
	}
	f.Outcome = outcome
	return nil
}

// digestOfPreview hashes what the user confirms: the dry run's outcome, the edits, and any files and lists of people.
func (f *Form) digestOfPreview(outcome []string) string {
	sum := sha256.New()
	fmt.Fprintf(sum, "%q %q", outcome, f.Edits)
	for _, field := range f.Fields {
		if field.FileContent != nil {
			sum.Write(*field.FileContent)
		}
		if field.PeopleUpload != nil {
			fmt.Fprintf(sum, "%q", field.Value)
		}
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// ShowError puts each of the joined errors next to the field that it is about, or else above the form.
func (f *Form) ShowError(err error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, inner := range joined.Unwrap() {
			f.ShowError(inner)
		}
		return
	}
	apiErr := AsAPIError(err)
	text := ErrorMessage(err)
	field, pathLength := f.findFieldForError(apiErr, text)
	if field == nil {
		f.showErrorAbove(text)
		return
	}
	withoutPath := text[pathLength:]
	field.Error = cmp.Or(field.Error, Sentence(withoutPath))
	f.showErrorAbove(ErrInvalidFields.Detail)
}

// findFieldForError returns the field that an error is about, or nil. The error's text may start with the path of a
// field, as in "products.cad.cap: it is too large". The field with the longest matching path wins, and errorPathLength
// is that path's length. If no path matches, the result is the first field that is set up to show this error.
func (f *Form) findFieldForError(apiErr *client.Error, text string) (found *Field, pathLength int) {
	for _, field := range f.Fields {
		switch length := field.errorPathLength(text); {
		case field.Label == "" || field.Name == "":
			// Headings and hidden fields can't show an error.
		case length > pathLength:
			found = field
			pathLength = length
		case found == nil && field.matchesError(apiErr):
			found = field
		}
	}
	return found, pathLength
}

// showErrorAbove adds a text to the error above the form, unless it is already there.
func (f *Form) showErrorAbove(text string) {
	if !strings.Contains(f.Error, text) {
		f.Error = humanize.JoinNonEmpty(" ", f.Error, text)
	}
}
