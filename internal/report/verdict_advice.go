package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// sureDays is how many days of history a verdict needs for high certainty. Less could miss a busy season.
	sureDays = 48 * week
	// idleDays is for how long nobody must have used a product before licet recommends dropping it.
	idleDays = 26 * week
	// A product is hardly used if its peak is at most one in fewSeats of its seats, or if it was
	// used on at most one day in fewDays.
	fewSeats, fewDays = 5, 10
)

// The levels of Recommendation.Sure. A greater number means more doubt.
const (
	high = iota
	medium
	low
)

// judgement is a verdict in the making.
type judgement struct {
	Verdict
	*productUse
	until time.Time
	// elsewhere are seats that the company owns, but that no move can bring.
	moved, elsewhere uint64
	doubt            int
	reasons          []string
}

// judge gives the verdict on a product whose pools have their curves.
func (p *productUse) judge(v Verdict, until time.Time) Verdict {
	j := &judgement{Verdict: v, productUse: p, until: until}
	j.Product = p.name
	j.Days = int(p.covered / day)
	j.Moves = []Transfer{}
	j.Price = p.cents / 100
	for _, x := range p.days {
		j.Peak = max(j.Peak, x.Peak)
	}
	var full []time.Time
	for _, x := range p.pools {
		if x.Trial == nil && x.Refusals == 0 && x.mayShrink() {
			x.Spare = x.neverNeeded()
		}
		if j.brieflyIdle() {
			x.Spare = 0
		}
		full = append(full, x.fullDays...)
		j.Seats += x.Size
		j.Pools = append(j.Pools, x.PoolVerdict)
	}
	j.Owned = cmp.Or(j.bought, j.Seats)
	if j.Days >= leastDays && !p.pools[0].assumedSize {
		// The first and the last day are partial, but can be full days too.
		j.Days = max(j.Days, countDays(full))
	}
	j.weighHistory()
	if j.Days < leastDays {
		j.say(TooEarly, "There is not enough history yet: a recommendation needs %d days of data, and licet has %d.",
			leastDays, j.Days)
	} else {
		j.distribute()
		j.advise()
		j.weighRange()
		j.explain()
	}
	j.weighWatched()
	j.Sure = [...]string{"high", "medium", "low"}[j.doubt]
	j.Why = strings.Join(j.reasons, " ")
	return j.Verdict
}

func (j *judgement) advise() {
	needy := j.where(func(x *poolUse) bool { return x.More > 0 })
	hindered := j.where(func(x *poolUse) bool { return x.hindered })
	full := j.where(func(x *poolUse) bool { return x.often(j.until) })
	unsolved := j.where((*poolUse).unsolved)
	switch {
	case j.Buy > 0 && len(needy) == 0:
		j.say(Buy, "The contracts grant only %s, and the pools need more. %s", counted(j.Owned, j.measure), j.deeds())
	case j.Buy > 0:
		j.say(Buy, "%s too few %ss. %s", named(needy, "has", "have"), j.measure, j.deeds())
	case j.elsewhere > 0 && j.moved == 0:
		j.say(Check, "%s too few %ss, but you own enough. %s", named(needy, "has", "have"), j.measure, j.deeds())
	case len(needy) > 0:
		j.say(Move, "%s too few %ss, but there are enough elsewhere. %s",
			named(needy, "has", "have"), j.measure, j.deeds())
	case len(hindered) > 0:
		j.say(Check, "%s settings that make users wait. Change the settings before you buy or drop any %ss.",
			named(hindered, "has", "have"), j.measure)
	case len(unsolved) > 0:
		j.say(Check, "%s checkouts, but licet can't tell how many seats would have prevented that. "+
			"Check the denials report.", named(unsolved, "denied", "denied"))
	case len(full) > 0:
		j.sayFull(full)
	default:
		j.suffice()
	}
}

// deeds says in whole sentences what to move, buy and drop, and what that costs or saves.
func (j *judgement) deeds() string {
	var words []string
	if j.moved > 0 {
		words = append(words, "move "+counted(j.moved, j.measure))
	}
	if j.elsewhere > 0 {
		words = append(words, fmt.Sprintf("use %d more of the %ss that you already own", j.elsewhere, j.measure))
	}
	if j.Buy > 0 {
		words = append(words, "buy "+counted(j.Buy, "more "+j.measure)+j.priced(" for %s a year", j.Cost))
	}
	if j.Drop > 0 {
		words = append(words, "drop "+counted(j.Drop, j.measure)+j.priced(" to save %s a year", j.Saving))
	}
	var sentences []string
	if actions := listed(words); actions != "" {
		sentences = append(sentences, strings.ToUpper(actions[:1])+actions[1:]+".")
	}
	smaller := j.where(func(x *poolUse) bool { return x.Trial != nil && x.Spare > 0 })
	if j.Drop > 0 && len(smaller) > 0 {
		sentences = append(sentences, tradeOff(smaller[0].within, j.Verdict))
	}
	if j.Buy+j.Drop == 0 {
		sentences = append(sentences, buyNone)
	}
	return strings.Join(sentences, " ")
}

const buyNone = "You don't need to buy more."

// listed joins the parts of a sentence as "a, b and c".
func listed(parts []string) string {
	last := len(parts) - 1
	if last < 1 {
		return strings.Join(parts, "")
	}
	return strings.Join(parts[:last], ", ") + " and " + parts[last]
}

// priced returns words with an amount, or none if the product has no price.
func (j *judgement) priced(format string, amount float64) string {
	if j.Price == 0 {
		return ""
	}
	return fmt.Sprintf(format, Money(amount, j.Currency))
}

func (j *judgement) say(advice Advice, format string, args ...any) {
	j.Advice = advice
	j.Sentence = fmt.Sprintf(format, args...)
}

func (j *judgement) because(doubt int, format string, args ...any) {
	j.doubt = max(j.doubt, doubt)
	j.reasons = append(j.reasons, fmt.Sprintf(format, args...))
}

func (j *judgement) where(is func(*poolUse) bool) []*poolUse {
	return slices.DeleteFunc(slices.Clone(j.pools), func(x *poolUse) bool { return !is(x) })
}

// unsolved reports whether people often lacked seats, and no replay showed what would help, or nobody who asked
// ever got one.
func (x *poolUse) unsolved() bool {
	shortWithoutReplay := x.Trial == nil && !x.polled() && x.shortDays() >= leastShortDays
	alwaysDenied := x.Peak == 0 && x.denials > 0 && x.More == 0
	return shortWithoutReplay || alwaysDenied
}

// mayShrink is false for a shared pool, which has no seats of its own, and for a young or a polled one, which hasn't
// shown its peak.
func (x *poolUse) mayShrink() bool {
	return x.covered >= leastDays*day && !x.shared() && !x.polled() && !x.definition.GetEnded() && !x.kept
}

// neverNeeded returns the seats beyond the pool's peak, of which it keeps one.
func (x *poolUse) neverNeeded() uint64 {
	return less(x.Size, max(x.Peak+x.inherited, 1))
}

// brieflyIdle reports whether nobody has used the product, but for too short a time to drop it.
func (j *judgement) brieflyIdle() bool { return j.Peak == 0 && j.Days < idleDays }

func (j *judgement) daysInUse() int {
	used := 0
	for _, x := range j.days {
		if x.Peak > 0 {
			used++
		}
	}
	return min(used, j.Days)
}

// suffice gives the verdict on a product that needs no more seats.
func (j *judgement) suffice() {
	used := j.daysInUse()
	peak := fmt.Sprintf("usage peaked at %d of %s", j.Peak, counted(j.Owned, j.measure))
	polled := j.where((*poolUse).polled)
	switch {
	case len(polled) > 0 && j.Drop == 0:
		j.sayPolled(polled, peak)
	case used == 0 && len(polled) == 0 && !j.keepsSeats():
		j.sayUnused()
	case j.Drop > 0 && (fewSeats*j.Peak <= j.Seats || fewDays*used <= j.Days):
		j.say(HardlyUsed, "This product is hardly used: it was in use on %s, and %s. %s",
			counted(used, "day"), peak, j.deeds())
	case j.Drop > 0:
		j.say(Drop, "This product's %s, and fewer %ss would still meet the target. %s", peak, j.measure, j.deeds())
	default:
		j.sayKeep(peak)
	}
}

func (j *judgement) sayKeep(peak string) {
	switch short := j.where(func(x *poolUse) bool { return x.Refusals > 0 || x.best > 0 }); {
	case slices.ContainsFunc(short, func(x *poolUse) bool { return x.best > 0 || x.Trial == nil }):
		j.say(Keep, "%s short of seats on only a few days. %s", named(short, "was", "were"), buyNone)
	case len(short) > 0 || slices.ContainsFunc(j.pools, func(x *poolUse) bool { return x.denials > 0 }):
		j.say(Keep, "Your current %ss meet the target. %s", j.measure, buyNone)
	default:
		j.say(Keep, "Nobody had to wait for a seat, and %s. %s", peak, buyNone)
	}
}

func (j *judgement) sayUnused() {
	what := "this product"
	if j.pools[0].isFeature {
		what = "this feature"
	}
	if j.brieflyIdle() {
		j.say(TooEarly, "Nobody has used %s in %d days, but it may be needed at other times of the year. "+
			"licet recommends dropping it only after %d idle days.", what, j.Days, idleDays)
		j.doubt = low
		return
	}
	j.say(HardlyUsed, "Nobody has used %s in %d days. %s", what, j.Days, j.deeds())
}

// wasFull begins a sentence about some pools.
func wasFull(pools []*poolUse) string {
	var days []time.Time
	for _, x := range pools {
		days = append(days, x.fullDays...)
	}
	return named(pools, "was", "were") + " full on " + counted(countDays(days), "day")
}

// named begins a sentence with some pools, and the verb that fits their number.
func named(pools []*poolUse, singular, plural string) string {
	switch len(pools) {
	case 1:
		return "Pool " + pools[0].Pool + " " + singular
	case 2:
		return "Pools " + pools[0].Pool + " and " + pools[1].Pool + " " + plural
	}
	return fmt.Sprintf("%d pools %s", len(pools), plural)
}

func counted[N int | uint64](n N, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
