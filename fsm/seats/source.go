package seats

import (
	"cmp"
	"math"

	"github.com/licet/licet/fsm/contracts"
)

// This file counts how many seats one contract can give a pool. source_fitness.go decides which of a pool's contracts
// may serve a request, and source_group.go divides the request among them.
//
// A line is what a contract grants of one product: a bought quantity, and an overdraft on top of it. Each pool is
// allotted a part of the line. That part is set aside for it as its promise, unless it is a shared pool, whose promise
// is 0.
//
// For example, a line has 10 bought seats and an overdraft of 2, and promises 4 seats to pool A and 3 to pool B. That
// leaves 3 bought seats for anybody. If A uses 1 seat, its source has:
//
//	free[promisedTier]   3  its unused promise
//	free[boughtTier]     6  plus the 3 that are promised to nobody
//	free[overdraftTier]  8  plus the overdraft
//	capacity             9  plus the seat in use
//
// A product may be priced in units of another line. If a seat of "solver" costs 5 "credits", a request for 2 seats
// takes 10 from the line "credits".

// The tiers of a contract's seats, in the order in which a pool takes them. Each includes those
// before it. A customer thus pays for no overdraft while bought seats are idle.
const (
	promisedTier = iota
	boughtTier
	overdraftTier
	tierCount
)

// source counts the seats or units of a product that one contract can give a pool.
type source struct {
	*contracts.Contract
	// unitLine is the product whose units a seat takes, and cost how many. Both are empty for plain seats.
	unitLine string
	cost     uint64
	// free is the amount available now, by tier. capacity is the amount if nothing were in use.
	free     [tierCount]uint64
	capacity uint64
	// leftByOtherPools and freeInLine are free[overdraftTier] at earlier stages, and show what causes a shortage.
	// leftByOtherPools allows only for what the pools use or were promised, and for the site's quota.
	leftByOtherPools uint64
	// freeInLine also allows for the line's total, but not yet for capSourceAtProductSeats.
	freeInLine uint64
	// unusedPromise is the amount that is promised to the pool, but not in use.
	unusedPromise uint64
	// borrowUntilMs is the latest end of a borrow for which the contract has room (rule K10). It is 0 unless the
	// request is for a borrow.
	borrowUntilMs int64
	// startsGroup marks the first source of a group; see source_group.go.
	startsGroup bool
}

// usableUntilMs returns until when the request can be charged to the source.
func (x source) usableUntilMs() int64 { return cmp.Or(x.borrowUntilMs, x.EndsMs()) }

// newSource works out what a contract can give a pool of a product. cost is the units per seat, or 0.
func (t *Tables) newSource(p *Pool, c *contracts.Contract, product string, cost uint64) source {
	src := source{Contract: c, cost: cost}
	if p.Stock != nil { // simple pools have no Stock (a plan of their allotments), and never count units
		src.unitLine = c.Doc.Terms[product].Uses
	}
	lineName := cmp.Or(src.unitLine, product)
	t.countSourceLine(&src, p, lineName)
	src.freeInLine = src.free[overdraftTier]
	if pricedInUnits := lineName != product; pricedInUnits {
		t.capSourceAtProductSeats(&src, product)
	}
	return src
}

// countSourceLine sets the amounts that a pool can get from one line of the source's contract.
// contracts.Excess(a, b) is a - b, but never less than 0.
func (t *Tables) countSourceLine(src *source, p *Pool, lineName string) {
	key := src.Key()
	line, _ := src.ProductLine(lineName)
	allPools := t.UseOfLine(key, lineName)
	promised := p.PromiseIn(key, lineName)
	used := t.UseOf(p).usedOfLine(key, lineName)
	// At a site with a quota, the pool has no more than it was allotted (rule P8).
	quota := uint64(math.MaxInt64)
	if t.HasSiteQuota(key, p.Site) {
		quota = p.allotted(key, lineName)
	}
	withOverdraft := line.Quantity + line.Overdraft
	promisedToNoPool := contracts.Excess(withOverdraft, allPools.promised)
	src.capacity = min(promised+promisedToNoPool, withOverdraft, quota)
	src.unusedPromise = contracts.Excess(promised, used)

	// Beyond its promise, the pool can have whatever is neither promised nor in use, up to its quota.
	usedBeyondPromises := t.usedBeyondPromises(allPools)
	claimed := allPools.promised + usedBeyondPromises
	unusedQuota := contracts.Excess(quota, used)
	leftOfBought := min(src.unusedPromise+contracts.Excess(line.Quantity, claimed), unusedQuota)
	src.leftByOtherPools = min(src.unusedPromise+contracts.Excess(withOverdraft, claimed), unusedQuota)

	// Promises can exceed a line that has shrunk. If it falls to 2 bought seats, A's unused promise is 3, but only 1
	// bought seat is left. So limit each tier to what the line really has.
	unusedBought := contracts.Excess(line.Quantity, allPools.Used)
	src.free[promisedTier] = min(src.unusedPromise, unusedBought)
	src.free[boughtTier] = min(leftOfBought, unusedBought)
	src.free[overdraftTier] = min(src.leftByOtherPools, contracts.Excess(withOverdraft, allPools.Used))
}

// capSourceAtProductSeats lowers a source's units if the contract also limits the product's number of seats.
func (t *Tables) capSourceAtProductSeats(src *source, product string) {
	line, _ := src.ProductLine(product)
	if line.Quantity == 0 {
		return
	}
	const maxSeats = math.MaxInt32 // keeps the multiplication from overflowing
	inUnits := func(seats uint64) uint64 { return min(seats, maxSeats) * src.cost }
	used := t.UseOfLine(src.Key(), product).Used
	withOverdraft := line.Quantity + line.Overdraft
	byTier := [tierCount]uint64{promisedTier: line.Quantity, boughtTier: line.Quantity, overdraftTier: withOverdraft}
	for tier, quantity := range byTier {
		src.free[tier] = min(src.free[tier], inUnits(contracts.Excess(quantity, used)))
	}
	src.capacity = min(src.capacity, inUnits(withOverdraft))
}
