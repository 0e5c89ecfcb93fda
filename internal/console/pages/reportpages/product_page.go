package reportpages

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/poolpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// ProductsPage lists all products with their recommendations.
func ProductsPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Products",
		Lead:  "The seats that you own, how many are in use, and whether they were enough over the last 12 months.",
	}
	const allProducts = ""
	products, err := listProductsWithRecommendations(req, page, allProducts)
	if err != nil {
		return nil, err
	}
	sortByUrgency(products)
	table := addProductTable(req, page, products)
	if len(products) == 0 {
		table.Actions = req.LoadContractLink()
	} else {
		page.Actions = []ui.Link{web.RenewalLink}
	}
	req.Paginate(page.Sections[0])
	return page, nil
}

// listProductsWithRecommendations lists each vendor's product with the given name, or all products if name is empty.
// It waits until their recommendations are up to date.
func listProductsWithRecommendations(req *web.Request, page *ui.Page, name string) ([]*productInfo, error) {
	const wait = true
	return listProducts(req, name, func() []recommend.Recommendation {
		return req.CachedRecommendations(page, name, wait)
	})
}

func addProductTable(req *web.Request, page *ui.Page, products []*productInfo) *ui.Section {
	table := page.AddTable("All products", "No contract or pool has a product yet.",
		"Product", "Recommendation", "Per year", "Peak")
	// FirstVendor is the vendor with whose keys the cluster was created. The column is needed only if there are others.
	showVendors := slices.ContainsFunc(products, func(x *productInfo) bool { return x.vendor != contracts.FirstVendor })
	showPools := req.HasRight(roles.MayList)
	if showPools {
		table.Head = append(table.Head, "In use now", "Requests waiting", "Pools")
	}
	if showVendors {
		table.Head = append(table.Head, "Vendor")
	}
	for _, product := range products {
		level, advice := product.recommendationSummary()
		highlight := ""
		if level != "ok" {
			highlight = level
		}
		row := []any{
			ui.Cell{Text: product.name, URL: product.pageURL()},
			ui.Cell{Text: humanize.JoinNonEmpty(". ", advice, product.tradeOff()), Level: highlight},
			ui.Cell{Text: product.yearlyEffect(), Number: true},
			product.peakOrBlank(),
		}
		if showPools {
			use, waiting := product.totalUsage(req)
			suffix := ""
			if product.unitProduct != "" {
				suffix = " units"
			}
			inUse := fmt.Sprintf("%d of %d%s", use.Used, use.Size, suffix)
			usageCell := ui.Cell{Text: inUse, Used: use.Used, Size: use.Size}
			row = append(row, usageCell, waiting, len(product.pools))
		}
		if showVendors {
			row = append(row, product.vendorName())
		}
		table.AddRow(row...)
	}
	return table
}

// peakOrBlank returns the value for the Peak column. A product that is priced in units has no peak of its own, because
// its recommendation is about the product that grants the units.
func (p *productInfo) peakOrBlank() any {
	if p.recommendation == nil || p.recommendation.Product != p.name {
		return ""
	}
	return p.recommendation.Peak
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
		products = slices.DeleteFunc(products, func(x *productInfo) bool { return x.vendor != vendor })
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
	page.Title = product.title()
	page.Lead = describePurchase(req, product)
	addRecommendation(req, page, product)
	noteUnits(page, product)
	if use, _ := product.totalUsage(req); len(product.pools) > 0 {
		waiting, err := poolpages.CountWaitingPeople(req, product.name, product.pools...)
		if err != nil {
			return nil, err
		}
		product.noteBusyNow(page, use.Used)
		page.AddTile(fmt.Sprintf("%d of %d", use.Used, use.Size), product.unitName()+"s in use now")
		waitingAtMonitoredServers := poolpages.QueuedAtServer(product.pools...)
		page.AddTile(fmt.Sprint(uint64(max(waiting, 0))+waitingAtMonitoredServers), "waiting now")
	}
	hasHistory := len(product.pools) > 0 || product.recommendation != nil
	if !req.HasRight(roles.MayReport) || !hasHistory {
		return page, nil
	}
	return addProductHistory(req, page, product)
}

// noteUnits explains pricing in units. With such pricing, a contract grants a number of units as a product of its own,
// and each seat of the other products costs some of these units.
func noteUnits(page *ui.Page, product *productInfo) {
	if product.unitsPerSeat > 0 {
		noteOwnUnitCost(page, product)
	} else {
		noteUnitCostsInPools(page, product)
	}
}

// siblingLink links to another product of the same vendor.
func (p *productInfo) siblingLink(name string) ui.Link {
	return ui.Link{Text: name, URL: ui.Path("products", name) + ui.QueryString("vendor", p.vendor)}
}

// noteOwnUnitCost says how many units a seat of the product costs, and links to the product that grants them.
func noteOwnUnitCost(page *ui.Page, product *productInfo) {
	text := fmt.Sprintf("A seat costs %s. The recommendation covers all products that share the units of ",
		humanize.Plural(product.unitsPerSeat, "unit"))
	page.Notes = append(page.Notes,
		ui.Note{Level: "ok", Text: text, Parts: []ui.Link{product.siblingLink(product.unitProduct), {Text: "."}}})
}

// noteUnitCostsInPools is for a product that grants units. It lists what a seat of each product in its pools costs. It
// adds no note if the pools don't count units.
func noteUnitCostsInPools(page *ui.Page, product *productInfo) {
	costs := map[string]uint64{}
	for _, pool := range product.pools {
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
			product.siblingLink(name), ui.Link{Text: fmt.Sprint(" costs ", costs[name], separator)})
	}
	if len(parts) > 0 {
		page.Notes = append(page.Notes,
			ui.Note{Level: "ok", Text: "This product is counted in units. Per seat, ", Parts: parts})
	}
}

// describePurchase says what was bought, from whom and until when.
func describePurchase(req *web.Request, product *productInfo) string {
	var lines []string
	if purchased, _ := product.purchasedSeats(req); purchased > 0 {
		vendor := ""
		if product.vendor != contracts.FirstVendor {
			vendor = product.vendorName()
		}
		lines = append(lines,
			humanize.JoinNonEmpty(" from ", "You have "+humanize.Plural(purchased, product.unitName()), vendor)+".")
	}
	if len(product.contracts) > 0 {
		first := slices.MinFunc(product.contracts, func(a, b apiv1.Contract) int { return a.Expiry.Compare(b.Expiry) })
		lines = append(lines,
			fmt.Sprintf("Contract %s runs until %s.", first.ID, humanize.LastDayWithGrace(first.Expiry, first.Ends)))
	}
	for _, pool := range product.pools {
		if pool.Watch != nil { // the pool monitors another license server
			lines = append(lines, "Pool "+pool.Definition.Name+" is "+poolpages.DescribeMonitoring(req, pool.Watch)+".")
		}
	}
	return strings.Join(lines, " ")
}

// addProductPoolTable lists the pools as they are now, with the days on which each was full.
func addProductPoolTable(req *web.Request, page *ui.Page, product *productInfo, fullDays map[string]int) {
	table := page.AddTable("Pools", "", "Pool")
	if len(product.pools) > 0 {
		table.Head = append(table.Head, "In use now", "Free")
	}
	if len(fullDays) > 0 {
		table.Head = append(table.Head, "Days full")
	}
	for _, pool := range product.pools {
		name := pool.Definition.Name
		usage := usageInPool(pool, product.name)
		free := "none: " + usage.noneFreeReason
		if usage.noneFreeReason == "" {
			free = usage.freeText
		}
		queued := ""
		if usage.waiting > 0 {
			queued = humanize.Plural(usage.waiting, "request") + " waiting"
		}
		availability := humanize.JoinNonEmpty("; ", free, queued)
		row := []any{ui.Cell{Text: name, URL: ui.Path("pools", name)}, usage.Usage, availability}
		if len(fullDays) > 0 {
			row = append(row, fullDays[name])
		}
		table.AddRow(row...)
	}
	if len(product.pools) == 0 {
		// The user sees no current pools, so list those that the history names.
		for _, name := range ui.SortedKeys(fullDays) {
			table.AddRow(name, fullDays[name])
		}
	}
	if _, unpooled := product.purchasedSeats(req); unpooled > 0 {
		table.Lead = fmt.Sprintf("%s %s not allocated to any pool.",
			humanize.Plural(unpooled, product.unitName()), humanize.PluralWord(unpooled, "is", "are"))
	}
	table.HalfWidth = true
	table.Actions = product.poolTableActions
	req.PaginateBy(table, productTableRows)
}
