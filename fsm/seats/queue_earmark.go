package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// earmark keeps later requests from taking the seats of a contract that a ticket waits for (rule Q1). It has no amount.
//
// Suppose that the pools east and west both use contract A, which has 3 free seats, one of them promised to west. A
// ticket in east needs 3, but can get only 2, so it earmarks A. Later requests in east then get nothing, and those in
// west only its promised seat.
type earmark struct {
	ticketID, pool uint64
	reservation    string
	// line is the requested product, or the one whose units pay for it.
	contract, line string
	// coversPromises is true if even the seats that are promised to other pools are earmarked. That happens only if the
	// contract can't keep its promise to the ticket's own pool, or if the earmark is on a product's seats, and the
	// pools were promised only its units.
	coversPromises bool
}

// earmarks are in the order of the queue.
type earmarks []earmark

// madeBy returns the earmarks of a ticket that lacks seats, one for each contract that it could use. earlier are those
// of the tickets ahead of it.
func (earlier earmarks) madeBy(c *Claim, ticketID uint64) (list earmarks) {
	// What the ticket is short of depends on the earlier earmarks. Whether a contract can keep its promise doesn't.
	left := slices.Clone(c.sources)
	earlier.deductFrom(c.tables, c, left)
	i := 0
	for group := range left.groups {
		needed := group.amountNeeded(c.Ask)
		line := c.Ask.Product
		freeUnits := lists.Sum(group, func(src source) uint64 { return src.freeInLine })
		if group[0].unitLine != "" && needed > freeUnits {
			line = group[0].unitLine // so that no other product can take the units
		}
		for _, src := range c.sources[i : i+len(group)] {
			promiseBroken := src.free[overdraftTier] < min(src.unusedPromise, needed)
			list = append(list, earmark{ticketID, c.pool.ID, c.reservation, src.Key(), line, promiseBroken})
			if c.tables.needsLastSeats(src, c.Ask) {
				list = append(list, earmark{ticketID, c.pool.ID, c.reservation, src.Key(), c.Ask.Product, true})
			}
		}
		i += len(group)
	}
	return list
}

// needsLastSeats reports whether a contract limits the seats of a product that is priced in units, and has no more left
// than a ticket asks for. The ticket then earmarks them even while it waits for units, or it might never have both.
func (t *Tables) needsLastSeats(src source, ask *fsmpb.Checkout) bool {
	if src.unitLine == "" || src.capacity == 0 || !t.HasRule(rules.ClaimsCoverLimitedSeats) {
		return false
	}
	line, _ := src.ProductLine(ask.Product)
	return line.Quantity > 0 && t.UseOfLine(src.Key(), ask.Product).Used+ask.Count >= line.Quantity+line.Overdraft
}

// without leaves out a ticket's own earmarks, which are the last in the list. A ticket that waits in several pools must
// not block itself.
func (list earmarks) without(ticket *Ticket) earmarks {
	for len(list) > 0 && list[len(list)-1].ticketID == ticket.ID {
		list = list[:len(list)-1]
	}
	return list
}

// deductFrom lowers the sources of a later claim to what the earmarks leave of them. The results explain a denial:
// heldBack is true if an earmark leaves too little of a source, and aheadInOtherPools counts the tickets of other pools
// that have such an earmark.
func (list earmarks) deductFrom(t *Tables, c *Claim, available sources) (aheadInOtherPools uint64, heldBack bool) {
	var lastCounted earmark
	boughtSeatWithheld := false
	for _, mark := range list {
		i := slices.IndexFunc(available, func(src source) bool {
			return src.Key() == mark.contract && (mark.line == src.unitLine || mark.line == c.Ask.Product)
		})
		samePool := mark.pool == c.pool.ID
		if i < 0 || samePool && mark.reservation != c.reservation && c.fitsReservation(t) {
			continue
		}
		src := &available[i]
		left, seatCost := src.unusedPromise, max(src.cost, 1)
		if samePool || mark.coversPromises {
			left = 0
		}
		boughtSeatWithheld = boughtSeatWithheld || src.free[boughtTier] >= left+seatCost
		src.limitTo(left, mark.line)
		if left >= c.Ask.Count*seatCost {
			continue
		}
		heldBack = true
		// The earmarks of one ticket are adjacent.
		if !samePool && (mark.pool != lastCounted.pool || mark.ticketID != lastCounted.ticketID) {
			aheadInOtherPools++
			lastCounted = mark
		}
	}
	// A request waits rather than take overdraft while bought seats are kept for a ticket (rule U1).
	if boughtSeatWithheld && heldBack {
		for i, src := range available {
			boughtOrPromised := max(src.free[boughtTier], src.unusedPromise)
			available[i].free[overdraftTier] = min(src.free[overdraftTier], boughtOrPromised)
		}
	}
	return aheadInOtherPools, heldBack
}

// limitTo lowers a source's free amounts to at most n, because the rest of a line is earmarked.
func (x *source) limitTo(n uint64, line string) {
	for tier := range x.free {
		x.free[tier] = min(x.free[tier], n)
	}
	if line == x.unitLine {
		x.freeInLine = min(x.freeInLine, n)
	}
}
