package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// No request may get a seat that an earlier ticket could use, but a ticket must not block seats that it can't use (rule
// Q1). Suppose that Ann's ticket needs 3 seats of cad while 2 are free. A queueScan skips it, but holds back Bob's
// later request for 1 seat, or Ann might never get her 3:
//
//	Ann lacks                  recorded in    later requests may not take
//	seats of cad in the pool   blockedLanes   cad in this pool (*)
//	room in the whole pool     poolFull       any product in this pool (*)
//	seats in the contracts     earmarks       the contracts' seats that Ann needs, in any pool
//
// (*) A request still gets reserved seats that Ann could not use.

// queueScan walks the queues of pools that compete for a contract's seats. It visits the first ticket of each lane, its
// head, in the order of their turns.
type queueScan struct {
	tables *Tables
	heads  []laneHead
	// queues is sorted by pool id. contracts has the contracts whose queues are all there.
	queues    []*scannedQueue
	contracts map[string]bool
	earmarks  earmarks
	scarcity
	// walkedTo and offer are the argument and the result of the last call of nextOffer.
	walkedTo queue.Turn
	offer    possibleOffer
}

type laneHead struct {
	queue.LaneKey
	queue *scannedQueue
	// standsForLane is set until openLane has run. The key is then the lane's first, which a limit may hold back.
	standsForLane bool
}

type scannedQueue struct {
	pool     *pools.Pool
	limits   queue.LimitQueue
	products map[string]bool // those whose lanes are in the scan
	// hasAllProducts is set once all waiting products are in the scan, and hasAllPools once all competing queues are.
	hasAllProducts, hasAllPools bool
	blocks
}

// blocks says which later requests the skipped tickets of one pool hold back.
type blocks struct {
	poolFull            bool
	blockedLanes        []productLane
	reservationsCompete bool // a ticket waits for a seat that several reservations compete for
	resourceWaits       []resourceWait
}

type productLane struct{ product, reservation string }

// possibleOffer is an offer that a pool could make. ticket is nil if there is none.
type possibleOffer struct {
	ticket *queue.Ticket
	pool   *pools.Pool
	placement
}

// nextOffer finds the first ticket before a turn that can get seats now, and records what the tickets before it hold
// back. Several requests can share a scan, for as long as the tables don't change.
func (q *queueScan) nextOffer(before queue.Turn) possibleOffer {
	if q.walkedTo != before {
		q.walkedTo, q.earmarks, q.scarcity = before, nil, nil
		for _, scanned := range q.queues {
			scanned.blocks = blocks{}
		}
		q.offer = q.walk()
	}
	return q.offer
}

func (q *queueScan) walk() possibleOffer {
	t := q.tables
	for head := range q.headsWithEffect {
		scanned := head.queue
		ticket := t.TicketTable().Row(head.ID)
		c := t.claimInQueue(scanned.pool, ticket.Ask, head.Reservation)
		passable := t.MayBePassed(scanned.pool, ticket)
		short := t.resourceShortage(c)
		if short != nil || pools.Selects(c.Ask) && scanned.withholdsResources(c) {
			// While Ann waits for a rig with CAN, Bob may have a plain one. A wait for a repair holds nothing back.
			if !passable && (short == nil || short.Code == refusals.SeatInUse) {
				scanned.awaitResources(c)
			}
			continue
		}
		if q.holdsBack(c) {
			if !passable {
				scanned.block(c, false)
			}
			continue
		}
		earlier := q.earmarks.without(ticket)
		placed, shortage := t.findSeats(c, earlier, min(t.roomInLimits(c), scanned.limits.MaxWeight(c.Ask, head.Turn)))
		if shortage == nil && !t.TicketExpired(ticket) {
			placed.heldBack = scanned.heldBackFrom(c)
			return possibleOffer{ticket, scanned.pool, placed}
		}
		if !passable {
			q.skip(head, c, earlier, shortage)
		}
	}
	return possibleOffer{}
}

// headsWithEffect yields the heads that a walk must look at, given what it has recorded so far.
func (q *queueScan) headsWithEffect(yield func(laneHead) bool) {
	for i := 0; i < len(q.heads) && q.heads[i].Compare(q.walkedTo) < 0; {
		switch head := q.heads[i]; {
		case head.hasNoEffect(), q.tables.isPassedOver(head):
			i++
		case head.standsForLane:
			q.openLane(i)
		case !yield(head):
			return
		default:
			i++
		}
	}
}

// hasNoEffect reports whether a ticket can get nothing, and would hold back no more than the tickets before it.
func (h laneHead) hasNoEffect() bool {
	return h.queue.pool.Product(h.Product) == nil ||
		h.queue.poolFull && h.Reservation == "" && !h.Kind.Selects()
}

// isPassedOver reports whether a lane's tickets may be passed, and the pool lacks room even for their cheapest seats.
func (t *Tables) isPassedOver(head laneHead) bool {
	p := head.queue.pool
	if p.PassFor == 0 || !t.HasRule(rules.CommandsReachFewTickets) {
		return false
	}

	room := contracts.Excess(p.Size, t.UseOf(p).Used)
	fits := func(c *contracts.Contract) bool {
		return max(head.Kind.Seats, 1)*max(c.Doc.Terms[head.Product].Cost, 1) <= room
	}
	first := t.TicketTable().Row(head.ID)
	return t.MayBePassed(p, first) && !slices.ContainsFunc(t.ContractsOfPool(p), fits)
}

// skip records what a ticket that gets no seats holds back. shortage is nil if the ticket has merely expired.
func (q *queueScan) skip(head laneHead, c *Claim, earlier earmarks, shortage *Shortage) {
	scanned := head.queue
	if q.tables.isOverbooked(scanned.pool) && c.fitsReservation(q.tables) {
		// The reservation has room only on paper: say, two teams have reserved 2 rigs each, and 3 are in service. The
		// teams must then take turns.
		scanned.reservationsCompete = true
	}
	switch {
	case shortage == nil:
		// The ticket hides the rest of its lane from the scan, so keep the seats until an Expire command removes it.
		scanned.block(c, true)
	case shortage.Code != refusals.QuantityReached, q.noteScarcity(c, shortage):
		scanned.block(c, shortage.wholePool)
	default:
		// Later requests may be able to use the pool's other contracts.
		if len(scanned.pool.MoreContracts) == 0 {
			scanned.block(c, shortage.wholePool)
		}
		for _, mark := range earlier.madeBy(c, head.ID) {
			// The tickets for hundreds of products may all wait for the same units.
			isOnUnits := mark.line != c.Ask.Product && q.tables.HasRule(rules.CommandsReachFewTickets)
			if !isOnUnits || !slices.ContainsFunc(earlier, mark.repeats) {
				q.earmarks = append(q.earmarks, mark)
			}
		}
	}
}

func (q *scannedQueue) block(c *Claim, wholePool bool) {
	q.blockedLanes = append(q.blockedLanes, productLane{c.Ask.Product, c.reservation})
	q.poolFull = q.poolFull || wholePool
}

// holdsBack reports whether a claim must wait behind the skipped tickets, whichever contract it would use.
func (q *queueScan) holdsBack(c *Claim) bool {
	scanned := q.scannedFor(c)
	rivals := make([]string, 0, 8)
	for _, lane := range scanned.blockedLanes {
		if lane.product == c.Ask.Product {
			rivals = append(rivals, lane.reservation)
		}
	}
	blocked := scanned.poolFull || len(rivals) > 0
	t := q.tables
	if pools.IsSet(c.reservation) && c.givesBack != nil && c.givesBack.Lingering {
		t = c.withoutOwnSeats() // the user's lingering seats leave their reservations (rule K3)
	}
	if c.fitsReservation(t) {
		blocked = scanned.reservationsCompete || len(rivals) > 0 && !c.fitsReservation(t, rivals...)
	}
	return blocked || scanned.withholdsRoom(c) || scanned.withholdsResources(c) || q.countAheadInOtherPools(c) > 0
}

// scannedFor returns what the scan has found in a claim's pool.
func (q *queueScan) scannedFor(c *Claim) *scannedQueue {
	if i, found := q.findPool(c.pool.ID); found {
		return q.queues[i]
	}
	return new(scannedQueue)
}

// scanTicketsAhead also reports whether the claim must wait because an earlier ticket is about to get seats.
func (c *Claim) scanTicketsAhead() (scan *queueScan, offerIsDue bool) {
	scan = c.sharedScan
	if scan == nil {
		scan = c.tables.scanQueues(c.pool, c.Ask.Product)
	}
	before := queue.LastTurn
	if c.Ticket != nil || c.Ask.HeadStart > 0 {
		before = c.turn()
	}

	// A new request normally finds no ticket that could be served, because every command ends by serving the queues.
	// The exception is a contract that has just begun, which no command has applied to the pool yet.
	offer := scan.nextOffer(before)
	return scan, offer.ticket != nil && (c.Ticket != nil || offer.pool.ID == c.pool.ID && c.tables.StockIsDue(c.pool))
}

func (q *queueScan) sortHeads() { slices.SortFunc(q.heads, q.compareHeads) }

func (q *queueScan) compareHeads(a, b laneHead) int {
	if a.ID == b.ID {
		return q.tables.ComparePools(a.queue.pool, b.queue.pool)
	}
	return a.Compare(b.Turn)
}

func (q *queueScan) findPool(pool uint64) (int, bool) {
	return slices.BinarySearchFunc(q.queues, pool,
		func(b *scannedQueue, id uint64) int { return cmp.Compare(b.pool.ID, id) })
}

// earmark keeps later requests from taking the seats of a contract that a ticket waits for (rule Q1). It has no amount.
//
// Suppose that the pools east and west both use contract A, which has 3 free seats, one of them promised to west. A
// ticket in east needs 3, but can get only 2, so it earmarks A. Later requests in east then get nothing, and those in
// west only its promised seat.
type earmark struct {
	ticketID, pool uint64
	reservation    string
	contract       *contracts.Contract
	line           string // the requested product, or the one whose units pay for it
	// coversPromises is true if even the seats that are promised to other pools are earmarked. That happens only if the
	// contract can't keep its promise to the ticket's own pool, or if the earmark is on a product's seats, and the
	// pools were promised only its units.
	coversPromises bool
}

// repeats reports whether another ticket's earmark is on the same seats.
func (mark *earmark) repeats(other earmark) bool {
	other.ticketID = mark.ticketID
	return *mark == other
}

// earmarks are in the order of the queue.
type earmarks []earmark

// madeBy returns the earmarks of a ticket that lacks seats, behind those in list: one for each usable contract.
func (list earmarks) madeBy(c *Claim, ticketID uint64) (made earmarks) {
	// What the ticket is short of depends on the earlier earmarks. Whether a contract can keep its promise doesn't.
	left := c.sources()
	if len(left) > 0 && left[0].unitLine != "" {
		left = slices.Clone(left)
		list.deductFrom(c.tables, c, left)
	}

	i := 0
	for group := range left.groups {
		needed := group.amountNeeded(c.Ask)
		line := c.Ask.Product
		freeUnits := lists.Sum(group, func(src source) uint64 { return src.freeInLine })
		if group[0].unitLine != "" && needed > freeUnits {
			line = group[0].unitLine // so that no other product can take the units
		}
		for _, src := range c.sources()[i : i+len(group)] {
			promiseBroken := src.free[overdraftTier] < min(src.unusedPromise, needed)
			made = append(made, earmark{ticketID, c.pool.ID, c.reservation, src.Contract, line, promiseBroken})
			if c.tables.needsLastSeats(src, c.Ask) {
				made = append(made, earmark{ticketID, c.pool.ID, c.reservation, src.Contract, c.Ask.Product, true})
			}
		}
		i += len(group)
	}
	return made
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

// without leaves out a ticket's own earmarks, the last in the list, so that it doesn't block itself in another pool.
func (list earmarks) without(ticket *queue.Ticket) earmarks {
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
	i := -1
	for at := range list {
		mark := &list[at]
		i = mark.findIn(available, c.Ask.Product, i+1) // a ticket's earmarks mostly have the order of the sources
		samePool := mark.pool == c.pool.ID
		if i < 0 || samePool && c.fitsReservation(t, mark.reservation) {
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
			lastCounted = *mark
		}
	}
	// A request waits rather than take overdraft while bought seats are kept for a ticket (rule U1).
	if boughtSeatWithheld && heldBack {
		withholdOverdraft(available)
	}
	return aheadInOtherPools, heldBack
}

// findIn returns the position of the source that the earmark covers, or -1. It tries the likely position first.
func (mark *earmark) findIn(list sources, product string, likely int) int {
	i := likely
	if i >= len(list) || list[i].Contract != mark.contract {
		for i = len(list) - 1; i >= 0 && list[i].Contract != mark.contract; {
			i--
		}
	}
	if i < 0 || mark.line != product && mark.line != list[0].unitLine {
		return -1
	}
	return i
}

// leaveOf returns the most that the earmarks would leave a claim of a group, even if all leases moved away.
func (list earmarks) leaveOf(t *Tables, c *Claim, group sources) uint64 {
	if len(list) == 0 {
		return pools.NoLimit
	}
	emptied := slices.Clone(group)
	for i, src := range emptied {
		emptied[i].free = [tierCount]uint64{src.capacity, src.capacity, src.capacity}
		emptied[i].unusedPromise = c.pool.PromiseIn(src.Key(), cmp.Or(src.unitLine, c.Ask.Product))
	}
	list.deductFrom(t, c, emptied)
	return emptied.free(overdraftTier)
}

func withholdOverdraft(list sources) {
	for i, src := range list {
		list[i].free[overdraftTier] = min(src.free[overdraftTier], max(src.free[boughtTier], src.unusedPromise))
	}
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
