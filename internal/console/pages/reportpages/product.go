package reportpages

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/pages/auditpages"
	"github.com/licet/licet/internal/console/pages/poolpages"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
)

// productInfo has everything that the user may see about one vendor's product. The API has no product resource, so
// the console assembles it from contracts, pools and the recommendation.
type productInfo struct {
	name, vendor string
	// nameIsAmbiguous is true if another vendor has a product of this name (rule V2).
	nameIsAmbiguous bool
	// unitProduct is empty for most products. But a vendor may sell units instead of seats: for example, 100 "credits",
	// of which each seat of cad takes 5. The unitProduct of cad is then "credits".
	unitProduct  string
	unitsPerSeat uint64
	// contracts are those that the user has bought, and sales those of their hosted customers. None has ended.
	contracts, sales []apiv1.Contract
	pools            []apiv1.Pool
	recommendation   *recommend.Recommendation
	poolTableActions []ui.Link
}

func (p *productInfo) unitName() string {
	if p.unitProduct == "" {
		return "seat"
	}
	return "unit"
}

// purchasedProduct returns the key in a contract's Products that has the purchased quantity: the product's own name, or
// that of its units.
func (p *productInfo) purchasedProduct() string { return cmp.Or(p.unitProduct, p.name) }

func (p *productInfo) pageURL() string {
	if p.nameIsAmbiguous {
		return p.siblingLink(p.name).URL
	}
	return ui.Path("products", p.name)
}

// vendorName returns the words for the product's source. For a product of another license server, which licet monitors
// (the pool has a Watch), that is the server.
func (p *productInfo) vendorName() string {
	if len(p.pools) > 0 && p.pools[0].Watch != nil {
		if len(p.pools) > 1 {
			return "several servers"
		}
		return "server " + p.pools[0].Watch.Server
	}
	switch p.vendor {
	case contracts.OwnVendor: // the product is a shared resource, such as a test rig
		return "your company"
	case contracts.FirstVendor: // the vendor with whose keys the cluster was created
		return "your first vendor"
	}
	return p.vendor
}

// title returns the product's name, followed by its vendor if the name alone is ambiguous.
func (p *productInfo) title() string {
	if p.nameIsAmbiguous {
		return humanize.JoinNonEmpty(" from ", p.name, p.vendorName())
	}
	return p.name
}

// purchasedSeats returns the seats of the contracts that have started, and how many of them are in no pool.
func (p *productInfo) purchasedSeats(req *web.Request) (total, unpooled uint64) {
	for _, contract := range p.contracts {
		if contract.Start.After(req.Now) {
			continue
		}
		line := contract.Products[p.purchasedProduct()]
		total += line.Quantity
		unpooled += line.Quantity - min(line.Quantity, line.Promised)
	}
	for _, pool := range p.pools {
		// A shared pool has seats without an allocation.
		if pool.Definition.Shared && pool.SoldTo == "" && pool.State != apiv1.PoolStateEnded {
			_, size := noun.ProductUsage(pool, p.purchasedProduct())
			unpooled -= min(unpooled, size)
		}
	}
	return total, unpooled
}

// soldSeats returns the seats that hosted customers have now, and the number of those customers.
func (p *productInfo) soldSeats(req *web.Request) (total uint64, customers int) {
	names := map[string]bool{}
	for _, contract := range p.sales {
		if seats := contract.Products[p.purchasedProduct()].Quantity; seats > 0 && !contract.Start.After(req.Now) {
			total += seats
			names[contract.SoldTo] = true
		}
	}
	return total, len(names)
}

// isOnlySold reports whether the user is the product's vendor, and doesn't use it themselves.
func (p *productInfo) isOnlySold() bool {
	isOwn := func(x apiv1.Pool) bool { return x.SoldTo == "" }
	return len(p.sales)+len(p.pools) > 0 && len(p.contracts) == 0 && !slices.ContainsFunc(p.pools, isOwn)
}

// totalUsage adds up the product's pools. The size is capped at the purchased seats, because several pools can
// share the same seats of a contract.
func (p *productInfo) totalUsage(req *web.Request) (use noun.Usage, waiting uint64) {
	for _, pool := range p.pools {
		inPool := usageInPool(pool, p.name)
		use.Used += inPool.Used
		use.Size += inPool.Size
		waiting += inPool.waiting
	}
	purchased, _ := p.purchasedSeats(req)
	if sold, _ := p.soldSeats(req); purchased > 0 {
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
func (p *productInfo) isPolled() bool {
	return slices.ContainsFunc(p.pools, func(p apiv1.Pool) bool { return p.Watch != nil && !p.Watch.Logged })
}

// sortByUrgency puts the urgent products first if the list is long, as a monitored server's often is.
func sortByUrgency(products []*productInfo) {
	if len(products) <= shortListLength {
		return
	}
	// A product without a recommendation sorts like one for which it is too early to tell.
	undecided := &recommend.Recommendation{Advice: recommend.TooEarly}
	slices.SortStableFunc(products, func(a, b *productInfo) int {
		return recommend.ByUrgency(cmp.Or(a.recommendation, undecided), cmp.Or(b.recommendation, undecided))
	})
}

// shortListLength is the largest number of products that a reader can take in at once.
const shortListLength = 15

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
	sortByUrgency(products)
	table := addProductTable(req, page, products)
	switch sold := ui.Filter(products, (*productInfo).isOnlySold); len(sold) {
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
	return listProducts(req, name, func() []recommend.Recommendation {
		return req.CachedRecommendations(page, name, true)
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
		if level == "ok" {
			level = ""
		}
		// A product that is priced in units has no peak, cost or trade-off of its own.
		var peak any = ""
		if product.hasOwnRecommendation() {
			peak = product.recommendation.Peak
			advice = humanize.JoinNonEmpty(". ", advice, recommend.TradeOff(*product.recommendation))
		}
		row := []any{
			ui.Cell{Text: product.name, URL: product.pageURL()},
			ui.Cell{Text: advice, Level: level},
			ui.Cell{Text: product.yearlyEffect(), Number: true},
			peak,
		}
		if showPools {
			use, waiting := product.totalUsage(req)
			inUse := ui.Cell{Text: fmt.Sprintf("%d of %d", use.Used, use.Size), Used: use.Used, Size: use.Size}
			if product.isOnlySold() {
				inUse = ui.Cell{Text: inUse.Text}
			}
			if product.unitProduct != "" {
				inUse.Text += " units"
			}
			row = append(row, inUse, waiting, len(product.pools))
		}
		if showVendors {
			row = append(row, product.vendorName())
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
		awaited := product.name
		if awaited == product.unitProduct {
			awaited = "" // people wait for the products that cost these units
		}
		waiting, err := poolpages.CountWaitingPeople(req, awaited, product.pools...)
		if err != nil {
			return nil, err
		}
		product.noteBusyNow(page, use.Used)
		page.AddTile(fmt.Sprintf("%d of %d", use.Used, use.Size), product.unitName()+"s in use now")
		page.AddTile(fmt.Sprint(uint64(max(waiting, 0))+poolpages.QueuedAtServer(product.pools...)), "waiting now")
	}
	if !req.HasRight(roles.MayReport) || len(product.pools) == 0 && product.recommendation == nil {
		return page, nil
	}
	return addProductHistory(req, page, product)
}

// siblingLink links to another product of the same vendor.
func (p *productInfo) siblingLink(name string) ui.Link {
	return ui.Link{Text: name, URL: ui.Path("products", name) + ui.QueryString("vendor", p.vendor)}
}

// noteUnits says how many units a seat of the product costs. For the product that grants the units, it lists what a
// seat of each product in its pools costs.
func noteUnits(page *ui.Page, product *productInfo) {
	if product.unitsPerSeat > 0 {
		text := fmt.Sprintf("A seat costs %s. The recommendation covers all products that share the units of ",
			humanize.Plural(product.unitsPerSeat, "unit"))
		parts := ui.Phrase{product.siblingLink(product.unitProduct)}.Append(".")
		page.Notes = append(page.Notes, ui.Note{Level: "ok", Text: text, Parts: parts})
		return
	}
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
	if sold, customers := product.soldSeats(req); sold > 0 {
		lines = append(lines, fmt.Sprintf("%s %s %s.", humanize.Plural(customers, "customer"),
			humanize.PluralWord(customers, "has", "have"), humanize.Plural(sold, product.unitName())))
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
		table.Head = append(table.Head, "Customer", "In use now", "Free")
	}
	if len(fullDays) > 0 {
		table.Head = append(table.Head, "Days full (UTC)")
	}
	for _, pool := range product.pools {
		name := pool.Definition.Name
		usage := usageInPool(pool, product.name)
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

// ChartDays is how many days the charts of the overview and of a pool show.
const ChartDays = 30

// PoolUsageTab shows charts of a pool's recent usage.
func PoolUsageTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	name := pool.Definition.Name
	query := ui.QueryString("pool", pool.Definition.Name)
	reports := &reportQuery{Request: req, Span: core.Span{Pool: name, From: ChartStart(req)}}
	table := page.AddTable(fmt.Sprintf("Usage in the last %d days", ChartDays), "No usage was recorded in this period.")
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
	table.Footnote = formatNotes(reports.notes)
	table.Figure = chart.Timeline(result.Points, req.Zone, noun.UnitName(*pool))
	table.Tiles = []ui.Tile{
		ui.CountTile(peak, noun.UnitName(*pool), "at peak", ""),
		ui.CountTile(denials, "denial", "", ""),
	}

	table = page.AddTable("Weekly pattern", "No usage was recorded in this period.")
	if result, err := reports.run(report.Question{Kind: "week", Zone: req.Zone}); !table.ShowError(err) {
		table.Figure = chart.Week(result.Week, noun.UnitName(*pool))
	}
	return nil
}

// ChartStart returns midnight on the first day of a chart, in the user's time zone.
func ChartStart(req *web.Request) time.Time {
	return humanize.AddDays(req.Now.In(req.Zone), 1-ChartDays).UTC()
}
