package report

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

func (j *judgement) weighHistory() {
	switch {
	case j.Days < leastDays:
		j.because(low, "Run the report again in %s.", counted(leastDays-j.Days, "day"))
	case j.Days < sureDays:
		j.because(medium, "The recommendation is based on only %d days of data, and other months may differ.", j.Days)
	default:
		j.because(high, "The recommendation is based on %d days of data.", j.Days)
	}
	if j.gaps {
		j.because(medium, "Part of the history is missing.")
	}
}

// explain says what the advice brings in each pool, and what speaks against it.
func (j *judgement) explain() {
	for i, x := range j.pools {
		switch {
		case x.Trial != nil:
			j.Pools[i].Why = j.curveWords(x)
			j.weighCurve(x)
		case x.unsolved():
			j.because(low, "Pool %s could not be simulated, because %s.", x.Pool, x.untried)
		case !x.polled():
			j.because(medium, "Pool %s could not be simulated, because %s.", x.Pool, x.untried)
		}
		for _, setting := range slices.Sorted(maps.Keys(x.Held)) {
			j.because(medium, "The setting %q of pool %s blocked %s, for which the recommendation includes no seats.",
				setting, x.Pool, counted(x.Held[setting], "request"))
		}
	}
	if j.Unused > 0 && j.Price > 0 {
		j.because(high, "You pay %s a year for %s that nobody used.", Money(j.UnusedCost, j.Currency), counted(j.Unused, j.measure))
	}
	if j.Advice == HardlyUsed && j.Days < 52*week {
		j.because(medium, "Check that nobody needs it in the rest of the year.")
	}
	j.weighTrend()
	j.weighOwned()
}

func (j *judgement) weighOwned() {
	if j.gonePeak > 0 {
		j.because(medium, "Pools that no longer exist had up to %s in use, so the others keep room for their users.",
			counted(j.gonePeak, j.measure))
	}
	if j.elsewhere > 0 {
		j.because(medium, "To use the seats that you already own, enlarge the pool, "+
			"and add the contract that has them if its terms are compatible.")
	}
	if j.Drop > 0 && j.Owned > j.Seats {
		j.because(high, "You own %s, and have allocated only %d to pools.", counted(j.Owned, j.measure), j.Seats)
	}
	if j.Buy > 0 && j.unpooled == nil {
		j.because(medium, "Before you buy, check for spare seats that are not allocated to a pool, "+
			"or are in pools that this report doesn't cover.")
	}
}

func (j *judgement) weighCurve(x *poolUse) {
	t := x.Trial
	pool := x.definition.Pool
	if t.Until.Sub(t.From) < x.covered-2*day {
		j.because(medium, "The simulation of %s only starts on %s, so it keeps enough seats for its peak.",
			x.title(), t.From.Format(time.DateOnly))
	}
	if today := t.At(0); 5*min(today.Unmet, x.Refusals) > today.Needs {
		j.because(medium, "So many requests for %s went unserved that some users may have stopped trying.", x.title())
	}
	switch {
	case x.room > 0:
		j.because(high, "The products in pool %s compete for its seats. "+
			"Cap each product at the number of seats that it has now, and raise the pool's size to %d.", x.Pool, x.room)
	case x.covered < sureDays*day && j.Days >= sureDays:
		j.because(medium, "Pool %s is only %d days old.", x.Pool, x.covered/day)
	case x.More == 0:
	case pool.Linger > 0:
		j.because(medium, "Seats in pool %s linger after check-in, so a shorter linger time may also help.", x.Pool)
	case pool.Shared || len(pool.Products) > 1 && j.measure == "seat":
		j.because(medium, "Pool %s shares its seats with other pools or products, "+
			"so more seats for them may also help.", x.Pool)
	case t.Missed < 10 && t.At(0).Jobs == 0:
		j.because(medium, "So few requests for %s went unserved that this may be chance.", x.title())
	}
}

// curveWords compares today's seats with the recommended number, and says what one seat fewer would mean.
func (j *judgement) curveWords(x *poolUse) string {
	today := x.Trial.At(0)
	advised := x.Trial.At(x.Change())
	fewer := x.Trial.At(x.Change() - 1)
	if today.Needs == 0 {
		return "Nobody requested a seat."
	}
	var sentences []string
	if !x.assumedSize {
		sentences = []string{fmt.Sprintf("With today's %s, %s.", counted(today.Size, j.measure), j.waiting(x, today))}
	}
	if x.Change() != 0 || x.assumedSize {
		sentences = append(sentences, fmt.Sprintf("With %s, %s.", counted(advised.Size, j.measure), j.waiting(x, advised)))
	}
	words := strings.Join(sentences, " ")
	oneFewer := fmt.Sprintf(" One %s fewer than that would %s", j.measure, j.priced("save %s a year, but ", j.Price))
	unserved := func(x Scenario) uint64 { return x.Unmet + x.BlockedByReservation() + x.JobsLost }
	served := difference(unserved(fewer), unserved(advised))
	switch {
	case fewer.Size == 0 && advised.Size > 1:
		words += " That many are needed for the largest request, or for seats that are reserved or requested by name."
	case fewer.Size == 0:
	case j.Target.accepts(fewer.service()) && !j.Target.accepts(fewer.RecentService()):
		words += oneFewer + fmt.Sprintf("miss the target in the last %d weeks.", recentWeeks)
	case j.Target.metBy(fewer) && !j.Target.safelyMetBy(fewer):
		words += oneFewer + "only just meet the target."
	case served > 0:
		words += oneFewer + fmt.Sprintf("leave %s unserved.", counted(int(served), "more request"))
	case fewer.JobWait > advised.JobWait:
		words += oneFewer + fmt.Sprintf("make jobs wait %.1f minutes longer.", (fewer.JobWait-advised.JobWait)/60)
	}
	return words
}

// waiting says how users and jobs would wait in one of a pool's scenarios.
func (j *judgement) waiting(pool *poolUse, x Scenario) string {
	var parts []string
	if x.Needs > x.Jobs {
		parts = append(parts, j.usersWaiting(pool, x))
	}
	if x.Jobs > 0 {
		parts = append(parts, fmt.Sprintf("jobs would wait %.1f minutes on average", x.JobWait/60))
	}
	if x.JobsLost > 0 {
		parts = append(parts, fmt.Sprintf("%d of %s would never run", x.JobsLost, counted(x.Jobs, "job")))
	}
	return strings.Join(parts, ", and ")
}

// usersWaiting says how often a user's request would go unserved.
func (j *judgement) usersWaiting(pool *poolUse, x Scenario) string {
	wait := "would wait for more than " + counted(int(pool.within/time.Minute), "minute")
	words := "nobody " + wait
	if x.Unmet > 0 {
		share := shareOf(x.Unmet, x.Needs-x.Jobs)
		words = fmt.Sprintf("somebody %s %s (%s)", wait, j.howOften(pool.Trial, x.Unmet), share)
	}
	if x.Held > 0 {
		words += ", not counting " + counted(x.Held, "request") +
			" blocked by causes such as a rule or an expired license"
	}
	return words
}

// howOften is "about 44 times a year", or names the number of days that were simulated if those are not a year.
func (j *judgement) howOften(t *Trial, n uint64) string {
	times := fmt.Sprintf("about %d times", n)
	switch n {
	case 1:
		times = "once"
	case 2:
		times = "twice"
	}
	days := min(j.Days, int(math.Ceil(t.Until.Sub(t.From).Hours()/24)))
	if days == 365 || days == 366 {
		return times + " a year"
	}
	return times + " in " + counted(days, "day")
}

// shareOf is "0.7 % of 6439 requests".
func shareOf(n, requests uint64) string {
	return percentOf(n, requests) + " of " + counted(requests, "request")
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
