// Package contractpages has the console's pages for contracts, vendors, hosted customers, site quotas and license
// requests.
package contractpages

import (
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/instancepages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// A contract expires at Expiry, but keeps working during a grace period until Ends. After that it is Ended. A vendor
// renews a contract either with a new revision (Next), or with another contract, which makes the old one Replaced.

// ContractsPage lists the contracts.
func ContractsPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Contracts",
		Lead:  "A contract specifies how many users and seats you have bought, and when they expire.",
	}
	vendorLink := ui.Link{Text: "Vendor keys", URL: "/cluster/keys"}
	page.Actions = append(req.LoadContractLink(), req.LinksIf(roles.MayReadVendorKeys, vendorLink)...)
	hostLink := ui.Link{Text: "Host a customer", URL: "/new/customer"}
	page.Actions = append(page.Actions, req.LinksIf(roles.MayAdminister, hostLink)...)
	const stateColumn = 1
	table := page.AddTable("All contracts", "No contract is loaded yet.",
		slices.Insert(noun.ContractColumns.Titles(), stateColumn, ui.StateHeading)...)
	web.FillTable(req, table, "after", web.RowsPerPage, func(after string, limit int) (string, error) {
		resp, err := req.Client.Contracts(req.Ctx, client.ContractPage{After: after, Limit: limit}, web.LocalRead)
		if err != nil {
			return "", err
		}
		for _, contract := range resp.Value.Contracts {
			row := slices.Insert(noun.ContractColumns.Values(contract), stateColumn, any(contractState(req, contract)))
			nameCell := req.AddRow(table, row)
			nameCell.URL = ui.Path("contracts", contract.ID)
		}
		return resp.Value.Next, nil
	})
	return page, nil
}

// renewsWithoutGap reports whether the contract's next revision starts by the end of its grace period.
func renewsWithoutGap(contract apiv1.Contract) bool {
	return contract.Next != nil && !contract.Next.Start.After(contract.Ends)
}

// needsNewCopy reports whether the vendor must sign the contract again, because the signing key was revoked, or
// because the cluster can't prove that the contract was issued for it.
func needsNewCopy(contract apiv1.Contract) bool {
	return contract.VendorKeyRevoked || contract.Unproven
}

// contractState returns a badge for the contract's most urgent state.
func contractState(req *web.Request, contract apiv1.Contract) ui.Cell {
	state := "active"
	timeLeft := contract.Expiry.Sub(req.Now)
	renewed := contract.Replaced || renewsWithoutGap(contract)
	switch {
	case contract.Ended:
		state = "expired"
	case contract.OverAllocated:
		state = "over-allocated"
	case needsNewCopy(contract):
		return ui.BadgeCell("Needs a new copy", "warn")
	case contract.Waits:
		state = "not started"
	case timeLeft < 0 && !renewed:
		state = "grace period"
	case timeLeft < web.ExpiryWarningPeriod && !renewed:
		state = "expires soon"
	}
	return ui.Cell{Text: state}.AsBadge()
}

// ContractPage shows a contract with its named users, products and license requests.
func ContractPage(req *web.Request) (*ui.Page, error) {
	resp, err := req.Client.Contract(req.Ctx, req.HTTP.PathValue("contract"), web.LocalRead)
	if err != nil {
		return nil, err
	}
	contract := resp.Value
	query := ui.QueryString("contract", resp.Value.ID)
	page := &ui.Page{
		Title:  "Contract " + contract.ID,
		Badges: contractState(req, contract).Badges,
		Lead:   describeTerm(contract),
		Live:   true,
	}
	page.Lead = humanize.JoinNonEmpty(" ", append([]string{page.Lead}, noun.SharedUserNotes(contract)...)...)
	NoteContracts(req, page, contract)
	noteWaitingUsers(req, page, &contract)
	requestLink := ui.Link{Text: "Request more", URL: "/new/request" + query}
	page.Actions = slices.Concat(req.LoadContractLink(),
		req.LinksIf(roles.MayOpenRequests, requestLink), contractLinks(req, contract.ID))
	if len(contract.Areas) > 0 {
		addContractUserTable(req, page, contract, query)
	}
	if len(contract.Products) > 0 {
		addContractProductTable(req, page, contract, query)
	}
	if lines := noun.ContractTerms(contract); len(lines) > 0 {
		table := page.AddTable("Terms", "", "Signed by the vendor")
		for _, line := range lines {
			req.AddRow(table, []any{line})
		}
	}
	addContractContactTable(req, page, contract)
	addRequestTable(req, page, contract.ID)
	return page, nil
}

// addContractUserTable lists the named-user licenses by area. query selects the contract in the table's links.
func addContractUserTable(req *web.Request, page *ui.Page, contract apiv1.Contract, query string) {
	table := page.AddTable("Users", "", noun.ContractAreaColumns.Titles()...)
	totals, err := req.Client.ContractTotals(req.Ctx, contract.ID, web.LocalRead)
	if failed := table.ShowError(err); !failed {
		for _, area := range noun.ContractAreasOf(contract, totals.Value.Areas) {
			if contract.Ended {
				area.Free = 0
			}
			req.AddRow(table, noun.ContractAreaColumns.Values(area))
		}
	}
	table.Actions = req.LinksIf(roles.MayList, ui.Link{Text: "View instances", URL: "/instances" + query})
	if !contract.Ended {
		create := ui.Link{Text: "Create an instance", URL: "/new/instance" + query}
		table.Actions = append(table.Actions, req.LinksIf(roles.MayManageInstances, create)...)
	}
}

// addContractProductTable lists the contract's products. query selects the contract in the table's links.
func addContractProductTable(req *web.Request, page *ui.Page, contract apiv1.Contract, query string) {
	table := page.AddTable("Products", "", noun.ContractProductColumns.Titles()...)
	for _, product := range noun.ContractProductsOf(contract) {
		nameCell := req.AddRow(table, noun.ContractProductColumns.Values(product))
		nameCell.URL = ui.Path("products", product.Name)
	}
	table.Actions = slices.Concat(req.LinksIf(roles.MayList, ui.Link{Text: "View pools", URL: "/pools" + query}),
		req.LinksIf(roles.MayManagePools, ui.Link{Text: "Create a pool", URL: "/new/pool" + query}))
}

// addContractContactTable shows where the contract's notifications go.
func addContractContactTable(req *web.Request, page *ui.Page, contract apiv1.Contract) {
	table := page.AddTable("Contact address", "")
	contact, err := req.Client.Responsible(req.Ctx, contract.ID, web.LocalRead)
	if failed := table.ShowError(err); !failed {
		table.AddFact("Notifications go to", contact.Value.Address)
	}
	editLink := ui.Link{Text: "Edit the address", URL: ui.Path("contracts", contract.ID, "responsible")}
	table.Actions = req.LinksIf(roles.MayAdminister, editLink)
}

// describeTerm gives the first and last days of a contract and its future revisions, regardless of the user's time
// zone.
func describeTerm(contract apiv1.Contract) string {
	text := fmt.Sprintf("Revision %d for %s runs from %s until %s.",
		contract.Revision, contract.Customer, humanize.FirstDay(contract.Start),
		humanize.LastDayWithGrace(contract.Expiry, contract.Ends))
	for _, revision := range noun.FutureRevisions(contract) {
		text += fmt.Sprintf(" Revision %d follows from %s until %s.", revision.Revision,
			humanize.FirstDay(revision.Start), humanize.LastDayWithGrace(revision.Expiry, revision.Ends))
	}
	return text
}

// noteWaitingUsers points out the contract's instances that need more named-user licenses.
func noteWaitingUsers(req *web.Request, page *ui.Page, contract *apiv1.Contract) {
	if len(contract.Areas) == 0 || !req.HasRight(roles.MayList) {
		return
	}
	query := client.InstancePage{Contract: contract.ID, Limit: web.MaxListLimit}
	resp, err := req.Client.Instances(req.Ctx, query, web.LocalRead)
	if err != nil {
		return
	}
	var notes ui.Page // only collects the notes, of which the real page shows the first few
	for _, instance := range resp.Value.Instances {
		instancepages.NoteShortages(req, &notes, instance, map[string]*apiv1.Contract{contract.ID: contract})
	}
	const truncated = false
	web.AddFirstNotes(page, &notes, truncated, "instances", "/instances"+ui.QueryString("contract", contract.ID))
}

// contractLinks lead from a contract to its quotas and its usage report.
func contractLinks(req *web.Request, id string) []ui.Link {
	siteLink := ui.Link{Text: "Site quotas", URL: ui.Path("contracts", id, "shares"), Subject: id}
	quotas := req.LinksIf(roles.MayReadSiteQuotas, siteLink)
	if req.IsHostedCustomer() {
		quotas = nil
	}
	return append(quotas,
		req.LinksIf(roles.MayReadContracts,
			ui.Link{Text: "Signed usage report", URL: ui.Path("contracts", id, "usage"), Subject: id})...)
}
