package recommend

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

func (b *builder) explainHistory() {
	switch {
	case b.Days < stats.MinTrendDays:
		b.AddReasonf(LowCertainty, "Run the report again in %s.", humanize.Plural(stats.MinTrendDays-b.Days, "day"))
	case b.PoolUsages[0].FromLogFile: // such a report states its period once, for all features
		if b.Days < HighCertaintyDays {
			b.certainty = MediumCertainty
		}
	case b.Days < HighCertaintyDays:
		b.AddReasonf(MediumCertainty,
			"The recommendation is based on only %d days of data, and other months may differ.", b.Days)
	default:
		b.AddReasonf(HighCertainty, "The recommendation is based on %d days of data.", b.Days)
	}
	if b.HasGaps {
		b.AddReasonf(MediumCertainty, "Part of the history is missing.")
	}
}

func (b *builder) explain() {
	for i, pool := range b.PoolUsages {
		if pool.wasSimulated() {
			b.Pools[i].Why = b.compareScenarios(pool)
			b.explainSimulation(pool)
		} else if !pool.IsOnlyPolled() { // explainMonitored covers those
			b.AddReasonf(MediumCertainty, "Pool %s could not be simulated, because %s.",
				pool.Pool, pool.whyNotSimulated)
		}
		if !pool.wasSimulated() && pool.hasUnexplainedDenials() {
			b.certainty = LowCertainty
		}
		for _, setting := range slices.Sorted(maps.Keys(pool.BlockedBySetting)) {
			if pool.wasSimulated() && (setting == "reservations" || setting == "low_water") {
				continue // more seats serve these requests, so the recommendation includes them
			}
			b.AddReasonf(MediumCertainty,
				"The setting %q of pool %s blocked %s, for which the recommendation includes no seats.",
				setting, pool.Pool, humanize.Plural(pool.BlockedBySetting[setting], "request"))
		}
	}
	b.sentences = append(b.sentences, b.describeSettingCosts()...)
	if b.UnusedSeats > 0 && b.Price > 0 {
		b.AddReasonf(HighCertainty, "You pay %s a year for %s that nobody used.",
			Money(b.UnusedCost, b.Currency), humanize.Plural(b.UnusedSeats, b.SeatOrUnit))
	}
	if b.Advice == HardlyUsed && b.Days < 52*core.DaysPerWeek {
		b.AddReasonf(MediumCertainty, "Check that nobody needs it in the rest of the year.")
	}
	b.explainTrend()
	b.explainOwned()
	if b.IdleSeats > 0 {
		b.AddReasonf(HighCertainty, "An idle timeout could save up to %s left open overnight. Set it with "+
			"--idle-after for a pool, or with TIMEOUT in a server's options file.",
			humanize.Plural(b.IdleSeats, b.SeatOrUnit))
	}
}

func (b *builder) explainOwned() {
	if b.DeletedPoolsPeak > 0 {
		b.AddReasonf(MediumCertainty,
			"Pools that no longer exist had up to %s in use, so the others keep room for their users.",
			humanize.Plural(b.DeletedPoolsPeak, b.SeatOrUnit))
	}
	if b.ownedElsewhere > 0 {
		b.AddReasonf(MediumCertainty, "To use the seats that you already own, enlarge the pool, "+
			"and add the contract that has them if its terms are compatible.")
	}
	if b.SeatsToDrop > 0 && b.OwnedSeats > b.Seats {
		b.AddReasonf(HighCertainty, "You own %s, and have allocated only %d to pools.",
			humanize.Plural(b.OwnedSeats, b.SeatOrUnit), b.Seats)
	}
	if b.SeatsToBuy > 0 && b.UnallocatedByContract == nil {
		b.AddReasonf(MediumCertainty, "Before you buy, check for spare seats that are not allocated to a pool, "+
			"or are in pools that this report doesn't cover.")
	}
}

func (b *builder) explainSimulation(pool *PoolUsage) {
	if pool.isPartialReplay {
		b.AddReasonf(MediumCertainty, "The simulation of %s only starts on %s, so it keeps enough seats for its peak.",
			pool.displayName(), pool.Simulation.From.Format(time.DateOnly))
	}
	today := pool.Simulation.ScenarioFor(0)
	// Count the simulation's unserved requests only as far as real denials confirm them.
	if 5*min(today.Unserved, pool.ShortageDenials) > today.RequestCount {
		b.AddReasonf(MediumCertainty, "So many requests for %s went unserved that some users may have stopped trying.",
			pool.displayName())
	}
	const minSignificantUnserved = 10
	definition := pool.Definition.Pool
	productsShareSeats := len(definition.Products) > 1 && b.SeatOrUnit == "seat"
	switch {
	case pool.productsCompete():
		b.AddReasonf(HighCertainty, "The products in pool %s compete for its seats. "+
			"Cap each product at the number of seats that it has now, and raise the pool's size to %d.", pool.Pool,
			pool.sizeThatAvoidsBuying)
	case pool.CoveredTime < HighCertaintyDays*core.Day && b.Days >= HighCertaintyDays:
		b.AddReasonf(MediumCertainty, "Pool %s is only %d days old.", pool.Pool, pool.CoveredTime/core.Day)
	case pool.Shortfall == 0: // the other cases are ways to do without buying
	case definition.Shared || productsShareSeats:
		b.AddReasonf(MediumCertainty, "Pool %s shares its seats with other pools or products, "+
			"so more seats for them may also help.", pool.Pool)
	case max(today.Unserved, today.UnservedUserDays) < minSignificantUnserved && today.Jobs == 0:
		b.AddReasonf(MediumCertainty, "So few requests for %s went unserved that this may be chance.",
			pool.displayName())
	}
}

// compareScenarios compares today's seats with the recommended number, and says why one fewer is not enough.
func (b *builder) compareScenarios(pool *PoolUsage) string {
	today := pool.Simulation.ScenarioFor(0)
	if today.RequestCount == 0 {
		return "Nobody requested a seat."
	}
	var sentences []string
	if !pool.SizeUnknown {
		sentences = append(sentences, "With today's "+b.describeWaiting(pool, today))
	}
	if pool.SeatChange() != 0 || pool.SizeUnknown {
		sentences = append(sentences, "With "+b.describeWaiting(pool, pool.Simulation.ScenarioFor(pool.SeatChange())))
	}
	switch fewer := pool.Simulation.ScenarioFor(pool.SeatChange() - 1); {
	case pool.SeatChange() < pool.changeToMeetTarget: // the recommended number misses the target too
	case fewer.Size == 0 && pool.SeatsNeeded() > 1: // it is below the pool's minimum, and so was not simulated
		sentences = append(sentences,
			"That many are needed for the largest request, or for seats that are reserved or requested by name.")
	case !b.Target.Accepts(fewer.Service):
		sentences = append(sentences, fmt.Sprintf("One %s fewer would miss the target.", b.SeatOrUnit))
	case !b.Target.Accepts(fewer.Recent):
		sentences = append(sentences,
			fmt.Sprintf("One %s fewer would miss the target in the last %d weeks.", b.SeatOrUnit, core.RecentWeeks))
	}
	return strings.Join(sentences, " ")
}

func (b *builder) describeWaiting(pool *PoolUsage, scenario replay.Scenario) string {
	var parts []string
	if scenario.RequestCount > scenario.Jobs {
		parts = append(parts, fmt.Sprintf("%s of a day's users would wait for more than %s",
			unservedShare(scenario.Service), humanize.Plural(int(pool.allowedWait/time.Minute), "minute")))
	}
	for _, setting := range slices.Sorted(maps.Keys(scenario.BlockedBySetting)) {
		parts = append(parts, pool.nameSetting(setting)+" would block "+
			humanize.Plural(scenario.BlockedBySetting[setting], "request"))
	}
	if scenario.Jobs > 0 {
		parts = append(parts, fmt.Sprintf("jobs would wait %.1f minutes on average", scenario.JobWaitSeconds/60))
	}
	if scenario.JobsLost > 0 {
		parts = append(parts,
			fmt.Sprintf("%d of %s would never run", scenario.JobsLost, humanize.Plural(scenario.Jobs, "job")))
	}
	return humanize.Plural(scenario.Size, b.SeatOrUnit) + ", " + strings.Join(parts, ", and ") + "."
}

// unservedShare returns the share of user-days that were unserved, such as "0.7 %".
func unservedShare(s replay.Service) string {
	switch percent := 100 * float64(s.UnservedUserDays) / float64(s.UserDays); {
	case s.UnservedUserDays == 0:
		return "0 %"
	case percent < 0.1:
		return "less than 0.1 %"
	default:
		return fmt.Sprintf("%.1f %%", percent)
	}
}

// mainReason returns what a reader of the order should know: a serious doubt, or else why the number is right.
func (b *builder) mainReason() string {
	var today replay.Service
	for _, pool := range b.poolsWhere(func(p *PoolUsage) bool { return p.Shortfall > 0 }) {
		scenario := pool.Simulation.ScenarioFor(0)
		if b.Target.Accepts(scenario.Service) {
			scenario.Service = scenario.Recent // only the recent weeks miss the target
		}
		today.Add(scenario.Service)
	}
	reason := FirstSentence(b.Sentence)
	switch first := b.PoolUsages[0]; {
	case b.Advice == TooEarly || b.Advice == Check:
		return reason
	case b.mainCaveat != "":
		return FirstSentence(b.mainCaveat)
	case b.Advice == Buy && today.UnservedUserDays > 0:
		reason = fmt.Sprintf("Today %s of a day's users find no seat in time.", unservedShare(today))
	case first.SizeUnknown && first.wasSimulated() && b.SeatsNeeded() != b.Peak:
		reason = "With " + b.describeWaiting(first, first.Simulation.ScenarioFor(first.SeatChange()))
	case first.SizeUnknown:
		reason = fmt.Sprintf("Usage peaked at %d.", b.Peak)
	case b.Advice == Drop && TradeOff(b.Recommendation) != noTradeOff:
		reason = cmp.Or(TradeOff(b.Recommendation), reason)
	}
	if b.IdleSeats > 0 {
		reason += fmt.Sprintf(" An idle timeout could save up to %d of the needed %ss.", b.IdleSeats, b.SeatOrUnit)
	}
	return reason
}

// joinAnd joins the parts of a sentence as "a, b and c".
func joinAnd(parts []string) string {
	last := len(parts) - 1
	if last < 1 {
		return strings.Join(parts, "")
	}
	return strings.Join(parts[:last], ", ") + " and " + parts[last]
}

// FirstSentence returns a text up to the end of its first sentence.
func FirstSentence(text string) string { return strings.TrimSpace(strings.SplitAfter(text, ". ")[0]) }
