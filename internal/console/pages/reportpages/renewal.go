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
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// This file builds the page that says what to order when contracts are renewed. It covers the products whose seats
// licet grants, and those of other license servers that licet only monitors. The latter are called features.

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
	areas, areasErr := namedUserRows(req, selection)
	if err := cmp.Or(err, areasErr); err != nil {
		return err
	}
	if len(products)+len(areas) == 0 {
		return ErrNoProducts
	}
	if selection.Server != "" {
		narrowProductsToServer(products, selection.Server)
	}
	sortByUrgency(products)
	page.Title = renewalTitle(selection, products)
	if len(products) == 0 {
		addNamedUserTable(page, areas)
		return nil
	}
	if slices.ContainsFunc(result.Recommendations, isFromEarlierVersion) {
		page.Lead = "This report came from a node with an earlier version, which doesn't recommend seats to drop. " +
			"Generate it again after the upgrade."
	} else if len(result.Recommendations) > 0 {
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
		if isLongList && !product.hasUnmonitoredPool() {
			featuresSeen++
			if featuresSeen > maxChartedFeatures || !product.needsDecision() {
				continue
			}
		}
		addProductRenewalDetails(req, page, product, from, server)
	}
}

// hasUnmonitoredPool reports whether licet itself grants any seats of the product.
func (p *productInfo) hasUnmonitoredPool() bool {
	return slices.ContainsFunc(p.pools, func(pool apiv1.Pool) bool { return pool.Watch == nil })
}

// addProductRenewalDetails explains one recommendation. It charts the product's usage since from, and how its pools
// would have fared with other sizes.
func addProductRenewalDetails(req *web.Request, page *ui.Page, product *productInfo, from time.Time, server string) {
	query := reportQuery{Request: req, Span: core.Span{Product: product.name, From: from}, serverFilter: server}
	if product.nameIsAmbiguous {
		query.vendorFilter = product.vendor
	}
	// Only the timeline's figure is needed, so it is drawn on a page that is thrown away.
	history := &productHistory{productInfo: product, page: new(ui.Page), reportQuery: query}
	_, advice := product.recommendationSummary()
	title := product.name + ": " + strings.ToLower(advice[:1]) + advice[1:]
	table := page.AddTable(title, "No usage was recorded in this period.")
	table.Lead = product.explanation()
	table.Figure = history.addTimeline().Figure
	if len(product.recommendation.Moves) > 0 {
		table.Lead += " Move " + reportnoun.Moves(product.recommendation.Moves) + "."
	}
	const anyPool = ""
	product.addSimulationCharts(page, anyPool)
}

// isFromEarlierVersion reports whether a recommendation comes from an older version of licet, which didn't simulate
// other pool sizes. Such a recommendation has neither a service target nor results for its pools.
func isFromEarlierVersion(recommendation recommend.Recommendation) bool {
	if recommendation.Advice == recommend.TooEarly || recommendation.Advice == recommend.Check {
		return false // the current version may have no simulation for these either
	}
	hasTarget := recommendation.Target != replay.Target{}
	return !hasTarget && len(reportnoun.PoolSentences(recommendation)) == 0
}
