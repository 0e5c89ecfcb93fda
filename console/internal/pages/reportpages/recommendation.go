package reportpages

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// noteBusyNow explains why more seats can be in use than the recommendation keeps.
func noteBusyNow(p *productInfo, page *ui.Page, used uint64) {
	if p.HasOwnRecommendation() && p.Recommendation.SeatsToDrop > 0 && used > p.Recommendation.SeatsNeeded() {
		page.AddNote("warn", nil, "Current usage (%d) is above the recommended %s. Some requests would have to wait "+
			"at times like this, which your target allows.",
			used, humanize.Plural(p.Recommendation.SeatsNeeded(), p.UnitName()))
	}
}

// findPool returns one of the product's pools, or an empty pool if there is none with this name.
func findPool(p *productInfo, name string) apiv1.Pool {
	pool, _ := ui.Find(p.Pools, func(p apiv1.Pool) bool { return p.Definition.Name == name })
	return pool
}

// addRecommendation begins a product's page with its recommendation, and with what the user may do about it. It
// returns the buttons that belong below the table of pools.
func addRecommendation(req *web.Request, page *ui.Page, product *productInfo) []ui.Link {
	level, text := product.RecommendationSummary()
	if product.Recommendation == nil {
		if len(product.Pools) == 0 && len(product.Contracts) > 0 && req.HasRight(roles.MayList) {
			query := ui.QueryString("contract", product.Contracts[0].ID, "product", product.Name)
			page.Callout = &ui.Callout{
				Level:   "warn",
				Title:   text + ".",
				Text:    "Nobody can check out this product until you add it to a pool.",
				Actions: req.LinkIf(roles.MayManagePools, "Create a pool", "/new/pool"+query),
			}
		}
		return nil
	}
	page.Callout = &ui.Callout{Level: level, Title: text + ".", Text: product.Explanation()}
	page.Callout.Folds = product.AllReasons()
	addSeatPrice(req, page, product)
	if product.Recommendation.Advice == recommend.Move {
		page.Callout.Title = fmt.Sprintf("You don't need more %ss. %s.", product.UnitName(), text)
	}
	if len(product.Recommendation.Moves) > 0 {
		page.Callout.Actions = req.LinkIf(roles.MayManagePools, product.DescribeMoves(), moveURL(product))
	}
	// The callout's first action becomes its main button. "Request more" may be that button only if a purchase is
	// recommended. If it would be first without one, it goes below the table of pools instead.
	requestLinks := requestMoreLink(req, page, product)
	if product.Recommendation.SeatsToBuy > 0 || len(page.Callout.Actions) > 0 {
		page.Callout.Actions = append(page.Callout.Actions, requestLinks...)
		return nil
	}
	return requestLinks
}

// addSeatPrice shows what a seat costs, if that is known, and adds a button to set the price.
func addSeatPrice(req *web.Request, page *ui.Page, product *productInfo) {
	text := "Set the price"
	if product.Recommendation.Price > 0 {
		text = "Edit the price"
		amount := recommend.Money(product.Recommendation.Price, product.Recommendation.Currency)
		sentence := "A " + product.UnitName() + " costs " + amount + " a year"
		from := reportview.LatestPrice(&req.Viewer, product.PurchasedProduct(), product.Vendor).From
		if from != nil && from.After(req.Now) {
			sentence += " from " + req.FormatTime(*from)
		}
		page.Lead = humanize.JoinNonEmpty(" ", page.Lead, sentence+".")
	}
	target := ui.Path("products", product.PurchasedProduct(), "price") + ui.QueryString("vendor", product.Vendor)
	page.Actions = req.LinkIf(roles.MayAdminister, text, target)
}

// requestMoreLink links to a license request for the recommended purchase. It adds a note about open requests.
func requestMoreLink(req *web.Request, page *ui.Page, product *productInfo) []ui.Link {
	if len(product.Contracts) == 0 || !req.HasRight(roles.MayReadRequests) {
		return nil
	}
	// Extend the contract of the pool with the largest shortage, or else the product's first.
	contract := findPool(product, product.PoolWithLargestShortage()).Definition.Contract
	if !product.HasContract(contract) {
		contract = product.Contracts[0].ID
	}
	// Ignore an error, because the note is only a reminder.
	firstPage := client.NumberPage{Limit: remote.MaxListLimit}
	list, _ := remote.Value(req.Client.LicenseRequests(req.Ctx, contract, firstPage, remote.LocalRead))
	for _, request := range list.Requests {
		if request.State == "open" && request.Product == product.PurchasedProduct() {
			page.AddNote("ok", ui.LinkTo("View requests", "/requests"),
				"You have already asked the vendor for %s.", humanize.Plural(request.Seats, "more "+product.UnitName()))
		}
	}
	seats := ""
	if product.Recommendation.SeatsToBuy > 0 {
		seats = fmt.Sprint(product.Recommendation.SeatsToBuy)
	}
	return req.RequestMoreLink(contract, "product", product.PurchasedProduct(), "seats", seats)
}

// SummariseRecommendations says what following the recommendations saves or costs, and adds one note for each kind.
func SummariseRecommendations(req *web.Request, page *ui.Page) {
	if !req.HasRight(roles.MayReport) {
		return
	}
	all := slices.Clone(req.CachedRecommendations(page, "", false))
	slices.SortStableFunc(all, func(a, b recommend.Recommendation) int { return recommend.ByUrgency(&a, &b) })
	buy := ui.Filter(all, func(x recommend.Recommendation) bool { return x.SeatsToBuy > 0 })
	move := ui.Filter(all, func(x recommend.Recommendation) bool { return len(x.Moves) > 0 })
	check := ui.Filter(all, func(x recommend.Recommendation) bool { return x.Advice == recommend.Check })
	drop := ui.Filter(all, func(x recommend.Recommendation) bool { return x.SeatsToDrop > 0 })

	noteProducts(page, "fail", "Buy more: ", buy, describeYearlyEffect(buy), func(p *productInfo) string {
		return humanize.Plural(p.Recommendation.SeatsToBuy, p.UnitName())
	})
	noteProducts(page, "warn", "Move between pools: ", move, "", (*productInfo).SeatsToMove)
	noteProducts(page, "warn", "Look into: ", check, "", func(product *productInfo) string {
		_, text := product.DescribeAction()
		return strings.ToLower(text[:1]) + text[1:]
	})
	tradeOff := humanize.JoinNonEmpty(" ", describeYearlyEffect(drop), recommend.TradeOff(drop...))
	noteProducts(page, "ok", "You could drop: ", drop, tradeOff, func(product *productInfo) string {
		return humanize.Plural(product.Recommendation.SeatsToDrop, product.UnitName())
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
	page *ui.Page, level, lead string, list []recommend.Recommendation, closing string,
	detail func(*productInfo) string,
) {
	if len(list) == 0 {
		return
	}
	var parts []ui.Link // a part without a URL is plain text
	for i, recommendation := range list[:min(len(list), web.MaxNotes)] {
		product := &productInfo{
			Name:            recommendation.Product,
			Vendor:          recommendation.Vendor,
			NameIsAmbiguous: recommendation.Vendor != "",
			Recommendation:  &recommendation,
		}
		if recommendation.CountsUnits {
			product.UnitProduct = recommendation.Product
		}
		separator := ""
		if i+1 < len(list) {
			separator = ", "
		}
		parts = append(parts,
			ui.Link{Text: reportnoun.ProductName(recommendation), URL: pageURL(product)},
			ui.Link{Text: " (" + detail(product) + product.UncertaintyClause() + ")" + separator})
	}
	if more := len(list) - web.MaxNotes; more > 0 {
		parts = append(parts, ui.Link{Text: "and "},
			ui.Link{Text: humanize.Plural(more, "more product"), URL: "/products"})
	}
	parts = append(parts, ui.Link{Text: humanize.JoinNonEmpty(" ", ".", closing)})
	page.Notes = append(page.Notes, ui.Note{Level: level, Text: lead, Parts: parts})
}

// totalCallout states the net yearly saving or cost, which matches the renewal page. If there is neither, its title
// says how many products have too few or too many seats.
func totalCallout(total reportnoun.Total, tooFew, tooMany int) *ui.Callout {
	var parts []string
	if tooFew > 0 {
		parts = append(parts, "too few seats of "+humanize.Plural(tooFew, "product"))
	}
	if tooMany > 0 {
		parts = append(parts, "too many seats of "+humanize.Plural(tooMany, "product"))
	}
	counts := "You have " + strings.Join(parts, ", and ") + "."
	callout := &ui.Callout{Title: counts, Text: total.Parts(), Actions: []ui.Link{web.RenewalLink}}
	switch {
	case total.Saving > total.Cost:
		callout.Title = "You could save " + total.Net() + " a year."
	case total.Saving < total.Cost:
		callout.Title = "You need to spend " + total.Net() + " more a year."
	default:
		return callout
	}
	callout.Text = cmp.Or(callout.Text, counts)
	if total.Unpriced {
		callout.Text += " Some products have no price yet, so these amounts leave them out."
	}
	return callout
}

// moveFormat encodes a move in a URL: the seats, the source pool and its revision, and the target pool and
// its revision. A dash means no pool, because it is not a valid name.
const moveFormat = "%d %s %d %s %d"

// moveURL encodes the recommended moves with the revisions of their pools, so that the form applies exactly what the
// user has read, or nothing (rule E4).
func moveURL(p *productInfo) string {
	query := url.Values{}
	for _, transfer := range p.Recommendation.Moves {
		query.Add("move", fmt.Sprintf(moveFormat, transfer.Seats, cmp.Or(transfer.From, "-"),
			findPool(p, transfer.From).Revision, transfer.To, findPool(p, transfer.To).Revision))
	}
	if p.NameIsAmbiguous {
		query.Set("vendor", p.Vendor)
	}
	return ui.Path("products", p.Recommendation.Product, "move") + "?" + query.Encode()
}

// MoveSeatsForm moves seats between pools, as a recommendation proposed.
func MoveSeatsForm(req *web.Request) (*ui.Form, error) {
	product := &productInfo{
		Name:            req.HTTP.PathValue("product"),
		Vendor:          req.Query.Get("vendor"),
		NameIsAmbiguous: req.Query.Has("vendor"),
	}
	moves := []apiv1.SeatMove{}
	for _, text := range req.Query["move"] {
		var move apiv1.SeatMove
		_, err := fmt.Sscanf(text, moveFormat, &move.Seats, &move.From, &move.FromRevision, &move.To, &move.ToRevision)
		if err != nil {
			return nil, ui.ErrNoPage
		}
		move.From = strings.TrimPrefix(move.From, "-")
		moves = append(moves, move)
	}
	if len(moves) == 0 {
		_, err := req.Redirect(pageURL(product))
		return nil, err
	}

	form := ui.NewConfirmation("Move "+product.Name+" between pools?", "Move the seats", pageURL(product))
	form.Lead = "All these pools are changed in one step, and nobody loses a seat that is in use."
	sendMoves := func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.MoveSeats(ctx, product.Name, moves...)
		switch {
		case client.CodeOf(err) == apiv1.CodePoolChanged:
			return nil, ui.Errorf(http.StatusPreconditionFailed, "Somebody has changed pool %s since the "+
				"recommendation was made, so nothing was moved. Open the page of %s again for a new recommendation.",
				ui.AsAPIError(err).Facts["pool"], product.Name)
		case err != nil:
			return nil, err
		}
		return describeNewSizes(product.Name, moves, resp.Value.Pools), nil
	}
	form.DryRun = func(ctx context.Context) ([]string, error) { return sendMoves(req.WithFormID(ctx, form)) }

	form.Apply = func(ctx context.Context) (string, error) {
		_, err := sendMoves(ctx)
		return "The seats were moved. Waiting requests get the new seats first.", err
	}
	return form, nil
}

// describeNewSizes compares each pool's seats before and after the moves. pools already have their new sizes.
func describeNewSizes(product string, moves []apiv1.SeatMove, pools []apiv1.Pool) (lines []string) {
	for _, pool := range pools {
		_, after := noun.ProductUsage(pool, product)
		before := after
		for _, move := range moves {
			if move.From == pool.Definition.Name {
				before += move.Seats
			}
			if move.To == pool.Definition.Name {
				before -= move.Seats
			}
		}
		lines = append(lines, fmt.Sprintf("Pool %s will have %s of %s instead of %d.",
			pool.Definition.Name, humanize.Plural(after, noun.UnitName(pool)), product, before))
	}
	if slices.ContainsFunc(moves, func(m apiv1.SeatMove) bool { return m.From == "" }) {
		lines = append(lines, "This uses seats of the contract that aren't allocated to any pool.")
	}
	return lines
}
