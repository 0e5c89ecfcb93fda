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

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/lazy"
)

const (
	// MaxFileSize is the default size limit for an uploaded file. A file of up to this size stays in the form
	// between the dry run and the real request.
	MaxFileSize = 4 << 20
	// MaxTextSize is the longest text that a field takes: twice the longest signed document.
	MaxTextSize = 4 << 20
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
	// preview: sentences that say what would happen. The user confirms them before Apply is called. The API's
	// warnings are added to them. If there are neither, no confirmation is needed. An error hides the preview.
	DryRun func(ctx context.Context) ([]string, error)
	// DryRunOnOpen shows the dry run as soon as the form opens, for a form that needs no input.
	DryRunOnOpen bool
	// ListEdits returns old and new values after the dry run. The user confirms these too.
	ListEdits func() []Edit
	// Apply makes the change and returns a confirmation message, which is shown only if there is no error.
	Apply func(context.Context) (string, error)
	// ResultPage can be set by Apply, to show a one-off page instead of redirecting.
	ResultPage *Page
	// MaxRequestBytes overrides the default size limit of the request.
	MaxRequestBytes int64
	// Revision is the revision of the object that the form replaces, if any.
	Revision uint64

	// The console fills in the following fields while it handles the form.

	// ID is the request id: a form that is sent twice is applied once.
	ID    string
	Error string
	// Outcome and Edits are the results of DryRun and ListEdits.
	Outcome []string
	Edits   []Edit
	// Warnings are the API's warnings in the dry run.
	Warnings Warnings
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

// NewForm returns a form without fields. back is the target of Cancel.
func NewForm(title, button, back string) *Form {
	return &Form{Title: title, Button: button, Back: back}
}

// NewConfirmation returns a form that shows its dry run as soon as it opens.
func NewConfirmation(title, button, back string) *Form {
	return &Form{Title: title, Button: button, Back: back, DryRunOnOpen: true}
}

// PreviewAndApply makes change both the form's DryRun and its Apply, which returns the confirmation message.
func (f *Form) PreviewAndApply(confirmation string, change func(context.Context) (preview []string, err error)) {
	f.DryRun = change
	f.Apply = func(ctx context.Context) (string, error) {
		_, err := change(ctx)
		return confirmation, err
	}
}

// Class returns the CSS classes of the form's button.
func (f *Form) Class() string { return Link{Text: f.Button, Primary: true}.Class() }

// NeedsConfirmation reports whether the form has something for the user to confirm.
func (f *Form) NeedsConfirmation() bool { return len(f.Outcome)+len(f.Edits)+len(f.Warnings) > 0 }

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
			field.Error = fmt.Sprintf("This text is longer than the limit of %d MB.", MaxTextSize>>20)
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
	var warnings Warnings
	outcome, err := f.DryRun(warnings.Collect(client.WithDryRun(ctx)))
	if err != nil {
		return err
	}
	f.Warnings = warnings
	if f.ListEdits != nil {
		f.Edits = f.ListEdits()
	}
	// The digest covers what the user confirms, including files and lists of people. It must leave out the notes on how
	// the input was parsed, because the confirmed form submits input that is already parsed, and so yields no notes.
	sum := sha256.New()
	fmt.Fprintf(sum, "%q %q", slices.Concat(outcome, f.Warnings), f.Edits)
	for _, field := range f.Fields {
		if field.FileContent != nil {
			sum.Write(*field.FileContent)
		}
		if field.PeopleUpload != nil {
			fmt.Fprintf(sum, "%q", field.Value)
		}
		for _, note := range field.Notes {
			outcome = append(outcome, field.Label+": "+note+".")
		}
	}
	f.PreviewDigest = hex.EncodeToString(sum.Sum(nil))
	f.Outcome = outcome
	return nil
}

// ShowError puts each of the joined errors next to the field that it is about, or else above the form.
func (f *Form) ShowError(err error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, inner := range joined.Unwrap() {
			f.ShowError(inner)
		}
		return
	}
	text := ErrorMessage(err)
	field, pathLength := f.findFieldForError(AsAPIError(err), text)
	if field != nil {
		field.Error = cmp.Or(field.Error, Sentence(text[pathLength:]))
		text = ErrInvalidFields.Detail
	}
	if !strings.Contains(f.Error, text) {
		f.Error = humanize.JoinNonEmpty(" ", f.Error, text)
	}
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

// Edit is a change that the user is asked to confirm. For a list, Before has the removed entries and After the added
// ones.
type Edit struct{ Label, Before, After string }

// visibleInputs returns the fields that the user fills in.
func (f *Form) visibleInputs() []*Field {
	return Filter(f.Fields, func(x *Field) bool { return x.Parse != nil && x.Kind != "hidden" })
}

// ChangedFields compares the submitted values with the form's initial values.
func (f *Form) ChangedFields() (edits []Edit) {
	for _, field := range f.visibleInputs() {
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
	for _, field := range f.visibleInputs() {
		if field.Value != "" {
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
	var userEdited, needsSaving bool
	for _, field := range f.visibleInputs() {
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
	changes := DescribeListChange(subtractLines(f.Value, initial), subtractLines(initial, f.Value), ", and ")
	return fmt.Sprintf("%s: they %s.", f.Label, cmp.Or(changes, "changed the order"))
}

// DescribeListChange returns a text such as "added ann and removed bob", or "" if both lists are empty.
func DescribeListChange(added, removed []string, conjunction string) string {
	var parts []string
	if len(added) > 0 {
		parts = append(parts, "added "+humanize.AbbreviateList(added))
	}
	if len(removed) > 0 {
		parts = append(parts, "removed "+humanize.AbbreviateList(removed))
	}
	return strings.Join(parts, conjunction)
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

// ErrNoPage is the error for an unknown URL.
var ErrNoPage = Errorf(http.StatusNotFound, "There is no such page.")

// Errorf returns an error of the console's own, in the same form as the API's errors.
func Errorf(status int, format string, args ...any) *client.Error {
	return &client.Error{Status: status, Detail: fmt.Sprintf(format, args...)}
}

// FieldError returns an error that a form shows beside the named field.
func FieldError(name, format string, args ...any) error {
	apiErr := Errorf(http.StatusBadRequest, format, args...)
	apiErr.Facts = map[string]apiv1.Fact{"field": apiv1.Text(name)}
	return apiErr
}

// InvalidInput shows an error from parsing or reading a field's input beside that field.
func InvalidInput(name string, err error) error { return FieldError(name, "%s", Sentence(err.Error())) }

// NoQuorumMessage explains that the node can't reach a quorum.
const NoQuorumMessage = "This license server can't reach enough of the other sites, so nothing was changed. " +
	"Try again in a moment, or use another site's server."

// ErrorMessages replaces the API's messages that are written for operators and programs.
var ErrorMessages = map[apiv1.Code]string{
	apiv1.CodeNoLeader:     NoQuorumMessage,
	apiv1.CodeSuperseded:   NoQuorumMessage,
	apiv1.CodeTimeout:      NoQuorumMessage,
	client.CodeUnreachable: NoQuorumMessage,
	apiv1.CodeOutcomeUnknown: "The other sites didn't respond in time, so the change may or may not have been made. " +
		"Submit the form again: the change won't be applied twice.",
	apiv1.CodeIdempotencyMismatch: "This form was already submitted with different values. " +
		"Submit it again to apply these values as well.",
	apiv1.CodeShuttingDown:     "This license server is shutting down. The other sites keep working.",
	apiv1.CodePoolChanged:      concurrentChangeMessage,
	apiv1.CodeChangedMeanwhile: concurrentChangeMessage,
	apiv1.CodeUnsupported: "This must wait until the upgrade is finalised, so nothing was changed. " +
		"Once all nodes are upgraded, an operator can run `licet cluster finalise`, which rules out a rollback.",
	apiv1.CodeLeaseEnded: "This seat has already been released.",
	apiv1.CodeBorrowTokenNeeded: "This seat is borrowed and works without the server. " +
		"Return it on the machine that has it, or ask your license administrator to revoke it.",
}

// AsAPIError converts any error to one with an HTTP status and a message.
func AsAPIError(err error) *client.Error {
	if apiErr, ok := errors.AsType[*client.Error](err); ok {
		return apiErr
	}
	if signInErr, ok := errors.AsType[*oidc.Error](err); ok {
		status := http.StatusUnauthorized
		if signInErr.Code() == string(apiv1.CodeForbidden) {
			status = http.StatusForbidden
		}
		return Errorf(status, "%v %s", signInErr, signInErr.Next())
	}
	return Errorf(http.StatusInternalServerError, "%s", Sentence(err.Error()))
}

// ErrorMessage returns the text that the console shows for an error.
func ErrorMessage(err error) string {
	apiErr := AsAPIError(err)
	if apiErr.Code == apiv1.CodeBadRequest || apiErr.Code == apiv1.CodeInvalid {
		reason := strings.TrimPrefix(apiErr.Detail, refusals.NotValid+": ")
		return Sentence(strings.TrimPrefix(reason, refusals.ExceedsLimit+": "))
	}
	detail := apiErr.Detail
	switch apiErr.Code {
	case apiv1.CodeContractEnded:
		detail = FormatTimestamps(detail, humanize.LastDay)
	case apiv1.CodeContractNotStarted:
		detail = FormatTimestamps(detail, humanize.FirstDay)
	}
	return cmp.Or(ErrorMessages[apiErr.Code], AppendNextStep(detail, apiErr.Next))
}

// AppendNextStep appends an error's next step, unless it names a command or an API route.
func AppendNextStep(detail, next string) string {
	if next == "" || strings.ContainsAny(next, "`/") {
		return detail
	}
	return detail + " " + next
}

// ErrorStatus returns the HTTP status for a page that shows an error.
func ErrorStatus(err error) int {
	apiErr := AsAPIError(err)
	if apiErr.Code == apiv1.CodeBadRequest {
		return http.StatusBadRequest
	}
	return cmp.Or(apiErr.Status, http.StatusServiceUnavailable)
}

var timestampPattern = lazy.Regexp(`\d{4}-\d\d-\d\dT[\d:.]+Z`)

// FormatTimestamps rewrites the timestamps in a message of the API.
func FormatTimestamps(message string, format func(time.Time) string) string {
	return timestampPattern().ReplaceAllStringFunc(message, func(stamp string) string {
		if t, err := time.Parse(time.RFC3339, stamp); err == nil {
			return format(t)
		}
		return stamp
	})
}

// NameTakenError turns the error that a new object already exists into an error beside a field. It returns other
// errors unchanged.
func NameTakenError(err error, field, text string) error {
	apiErr, ok := errors.AsType[*client.Error](err)
	if ok && apiErr.Code == apiv1.CodeChangedMeanwhile && apiErr.Facts["how"].String() == "created" {
		return FieldError(field, "%s", text)
	}
	return err
}

// concurrentChangeMessage is shown if an object changed between the console's own read and write.
const concurrentChangeMessage = "Somebody else changed this a moment ago, so nothing was saved. " +
	"Submit the form again to see their changes."
