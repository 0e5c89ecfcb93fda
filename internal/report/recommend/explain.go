package recommend

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// This file writes the sentences that explain how many seats of a product licet recommends. addReasonf adds a sentence,
// and limits the recommendation's certainty to the given level, so a reason with HighCertainty only informs.
//
// Simulation.ScenarioFor(n) is the result of replaying a pool's requests with n seats more than today.

// explainHistory says how much history the recommendation is based on.
func (b *builder) explainHistory() {
	switch {
	case b.Days < stats.MinTrendDays:
		b.addReasonf(LowCertainty, "Run the report again in %s.", phrase.CountOf(stats.MinTrendDays-b.Days, "day"))
	case b.Days < highCertaintyDays:
		b.addReasonf(MediumCertainty,
			"The recommendation is based on only %d days of data, and other months may differ.", b.Days)
	default:
		b.addReasonf(HighCertainty, "The recommendation is based on %d days of data.", b.Days)
	}
	if b.HasGaps {
		b.addReasonf(MediumCertainty, "Part of the history is missing.")
	}
}

// explain describes the effect of the recommendation in each pool, and lists the reasons to doubt it.
func (b *builder) explain() {
	for i, pool := range b.PoolUsages {
		switch {
		case pool.Simulation != nil:
			b.Pools[i].Why = b.compareScenarios(pool)
			b.explainSimulation(pool)
		case pool.hasUnexplainedDenials():
			b.addReasonf(LowCertainty, "Pool %s could not be simulated, because %s.", pool.Pool, pool.whyNotSimulated)
		case !pool.IsOnlyPolled(): // a polled pool is not expected to have a simulation
			b.addReasonf(MediumCertainty, "Pool %s could not be simulated, because %s.",
				pool.Pool, pool.whyNotSimulated)
		}
		for _, setting := range slices.Sorted(maps.Keys(pool.BlockedBySetting)) {
			b.addReasonf(MediumCertainty,
				"The setting %q of pool %s blocked %s, for which the recommendation includes no seats.",
				setting, pool.Pool, phrase.CountOf(pool.BlockedBySetting[setting], "request"))
		}
	}
	if b.UnusedSeats > 0 && b.Price > 0 {
		b.addReasonf(HighCertainty, "You pay %s a year for %s that nobody used.",
			Money(b.UnusedCost, b.Currency), phrase.CountOf(b.UnusedSeats, b.SeatOrUnit))
	}
	if b.Advice == HardlyUsed && b.Days < 52*calc.DaysPerWeek {
		b.addReasonf(MediumCertainty, "Check that nobody needs it in the rest of the year.")
	}
	b.explainTrend()
	b.explainOwned()
}

// explainOwned adds the reasons that concern deleted pools and unallocated seats.
func (b *builder) explainOwned() {
	if b.DeletedPoolsPeak > 0 {
		b.addReasonf(MediumCertainty,
			"Pools that no longer exist had up to %s in use, so the others keep room for their users.",
			phrase.CountOf(b.DeletedPoolsPeak, b.SeatOrUnit))
	}
	if b.ownedElsewhere > 0 {
		b.addReasonf(MediumCertainty, "To use the seats that you already own, enlarge the pool, "+
			"and add the contract that has them if its terms are compatible.")
	}
	if b.SeatsToDrop > 0 && b.OwnedSeats > b.Seats {
		b.addReasonf(HighCertainty, "You own %s, and have allocated only %d to pools.",
			phrase.CountOf(b.OwnedSeats, b.SeatOrUnit), b.Seats)
	}
	unallocatedIsUnknown := b.UnallocatedByContract == nil
	if b.SeatsToBuy > 0 && unallocatedIsUnknown {
		b.addReasonf(MediumCertainty, "Before you buy, check for spare seats that are not allocated to a pool, "+
			"or are in pools that this report doesn't cover.")
	}
}

// explainSimulation adds the reasons to doubt a pool's simulation, and hints at other ways to fix its shortage.
func (b *builder) explainSimulation(pool *PoolUsage) {
	simulation := pool.Simulation
	const tolerance = 2 * calc.Day
	omitsEarlyHistory := simulation.Until.Sub(simulation.From) < pool.CoveredTime-tolerance
	if omitsEarlyHistory {
		b.addReasonf(MediumCertainty, "The simulation of %s only starts on %s, so it keeps enough seats for its peak.",
			pool.displayName(), simulation.From.Format(time.DateOnly))
	}
	today := simulation.ScenarioFor(0)
	// Count the simulation's unserved requests only as far as real denials confirm them.
	confirmedUnserved := min(today.Unserved, pool.ShortageDenials)
	overFifthUnserved := 5*confirmedUnserved > today.RequestCount
	if overFifthUnserved {
		b.addReasonf(MediumCertainty, "So many requests for %s went unserved that some users may have stopped trying.",
			pool.displayName())
	}
	switch {
	case pool.sizeThatAvoidsBuying > 0:
		b.addReasonf(HighCertainty, "The products in pool %s compete for its seats. "+
			"Cap each product at the number of seats that it has now, and raise the pool's size to %d.", pool.Pool,
			pool.sizeThatAvoidsBuying)
	case pool.CoveredTime < highCertaintyDays*calc.Day && b.Days >= highCertaintyDays:
		b.addReasonf(MediumCertainty, "Pool %s is only %d days old.", pool.Pool, pool.CoveredTime/calc.Day)
	case pool.Shortfall != 0:
		b.explainShortfall(pool, today)
	}
}

// explainShortfall adds a reason why a pool that lacks seats might do without buying more, if there is one.
func (b *builder) explainShortfall(pool *PoolUsage, today replay.Scenario) {
	const minSignificantUnserved = 10
	definition := pool.Definition.Pool
	productsShareSeats := len(definition.Products) > 1 && b.SeatOrUnit == "seat"
	switch {
	case definition.Linger > 0:
		b.addReasonf(MediumCertainty, "Seats in pool %s linger after check-in, so a shorter linger time may also help.",
			pool.Pool)
	case definition.Shared || productsShareSeats:
		b.addReasonf(MediumCertainty, "Pool %s shares its seats with other pools or products, "+
			"so more seats for them may also help.", pool.Pool)
	case pool.Simulation.Unserved < minSignificantUnserved && today.Jobs == 0:
		b.addReasonf(MediumCertainty, "So few requests for %s went unserved that this may be chance.",
			pool.displayName())
	}
}

// compareScenarios compares today's seats with the recommended number, and says what one seat fewer would mean.
func (b *builder) compareScenarios(pool *PoolUsage) string {
	today := pool.Simulation.ScenarioFor(0)
	recommended := pool.Simulation.ScenarioFor(pool.SeatChange())
	fewer := pool.Simulation.ScenarioFor(pool.SeatChange() - 1)
	if today.RequestCount == 0 {
		return "Nobody requested a seat."
	}
	var sentences []string
	if !pool.SizeUnknown {
		sentences = []string{
			fmt.Sprintf("With today's %s, %s.",
				phrase.CountOf(today.Size, b.SeatOrUnit), b.describeWaiting(pool, today)),
		}
	}
	if pool.SeatChange() != 0 || pool.SizeUnknown {
		size := phrase.CountOf(recommended.Size, b.SeatOrUnit)
		sentences = append(sentences, fmt.Sprintf("With %s, %s.", size, b.describeWaiting(pool, recommended)))
	}
	return strings.Join(sentences, " ") + b.whyNotOneFewer(recommended, fewer)
}

// whyNotOneFewer says why one seat fewer than recommended is not enough. It returns a sentence with a leading space,
// or "".
func (b *builder) whyNotOneFewer(recommended, fewer replay.Scenario) string {
	if fewer.Size == 0 {
		// One seat fewer was not simulated, because it is below the pool's minimum.
		if recommended.Size <= 1 {
			return ""
		}
		return " That many are needed for the largest request, or for seats that are reserved or requested by name."
	}
	saving := b.formatIfPriced("save %s a year, but ", b.Price) // empty if the product has no price
	oneFewer := fmt.Sprintf(" One %s fewer than that would %s", b.SeatOrUnit, saving)
	countUnserved := func(s replay.Scenario) uint64 { return s.Unserved + s.BlockedByReservation() + s.JobsLost }
	moreUnserved := calc.SignedDiff(countUnserved(fewer), countUnserved(recommended))
	switch {
	case b.Target.Accepts(fewer.ServiceLevel()) && !b.Target.Accepts(fewer.RecentService()):
		return oneFewer + fmt.Sprintf("miss the target in the last %d weeks.", core.RecentWeeks)
	case b.Target.MetBy(fewer) && !b.Target.SafelyMetBy(fewer):
		return oneFewer + "only just meet the target."
	case moreUnserved > 0:
		return oneFewer + fmt.Sprintf("leave %s unserved.", phrase.CountOf(int(moreUnserved), "more request"))
	case fewer.JobWaitSeconds > recommended.JobWaitSeconds:
		extraSeconds := fewer.JobWaitSeconds - recommended.JobWaitSeconds
		return oneFewer + fmt.Sprintf("make jobs wait %.1f minutes longer.", extraSeconds/60)
	}
	return ""
}

// describeWaiting says how users and jobs would wait in one of a pool's scenarios.
func (b *builder) describeWaiting(pool *PoolUsage, scenario replay.Scenario) string {
	var parts []string
	hasRequestsByPeople := scenario.RequestCount > scenario.Jobs // the others come from batch jobs
	if hasRequestsByPeople {
		parts = append(parts, b.describeUserWaiting(pool, scenario))
	}
	if scenario.Jobs > 0 {
		parts = append(parts, fmt.Sprintf("jobs would wait %.1f minutes on average", scenario.JobWaitSeconds/60))
	}
	if scenario.JobsLost > 0 {
		parts = append(parts,
			fmt.Sprintf("%d of %s would never run", scenario.JobsLost, phrase.CountOf(scenario.Jobs, "job")))
	}
	return strings.Join(parts, ", and ")
}

// describeUserWaiting says how often a user's request would go unserved.
func (b *builder) describeUserWaiting(pool *PoolUsage, scenario replay.Scenario) string {
	wait := "would wait for more than " + phrase.CountOf(int(pool.allowedWait/time.Minute), "minute")
	text := "nobody " + wait
	if scenario.Unserved > 0 {
		share := shareOf(scenario.Unserved, scenario.RequestCount-scenario.Jobs)
		text = fmt.Sprintf("somebody %s %s (%s)", wait, b.howOften(pool.Simulation, scenario.Unserved), share)
	}
	if scenario.BlockedByRules > 0 {
		text += ", not counting " + phrase.CountOf(scenario.BlockedByRules, "request") +
			" blocked by causes such as a rule or an expired license"
	}
	return text
}

// howOften returns a phrase such as "about 44 times a year", or "twice in 30 days" if the simulation didn't cover a
// year.
func (b *builder) howOften(simulation *Simulation, n uint64) string {
	times := fmt.Sprintf("about %d times", n)
	switch n {
	case 1:
		times = "once"
	case 2:
		times = "twice"
	}
	days := min(b.Days, int(math.Ceil(simulation.Until.Sub(simulation.From).Hours()/24)))
	if days == 365 || days == 366 {
		return times + " a year"
	}
	return times + " in " + phrase.CountOf(days, "day")
}

// shareOf returns a phrase such as "0.7 % of 6439 requests".
func shareOf(n, requests uint64) string {
	return percentOf(n, requests) + " of " + phrase.CountOf(requests, "request")
}

func percentOf(n, all uint64) string {
	switch percent := 100 * float64(n) / float64(all); {
	case n == 0:
		return "none"
	case percent < 0.1:
		return "less than 0.1 %"
	default:
		return fmt.Sprintf("%.1f %%", percent)
	}
}
