package reportview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/stats"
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
	v := &remote.Viewer{Ctx: ctx, Client: c, User: principal.Value, Zone: time.UTC, Now: time.Now().UTC()}
	v.ReportContext = func() (context.Context, context.CancelFunc) { return context.WithTimeout(ctx, core.Day) }
	page := new(ui.Page)
	if err := FillRenewal(v, page, selection); err != nil {
		return nil, err
	}
	return page.RenderFile()
}

// FillRenewal fills the page. It has no links, because it is meant to be printed.
func FillRenewal(v *remote.Viewer, page *ui.Page, selection RenewalSelection) error {
	query := &Selection{ServerFilter: selection.Server, VendorFilter: selection.selectedVendor()}
	result, err := query.Run(v, report.Question{Kind: "verdict"}) // the report with the recommendations
	if err != nil {
		return err
	}
	products, err := ListProducts(v, "", func() []recommend.Recommendation { return result.Recommendations })
	products = slices.DeleteFunc(products, func(x *ProductInfo) bool { return !x.isSelectedBy(selection) })
	areas, areasErr := ListNamedUsers(v, selection)
	if err := cmp.Or(err, areasErr); err != nil {
		return err
	}
	if len(products)+len(areas) == 0 {
		return ErrNoProducts
	}
	if selection.Server != "" {
		for _, product := range products {
			product.Pools = ui.Filter(product.Pools, selection.isOnServer)
			product.Contracts = nil
		}
	}
	SortByUrgency(products)
	page.Title = renewalTitle(selection, products)
	if len(products) == 0 {
		AddNamedUserTable(page, areas)
		return nil
	}
	if len(result.Recommendations) > 0 {
		target := reportnoun.DescribeTarget(result.Recommendations[0].Target)
		page.Lead = fmt.Sprintf("These recommendations are based on usage from %s to %s. %s",
			humanize.FirstDay(result.From.Truncate(core.Day)),
			humanize.FirstDay(result.Until.Truncate(core.Day)), target)
	}
	addOrderTable(v, page, products, result.Currency).Footnote = FormatNotes(query.Notes)
	AddNamedUserTable(page, areas)
	addRenewalDetails(v, page, products, result.From, selection.Server)
	return nil
}

// renewalTitle returns a title such as "Renewal of contract c-17 with Acme".
func renewalTitle(selection RenewalSelection, products []*ProductInfo) string {
	title := humanize.JoinNonEmpty(" of contract ", "Renewal", selection.Contract)
	title = humanize.JoinNonEmpty(" of server ", title, selection.Server)
	if selection.Vendor == "" || len(products) == 0 {
		return title
	}
	return humanize.JoinNonEmpty(" with ", title, products[0].VendorName())
}

// addRenewalDetails adds each product's reasons and charts. Of many monitored features, only the most urgent get them.
func addRenewalDetails(v *remote.Viewer, page *ui.Page, products []*ProductInfo, from time.Time, server string) {
	isLongList := len(products) > shortListLength
	featuresSeen := 0
	for _, product := range products {
		if product.Recommendation == nil {
			continue
		}
		if isLongList && !slices.ContainsFunc(product.Pools, func(pool apiv1.Pool) bool { return pool.Watch == nil }) {
			featuresSeen++
			if featuresSeen > maxChartedFeatures || !product.Recommendation.NeedsDecision() {
				continue
			}
		}
		addProductRenewalDetails(v, page, product, from, server)
	}
}

// addProductRenewalDetails explains one recommendation. It charts the product's usage since from, and how its pools
// would have fared with other sizes.
func addProductRenewalDetails(v *remote.Viewer, page *ui.Page, product *ProductInfo, from time.Time, server string) {
	query := Selection{Product: product.Name, From: from, ServerFilter: server, OnlyOwn: true}
	if product.NameIsAmbiguous {
		query.VendorFilter = product.Vendor
	}
	_, advice := product.RecommendationSummary()
	title := product.Name + ": " + strings.ToLower(advice[:1]) + advice[1:]
	table := page.AddTable(title, "No usage was recorded in this period.")
	table.Lead = product.Explanation()
	table.Folds = product.AllReasons()
	usage, err := query.Run(v, report.Question{Kind: "usage", GroupBy: "hour", SplitBy: stats.Total})
	if err == nil && len(usage.Points) > 0 {
		table.Figure = product.Timeline(v, usage.Points, "")
	}
	if len(product.Recommendation.Moves) > 0 {
		table.Lead += " Move " + reportnoun.Moves(product.Recommendation.Moves) + "."
	}
	product.AddSimulationCharts(page, "")
}

// RenewalSelection chooses the products of a renewal. Any field may be empty.
type RenewalSelection struct{ Vendor, Contract, Server string }

// selectedVendor returns the selected vendor, or else the vendor of the selected contract, or "" for all vendors.
func (r RenewalSelection) selectedVendor() string {
	if r.Vendor != "" || r.Contract == "" {
		return r.Vendor
	}
	// A contract whose id names no vendor belongs to the cluster's first vendor.
	return cmp.Or(contracts.VendorOf(r.Contract), contracts.FirstVendor)
}

// isSelectedBy reports whether a renewal covers the product.
func (p *ProductInfo) isSelectedBy(selection RenewalSelection) bool {
	// Some products aren't ordered themselves, because their seats are paid for with units of another product.
	if p.PurchasedProduct() != p.Name || p.IsOnlySold() {
		return false
	}
	// The report with the recommendations is already filtered by server and by vendor.
	onlyInReport := len(p.Pools) == 0 && len(p.Contracts) == 0
	return (selection.Server == "" || p.Recommendation != nil || slices.ContainsFunc(p.Pools, selection.isOnServer)) &&
		(selection.Vendor == "" || selection.Vendor == p.Vendor || onlyInReport) &&
		(selection.Contract == "" || p.HasContract(selection.Contract))
}

func (r RenewalSelection) isOnServer(pool apiv1.Pool) bool {
	return MonitoredServerOf(pool) == r.Server
}

// HasContract reports whether the user has bought the product with a contract.
func (p *ProductInfo) HasContract(id string) bool {
	return slices.ContainsFunc(p.Contracts, func(c apiv1.Contract) bool { return c.ID == id })
}

// MonitoredServerOf returns the name of a monitored pool's server, or "".
func MonitoredServerOf(x apiv1.Pool) string {
	if x.Watch == nil {
		return ""
	}
	return x.Watch.Server
}

// addOrderTable adds and returns the table of what to order. It also adds the total costs to the page, and names the
// products that have no price.
func addOrderTable(v *remote.Viewer, page *ui.Page, products []*ProductInfo, currency string) *ui.Section {
	table := page.AddTable("What to order", "", "Product",
		"Expiry", "You have", "Peak", "You need", "Price", "Per year", "Certainty", "Reason")
	table.FixedOrder = true
	var currentCost float64
	var recommendations []recommend.Recommendation
	var unpriced []string
	for _, product := range products {
		var expiries []string
		for _, contract := range product.Contracts {
			expiries = append(expiries, contract.ID+": "+noun.DescribeRenewalDue(contract))
		}
		for _, pool := range product.Pools {
			expiries = append(expiries, noun.LicenseExpiries(cmp.Or(pool.Watch, new(apiv1.Watch)))...)
		}
		name := product.Title()
		recommendation := product.Recommendation
		if recommendation == nil {
			purchased, _ := product.PurchasedSeats(v.Now)
			price := PriceOf(v, product.Name, product.Vendor)
			table.AddRow(name, expiries, purchased, "", "not in any pool", priceCell(price, currency), "", "", "")
			currentCost += price * float64(purchased)
			continue
		}
		owned := cmp.Or(recommendation.OwnedSeats, recommendation.Seats)
		needed := reportnoun.Need(*recommendation)
		table.AddRow(name, expiries, owned, recommendation.Peak, ui.Cell{Text: needed, Number: true},
			priceCell(recommendation.Price, currency), ui.Cell{Text: product.YearlyEffect(), Number: true},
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
		page.AddTile(recommend.Money(currentCost, currency), "per year with today's seats")
		page.AddTile(recommend.Money(max(0, currentCost+total.Cost-total.Saving), currency), "per year as recommended")
		direction := "saved"
		if total.Cost > total.Saving {
			direction = "more"
		}
		page.AddTile(total.Net(), direction+" per year")
	}
	if len(unpriced) > 0 && v.User.Customer == "" {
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

// ListNamedUsers returns the named users to renew.
func ListNamedUsers(v *remote.Viewer, selection RenewalSelection) ([]report.NamedUsers, error) {
	query := &Selection{ServerFilter: selection.Server, VendorFilter: selection.Vendor}
	answer, err := query.Run(v, report.Question{Kind: "named-users", Contract: selection.Contract})
	if err != nil {
		return nil, err
	}
	return answer.NamedUsers, nil
}

// AddNamedUserTable adds the table of named users to order, if there are any.
func AddNamedUserTable(page *ui.Page, areas []report.NamedUsers) {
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

// PriceOf returns a product's yearly price, or 0 if the user can see none. An empty vendor matches any vendor.
func PriceOf(v *remote.Viewer, product, vendor string) float64 {
	return float64(LatestPrice(v, product, vendor).Cents) / 100
}

// LatestPrice is PriceOf with the time from which the price applies, which may be in the future.
func LatestPrice(v *remote.Viewer, product, vendor string) apiv1.Price {
	list, _ := remote.Value(v.Client.Prices(v.Ctx, remote.LocalRead))
	for _, price := range list.Prices {
		if price.Product == product && (vendor == "" || price.Vendor == vendor) {
			return price
		}
	}
	return apiv1.Price{}
}
