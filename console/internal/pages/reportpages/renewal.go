package reportpages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report/recommend"
)

// RenewalPage shows how many seats and named users to order at the next renewal.
func RenewalPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{Title: "Renewal", Filter: &ui.Form{Button: "Show"}}
	selection, err := addRenewalFilters(req, page)
	if err != nil {
		return nil, err
	}
	err = reportview.FillRenewal(&req.Viewer, page, selection)
	if errors.Is(err, reportview.ErrNoProducts) {
		page.Lead = ui.Sentence(err.Error())
		if req.HostsCustomers() {
			page.Lead = "This page is for licenses that you buy. The list of customers has their renewals."
			page.Actions = ui.LinkTo("View customers", web.CustomersPath)
		}
		return page, nil
	}
	return page, err
}

// addRenewalFilters lets the user choose a vendor, a contract and a monitored server, and returns the current choice.
func addRenewalFilters(req *web.Request, page *ui.Page) (reportview.RenewalSelection, error) {
	products, err := reportview.ListProducts(&req.Viewer, "", func() []recommend.Recommendation { return nil })
	userContracts, usersErr := namedUserContracts(req)
	if err := cmp.Or(err, usersErr); err != nil {
		return reportview.RenewalSelection{}, err
	}
	// Collect the options of the filters. The empty option means "all".
	vendors := map[string]bool{"": true}
	seenContracts := map[string]bool{"": true}
	servers := map[string]bool{"": true}
	for _, product := range slices.DeleteFunc(products, (*productInfo).IsOnlySold) {
		vendors[product.Vendor] = true
		for _, contract := range product.Contracts {
			seenContracts[contract.ID] = true
		}
		for _, pool := range product.Pools {
			servers[reportview.MonitoredServerOf(pool)] = true
		}
	}
	for _, contract := range userContracts {
		vendors[cmp.Or(contract.Vendor, contracts.FirstVendor)] = true
		seenContracts[contract.ID] = true
	}
	vendor, contract, server := req.Query.Get("vendor"), req.Query.Get("contract"), req.Query.Get("server")
	page.Filter.AddSelect("vendor", "Vendor", &vendor, ui.SortedKeys(vendors)...).Labels = map[string]string{
		"":                    "All vendors",
		contracts.FirstVendor: "Your first vendor",
		contracts.OwnVendor:   "Your company",
	}
	contractField := page.Filter.AddSelect("contract", "Contract", &contract, ui.SortedKeys(seenContracts)...)
	contractField.Labels = map[string]string{"": "All contracts"}
	if len(servers) > 1 {
		choice := page.Filter.AddSelect("server", "Monitored server", &server, ui.SortedKeys(servers)...)
		choice.Labels = map[string]string{"": "All products"}
	}
	return reportview.RenewalSelection{Vendor: vendor, Contract: contract, Server: server}, nil
}

// namedUserContracts returns the purchases of named users.
func namedUserContracts(req *web.Request) ([]apiv1.Contract, error) {
	_, withoutRoutine := req.ManyCustomers()
	all, err := req.AllContracts(withoutRoutine)
	return slices.DeleteFunc(all, func(c apiv1.Contract) bool { return len(c.Areas) == 0 || c.SoldTo != "" }), err
}

// NamedUsersPage shows or downloads the named users to renew.
func NamedUsersPage(req *web.Request) (*ui.Page, error) {
	areas, err := reportview.ListNamedUsers(&req.Viewer, reportview.RenewalSelection{})
	if err != nil {
		return nil, err
	}
	if req.Query.Has("download") {
		header, rows := reportnoun.NamedUsers.List(areas)
		table := noun.Sheet("Named users", header, slices.Values(rows))
		return req.SendSpreadsheet("named-users", []string{reportnoun.ExplainNamedUsers}, table)
	}

	page := &ui.Page{Title: "Named users", Lead: "You have no contract with named users, or no access to one."}
	reportview.AddNamedUserTable(page, areas)
	if len(areas) > 0 {
		page.Lead = ""
		page.Actions = ui.LinkTo("Download as a spreadsheet", req.URLWith("download", "true"))
		req.Paginate(page.Sections[0])
	}
	return page, nil
}

// PriceForm sets the yearly price of a product's seat.
func PriceForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("product")
	change := apiv1.PriceChange{Vendor: req.Query.Get("vendor")}
	input := ""
	settings, err := req.Client.Settings(req.Ctx, remote.LocalRead)
	if err != nil {
		return nil, err
	}
	if price := reportview.PriceOf(&req.Viewer, name, change.Vendor); price > 0 {
		input = fmt.Sprintf("%.2f", price)
	}

	form := ui.NewForm("Price of "+name, "Save", ui.Path("products", name)+ui.QueryString("vendor", change.Vendor))
	form.Lead = "licet uses the price to show costs in recommendations and for seat hours."
	form.AddText("price", "Price per seat or unit per year, in "+settings.Value.Currency, &input).
		SetHint("Leave empty for no price. You can change the currency in the cluster's settings.")
	form.AddFirstDay("from", "Applies from (UTC)", &change.From).
		SetHint("Leave empty for now. The first price also covers the past. An earlier day corrects past charges.")

	form.PreviewAndApply("The price was saved.", func(ctx context.Context) (_ []string, err error) {
		if change.Cents, err = reportnoun.ParseCents(cmp.Or(input, "0")); err != nil {
			return nil, ui.FieldError("price", "%s.", err)
		}
		_, err = req.Client.PutPrice(ctx, name, change)
		return nil, err
	})
	return form, nil
}
