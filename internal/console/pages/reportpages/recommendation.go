package reportpages

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// This file presents the recommendation for a product: whether to buy seats, to drop some, or to move them between
// pools.
//
// Most products are counted in seats. Others draw on a common supply of units: for example, a seat of "cad" may cost 5
// units of the product "tokens". Such products share one recommendation, which names the product that grants the units.
// productInfo.unitName returns the word for what is counted, and purchasedProduct the product that is bought.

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
		drop := ""
		if recommendation.SeatsToDrop > 0 {
			drop = fmt.Sprint(", and drop ", recommendation.SeatsToDrop)
		}
		return "warn", p.describeMoves() + drop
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

// tradeOff describes the additional waiting that dropping seats would cause.
func (p *productInfo) tradeOff() string {
	if !p.hasOwnRecommendation() {
		return ""
	}
	return recommend.TradeOff(*p.recommendation)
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

// explanation is the recommendation in full.
func (p *productInfo) explanation() string {
	recommendation := p.recommendation
	certainty := ""
	if recommendation.Advice != recommend.TooEarly {
		certainty = " Certainty: " + recommendation.Certainty + "."
	}
	return ui.FormatDatesIn(recommendation.Sentence+" "+recommendation.Why) + certainty
}

// describeMoves says how many seats to move, and where.
func (p *productInfo) describeMoves() string {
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
	return fmt.Sprintf("Move %s to %s", humanize.Plural(seats, p.unitName()), destination)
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

func (p *productInfo) findPool(name string) *apiv1.Pool {
	if i := slices.IndexFunc(p.pools, func(p apiv1.Pool) bool { return p.Definition.Name == name }); i >= 0 {
		return &p.pools[i]
	}
	return nil
}
