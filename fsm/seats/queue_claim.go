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
func (c contractClaim) leavesFor(p *Pool, x source) uint64 {
	if c.pool == p.ID || c.promised {
		return 0
	}
	return x.unusedPromise
}

// contractClaims holds claims in the order of the queue.
type contractClaims []contractClaim

// plus adds the claims of a ticket that lacks seats of its contracts.
func (list contractClaims) plus(t *Tables, p *Pool, who Claimant, ticket uint64) contractClaims {
	all := t.usableSources(p, who, nil)
	left := slices.Clone(all)
	who.behind.deductFrom(t, p, who, left)
	i := 0
	for g := range left.groups {
		// If only the product's own quantity is short, other products may take the units.
		need := g.weight(who.ask)
		line := who.product
		if g[0].units != "" && need > lists.Sum(g, func(x source) uint64 { return x.uncapped }) {
			line = g[0].units
		}
		for _, x := range all[i : i+len(g)] {
			list = append(list, contractClaim{
				ticket: ticket, pool: p.ID, lane: who.lane, contract: x.Key(), line: line,
				promised: x.free[overdraftSeats] < min(x.unusedPromise, need),
			})
		}
		i += len(g)
	}
	return list
}

// without leaves out the claims that a ticket has made in its other pools. They are the last ones in the list.
func (list contractClaims) without(x *Ticket) contractClaims {
	for len(list) > 0 && list[len(list)-1].ticket == x.ID {
		list = list[:len(list)-1]
	}
	return list
}

// deductFrom reduces a claimant's sources by what is claimed. It returns how many tickets of other pools are in the
// claimant's way, and whether any ticket is.
func (list contractClaims) deductFrom(t *Tables, p *Pool, who Claimant, all sources) (rivals uint64, behind bool) {
	// If the claimant's reservation has enough seats, tickets of the same pool in other lanes can't claim them.
	reserved := len(list) > 0 && who.lane != "" && who.count <= t.freeInReservation(p, who)
	var last contractClaim
	boughtSeatsIdle := false
	for _, c := range list {
		i := slices.IndexFunc(all, func(x source) bool { return c.covers(x, who.product) })
		protectedByReservation := reserved && c.pool == p.ID && c.lane != who.lane
		if i < 0 || protectedByReservation {
			continue
		}
		x := &all[i]
		left := c.leavesFor(p, all[i])
		boughtSeatsIdle = boughtSeatsIdle || x.free[boughtSeats] >= left+max(x.cost, 1)
		x.limitTo(left, c.line)
		if left >= who.ask.Count*max(x.cost, 1) {
			continue
		}
		behind = true
		alreadyCounted := c.pool == last.pool && c.ticket == last.ticket
		if c.pool != p.ID && !alreadyCounted {
			rivals++
			last = c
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
