// Package contractpages has the console's pages for contracts, vendors, hosted customers, site quotas and license
// requests.
package contractpages

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/pages/instancepages"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// A contract expires at Expiry, but keeps working during a grace period until Ends. After that it is Ended. A vendor
// renews a contract either with a new revision (Next), or with another contract, which makes the old one Replaced.

// ContractsPage lists the contracts.
func ContractsPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Contracts",
		Lead:  "A contract specifies how many users and seats were bought, and when they expire.",
	}
	page.Actions = slices.Concat(req.LoadContractLink(),
		req.LinkIf(roles.MayReadVendorKeys, "Vendor keys", "/cluster/keys"),
		req.LinkIf(roles.MayAdminister, "Host a customer", "/new/customer"))
	const stateColumn = 1
	table := page.AddTable("All contracts", "No contract is loaded yet.",
		slices.Insert(noun.ContractColumns.Titles(), stateColumn, ui.StateHeading)...)
	req.FillTable(table, "after", func(after string, limit int) (string, error) {
		list, err := req.ContractsAfter(after, limit)
		for _, contract := range list.Contracts {
			row := slices.Insert(noun.ContractColumns.Values(contract), stateColumn, any(contractState(req, contract)))
			req.AddRow(table, row).URL = ui.Path("contracts", contract.ID)
		}
		return list.Next, err
	})

	list, err := remote.Value(req.Client.Endings(req.Ctx, 0, client.NeedingAttention(), remote.LocalRead))
	if hosts := req.HostsCustomers(); hosts || err != nil || len(list.Endings) > 0 {
		table := page.AddTable(noun.EndingsTitle, "Nothing else ends soon.", noun.EndingColumns.Titles()...)
		table.ShowError(err)
		if hosts {
			table.Lead = "The list of customers has their renewals."
			table.Actions = ui.LinkTo("View customers", web.CustomersPath)
		}
		for _, ending := range list.Endings {
			req.AddRow(table, noun.EndingColumns.Values(ending))
		}
		req.Paginate(table)
	}
	return page, nil
}

func renewsAfterGap(contract apiv1.Contract) bool {
	return contract.Next != nil && contract.Next.Start.After(contract.Ends)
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
	renewed := noun.IsRenewed(contract)
	expiresSoon := timeLeft < web.ExpiryWarningPeriod && contract.SoldTo == "" // as a monthly subscription always does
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
	case expiresSoon && !renewed:
		state = "expires soon"
	}
	return ui.Cell{Text: state}.AsBadge()
}

// ContractPage shows a contract with its named users, products and license requests.
func ContractPage(req *web.Request) (*ui.Page, error) {
	contract, err := req.Read(req.Client.Contract, req.HTTP.PathValue("contract"))
	if err != nil {
		return nil, err
	}
	query := ui.QueryString("contract", contract.ID)
	title := noun.WithCustomer("Contract "+contract.ID, contract.SoldTo)
	page := &ui.Page{Title: title, Badges: contractState(req, contract).Badges, Live: true}
	page.Lead = strings.Join(append([]string{describeTerm(contract)}, noun.SharedUserNotes(contract)...), " ")
	NoteContracts(req, page, contract)
	noteWaitingUsers(req, page, &contract)
	page.Actions = slices.Concat(req.LoadContractLink(), req.RequestMoreLink(contract.ID),
		contractLinks(req, contract.ID))
	if contract.SoldTo != "" && req.HasRight(roles.MayRead) {
		customer := ui.Link{Text: "View the customer", URL: ui.Path("customers", contract.CustomerID)}
		page.Actions = slices.Insert(page.Actions, 0, customer)
	}
	if len(contract.Areas) > 0 {
		addContractUserTable(req, page, contract, query)
	}
	addBalances(req, page, contract)
	if len(noun.ContractProductsOf(contract)) > 0 {
		table := page.AddTable("Products", "", noun.ContractProductColumns.Titles()...)
		for _, product := range noun.ContractProductsOf(contract) {
			req.AddRow(table, noun.ContractProductColumns.Values(product)).URL = ui.Path("products", product.Name)
		}
		table.Actions = slices.Concat(req.LinkIf(roles.MayList, "View pools", "/pools"+query),
			req.LinkIf(roles.MayManagePools, "Create a pool", "/new/pool"+query))
	}
	if lines := noun.ContractTerms(contract); len(lines) > 0 {
		table := page.AddTable("Terms", "", "Signed by the vendor")
		for _, line := range lines {
			req.AddRow(table, []any{line})
		}
	}
	table := page.AddTable("Contact address", "")
	if contact, err := req.Read(req.Client.Responsible, contract.ID); !table.ShowError(err) {
		table.AddFact("Notifications go to", contact.Address)
	}
	editLink := ui.Link{Text: "Edit the address", URL: ui.Path("contracts", contract.ID, "responsible")}
	table.Actions = req.LinksIf(roles.MayAdminister, editLink)
	addRequestTable(req, page, contract.ID)
	return page, nil
}

// addContractUserTable lists the named-user licenses by area. query selects the contract in the table's links.
func addContractUserTable(req *web.Request, page *ui.Page, contract apiv1.Contract, query string) {
	table := page.AddTable("Users", "", noun.ContractAreaColumns.Titles()...)
	totals, err := req.Read(req.Client.ContractTotals, contract.ID)
	if !table.ShowError(err) {
		for _, area := range noun.ContractAreasOf(contract, totals.Areas) {
			if contract.Ended {
				area.Free = 0
			}
			req.AddRow(table, noun.ContractAreaColumns.Values(area))
		}
	}
	table.Actions = req.LinkIf(roles.MayList, "View instances", "/instances"+query)
	if !contract.Ended {
		create := ui.Link{Text: "Create an instance", URL: "/new/instance" + query}
		table.Actions = append(table.Actions, req.LinksIf(roles.MayManageInstances, create)...)
	}
}

// describeTerm gives the first and last days of a contract and its future revisions, regardless of the user's time
// zone.
func describeTerm(contract apiv1.Contract) string {
	text := fmt.Sprintf("Revision %d for %s runs from %s until %s.",
		contract.Revision, noun.CustomerOf(contract), humanize.FirstDay(contract.Start),
		humanize.LastDayWithGrace(contract.Expiry, contract.Ends))
	revision := contract.Revision
	for _, next := range noun.FutureRevisions(contract) {
		first, last := humanize.FirstDay(next.Start), humanize.LastDayWithGrace(next.Expiry, next.Ends)
		if next.Revision == revision {
			text += fmt.Sprintf(" The license changes on %s, and then runs until %s.", first, last)
		} else {
			text += fmt.Sprintf(" Revision %d follows from %s until %s.", next.Revision, first, last)
		}
		revision = next.Revision
	}
	return text
}

// noteWaitingUsers points out the contract's instances that need more named-user licenses.
func noteWaitingUsers(req *web.Request, page *ui.Page, contract *apiv1.Contract) {
	if len(contract.Areas) == 0 || !req.HasRight(roles.MayList) {
		return
	}
	query := client.InstancePage{Contract: contract.ID, Limit: remote.MaxListLimit}
	list, _ := req.Read(req.Client.Instances, query) // the page works without these notes
	var notes ui.Page
	for _, instance := range list.Instances {
		instancepages.NoteShortages(req, &notes, instance, map[string]*apiv1.Contract{contract.ID: contract})
	}
	web.AddFirstNotes(page, &notes, "instances", "/instances"+ui.QueryString("contract", contract.ID))
}

// contractLinks lead from a contract to its quotas and its usage report.
func contractLinks(req *web.Request, id string) (links []ui.Link) {
	base := ui.Path("contracts", id)
	if !req.IsHostedCustomer() {
		links = req.LinksIf(roles.MayReadSiteQuotas, ui.Link{Text: "Site quotas", URL: base + "/shares", Subject: id})
	}
	usage := ui.Link{Text: "Signed usage report", URL: base + "/usage", Subject: id}
	return append(links, req.LinksIf(roles.MayReadContracts, usage)...)
}

// LoadContractForm loads a signed contract, after showing what it changes.
func LoadContractForm(req *web.Request) (*ui.Form, error) {
	form := ui.NewForm("Load a contract", "Load the contract", "/contracts")
	form.Lead = "You can review the changes before they take effect."
	readDocument := form.AddDocument(signed.ContractKinds(), apiv1.CodeRevisionStale,
		apiv1.CodeRevisionConflict, apiv1.CodeContractElsewhere)
	form.PreviewAndApply("The contract was loaded.", func(ctx context.Context) ([]string, error) {
		content, err := readDocument()
		if err != nil {
			return nil, err
		}
		contract, err := remote.Value(req.Client.PutContract(ctx, content))
		if err != nil {
			return nil, err
		}
		form.SuccessURL = ui.Path("contracts", contract.ID)
		before, _ := req.Read(req.Client.Contract, contract.ID) // empty for a new contract
		lines := slices.Concat([]string{"Contract " + contract.ID + ": " + describeTerm(contract)},
			noun.ReplacedRevisionNotes(contract), compareQuantities(before, contract),
			noun.DescribeLosses(contract.Losses), noun.UsersToRemove(contract),
			ui.DropCommandAdvice(noun.SharedUserNotes(contract)))
		for _, line := range noun.ContractTerms(contract) {
			lines = append(lines, "Terms: "+line+".")
		}
		return lines, nil
	})
	return form, nil
}

// compareQuantities returns a sentence for each area and product, with its quantity in the new and the old revision.
// before is empty if the contract is new.
func compareQuantities(before, after apiv1.Contract) (list []string) {
	describe := func(what, unit string, old, current, overAllocated uint64) {
		text := what + " has " + humanize.Plural(current, unit)
		if before.ID != "" && old != current {
			text += fmt.Sprint(" instead of ", old)
		}
		if overAllocated > 0 {
			text += fmt.Sprintf(". You have allocated %d too many", overAllocated)
		}
		list = append(list, text+".")
	}
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	for _, name := range union(ui.SortedKeys(before.Areas), ui.SortedKeys(after.Areas)) {
		describe("Area "+name, "user", before.Areas[name].Max, after.Areas[name].Max, after.Areas[name].Over)
	}
	for _, name := range union(ui.SortedKeys(before.Products), ui.SortedKeys(after.Products)) {
		current := after.Products[name]
		describe("Product "+name, "seat", before.Products[name].Quantity, current.Quantity, current.Over)
	}
	return list
}

// ContactAddressForm edits the address that receives a contract's notifications.
func ContactAddressForm(req *web.Request) (*ui.Form, error) {
	contact, err := req.Read(req.Client.Responsible, req.HTTP.PathValue("contract"))
	if err != nil {
		return nil, err
	}
	form := ui.NewForm("Contact address for "+contact.Contract, "Save", ui.Path("contracts", contact.Contract))
	form.Revision = contact.Revision
	initial := contact.Address
	form.AddText("address", "E-mail address", &contact.Address).
		SetHint("Leave empty to use the address in the contract.")
	form.Apply = func(ctx context.Context) (confirmation string, err error) {
		if contact.Address == "" {
			_, err = req.Client.ResetResponsible(ctx, contact.Contract)
		} else if contact.Address != initial { // a saved address would override that of a later revision
			_, err = req.Client.SetResponsible(ctx, contact.Contract, contact.Address)
		}
		return "The address was saved.", err
	}
	return form, nil
}

// NoteContracts adds a note (a banner on the page) for each problem of the contracts. Contracts that will expire on
// the same day without a renewal share one note.
func NoteContracts(req *web.Request, page *ui.Page, contracts ...apiv1.Contract) {
	var expiring []apiv1.Contract
	for _, contract := range contracts {
		if contract.SoldTo == "" { // renewing is the buyer's task
			if needsRenewalSoon(req, contract) {
				expiring = append(expiring, contract)
			}
			noteLapsedTerm(req, page, contract)
		}
		if contract.OverAllocated {
			totalsLink := ui.Link{Text: "View totals", URL: ui.Path("contracts", contract.ID), Subject: contract.ID}
			page.AddNote("fail", []ui.Link{totalsLink}, "More is allocated than contract %s allows. "+
				"Reduce the allocations of its instances or the sizes of its pools.", contract.ID)
		}
		if needsNewCopy(contract) {
			fault := "is signed with a revoked key"
			if contract.Unproven {
				fault = "was issued for another license server"
			}
			page.AddNote("warn", req.LoadContractLink(), "Contract %s %s. %s",
				contract.ID, fault, noun.VendorStep(contract.SoldTo, "sign it again."))
		}
	}
	slices.SortStableFunc(expiring, func(a, b apiv1.Contract) int { return a.Expiry.Compare(b.Expiry) })
	lastDay := func(x apiv1.Contract) string { return humanize.LastDayWithGrace(x.Expiry, x.Ends) }
	for _, group := range ui.GroupBy(expiring, lastDay) {
		noteExpiring(req, page, group)
	}
}

func needsRenewalSoon(req *web.Request, contract apiv1.Contract) bool {
	timeLeft := contract.Expiry.Sub(req.Now)
	hasSuccessor := noun.IsRenewed(contract) || renewsAfterGap(contract)
	return !contract.Ended && !hasSuccessor && timeLeft >= 0 && timeLeft < web.ExpiryWarningPeriod
}

func gracePeriodClause(contract apiv1.Contract) string {
	if contract.Ends.After(contract.Expiry) {
		return ", with a grace period until " + humanize.LastDay(contract.Ends)
	}
	return ""
}

func noteExpiring(req *web.Request, page *ui.Page, expiring []apiv1.Contract) {
	ids := ui.Map(expiring, func(contract apiv1.Contract) string { return contract.ID })
	contract := expiring[0]
	target := web.RenewalLink.URL
	if len(expiring) == 1 {
		target += ui.QueryString("contract", contract.ID)
	}
	orderLink := ui.Link{Text: "What to order", URL: target, Subject: humanize.AbbreviateList(ids)}
	actions := req.LinksIf(roles.MayReport, orderLink)
	opening := humanize.PluralWord(len(expiring), "Contract %s expires", "Contracts %s expire")
	page.AddNote("warn", append(actions, req.LoadContractLink()...),
		opening+" in %s, on %s%s. No renewal has been loaded.",
		humanize.AbbreviateList(ids), humanize.FormatElapsed(contract.Expiry.Sub(req.Now)),
		humanize.LastDay(contract.Expiry), gracePeriodClause(contract))
}

// NoteExpired adds a note that a contract has expired.
func NoteExpired(req *web.Request, page *ui.Page, level string, contract apiv1.Contract) {
	page.AddNote(level, req.LoadContractLink(), "Contract %s has expired. It ran until %s%s.",
		contract.ID, humanize.LastDay(contract.Expiry), gracePeriodClause(contract))
}

// noteLapsedTerm adds a note if a contract has expired, or if its renewal starts too late.
func noteLapsedTerm(req *web.Request, page *ui.Page, contract apiv1.Contract) {
	switch timeLeft := contract.Expiry.Sub(req.Now); {
	case contract.Replaced:
		// Another contract has taken over, so the expiry doesn't matter.
	case contract.Ended:
		NoteExpired(req, page, "fail", contract)
	case noun.IsRenewed(contract), timeLeft >= web.ExpiryWarningPeriod:
		// Nothing is due yet.
	case renewsAfterGap(contract):
		page.AddNote("warn", req.LoadContractLink(), "Contract %s runs until %s%s. Its renewal doesn't start until %s.",
			contract.ID, humanize.LastDay(contract.Expiry), gracePeriodClause(contract),
			humanize.FirstDay(contract.Next.Start))
	case timeLeft < 0:
		page.AddNote("fail", req.LoadContractLink(),
			"Contract %s expired on %s. It keeps working until its grace period ends on %s.",
			contract.ID, humanize.LastDay(contract.Expiry), humanize.LastDay(contract.Ends))
	}
}
