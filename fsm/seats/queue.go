package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file decides which ticket (a request that waits in a queue) gets the next free seats. No request may get a seat
// that an earlier ticket could use, but a ticket must not block seats that it can't use (rule Q1).
//
// Tickets that compete for the same seats form a lane, and normally only a lane's first ticket, its head, can be next.
// A queueScan visits the heads until one can get seats. For each head that it skips, it records which later requests
// must wait as well: they are "held back". For example, a ticket that needs 3 seats while 2 are free holds back a later
// request for 1 seat, or it might never get its 3.

// queueScan walks the queues of pools that compete for a contract's seats. It visits the head of
// each lane, in the order of the queue.
type queueScan struct {
	tables *Tables
	heads  []laneHead
	queues []*scannedQueue
	// contracts lists the contracts whose queues are in the scan.
	contracts []string
	// claims holds the seats that skipped tickets still need from contracts. Before rules.QueuesAreServedLast,
	// scarceProducts is used instead.
	claims         contractClaims
	scarceProducts []scarceProduct
	// offerIsDue is set by scanTicketsAhead if an earlier ticket is about to get seats, and the request must wait for
	// that.
	offerIsDue bool
}

// nextServable returns the first ticket that can get seats now, with those seats and their pool, or nil. It records
// what the skipped tickets hold back.
func (q *queueScan) nextServable() (*Ticket, SeatCount, *Pool) {
	for _, head := range q.heads {
		queue := head.queue
		if queue.pool.Product(head.product) == nil {
			continue // Before rules.Revision4, a ticket can outlive its product.
		}
		ticket, _ := q.tables.TicketTable.Get(head.id)
		// The claimant describes the seats that the ticket wants.
		claimant := q.tables.ClaimantOf(queue.pool, ticket.Ask, head.reservation)
		// A pool may let later requests overtake a ticket for a while (rule Q6). The ticket then holds nobody back.
		passable := q.tables.MayBePassed(queue.pool, ticket)
		if short := q.tables.awaitedSeat(queue.pool, claimant); short != nil {
			// The ticket waits for one particular resource, such as a test rig, so later requests may have the others.
			// They must only leave enough room in the pool for the ticket to take its resource once that is free.
			if short.Code == refusals.SeatInUse && !passable && q.tables.needsRoomForResource(queue.pool, claimant) {
				queue.reservationsNeedingRoom = append(queue.reservationsNeedingRoom, claimant.reservation)
			}
			continue
		}
		if q.holdsBack(queue.pool, claimant) {
			if !passable {
				queue.blockLane(claimant)
			}
			continue
		}
		// A ticket that waits in several pools must not be blocked by its own claim from another pool.
		claimant.earlierClaims = q.claims.withoutClaimsOf(ticket)
		seats, shortage := q.tables.FitSeats(queue.pool, claimant)
		if shortage == nil && !q.tables.ticketExpired(ticket) {
			return ticket, seats, queue.pool
		}
		if !passable {
			q.skip(head, claimant, shortage)
		}
	}
	return nil, SeatCount{}, nil
}

// skip records what a ticket that gets no seats holds back. shortage says why it gets none, and is nil if the only
// reason is that the ticket has expired.
func (q *queueScan) skip(first laneHead, claimant Claimant, shortage *Shortage) {
	queue := first.queue
	// servedLast is true under the current rules. Earlier rules, which apply until an upgrade is complete, record only
	// which product is scarce, and not which seats the ticket claims.
	servedLast := q.tables.Follows(rules.QueuesAreServedLast)
	if q.tables.isOverbooked(queue.pool) && claimant.count <= q.tables.freeInReservation(queue.pool, claimant) {
		// The ticket's reservation has room, but the pool has fewer seats in service than are reserved.
		queue.reservationsCompete = true
	}
	if shortage == nil {
		// An expired ticket blocks its pool until Expire removes it. The seats then go to the tickets behind it.
		queue.blockLane(claimant)
		queue.poolFull = true
		return
	}
	if shortage.Code != refusals.QuantityReached {
		// The obstacle is within the pool, so the ticket holds back nobody in other pools.
		queue.blockForShortage(claimant, shortage)
		return
	}
	// The ticket's contracts have run out of seats, so it gets first claim on them in all pools. It also blocks its
	// product in its own pool, unless that pool has further contracts, which later requests may be able to use.
	if !servedLast || len(queue.pool.MoreContracts) == 0 {
		queue.blockForShortage(claimant, shortage)
	}
	if servedLast {
		q.claims = q.claims.withClaimsOf(q.tables, queue.pool, claimant, first.id)
	} else {
		// For a product that is priced in units of another product, shortage.line names the one that has run out.
		scarce := cmp.Or(shortage.line, first.product)
		q.scarceProducts = append(q.scarceProducts,
			scarceProduct{poolID: first.pool, product: scarce, onlyUnpromised: shortage.onlyUnpromised})
	}
}

// holdsBack reports whether a claimant in pool p must wait behind the tickets that the scan has skipped, whichever
// contract its seats would be charged to.
func (q *queueScan) holdsBack(p *Pool, claimant Claimant) bool {
	queue := q.queueOf(p)
	if queue.holdsBack(claimant, q.tables.freeInReservation(p, claimant)) {
		return true
	}
	if q.tables.takesRoomOf(queue.reservationsNeedingRoom, p, claimant) {
		return true // the remaining room is kept for tickets that wait for a named resource
	}
	return q.countAheadInOtherPools(p, claimant) > 0
}

// makeOffer keeps seats of a pool for a waiting ticket, which leaves all other queues. An offer without seats is an
// invitation to share a seat that is already in use.
func (s *State) makeOffer(p *Pool, ticket *Ticket, seats SeatCount) *Ticket {
	if ticket.choice != nil {
		// The ticket named no pool, so it may be waiting in several. Keep it in p alone.
		const noContractStart = 0
		ticket = s.requeue(ticket, ticket.choice.scope, []uint64{p.ID}, noContractStart)
	}
	next := store.Edit(ticket)
	next.Offered = true
	next.Held = seats
	next.ResourceNumber = p.findResource(ticket.Ask.Seat).GetNumber()
	next.EndsMs = s.Now.LeaseMs() + int64(p.OfferTtl)*1000
	s.setTicket(p, ticket, next)
	if !next.IsInvited() {
		s.timeOffer(p) // the time between offers is the basis for estimated waits
	}
	s.OfferWaits = append(s.OfferWaits, max(0, s.Now.WallMs-ticket.SinceMs))
	return next
}
