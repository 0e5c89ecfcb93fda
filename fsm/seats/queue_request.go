package seats

import (
	"slices"
)

// This file keeps a checkout from jumping the queue (rule Q1). For example, 2 seats are free, and Ann's ticket (her
// queued request) waits for 3. If Bob now asks for 1 seat, he must wait too, or Ann might never get hers.
//
// A queueScan goes through the tickets of Bob's pool, and of the pools that compete for the same contracts. Tickets
// that want the same seats form a lane, and scan.heads has the first ticket of each lane. The scan finds three things:
//
//	scan.holdsBack    Ann lacks room in the pool     Bob waits, whichever contract he would use
//	scan.claims       Ann lacks a contract's seats   Bob may have only seats that she doesn't claim
//	scan.offerIsDue   Ann could be served now        Bob waits until she has been offered her seats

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
	// nextServable runs the scan. For each ticket that it has to skip, it records what the ticket blocks or claims.
	servable, _, servingPool := scan.nextServable()
	if servable != nil {
		// An earlier ticket could get seats now. A request that has a ticket itself always lets it go first. A new
		// request normally finds no such ticket, because every command ends by offering the free seats to the queue.
		// The exception is a contract that has just begun, which no command has applied to the pool yet (stockIsDue).
		awaitsNewContract := servingPool.ID == p.ID && t.stockIsDue(p)
		scan.offerIsDue = hasTicket || awaitsNewContract
	}
	return scan
}

// yieldToTickets reports whether a request must wait behind earlier tickets. scan comes from scanTicketsAhead. If those
// tickets claim seats of a contract, it also chooses the request's seats (r.seats) anew, to avoid them.
//
// ahead is only for information: the number of all waiting tickets in the pool, plus the tickets of other pools that
// are in the way.
func (r *Request) yieldToTickets(scan *queueScan) (ahead uint64, mustWait bool) {
	if scan == nil {
		return 0, false
	}
	// The claimant is Bob's request, reduced to what matters for counting seats. It is unrelated to Ann's scan.claims.
	claimant := r.claimant()
	// countAheadInOtherPools is 0 except when old log entries are replayed. Today findSeats counts those tickets,
	// below.
	ahead = r.Tables.UseOf(r.pool).Waiting + scan.countAheadInOtherPools(r.pool, claimant)
	mustWait = scan.offerIsDue || scan.holdsBack(r.pool, claimant)
	if len(scan.claims) == 0 {
		return ahead, mustWait
	}
	// Search for seats again, this time without those that earlier tickets claim.
	hadSeats := r.seats.Count > 0
	shortage := r.findSeats(scan.claims)
	if shortage == nil {
		return ahead, mustWait
	}
	// Bob waits for Ann only if her claims cause his shortage. They must do if the first search found him seats. If it
	// found none, licet is only explaining a denial, and shortage.heldBack says whether claims are in his way.
	blockedByClaims := hadSeats || shortage.heldBack
	return ahead + shortage.aheadInOtherPools, mustWait || blockedByClaims
}
