package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// Before FitSeats looks for free seats for a request (ask), this file works out how much the request needs, and which
// of the pool's contracts could supply it.
//
// A seat can cost units, such as credits, and the cost can differ between contracts. The units that a request needs are
// its weight. A source is what one contract can give the pool. Sources with the same cost can be added up, and form a
// group. A request takes all its seats from one group. For example, a user asks for 2 seats:
//
//	group               cost of a seat   weight   capacity   usable
//	contract A          5 credits        10       8          no, not even if nothing is in use
//	contracts B and C   8 credits        16       10 + 10    yes
//
// HasRule(rules.AllCostsAreWeighed) is true in an up-to-date cluster. The other branches are there to replay older log
// entries, which didn't compare costs.

// Claimant holds the parts of a new request or ticket that matter for counting seats.
type Claimant struct {
	product string
	// count is the request's weight: the number of units that it needs, or else the number of seats.
	count uint64
	// reservation is the reservation that the claimant may use, or "".
	reservation string
	ask         *fsmpb.Checkout
	// earlierClaims holds the seats that the claimant must leave to earlier tickets.
	earlierClaims contractClaims
	// reusedLease is an earlier lease of the same user whose seats the claimant may take over, or nil.
	reusedLease *Lease
	// ignoreLimits is true to ignore the pool's limits for users and groups, and ask only what is free.
	ignoreLimits bool
	// inQueue is true if the question is whose turn it is, and not why a checkout is denied.
	inQueue bool
}

// ClaimantOf returns the claimant for a request or a ticket (a queued request) in a pool. No group has been chosen yet,
// so its count is the least that the request can take: the weight in the cheapest usable group, 16 in the example.
// FitSeats weighs the request again for each group that it tries.
func (t *Tables) ClaimantOf(p *Pool, ask *fsmpb.Checkout, reservation string) Claimant {
	claimant := Claimant{product: ask.Product, count: ask.Count, reservation: reservation, ask: ask}
	if p.Stock != nil { // the pool has several contracts, or counts units
		terms := t.leadContract(p, ask).Doc.Terms[ask.Product] // of the first contract that can serve the request
		claimant.count = weightAtCost(ask.Count, terms.Cost)
	}
	if t.costsMayDiffer(p) {
		if all := t.usableSources(p, claimant, nil); len(all) > 0 {
			cheapest := slices.MinFunc(all, func(a, b source) int { return cmp.Compare(a.cost, b.cost) })
			claimant.count = weightAtCost(ask.Count, cheapest.cost)
		}
	}
	return claimant
}

// weightAtCost returns the units that some seats take, or their number if they are plain seats.
func weightAtCost(seats, cost uint64) uint64 {
	if cost == 0 {
		return seats
	}
	return seats * cost
}

func (t *Tables) costsMayDiffer(p *Pool) bool {
	return len(p.MoreContracts) > 0 && p.Stock.GetUnits() != "" && t.HasRule(rules.AllCostsAreWeighed)
}

// usableSources returns the sources of the groups that could serve a claimant if nothing were in use: B and C in the
// example. If no group could, it returns all sources, so that FitSeats can report what the first group lacks. buffer is
// an empty slice that saves an allocation, or nil.
func (t *Tables) usableSources(p *Pool, claimant Claimant, buffer sources) sources {
	all := t.sourcesFor(p, claimant.ask, buffer)
	if len(all) < 2 || !t.HasRule(rules.AllCostsAreWeighed) || p.Product(claimant.product) == nil {
		return all
	}
	var usable sources
	for group := range all.groups {
		if group.amountNeeded(claimant.ask) <= min(t.poolLimitFor(p, claimant), group.capacity()) {
			usable = append(usable, group...)
		}
	}
	if usable == nil {
		return all
	}
	return t.sourcesWithinLimits(p, claimant, usable)
}

// sourcesWithinLimits leaves out the groups in which a ticket alone would exceed one of its limits, unless that is so
// in all of them. Otherwise the ticket would seem to wait for the limit, and have no claim on the cheaper groups.
func (t *Tables) sourcesWithinLimits(p *Pool, claimant Claimant, all sources) sources {
	if len(p.Limits) == 0 || !claimant.inQueue || !t.costsMayDiffer(p) || !t.HasRule(rules.LimitsRuleOutContracts) {
		return all
	}
	counters := t.RequesterOf(p, claimant.ask).LimitCounters(claimant.product)
	var within sources
	for group := range all.groups {
		tooSmall := func(c LimitCounter) bool { return c.Seats < group.amountNeeded(claimant.ask) }
		if !slices.ContainsFunc(counters, tooSmall) {
			within = append(within, group...)
		}
	}
	if within == nil {
		return all
	}
	return within
}
