package web

import (
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
)

// ShowsField reports whether the user's forms have a field. Somebody who manages one site can't choose another.
func (req *Request) ShowsField(spec *noun.Field) bool {
	siteIsFixed := spec.Name == "site" && req.User.Site != ""
	hiddenFromCustomer := req.IsHostedCustomer() && slices.Contains(clusterFields, spec.Name)
	return spec.Label != "" && !siteIsFixed && !hiddenFromCustomer
}

// AddInput adds the input for a field that package noun describes. into points to the apiv1 struct that holds the
// value. It returns nil if this user can't fill in the field.
func (req *Request) AddInput(form *ui.Form, spec *noun.Field, into any) (field *ui.Field) {
	if !req.ShowsField(spec) {
		return nil
	}
	if spec.Heading != "" {
		form.AddHeading(spec.Heading)
	}
	switch value := spec.ValueIn(into).Addr().Interface().(type) {
	case *string:
		field = form.AddText(spec.Name, spec.Label, value)
		if spec.Kind == noun.KindName {
			field.SuggestNames()
		}
	case *[]string:
		if accountlist.HoldsPeople(spec.Name) {
			field = req.addPeopleList(form, spec.Name, spec.Label, value)
		} else {
			field = form.AddList(spec.Name, spec.Label, value)
		}
		if strings.HasSuffix(spec.Name, "groups") {
			field.Options = req.GroupNames()
		}
	case *bool:
		field = form.AddCheckbox(spec.Name, spec.Label, value)
	case *uint32:
		field = form.AddAmount(spec, value)
	case *uint64:
		field = form.AddAmount(spec, value)
	case **time.Time:
		field = form.AddLastDay(spec.Name, spec.Label, time.UTC, value)
	default:
		return nil
	}
	field.Required = spec.Required
	field.Hint = spec.Hint
	if spec.Kind == noun.KindTime {
		field.Hint += " The day ends at midnight UTC."
	}
	field.ErrorCodes = spec.About
	return field
}

// AddInputs adds the fields that this user can fill in, and returns them.
func (req *Request) AddInputs(form *ui.Form, fields noun.Fields, into any) (shown noun.Fields) {
	first := len(form.Fields)
	for _, spec := range fields {
		if req.AddInput(form, &spec, into) != nil {
			shown = append(shown, spec)
		}
	}
	form.AddPeopleUploads(form.Fields[first:])
	return shown
}

// maxSuggestions is how many existing names a field suggests.
const maxSuggestions = 500

// GroupNames returns the suggestions for a field that takes groups. There are none if the user can't list them.
func (req *Request) GroupNames() []string {
	list, _ := req.Read(req.Client.Groups, client.GroupPage{Limit: maxSuggestions})
	return ui.Map(list.Groups, func(x apiv1.Group) string { return x.Name })
}

// PoolNames is like GroupNames, for pools.
func (req *Request) PoolNames() []string {
	list, _ := req.Read(req.Client.Pools, client.PoolPage{Limit: maxSuggestions})
	return ui.Map(list.Pools, func(x apiv1.Pool) string { return x.Definition.Name })
}

// addPeopleList adds a list of people, which accepts pasted text or a file in any format of package accountlist. The
// field is shown again with one name per line, so the form needn't keep the file.
func (req *Request) addPeopleList(form *ui.Form, name, label string, into *[]string) *ui.Field {
	before := *into
	existing := map[string]bool{}
	for _, person := range *into {
		existing[person] = true
	}
	field := form.AddField("lines", name, label, strings.Join(*into, "\n"), nil)
	field.PeopleUpload = &ui.Field{
		Kind:        "file",
		Name:        name + "_file",
		Label:       "Add a file to “" + label + "”",
		FileContent: new([]byte),
	}
	field.Parse = func(input string) (errorMessage string) {
		// Keep the existing names unchanged, and parse only what was added, which may be a pasted table.
		var people []string
		lines := strings.Split(input, "\n")
		for i, line := range lines {
			line = strings.TrimSpace(line)
			if existing[line] {
				people = append(people, line)
				lines[i] = ""
			}
		}
		// Always read the file, because a form has only one hidden copy, which all its lists would import.
		imported, skipped, fileNotes, err := req.readPeopleFile(field.PeopleUpload)
		if err != nil {
			field.PeopleUpload.Error = humanize.JoinNonEmpty(" ", ui.ErrorMessage(err), "Then choose the file again.")
			return "" // the error appears beside the file field instead
		}
		pasted, notes, err := accountlist.PeopleFromText(strings.Join(lines, "\n"), req.peopleOptions())
		if err != nil {
			if len(imported) > 0 {
				field.PeopleUpload.Error = "Correct the list, and choose the file again."
			}
			return ui.Sentence(err.Error())
		}
		people = slices.Concat(people, pasted, imported)

		if len(skipped) > 0 {
			var roster accountlist.Roster
			roster.AddNames(before)
			kept, doubt := roster.Keep(accountlist.WithNames(people), skipped)
			if doubt != nil {
				field.PeopleUpload.Error = ui.Sentence(doubt.Problem) + " " + doubt.Advice
				return ""
			}
			for _, a := range kept {
				people = append(people, a.Name)
			}
		}
		*into = people
		field.Notes = slices.Concat(notes, fileNotes)
		field.Value = strings.Join(*into, "\n")
		return ""
	}
	return field
}

// readPeopleFile returns the names and the skipped rows in an uploaded file, with notes on how it was read. It also
// clears the upload field, so that the file isn't imported again when the user confirms.
func (req *Request) readPeopleFile(
	field *ui.Field,
) (people []string, skipped []accountlist.Skipped, notes []string, err error) {
	file := *field.FileContent
	*field.FileContent = nil
	field.Value = ""
	if len(file) == 0 || field.Error != "" {
		return nil, nil, nil, nil
	}
	// Limit how many files are parsed at once, because a workbook takes far more memory than its file.
	release, err := req.AcquireWorkSlot()
	if err != nil {
		return nil, nil, nil, err
	}
	defer release()
	if people, skipped, notes, err = accountlist.People(file, req.peopleOptions()); err != nil {
		return nil, nil, nil, ui.InvalidInput(field.Name, err)
	}
	if len(people) == 0 { // the user may have cleared the list to make room for the file
		return nil, nil, nil, ui.FieldError(field.Name,
			"The file lists no users. To empty the list on purpose, save the form without a file. Or export it again.")
	}
	return people, skipped, append([]string{"the file adds " + humanize.Plural(len(people), "name")}, notes...), nil
}

func (req *Request) peopleOptions() accountlist.Options {
	return accountlist.Options{
		NameColumn:  strings.TrimSpace(req.HTTP.PostForm.Get(string(accountlist.OptionName))),
		Sheet:       strings.TrimSpace(req.HTTP.PostForm.Get(string(accountlist.OptionSheet))),
		DisplayName: ui.DescribeImportOption,
	}
}
