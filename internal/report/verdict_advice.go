package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// sureDays is how many days of history a verdict needs to be highly sure.
	sureDays = 13 * week
	// A product is hardly used if its peak is at most one in fewSeats of its seats, or if it was
	// used on at most one day in fewDays.
	fewSeats, fewDays = 5, 10
)

// The degrees of Verdict.Sure.
const (
	high = iota
	medium
	low
)

// judgement is a verdict in the making.
type judgement struct {
	Verdict
	*productUse
	until   time.Time
	moved   uint64
	doubt   int
	reasons []string
}

// judge gives the verdict on a product whose pools have their curves.
func (p *productUse) judge(v Verdict, until time.Time) Verdict {
	j := &judgement{Verdict: v, productUse: p, until: until}
	j.Product, j.Days, j.Moves, j.Price = p.name, int(p.covered/day), []Transfer{}, p.cents/100
	for _, x := range p.days {
		j.Peak = max(j.Peak, x.Peak)
	}
	for _, x := range p.pools {
		if x.Trial == nil && x.Refusals == 0 && x.mayShrink() {
			x.Spare = x.neverNeeded()
		}
		j.Seats, j.Pools = j.Seats+x.Size, append(j.Pools, x.PoolVerdict)
	}
	if j.weighHistory(); j.Days < leastDays {
		j.say(TooEarly, "There is too little history: a verdict needs %d days, and has %d.", leastDays, j.Days)
	} else {
		j.distribute()
		j.explain()
		j.advise()
	}
	j.weighWatched()
	j.Sure, j.Why = [...]string{"high", "medium", "low"}[j.doubt], strings.Join(j.reasons, " ")
	return j.Verdict
}

func (j *judgement) advise() {
	needy, hindered := j.where(func(x *poolUse) bool { return x.More > 0 }), j.where(func(x *poolUse) bool { return x.hindered })
	switch full, unsolved := j.where(func(x *poolUse) bool { return x.often(j.until) }), j.where((*poolUse).unsolved); {
	case j.Buy > 0:
		j.say(Buy, "%s too few %ss: %s.", named(needy, "has", "have"), j.measure, j.deeds())
	case len(needy) > 0:
		j.say(Move, "%s too few %ss, but there are enough elsewhere: %s.", named(needy, "has", "have"), j.measure, j.deeds())
	case len(hindered) > 0:
		j.say(Check, "%s settings that keep people from seats which you own: change those, and %s.", named(hindered, "has", "have"), j.deeds())
	case len(unsolved) > 0:
		j.say(Check, "%s seats at times, but licet can't name a number that would help: look at the denials.", named(unsolved, "lacked", "lacked"))
	case len(full) > 0:
		j.sayFull(full)
	default:
		j.suffice()
	}
}

// deeds says what to move, buy and drop, and what that comes to.
func (j *judgement) deeds() string {
	var words []string
	if j.moved > 0 {
		words = append(words, fmt.Sprint("move ", j.moved))
	}
	if j.Buy > 0 {
		words = append(words, fmt.Sprint("buy ", j.Buy, j.priced(" for %s a year", j.Cost)))
	}
	if j.Drop > 0 {
		words = append(words, fmt.Sprint("drop ", j.Drop, j.priced(" to save %s a year", j.Saving)))
	}
	if j.Buy+j.Drop == 0 {
		words = append(words, "buy none")
	}
	return strings.Join(words, ", ")
}

// priced returns words with an amount, or none if the product has no price.
func (j *judgement) priced(format string, amount float64) string {
	if j.Price == 0 {
		return ""
	}
	return fmt.Sprintf(format, Money(amount, j.Currency))
}

func (j *judgement) say(advice Advice, format string, args ...any) {
	j.Advice, j.Sentence = advice, fmt.Sprintf(format, args...)
}

func (j *judgement) because(doubt int, format string, args ...any) {
	j.doubt, j.reasons = max(j.doubt, doubt), append(j.reasons, fmt.Sprintf(format, args...))
}

func (j *judgement) where(is func(*poolUse) bool) []*poolUse {
	return slices.DeleteFunc(slices.Clone(j.pools), func(x *poolUse) bool { return !is(x) })
}

// unsolved reports whether people often lacked seats, and no replay showed what would help.
func (x *poolUse) unsolved() bool {
	return x.Trial == nil && !x.Watched && x.shortDays() >= leastShortDays
}

// mayShrink is false for a shared pool, which has no seats of its own, and for a young one, which hasn't shown its peak.
func (x *poolUse) mayShrink() bool {
	return x.covered >= leastDays*day && !x.definition.GetPool().GetShared() && !x.definition.GetEnded()
}

// neverNeeded returns the seats beyond the pool's peak, of which it keeps one.
func (x *poolUse) neverNeeded() uint64 {
	// Observations miss short peaks, and the other server may keep seats for somebody.
	if x.Watched && (x.FullDays > 0 || fewSeats*x.Peak > x.Size) {
		return 0
	}
	return x.Size - min(x.Size, max(x.Peak, 1))
}

// donor is a pool with spare seats, or the seats of a contract that are in no pool.
type donor struct {
	pool, contract string
	seats          uint64
}

// donors lists the seats that can be spared. Seats in no pool come first, because
// nobody loses them, and then the pools with the most.
func (j *judgement) donors() (list []*donor) {
	for _, x := range j.pools {
		if x.Spare > 0 {
			list = append(list, &donor{x.Pool, x.contract, x.Spare})
		}
	}
	slices.SortStableFunc(list, func(a, b *donor) int { return cmp.Compare(b.seats, a.seats) })
	for contract, seats := range j.unpooled {
		// Shared pools live on the seats that are in no pool.
		if !slices.ContainsFunc(j.pools, func(x *poolUse) bool { return x.contract == contract && x.definition.GetPool().GetShared() }) {
			list = slices.Insert(list, 0, &donor{"", contract, seats})
		}
	}
	return list
}

// distribute covers what pools need with spare seats of the same contract. It buys what is still lacking, and drops
// what is left over.
func (j *judgement) distribute() {
	donors, needed, peaks := j.donors(), uint64(0), uint64(0)
	for _, x := range j.pools {
		lacks := x.More
		for _, d := range donors {
			if n := min(lacks, d.seats); n > 0 && d.contract == x.contract {
				j.Moves = append(j.Moves, Transfer{d.pool, x.Pool, n})
				lacks, d.seats, j.moved = lacks-n, d.seats-n, j.moved+n
			}
		}
		j.Buy, needed, peaks = j.Buy+lacks, needed+x.Size+x.More-x.Spare-lacks, peaks+x.Peak
	}
	for _, d := range donors {
		j.Drop += d.seats
	}
	has := cmp.Or(j.bought, j.Seats)
	if j.Unused = has - min(has, peaks); j.Peak == 0 {
		j.Drop = has
	} else if j.bought > 0 {
		// Pools may also have overdraft, and giving that up saves nothing.
		j.Drop = min(j.Drop, has-min(has, needed))
	}
	j.Cost, j.Saving, j.UnusedCost = j.cents*float64(j.Buy)/100, j.cents*float64(j.Drop)/100, j.cents*float64(j.Unused)/100
}

// suffice gives the verdict on a product that needs no more seats.
func (j *judgement) suffice() {
	used := 0
	for _, x := range j.days {
		if x.Peak > 0 {
			used++
		}
	}
	peak := fmt.Sprintf("use peaked at %d of %s", j.Peak, counted(j.Seats, j.measure))
	switch short := j.where(func(x *poolUse) bool { return x.Refusals > 0 && !x.Watched }); {
	case used == 0:
		j.say(HardlyUsed, "Nobody used it in %d days: %s.", j.Days, j.deeds())
	case j.Drop > 0 && (fewSeats*j.Peak <= j.Seats || fewDays*used <= j.Days):
		j.say(HardlyUsed, "It is hardly used. It ran on %s, and %s: %s.", counted(used, "day"), peak, j.deeds())
	case j.Drop > 0:
		j.say(Drop, "Its %s, and fewer would meet the target: %s.", peak, j.deeds())
	case slices.ContainsFunc(short, func(x *poolUse) bool { return x.best > 0 || x.Trial == nil }):
		j.say(Keep, "%s seats on only a few days: buy none.", named(short, "lacked", "lacked"))
	case len(short) > 0:
		j.say(Keep, "Today's %ss meet the target: buy none.", j.measure)
	default:
		j.say(Keep, "%s and %s: buy none.", j.nobodyLacked(), peak)
	}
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
