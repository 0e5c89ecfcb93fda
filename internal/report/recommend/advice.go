package recommend

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

const (
	// HighCertaintyDays is how many days of history a recommendation needs for high certainty. Less could miss a busy
	// season.
	HighCertaintyDays = 48 * core.DaysPerWeek
	halfYearWeeks     = 26
	// minIdleDaysToDrop is for how long nobody must have used a product before licet recommends dropping it.
	minIdleDaysToDrop = halfYearWeeks * core.DaysPerWeek
	// A product is hardly used if its peak is at most a fifth of its seats, or if it was used on at most a tenth of
	// the days.
	hardlyUsedSeatRatio, hardlyUsedDayRatio = 5, 10
)

// The levels of Recommendation.Certainty. A greater number means more doubt.
const (
	HighCertainty = iota
	MediumCertainty
	LowCertainty
)

var certaintyLevelNames = [...]string{HighCertainty: "high", MediumCertainty: "medium", LowCertainty: "low"}

// builder puts together the Recommendation for one product.
type builder struct {
	Recommendation
	*ProductUsage
	until time.Time
	// ownedElsewhere counts the needed seats that the company owns, but that no move can supply.
	seatsMoved, ownedElsewhere uint64
	reasons
}

// Recommend returns the recommendation for a product whose pools have been simulated. initial has the target and the
// currency.
func (p *ProductUsage) Recommend(initial Recommendation, until time.Time) Recommendation {
	b := &builder{Recommendation: initial, ProductUsage: p, until: until}
	b.Product = p.Name
	b.Days = int(p.CoveredTime / core.Day)
	b.Moves = []Transfer{}
	b.Price = p.PriceCents / 100
	b.Peak = p.HighestPeak()
	b.addPoolResults()
	b.explainHistory()
	if b.Days < stats.MinTrendDays {
		b.setAdvicef(TooEarly,
			"There is not enough history yet: a recommendation needs %d days of data, and licet has %d.",
			stats.MinTrendDays, b.Days)
	} else {
		b.planOrder()
		b.chooseAdvice()
		b.addCaveats()
		b.explain()
	}
	b.explainMonitored()
	b.Certainty = certaintyLevelNames[b.certainty]
	b.Why = strings.Join(b.sentences, " ")
	b.Reason = b.mainReason()
	if costs := b.describeSettingCosts(); len(costs) > 0 {
		b.Reason += " " + costs[0]
	}
	return b.Recommendation
}

func (b *builder) addPoolResults() {
	var fullDates []time.Time
	for _, pool := range b.PoolUsages {
		// A pool that was not simulated, but never lacked seats, can still give up the seats above its peak.
		if !pool.wasSimulated() && pool.ShortageDenials == 0 && pool.mayShrink() {
			pool.SpareSeats = pool.seatsAbovePeak()
		}
		if b.isIdleTooBrieflyToDrop() {
			pool.SpareSeats = 0
		}
		fullDates = append(fullDates, pool.fullDates...)
		b.Seats += pool.Size
		b.Pools = append(b.Pools, pool.PoolResult)
	}
	b.Seats = min(b.Seats, cmp.Or(b.latestSize, b.Seats))
	b.OwnedSeats = cmp.Or(b.boughtSeats, b.Seats+b.seatsInNoPool()) // boughtSeats is 0 if it is unknown
	if b.Days >= stats.MinTrendDays && !b.PoolUsages[0].SizeUnknown {
		// Days counts whole days, but a pool can also have been full on the partial first and last days. Avoid
		// results such as "full on 31 of 30 days".
		b.Days = max(b.Days, countDays(fullDates))
	}
}

// reasons collects the sentences of Recommendation.Why, and the certainty that they leave.
type reasons struct {
	sentences []string
	certainty int
	// mainCaveat is the first sentence that leaves only low certainty.
	mainCaveat string
}

// AddReasonf adds a sentence, and lowers the certainty to atBest unless it is lower already.
func (r *reasons) AddReasonf(atBest int, format string, args ...any) {
	sentence := fmt.Sprintf(format, args...)
	r.sentences = append(r.sentences, sentence)
	r.certainty = max(r.certainty, atBest)
	if atBest == LowCertainty {
		r.mainCaveat = cmp.Or(r.mainCaveat, sentence)
	}
}

func (b *builder) poolsWhere(matches func(*PoolUsage) bool) []*PoolUsage {
	return slices.DeleteFunc(slices.Clone(b.PoolUsages), func(p *PoolUsage) bool { return !matches(p) })
}

func (p *PoolUsage) wasSimulated() bool { return p.Simulation != nil }

// hasUnexplainedDenials reports whether users were denied, and licet can't tell how many seats would have helped.
func (p *PoolUsage) hasUnexplainedDenials() bool {
	return !p.wasSimulated() && !p.IsOnlyPolled() && p.shortageDays() >= minShortageDays ||
		p.Peak == 0 && p.Denials > 0 && p.Shortfall == 0
}

// mayShrink reports whether licet may recommend fewer seats for the pool. The real peak of a new or polled pool is
// unknown, and a shared or ended pool has no seats of its own.
func (p *PoolUsage) mayShrink() bool {
	return p.CoveredTime >= stats.MinTrendDays*core.Day && !p.IsOnlyPolled() &&
		!p.isShared() && !p.Definition.GetEnded() && !p.VendorForbidsFewerSeats
}

// seatsAbovePeak returns the seats that were never in use. A pool keeps at least one seat, and room for the users of
// the product's deleted pools.
func (p *PoolUsage) seatsAbovePeak() uint64 {
	return core.SubOrZero(p.Size, max(p.Peak+p.DeletedPoolsPeak, 1))
}

// isUnused reports whether nobody has had or requested a seat in the whole period, and licet may say so. A product
// whose use has ended may be seasonal, and gets a range instead.
func (b *builder) isUnused() bool {
	return b.Peak == 0 && !slices.ContainsFunc(b.PoolUsages, func(p *PoolUsage) bool {
		// Polling misses denials and short checkouts.
		return p.Denials > 0 || p.IsOnlyPolled() || p.VendorForbidsFewerSeats
	})
}

func (b *builder) isIdleTooBrieflyToDrop() bool { return b.Peak == 0 && b.Days < minIdleDaysToDrop }

// chooseAdvice picks the most urgent advice that applies.
func (b *builder) chooseAdvice() {
	shortPools := b.poolsWhere(func(p *PoolUsage) bool { return p.Shortfall > 0 })
	crowdedPools := b.poolsWhere((*PoolUsage).productsCompete)
	fullPools := b.poolsWhere(func(p *PoolUsage) bool { return p.isPolledAndOftenFull(b.until) })
	unexplained := b.poolsWhere((*PoolUsage).hasUnexplainedDenials)
	tooFew := poolsWithVerb(shortPools, "has", "have") + " too few " + b.SeatOrUnit + "s"
	switch {
	case b.isUnused() && b.isIdleTooBrieflyToDrop():
		b.setAdvicef(TooEarly, "Nobody has used it in %d days, but it may be needed at other times of the year. "+
			"licet recommends dropping it only after %d idle days.", b.Days, minIdleDaysToDrop)
		b.certainty = LowCertainty
	case b.isUnused():
		b.setAdvicef(HardlyUsed, "Nobody has used it in %d days. %s", b.Days, b.describeActions())
	case b.SeatsToBuy > 0 && len(shortPools) == 0:
		b.setAdvicef(Buy, "The contracts grant only %s, and the pools need more. %s",
			humanize.Plural(b.OwnedSeats, b.SeatOrUnit), b.describeActions())
	case b.SeatsToBuy > 0:
		b.setAdvicef(Buy, "%s. %s", tooFew, b.describeActions())
	case b.ownedElsewhere > 0 && b.seatsMoved == 0:
		b.setAdvicef(Check, "%s, but you own enough. %s", tooFew, b.describeActions())
	case len(shortPools) > 0:
		b.setAdvicef(Move, "%s, but there are enough elsewhere. %s", tooFew, b.describeActions())
	case len(crowdedPools) > 0:
		b.setAdvicef(Check, "%s products. Raise the size before you buy or drop any %ss.",
			poolsWithVerb(crowdedPools, "is too small for its", "are too small for their"), b.SeatOrUnit)
	case len(unexplained) > 0:
		b.setAdvicef(Check, "%s checkouts, but licet can't tell how many seats would have prevented that. "+
			"Check the denials report.", poolsWithVerb(unexplained, "denied", "denied"))
	case len(fullPools) > 0:
		b.adviseOftenFull(fullPools)
	default:
		b.adviseSufficient()
	}
}

// adviseSufficient chooses the advice for a product that needs no more seats.
func (b *builder) adviseSufficient() {
	daysUsed := min(len(daysInUse(b.days)), b.Days)
	peakPhrase := fmt.Sprintf("usage peaked at %d of %s", b.Peak, humanize.Plural(b.OwnedSeats, b.SeatOrUnit))
	hardlyUsed := hardlyUsedSeatRatio*b.Peak <= b.Seats || hardlyUsedDayRatio*daysUsed <= b.Days
	polled := b.poolsWhere((*PoolUsage).IsOnlyPolled)
	switch {
	case len(polled) > 0 && b.SeatsToDrop == 0:
		frequency := "never"
		if slices.ContainsFunc(polled, func(p *PoolUsage) bool { return p.FullDays > 0 }) {
			frequency = "rarely"
		}
		b.setAdvicef(Keep, "This product was %s seen at capacity, and its observed %s. "+
			"Polling misses denials and short checkouts, so licet can't tell how many seats you need.",
			frequency, peakPhrase)
	case b.SeatsToDrop > 0 && hardlyUsed:
		b.setAdvicef(HardlyUsed, "It was in use on %s, and %s. %s",
			humanize.Plural(daysUsed, "day"), peakPhrase, b.describeActions())
	case b.SeatsToDrop > 0:
		b.setAdvicef(Drop, "Its %s, and %d would still meet the target. %s",
			peakPhrase, b.SeatsNeeded(), b.describeActions())
	default:
		b.adviseKeep(peakPhrase)
	}
}

func (b *builder) adviseKeep(peakPhrase string) {
	// licet can't claim that the target is met if the replay misses it, or if there were denials and no replay.
	short := b.poolsWhere(func(p *PoolUsage) bool {
		return p.changeToMeetTarget > 0 || p.ShortageDenials > 0 && !p.wasSimulated()
	})
	switch {
	case len(short) > 0:
		b.setAdvicef(Keep, "%s short of seats only on a few days, or long ago. %s",
			poolsWithVerb(short, "was", "were"), noNeedToBuy)
	case slices.ContainsFunc(b.PoolUsages, func(p *PoolUsage) bool { return p.Denials+p.ShortageDenials > 0 }):
		b.setAdvicef(Keep, "Your current %ss meet the target. %s", b.SeatOrUnit, noNeedToBuy)
	default:
		b.setAdvicef(Keep, "Nobody had to wait for a seat, and %s. %s", peakPhrase, noNeedToBuy)
	}
}

func (b *builder) describeActions() string {
	var parts []string
	if b.seatsMoved > 0 {
		parts = append(parts, "move "+humanize.Plural(b.seatsMoved, b.SeatOrUnit))
	}
	if b.ownedElsewhere > 0 {
		parts = append(parts,
			fmt.Sprintf("use %d more of the %ss that you already own", b.ownedElsewhere, b.SeatOrUnit))
	}
	if b.SeatsToBuy > 0 {
		parts = append(parts,
			"buy "+humanize.Plural(b.SeatsToBuy, "more "+b.SeatOrUnit)+b.formatIfPriced(" for %s a year", b.Cost))
	}
	if b.SeatsToDrop > 0 {
		parts = append(parts,
			"drop "+humanize.Plural(b.SeatsToDrop, b.SeatOrUnit)+b.formatIfPriced(" to save %s a year", b.Saving))
	}
	actions := joinAnd(parts)
	if actions != "" {
		actions = strings.ToUpper(actions[:1]) + actions[1:] + "."
	}
	if b.SeatsToBuy == 0 && b.SeatsToDrop == 0 {
		return humanize.JoinNonEmpty(" ", actions, noNeedToBuy)
	}
	return humanize.JoinNonEmpty(" ", actions, TradeOff(b.Recommendation))
}

const noNeedToBuy = "You don't need to buy more."

func (b *builder) formatIfPriced(format string, amount float64) string {
	if b.Price == 0 {
		return ""
	}
	return fmt.Sprintf(format, Money(amount, b.Currency))
}

func (b *builder) setAdvicef(advice Advice, format string, args ...any) {
	b.Advice = advice
	b.Sentence = fmt.Sprintf(format, args...)
}

// poolsWithVerb returns the start of a sentence, such as "Pool cad has" or "3 pools have".
func poolsWithVerb(pools []*PoolUsage, singular, plural string) string {
	switch len(pools) {
	case 1:
		name := pools[0].displayName()
		return strings.ToUpper(name[:1]) + name[1:] + " " + singular
	case 2:
		return "Pools " + pools[0].Pool + " and " + pools[1].Pool + " " + plural //nolint:gosec // G602: there are two
	}
	return fmt.Sprintf("%d pools %s", len(pools), plural)
}
