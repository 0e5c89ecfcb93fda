package web

import (
	"slices"
	"time"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/display/noun"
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
	case *bool:
		field = form.AddCheckbox(spec.Name, spec.Label, value)
	case *uint32:
		field = ui.AddAmount(form, spec, value)
	case *uint64:
		field = ui.AddAmount(form, spec, value)
	case **time.Time:
		field = form.AddLastDay(spec.Name, spec.Label, req.Zone, value)
	default:
		return nil
	}
	field.Required = spec.Required
	field.Hint = spec.Hint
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
