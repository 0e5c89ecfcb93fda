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
// Tickets that compete for the same seats form a lane: they want the same product, under the same reservation (seats
// set aside for certain users) or under none. Normally only a lane's first ticket, its head, can be next. A queueScan
// visits the heads until one can get seats.
//
// Suppose that Ann's ticket needs 3 seats of cad while 2 are free. The scan skips it, but must "hold back" Bob's later
// request for 1 seat, or Ann might never get her 3. Who is held back depends on what Ann lacks:
//
//	Ann lacks                  recorded in              later requests may not take
//	seats of cad in the pool   blockedLanes             cad in this pool (*)
//	room in the whole pool     poolFull                 any product in this pool (*)
//	seats in the contracts     claims                   the contracts' seats that Ann needs, in any pool
//
// (*) A request that fits into a different reservation still gets its seats, because Ann could not use them.
//
// blockLane adds to blockedLanes. blockForShortage does too, and also sets poolFull if the whole pool lacks room.
//
// Two more cases arise in pools whose seats are physical resources, such as test rigs, which can be asked for by name
// or be out of service. They are explained where reservationsNeedingRoom and reservationsCompete are set.

// queueScan walks the queues of pools that compete for a contract's seats. It visits the head of
// each lane, in the order of the queue.
type queueScan struct {
	tables *Tables
	heads  []laneHead
	queues []*scannedQueue
	// contracts lists the contracts whose queues are in the scan.
	contracts []string
	// claims holds the seats that skipped tickets still need from contracts.
	claims contractClaims
	// scarceProducts takes the place of claims when old log entries are replayed.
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
		claimant.inQueue = true
		// A pool may let later requests overtake a ticket for a while (rule Q6). The ticket then holds nobody back.
		passable := q.tables.MayBePassed(queue.pool, ticket)
		if short := q.tables.awaitedSeat(queue.pool, claimant); short != nil {
			// Ann waits for rig 1, which is in use or out of service. Bob may normally have rig 2 meanwhile.
			//
			// But suppose that the pool has just these two seats, and a team holds rig 1 on a seat that is reserved for
			// it. If Bob took the only unreserved seat, Ann would have no seat on which to take rig 1 once it is free.
			// So keep one seat of the kind that she may use: of her reservation, or here an unreserved one.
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
func (q *queueScan) skip(head laneHead, claimant Claimant, shortage *Shortage) {
	queue := head.queue
	// servedLast means here that the scan uses claims, as it always does today. It is named after the change of the
	// rules that introduced them, and is false only when older log entries are replayed.
	servedLast := q.tables.HasRule(rules.QueuesAreServedLast)
	if q.tables.isOverbooked(queue.pool) && claimant.count <= q.tables.freeInReservation(queue.pool, claimant) {
		// The ticket's reservation has room, but only on paper: say, two teams have reserved 2 rigs each, and only 3
		// rigs are in service. The teams must then take turns in the order of the queue.
		queue.reservationsCompete = true
	}
	if shortage == nil {
		// The ticket has expired, but still hides the rest of its lane from the scan. Keep the seats for those tickets,
		// by blocking the pool until an Expire command removes this one.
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
		q.claims = q.claims.withClaimsOf(q.tables, queue.pool, claimant, head.id)
	} else {
		// Old log entries hold back all of cad in other pools, and not just Ann's 3 seats. shortage.line, if set, is
		// what the contract has run out of, such as the credits that pay for cad. onlyUnpromised is true if Ann
		// competes only for the contract's seats that are allocated to no pool.
		scarce := cmp.Or(shortage.line, head.product)
		q.scarceProducts = append(q.scarceProducts,
			scarceProduct{poolID: head.pool, product: scarce, onlyUnpromised: shortage.onlyUnpromised})
	}
}

// holdsBack reports whether a claimant in pool p must wait behind the tickets that the scan has skipped, whichever
// contract its seats would be charged to.
func (q *queueScan) holdsBack(p *Pool, claimant Claimant) bool {
	queue := q.queueOf(p)
	if queue.holdsBack(claimant, q.tables.freeInReservation(p, claimant)) {
		return true // by this pool's blockedLanes, poolFull or reservationsCompete
	}
	if q.tables.takesRoomOf(queue.reservationsNeedingRoom, p, claimant) {
		return true // the remaining room is kept for tickets that wait for a named resource
	}
	return q.countAheadInOtherPools(p, claimant) > 0 // reads scarceProducts; today FitSeats checks the claims
}

// makeOffer keeps seats of a pool for a waiting ticket, which leaves all other queues. An offer without seats is an
// invitation to share a seat that is already in use.
func (s *State) makeOffer(p *Pool, ticket *Ticket, seats SeatCount) *Ticket {
	if ticket.choice != nil {
		// The ticket named no pool, so it may be waiting in several. Keep it in p alone.
		const noContractStart = 0 // nor does it wait for a future contract to make more pools available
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
