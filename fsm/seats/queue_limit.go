package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// limitQueue works out the room that a pool's tickets keep in its limits, so that later requests can't overtake them
// for ever (rule W3). If a user with a limit of 4 seats holds 2 and has a ticket for 3, their later request for 1 has
// to wait: 2 used + 3 kept + 1 is more than 4.
//
// Kept room doesn't add up: behind tickets for 2, 1 and 3 seats, a request must leave room for 3. A limitQueue
// remembers what it has worked out, so the tables must not change while it is in use.
type limitQueue struct {
	tables   *Tables
	pool     *Pool
	counters map[uint64]*counterRoom // by the counter's list
	weights  map[uint64]*askWeights  // by the waiters' ask
}

type askWeights struct {
	claim  *Claim
	byRoom map[uint64]uint64
}

type counterRoom struct {
	room uint64
	// kept covers the sets on the counter's list whose first tickets are before readUpTo.
	kept     []keptRoom
	readUpTo turn
}

func (l *limitQueue) lookUp(c waitCounter) *counterRoom {
	if l.counters == nil {
		l.counters = map[uint64]*counterRoom{}
	}
	known := l.counters[c.list]
	if known == nil {
		known = &counterRoom{room: l.tables.roomInCounter(c)}
		l.counters[c.list] = known
	}
	return known
}

type keptRoom struct {
	turn   turn
	weight uint64
}

// blocks reports whether a request would take room that an earlier ticket keeps.
func (l *limitQueue) blocks(ask *fsmpb.Checkout, askTurn turn) bool {
	room := l.roomLeft(ask, askTurn)
	return room != noLimit && l.tables.weightInQueue(l.pool, ask, l.maxWeight(ask, askTurn)) > room
}

// tightest returns the counter because of which blocks is true.
func (l *limitQueue) tightest(ask *fsmpb.Checkout, askTurn turn) LimitCounter {
	counters := l.tables.RequesterOf(l.pool, ask).LimitCounters(ask.Product)
	left := func(c LimitCounter) uint64 { return l.roomLeftIn(c.forWaiting(l.pool), ask.Count, askTurn) }
	return slices.MinFunc(counters, func(a, b LimitCounter) int { return cmp.Compare(left(a), left(b)) })
}

// maxWeight is roomLeft as a bound for findSeats, which matters only if a request can get seats of different weights.
func (l *limitQueue) maxWeight(ask *fsmpb.Checkout, askTurn turn) uint64 {
	if !l.tables.costsMayDiffer(l.pool) || !l.tables.HasRule(rules.TicketsKeepRoomAtAnyCost) {
		return noLimit
	}
	return l.roomLeft(ask, askTurn)
}

func (l *limitQueue) roomLeft(ask *fsmpb.Checkout, askTurn turn) uint64 {
	room := uint64(noLimit)
	if len(l.pool.Limits) == 0 || l.tables.UseOf(l.pool).Waiting == 0 {
		return room
	}
	r := l.tables.RequesterOf(l.pool, ask)
	if l.isAmple(r.roomFor(ask.Product), ask.Count) {
		return room
	}
	for _, c := range r.waitCounters(ask.Product) {
		room = min(room, l.roomLeftIn(c, ask.Count, askTurn))
	}
	return room
}

// roomLeftIn returns the room that earlier tickets leave a request in a counter, or noLimit if they don't matter.
func (l *limitQueue) roomLeftIn(c waitCounter, count uint64, askTurn turn) uint64 {
	left, known := uint64(noLimit), l.lookUp(c)
	if !l.tables.HasRule(rules.TicketsKeepTheirRoom) || l.isAmple(known.room, count) {
		return left
	}

	if known.readUpTo.compare(askTurn) < 0 {
		known.kept, known.readUpTo = l.keptIn(c, known, askTurn), askTurn
	}
	for _, kept := range known.kept {
		if kept.turn.compare(askTurn) < 0 {
			left = min(left, contracts.Excess(known.room, kept.weight))
		}
	}
	return left
}

// isAmple reports whether a counter's room is enough for a number of seats, whatever a ticket keeps.
func (l *limitQueue) isAmple(room, count uint64) bool {
	return l.tables.countsSeats(l.pool) && room >= count+l.tables.largestTicket(l.pool)
}

// keptIn extends what is known of the room that tickets keep in a counter, up to a turn. Of those that keep the same,
// the first is enough, and none matters behind one that keeps all the room.
func (l *limitQueue) keptIn(c waitCounter, known *counterRoom, before turn) []keptRoom {
	t, list, room := l.tables, known.kept, known.room
	test := func(w *waiter) levels {
		weight, failed := l.keeps(w, c)
		if !failed[ticketLevel] {
			list = append(list, keptRoom{w.turn, weight})
		}
		if c.level == userLevel && t.costsMayDiffer(l.pool) && !failed[classLevel] {
			return levels{cohortLevel: true, ticketLevel: true} // the user's tickets may weigh more on other hosts
		}
		return failed
	}
	for first := range t.waitersFrom(l.pool.ID, c.list, known.readUpTo) {
		search := waiterSearch{tables: t, test: test, steps: math.MaxInt}
		switch last := len(list) - 1; {
		case first.compare(before) >= 0,
			last >= 0 && list[last].weight >= room && list[last].turn.compare(first.turn) < 0:
			return list
		case !test(first)[ticketLevel]:
		case c.level == classLevel:
			search.inClass(first)
		default:
			search.inList(first.pool, first.sets[c.level], c.level, cohortLevel)
		}
	}
	return list
}

// waitsForOtherCause reports whether a ticket keeps no room in a counter, because room is not what it waits for.
func (l *limitQueue) waitsForOtherCause(w *waiter, c waitCounter) bool {
	t, p := l.tables, l.pool
	if p.PassFor == 0 && len(p.Seats) == 0 {
		return false
	}
	ticket, _ := t.TicketTable.Get(w.id)
	// The check-in of the resource that the ticket names will free room in its holder's counters.
	holder := t.leaseOnResource(p, ticket.Ask)
	return t.MayBePassed(p, ticket) || t.awaitedRepair(p, ticket) != nil ||
		holder != nil && slices.Contains(t.HolderOf(p, holder).waitCounters(holder.Product), c)
}

// keeps returns the room that a ticket keeps in one of its counters. It keeps none if a narrower counter is full, so
// that a user at their personal limit doesn't hold up their group.
func (l *limitQueue) keeps(w *waiter, c waitCounter) (weight uint64, failed levels) {
	at := slices.Index(w.counters, c)
	if at < 0 || l.pool.Product(w.product) == nil || l.waitsForOtherCause(w, c) {
		failed.add(classLevel)
		return 0, failed
	}

	widerRoom := uint64(noLimit)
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

// weightOf is weightWithin for a waiter.
func (l *limitQueue) weightOf(w *waiter, room uint64) uint64 {
	t := l.tables
	if l.pool.Stock == nil || t.countsSeats(l.pool) {
		return w.count
	}

	if l.weights == nil {
		l.weights = map[uint64]*askWeights{}
	}
	known := l.weights[w.ask]
	if known == nil {
		ticket, _ := t.TicketTable.Get(w.id)
		known = &askWeights{claim: t.claimInQueue(l.pool, ticket.Ask, w.reservation)}
		l.weights[w.ask] = known
	}
	if !known.claim.mayWeighMoreThan(room) {
		return known.claim.weight
	}

	if known.byRoom == nil {
		known.byRoom = map[uint64]uint64{}
	}
	if known.byRoom[room] == 0 {
		known.byRoom[room] = t.weightWithin(known.claim, room)
	}
	return known.byRoom[room]
}

// lacksRoom finds the counters that a ticket would exceed, or in which it would take an earlier ticket's room.
func (l *limitQueue) lacksRoom(w *waiter) (failed levels) {
	for _, c := range w.counters {
		room := l.lookUp(c).room
		left := room
		if room >= w.count {
			left = min(room, l.roomLeftIn(c, w.count, w.turn))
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
func (l *limitQueue) firstWithRoom(from waiterKey) (_ turn, found bool) {
	t := l.tables
	start := t.waiterAt(from.pool, from.turn)
	if start == nil {
		return from.turn, true // the pool has no limits
	}
	if !t.HasRule(rules.QueuesAreServedLast) || len(l.pool.MoreContracts) > 0 && from.kind == (askKind{}) {
		return l.firstOfEarlierTickets(from)
	}

	search := waiterSearch{tables: t, test: func(w *waiter) levels {
		failed := l.lacksRoom(w)
		if w.compare(from.turn) < 0 {
			failed.add(ticketLevel)
		}
		return failed
	}}
	for first := range t.waitersOn(from.pool, start.lane) {
		if search.hasFoundBefore(first) {
			break
		}
		if from.count == 0 || from.count == first.count {
			search.inClass(first)
		}
	}
	if search.found == nil {
		return turn{}, false
	}
	return search.found.turn, true
}
