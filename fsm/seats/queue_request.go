package seats

import (
	"slices"
)

// This file keeps a checkout from jumping the queue. Even if seats are free, a request must leave them to any earlier
// ticket (queued request) that needs them.

// scanTicketsAhead scans the tickets that are ahead of a request, and returns the finished scan, or nil if there are
// none.
func (r *Request) scanTicketsAhead() *queueScan {
	t := r.Tables
	p := r.pool
	if t.UseOf(p).Waiting == 0 && !t.poolsCompete(p, r.Ask.Product) {
		return nil
	}
	scan := t.scanQueues(p)
	hasTicket := r.TicketID != 0
	hasPriority := r.Ask.HeadStart > 0
	if hasTicket || hasPriority {
		// The request may not be last in the queue, so leave out the tickets from its own turn on.
		ownTurn := r.turn()
		scan.heads = slices.DeleteFunc(scan.heads, func(x laneHead) bool { return x.compare(ownTurn) >= 0 })
	}
	if len(scan.heads) == 0 {
		return nil
	}
	servable, _, servingPool := scan.nextServable()
	if servable != nil {
		// An earlier ticket could get seats now. A request that has a ticket itself always lets it go first. A new
		// request does so if a contract of the pool has just begun, whose seats have not been offered to the queue yet.
		awaitsNewContract := servingPool.ID == p.ID && t.stockIsDue(p)
		scan.offerIsDue = hasTicket || awaitsNewContract
	}
	return scan
}

// yieldToTickets returns how many tickets are ahead of a request, and whether it must wait behind them (rule Q1). scan
// comes from scanTicketsAhead. If those tickets claim seats of a contract, yieldToTickets also chooses r.seats anew, to
// avoid them.
func (r *Request) yieldToTickets(scan *queueScan) (ahead uint64, held bool) {
	if scan == nil {
		return 0, false
	}
	claimant := r.claimant()
	ahead = r.Tables.UseOf(r.pool).Waiting + scan.countAheadInOtherPools(r.pool, claimant)
	held = scan.offerIsDue || scan.holdsBack(r.pool, claimant)
	if len(scan.claims) == 0 {
		return ahead, held
	}
	// Search for seats again, this time without those that earlier tickets claim.
	hadSeats := r.seats.Count > 0
	shortage := r.findSeats(scan.claims)
	if shortage == nil {
		return ahead, held
	}
	// If the request had seats before, only the claims can have caused the shortage. A request can also get here
	// without seats, when licet explains a denial. shortage.heldBack then says whether tickets hold seats back.
	blockedByClaims := hadSeats || shortage.heldBack
	return ahead + shortage.aheadInOtherPools, held || blockedByClaims
}
