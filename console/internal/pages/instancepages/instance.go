// Package instancepages has the console's pages for named-user licenses. An instance is one installation of an
// application. A contract allocates licenses to it in areas, which are categories of users.
package instancepages

import (
	"context"
	"fmt"
	"slices"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// InstancesPage lists the instances, and notes those that are short of licenses.
func InstancesPage(req *web.Request) (*ui.Page, error) {
	contract := req.Query.Get("contract")
	page := &ui.Page{
		Title: "Instances",
		Lead:  "An instance is one installation of an application. It is allocated some of a contract's named users.",
		Live:  true,
	}
	createLink := ui.Link{Text: "Create an instance", URL: "/new/instance" + ui.QueryString("contract", contract)}
	page.Actions = req.LinksIf(roles.MayManageInstances, createLink)

	table := page.AddTable(humanize.JoinNonEmpty(" of ", "All instances", contract),
		"There are no instances yet.", noun.InstanceColumns.Titles()...)
	contractCache := map[string]*apiv1.Contract{}
	req.FillTable(table, "after", func(after uint64, limit int) (uint64, error) {
		query := client.InstancePage{Contract: contract, After: after, Limit: limit}
		list, err := req.Read(req.Client.Instances, query)
		for _, instance := range list.Instances {
			if len(page.Notes) < web.RowsPerPage {
				NoteShortages(req, page, instance, contractCache)
			}
			req.AddRow(table, noun.InstanceColumns.Values(instance)).URL = ui.Path("instances", instance.Serial)
		}
		return list.Next, err
	})
	return page, nil
}

// InstancePage shows an instance with its allocation and its named users.
func InstancePage(req *web.Request, instance apiv1.Instance) (*ui.Page, error) {
	page := &ui.Page{Title: instance.Name, Live: true}
	base := ui.Path("instances", instance.Serial)
	page.Lead = humanize.JoinNonEmpty(" ", fmt.Sprintf("Instance %d of %s is %s. It is licensed until %s.",
		instance.Serial, describeContracts(req, instance), noun.InstanceState(instance).Words,
		humanize.LastDayWithGrace(instance.Expiry, instance.Ends)), instance.Note)
	page.Badges = ui.Cell{Text: noun.InstanceState(instance).Words}.AsBadge().Badges
	page.AddNotes("warn", noun.ShrinkingAreas(instance, req.Now, req.SoldTo(instance.Contract) != "")...)
	page.AddNotes("fail", noun.ExcessUsers(instance)...)
	page.Actions = slices.Concat(req.LinkIf(roles.MayReadKey, "License key", base+"/key"),
		req.LinksIf(roles.MayManageInstances, ui.Link{Text: "Edit", URL: base + "/change"},
			ui.Link{Text: "Remove", URL: base + "/remove"}))

	table := page.AddTable("Allocation", "No users are allocated to this instance.",
		noun.InstanceAreaColumns.Titles()...)
	contractCache := map[string]*apiv1.Contract{}
	for _, area := range noun.AreasOf(instance) {
		req.AddRow(table, noun.InstanceAreaColumns.Values(area))
		if area.Waiting > 0 || area.Allocation > 0 && area.ActiveUsers() == area.AllowedUsers() {
			noteAreaShortage(req, page, instance, area, contractCache)
		}
	}
	page.AddNotes("warn", noun.InstanceWarnings(instance)...)
	if len(instance.Senders) > 0 {
		table := page.AddTable("Copies of the application that report users", "", noun.SenderColumns.Titles()...)
		for _, sender := range instance.Senders {
			req.AddRow(table, noun.SenderColumns.Values(sender))
		}
	}
	addAccountTable(req, page, instance.Serial)
	return page, nil
}

// describeContracts names the contracts that currently supply an instance's named-user licenses.
func describeContracts(req *web.Request, instance apiv1.Instance) string {
	var ids []string
	if contract, err := req.ReadContract(instance.Contract); err == nil {
		ids = ui.Map(combinedContracts(req, contract), func(current *apiv1.Contract) string { return current.ID })
	}
	if ids == nil {
		return "contract " + instance.Contract
	}
	return humanize.PluralWord(len(ids), "contract ", "contracts ") + humanize.AbbreviateList(ids)
}

// combinedContracts returns the current contracts whose named-user licenses add up with those of the given one, which
// is included if it is current. For example, a contract for 100 users and a later one for 20 more supply 120 together.
// It returns nil if the contract stands alone.
func combinedContracts(req *web.Request, contract *apiv1.Contract) (list []*apiv1.Contract) {
	if len(contract.AddsUpWith) == 0 {
		return nil
	}
	for _, id := range append([]string{contract.ID}, contract.AddsUpWith...) {
		if member, err := req.ReadContract(id); err == nil && !member.Waits && !member.Ended {
			list = append(list, member)
		}
	}
	return list
}

// KeyPage shows or downloads an instance's license key.
func KeyPage(req *web.Request) (*ui.Page, error) {
	key, err := req.Read(req.Client.InstanceKey, req.PathID())
	if err != nil {
		return nil, err
	}
	if req.Query.Has("download") {
		return req.SendFile(fmt.Sprintf("instance-%d.key", req.PathID()), []byte(key.Key+"\n"))
	}
	replace := ui.Link{Text: "Replace the key", URL: ui.Path("instances", req.PathID(), "replace-key")}
	return &ui.Page{
		Title: fmt.Sprint("License key of instance ", req.PathID()),
		Lead:  "Enter this key in the application. The key changes when the instance's allocation changes.",
		Actions: append([]ui.Link{
			{Text: "Download", URL: req.URLWith("download", "true")},
			{Text: "Back to the instance", URL: ui.Path("instances", req.PathID())},
		}, req.LinksIf(roles.MayManageInstances, replace)...),
		Copy: &ui.Field{Label: "License key", Value: key.Key},
	}, nil
}

// withCombinedLicenses returns a contract whose areas have the summed licenses of combinedContracts (rule I8). If there
// is nothing to sum, it returns the given contract.
func withCombinedLicenses(req *web.Request, contract *apiv1.Contract) *apiv1.Contract {
	sum := &apiv1.Contract{ID: contract.ID, Revision: contract.Revision, Areas: map[string]apiv1.ContractArea{}}
	for _, other := range combinedContracts(req, contract) {
		for name, area := range other.Areas {
			area.Max += sum.Areas[name].Max
			area.Free += sum.Areas[name].Free
			sum.Areas[name] = area
		}
	}
	if len(sum.Areas) == 0 {
		return contract
	}
	return sum
}

// addAllocationFields adds a field for the named users in each area. Call the returned function after the form was
// submitted, to get the numbers that differ from current.
func addAllocationFields(
	form *ui.Form, contract *apiv1.Contract, current map[string]apiv1.InstanceArea,
) func() apiv1.Quantities {
	users := map[string]*uint64{}
	for _, name := range slices.Concat(ui.SortedKeys(contract.Areas), ui.SortedKeys(current)) {
		if users[name] != nil {
			continue // the area is in both lists
		}
		users[name] = new(current[name].Allocation)
		field := form.AddNumber("allocation."+name, "Users in "+name, users[name]).
			ShowErrors(apiv1.CodeContractExhausted)
		field.ErrorArea = name
		if area, known := contract.Areas[name]; known {
			field.Hint = fmt.Sprintf("%d of the contract's %d are free.", area.Free, area.Max)
		}
	}
	// A user who may not read the contract gets no list of its areas, and types an area's name instead.
	otherArea := ""
	otherUsers := uint64(0)
	if !hasContractDetails(contract) {
		label := "Area"
		if len(current) > 0 {
			label = "Another area"
		}
		form.AddText("area", label, &otherArea).ShowErrors(apiv1.CodeAreaNotFound).
			SetHint("The area's name in the contract, such as primary.")
		form.AddNumber("users", "Users in that area", &otherUsers).ShowErrors(apiv1.CodeContractExhausted)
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
		return nil, err
	}
	contract = withCombinedLicenses(req, contract)
	creation := apiv1.InstanceCreation{Contract: contract.ID, Site: req.User.Site}
	form := ui.NewForm("Create an instance", "Create the instance", "/instances")
	form.Lead = "Its users are allocated from contract " + contract.ID + "."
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
		instance, err := remote.Value(req.Client.CreateInstanceFor(ctx, creation))
		form.SuccessURL = ui.Path("instances", instance.Serial)
		return creation.Name + " was created. Enter its license key in the application.", err
	}
	return form, nil
}

// EditForm edits an instance and its allocation.
func EditForm(req *web.Request, instance apiv1.Instance) (*ui.Form, error) {
	contract, err := req.ReadContract(instance.Contract)
	if err != nil {
		return nil, err
	}

	form := ui.NewForm("Edit "+instance.Name, "Save", ui.Path("instances", instance.Serial))
	form.Revision = instance.Revision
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
		_, err := req.Client.ChangeInstance(ctx, instance.Serial, buildChange())
		return nil, err
	}

	form.Apply = func(ctx context.Context) (string, error) {
		change := buildChange()
		_, err := req.Client.ChangeInstance(ctx, instance.Serial, change)
		if len(change.Allocation) > 0 {
			return instance.Name + " was updated. It has a new license key.", err
		}
		return instance.Name + " was updated.", err
	}
	return form, nil
}

// RemoveForm removes an instance, and returns its allocation to the contract.
func RemoveForm(req *web.Request, instance apiv1.Instance) (*ui.Form, error) {
	form := ui.NewConfirmation("Remove "+instance.Name+"?", "Remove the instance",
		ui.Path("instances", instance.Serial))
	form.SuccessURL = "/instances"

	form.PreviewAndApply(instance.Name+" was removed.", func(ctx context.Context) ([]string, error) {
		lines := []string{"The instance's license key will stop working permanently."}
		for _, area := range noun.AreasOf(instance) {
			lines = append(lines, fmt.Sprintf("Contract %s will get back %s in %s, where the instance has %s.",
				instance.Contract, humanize.Plural(area.Allocation, "user"), area.Name,
				humanize.Plural(area.ActiveUsers(), "active user")))
		}
		_, err := req.Client.RemoveInstance(ctx, instance.Serial)
		return lines, err
	})
	return form, nil
}

// ReplaceKeyForm gives an instance a new license key, and invalidates the earlier ones.
func ReplaceKeyForm(req *web.Request, instance apiv1.Instance) (*ui.Form, error) {
	form := ui.NewConfirmation("Replace the license key of "+instance.Name+"?", "Replace the key",
		ui.Path("instances", instance.Serial, "key"))
	confirmation := "The key was replaced. Enter the new one before the application's offline permit expires."
	form.PreviewAndApply(confirmation, func(ctx context.Context) ([]string, error) {
		_, err := req.Client.ReplaceInstanceKey(ctx, instance.Serial)
		return []string{
			"All earlier keys will stop working. The instance will keep its users.",
			"The instance's tokens can read the new key. If one has leaked too, revoke it first.",
		}, err
	})
	return form, nil
}
