package seats

import (
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
)

// When a waiting ticket lacks seats of a contract, later requests must not take that contract's seats first. Here, a
// claimant is the request or ticket being checked, and its lane is the reservation that it may use. A source is what
// one contract can give a pool, and a line is one product of a contract.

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

// plus adds the claims of a ticket that lacks seats of its contracts.
func (list contractClaims) plus(t *Tables, p *Pool, claimant Claimant, ticket uint64) contractClaims {
	all := t.usableSources(p, claimant, nil)
	left := slices.Clone(all)
	claimant.earlierClaims.deductFrom(t, p, claimant, left)
	groupStart := 0
	for group := range left.groups {
		// If only the product's own quantity is short, other products may take the units.
		need := group.weight(claimant.ask)
		line := claimant.product
		if group[0].units != "" && need > lists.Sum(group, func(x source) uint64 { return x.uncapped }) {
			line = group[0].units
		}
		for _, x := range all[groupStart : groupStart+len(group)] {
			list = append(list, contractClaim{
				ticket: ticket, pool: p.ID, lane: claimant.lane, contract: x.Key(), line: line,
				promised: x.free[overdraftSeats] < min(x.unusedPromise, need),
			})
		}
		groupStart += len(group)
	}
	return list
}

// without leaves out the claims that a ticket has made in its other pools. They are the last ones in the list.
func (list contractClaims) without(ticket *Ticket) contractClaims {
	for len(list) > 0 && list[len(list)-1].ticket == ticket.ID {
		list = list[:len(list)-1]
	}
	return list
}

// deductFrom reduces a claimant's sources by what is claimed. It returns how many tickets of other pools are in the
// claimant's way, and whether any ticket is.
func (list contractClaims) deductFrom(t *Tables, p *Pool, claimant Claimant, all sources) (rivals uint64, behind bool) {
	// If the claimant's reservation has enough seats, tickets of the same pool in other lanes can't claim them.
	reserved := len(list) > 0 && claimant.lane != "" && claimant.count <= t.freeInReservation(p, claimant)
	var last contractClaim
	boughtSeatsIdle := false
	for _, claim := range list {
		i := slices.IndexFunc(all, func(src source) bool { return claim.covers(src, claimant.product) })
		protectedByReservation := reserved && claim.pool == p.ID && claim.lane != claimant.lane
		if i < 0 || protectedByReservation {
			continue
		}
		src := &all[i]
		left := claim.leavesFor(p, all[i])
		boughtSeatsIdle = boughtSeatsIdle || src.free[boughtSeats] >= left+max(src.cost, 1)
		src.limitTo(left, claim.line)
		if left >= claimant.ask.Count*max(src.cost, 1) {
			continue
		}
		behind = true
		alreadyCounted := claim.pool == last.pool && claim.ticket == last.ticket
		if claim.pool != p.ID && !alreadyCounted {
			rivals++
			last = claim
		}
	}
	if boughtSeatsIdle && behind {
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
		x.uncapped = min(x.uncapped, n)
	}
}
