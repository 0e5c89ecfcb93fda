package reportpages

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// This file builds the renewal page's table of how many seats to order of each product, and what they will cost.

// addOrderTable adds and returns the table of what to order. It also adds the total costs to the page, and names the
// products that have no price.
func addOrderTable(req *web.Request, page *ui.Page, products []*productInfo, currency string) *ui.Section {
	table := page.AddTable("What to order", "", "Product",
		"Expiry", "You have", "Peak", "You need", "Price", "Per year", "Trade-off", "Certainty")
	table.FixedOrder = true
	undecidedText := "see below"
	if len(products) > shortListLength {
		undecidedText = "undecided" // in a long list, not every product has details below
	}
	var currentCost float64
	var recommendations []recommend.Recommendation
	var unpriced []string
	for _, product := range products {
		expiries := product.describeRenewalExpiries()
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
		needed := product.quantityToOrder(undecidedText)
		table.AddRow(name, expiries, owned, recommendation.Peak, ui.Cell{Text: needed, Number: true},
			priceCell(recommendation.Price, currency),
			ui.Cell{Text: product.yearlyEffect(), Number: true}, product.tradeOff(), recommendation.Certainty)
		currentCost += recommendation.Price * float64(owned)
		recommendations = append(recommendations, *recommendation)
		if recommendation.Price == 0 {
			unpriced = append(unpriced, name)
		}
	}
	if currentCost > 0 {
		addRenewalCostTiles(page, currentCost, recommendations, currency)
	}
	isHostedCustomer := req.User.Customer != ""
	if len(unpriced) > 0 && !isHostedCustomer {
		page.Lead += " No price is set for " + humanize.AbbreviateList(unpriced) + "."
	}
	return table
}

// describeRenewalExpiries says when the product's contracts, and its licenses on monitored servers, expire.
func (p *productInfo) describeRenewalExpiries() (expiries []string) {
	for _, contract := range p.contracts {
		expiries = append(expiries, contract.ID+": "+humanize.LastDay(contract.Expiry))
	}
	for _, pool := range p.pools {
		// Only a monitored pool has a Watch. An empty one has no expiries.
		expiries = append(expiries, noun.LicenseExpiries(cmp.Or(pool.Watch, new(apiv1.Watch)))...)
	}
	return expiries
}

// addRenewalCostTiles shows the yearly cost now, the cost as recommended, and the difference.
func addRenewalCostTiles(
	page *ui.Page, currentCost float64, recommendations []recommend.Recommendation, currency string,
) {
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

// priceCell shows a price, or nothing if none is set.
func priceCell(price float64, currency string) ui.Cell {
	if price > 0 {
		return ui.Cell{Text: recommend.Money(price, currency), Number: true}
	}
	return ui.Cell{Number: true}
}

// quantityToOrder returns the number of seats to order, or a range. It returns undecided if the reader has to decide.
func (p *productInfo) quantityToOrder(undecided string) string {
	switch recommendation := p.recommendation; {
	case recommendation.Advice == recommend.TooEarly,
		recommendation.Advice == recommend.Check && recommendation.SeatsToDrop == 0:
		return undecided
	case recommendation.Advice == recommend.Keep && p.basedOnPolling():
		return "unknown" // polling a monitored server misses its denials, so more seats may be needed
	case recommendation.Range != nil:
		return recommendation.Range.String()
	}
	return fmt.Sprint(p.recommendation.SeatsNeeded())
}
