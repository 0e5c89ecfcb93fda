package queue

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// LimitQueue works out the room that a pool's tickets keep in its limits, so that later requests can't overtake them
// for ever (rule W3). If a user with a limit of 4 seats holds 2 and has a ticket for 3, their later request for 1 has
// to wait: 2 used + 3 kept + 1 is more than 4.
//
// Kept room doesn't add up: behind tickets for 2, 1 and 3 seats, a request must leave room for 3. A LimitQueue
// remembers what it has worked out, so the tables must not change while it is in use.
type LimitQueue struct {
	tables   *Tables
	scale    Scale
	pool     *pools.Pool
	counters map[string]*counterRoom // by the counter's key
	weights  map[weighing]func(room uint64) uint64
}

// Scale weighs requests. Where a seat's cost differs between contracts, that takes a search for seats.
type Scale interface {
	// WeightInQueue returns the weight of the seats that a request would get within its limits and MaxWeight.
	WeightInQueue(p *pools.Pool, ask *fsmpb.Checkout, maxWeight uint64) uint64
	// Weigher returns a function that gives a request's weight for the room in its limits.
	Weigher(p *pools.Pool, ask *fsmpb.Checkout, reservation string) func(room uint64) uint64
	// TicketExceedsLimit reports whether serving a ticket with seats of its own would exceed a limit.
	TicketExceedsLimit(p *pools.Pool, ticket *Ticket) bool
}

// NewLimitQueue returns the LimitQueue of a pool.
func (t *Tables) NewLimitQueue(p *pools.Pool, scale Scale) LimitQueue {
	return LimitQueue{tables: t, scale: scale, pool: p}
}

type counterRoom struct {
	room uint64
	// kept covers the sets on the counter's list whose first tickets are before readUpTo.
	kept     []keptRoom
	readUpTo Turn
}

func (l *LimitQueue) lookUp(c waitCounter) *counterRoom {
	if l.counters == nil {
		l.counters = map[string]*counterRoom{}
	}
	known := l.counters[c.key]
	if known == nil {
		known = &counterRoom{room: l.tables.roomInCounter(c)}
		l.counters[c.key] = known
	}
	return known
}

type keptRoom struct {
	turn   Turn
	weight uint64
}

// Blocks reports whether a request would take room that an earlier ticket keeps.
func (l *LimitQueue) Blocks(ask *fsmpb.Checkout, askTurn Turn) bool {
	room := l.roomLeft(ask, askTurn)
	return room != pools.NoLimit && l.scale.WeightInQueue(l.pool, ask, l.MaxWeight(ask, askTurn)) > room
}

// Tightest returns the counter because of which Blocks is true.
func (l *LimitQueue) Tightest(ask *fsmpb.Checkout, askTurn Turn) pools.LimitCounter {
	counters := l.tables.RequesterOf(l.pool, ask).LimitCounters(ask.Product)
	left := func(c pools.LimitCounter) uint64 { return l.roomLeftIn(newWaitCounter(l.pool, c), ask.Count, askTurn) }
	return slices.MinFunc(counters, func(a, b pools.LimitCounter) int { return cmp.Compare(left(a), left(b)) })
}

// MaxWeight is roomLeft as a bound for the seats, which matters only if a request can get seats of different weights.
func (l *LimitQueue) MaxWeight(ask *fsmpb.Checkout, askTurn Turn) uint64 {
	if !l.tables.CostsMayDiffer(l.pool) || !l.tables.HasRule(rules.TicketsKeepRoomAtAnyCost) {
		return pools.NoLimit
	}
	return l.roomLeft(ask, askTurn)
}

func (l *LimitQueue) roomLeft(ask *fsmpb.Checkout, askTurn Turn) uint64 {
	room := uint64(pools.NoLimit)
	if len(l.pool.Limits) == 0 || l.tables.UseOf(l.pool).Waiting == 0 {
		return room
	}
	r := l.tables.RequesterOf(l.pool, ask)
	if l.isAmple(l.tables.RoomFor(r, ask.Product), ask.Count) {
		return room
	}
	for _, c := range waitCounters(r, ask.Product) {
		room = min(room, l.roomLeftIn(c, ask.Count, askTurn))
	}
	return room
}

// roomLeftIn returns the room that earlier tickets leave a request in a counter, or NoLimit if they don't matter.
func (l *LimitQueue) roomLeftIn(c waitCounter, count uint64, askTurn Turn) uint64 {
	left, known := uint64(pools.NoLimit), l.lookUp(c)
	if !l.tables.HasRule(rules.TicketsKeepTheirRoom) || l.isAmple(known.room, count) {
		return left
	}

	if known.readUpTo.Compare(askTurn) < 0 {
		known.kept, known.readUpTo = l.keptIn(c, known, askTurn), askTurn
	}
	for _, kept := range known.kept {
		if kept.turn.Compare(askTurn) < 0 {
			left = min(left, contracts.Excess(known.room, kept.weight))
		}
	}
	return left
}

// isAmple reports whether a counter's room is enough for a number of seats, whatever a ticket keeps.
func (l *LimitQueue) isAmple(room, count uint64) bool {
	return l.tables.CountsSeats(l.pool) && room >= count+l.tables.largestTicket(l.pool)
}

// keptIn extends what is known of the room that tickets keep in a counter, up to a turn. Of those that keep the same,
// the first is enough, and none matters behind one that keeps all the room.
func (l *LimitQueue) keptIn(c waitCounter, known *counterRoom, before Turn) []keptRoom {
	t, list, room := l.tables, known.kept, known.room
	test := func(w *waiter) levels {
		weight, failed := l.keeps(w, c)
		if !failed[ticketLevel] {
			list = append(list, keptRoom{w.Turn, weight})
		}
		if c.level == userLevel && t.CostsMayDiffer(l.pool) && !failed[classLevel] {
			return levels{cohortLevel: true, ticketLevel: true} // the user's tickets may weigh more on other hosts
		}
		return failed
	}
	for first := range t.waitersFrom(l.pool.ID, c.list(), known.readUpTo) {
		search := waiterSearch{tables: t, test: test, steps: math.MaxInt}
		switch last := len(list) - 1; {
		case first.Compare(before) >= 0,
			last >= 0 && list[last].weight >= room && list[last].turn.Compare(first.Turn) < 0:
			return list
		case !test(first)[ticketLevel]:
		case c.level == classLevel:
			search.inClass(first)
		default:
			search.inList(first.Pool, first.list(c.level), c.level, cohortLevel)
		}
	}
	return list
}

// waitsForOtherCause reports whether a ticket keeps no room in a counter, because room is not what it waits for.
func (l *LimitQueue) waitsForOtherCause(w *waiter, c waitCounter) bool {
	t, p := l.tables, l.pool
	if p.PassFor == 0 && len(p.Seats) == 0 {
		return false
	}
	ticket := t.ticketTable.Row(w.ID)
	if t.MayBePassed(p, ticket) || t.OutageAwaitedBy(p, ticket) != nil {
		return true
	}
	if !pools.Selects(ticket.Ask) || ticket.Ask.Count > 1 {
		return false
	}

	// The check-in of a matching resource will free room in its holder's counters.
	freesRoom := func(holder *leases.Lease) bool {
		return slices.Contains(waitCounters(t.HolderOf(p, holder), holder.Product), c)
	}
	return slices.ContainsFunc(lists.UpTo(MaxPassing, t.LeasesOnResources(p, p.Matching(ticket.Ask))), freesRoom)
}

// keeps returns the room that a ticket keeps in one of its counters. It keeps none if a narrower counter is full, so
// that a user at their personal limit doesn't hold up their group.
func (l *LimitQueue) keeps(w *waiter, c waitCounter) (weight uint64, failed levels) {
	at := slices.Index(w.counters, c)
	if at < 0 || l.pool.Product(w.Product) == nil || l.waitsForOtherCause(w, c) {
		failed.add(classLevel)
		return 0, failed
	}

	widerRoom := uint64(pools.NoLimit)
	for _, wider := range w.counters[at:] {
		widerRoom = min(widerRoom, l.lookUp(wider).room)
	}
	for _, narrower := range w.counters[:at] {
		if room := l.lookUp(narrower).room; l.weightOf(w, min(room, widerRoom)) > room {
			failed.add(narrower.level)
		}
	}
	return l.weightOf(w, widerRoom), failed
}

// weightOf returns a waiter's weight for the room in its limits.
func (l *LimitQueue) weightOf(w *waiter, room uint64) uint64 {
	t := l.tables
	if l.pool.Stock == nil || t.CountsSeats(l.pool) {
		return w.count
	}

	if l.weights == nil {
		l.weights = map[weighing]func(uint64) uint64{}
	}
	weigh := l.weights[w.weighing]
	if weigh == nil {
		ticket := t.ticketTable.Row(w.ID)
		weigh = l.scale.Weigher(l.pool, ticket.Ask, w.Reservation)
		l.weights[w.weighing] = weigh
	}
	return weigh(room)
}

// lacksRoom finds the counters that a ticket would exceed, or in which it would take an earlier ticket's room.
func (l *LimitQueue) lacksRoom(w *waiter) (failed levels) {
	for _, c := range w.counters {
		room := l.lookUp(c).room
		left := room
		if room >= w.count {
			left = min(room, l.roomLeftIn(c, w.count, w.Turn))
		}
		if l.tables.HasRule(rules.TicketsKeepRoomAtAnyCost) {
			room = left
		}
		if l.weightOf(w, room) > left {
			failed.add(c.level)
		}
	}
	return failed
}

// firstWithRoom returns the first ticket of a lane that its limits let through, beginning with the ticket from. If
// from has a count, it looks only at the tickets for that number of seats.
func (l *LimitQueue) firstWithRoom(from LaneKey) (_ Turn, found bool) {
	t := l.tables
	start := t.waiterAt(from.Pool, from.Turn)
	if start == nil {
		return from.Turn, true // the pool has no limits
	}
	if !t.HasRule(rules.QueuesAreServedLast) || len(l.pool.MoreContracts) > 0 && from.Kind == (AskKind{}) {
		return l.firstOfEarlierTickets(from)
	}

	search := waiterSearch{tables: t, test: func(w *waiter) levels {
		failed := l.lacksRoom(w)
		if w.Compare(from.Turn) < 0 {
			failed.add(ticketLevel)
		}
		return failed
	}}
	for first := range t.waitersOn(from.Pool, start.siblings(classLevel)) {
		if search.hasFoundBefore(first) {
			break
		}
		if from.count == 0 || from.count == first.count {
			search.inClass(first)
		}
	}
	if search.found == nil {
		return Turn{}, false
	}
	return search.found.Turn, true
}

// FrontOfLane returns the head of a lane, given its first ticket, after the tickets that may pass it. It is empty if
// the limits let none through.
func (l *LimitQueue) FrontOfLane(first LaneKey) []LaneKey {
	head, found := l.firstWithRoom(first)
	if !found {
		return nil
	}
	return append(l.ticketsPassing(first.at(head)), first.at(head))
}

// ticketsPassing returns the tickets that may pass the head of a lane. If that needs 3 seats, they are the earliest
// ticket for 1 seat and the earliest for 2.
func (l *LimitQueue) ticketsPassing(head LaneKey) (list []LaneKey) {
	t := l.tables
	first := t.ticketTable.Row(head.ID)
	if !t.MayBePassed(l.pool, first) {
		return nil
	}

	cursor := head.at(Turn{})
	for range MaxPassing {
		cursor = l.nextBySize(cursor)
		if cursor.Pool == 0 {
			return list
		}
		switch ticket, _ := t.ticketTable.Get(cursor.ID); {
		case t.TicketExpired(ticket):
			cursor.ID++
		case ticket == first:
			return list // the remaining tickets need at least as many seats
		default:
			list = append(list, cursor)
			cursor.Turn = LastTurn // skip the other tickets for this number of seats
		}
	}
	return list
}

// nextBySize returns the next ticket of a lane in the order of sizes, or the zero value. It skips the tickets that
// would exceed a limit, or take room that an earlier ticket keeps.
func (l *LimitQueue) nextBySize(from LaneKey) LaneKey {
	index := l.tables.lanesBySize
	key, _ := store.FirstFrom(index, from)
	for ; key.Pool == from.Pool && key.lane() == from.lane(); key, _ = store.FirstFrom(index, key.at(LastTurn)) {
		if first, found := l.firstWithRoom(key); found {
			return key.at(first)
		}
	}
	return LaneKey{}
}

// ProductsDelayedBy returns the products whose tickets may gain or lose room in their limits when a requester takes or
// frees some seats, with "" for all. isTight is false if the requester's counters have room for any ticket.
func (t *Tables) ProductsDelayedBy(r *pools.Requester, product string, count uint64) (products []string, isTight bool) {
	// A counter delays nobody if it has room for this request, a ticket, and what an earlier ticket keeps.
	ample := count + 2*max(count, t.largestTicket(r.Pool))
	if t.RoomFor(r, product) >= ample {
		return nil, false
	}

	counters := waitCounters(r, product)
	for i := 0; i < len(counters); i++ {
		c := counters[i]
		if t.roomInCounter(c) >= ample {
			continue
		}
		for w := range t.waitersOn(r.Pool.ID, c.list()) {
			lists.AddOnce(&products, w.Product)
			// These tickets may start or stop keeping room in their wider counters.
			for _, wider := range w.counters[slices.Index(w.counters, c)+1:] {
				if wider.level == hostLevel && c.level == userLevel {
					return append(products, ""), true // the user's tickets may be on thousands of hosts
				}
				lists.AddOnce(&counters, wider)
			}
		}
	}
	return products, true
}
