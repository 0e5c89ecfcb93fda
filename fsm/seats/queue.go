package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This part decides which ticket (a request that waits in a queue) gets the next free seats. No request may get a seat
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

// A ticket (a queued request) that can't get its seats yet holds back the later requests that want the same seats. This
// file records which seats those are, while a queueScan goes through a pool's queue. A Claimant describes what a new or
// queued request wants. Tickets for the same product and reservation form a lane.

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

// freeInReservation returns the number of free seats in the claimant's reservation, or 0 if it has none.
func (t *Tables) freeInReservation(p *Pool, claimant Claimant) uint64 {
	if claimant.reservation == "" {
		return 0
	}
	reserved := reservationNamed(p.Product(claimant.product), claimant.reservation).GetSeats()
	used := t.UseOf(p).ofProduct(claimant.product).reservedInUse.Get(claimant.reservation)
	return contracts.Excess(reserved, used)
}

// turn is a ticket's place in every queue in which it waits. A priority (HeadStart) is a number of seconds: a ticket
// with priority 60 is placed as if it had arrived a minute earlier. Later requests can thus get ahead of a ticket only
// for a limited time, and nobody starves (rule Q8).
type turn struct {
	// ms is the time of arrival minus the priority, on the lease clock, which pauses while there is no leader. It is 0
	// for tickets from before the cluster had priorities, so those stay in front.
	ms int64
	// id is the ticket's id, which breaks ties.
	id uint64
}

// lastTurn comes after the turn of every ticket. The zero value comes before them all.
var lastTurn = turn{math.MaxInt64, math.MaxUint64}

func (a turn) compare(b turn) int { return cmp.Or(cmp.Compare(a.ms, b.ms), cmp.Compare(a.id, b.id)) }

func (t *Ticket) turn() turn { return turn{t.TurnMs, t.ID} }

// turnMsOf returns the time of the turn that a request gets if it comes now.
func (t *Tables) turnMsOf(ask *fsmpb.Checkout) int64 {
	if !t.HasRule(rules.TicketsHavePriorities) {
		return 0
	}
	return max(0, t.Now.LeaseMs()-int64(ask.HeadStart)*1000)
}

// turn returns the turn of the request's ticket, or the one that it would get.
func (r *Request) turn() turn {
	if ticket, ok := r.Tables.TicketTable.Get(r.TicketID); ok {
		return ticket.turn()
	}
	return turn{ms: r.Tables.turnMsOf(r.Ask), id: math.MaxUint64} // behind all tickets with the same time
}

// checkPriority denies a priority that neither the pool nor the caller's token allows. An existing ticket keeps
// its priority.
func (r *Request) checkPriority() *fsmpb.Refusal {
	allowed := r.pool.MaxHeadStart
	if r.apiToken != nil {
		allowed = max(allowed, r.apiToken.MaxPriority)
	}
	if r.Ask.HeadStart <= allowed || r.TicketID != 0 {
		return nil
	}
	return refusals.New(refusals.HeadStartTooLong,
		"pool", r.pool.Name, "asked", uint64(r.Ask.HeadStart), "max", uint64(allowed))
}

// priorityRefusal checks a ticket's priority before the ticket also joins the queue of pool p. If the ticket already
// waits in that queue, it keeps its priority.
func (t *Tables) priorityRefusal(p *Pool, ticket *Ticket) *fsmpb.Refusal {
	if ticket.Ask.HeadStart == 0 || slices.Contains(ticket.PoolIDs(), p.ID) {
		return nil
	}
	token, _ := t.TokenTable.Get(ticket.apiToken)
	r := &Request{Tables: t, Ask: ticket.Ask, pool: p, apiToken: token}
	return r.checkPriority()
}

// paceWeight is roughly the number of intervals between offers that a pace averages.
const paceWeight = 8

// queuePace measures how fast a pool's queue moves, as the moving mean of the intervals between offers (rule Q3). Only
// queueing and offers update it, so it costs an ordinary checkout nothing. It is immutable.
type queuePace struct {
	*fsmpb.PaceRecord
	store.Hashed
}

// Message returns the row's record for snapshots and the checksum.
func (x *queuePace) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindPace, x.PaceRecord
}

// startTimingQueue starts an interval when a ticket enters an empty queue, so that idle time does not count.
func (s *State) startTimingQueue(p *Pool) {
	old := s.paceOf(p.ID)
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: s.Now.LeaseMs(), MeanMs: old.MeanMs, Offers: old.Offers})
}

// timeOffer ends the current interval when an offer is made, and updates the moving mean.
func (s *State) timeOffer(p *Pool) {
	old := s.paceOf(p.ID)
	now := s.Now.LeaseMs()
	interval := now - old.SinceMs
	mean := interval
	if old.Offers > 0 {
		mean = old.MeanMs + (interval-old.MeanMs)/paceWeight
	}
	s.setPace(&fsmpb.PaceRecord{Pool: p.ID, SinceMs: now, MeanMs: mean, Offers: old.Offers + 1})
}

func (s *State) setPace(r *fsmpb.PaceRecord) {
	s.PaceTable.Set(&s.Checksum, r.Pool, &queuePace{PaceRecord: r})
}

func (t *Tables) paceOf(pool uint64) *fsmpb.PaceRecord {
	if x, ok := t.PaceTable.Get(pool); ok {
		return x.PaceRecord
	}
	return &fsmpb.PaceRecord{SinceMs: t.Now.LeaseMs()}
}

// estimateWaitMs estimates how long a ticket will wait for its offer. It returns 0 if the pool has never made an
// offer. If the current interval is already longer than the mean, it uses that interval instead.
func (t *Tables) estimateWaitMs(pool, ahead uint64) int64 {
	x := t.paceOf(pool)
	if x.Offers == 0 {
		return 0
	}
	intervalMs := max(x.MeanMs, t.Now.LeaseMs()-x.SinceMs, 1)
	return int64(ahead+1) * intervalMs //nolint:gosec // G115: a number of tickets is far below 2^63
}

// A ticket is a request that waits in a pool's queue until it is offered seats. Tickets are normally served in order,
// and a ticket's place is its turn. If the first ticket needs more seats than are free, a pool can let smaller requests
// pass it for a while.

// MaxPassing is the maximum number of tickets that one call of appendPassingTickets examines. It starts with the
// smallest requests, so if the free seats are too few for those, they are also too few for the rest.
const MaxPassing = 64

// MayBePassed reports whether later requests may take the free seats that are too few for a ticket (rule Q6). The pool
// allows this during the ticket's first PassFor seconds. A priority counts as time that the ticket has already waited.
// So if a ticket may be passed, all tickets behind it may be passed too.
func (t *Tables) MayBePassed(p *Pool, ticket *Ticket) bool {
	waitedMs := t.Now.WallMs - ticket.SinceMs
	passableMs := (int64(p.PassFor) - int64(ticket.Ask.HeadStart)) * 1000
	return p.PassFor > 0 && waitedMs < passableMs
}

// appendPassingTickets appends to list the tickets that may pass the first ticket of a lane. A lane is a set of tickets
// that compete for the same seats. If its first ticket needs 3 seats, the passers are the earliest ticket for 1 seat
// and the earliest for 2.
func (t *Tables) appendPassingTickets(list []laneHead, first laneHead) []laneHead {
	queue := first.queue
	firstTicket, _ := t.TicketTable.Get(first.id)
	if !t.MayBePassed(queue.pool, firstTicket) {
		return list
	}
	// Within a lane, the index WaiterCounts is sorted by the number of seats requested, and then by turn.
	cursor := waiterKey{pool: first.pool, product: first.product, reservation: first.reservation, kind: first.kind}
	for range MaxPassing {
		// Find the first ticket at or after the cursor that no limit for a user or group holds back.
		candidate := queue.limits.nextWaiter(t.WaiterCounts, cursor)
		if !candidate.sharesLaneWith(first.waiterKey) {
			break
		}
		cursor = candidate
		ticket, _ := t.TicketTable.Get(candidate.id)
		switch {
		case t.ticketExpired(ticket):
			cursor.id++ // Skip only this ticket, which is about to be removed.
		case ticket == firstTicket:
			return list // All remaining tickets need at least as many seats as the first one.
		default:
			list = append(list, laneHead{waiterKey: candidate, queue: queue})
			cursor.turn = lastTurn // Skip all other tickets for the same number of seats.
		}
	}
	return list
}

func (a waiterKey) sharesLaneWith(b waiterKey) bool {
	return a.pool == b.pool && a.product == b.product && a.reservation == b.reservation && a.kind == b.kind
}

// This part keeps a checkout from jumping the queue (rule Q1). For example, 2 seats are free, and Ann's ticket (her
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

// When a seat becomes free, a queueScan visits the tickets (queued requests) that could get it, in the order of their
// turns (their places in the queue). This file collects those tickets.
//
// A pool's tickets that compete for the same seats form a lane. If Ann and then Bob wait for cad, and Eve for sim,
// there are two lanes. The scan normally needs only the first ticket of each lane, its head: Ann's and Eve's. If
// another pool competes for the same contract's seats, its heads are needed too, because they may have waited longer.

// scanQueues starts a scan of the queues of some pools. If one of them competes with other pools for any product, the
// scan also includes all other queues of its contracts.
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
			// This is always true today. The flag stands for several changes to queues, not only the one in its name.
			if t.HasRule(rules.QueuesAreServedLast) {
				return true
			}
			// The rest only replays old log entries. They included the other pool only if either pool had several
			// contracts or counted units (a Stock), or if tickets waited there for a contested product.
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

// laneHead is the first ticket of a lane, with its pool's queue.
type laneHead struct {
	waiterKey
	queue *scannedQueue
}

// appendHeads appends to list the first waiting ticket of each lane of a pool, and those that may overtake it.
func (t *Tables) appendHeads(p *Pool, list []laneHead, queue *scannedQueue) []laneHead {
	// Each round searches the index for the next lane. maxUnseen is an upper bound for the tickets in the remaining
	// lanes. It is only an optimisation: at 0, no search is needed to learn that there are no more lanes.
	maxUnseen := t.UseOf(p).Waiting
	from := waiterKey{pool: p.ID}
	for maxUnseen > 0 {
		// queue.limits skips the tickets that are held back by a limit such as "2 seats for each user".
		first := queue.limits.nextWaiter(t.waiters, from)
		if first.pool != p.ID {
			return list // the pool has no more lanes
		}
		list = append(list, laneHead{first, queue})
		if p.PassFor > 0 {
			// The pool lets smaller requests overtake a head that asks for more seats than are free.
			list = t.appendPassingTickets(list, laneHead{first, queue})
		}
		if p.hasSingleLane(first.product) {
			maxUnseen -= t.UseOf(p).ofProduct(first.product).Waiting
		}
		// These four fields identify the lane, and lastTurn sorts after all its tickets.
		from = waiterKey{pool: p.ID, product: first.product, reservation: first.reservation, kind: first.kind}
		from.turn = lastTurn
	}
	return list
}

// hasSingleLane reports whether all tickets for a product are sure to be in the same lane. Reservations, further
// contracts and shared resources (such as test rigs) can each split them into several.
func (p *Pool) hasSingleLane(productName string) bool {
	product := p.Product(productName)
	return product != nil && len(product.Reservations) == 0 && len(p.MoreContracts) == 0 &&
		!contracts.IsResourceContract(p.Contract)
}
