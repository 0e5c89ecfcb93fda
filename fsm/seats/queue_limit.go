package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A pool's limits cap the seats of a user, a host or a group, with a counter for each. A ticket is a queued request,
// and its turn is its place in the queue.
//
// A waiting ticket keeps room for itself in its counters, so that later requests can't overtake it for ever (rule W3).
// For example, a user with a limit of 4 seats holds 2, and has a ticket for 3. Their later request for 1 seat has to
// wait, although it would fit within the limit: 2 used + 3 kept + 1 is more than 4.
//
// Kept room doesn't add up. A request is compared with each earlier ticket separately, so behind tickets for 2, 1 and 3
// seats, it must leave room for 3. The ticket for 1 never decides anything, and is not recorded.

// limitQueue works out the room that a pool's tickets keep. It reads the tickets lazily, only as far as the latest turn
// that it has been asked about.
type limitQueue struct {
	tables      *Tables
	pool        *Pool
	firstUnread turn
	// lastKeeper is the request of the last ticket that kept room. Equal requests right behind it, such as one user's
	// batch of jobs, would keep no further room, so keepRoom skips them.
	lastKeeper *fsmpb.Checkout
	// keptByCounter has the room that tickets keep in each counter, by the counter's key. Each entry of a list has a
	// later turn and a higher count than the one before it.
	keptByCounter map[string][]keptRoom
}

// keptRoom is the number of seats that the ticket with a given turn keeps in a counter.
type keptRoom struct {
	turn  turn
	count uint64
}

// blocks reports whether a request with the given turn would take room that an earlier ticket keeps. When log entries
// from before TicketsKeepTheirRoom are replayed, tickets keep none.
func (l *limitQueue) blocks(ask *fsmpb.Checkout, askTurn turn) bool {
	if len(l.pool.Limits) == 0 || !l.tables.HasRule(rules.TicketsKeepTheirRoom) {
		return false
	}
	l.readUntil(askTurn)
	if len(l.keptByCounter) == 0 {
		return false
	}
	count := l.roomNeededBy(ask)
	for _, counter := range l.tables.RequesterOf(l.pool, ask).LimitCounters(ask.Product) {
		key := counter.Key(l.pool)
		used, _ := l.tables.Tallies.Get(key)
		for _, kept := range l.keptByCounter[key] {
			if kept.turn.compare(askTurn) < 0 && used+kept.count+count > counter.Seats {
				return true
			}
		}
	}
	return false
}

// roomNeededBy returns how much a request would add to each of its counters if it took seats of its own, instead of
// sharing a seat that is already counted (noSharedSeat).
func (l *limitQueue) roomNeededBy(ask *fsmpb.Checkout) uint64 {
	var noSharedSeat holdingRef
	return l.tables.limitWeightOfAsk(l.pool, ask, noSharedSeat)
}

// readUntil records the room that the unread tickets before a turn keep.
func (l *limitQueue) readUntil(end turn) {
	l.tables.WaitingTickets.Keys.Ascend(ticketKey{pool: l.pool.ID, turn: l.firstUnread}, func(k ticketKey) bool {
		if k.pool != l.pool.ID || k.compare(end) >= 0 {
			return false
		}
		ticket, _ := l.tables.TicketTable.Get(k.id)
		l.keepRoom(ticket)
		l.firstUnread = turn{ms: k.ms, id: k.id + 1} // just after this ticket's turn
		return true
	})
}

// keepRoom records the room that a ticket keeps. It goes through the ticket's counters from the narrowest (one user)
// to the widest, and stops after the first that is full. So a user who waits because of their personal limit doesn't
// hold up the rest of their group.
func (l *limitQueue) keepRoom(ticket *Ticket) {
	t := l.tables
	p := l.pool
	if requestsCountAlike(p, ticket.Ask, l.lastKeeper) || p.Product(ticket.Ask.Product) == nil {
		return
	}
	if t.MayBePassed(p, ticket) || t.awaitedRepair(p, ticket) != nil {
		// A ticket keeps no room while others may overtake it, or while it waits for a resource that is out of service.
		return
	}
	l.lastKeeper = ticket.Ask
	count := l.roomNeededBy(ticket.Ask)
	counters := t.RequesterOf(p, ticket.Ask).LimitCounters(ticket.Ask.Product)
	slices.SortStableFunc(counters, func(a, b LimitCounter) int { return cmp.Compare(a.width(), b.width()) })
	freedByHolder := t.countersOfResourceHolder(p, ticket.Ask)
	for _, counter := range counters {
		key := counter.Key(p)
		if !slices.Contains(freedByHolder, counter) {
			l.keep(key, keptRoom{turn: ticket.turn(), count: count})
		}
		if used, _ := t.Tallies.Get(key); used+count > counter.Seats {
			return
		}
	}
}

// keep records room in a counter, unless an earlier ticket already keeps as much there.
func (l *limitQueue) keep(key string, room keptRoom) {
	list := l.keptByCounter[key]
	if len(list) > 0 && list[len(list)-1].count >= room.count {
		return
	}
	if l.keptByCounter == nil {
		l.keptByCounter = map[string][]keptRoom{}
	}
	l.keptByCounter[key] = append(list, room)
}

// width orders limits by how many requests they typically count together.
func (c LimitCounter) width() int {
	const collective = "" // one counter for everybody that the limit names
	return slices.Index([]string{EachPerson, EachMachine, EachGroup, collective}, c.Each)
}

// countersOfResourceHolder is for a request that names a particular resource, such as a test rig. It returns the
// counters of the resource's current holder. The request needs to keep no room in them, because the holder's checkin
// frees some.
func (t *Tables) countersOfResourceHolder(p *Pool, ask *fsmpb.Checkout) []LimitCounter {
	holder := t.leaseOnResource(p, ask)
	if holder == nil {
		return nil
	}
	return t.HolderOf(p, holder).LimitCounters(holder.Product)
}

// nextWaiter returns the first key at or after from in an index of waiting tickets, or the zero value. It skips the
// pool's tickets that a limit holds back.
func (l *limitQueue) nextWaiter(index store.Index[waiterKey], from waiterKey) (found waiterKey) {
	var lastSkipped *fsmpb.Checkout
	index.Keys.Ascend(from, func(w waiterKey) bool {
		limitsApply := len(l.pool.Limits) > 0 && w.pool == l.pool.ID
		if limitsApply {
			ticket, _ := l.tables.TicketTable.Get(w.id)
			// Thousands of one person's jobs can wait in a row. If the first is held back, so are the others.
			if requestsCountAlike(l.pool, ticket.Ask, lastSkipped) || l.holdsBack(ticket, w.turn) {
				lastSkipped = ticket.Ask
				return true
			}
		}
		found = w
		return false
	})
	return found
}

// holdsBack reports whether serving a ticket would exceed a limit, or take room that an earlier ticket keeps.
func (l *limitQueue) holdsBack(ticket *Ticket, ticketTurn turn) bool {
	var noSharedSeat holdingRef
	return l.tables.ticketExceedsLimit(l.pool, ticket, noSharedSeat) || l.blocks(ticket.Ask, ticketTurn)
}

// requestsCountAlike reports whether two requests compete for the same seats, and count the same in the same limits.
// b may be nil.
func requestsCountAlike(p *Pool, a, b *fsmpb.Checkout) bool {
	return b != nil && a.User == b.User && a.Client == b.Client && a.Machine == b.Machine &&
		a.Product == b.Product && a.Count == b.Count && a.Ip == b.Ip && a.Logins == b.Logins &&
		kindOfAsk(p, a) == kindOfAsk(p, b) &&
		slices.Equal(a.Groups, b.Groups) && slices.Equal(a.VouchedGroups, b.VouchedGroups)
}
