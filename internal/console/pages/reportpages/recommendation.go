package reportpages

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// Products that draw on the same units share one recommendation, which names the product that grants the units.

// recommendationSummary returns the recommendation in a few words. level says how much attention it needs: "fail",
// "warn", "ok", or "" for a neutral statement. An uncertain recommendation is at least a warning.
func (p *productInfo) recommendationSummary() (level, text string) {
	level, text = p.describeAction()
	if p.recommendation != nil && p.recommendation.Range != nil {
		if level != "fail" {
			level = "warn"
		}
		text += p.uncertaintyClause()
	}
	return level, text
}

// uncertaintyClause returns the end of a sentence that warns of an uncertain recommendation, or "". If the data is
// ambiguous, the recommendation has a Range for the number of seats needed.
func (p *productInfo) uncertaintyClause() string {
	if p.recommendation.Range == nil {
		return ""
	}
	return fmt.Sprintf(", but check first: you need %s in all", p.recommendation.Range)
}

// describeAction is like recommendationSummary, but ignores how certain the recommendation is.
func (p *productInfo) describeAction() (level, text string) {
	switch recommendation := p.recommendation; {
	case recommendation == nil && len(p.pools) == 0:
		return "", "Not in any pool"
	case recommendation == nil:
		return "", ""
	case recommendation.Advice == recommend.Move:
		text = p.describeMoves()
		if recommendation.SeatsToDrop > 0 {
			text += fmt.Sprint(", and drop ", recommendation.SeatsToDrop)
		}
		return "warn", text
	case recommendation.Advice == recommend.Buy && len(recommendation.Moves) > 0:
		return "fail", fmt.Sprintf("%s, and buy %d more", p.describeMoves(), recommendation.SeatsToBuy)
	case recommendation.Advice == recommend.Buy:
		return "fail", "Buy " + humanize.Plural(recommendation.SeatsToBuy, "more "+p.unitName())
	case recommendation.Advice == recommend.HardlyUsed, recommendation.Advice == recommend.Drop:
		return "", "You could drop " + humanize.Plural(recommendation.SeatsToDrop, p.unitName())
	case recommendation.Advice == recommend.Keep && p.basedOnPolling():
		return "", "No shortage was seen"
	case recommendation.Advice == recommend.Keep:
		return "ok", "You have enough " + p.unitName() + "s"
	case recommendation.Advice == recommend.TooEarly:
		return "", "It is too early for a recommendation"
	}
	return "warn", p.describeWhatToCheck()
}

// describeWhatToCheck summarises a recommendation that leaves the decision to the reader.
func (p *productInfo) describeWhatToCheck() string {
	switch {
	case p.poolWithLargestShortage() != "":
		return "Allocate more of your " + p.unitName() + "s to " + p.poolWithLargestShortage()
	case p.basedOnPolling():
		return "All seats were often in use"
	}
	return "Some requests went unserved: check the denials"
}

// basedOnPolling reports whether some of the data comes from polling another vendor's license server. Polling shows the
// seats in use, but no denials.
func (p *productInfo) basedOnPolling() bool {
	return slices.ContainsFunc(p.recommendation.Pools, recommend.PoolResult.Polled)
}

// hasOwnRecommendation reports whether there is a recommendation that names this product. Of the products that share a
// recommendation, only that one shows its effects, so that they appear once.
func (p *productInfo) hasOwnRecommendation() bool {
	return p.recommendation != nil && p.recommendation.Product == p.name
}

// yearlyEffect says what the recommendation costs or saves in a year.
func (p *productInfo) yearlyEffect() string {
	if !p.hasOwnRecommendation() {
		return ""
	}
	return reportnoun.TotalOf(*p.recommendation).Effect()
}

// noteBusyNow explains why more seats can be in use than the recommendation keeps.
func (p *productInfo) noteBusyNow(page *ui.Page, used uint64) {
	if p.hasOwnRecommendation() && p.recommendation.SeatsToDrop > 0 && used > p.recommendation.SeatsNeeded() {
		page.AddNote("warn", nil, "Current usage (%d) is above the recommended %s. Some requests would have to wait "+
			"at times like this, which your target allows.",
			used, humanize.Plural(p.recommendation.SeatsNeeded(), p.unitName()))
	}
}

// addSimulationCharts charts how pools would have fared with other sizes, and returns the charted pools.
// If onlyPool is empty, it charts the first few pools and every pool with a shortage.
func (p *productInfo) addSimulationCharts(page *ui.Page, onlyPool string) (drawn []recommend.PoolResult) {
	if p.recommendation == nil {
		return nil
	}
	for _, pool := range p.recommendation.Pools {
		selected := onlyPool == "" || onlyPool == pool.Pool
		deservesChart := len(drawn) < productTableRows || pool.Shortfall > 0
		if pool.Simulation != nil && selected && deservesChart {
			table := page.AddTable("How many "+p.unitName()+"s "+pool.Pool+" needs", "")
			table.Lead = reportnoun.PoolSentence(pool)
			table.HalfWidth = true
			table.Figure = chart.Curve(pool, p.recommendation.Target, p.unitName())
			drawn = append(drawn, pool)
		}
	}
	return drawn
}

// explanation gives the recommendation's one reason, what it costs or saves, and its certainty.
func (p *productInfo) explanation() string {
	text := ui.FormatDatesIn(p.recommendation.Reason)
	if effect := p.yearlyEffect(); effect != "" {
		text += " The recommendation " + effect + " a year."
	}
	if p.recommendation.Advice != recommend.TooEarly {
		text += " Certainty: " + p.recommendation.Certainty + "."
	}
	return text
}

// allReasons has the recommendation in full.
func (p *productInfo) allReasons() []ui.Fold {
	return []ui.Fold{reasonsFold("All reasons", p.recommendation.Sentence, p.recommendation.Why)}
}

// reasonsFold puts each sentence of why on a line of its own.
func reasonsFold(title, recommendation, why string) ui.Fold {
	lines := strings.SplitAfter(ui.FormatDatesIn(why), ". ")
	return ui.Fold{Title: title, Paragraphs: append([]string{ui.FormatDatesIn(recommendation)}, lines...)}
}

// describeMoves says how many seats to move, and where.
func (p *productInfo) describeMoves() string { return "Move " + p.seatsToMove() }

// seatsToMove returns a phrase such as "3 seats to Lyon".
func (p *productInfo) seatsToMove() string {
	seats := uint64(0)
	targets := map[string]bool{}
	for _, transfer := range p.recommendation.Moves {
		seats += transfer.Seats
		targets[transfer.To] = true
	}
	var names []string
	for _, pool := range p.recommendation.Pools {
		if targets[pool.Pool] {
			names = append(names, p.destinationName(pool))
		}
	}
	destination := strings.Join(names, " and ")
	if len(names) > 2 {
		destination = humanize.Plural(len(names), "pool")
	}
	return fmt.Sprintf("%s to %s", humanize.Plural(seats, p.unitName()), destination)
}

// destinationName returns a pool's name, or its site's name if the product has no other pool there.
func (p *productInfo) destinationName(pool recommend.PoolResult) string {
	sharesSite := func(other recommend.PoolResult) bool { return other.Site == pool.Site && other.Pool != pool.Pool }
	if pool.Site == "" || slices.ContainsFunc(p.recommendation.Pools, sharesSite) {
		return pool.Pool
	}
	return strings.TrimSuffix(ui.Sentence(pool.Site), ".") // Sentence capitalises the name, but adds a full stop
}

// poolWithLargestShortage returns the name of the pool with the largest shortage, or "" if none is short.
func (p *productInfo) poolWithLargestShortage() string {
	if p.recommendation == nil {
		return ""
	}
	pool := slices.MaxFunc(p.recommendation.Pools, func(a, b recommend.PoolResult) int {
		return cmp.Compare(a.Shortfall, b.Shortfall)
	})
	if pool.Shortfall > 0 {
		return pool.Pool
	}
	return ""
}

// findPool returns one of the product's pools, or an empty pool if there is none with this name.
func (p *productInfo) findPool(name string) apiv1.Pool {
	pool, _ := ui.Find(p.pools, func(p apiv1.Pool) bool { return p.Definition.Name == name })
	return pool
}

// addRecommendation begins a product's page with its recommendation, and with what the user may do about it.
func addRecommendation(req *web.Request, page *ui.Page, product *productInfo) {
	level, text := product.recommendationSummary()
	if product.recommendation == nil {
		if len(product.pools) == 0 && len(product.contracts) > 0 && req.HasRight(roles.MayList) {
			query := ui.QueryString("contract", product.contracts[0].ID, "product", product.name)
			page.Callout = &ui.Callout{
				Level:   "warn",
				Title:   text + ".",
				Text:    "Nobody can check out this product until you add it to a pool.",
				Actions: req.LinkIf(roles.MayManagePools, "Create a pool", "/new/pool"+query),
			}
		}
		return
	}
	page.Callout = &ui.Callout{Level: level, Title: text + ".", Text: product.explanation()}
	page.Callout.Folds = product.allReasons()
	addSeatPrice(req, page, product)
	if product.recommendation.Advice == recommend.Move {
		page.Callout.Title = fmt.Sprintf("You don't need more %ss. %s.", product.unitName(), text)
	}
	if len(product.recommendation.Moves) > 0 {
		page.Callout.Actions = req.LinkIf(roles.MayManagePools, product.describeMoves(), product.moveURL())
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

// addSeatPrice shows what a seat costs, if that is known, and adds a button to set the price.
func addSeatPrice(req *web.Request, page *ui.Page, product *productInfo) {
	text := "Set the price"
	if product.recommendation.Price > 0 {
		text = "Edit the price"
		amount := recommend.Money(product.recommendation.Price, product.recommendation.Currency)
		page.Lead = humanize.JoinNonEmpty(" ", page.Lead, "A "+product.unitName()+" costs "+amount+" a year.")
	}
	target := ui.Path("products", product.purchasedProduct(), "price") + ui.QueryString("vendor", product.vendor)
	page.Actions = req.LinkIf(roles.MayAdminister, text, target)
}

// requestMoreLink links to a license request for the recommended purchase. It adds a note about open requests.
func requestMoreLink(req *web.Request, page *ui.Page, product *productInfo) []ui.Link {
	if len(product.contracts) == 0 || !req.HasRight(roles.MayReadRequests) {
		return nil
	}
	// Extend the contract of the pool with the largest shortage, or else the product's first.
	contract := product.findPool(product.poolWithLargestShortage()).Definition.Contract
	if !product.hasContract(contract) {
		contract = product.contracts[0].ID
	}
	// Ignore an error, because the note is only a reminder.
	firstPage := client.NumberPage{Limit: web.MaxListLimit}
	list, _ := web.Value(req.Client.LicenseRequests(req.Ctx, contract, firstPage, web.LocalRead))
	for _, request := range list.Requests {
		if request.State == "open" && request.Product == product.purchasedProduct() {
			page.AddNote("ok", ui.LinkTo("View requests", "/requests"),
				"You have already asked the vendor for %s.", humanize.Plural(request.Seats, "more "+product.unitName()))
		}
	}
	seats := ""
	if product.recommendation.SeatsToBuy > 0 {
		seats = fmt.Sprint(product.recommendation.SeatsToBuy)
	}
	return req.RequestMoreLink(contract, "product", product.purchasedProduct(), "seats", seats)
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

	noteProducts(page, "fail", "Buy more: ", buy, describeYearlyEffect(buy), func(product *productInfo) string {
		return humanize.Plural(product.recommendation.SeatsToBuy, product.unitName())
	})
	noteProducts(page, "warn", "Move between pools: ", move, "", (*productInfo).seatsToMove)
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
	page *ui.Page, level, lead string, list []recommend.Recommendation, closing string,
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
func (p *productInfo) moveURL() string {
	query := url.Values{}
	for _, transfer := range p.recommendation.Moves {
		query.Add("move", fmt.Sprintf(moveFormat, transfer.Seats, cmp.Or(transfer.From, "-"),
			p.findPool(transfer.From).Revision, transfer.To, p.findPool(transfer.To).Revision))
	}
	if p.nameIsAmbiguous {
		query.Set("vendor", p.vendor)
	}
	return ui.Path("products", p.recommendation.Product, "move") + "?" + query.Encode()
}

// MoveSeatsForm moves seats between pools, as a recommendation proposed.
func MoveSeatsForm(req *web.Request) (*ui.Form, error) {
	product := &productInfo{
		name:            req.HTTP.PathValue("product"),
		vendor:          req.Query.Get("vendor"),
		nameIsAmbiguous: req.Query.Has("vendor"),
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
		_, err := req.Redirect(product.pageURL())
		return nil, err
	}

	form := ui.NewConfirmation("Move "+product.name+" between pools?", "Move the seats", product.pageURL())
	form.Lead = "All these pools are changed in one step, and nobody loses a seat that is in use."
	sendMoves := func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.MoveSeats(ctx, product.name, moves...)
		switch {
		case client.CodeOf(err) == apiv1.CodePoolChanged:
			return nil, ui.Errorf(http.StatusPreconditionFailed, "Somebody has changed pool %s since the "+
				"recommendation was made, so nothing was moved. Open the page of %s again for a new recommendation.",
				ui.AsAPIError(err).Facts["pool"], product.name)
		case err != nil:
			return nil, err
		}
		return describeNewSizes(product.name, moves, resp.Value.Pools), nil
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
