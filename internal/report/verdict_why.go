package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

func (j *judgement) weighHistory() {
	switch {
	case j.Days < leastDays:
		j.because(low, "Ask again in %s.", counted(leastDays-j.Days, "day"))
	case j.Days < sureDays:
		j.because(medium, "It rests on only %d days, and other months may differ.", j.Days)
	default:
		j.because(high, "It rests on %d days.", j.Days)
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
			j.because(low, "There is no what-if for %s, because %s.", x.Pool, x.untried)
		case !x.Watched:
			j.because(medium, "There is no what-if for %s, because %s.", x.Pool, x.untried)
		}
		for _, setting := range slices.Sorted(maps.Keys(x.Held)) {
			j.because(medium, "The setting %q of %s held back %s, and the advice has no seats for those.", setting, x.Pool, counted(x.Held[setting], "need"))
		}
	}
	if j.Unused > 0 && j.Price > 0 {
		j.because(high, "You pay %s a year for %s that nobody used.", Money(j.UnusedCost, j.Currency), counted(j.Unused, j.measure))
	}
	j.weighGrowth()
	j.weighOwned()
}

func (j *judgement) weighOwned() {
	if j.gonePeak > 0 {
		j.because(medium, "Pools that are gone had up to %d in use, and the others keep room for those people.", j.gonePeak)
	}
	if j.elsewhere > 0 {
		j.because(medium, "To use your own seats, enlarge the pool, and add the contract that has them if its terms fit.")
	}
	if j.Drop > 0 && j.Owned > j.Seats {
		j.because(high, "The pools have only %d of your %d.", j.Seats, j.Owned)
	}
	if j.Buy > 0 && j.unpooled == nil {
		j.because(medium, "Before you buy, check whether there are spare seats in no pool, or in pools that this report doesn't cover.")
	}
}

// weighGrowth warns if the advised seats meet the target only thanks to quieter months.
func (j *judgement) weighGrowth() {
	var needs, unmet uint64
	var margin int64
	for _, x := range j.where(func(x *poolUse) bool { return x.Trial != nil && x.best <= x.Change() }) {
		advised := x.Trial.At(x.Change())
		needs, unmet = needs+advised.lateNeeds, unmet+advised.lateUnmet
		if i := slices.IndexFunc(x.Trial.Curve, func(p Scenario) bool { return j.Target.allows(p.lateUnmet, p.lateNeeds) }); i >= 0 {
			margin += max(0, x.Trial.Curve[i].More-advised.More)
		}
	}
	if !j.Target.allows(unmet, needs) {
		j.because(high, "The last 13 weeks were busier, and would take %s more than advised; allow for that if use is growing.", counted(int(margin), j.measure))
	} else if j.Drop+j.Buy+j.moved > 0 {
		j.because(high, "The advice has no margin for growth.")
	}
}

func (j *judgement) weighCurve(x *poolUse) {
	t, pool := x.Trial, x.definition.Pool
	if t.Until.Sub(t.From) < x.covered-2*day {
		j.because(medium, "The what-if for %s begins only on %s, so the pool keeps at least its peak.", x.Pool, t.From.Format(time.DateOnly))
	}
	switch {
	case x.room > 0:
		j.because(high, "The products of %s fill it together: cap each at the seats that it has, and raise the size to %d.", x.Pool, x.room)
	case x.covered < sureDays*day && j.Days >= sureDays:
		j.because(medium, "Pool %s is only %d days old.", x.Pool, x.covered/day)
	case x.More == 0:
	case pool.Linger > 0:
		j.because(medium, "Returned seats linger in %s, so a shorter linger may help, too.", x.Pool)
	case pool.Shared || len(pool.Products) > 1 && j.measure == "seat":
		j.because(medium, "Pool %s shares its seats with other pools or products, so more for those may help, too.", x.Pool)
	case t.Missed < 10 && t.At(0).Jobs == 0:
		j.because(medium, "The few needs that %s missed may be chance.", x.Pool)
	}
}

// curveWords compares today's seats with the advised ones, and says what the last seat brings.
func (j *judgement) curveWords(x *poolUse) string {
	today, advised, fewer := x.Trial.At(0), x.Trial.At(x.Change()), x.Trial.At(x.Change()-1)
	if today.Needs == 0 {
		return "Nobody asked for it."
	}
	words := fmt.Sprintf("With today's %s, %s.", counted(today.Size, j.measure), today.words())
	if x.Change() != 0 {
		words += fmt.Sprintf(" With %d, %s.", advised.Size, advised.words())
	}
	switch served := difference(fewer.Unmet+fewer.reserved+fewer.JobsLost, advised.Unmet+advised.reserved+advised.JobsLost); {
	case fewer.Size == 0 && advised.Size > 1:
		words += " It keeps that many for its largest request, or for reserved or named seats."
	case fewer.Size == 0:
	case served > 0:
		words += fmt.Sprintf(" The last %s serves %s%s.", j.measure, counted(int(served), "need"), j.priced(" for %s a year", j.Price))
	case fewer.JobWait > advised.JobWait:
		words += fmt.Sprintf(" The last %s spares a job %.1f minutes%s.", j.measure, (fewer.JobWait-advised.JobWait)/60, j.priced(" for %s a year", j.Price))
	}
	return words
}

func (x Scenario) words() string {
	var parts []string
	if x.Needs > x.Jobs {
		parts = append(parts, fmt.Sprintf("people miss %d of %s", x.Unmet, counted(x.Needs-x.Jobs, "need")))
	}
	if x.Held > 0 {
		parts = append(parts, fmt.Sprintf("%d more for other reasons", x.Held))
	}
	if x.Jobs > 0 {
		parts = append(parts, fmt.Sprintf("jobs wait %.1f minutes on average", x.JobWait/60))
	}
	if x.JobsLost > 0 {
		parts = append(parts, fmt.Sprintf("%d of %s never run", x.JobsLost, counted(x.Jobs, "job")))
	}
	return strings.Join(parts, " and ")
}
