package recommend

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// This file turns the results for a product's pools into one recommendation: buy, move, drop or keep seats.
//
// Most pools have been simulated: licet has replayed their requests with other numbers of seats, to find how many meet
// the target, which limits how many requests may go unserved. The result is the pool's Shortfall or its SpareSeats.
//
// A pool can also monitor another license server. If licet has too little of that server's log, it knows the usage only
// from polling the server's status. Such a pool is called polled.

const (
	// highCertaintyDays is how many days of history a recommendation needs for high certainty. Less could miss a busy
	// season.
	highCertaintyDays = 48 * calc.DaysPerWeek
	// minIdleDaysToDrop is for how long nobody must have used a product before licet recommends dropping it.
	minIdleDaysToDrop = 26 * calc.DaysPerWeek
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

// builder puts together the Recommendation for one product: its numbers, its sentence, and the reasons for its
// certainty.
type builder struct {
	Recommendation
	*ProductUsage
	until time.Time
	// ownedElsewhere counts the needed seats that the company owns, but that no move can supply.
	seatsMoved, ownedElsewhere uint64
	certainty                  int
	reasons                    []string
}

// Recommend returns the recommendation for a product whose pools have been simulated. initial has the target and the
// currency.
func (p *ProductUsage) Recommend(initial Recommendation, until time.Time) Recommendation {
	b := &builder{Recommendation: initial, ProductUsage: p, until: until}
	b.Product = p.Name
	b.Days = int(p.CoveredTime / calc.Day)
	b.Moves = []Transfer{}
	const centsPerCurrencyUnit = 100
	b.Price = p.PriceCents / centsPerCurrencyUnit
	for _, point := range p.days {
		b.Peak = max(b.Peak, point.Peak)
	}
	b.addPoolResults()
	b.explainHistory()
	if b.Days < stats.MinTrendDays {
		b.setAdvicef(TooEarly,
			"There is not enough history yet: a recommendation needs %d days of data, and licet has %d.",
			stats.MinTrendDays, b.Days)
	} else {
		b.planOrder()    // decides how many seats to move, buy and drop
		b.chooseAdvice() // puts that into a sentence
		b.addCaveats()
		b.explain()
	}
	b.explainMonitored()
	b.Certainty = certaintyLevelNames[b.certainty]
	b.Why = strings.Join(b.reasons, " ")
	return b.Recommendation
}

// addPoolResults settles each pool's spare seats, and adds the pools and their totals to the recommendation.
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
	b.OwnedSeats = cmp.Or(b.boughtSeats, b.Seats) // boughtSeats is 0 if it is unknown
	if b.Days >= stats.MinTrendDays && !b.PoolUsages[0].SizeUnknown {
		// Days counts whole days, but a pool can also have been full on the partial first and last days. Avoid
		// results such as "full on 31 of 30 days".
		b.Days = max(b.Days, countDays(fullDates))
	}
}

// addReasonf adds a sentence to Why, and lowers the certainty to atBest unless it is lower already.
func (b *builder) addReasonf(atBest int, format string, args ...any) {
	b.certainty = max(b.certainty, atBest) // the greater number is the lower certainty
	b.reasons = append(b.reasons, fmt.Sprintf(format, args...))
}

func (b *builder) poolsWhere(matches func(*PoolUsage) bool) []*PoolUsage {
	return slices.DeleteFunc(slices.Clone(b.PoolUsages), func(p *PoolUsage) bool { return !matches(p) })
}

func (p *PoolUsage) wasSimulated() bool { return p.Simulation != nil }

// hasUnexplainedDenials reports whether users were denied, and licet can't tell how many seats would have helped.
func (p *PoolUsage) hasUnexplainedDenials() bool {
	shortButNotSimulated := !p.wasSimulated() && !p.IsOnlyPolled() && p.shortageDays() >= minShortageDays
	alwaysDenied := p.Peak == 0 && p.Denials > 0 && p.Shortfall == 0
	return shortButNotSimulated || alwaysDenied
}

// mayShrink reports whether licet may recommend fewer seats for the pool.
func (p *PoolUsage) mayShrink() bool {
	if p.CoveredTime < stats.MinTrendDays*calc.Day || p.IsOnlyPolled() {
		return false // the pool is too new, or only polled, so its real peak is unknown
	}
	if p.isShared() || p.Definition.GetEnded() {
		return false // the pool has no seats of its own
	}
	return !p.VendorForbidsFewerSeats
}

// seatsAbovePeak returns the seats that were never in use. A pool keeps at least one seat, and room for the users of
// the product's deleted pools.
func (p *PoolUsage) seatsAbovePeak() uint64 {
	return calc.SubOrZero(p.Size, max(p.Peak+p.DeletedPoolsPeak, 1))
}

func (b *builder) isIdleTooBrieflyToDrop() bool { return b.Peak == 0 && b.Days < minIdleDaysToDrop }
