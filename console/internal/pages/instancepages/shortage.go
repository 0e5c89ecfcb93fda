package instancepages

import (
	"cmp"
	"context"
	"fmt"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// NoteShortages adds a note for each area of an instance that has too few named-user licenses (rules A3, A6).
// It also warns if the running copies of the application (the senders) report different numbers of users. contracts is
// a cache that calls can share.
func NoteShortages(req *web.Request, page *ui.Page, instance apiv1.Instance, contracts map[string]*apiv1.Contract) {
	if instance.SendersDisagree {
		page.AddNote("warn",
			[]ui.Link{{Text: "See the senders", URL: ui.Path("instances", instance.Serial), Subject: instance.Name}},
			"Copies of %s keep reporting different numbers of users.", instance.Name)
	}
	for _, area := range noun.AreasOf(instance) {
		deniesUsers := area.ShortSince != nil && freeLicenses(area) == 0
		if instance.State != apiv1.InstanceStateEnded && (area.Waiting > 0 || deniesUsers) {
			noteAreaShortage(req, page, instance, area, contracts)
		}
	}
}

func freeLicenses(area noun.InstanceArea) uint64 {
	return area.AllowedUsers() - min(area.AllowedUsers(), area.ActiveUsers())
}

// noteAreaShortage says that an area is full or has waiting users, and offers the cheapest fix: to use the area's free
// licenses, or else to allocate more from the contract, or else to request more licenses.
func noteAreaShortage(
	req *web.Request, page *ui.Page, instance apiv1.Instance, area noun.InstanceArea, cache map[string]*apiv1.Contract,
) {
	if cache[instance.Contract] == nil {
		// Ignore an error: the form that the note links to finds out how many licenses are free.
		contract, _ := req.ReadContract(instance.Contract)
		cache[instance.Contract] = cmp.Or(contract, new(apiv1.Contract))
	}
	contract := withCombinedLicenses(req, cache[instance.Contract])
	cache[instance.Contract] = contract
	contractHidden := !hasContractDetails(contract)
	unallocated := contract.Areas[area.Name].Free
	button := ui.Link{
		URL:     ui.Path("instances", instance.Serial, "admit") + ui.QueryString("area", area.Name),
		Subject: instance.Name + ", " + area.Name,
		Primary: true,
	}
	text := describeShortage(req, instance, area)
	switch {
	case freeLicenses(area) > 0:
		button.Text = "Activate waiting users"
	case area.Limit != nil: // set only if the contracts can't cover the area's whole allocation
		text += " All licenses of the contract are in use, here or in other instances."
	case unallocated > 0 && !contract.Ended:
		text += " The contract has " + humanize.Plural(unallocated, "unallocated user") + "."
		button.Text = "Allocate more users"
		if area.Waiting > 0 {
			button.Text = "Allocate more and activate waiting users"
		}
	case contractHidden:
		// The contract may or may not have licenses left, so the note gets both this button and "Request more".
		button.Text = "Allocate more users"
	}
	var actions []ui.Link
	if button.Text != "" {
		actions = req.LinksIf(roles.MayManageInstances, button)
	}
	if len(actions) == 0 || contractHidden {
		for _, link := range req.RequestMoreLink(instance.Contract, "area", area.Name) {
			link.Subject = area.Name
			actions = append(actions, link)
		}
	}
	level := "warn"
	if area.Waiting > 0 {
		level = "fail"
	}
	page.AddNote(level, actions, "%s", text)
}

// hasContractDetails reports whether a contract was read in full. A user who may not read contracts gets only the ID.
func hasContractDetails(contract *apiv1.Contract) bool { return contract.Revision != 0 }

// describeShortage says how much room an area has, and who is affected.
func describeShortage(req *web.Request, instance apiv1.Instance, area noun.InstanceArea) string {
	space := "is full"
	if freeLicenses(area) > 0 {
		space = "has room for " + humanize.FormatUint(freeLicenses(area))
	}
	text := fmt.Sprintf("Area %s of %s %s. ", area.Name, instance.Name, space)
	switch {
	case area.Waiting > 0:
		people := humanize.PluralWord(area.Waiting, "person is", "people are")
		return text + fmt.Sprintf("%d %s waiting.", area.Waiting, people)
	case area.ShortSince != nil:
		return text + "Users have been denied since " + req.FormatTime(*area.ShortSince) + "."
	}
	return text + "Nobody can be added or unblocked there."
}

// AllocateMoreForm allocates more named users to an area, and activates waiting users.
func AllocateMoreForm(req *web.Request, instance apiv1.Instance) (*ui.Form, error) {
	name := req.Query.Get("area")
	area, ok := instance.Areas[name]
	if !ok {
		return nil, ui.ErrNoPage
	}
	contract, err := req.ReadContract(instance.Contract)
	if err != nil {
		return nil, err
	}
	contract = withCombinedLicenses(req, contract)
	increase := &areaIncrease{Request: req, instance: instance, area: noun.InstanceArea{InstanceArea: area, Name: name}}
	// Suggest enough licenses for all waiting users, or for one more user if nobody is waiting.
	increase.newAllocation = max(area.Allocation, increase.area.ActiveUsers()+max(area.Waiting, 1))
	hint := fmt.Sprintf("Currently allocated: %d. Active: %d.", area.Allocation, increase.area.ActiveUsers())
	if hasContractDetails(contract) {
		increase.newAllocation = min(increase.newAllocation, area.Allocation+contract.Areas[name].Free)
		hint += fmt.Sprintf(" Unallocated in the contract: %d.", contract.Areas[name].Free)
	}
	verb := "Allocate the users"
	if area.Waiting > 0 {
		verb = "Activate waiting users"
	}

	form := ui.NewForm("More users for "+instance.Name, verb, ui.Path("instances", instance.Serial))
	form.Revision = instance.Revision
	form.DryRun = increase.preview
	form.Apply = increase.apply
	// Preview at once only if the suggestion is known to fit: the contract is readable, and no site quota applies.
	form.DryRunOnOpen = hasContractDetails(contract) && instance.Site == ""
	form.AddNumber("users", "Users in "+name, &increase.newAllocation).Require().
		ShowErrors(apiv1.CodeContractExhausted, apiv1.CodeShareExceeded).SetHint(hint)
	return form, nil
}

// areaIncrease raises an area's allocation, and activates the users who have waited longest.
type areaIncrease struct {
	*web.Request
	instance apiv1.Instance
	area     noun.InstanceArea
	// newAllocation is the number that the user entered.
	newAllocation uint64
}

// preview says what apply would do. Its ctx marks requests as dry runs, so resize changes nothing here.
func (a *areaIncrease) preview(ctx context.Context) (lines []string, err error) {
	if err := a.resize(ctx); err != nil {
		return nil, err
	}
	if a.newAllocation > a.area.Allocation {
		lines = append(lines, fmt.Sprintf("%s will get %d users in %s instead of %d, and a new license key.",
			a.instance.Name, a.newAllocation, a.area.Name, a.area.Allocation))
	}
	_, names, err := a.usersToActivate()
	if len(names) > 0 {
		lines = append(lines,
			humanize.Plural(len(names), "user")+" will be activated: "+humanize.AbbreviateList(names)+".")
	}
	if left := a.area.Waiting - min(a.area.Waiting, uint64(len(names))); left > 0 {
		lines = append(lines,
			fmt.Sprint(left, humanize.PluralWord(left, " person", " people"), " will still be waiting."))
	}
	return lines, err
}

// apply raises the allocation, activates the waiting users who now fit, and returns a confirmation.
func (a *areaIncrease) apply(ctx context.Context) (string, error) {
	list, _, err := a.usersToActivate()
	if err != nil {
		return "", err
	}
	if err := a.resize(ctx); err != nil {
		return "", err
	}
	confirmation := fmt.Sprintf("%s has %d users in %s", a.instance.Name, a.newAllocation, a.area.Name)
	if a.newAllocation > a.area.Allocation {
		confirmation += ", and a new license key"
	}
	if len(list) == 0 {
		return confirmation + ".", nil
	}
	return confirmation + ". " + a.activateUsers(list), nil
}

// resize raises the allocation to the number that the user entered.
func (a *areaIncrease) resize(ctx context.Context) error {
	switch {
	case a.newAllocation < a.area.Allocation:
		return ui.FieldError("users", "The allocation is already %d. To reduce it, edit the instance.",
			a.area.Allocation)
	case a.newAllocation == a.area.Allocation:
		return nil
	}
	_, err := a.Client.ChangeInstance(ctx, a.instance.Serial,
		apiv1.InstanceChange{Allocation: apiv1.Quantities{a.area.Name: a.newAllocation}})
	return err
}

// usersToActivate returns the waiting users who will get a license, up to the limit of one API call.
func (a *areaIncrease) usersToActivate() (list []apiv1.ListedAccount, names []string, err error) {
	capacity := a.newAllocation + a.area.Overdraft
	free := capacity - min(capacity, a.area.ActiveUsers())
	limit := min(free, a.area.Waiting, remote.MaxListLimit)
	if limit == 0 {
		return nil, nil, nil
	}
	query := client.AccountPage{Limit: int(limit)}
	resp, err := a.Client.Accounts(a.Ctx, a.instance.Serial, query, client.WaitingIn(a.area.Name), remote.LocalRead)
	if err != nil {
		return nil, nil, err
	}
	for _, account := range resp.Value.Accounts {
		list = append(list, apiv1.ListedAccount{Name: account.Name, Area: account.Area})
		names = append(names, account.Name)
	}
	return list, names, nil
}

// activateUsers activates waiting users, and describes the result. It describes a failure too, instead of returning an
// error, because the allocation has already been saved.
func (a *areaIncrease) activateUsers(list []apiv1.ListedAccount) string {
	const anyRevision = 0 // resize may just have changed the instance's revision
	// Synchronising the waiting users activates them in order, and is safe to repeat (rule A3).
	resp, err := a.Client.SyncAccounts(client.WithRevision(a.Ctx, anyRevision), a.instance.Serial, list)
	if err != nil {
		return "No waiting users have been activated yet. " + ui.ErrorMessage(err)
	}
	activated := 0
	for _, result := range resp.Value.Results {
		// "unchanged" counts too: a larger allocation activates users from an identity provider by itself (rule A11).
		if result == "activated" || result == "unchanged" {
			activated++
		}
	}
	return humanize.Plural(activated, "user") + humanize.PluralWord(activated, " was", " were") + " activated."
}
