package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file decides which ticket (a request that waits in a queue) gets the next free seats. No request may get a seat
// that an earlier ticket could use, but a ticket must not block seats that it can't use (rule Q1).
//
// Tickets that compete for the same seats form a lane: they have the same pool, product and reservation. Normally only
// a lane's first ticket, its head, can be next. A queueScan visits the heads in order until one can get seats. For each
// head that it skips, it records which later requests must wait as well: they are "held back". For example, a
// ticket that needs 3 seats while 2 are free holds back a later request for 1 seat, or it might never get its 3.
//
// A claimant is a request or ticket that wants seats. A turn is a ticket's place in the queue. A ticket is passable
// while its pool lets later requests overtake it (PassFor, rule Q6), and then holds nobody back.

// scannedQueue is what a scan knows about one pool's queue: which later requests the skipped tickets hold back.
type scannedQueue struct {
	pool *Pool
	// poolFull is true if a ticket waits because the pool is full. That holds back every later request.
	poolFull bool
	// blockedLanes lists the products and reservations that the earlier tickets wait for. They hold back only requests
	// for the same seats.
	blockedLanes []productLane
	// reservationsCompete is true if a ticket waits for a seat that several reservations compete for.
	reservationsCompete bool
	// reservationsNeedingRoom has the reservations of tickets that wait for a named resource, and also need room in the
	// pool.
	reservationsNeedingRoom []string
	// limits passes over the tickets that wait because of a limit for their user or group.
	limits limitQueue
}

// productLane names a product and one of its reservations. reservation is empty for unreserved seats.
type productLane struct{ product, reservation string }

// holdsBack reports whether a claimant must wait behind earlier tickets. freeReserved is the number of free seats
// in its reservation. If those are enough, only tickets in the same lane hold it back.
func (q *scannedQueue) holdsBack(claimant Claimant, freeReserved uint64) bool {
	if claimant.reservation != "" && claimant.count <= freeReserved {
		return q.reservationsCompete ||
			slices.Contains(q.blockedLanes, productLane{claimant.product, claimant.reservation})
	}
	sameProduct := func(lane productLane) bool { return lane.product == claimant.product }
	return q.poolFull || slices.ContainsFunc(q.blockedLanes, sameProduct)
}

// blockLane holds back the later requests that want the same seats as a claimant.
func (q *scannedQueue) blockLane(claimant Claimant) {
	q.blockedLanes = append(q.blockedLanes, productLane{claimant.product, claimant.reservation})
}

// blockForShortage is like blockLane, but holds back the other products too if the whole pool is short of seats.
func (q *scannedQueue) blockForShortage(claimant Claimant, shortage *Shortage) {
	q.blockLane(claimant)
	if shortage.wholePool {
		q.poolFull = true
	}
}

func (t *Tables) freeInReservation(p *Pool, claimant Claimant) uint64 {
	if claimant.reservation == "" {
		return 0
	}
	reserved := reservationNamed(p.Product(claimant.product), claimant.reservation).GetSeats()
	used := t.UseOf(p).ofProduct(claimant.product).reservedInUse.Get(claimant.reservation)
	return contracts.Excess(reserved, used)
}

// appendHeads appends to list the first waiting ticket of each lane of a pool, and those that may overtake it.
func (t *Tables) appendHeads(p *Pool, list []laneHead, queue *scannedQueue) []laneHead {
	// Each round searches the index for the next lane. maxUnseen is an upper bound for the tickets in the remaining
	// lanes. It is only an optimisation: at 0, no search is needed to learn that there are no more lanes.
	maxUnseen := t.UseOf(p).Waiting
	from := waiterKey{pool: p.ID}
	for maxUnseen > 0 {
		first := queue.limits.nextWaiter(t.waiters, from)
		if first.pool != p.ID {
			return list // the pool has no more lanes
		}
		list = append(list, laneHead{first, queue})
		if p.PassFor > 0 {
			list = t.appendPassingTickets(list, laneHead{first, queue})
		}
		if p.hasSingleLane(first.product) {
			maxUnseen -= t.UseOf(p).ofProduct(first.product).Waiting
		}
		// Continue after the end of this lane.
		from = waiterKey{pool: p.ID, product: first.product, reservation: first.reservation, kind: first.kind}
		from.turn = lastTurn
	}
	return list
}

// hasSingleLane reports whether all tickets for a product are sure to be in the same lane. Reservations, further
// contracts and shared resources (an "own" contract) can each split them into several.
func (p *Pool) hasSingleLane(productName string) bool {
	product := p.Product(productName)
	return product != nil && len(product.Reservations) == 0 && len(p.MoreContracts) == 0 &&
		!contracts.IsResourceContract(p.Contract)
}

// laneHead is the first ticket of a lane, with its pool's queue.
type laneHead struct {
	waiterKey
	queue *scannedQueue
}

// queueScan walks the queues of pools that compete for a contract's seats. It visits the head of
// each lane, in the order of their turns.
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

// scanQueues starts a scan of the queues of some pools. It includes the other pools of their contracts only
// where they compete for a product, so unrelated queues are not read.
func (t *Tables) scanQueues(pools ...*Pool) *queueScan {
	scan := &queueScan{tables: t}
	for _, p := range pools {
		var contestedProducts []string
		for _, product := range p.Products {
			if t.poolsCompete(p, product.Name) {
				contestedProducts = append(contestedProducts, product.Name)
			}
		}
		scan.addPool(p)
		if len(contestedProducts) == 0 {
			continue
		}
		scan.addContracts(p.Contracts(), func(other *Pool) bool {
			if t.Follows(rules.QueuesAreServedLast) {
				return true
			}
			// Earlier rules include the other pool only if either pool has several contracts or units (a Stock), or
			// if tickets wait there for a contested product.
			isAwaited := func(product string) bool { return t.UseOf(other).ofProduct(product).Waiting > 0 }
			return p.Stock != nil || other.Stock != nil || slices.ContainsFunc(contestedProducts, isAwaited)
		})
	}
	scan.sortHeads()
	return scan
}

// addContracts includes the pools of some contracts that pass the filter. A pool with several contracts brings
// in the queues of those, too.
func (q *queueScan) addContracts(contracts []string, include func(*Pool) bool) {
	for _, key := range contracts {
		if slices.Contains(q.contracts, key) {
			continue
		}
		q.contracts = append(q.contracts, key)
		for _, p := range q.tables.poolsWithQueue(key) {
			if include(p) {
				q.addPool(p)
				q.addContracts(p.Contracts(), include)
			}
		}
	}
}

func (t *Tables) poolsWithQueue(contract string) []*Pool { return t.poolsIn(t.queues, contract) }

// addPool includes a pool's queue in the scan, if the pool is active and has not ended.
func (q *queueScan) addPool(p *Pool) {
	if at, found := q.findPool(p.ID); !found && p.Active && !q.tables.PoolHasEnded(p) {
		queue := &scannedQueue{pool: p, limits: limitQueue{tables: q.tables, pool: p}}
		q.queues = slices.Insert(q.queues, at, queue)
		q.heads = q.tables.appendHeads(p, q.heads, queue)
	}
}

// sortHeads orders the heads by their turns. If one ticket is a head in several pools, the order of the pools decides.
func (q *queueScan) sortHeads() {
	slices.SortFunc(q.heads, func(a, b laneHead) int {
		if a.id == b.id {
			return q.tables.comparePools(a.queue.pool, b.queue.pool)
		}
		return a.compare(b.turn)
	})
}

// findPool returns the position of a pool in q.queues, which is sorted by pool id, and whether the pool is there.
func (q *queueScan) findPool(pool uint64) (int, bool) {
	return slices.BinarySearchFunc(q.queues, pool,
		func(b *scannedQueue, id uint64) int { return cmp.Compare(b.pool.ID, id) })
}

// queueOf returns a pool's queue, which is empty if the pool is not in the scan.
func (q *queueScan) queueOf(p *Pool) *scannedQueue {
	if i, found := q.findPool(p.ID); found {
		return q.queues[i]
	}
	return new(scannedQueue)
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
		claimant := q.tables.ClaimantOf(queue.pool, ticket.Ask, head.reservation)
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
	servedLast := q.tables.Follows(rules.QueuesAreServedLast) // false only while a cluster follows earlier rules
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
