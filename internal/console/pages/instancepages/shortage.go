package instancepages

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// An instance is one installation of an application. A contract grants named-user licenses for each area of the
// application, and an instance has an allocation of them. This file adds notes about full areas to a page.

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
		isShort := area.Waiting > 0 || deniesUsers
		if instance.State != apiv1.InstanceStateEnded && isShort {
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
	req *web.Request,
	page *ui.Page,
	instance apiv1.Instance,
	area noun.InstanceArea,
	contracts map[string]*apiv1.Contract,
) {
	contract := cachedCombinedContract(req, instance.Contract, contracts)
	contractHidden := !hasContractDetails(contract)
	unallocated := contract.Areas[area.Name].Free
	cappedByContracts := area.Limit != nil // set only if the contracts can't cover the area's whole allocation
	button := ui.Link{
		URL:     ui.Path("instances", instance.Serial, "admit") + ui.QueryString("area", area.Name),
		Subject: instance.Name + ", " + area.Name,
		Primary: true,
	}
	text := describeShortage(req, instance, area)
	switch {
	case freeLicenses(area) > 0:
		button.Text = "Activate waiting users"
	case cappedByContracts:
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
		requestURL := "/new/request" + ui.QueryString("contract", instance.Contract, "area", area.Name)
		requestLink := ui.Link{Text: "Request more", URL: requestURL, Subject: area.Name}
		actions = append(actions, req.LinksIf(roles.MayOpenRequests, requestLink)...)
	}
	level := "warn"
	if area.Waiting > 0 {
		level = "fail"
	}
	page.AddNote(level, actions, "%s", text)
}

// cachedCombinedContract returns a contract for counting free licenses. Several contracts can share their
// named users (rule I8), so its areas include the licenses of those others. If reading fails, the contract is empty.
func cachedCombinedContract(req *web.Request, id string, cache map[string]*apiv1.Contract) *apiv1.Contract {
	if cache[id] == nil {
		// Ignore an error: the form that the note links to finds out how many licenses are free.
		contract, _ := req.ReadContract(id)
		cache[id] = cmp.Or(contract, new(apiv1.Contract))
	}
	cache[id] = withCombinedLicenses(req, cache[id])
	return cache[id]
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
