package instancepages

import (
	"context"
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// An instance is an installation of an application. It gets an allocation of its contract's named users in each area,
// which is a separately licensed part of the application. Several contracts can license an instance together, and
// withCombinedLicenses adds up their named users.

// addAllocationFields adds a field for the named users in each area. Call the returned function after the form was
// submitted, to get the numbers that differ from current.
func addAllocationFields(
	form *ui.Form,
	contract *apiv1.Contract,
	current map[string]apiv1.InstanceArea,
) func() apiv1.Quantities {
	users := map[string]*uint64{}
	for _, name := range slices.Concat(ui.SortedKeys(contract.Areas), ui.SortedKeys(current)) {
		if users[name] != nil {
			continue // the area is in both lists
		}
		users[name] = new(current[name].Allocation)
		field := ui.AddNumber(form, "allocation."+name, "Users in "+name, users[name]).
			ShowErrors(apiv1.CodeContractExhausted)
		field.ErrorArea = name
		if area, known := contract.Areas[name]; known {
			field.Hint = fmt.Sprintf("%d of the contract's %d are free.", area.Free, area.Max)
		}
	}
	// A user who may not read the contract gets no list of its areas, and types an area's name instead.
	otherArea := ""
	otherUsers := uint64(0)
	contractIsHidden := contract.Revision == 0
	if contractIsHidden {
		label := "Area"
		if len(current) > 0 {
			label = "Another area"
		}
		form.AddText("area", label, &otherArea).ShowErrors(apiv1.CodeAreaNotFound).
			SetHint("The area's name in the contract, such as primary.")
		ui.AddNumber(form, "users", "Users in that area", &otherUsers).ShowErrors(apiv1.CodeContractExhausted)
	}
	return func() apiv1.Quantities {
		if otherArea != "" || otherUsers > 0 {
			users[otherArea] = &otherUsers
		}
		changed := apiv1.Quantities{}
		for name, n := range users {
			if *n != current[name].Allocation {
				changed[name] = *n
			}
		}
		return changed
	}
}

// CreateForm creates an instance, and allocates named users to it.
func CreateForm(req *web.Request) (*ui.Form, error) {
	contract, err := req.ContractOrShowChooser()
	if contract == nil {
		// Unless it has failed, ContractOrShowChooser has responded with a choice of contracts or a redirect.
		return nil, err
	}
	contract = withCombinedLicenses(req, contract)
	creation := apiv1.InstanceCreation{Contract: contract.ID, Site: req.User.Site}
	form := &ui.Form{
		Title:  "Create an instance",
		Lead:   "Its users are allocated from contract " + contract.ID + ".",
		Button: "Create the instance",
		Back:   "/instances",
	}
	form.AddName("name", "Name", &creation.Name).ShowErrors(apiv1.CodeInstanceExists)
	firstAreaField := len(form.Fields)
	enteredAllocation := addAllocationFields(form, contract, nil)
	req.AddInputs(form, noun.InstanceCreationFields, &creation)

	form.Apply = func(ctx context.Context) (string, error) {
		creation.Allocation = enteredAllocation()
		if len(creation.Allocation) == 0 {
			fieldName := "area"
			if len(contract.Areas) > 0 {
				fieldName = form.Fields[firstAreaField].Name
			}
			return "", ui.FieldError(fieldName, "Allocate at least one of the contract's users to the instance.")
		}
		resp, err := req.Client.CreateInstanceFor(ctx, creation)
		if err != nil {
			return "", err
		}
		form.SuccessURL = ui.Path("instances", resp.Value.Serial)
		return creation.Name + " was created. Enter its license key in the application.", nil
	}
	return form, nil
}

// EditForm edits an instance and its allocation.
func EditForm(req *web.Request) (*ui.Form, error) {
	instance, err := instanceInPath(req)
	if err != nil {
		return nil, err
	}
	contract, err := req.ReadContract(instance.Contract)
	if err != nil {
		return nil, err
	}

	form := &ui.Form{
		Title:    "Edit " + instance.Name,
		Button:   "Save",
		Back:     ui.Path("instances", instance.Serial),
		Revision: instance.Revision,
	}
	initial := instance // a copy, because the form writes the submitted values into instance
	changedAllocation := addAllocationFields(form, withCombinedLicenses(req, contract), instance.Areas)
	visibleFields := req.AddInputs(form, noun.InstanceChangeFields, &instance)
	buildChange := func() (change apiv1.InstanceChange) {
		for _, spec := range visibleFields {
			// Send only changed fields, because a customer's administrator may not send the site at all. Always send
			// the note, because the API rejects an empty change.
			if spec.Name == "note" || spec.Get(&instance) != spec.Get(&initial) {
				spec.Set(&change, spec.Get(&instance))
			}
		}
		change.Allocation = changedAllocation()
		return change
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.ChangeInstance(ctx, instance.Serial, buildChange())
		if err != nil {
			return nil, err
		}
		return DescribeExcessUsers(resp.Value), nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		change := buildChange()
		_, err := req.Client.ChangeInstance(ctx, instance.Serial, change)
		keyNote := ""
		if len(change.Allocation) > 0 {
			keyNote = " It has a new license key."
		}
		return instance.Name + " was updated." + keyNote, err
	}
	return form, nil
}

// RemoveForm removes an instance, and returns its allocation to the contract.
func RemoveForm(req *web.Request) (*ui.Form, error) {
	instance, err := instanceInPath(req)
	if err != nil {
		return nil, err
	}

	form := &ui.Form{
		Title:        "Remove " + instance.Name + "?",
		Button:       "Remove the instance",
		Back:         ui.Path("instances", instance.Serial),
		SuccessURL:   "/instances",
		DryRunOnOpen: true,
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		lines := []string{"The instance's license key will stop working permanently."}
		for _, area := range noun.AreasOf(instance) {
			lines = append(lines, fmt.Sprintf("Contract %s will get back %s in %s, where the instance has %s.",
				instance.Contract, humanize.Plural(area.Allocation, "user"), area.Name,
				humanize.Plural(area.ActiveUsers(), "active user")))
		}
		_, err := req.Client.RemoveInstance(ctx, instance.Serial)
		return lines, err
	}

	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.RemoveInstance(ctx, instance.Serial)
		return instance.Name + " was removed.", err
	}
	return form, nil
}

// ReplaceKeyForm gives an instance a new license key, and invalidates the earlier ones.
func ReplaceKeyForm(req *web.Request) (*ui.Form, error) {
	instance, err := instanceInPath(req)
	if err != nil {
		return nil, err
	}
	form := &ui.Form{
		Title:        "Replace the license key of " + instance.Name + "?",
		Button:       "Replace the key",
		Back:         ui.Path("instances", instance.Serial, "key"),
		DryRunOnOpen: true,
	}
	form.DryRun = func(ctx context.Context) ([]string, error) {
		_, err := req.Client.ReplaceInstanceKey(ctx, instance.Serial)
		return []string{
			"All earlier keys will stop working. The instance will keep its users.",
			"The instance's tokens can read the new key. If one has leaked too, revoke it first.",
		}, err
	}
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.ReplaceInstanceKey(ctx, instance.Serial)
		return "The key was replaced. Enter the new one before the application's offline permit expires.", err
	}
	return form, nil
}
