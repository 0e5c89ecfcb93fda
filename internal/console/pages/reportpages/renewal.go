package reportpages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/recommend"
)

// ErrNoProducts says that a page for a renewal would be empty.
var ErrNoProducts = errors.New("your selection has nothing to renew, or you don't have access to it")

// maxChartedFeatures is how many features of monitored servers get charts on one page. The table has all of them.
const maxChartedFeatures = 12

// Renewal returns the page for a renewal as one file of HTML.
func Renewal(ctx context.Context, c *client.Client, selection RenewalSelection) ([]byte, error) {
	principal, err := c.Principal(ctx)
	if err != nil {
		return nil, err
	}
	req := &web.Request{Ctx: ctx, Client: c, User: principal.Value, Zone: time.UTC, Now: time.Now().UTC()}
	page := new(ui.Page)
	if err := fillRenewal(req, page, selection); err != nil {
		return nil, err
	}
	return req.RenderFile(page)
}

// RenewalPage shows how many seats and named users to order at the next renewal.
func RenewalPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{Title: "Renewal", Filter: &ui.Form{Button: "Show"}}
	selection, err := addRenewalFilters(req, page)
	if err != nil {
		return nil, err
	}
	err = fillRenewal(req, page, selection)
	if errors.Is(err, ErrNoProducts) {
		page.Lead = ui.Sentence(err.Error())
		if req.HostsCustomers() {
			page.Lead = "This page is for licenses that you buy. The list of customers has their renewals."
			page.Actions = ui.LinkTo("View customers", web.CustomersPath)
		}
		return page, nil
	}
	return page, err
}

// fillRenewal fills the page. It has no links, because it is meant to be printed.
func fillRenewal(req *web.Request, page *ui.Page, selection RenewalSelection) error {
	query := &reportQuery{Request: req, serverFilter: selection.Server, vendorFilter: selection.vendorFilter()}
	result, err := query.run(report.Question{Kind: "verdict"}) // the report with the recommendations
	if err != nil {
		return err
	}
	products, err := listProducts(req, "", func() []recommend.Recommendation { return result.Recommendations })
	products = slices.DeleteFunc(products, func(x *productInfo) bool { return !x.isSelectedBy(selection) })
	areas, areasErr := listNamedUsers(req, selection)
	if err := cmp.Or(err, areasErr); err != nil {
		return err
	}
	if len(products)+len(areas) == 0 {
		return ErrNoProducts
	}
	if selection.Server != "" {
		for _, product := range products {
			product.pools = ui.Filter(product.pools, selection.isOnServer)
			product.contracts = nil
		}
	}
	sortByUrgency(products)
	page.Title = renewalTitle(selection, products)
	if len(products) == 0 {
		addNamedUserTable(page, areas)
		return nil
	}
	if len(result.Recommendations) > 0 {
		target := reportnoun.DescribeTarget(result.Recommendations[0].Target)
		page.Lead = fmt.Sprintf("These recommendations are based on usage from %s to %s. %s",
			humanize.FirstDay(result.From.Truncate(web.Day)),
			humanize.FirstDay(result.Until.Truncate(web.Day)), target)
	}
	addOrderTable(req, page, products, result.Currency).Footnote = formatNotes(query.notes)
	addNamedUserTable(page, areas)
	addRenewalDetails(req, page, products, result.From, selection.Server)
	return nil
}

// renewalTitle returns a title such as "Renewal of contract c-17 with Acme".
func renewalTitle(selection RenewalSelection, products []*productInfo) string {
	title := humanize.JoinNonEmpty(" of contract ", "Renewal", selection.Contract)
	title = humanize.JoinNonEmpty(" of server ", title, selection.Server)
	if selection.Vendor == "" || len(products) == 0 {
		return title
	}
	return humanize.JoinNonEmpty(" with ", title, products[0].vendorName())
}

// addRenewalDetails adds each product's reasons and charts. Of many monitored features, only the most urgent get them.
func addRenewalDetails(req *web.Request, page *ui.Page, products []*productInfo, from time.Time, server string) {
	isLongList := len(products) > shortListLength
	featuresSeen := 0
	for _, product := range products {
		if product.recommendation == nil {
			continue
		}
		if isLongList && !slices.ContainsFunc(product.pools, func(pool apiv1.Pool) bool { return pool.Watch == nil }) {
			featuresSeen++
			if featuresSeen > maxChartedFeatures || !product.recommendation.NeedsDecision() {
				continue
			}
		}
		addProductRenewalDetails(req, page, product, from, server)
	}
}

// addProductRenewalDetails explains one recommendation. It charts the product's usage since from, and how its pools
// would have fared with other sizes.
func addProductRenewalDetails(req *web.Request, page *ui.Page, product *productInfo, from time.Time, server string) {
	query := reportQuery{Request: req, Product: product.name, From: from, serverFilter: server}
	if product.nameIsAmbiguous {
		query.vendorFilter = product.vendor
	}
	// Only the timeline's figure is needed, so it is drawn on a page that is thrown away.
	history := &productHistory{productInfo: product, page: new(ui.Page), reportQuery: query}
	_, advice := product.recommendationSummary()
	title := product.name + ": " + strings.ToLower(advice[:1]) + advice[1:]
	table := page.AddTable(title, "No usage was recorded in this period.")
	table.Lead = product.explanation()
	table.Folds = product.allReasons()
	table.Figure = history.addTimeline().Figure
	if len(product.recommendation.Moves) > 0 {
		table.Lead += " Move " + reportnoun.Moves(product.recommendation.Moves) + "."
	}
	product.addSimulationCharts(page, "")
}

// RenewalSelection chooses the products of a renewal. Any field may be empty.
type RenewalSelection struct{ Vendor, Contract, Server string }

// addRenewalFilters lets the user choose a vendor, a contract and a monitored server, and returns the current choice.
func addRenewalFilters(req *web.Request, page *ui.Page) (RenewalSelection, error) {
	products, err := listProducts(req, "", func() []recommend.Recommendation { return nil })
	userContracts, usersErr := namedUserContracts(req)
	if err := cmp.Or(err, usersErr); err != nil {
		return RenewalSelection{}, err
	}
	// Collect the options of the filters. The empty option means "all".
	vendors := map[string]bool{"": true}
	seenContracts := map[string]bool{"": true}
	servers := map[string]bool{"": true}
	for _, product := range slices.DeleteFunc(products, (*productInfo).isOnlySold) {
		vendors[product.vendor] = true
		for _, contract := range product.contracts {
			seenContracts[contract.ID] = true
		}
		for _, pool := range product.pools {
			servers[monitoredServerOf(pool)] = true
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
	return RenewalSelection{vendor, contract, server}, nil
}

// vendorFilter returns the selected vendor, or else the vendor of the selected contract, or "" for all vendors.
func (r RenewalSelection) vendorFilter() string {
	if r.Vendor != "" || r.Contract == "" {
		return r.Vendor
	}
	// A contract whose id names no vendor belongs to the cluster's first vendor.
	return cmp.Or(contracts.VendorOf(r.Contract), contracts.FirstVendor)
}

// isSelectedBy reports whether a renewal covers the product.
func (p *productInfo) isSelectedBy(selection RenewalSelection) bool {
	// Some products aren't ordered themselves, because their seats are paid for with units of another product.
	if p.purchasedProduct() != p.name || p.isOnlySold() {
		return false
	}
	// The report with the recommendations is already filtered by server and by vendor.
	onlyInReport := len(p.pools) == 0 && len(p.contracts) == 0
	return (selection.Server == "" || p.recommendation != nil || slices.ContainsFunc(p.pools, selection.isOnServer)) &&
		(selection.Vendor == "" || selection.Vendor == p.vendor || onlyInReport) &&
		(selection.Contract == "" || p.hasContract(selection.Contract))
}

func (r RenewalSelection) isOnServer(pool apiv1.Pool) bool {
	return monitoredServerOf(pool) == r.Server
}

func (p *productInfo) hasContract(id string) bool {
	return slices.ContainsFunc(p.contracts, func(c apiv1.Contract) bool { return c.ID == id })
}

// monitoredServerOf returns the name of a monitored pool's server, or "".
func monitoredServerOf(x apiv1.Pool) string {
	if x.Watch == nil {
		return ""
	}
	return x.Watch.Server
}

// addOrderTable adds and returns the table of what to order. It also adds the total costs to the page, and names the
// products that have no price.
func addOrderTable(req *web.Request, page *ui.Page, products []*productInfo, currency string) *ui.Section {
	table := page.AddTable("What to order", "", "Product",
		"Expiry", "You have", "Peak", "You need", "Price", "Per year", "Certainty", "Reason")
	table.FixedOrder = true
	var currentCost float64
	var recommendations []recommend.Recommendation
	var unpriced []string
	for _, product := range products {
		var expiries []string
		for _, contract := range product.contracts {
			expiries = append(expiries, contract.ID+": "+noun.DescribeRenewalDue(contract))
		}
		for _, pool := range product.pools {
			expiries = append(expiries, noun.LicenseExpiries(cmp.Or(pool.Watch, new(apiv1.Watch)))...)
		}
		name := product.title()
		recommendation := product.recommendation
		if recommendation == nil {
			purchased, _ := product.purchasedSeats(req)
			price := priceOf(req, product.name, product.vendor)
			table.AddRow(name, expiries, purchased, "", "not in any pool", priceCell(price, currency), "", "", "")
			currentCost += price * float64(purchased)
			continue
		}
		owned := cmp.Or(recommendation.OwnedSeats, recommendation.Seats)
		needed := reportnoun.Need(*recommendation)
		table.AddRow(name, expiries, owned, recommendation.Peak, ui.Cell{Text: needed, Number: true},
			priceCell(recommendation.Price, currency), ui.Cell{Text: product.yearlyEffect(), Number: true},
			recommendation.Certainty, ui.FormatDatesIn(recommendation.Reason))
		currentCost += recommendation.Price * float64(owned)
		recommendations = append(recommendations, *recommendation)
		if recommendation.Price == 0 {
			unpriced = append(unpriced, name)
		}
	}
	if currentCost > 0 {
		total := reportnoun.TotalOf(recommendations...)
		total.Currency = currency
		page.AddTile(recommend.Money(currentCost, currency), "per year now")
		page.AddTile(recommend.Money(max(0, currentCost+total.Cost-total.Saving), currency), "per year as recommended")
		direction := "saved"
		if total.Cost > total.Saving {
			direction = "more"
		}
		page.AddTile(total.Net(), direction+" per year")
	}
	if len(unpriced) > 0 && req.User.Customer == "" {
		page.Lead += " No price is set for " + humanize.AbbreviateList(unpriced) + "."
	}
	return table
}

// priceCell shows a price, or nothing if none is set.
func priceCell(price float64, currency string) ui.Cell {
	if price > 0 {
		return ui.Cell{Text: recommend.Money(price, currency), Number: true}
	}
	return ui.Cell{Number: true}
}

// namedUserContracts returns the purchases of named users.
func namedUserContracts(req *web.Request) ([]apiv1.Contract, error) {
	all, err := req.AllContracts()
	return slices.DeleteFunc(all, func(c apiv1.Contract) bool { return len(c.Areas) == 0 || c.SoldTo != "" }), err
}

// NamedUsersPage shows or downloads the named users to renew.
func NamedUsersPage(req *web.Request) (*ui.Page, error) {
	areas, err := listNamedUsers(req, RenewalSelection{})
	if err != nil {
		return nil, err
	}
	if req.Query.Has("download") {
		header, rows := reportnoun.NamedUsers.List(areas)
		table := noun.Sheet("Named users", header, slices.Values(rows))
		return req.SendSpreadsheet("named-users", []string{reportnoun.ExplainNamedUsers}, table)
	}

	page := &ui.Page{Title: "Named users", Lead: "You have no contract with named users, or no access to one."}
	addNamedUserTable(page, areas)
	if len(areas) > 0 {
		page.Lead = ""
		page.Actions = ui.LinkTo("Download as a spreadsheet", req.URLWith("download", "true"))
		req.Paginate(page.Sections[0])
	}
	return page, nil
}

func listNamedUsers(req *web.Request, selection RenewalSelection) ([]report.NamedUsers, error) {
	query := &reportQuery{Request: req, serverFilter: selection.Server, vendorFilter: selection.Vendor}
	answer, err := query.run(report.Question{Kind: "named-users", Contract: selection.Contract})
	if err != nil {
		return nil, err
	}
	return answer.NamedUsers, nil
}

func addNamedUserTable(page *ui.Page, areas []report.NamedUsers) {
	if len(areas) == 0 {
		return
	}
	table := page.AddTable("Named users to order", "", reportnoun.NamedUsers.Titles()...)
	table.FixedOrder = true
	table.Lead = reportnoun.ExplainNamedUsers
	for _, area := range areas {
		table.AddRow(reportnoun.NamedUsers.Values(area)...)
	}
}

// PriceForm sets the yearly price of a product's seat.
func PriceForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("product")
	change := apiv1.PriceChange{Vendor: req.Query.Get("vendor")}
	input := ""
	settings, err := req.Client.Settings(req.Ctx, web.LocalRead)
	if err != nil {
		return nil, err
	}
	if price := priceOf(req, name, change.Vendor); price > 0 {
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

// priceOf returns a product's yearly price, or 0 if the user can see none. An empty vendor matches any vendor.
func priceOf(req *web.Request, product, vendor string) float64 {
	list, _ := web.Value(req.Client.Prices(req.Ctx, web.LocalRead))
	for _, price := range list.Prices {
		if price.Product == product && (vendor == "" || price.Vendor == vendor) {
			return float64(price.Cents) / 100
		}
	}
	return 0
}
