package contractpages

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const vendorsPath = "/vendors"

// VendorsPage lists the vendors whose contracts the cluster accepts.
func VendorsPage(req *web.Request) (*ui.Page, error) {
	resp, err := req.Client.Vendors(req.Ctx, remote.LocalRead)
	if err != nil {
		return nil, err
	}
	page := &ui.Page{
		Title: "Vendors",
		Lead:  "The cluster accepts contracts from these vendors, and keeps each vendor's data separate.",
	}
	page.Actions = req.LinksIf(roles.MayAdminister, ui.Link{Text: "Add a vendor", URL: "/new/vendor", Primary: true})
	table := page.AddTable("All vendors", "No vendor has been added yet.", noun.VendorColumns.Titles("")...)
	for _, vendor := range resp.Value.Vendors {
		nameCell := req.AddRow(table, noun.VendorColumns.Values(vendor, vendorLinks(req, vendor)))
		nameCell.URL = ui.Path("vendors", vendor.Name)
	}
	return page, nil
}

// isFirstVendor reports whether the cluster was created with this vendor. Only the first vendor can be renamed. Until
// then it has the placeholder name contracts.FirstVendor, which keeps working in URLs afterwards.
func isFirstVendor(vendor apiv1.Vendor) bool {
	return vendor.Name == contracts.FirstVendor || vendor.Admitted == nil
}

func vendorLinks(req *web.Request, vendor apiv1.Vendor) (links []ui.Link) {
	if vendor.Removed != nil {
		return req.LinksIf(roles.MayAdminister,
			ui.Link{Text: "Add again", URL: "/new/vendor" + ui.QueryString("name", vendor.Name), Subject: vendor.Name})
	}
	if isFirstVendor(vendor) {
		target := ui.Path("vendors", contracts.FirstVendor, "rename")
		rename := ui.Link{Text: "Rename", URL: target, Subject: vendor.Name}
		if vendor.Name == contracts.FirstVendor {
			rename.Text = "Set a name"
		}
		links = append(links, rename)
	}
	removeLink := ui.Link{Text: "Remove", URL: ui.Path("vendors", vendor.Name, "remove"), Subject: vendor.Name}
	return req.LinksIf(roles.MayAdminister, append(links, removeLink)...)
}

// vendorInPath returns the vendor that the URL names.
func vendorInPath(req *web.Request) (apiv1.Vendor, error) {
	resp, err := req.Client.Vendors(req.Ctx, remote.LocalRead)
	if err != nil {
		return apiv1.Vendor{}, err
	}
	name := req.HTTP.PathValue("vendor")
	for _, vendor := range resp.Value.Vendors {
		if vendor.Name == name || name == contracts.FirstVendor && isFirstVendor(vendor) {
			return vendor, nil
		}
	}
	return apiv1.Vendor{}, ui.Errorf(http.StatusNotFound, "There is no such vendor.")
}

// VendorPage shows a vendor and its contracts.
func VendorPage(req *web.Request) (*ui.Page, error) {
	vendor, err := vendorInPath(req)
	if err != nil {
		return nil, err
	}
	page := &ui.Page{Title: "Vendor " + vendor.Name, Actions: vendorLinks(req, vendor)}
	if vendor.Name == contracts.FirstVendor {
		page.Title = "Your first vendor"
	}
	if vendor.Removed != nil {
		return removedVendorPage(req, page, vendor)
	}
	page.Lead = "The cluster accepts contracts that this vendor signs with key " +
		strings.Join(vendor.Keys, " or ") + "."
	page.Actions = append(req.LoadContractLink(), page.Actions...)

	routine, withoutRoutine := req.ManyCustomers()
	all, err := req.AllContracts(withoutRoutine)
	table := page.AddTable("Contracts", "No contract of this vendor is loaded yet.", "Contract", "Customer", "")
	for _, contract := range all {
		// A contract without a vendor belongs to the first vendor.
		if contract.Vendor == vendor.Name || contract.Vendor == "" && isFirstVendor(vendor) {
			table.AddRow(ui.NameCell("contracts", contract.ID), contract.Customer, contractLinks(req, contract.ID))
		}
	}
	if routine != nil {
		table.Empty = "No contract needs attention."
		table.Lead = "This list leaves out the customers who need no attention."
		table.Actions = ui.LinkTo("View all contracts", "/contracts")
	}
	req.Paginate(table)
	return page, err
}

// removedVendorPage asks for a contract's ID, and then redirects to that contract's usage. The user has to enter the ID
// because the API doesn't list a removed vendor's contracts.
func removedVendorPage(req *web.Request, page *ui.Page, vendor apiv1.Vendor) (*ui.Page, error) {
	if id := strings.TrimSpace(req.Query.Get("contract")); id != "" {
		if !strings.Contains(id, ":") {
			id = vendor.Name + ":" + id // a contract's full name is VENDOR:ID
		}
		return req.Redirect(ui.Path("contracts", id, "usage"))
	}
	page.Lead = "This vendor was removed on " + req.FormatTime(*vendor.Removed) +
		". You can still get usage reports for its contracts, for the final invoice."
	page.Filter = &ui.Form{Button: "Show the usage"}
	page.Filter.AddText("contract", "Contract", new(string)) // the value is read from the query above
	return page, nil
}

// AddVendorForm adds a vendor with its public keys.
func AddVendorForm(req *web.Request) (*ui.Form, error) {
	var keys []byte
	var pasted string
	name := req.Query.Get("name")

	form := ui.NewForm("Add a vendor", "Add the vendor", vendorsPath)
	form.Lead = "After you add a vendor, only the vendor can change its keys."
	form.AddName("name", "Name", &name).ShowErrors(apiv1.CodeVendorExists)
	form.AddUpload("Public key file", &keys).ShowErrors(apiv1.CodeVendorKeyTaken).
		SetHint("You get this file from the vendor. It is usually called vendor.pub.")
	form.AddText("keys", "Or paste its text", &pasted).Kind = "lines"

	form.Validate = func() error {
		field := "file" // the upload
		if pasted != "" {
			field = "keys"
			keys = []byte(pasted)
		}
		switch _, err := client.ParsePublicKeys(keys); {
		case err == nil:
			return nil
		case len(keys) == 0:
			return ui.FieldError(field, "Choose the vendor's file, or paste its text below.")
		default:
			return ui.InvalidInput(field, err)
		}
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.AdmitVendor(ctx, name, keys)
		if err != nil {
			return nil, err
		}
		return []string{noun.DescribeVendorChange(resp.Value)}, nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.AdmitVendor(ctx, name, keys)
		return "Vendor " + name + " was added.", err
	}
	return form, nil
}

// RenameVendorForm names the cluster's first vendor.
func RenameVendorForm(req *web.Request) (*ui.Form, error) {
	vendor, err := vendorInPath(req)
	if err != nil {
		return nil, err
	}
	name := ""
	if vendor.Name != contracts.FirstVendor {
		name = vendor.Name
	}
	form := ui.NewForm("Set the vendor's name", "Save", vendorsPath)
	form.Revision = vendor.Revision
	form.AddName("name", "Name", &name).ShowErrors(apiv1.CodeVendorExists)
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.RenameVendor(ctx, req.HTTP.PathValue("vendor"), name)
		return "The vendor is now called " + name + ".", err
	}
	return form, nil
}

// RemoveVendorForm removes a vendor.
func RemoveVendorForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("vendor")
	title := "Remove vendor " + name + "?"
	if name == contracts.FirstVendor {
		title = "Remove your first vendor?"
	}
	form := ui.NewConfirmation(title, "Remove the vendor", vendorsPath)
	form.Lead = "You can remove a vendor only if its contracts have no pools or instances."
	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.RemoveVendor(ctx, name)
		if client.CodeOf(err) == apiv1.CodeVendorInUse {
			return nil, ui.Errorf(http.StatusConflict, "%s Delete the vendor's pools and instances first.",
				ui.ErrorMessage(err))
		}
		if err != nil {
			return nil, err
		}
		return []string{
			noun.DescribeVendorChange(resp.Value),
			"The vendor's license requests and quotas will be deleted. " +
				"If you add the vendor again, its contracts are restored.",
		}, nil
	}
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.RemoveVendor(ctx, name)
		return "The vendor was removed.", err
	}
	return form, nil
}

// usageMonths is how many months the usage report offers.
const usageMonths = 25

const monthLayout = "2006-01"

// UsageReportPage shows a contract's monthly usage, which the vendor bills, or downloads it as a signed usage report.
func UsageReportPage(req *web.Request) (*ui.Page, error) {
	contract := req.HTTP.PathValue("contract")
	now := req.Now.UTC()
	currentMonth := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	month, err := time.Parse(monthLayout, req.Query.Get("month"))
	if err != nil {
		month = currentMonth.AddDate(0, -1, 0)
	}
	resp, err := req.Client.ContractUsage(req.Ctx, contract, month, remote.LocalRead)
	if client.CodeOf(err) == apiv1.CodeBadRequest && !req.Query.Has("month") {
		// The cluster is younger than a month.
		month = currentMonth
		resp, err = req.Client.ContractUsage(req.Ctx, contract, month, remote.LocalRead)
	}
	page := &ui.Page{
		Title:  "Usage report for contract " + contract,
		Lead:   "The vendor uses this report for billing. It contains no names of people.",
		Filter: &ui.Form{Button: "Show"},
	}
	months := page.Filter.AddSelect("month", "Month", new(month.Format(monthLayout)))
	for i := range usageMonths {
		option := currentMonth.AddDate(0, -i, 0)
		months.AddOption(option.Format(monthLayout), option.Format("January 2006"))
	}
	// The API rejects the parameter "month" if the cluster has no records of that month.
	monthRejected := err != nil && ui.AsAPIError(err).Facts["field"] == apiv1.Text("month")
	switch {
	case monthRejected:
		page.AddTable(month.Format("January 2006"), "No usage was recorded in this month.")
		return page, nil
	case err != nil:
		return nil, err
	case req.Query.Has("download"):
		name := fmt.Sprintf("usage-%s-%s.signed", strings.ReplaceAll(contract, ":", "-"), month.Format(monthLayout))
		return req.SendFile(name, noun.SignedUsageFile(resp.Value))
	}
	page.Actions = []ui.Link{{
		Text:    "Download the signed usage report",
		URL:     req.HTTP.URL.EscapedPath() + ui.QueryString("month", month.Format(monthLayout), "download", "true"),
		Primary: true,
	}}
	addUsageNotes(page, resp.Value, month)
	addUsageTables(page, resp.Value, month)
	return page, nil
}

// addUsageNotes points out gaps in the data. The report's months are in UTC.
func addUsageNotes(page *ui.Page, usage apiv1.ContractUsage, month time.Time) {
	formatUTC := func(t time.Time) string { return t.UTC().Format("2 Jan 2006, 15:04 UTC") }
	if usage.From.After(month) {
		page.AddNote("warn", nil, "licet started recording usage on %s.", formatUTC(usage.From))
	}
	if usage.Until.Before(month.AddDate(0, 1, 0)) {
		page.AddNote("warn", nil, "The month isn't over yet. The report covers usage until %s.", formatUTC(usage.Until))
	}
	if usage.DetailedFrom != nil && usage.DetailedFrom.After(usage.From) {
		page.AddNote("warn", nil, "Seat hours and named users are counted from %s.", formatUTC(*usage.DetailedFrom))
	}
	if usage.SetBack != nil {
		page.AddNote("warn", nil, "On %s, the license server's time was set back, or the "+
			"server was rolled back to an older copy of its data. More seats may have been in use.", formatUTC(*usage.SetBack))
	}
}

func addUsageTables(page *ui.Page, usage apiv1.ContractUsage, month time.Time) {
	for _, sentence := range noun.DescribeExcess(usage) {
		page.AddNote("warn", nil, "%s", sentence)
	}
	period := " in " + month.Format("January 2006")
	if len(usage.Products) > 0 || len(usage.Areas)+len(usage.Uses) == 0 {
		addSeatUsageTable(page, "Seats"+period, usage)
	}
	addMonthOfUses(page, "Uses"+period, usage)
	if len(usage.Areas) > 0 {
		table := page.AddTable("Named users"+period, "", "Area", "Peak", "Overdraft")
		for _, name := range ui.SortedKeys(usage.Areas) {
			table.AddRow(name, usage.Areas[name].Peak, usage.Areas[name].Overdraft)
		}
	}
}

func addSeatUsageTable(page *ui.Page, title string, usage apiv1.ContractUsage) {
	table := page.AddTable(title, "No seat was in use.", "Product", "Peak", "Overdraft", "Seat hours", "Notes")
	for _, name := range ui.SortedKeys(usage.Products) {
		product := usage.Products[name]
		var seatHours any = "not counted"
		if usage.DetailedFrom != nil {
			seatHours = roundedUsageHours(product.SeatSeconds)
		}
		var notes []string
		if product.PeakUnits != 0 {
			notes = append(notes, fmt.Sprintf("A peak of %s, and %.1f unit hours.",
				humanize.Plural(product.PeakUnits, "unit"), roundedUsageHours(product.UnitSeconds)))
		}
		if product.EarlyReturns != 0 {
			notes = append(notes, humanize.Plural(product.EarlyReturns, "borrowed seat")+" returned early.")
		}
		nameCell := ui.NameCell("products", name)
		table.AddRow(nameCell, product.Peak, product.Overdraft, seatHours, strings.Join(notes, " "))
	}
	// Drop the last column if no product has a note.
	const notesColumn = 4
	if table.IsBlankColumn(notesColumn) {
		table.Head = table.Head[:notesColumn]
		for i := range table.Rows {
			table.Rows[i] = table.Rows[i][:notesColumn]
		}
	}
}

// roundedUsageHours converts seconds to hours, with one decimal place.
func roundedUsageHours(seconds uint64) float64 {
	const secondsPerTenthOfHour = 360
	return math.Round(float64(seconds)/secondsPerTenthOfHour) / 10
}
