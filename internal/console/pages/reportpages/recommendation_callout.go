package reportpages

import (
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// This file builds the callout, which is the highlighted box at the top of a product's page. It says whether to buy,
// drop or move seats, and has the buttons for doing so.

// addRecommendation begins a product's page with its recommendation, and with what the user may do about it.
func addRecommendation(req *web.Request, page *ui.Page, product *productInfo) {
	level, text := product.recommendationSummary()
	if product.recommendation == nil {
		if len(product.pools) == 0 && len(product.contracts) > 0 && req.HasRight(roles.MayList) {
			page.Callout = createPoolCallout(req, product, text+".")
		}
		return
	}
	page.Callout = &ui.Callout{Level: level, Title: text + ".", Text: product.explanation()}
	addSeatPrice(req, page, product)
	if product.recommendation.Advice == recommend.Move {
		page.Callout.Title = fmt.Sprintf("You don't need more %ss. %s.", product.unitName(), text)
	}
	if len(product.recommendation.Moves) > 0 {
		link := ui.Link{Text: product.describeMoves(), URL: product.moveURL()}
		page.Callout.Actions = req.LinksIf(roles.MayManagePools, link)
	}
	// The callout's first action becomes its main button. "Request more" may be that button only if a purchase is
	// recommended. If it would be first without one, it goes below the table of pools instead.
	requestLinks := requestMoreLink(req, page, product)
	if product.recommendation.SeatsToBuy > 0 || len(page.Callout.Actions) > 0 {
		page.Callout.Actions = append(page.Callout.Actions, requestLinks...)
	} else {
		product.poolTableActions = requestLinks
	}
}

// createPoolCallout suggests creating a pool for a product that has a contract but no pool.
func createPoolCallout(req *web.Request, product *productInfo, title string) *ui.Callout {
	create := ui.Link{
		Text: "Create a pool",
		URL:  "/new/pool" + ui.QueryString("contract", product.contracts[0].ID, "product", product.name),
	}
	return &ui.Callout{
		Level:   "warn",
		Title:   title,
		Text:    "Nobody can check out this product until you add it to a pool.",
		Actions: req.LinksIf(roles.MayManagePools, create),
	}
}

// addSeatPrice shows what a seat costs, if that is known, and adds a button to set the price.
func addSeatPrice(req *web.Request, page *ui.Page, product *productInfo) {
	link := ui.Link{
		Text: "Set the price",
		URL:  ui.Path("products", product.purchasedProduct(), "price") + ui.QueryString("vendor", product.vendor),
	}
	if product.recommendation.Price > 0 {
		link.Text = "Edit the price"
		amount := recommend.Money(product.recommendation.Price, product.recommendation.Currency)
		page.Lead = humanize.JoinNonEmpty(" ", page.Lead, "A "+product.unitName()+" costs "+amount+" a year.")
	}
	page.Actions = req.LinksIf(roles.MayAdminister, link)
}

// requestMoreLink links to a license request for the recommended purchase. It adds a note about open requests.
func requestMoreLink(req *web.Request, page *ui.Page, product *productInfo) []ui.Link {
	if len(product.contracts) == 0 || !req.HasRight(roles.MayReadRequests) {
		return nil
	}
	contract := product.contractToExtend()
	noteRequestsToVendor(req, page, product, contract)
	seats := ""
	if product.recommendation.SeatsToBuy > 0 {
		seats = fmt.Sprint(product.recommendation.SeatsToBuy)
	}
	query := ui.QueryString("contract", contract, "product", product.purchasedProduct(), "seats", seats)
	return req.LinksIf(roles.MayOpenRequests, ui.Link{Text: "Request more", URL: "/new/request" + query})
}

// contractToExtend returns the contract under which to request more seats: that of the pool with the largest shortage,
// or else the product's first.
func (p *productInfo) contractToExtend() string {
	if pool := p.findPool(p.poolWithLargestShortage()); pool != nil {
		id := pool.Definition.Contract
		if slices.ContainsFunc(p.contracts, func(c apiv1.Contract) bool { return c.ID == id }) {
			return id
		}
	}
	return p.contracts[0].ID
}

// noteRequestsToVendor adds a note for each open license request for the product under a contract.
func noteRequestsToVendor(req *web.Request, page *ui.Page, product *productInfo, contract string) {
	firstPage := client.NumberPage{Limit: web.MaxListLimit}
	resp, err := req.Client.LicenseRequests(req.Ctx, contract, firstPage, web.LocalRead)
	if err != nil {
		return // the note is only a reminder
	}
	for _, request := range resp.Value.Requests {
		if request.State == "open" && request.Product == product.purchasedProduct() {
			page.AddNote("ok", []ui.Link{{Text: "View requests", URL: "/requests"}},
				"You have already asked the vendor for %s.", humanize.Plural(request.Seats, "more "+product.unitName()))
		}
	}
}
