package reportpages

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// SummariseRecommendations says what following the recommendations saves or costs, and adds one note for each kind.
func SummariseRecommendations(req *web.Request, page *ui.Page) {
	if !req.HasRight(roles.MayReport) {
		return
	}
	const allProducts, noWaiting = "", false
	all := slices.Clone(req.CachedRecommendations(page, allProducts, noWaiting))
	slices.SortStableFunc(all, func(a, b recommend.Recommendation) int { return recommend.ByUrgency(&a, &b) })
	filter := func(matches func(recommend.Recommendation) bool) []recommend.Recommendation {
		return slices.DeleteFunc(slices.Clone(all), func(x recommend.Recommendation) bool { return !matches(x) })
	}
	buy := filter(func(x recommend.Recommendation) bool { return x.SeatsToBuy > 0 })
	move := filter(func(x recommend.Recommendation) bool { return len(x.Moves) > 0 })
	check := filter(func(x recommend.Recommendation) bool { return x.Advice == recommend.Check })
	drop := filter(func(x recommend.Recommendation) bool { return x.SeatsToDrop > 0 })

	noteProducts(page, "fail", "Buy more: ", buy, describeYearlyEffect(buy), func(product *productInfo) string {
		return humanize.Plural(product.recommendation.SeatsToBuy, product.unitName())
	})
	noteProducts(page, "warn", "Move between pools: ", move, "", func(product *productInfo) string {
		return strings.TrimPrefix(product.describeMoves(), "Move ")
	})
	noteProducts(page, "warn", "Look into: ", check, "", func(product *productInfo) string {
		_, text := product.describeAction()
		return strings.ToLower(text[:1]) + text[1:]
	})
	tradeOff := humanize.JoinNonEmpty(" ", describeYearlyEffect(drop), recommend.TradeOff(drop...))
	noteProducts(page, "ok", "You could drop: ", drop, tradeOff, func(product *productInfo) string {
		return humanize.Plural(product.recommendation.SeatsToDrop, product.unitName())
	})
	if len(buy)+len(drop) > 0 {
		page.Callout = totalCallout(reportnoun.TotalOf(all...), len(buy), len(drop))
	}
}

func describeYearlyEffect(list []recommend.Recommendation) string {
	if effect := reportnoun.TotalOf(list...).Effect(); effect != "" {
		return "This " + effect + " a year."
	}
	return ""
}

// noteProducts adds one note that links to the first few products, each with its detail in parentheses.
func noteProducts(
	page *ui.Page,
	level, lead string,
	list []recommend.Recommendation,
	closingText string,
	detail func(*productInfo) string,
) {
	if len(list) == 0 {
		return
	}
	var parts []ui.Link // a part without a URL is plain text
	for i, recommendation := range list[:min(len(list), web.MaxNotes)] {
		product := &productInfo{
			name:            recommendation.Product,
			vendor:          recommendation.Vendor,
			nameIsAmbiguous: recommendation.Vendor != "",
			recommendation:  &recommendation,
		}
		if recommendation.CountsUnits {
			product.unitProduct = recommendation.Product
		}
		separator := ""
		if i+1 < len(list) {
			separator = ", "
		}
		parts = append(parts,
			ui.Link{Text: reportnoun.ProductName(recommendation), URL: product.pageURL()},
			ui.Link{Text: " (" + detail(product) + product.uncertaintyClause() + ")" + separator})
	}
	if more := len(list) - web.MaxNotes; more > 0 {
		andLink := ui.Link{Text: "and "}
		parts = append(parts, andLink, ui.Link{Text: humanize.Plural(more, "more product"), URL: "/products"})
	}
	parts = append(parts, ui.Link{Text: humanize.JoinNonEmpty(" ", ".", closingText)})
	page.Notes = append(page.Notes, ui.Note{Level: level, Text: lead, Parts: parts})
}

// totalCallout states the net yearly saving or cost, which matches the renewal page. If there is neither, its title
// says how many products have too few or too many seats.
func totalCallout(total reportnoun.Total, tooFew, tooMany int) *ui.Callout {
	shortage := ""
	if tooFew > 0 {
		shortage = "too few seats of " + humanize.Plural(tooFew, "product")
	}
	surplus := ""
	if tooMany > 0 {
		surplus = "too many seats of " + humanize.Plural(tooMany, "product")
	}
	counts := "You have " + humanize.JoinNonEmpty(", and ", shortage, surplus) + "."
	callout := &ui.Callout{Title: counts, Text: total.Parts(), Actions: []ui.Link{web.RenewalLink}}
	switch {
	case total.Saving > total.Cost:
		callout.Title = "You could save " + total.Net() + " a year."
	case total.Saving < total.Cost:
		callout.Title = "You need to spend " + total.Net() + " more a year."
	default:
		return callout
	}
	unpriced := ""
	if total.Unpriced {
		unpriced = "Some products have no price yet, so these amounts leave them out."
	}
	callout.Text = humanize.JoinNonEmpty(" ", cmp.Or(callout.Text, counts), unpriced)
	return callout
}
