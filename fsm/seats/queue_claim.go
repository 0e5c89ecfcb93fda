package seats

import (
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
)

// When a waiting ticket lacks seats of a contract, later requests must not take that contract's seats first. Here, a
// claimant is the request or ticket being checked, and its lane is the reservation that it may use. A source is what
// one contract can give a pool, and a line is one product of a contract.
//
// Amounts are in seats, or in units if the product is priced in units of another line. A source counts its free amount
// in tiers: free[boughtSeats] excludes the contract's overdraft, and free[overdraftSeats] includes it.

// contractClaim is a line of a contract that a waiting ticket could use, and that later requests must therefore
// leave alone (rule Q1). They may still have seats of other contracts. It has nothing to do with claiming an offer.
type contractClaim struct {
	ticket, pool         uint64
	lane, contract, line string
	// promised is true if the contract can't keep its promise to the ticket's pool. Only then does the claim
	// reach what is promised to other pools.
	promised bool
}

// covers reports whether a source would give a product from the claimed line.
func (c contractClaim) covers(x source, product string) bool {
	return x.Key() == c.contract && (c.line == x.units || c.line == product)
}

// leavesFor returns how much of a source the claim leaves to a pool: at most what is promised to that pool.
func (c contractClaim) leavesFor(p *Pool, src source) uint64 {
	if c.pool == p.ID || c.promised {
		return 0
	}
	return src.unusedPromise
}

// contractClaims holds claims in the order of the queue.
type contractClaims []contractClaim

// plus returns the list with the claims of a ticket that lacks seats: one claim for each contract that it could use.
func (list contractClaims) plus(t *Tables, p *Pool, claimant Claimant, ticket uint64) contractClaims {
	// Both lists have the same sources in the same order. unclaimed has only what earlier tickets leave of each.
	all := t.usableSources(p, claimant, nil)
	unclaimed := slices.Clone(all)
	claimant.earlierClaims.deductFrom(t, p, claimant, unclaimed)
	// A group is a run of sources whose seats can be combined for one request.
	groupStart := 0
	for group := range unclaimed.groups {
		needed := group.weight(claimant.ask)
		line := group.lineToClaim(claimant.product, needed)
		for _, src := range all[groupStart : groupStart+len(group)] {
			promiseBroken := src.free[overdraftSeats] < min(src.unusedPromise, needed)
			list = append(list, contractClaim{
				ticket: ticket, pool: p.ID, lane: claimant.lane, contract: src.Key(), line: line,
				promised: promiseBroken,
			})
		}
		groupStart += len(group)
	}
	return list
}

// lineToClaim returns the line of a group's units if too few units are free. Otherwise only the product's own quantity
// is short, so it returns the product, and other products may still take the units.
func (g sources) lineToClaim(product string, needed uint64) string {
	freeUnits := func(src source) uint64 { return src.uncapped }
	if units := g[0].units; units != "" && needed > lists.Sum(g, freeUnits) {
		return units
	}
	return product
}

// without leaves out the claims that a ticket has made in its other pools. They are the last ones in the list.
func (list contractClaims) without(ticket *Ticket) contractClaims {
	for len(list) > 0 && list[len(list)-1].ticket == ticket.ID {
		list = list[:len(list)-1]
	}
	return list
}

// deductFrom reduces a claimant's sources by what is claimed. behind is true if a claim leaves too little of a source
// for the claimant's request. rivals counts the tickets of other pools that have such a claim.
func (list contractClaims) deductFrom(t *Tables, p *Pool, claimant Claimant, all sources) (rivals uint64, behind bool) {
	// If the claimant's reservation has enough seats, tickets of the same pool in other lanes can't claim them.
	reserved := len(list) > 0 && claimant.lane != "" && claimant.count <= t.freeInReservation(p, claimant)
	var lastRival contractClaim
	boughtSeatWithheld := false
	for _, claim := range list {
		i := slices.IndexFunc(all, func(src source) bool { return claim.covers(src, claimant.product) })
		protectedByReservation := reserved && claim.pool == p.ID && claim.lane != claimant.lane
		if i < 0 || protectedByReservation {
			continue
		}
		src := &all[i]
		left := claim.leavesFor(p, all[i])
		seatCost := max(src.cost, 1) // cost is 0 unless the product is priced in units
		if src.free[boughtSeats] >= left+seatCost {
			boughtSeatWithheld = true
		}
		src.limitTo(left, claim.line)
		if left >= claimant.ask.Count*seatCost {
			continue
		}
		behind = true
		// A ticket has a claim for each contract, and they are adjacent in the list.
		alreadyCounted := claim.pool == lastRival.pool && claim.ticket == lastRival.ticket
		if claim.pool != p.ID && !alreadyCounted {
			rivals++
			lastRival = claim
		}
	}
	if boughtSeatWithheld && behind {
		all.dropOverdraft()
	}
	return rivals, behind
}

// dropOverdraft reduces the sources to what was bought or is promised. A request waits rather than take overdraft
// while bought seats are kept for a ticket (rule U1).
func (g sources) dropOverdraft() {
	for i, x := range g {
		g[i].free[overdraftSeats] = min(x.free[overdraftSeats], max(x.free[boughtSeats], x.unusedPromise))
	}
}

// limitTo leaves a source no more than n, because the rest of a line is claimed.
func (x *source) limitTo(n uint64, line string) {
	for tier := range x.free {
		x.free[tier] = min(x.free[tier], n)
	}
	if line == x.units {
		x.uncapped = min(x.uncapped, n) // the units themselves are claimed
	}
}
