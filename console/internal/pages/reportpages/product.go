package reportpages

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/pages/auditpages"
	"github.com/licet/licet/console/internal/pages/poolpages"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
)

type productInfo = reportview.ProductInfo

func pageURL(p *productInfo) string {
	if p.NameIsAmbiguous {
		return siblingLink(p, p.Name).URL
	}
	return ui.Path("products", p.Name)
}

// soldSeats returns the seats that hosted customers have now, and the number of those customers.
func soldSeats(p *productInfo, req *web.Request) (total uint64, customers uint64) {
	names := map[string]bool{}
	for _, contract := range p.Sales {
		if seats := contract.Products[p.PurchasedProduct()].Quantity; seats > 0 && !contract.Start.After(req.Now) {
			total += seats
			names[contract.SoldTo] = true
		}
	}
	return total + p.Routine.Sold, uint64(len(names)) + p.Routine.Customers
}

// totalUsage adds up the product's pools. The size is capped at the purchased seats, because several pools can
// share the same seats of a contract.
func totalUsage(p *productInfo, req *web.Request) (use noun.Usage, waiting uint64) {
	use = noun.Usage{Used: p.Routine.Used, Size: p.Routine.Capacity}
	for _, pool := range p.Pools {
		inPool := usageInPool(pool, p.Name)
		use.Used += inPool.Used
		use.Size += inPool.Size
		waiting += inPool.waiting
	}
	purchased, _ := p.PurchasedSeats(req.Now)
	if sold, _ := soldSeats(p, req); purchased > 0 {
		use.Size = min(use.Size, purchased+sold)
	}
	return use, waiting
}

// poolUse is the present state of a product in a pool.
type poolUse struct {
	noun.Usage
	waiting uint64
	// freeText is a text such as "3 seats". noneFreeReason says why no seat is free, if that is so.
	freeText, noneFreeReason string
}

// usageInPool returns a product's usage in a pool. If the pool doesn't list the product, as with the product that
// grants its units, it returns the usage of the whole pool.
func usageInPool(pool apiv1.Pool, product string) poolUse {
	for _, p := range noun.ProductsOf(pool) {
		if p.Name == product {
			return poolUse{
				Usage:          noun.Usage{Used: p.Used, Size: p.CurrentCapacity()},
				waiting:        p.Waiting,
				freeText:       humanize.Plural(*cmp.Or(p.Free, new(uint64)), "seat"),
				noneFreeReason: noun.NoneFreeReason(p.ProductUse),
			}
		}
	}
	return poolUse{
		Usage:          noun.Usage{Used: pool.Use.Used, Size: noun.PoolCapacity(pool)},
		waiting:        pool.Use.Waiting,
		freeText:       noun.FormatFreeSeats(pool),
		noneFreeReason: noun.PoolNoneFreeReason(pool),
	}
}

// isPolled reports whether licet knows some of the product's usage only from polling another license server's status,
// rather than from that server's log.
func isPolled(p *productInfo) bool {
	return slices.ContainsFunc(p.Pools, func(p apiv1.Pool) bool { return p.Watch != nil && !p.Watch.Logged })
}

// ProductsPage lists all products with their recommendations.
func ProductsPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Products",
		Lead:  "The seats that you own, how many are in use, and whether they were enough over the last 12 months.",
	}
	products, err := listProductsWithRecommendations(req, page, "")
	if err != nil {
		return nil, err
	}
	reportview.SortByUrgency(products)
	table := addProductTable(req, page, products)
	switch sold := ui.Filter(products, (*productInfo).IsOnlySold); len(sold) {
	case len(products):
		if len(sold) > 0 {
			page.Lead = "The seats that your customers have, and how many are in use."
		} else {
			table.Actions = req.LoadContractLink()
		}
	case 0:
		page.Actions = []ui.Link{web.RenewalLink}
	default:
		page.Lead = "The seats that you own or have sold, how many are in use, and whether your own were enough."
		page.Actions = []ui.Link{web.RenewalLink}
	}
	req.Paginate(page.Sections[0])
	return page, nil
}

// listProductsWithRecommendations lists each vendor's product with the given name, or all products if name is empty.
// It waits until their recommendations are up to date.
func listProductsWithRecommendations(req *web.Request, page *ui.Page, name string) ([]*productInfo, error) {
	return reportview.ListProducts(&req.Viewer, name, func() []recommend.Recommendation {
		return req.CachedRecommendations(page, name, true)
	})
}

func addProductTable(req *web.Request, page *ui.Page, products []*productInfo) *ui.Section {
	table := page.AddTable("All products", "No contract or pool has a product yet.",
		"Product", "Recommendation", "Per year", "Peak")
	// FirstVendor is the vendor with whose keys the cluster was created. The column is needed only if there are others.
	showVendors := slices.ContainsFunc(products, func(x *productInfo) bool {
		return x.Vendor != contracts.FirstVendor
	})
	showPools := req.HasRight(roles.MayList)
	if showPools {
		table.Head = append(table.Head, "In use now", "Requests waiting", "Pools")
	}
	if showVendors {
		table.Head = append(table.Head, "Vendor")
	}
	for _, product := range products {
		level, advice := product.RecommendationSummary()
		if level == "ok" {
			level = ""
		}
		if product.IsCounted() {
			level, advice = "", countedSummary
		}
		// A product that is priced in units has no peak, cost or trade-off of its own.
		var peak any = ""
		if product.HasOwnRecommendation() {
			peak = product.Recommendation.Peak
			advice = humanize.JoinNonEmpty(". ", advice, recommend.TradeOff(*product.Recommendation))
		}
		row := []any{
			ui.Cell{Text: product.Name, URL: pageURL(product)},
			ui.Cell{Text: advice, Level: level},
			ui.Cell{Text: product.YearlyEffect(), Number: true},
			peak,
		}
		if showPools {
			use, waiting := totalUsage(product, req)
			inUse := ui.Cell{Text: fmt.Sprintf("%d of %d", use.Used, use.Size), Used: use.Used, Size: use.Size}
			if product.IsOnlySold() {
				inUse = ui.Cell{Text: inUse.Text}
			}
			if product.UnitProduct != "" {
				inUse.Text += " units"
			}
			if product.IsCounted() {
				inUse = ui.Cell{}
			}
			row = append(row, inUse, waiting, product.PoolCount())
		}
		if showVendors {
			row = append(row, product.VendorName())
		}
		table.AddRow(row...)
	}
	return table
}

// ProductPage shows a product's recommendation and usage.
func ProductPage(req *web.Request) (*ui.Page, error) {
	name := req.HTTP.PathValue("product")
	vendor := req.Query.Get("vendor")
	page := &ui.Page{Title: name}
	if !req.CanSeeProducts() {
		page.Lead = "Your role doesn't allow you to see this product's usage."
		choiceLink := ui.Link{Text: "Would somebody get a seat?", URL: "/choice" + ui.QueryString("product", name)}
		page.Actions = req.LinksIf(roles.MayReadSeats, choiceLink)
		if req.User.Person != "" {
			page.Actions = append(page.Actions, ui.Link{Text: "Available seats", URL: "/free"})
		}
		return page, nil
	}
	products, err := listProductsWithRecommendations(req, page, name)
	if err != nil {
		return nil, err
	}
	if len(products) > 1 && vendor != "" {
		products = slices.DeleteFunc(products, func(x *productInfo) bool { return x.Vendor != vendor })
	}
	switch len(products) {
	case 0:
		return nil, ui.Errorf(ui.ErrNoPage.Status,
			"No contract or pool that you have access to has the product %.64s.", name)
	case 1:
		return showProduct(req, page, products[0])
	}
	page.Lead = "Several vendors have a product with this name. Choose one."
	addProductTable(req, page, products).Title = "Products called " + name
	return page, nil
}

func showProduct(req *web.Request, page *ui.Page, product *productInfo) (*ui.Page, error) {
	page.Title = product.Title()
	if product.IsCounted() {
		return showUses(req, page, product), nil
	}
	page.Lead = describePurchase(req, product)
	poolActions := addRecommendation(req, page, product)
	noteUnits(page, product)
	if use, _ := totalUsage(product, req); product.PoolCount() > 0 {
		awaited := product.Name
		if awaited == product.UnitProduct {
			awaited = "" // people wait for the products that cost these units
		}
		waiting, err := poolpages.CountWaitingPeople(req, awaited, product.Pools...)
		if err != nil {
			return nil, err
		}
		noteBusyNow(product, page, use.Used)
		page.AddTile(fmt.Sprintf("%d of %d", use.Used, use.Size), product.UnitName()+"s in use now")
		page.AddTile(fmt.Sprint(uint64(max(waiting, 0))+poolpages.QueuedAtServer(product.Pools...)), "waiting now")
	}
	if !req.HasRight(roles.MayReport) || product.PoolCount() == 0 && product.Recommendation == nil {
		return page, nil
	}
	return addProductHistory(req, page, product, poolActions)
}

// siblingLink links to another product of the same vendor.
func siblingLink(p *productInfo, name string) ui.Link {
	return ui.Link{Text: name, URL: ui.Path("products", name) + ui.QueryString("vendor", p.Vendor)}
}

// noteUnits says how many units a seat of the product costs. For the product that grants the units, it lists what a
// seat of each product in its pools costs.
func noteUnits(page *ui.Page, product *productInfo) {
	if product.UnitsPerSeat > 0 {
		text := fmt.Sprintf("A seat costs %s. The recommendation covers all products that share the units of ",
			humanize.Plural(product.UnitsPerSeat, "unit"))
		parts := ui.Phrase{siblingLink(product, product.UnitProduct)}.Append(".")
		page.Notes = append(page.Notes, ui.Note{Level: "ok", Text: text, Parts: parts})
		return
	}
	costs := map[string]uint64{}
	for _, pool := range product.Pools {
		for name, use := range pool.Use.Products {
			if use.Cost > 0 {
				costs[name] = use.Cost
			}
		}
	}
	parts := []ui.Link{} // a part without a URL is plain text
	for i, name := range ui.SortedKeys(costs) {
		separator := "."
		if i+1 < len(costs) {
			separator = ", "
		}
		parts = append(parts,
			siblingLink(product, name), ui.Link{Text: fmt.Sprint(" costs ", costs[name], separator)})
	}
	if len(parts) > 0 {
		page.Notes = append(page.Notes,
			ui.Note{Level: "ok", Text: "This product is counted in units. Per seat, ", Parts: parts})
	}
}

// describePurchase says what was bought, from whom and until when.
func describePurchase(req *web.Request, product *productInfo) string {
	var lines []string
	if purchased, _ := product.PurchasedSeats(req.Now); purchased > 0 {
		vendor := ""
		if product.Vendor != contracts.FirstVendor {
			vendor = product.VendorName()
		}
		lines = append(lines,
			humanize.JoinNonEmpty(" from ", "You have "+humanize.Plural(purchased, product.UnitName()), vendor)+".")
	}
	if sold, customers := soldSeats(product, req); sold > 0 {
		lines = append(lines, fmt.Sprintf("%s %s %s.", humanize.Plural(customers, "customer"),
			humanize.PluralWord(customers, "has", "have"), humanize.Plural(sold, product.UnitName())))
	}
	if len(product.Contracts) > 0 {
		first := slices.MinFunc(product.Contracts, func(a, b apiv1.Contract) int { return a.Expiry.Compare(b.Expiry) })
		lines = append(lines,
			fmt.Sprintf("Contract %s runs until %s.", first.ID, humanize.LastDayWithGrace(first.Expiry, first.Ends)))
	}
	for _, pool := range product.Pools {
		if pool.Watch != nil { // the pool monitors another license server
			lines = append(lines, "Pool "+pool.Definition.Name+" is "+poolpages.DescribeMonitoring(req, pool.Watch)+".")
		}
	}
	return strings.Join(lines, " ")
}

// addProductPoolTable lists the pools as they are now, with the days on which each was full.
func addProductPoolTable(
	req *web.Request, page *ui.Page, product *productInfo, fullDays map[string]int, actions []ui.Link,
) {
	table := page.AddTable("Pools", "", "Pool")
	if len(product.Pools) > 0 {
		table.Head = append(table.Head, "Customer", "In use now", "Free")
	}
	if len(fullDays) > 0 {
		table.Head = append(table.Head, "Days full (UTC)")
	}
	for _, pool := range product.Pools {
		name := pool.Definition.Name
		usage := usageInPool(pool, product.Name)
		free := "none: " + usage.noneFreeReason
		if usage.noneFreeReason == "" {
			free = usage.freeText
		}
		if usage.waiting > 0 {
			free = humanize.JoinNonEmpty("; ", free, humanize.Plural(usage.waiting, "request")+" waiting")
		}
		customer := ui.Cell{}
		if pool.SoldTo != "" {
			customer = ui.NameCell("customers", pool.SoldTo)
		}
		row := []any{ui.NameCell("pools", name), customer, noun.UsageOf(usage.Used, usage.Size, pool.SoldTo), free}
		if len(fullDays) > 0 {
			row = append(row, fullDays[name])
		}
		table.AddRow(row...)
	}
	if len(product.Pools) == 0 {
		// The user sees no current pools, so list those that the history names.
		for _, name := range ui.SortedKeys(fullDays) {
			table.AddRow(name, fullDays[name])
		}
	}
	if _, unpooled := product.PurchasedSeats(req.Now); unpooled > 0 {
		table.Lead = fmt.Sprintf("%s %s not allocated to any pool.",
			humanize.Plural(unpooled, product.UnitName()), humanize.PluralWord(unpooled, "is", "are"))
	}
	if n := product.Routine.Pools; n > 0 {
		table.Empty = "No pool needs attention."
		table.Footnote = "Not listed: " + humanize.Plural(n, "pool") + " of customers who need no attention."
		actions = append(actions, ui.LinkTo("View all pools", "/pools")...)
	}
	table.HalfWidth = true
	table.Actions = actions
	req.PaginateBy(table, productTableRows)
}

// ChartDays is how many days the charts of the overview and of a pool show.
const ChartDays = 30

// PoolUsageTab shows charts of a pool's recent usage.
func PoolUsageTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	name := pool.Definition.Name
	query := ui.QueryString("pool", pool.Definition.Name)
	reports := &reportQuery{Request: req, Span: core.Span{Pool: name, From: ChartStart(req)}}
	table := page.AddTable(fmt.Sprintf("Usage in the last %d days", ChartDays), "No seats were in use in this period.")
	denialsURL := "/audit" + ui.QueryString("pool", name, "show", auditpages.ShowDenials)
	table.Actions = append([]ui.Link{
		{Text: "Choose another period", URL: "/reports/usage" + query},
		{Text: "Forecast", URL: "/reports/forecast" + query},
		{Text: "Try another size", URL: "/reports/what-if" + query},
	}, req.LinkIf(roles.MayRead, "Denials", denialsURL)...)
	result, err := reports.run(report.Question{Kind: "usage", GroupBy: "hour"})
	if table.ShowError(err) || len(result.Points) == 0 {
		return nil
	}
	var peak, denials uint64
	for _, hour := range result.Points {
		peak = max(peak, hour.Peak)
		denials += hour.Denials
	}
	table.Footnote = reportview.FormatNotes(reports.Notes)
	table.Figure = chart.Timeline(result.Points, req.Zone, noun.UnitName(*pool))
	table.Tiles = []ui.Tile{
		ui.CountTile(peak, noun.UnitName(*pool), "at peak", ""),
		ui.CountTile(denials, "denial", "", ""),
	}

	table = page.AddTable("Weekly pattern", "No seats were in use in this period.")
	if result, err := reports.run(report.Question{Kind: "week", Zone: req.Zone}); !table.ShowError(err) {
		table.Figure = chart.Week(result.Week, noun.UnitName(*pool))
	}
	return nil
}

// ChartStart returns midnight on the first day of a chart, in the user's time zone.
func ChartStart(req *web.Request) time.Time {
	return humanize.AddDays(req.Now.In(req.Zone), 1-ChartDays).UTC()
}
