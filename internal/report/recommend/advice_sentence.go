package recommend

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/report/internal/phrase"
)

// This file words a product's recommendation, once planOrder has decided how many seats to move, buy and drop. It sets
// Advice, which is the kind of recommendation, and Sentence.
//
// The target limits how many requests may go unserved. A polled pool mirrors another license server whose usage licet
// knows only from polling its status.

// chooseAdvice picks the most urgent advice that applies.
func (b *builder) chooseAdvice() {
	shortPools := b.poolsWhere(func(p *PoolUsage) bool { return p.Shortfall > 0 })
	blockedPools := b.poolsWhere(func(p *PoolUsage) bool { return p.blockedByRules })
	fullPools := b.poolsWhere(func(p *PoolUsage) bool { return p.isPolledAndOftenFull(b.until) })
	unexplained := b.poolsWhere((*PoolUsage).hasUnexplainedDenials)
	switch {
	case b.SeatsToBuy > 0 && len(shortPools) == 0:
		b.setAdvicef(Buy, "The contracts grant only %s, and the pools need more. %s",
			phrase.CountOf(b.OwnedSeats, b.SeatOrUnit), b.describeActions())
	case b.SeatsToBuy > 0:
		b.setAdvicef(
			Buy,
			"%s too few %ss. %s",
			poolsWithVerb(shortPools, "has", "have"),
			b.SeatOrUnit,
			b.describeActions(),
		)
	case b.ownedElsewhere > 0 && b.seatsMoved == 0:
		b.setAdvicef(Check, "%s too few %ss, but you own enough. %s",
			poolsWithVerb(shortPools, "has", "have"), b.SeatOrUnit, b.describeActions())
	case len(shortPools) > 0:
		b.setAdvicef(Move, "%s too few %ss, but there are enough elsewhere. %s",
			poolsWithVerb(shortPools, "has", "have"), b.SeatOrUnit, b.describeActions())
	case len(blockedPools) > 0:
		b.setAdvicef(Check, "%s settings that make users wait. Change the settings before you buy or drop any %ss.",
			poolsWithVerb(blockedPools, "has", "have"), b.SeatOrUnit)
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
	daysUsed := b.daysInUse()
	peakPhrase := fmt.Sprintf("usage peaked at %d of %s", b.Peak, phrase.CountOf(b.OwnedSeats, b.SeatOrUnit))
	fewSeatsUsed := hardlyUsedSeatRatio*b.Peak <= b.Seats
	fewDaysUsed := hardlyUsedDayRatio*daysUsed <= b.Days
	hardlyUsed := fewSeatsUsed || fewDaysUsed
	polled := b.poolsWhere((*PoolUsage).IsOnlyPolled)
	switch {
	case len(polled) > 0 && b.SeatsToDrop == 0:
		b.advisePolled(polled, peakPhrase)
	case daysUsed == 0 && len(polled) == 0 && !b.hasProtectedSeats():
		b.adviseUnused()
	case b.SeatsToDrop > 0 && hardlyUsed:
		b.setAdvicef(HardlyUsed, "This product is hardly used: it was in use on %s, and %s. %s",
			phrase.CountOf(daysUsed, "day"), peakPhrase, b.describeActions())
	case b.SeatsToDrop > 0:
		b.setAdvicef(Drop, "This product's %s, and fewer %ss would still meet the target. %s",
			peakPhrase, b.SeatOrUnit, b.describeActions())
	default:
		b.adviseKeep(peakPhrase)
	}
}

// adviseKeep recommends keeping the current seats. peak is a phrase such as "usage peaked at 3 of 5 seats".
func (b *builder) adviseKeep(peak string) {
	missedTarget := func(p *PoolUsage) bool { return p.changeToMeetTarget > 0 }
	short := b.poolsWhere(func(p *PoolUsage) bool { return p.ShortageDenials > 0 || missedTarget(p) })
	mayMissTarget := func(p *PoolUsage) bool { return missedTarget(p) || !p.wasSimulated() }
	hadDenials := func(p *PoolUsage) bool { return p.Denials > 0 }
	switch {
	case slices.ContainsFunc(short, mayMissTarget):
		// The shortage was too rare to justify more seats, but licet can't claim that the target is met.
		b.setAdvicef(Keep, "%s short of seats on only a few days. %s", poolsWithVerb(short, "was", "were"), noNeedToBuy)
	case len(short) > 0 || slices.ContainsFunc(b.PoolUsages, hadDenials):
		b.setAdvicef(Keep, "Your current %ss meet the target. %s", b.SeatOrUnit, noNeedToBuy)
	default:
		b.setAdvicef(Keep, "Nobody had to wait for a seat, and %s. %s", peak, noNeedToBuy)
	}
}

// adviseUnused chooses the advice for a product that nobody has used.
func (b *builder) adviseUnused() {
	subject := "this product"
	if b.PoolUsages[0].FromLogFile {
		subject = "this feature"
	}
	if b.isIdleTooBrieflyToDrop() {
		b.setAdvicef(TooEarly, "Nobody has used %s in %d days, but it may be needed at other times of the year. "+
			"licet recommends dropping it only after %d idle days.", subject, b.Days, minIdleDaysToDrop)
		b.certainty = LowCertainty
		return
	}
	b.setAdvicef(HardlyUsed, "Nobody has used %s in %d days. %s", subject, b.Days, b.describeActions())
}

func (b *builder) daysInUse() int {
	used := 0
	for _, point := range b.days {
		if point.Peak > 0 {
			used++
		}
	}
	return min(used, b.Days)
}

// describeActions says in whole sentences what to move, buy and drop, and what that costs or saves.
func (b *builder) describeActions() string {
	var parts []string
	if b.seatsMoved > 0 {
		parts = append(parts, "move "+phrase.CountOf(b.seatsMoved, b.SeatOrUnit))
	}
	if b.ownedElsewhere > 0 {
		parts = append(parts,
			fmt.Sprintf("use %d more of the %ss that you already own", b.ownedElsewhere, b.SeatOrUnit))
	}
	if b.SeatsToBuy > 0 {
		cost := b.formatIfPriced(" for %s a year", b.Cost)
		parts = append(parts, "buy "+phrase.CountOf(b.SeatsToBuy, "more "+b.SeatOrUnit)+cost)
	}
	if b.SeatsToDrop > 0 {
		saving := b.formatIfPriced(" to save %s a year", b.Saving)
		parts = append(parts, "drop "+phrase.CountOf(b.SeatsToDrop, b.SeatOrUnit)+saving)
	}
	var sentences []string
	if actions := phrase.JoinAnd(parts); actions != "" {
		sentences = append(sentences, strings.ToUpper(actions[:1])+actions[1:]+".")
	}
	shrinkingPools := b.poolsWhere(func(p *PoolUsage) bool { return p.wasSimulated() && p.SpareSeats > 0 })
	if b.SeatsToDrop > 0 && len(shrinkingPools) > 0 {
		sentences = append(sentences, describeTradeOff(shrinkingPools[0].allowedWait, b.Recommendation))
	}
	if b.SeatsToBuy == 0 && b.SeatsToDrop == 0 {
		sentences = append(sentences, noNeedToBuy)
	}
	return strings.Join(sentences, " ")
}

const noNeedToBuy = "You don't need to buy more."

// formatIfPriced formats a phrase with an amount of money, or returns "" if the product has no price.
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

// describeFullDays returns a phrase such as "Pool cad was full on 3 days".
func describeFullDays(pools []*PoolUsage) string {
	var days []time.Time
	for _, pool := range pools {
		days = append(days, pool.fullDates...)
	}
	return poolsWithVerb(pools, "was", "were") + " full on " + phrase.CountOf(countDays(days), "day")
}

// poolsWithVerb returns the start of a sentence, such as "Pool cad has" or "3 pools have".
func poolsWithVerb(pools []*PoolUsage, singular, plural string) string {
	switch len(pools) {
	case 1:
		return "Pool " + pools[0].Pool + " " + singular
	case 2:
		return "Pools " + pools[0].Pool + " and " + pools[1].Pool + " " + plural
	}
	return fmt.Sprintf("%d pools %s", len(pools), plural)
}
