package reportview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// Products that draw on the same units share one recommendation, which names the product that grants the units.

// RecommendationSummary returns the recommendation in a few words. level says how much attention it needs: "fail",
// "warn", "ok", or "" for a neutral statement. An uncertain recommendation is at least a warning.
func (p *ProductInfo) RecommendationSummary() (level, text string) {
	level, text = p.DescribeAction()
	if p.Recommendation != nil && p.Recommendation.Range != nil {
		if level != "fail" {
			level = "warn"
		}
		text += p.UncertaintyClause()
	}
	return level, text
}

// UncertaintyClause returns the end of a sentence that warns of an uncertain recommendation, or "". If the data is
// ambiguous, the recommendation has a Range for the number of seats needed.
func (p *ProductInfo) UncertaintyClause() string {
	if p.Recommendation.Range == nil {
		return ""
	}
	return fmt.Sprintf(", but check first: you need %s in all", p.Recommendation.Range)
}

// DescribeAction is like RecommendationSummary, but ignores how certain the recommendation is.
func (p *ProductInfo) DescribeAction() (level, text string) {
	switch recommendation := p.Recommendation; {
	case recommendation == nil && p.PoolCount() == 0:
		return "", "Not in any pool"
	case recommendation == nil:
		return "", ""
	case recommendation.Advice == recommend.Move:
		text = p.DescribeMoves()
		if recommendation.SeatsToDrop > 0 {
			text += fmt.Sprint(", and drop ", recommendation.SeatsToDrop)
		}
		return "warn", text
	case recommendation.Advice == recommend.Buy && len(recommendation.Moves) > 0:
		return "fail", fmt.Sprintf("%s, and buy %d more", p.DescribeMoves(), recommendation.SeatsToBuy)
	case recommendation.Advice == recommend.Buy:
		return "fail", "Buy " + humanize.Plural(recommendation.SeatsToBuy, "more "+p.UnitName())
	case recommendation.Advice == recommend.HardlyUsed, recommendation.Advice == recommend.Drop:
		return "", "You could drop " + humanize.Plural(recommendation.SeatsToDrop, p.UnitName())
	case recommendation.Advice == recommend.Keep && p.basedOnPolling():
		return "", "No shortage was seen"
	case recommendation.Advice == recommend.Keep:
		return "ok", "You have enough " + p.UnitName() + "s"
	case recommendation.Advice == recommend.TooEarly:
		return "", "It is too early for a recommendation"
	}
	return "warn", p.describeWhatToCheck()
}

// describeWhatToCheck summarises a recommendation that leaves the decision to the reader.
func (p *ProductInfo) describeWhatToCheck() string {
	switch {
	case p.PoolWithLargestShortage() != "":
		return "Allocate more of your " + p.UnitName() + "s to " + p.PoolWithLargestShortage()
	case p.basedOnPolling():
		return "All seats were often in use"
	}
	return "Some requests went unserved: check the denials"
}

// basedOnPolling reports whether some of the data comes from polling another vendor's license server. Polling shows the
// seats in use, but no denials.
func (p *ProductInfo) basedOnPolling() bool {
	return slices.ContainsFunc(p.Recommendation.Pools, recommend.PoolResult.Polled)
}

// HasOwnRecommendation reports whether there is a recommendation that names this product. Of the products that share a
// recommendation, only that one shows its effects, so that they appear once.
func (p *ProductInfo) HasOwnRecommendation() bool {
	return p.Recommendation != nil && p.Recommendation.Product == p.Name
}

// YearlyEffect says what the recommendation costs or saves in a year.
func (p *ProductInfo) YearlyEffect() string {
	if !p.HasOwnRecommendation() {
		return ""
	}
	return reportnoun.TotalOf(*p.Recommendation).Effect()
}

// AddSimulationCharts charts how pools would have fared with other sizes, and returns the charted pools.
// If onlyPool is empty, it charts the first few pools and every pool with a shortage.
func (p *ProductInfo) AddSimulationCharts(page *ui.Page, onlyPool string) (drawn []recommend.PoolResult) {
	const firstPools = 8
	if p.Recommendation == nil {
		return nil
	}
	for _, pool := range p.Recommendation.Pools {
		selected := onlyPool == "" || onlyPool == pool.Pool
		deservesChart := len(drawn) < firstPools || pool.Shortfall > 0
		if pool.Simulation != nil && selected && deservesChart {
			table := page.AddTable("How many "+p.UnitName()+"s "+pool.Pool+" needs", "")
			table.Lead = reportnoun.PoolSentence(pool)
			table.HalfWidth = true
			table.Figure = chart.Curve(pool, p.Recommendation.Target, p.UnitName())
			drawn = append(drawn, pool)
		}
	}
	return drawn
}

// Explanation gives the recommendation's one reason, what it costs or saves, and its certainty.
func (p *ProductInfo) Explanation() string {
	text := ui.FormatDatesIn(p.Recommendation.Reason)
	if effect := p.YearlyEffect(); effect != "" {
		text += " The recommendation " + effect + " a year."
	}
	if p.Recommendation.Advice != recommend.TooEarly {
		text += " Certainty: " + p.Recommendation.Certainty + "."
	}
	return text
}

// AllReasons has the recommendation in full.
func (p *ProductInfo) AllReasons() []ui.Fold {
	return []ui.Fold{reasonsFold("All reasons", p.Recommendation.Sentence, p.Recommendation.Why)}
}

// reasonsFold puts each sentence of why on a line of its own.
func reasonsFold(title, recommendation, why string) ui.Fold {
	lines := strings.SplitAfter(ui.FormatDatesIn(why), ". ")
	return ui.Fold{Title: title, Paragraphs: append([]string{ui.FormatDatesIn(recommendation)}, lines...)}
}

// DescribeMoves says how many seats to move, and where.
func (p *ProductInfo) DescribeMoves() string { return "Move " + p.SeatsToMove() }

// SeatsToMove returns a phrase such as "3 seats to Lyon".
func (p *ProductInfo) SeatsToMove() string {
	seats := uint64(0)
	targets := map[string]bool{}
	for _, transfer := range p.Recommendation.Moves {
		seats += transfer.Seats
		targets[transfer.To] = true
	}
	var names []string
	for _, pool := range p.Recommendation.Pools {
		if targets[pool.Pool] {
			names = append(names, p.destinationName(pool))
		}
	}
	destination := strings.Join(names, " and ")
	if len(names) > 2 {
		destination = humanize.Plural(len(names), "pool")
	}
	return fmt.Sprintf("%s to %s", humanize.Plural(seats, p.UnitName()), destination)
}

// destinationName returns a pool's name, or its site's name if the product has no other pool there.
func (p *ProductInfo) destinationName(pool recommend.PoolResult) string {
	sharesSite := func(other recommend.PoolResult) bool { return other.Site == pool.Site && other.Pool != pool.Pool }
	if pool.Site == "" || slices.ContainsFunc(p.Recommendation.Pools, sharesSite) {
		return pool.Pool
	}
	return strings.TrimSuffix(ui.Sentence(pool.Site), ".") // Sentence capitalises the name, but adds a full stop
}

// PoolWithLargestShortage returns the name of the pool with the largest shortage, or "" if none is short.
func (p *ProductInfo) PoolWithLargestShortage() string {
	if p.Recommendation == nil {
		return ""
	}
	pool := slices.MaxFunc(p.Recommendation.Pools, func(a, b recommend.PoolResult) int {
		return cmp.Compare(a.Shortfall, b.Shortfall)
	})
	if pool.Shortfall > 0 {
		return pool.Pool
	}
	return ""
}
