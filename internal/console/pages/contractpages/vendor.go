package contractpages

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const vendorsPath = "/vendors"

// VendorsPage lists the vendors whose contracts the cluster accepts.
func VendorsPage(req *web.Request) (*ui.Page, error) {
	resp, err := req.Client.Vendors(req.Ctx, web.LocalRead)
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
	wasAddedLater := vendor.Admitted != nil
	return vendor.Name == contracts.FirstVendor || !wasAddedLater
}

func vendorLinks(req *web.Request, vendor apiv1.Vendor) (links []ui.Link) {
	if vendor.Removed != nil {
		return req.LinksIf(roles.MayAdminister,
			ui.Link{Text: "Add again", URL: "/new/vendor" + ui.QueryString("name", vendor.Name), Subject: vendor.Name})
	}
	if isFirstVendor(vendor) {
		label := "Rename"
		if vendor.Name == contracts.FirstVendor {
			label = "Set a name"
		}
		links = append(links, ui.Link{
			Text:    label,
			URL:     ui.Path("vendors", contracts.FirstVendor, "rename"),
			Subject: vendor.Name,
		})
	}
	removeLink := ui.Link{Text: "Remove", URL: ui.Path("vendors", vendor.Name, "remove"), Subject: vendor.Name}
	return req.LinksIf(roles.MayAdminister, append(links, removeLink)...)
}

// vendorInPath returns the vendor that the URL names.
func vendorInPath(req *web.Request) (apiv1.Vendor, error) {
	resp, err := req.Client.Vendors(req.Ctx, web.LocalRead)
	if err != nil {
		return apiv1.Vendor{}, err
	}
	name := req.HTTP.PathValue("vendor")
	for _, vendor := range resp.Value.Vendors {
		matchesAsFirst := name == contracts.FirstVendor && isFirstVendor(vendor)
		if vendor.Name == name || matchesAsFirst {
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
	title := "Vendor " + vendor.Name
	if vendor.Name == contracts.FirstVendor {
		title = "Your first vendor"
	}
	page := &ui.Page{Title: title, Actions: vendorLinks(req, vendor)}
	if vendor.Removed != nil {
		return removedVendorPage(req, page, vendor)
	}
	page.Lead = "The cluster accepts contracts that this vendor signs with key " +
		strings.Join(vendor.Keys, " or ") + "."
	page.Actions = append(req.LoadContractLink(), page.Actions...)

	if err := addVendorContractTable(req, page, vendor); err != nil {
		return nil, err
	}
	return page, nil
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

// addVendorContractTable reads all contracts from the API, and lists those of one vendor.
func addVendorContractTable(req *web.Request, page *ui.Page, vendor apiv1.Vendor) error {
	table := page.AddTable("Contracts", "No contract of this vendor is loaded yet.", "Contract", "Customer", "")
	for after := ""; ; {
		query := client.ContractPage{After: after, Limit: web.MaxListLimit}
		resp, err := req.Client.Contracts(req.Ctx, query, web.LocalRead)
		if err != nil {
			return err
		}
		for _, contract := range resp.Value.Contracts {
			// A contract without a vendor belongs to the first vendor.
			matchesAsFirst := contract.Vendor == "" && isFirstVendor(vendor)
			if contract.Vendor == vendor.Name || matchesAsFirst {
				table.AddRow(ui.Cell{Text: contract.ID, URL: ui.Path("contracts", contract.ID)},
					contract.Customer, contractLinks(req, contract.ID))
			}
		}
		after = resp.Value.Next
		if after == "" {
			req.Paginate(table)
			return nil
		}
	}
}

// AddVendorForm adds a vendor with its public keys.
func AddVendorForm(req *web.Request) (*ui.Form, error) {
	var keys []byte
	var pasted string
	name := req.Query.Get("name")

	form := &ui.Form{
		Title:  "Add a vendor",
		Lead:   "After you add a vendor, only the vendor can change its keys.",
		Button: "Add the vendor",
		Back:   vendorsPath,
	}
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
		return checkVendorKeysField(field, keys)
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

// checkVendorKeysField returns an error for a form's field, unless it holds valid public keys.
func checkVendorKeysField(field string, keys []byte) error {
	_, err := client.ParsePublicKeys(keys)
	if err == nil {
		return nil
	}
	if len(keys) == 0 {
		return ui.FieldError(field, "Choose the vendor's file, or paste its text below.")
	}
	return ui.FieldError(field, "%s", ui.Sentence(err.Error()))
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
	form := &ui.Form{Title: "Set the vendor's name", Button: "Save", Back: vendorsPath, Revision: vendor.Revision}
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
	return &ui.Form{
		Title:  title,
		Lead:   "You can remove a vendor only if its contracts have no pools or instances.",
		Button: "Remove the vendor", Back: vendorsPath, DryRunOnOpen: true,
		DryRun: func(ctx context.Context) ([]string, error) {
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
		},
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.RemoveVendor(ctx, name)
			return "The vendor was removed.", err
		},
	}, nil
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
	resp, err := req.Client.ContractUsage(req.Ctx, contract, month, web.LocalRead)
	if client.CodeOf(err) == apiv1.CodeBadRequest && !req.Query.Has("month") {
		// The cluster is younger than a month.
		month = currentMonth
		resp, err = req.Client.ContractUsage(req.Ctx, contract, month, web.LocalRead)
	}
	page := &ui.Page{
		Title:  "Usage report for contract " + contract,
		Lead:   "The vendor uses this report for billing. It contains no names of people.",
		Filter: monthFilter(currentMonth, month),
	}
	// The API rejects the parameter "month" if the cluster has no records of that month.
	monthRejected := client.CodeOf(err) == apiv1.CodeBadRequest && strings.Contains(err.Error(), "month: ")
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

func monthFilter(currentMonth, chosen time.Time) *ui.Form {
	form := &ui.Form{Button: "Show"}
	field := form.AddSelect("month", "Month", new(chosen.Format(monthLayout)))
	field.Labels = map[string]string{}
	for i := range usageMonths {
		month := currentMonth.AddDate(0, -i, 0)
		field.Options = append(field.Options, month.Format(monthLayout))
		field.Labels[month.Format(monthLayout)] = month.Format("January 2006")
	}
	return form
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
	period := " in " + month.Format("January 2006")
	onlyNamedUsers := len(usage.Products) == 0 && len(usage.Areas) > 0
	if !onlyNamedUsers {
		addSeatUsageTable(page, "Seats"+period, usage)
	}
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
		nameCell := ui.Cell{Text: name, URL: ui.Path("products", name)}
		table.AddRow(nameCell, product.Peak, product.Overdraft, seatHours, productUsageNotes(product))
	}
	// Drop the last column if no product has a note.
	const notesColumn = 4
	hasNote := func(row []ui.Cell) bool { return row[notesColumn].Text != "" }
	if !slices.ContainsFunc(table.Rows, hasNote) {
		table.Head = table.Head[:notesColumn]
		for i := range table.Rows {
			table.Rows[i] = table.Rows[i][:notesColumn]
		}
	}
}

// productUsageNotes describes the units that a product used and its borrowed seats that were returned early, if any.
func productUsageNotes(product apiv1.PeakUsage) string {
	units := ""
	if product.PeakUnits != 0 {
		units = fmt.Sprintf("A peak of %s, and %.1f unit hours.",
			humanize.Plural(product.PeakUnits, "unit"), roundedUsageHours(product.UnitSeconds))
	}
	earlyReturns := ""
	if product.EarlyReturns != 0 {
		earlyReturns = humanize.Plural(product.EarlyReturns, "borrowed seat") + " returned early."
	}
	return humanize.JoinNonEmpty(" ", units, earlyReturns)
}

// roundedUsageHours converts seconds to hours, with one decimal place.
func roundedUsageHours(seconds uint64) float64 {
	const secondsPerTenthOfHour = 360
	return math.Round(float64(seconds)/secondsPerTenthOfHour) / 10
}
