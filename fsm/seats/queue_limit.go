package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// limitQueue works out the room that a pool's tickets keep in its limits, so that later requests can't overtake them
// for ever (rule W3). If a user with a limit of 4 seats holds 2 and has a ticket for 3, their later request for 1 has
// to wait: 2 used + 3 kept + 1 is more than 4.
//
// Kept room doesn't add up: behind tickets for 2, 1 and 3 seats, a request must leave room for 3. The tickets are read
// lazily, only as far as the latest turn in question.
type limitQueue struct {
	tables      *Tables
	pool        *Pool
	firstUnread turn
	// lastKeeper is the request of the last ticket that kept room. Equal requests right behind it, such as one user's
	// batch of jobs, would keep no more.
	lastKeeper *fsmpb.Checkout
	// keptByCounter has the room that tickets keep, by the counter's key. Each entry of a list has a later turn and a
	// higher weight than the one before it.
	keptByCounter map[string][]keptRoom
}

type keptRoom struct {
	turn   turn
	weight uint64
}

// roomLeft returns the most weight that the earlier tickets leave a request in its limits.
func (l *limitQueue) roomLeft(ask *fsmpb.Checkout, askTurn turn) uint64 {
	room := uint64(noLimit)
	if len(l.pool.Limits) == 0 || !l.tables.HasRule(rules.TicketsKeepTheirRoom) {
		return room
	}
	l.readUntil(askTurn)
	if len(l.keptByCounter) == 0 {
		return room
	}
	for _, counter := range l.tables.RequesterOf(l.pool, ask).LimitCounters(ask.Product) {
		key := counter.Key(l.pool)
		used, _ := l.tables.Tallies.Get(key)
		for _, kept := range l.keptByCounter[key] {
			if kept.turn.compare(askTurn) < 0 {
				room = min(room, contracts.Excess(counter.Seats, used+kept.weight))
			}
		}
	}
	return room
}

// maxWeight is roomLeft as a bound for findSeats, which matters only if a request can get seats of different weights.
func (l *limitQueue) maxWeight(ask *fsmpb.Checkout, askTurn turn) uint64 {
	if !l.tables.costsMayDiffer(l.pool) || !l.tables.HasRule(rules.TicketsKeepRoomAtAnyCost) {
		return noLimit
	}
	return l.roomLeft(ask, askTurn)
}

// blocks reports whether a request would take room that an earlier ticket keeps.
func (l *limitQueue) blocks(ask *fsmpb.Checkout, askTurn turn) bool {
	room := l.roomLeft(ask, askTurn)
	return room != noLimit && l.tables.weightInQueue(l.pool, ask, l.maxWeight(ask, askTurn)) > room
}

// readUntil records the room that the unread tickets before a turn keep.
func (l *limitQueue) readUntil(end turn) {
	l.tables.WaitingTickets.Keys.Ascend(ticketKey{pool: l.pool.ID, turn: l.firstUnread}, func(k ticketKey) bool {
		if k.pool != l.pool.ID || k.compare(end) >= 0 {
			return false
		}
		ticket, _ := l.tables.TicketTable.Get(k.id)
		l.keepRoom(ticket)
		l.firstUnread = turn{ms: k.ms, id: k.id + 1}
		return true
	})
}

// keepRoom records the room that a ticket keeps. It goes through the ticket's counters from the narrowest to the
// widest, and stops after the first that is full. So a user at their personal limit doesn't hold up their group.
func (l *limitQueue) keepRoom(ticket *Ticket) {
	t, p, ask := l.tables, l.pool, ticket.Ask
	if requestsCountAlike(p, ask, l.lastKeeper) || p.Product(ask.Product) == nil ||
		t.MayBePassed(p, ticket) || t.awaitedRepair(p, ticket) != nil {
		return
	}
	l.lastKeeper = ask
	weight := t.weightInQueue(p, ask, noLimit)
	counters := t.RequesterOf(p, ask).LimitCounters(ask.Product)
	width := func(c LimitCounter) int {
		return slices.Index([]string{EachPerson, EachMachine, EachGroup, ""}, c.Each)
	}
	slices.SortStableFunc(counters, func(a, b LimitCounter) int { return cmp.Compare(width(a), width(b)) })
	// The check-in of the resource that the ticket names will free room in its holder's counters.
	var freedByHolder []LimitCounter
	if holder := t.leaseOnResource(p, ask); holder != nil {
		freedByHolder = t.HolderOf(p, holder).LimitCounters(holder.Product)
	}
	if l.keptByCounter == nil {
		l.keptByCounter = map[string][]keptRoom{}
	}
	for _, counter := range counters {
		key := counter.Key(p)
		kept := l.keptByCounter[key]
		if !slices.Contains(freedByHolder, counter) && (kept == nil || kept[len(kept)-1].weight < weight) {
			l.keptByCounter[key] = append(kept, keptRoom{ticket.turn(), weight})
		}
		if used, _ := t.Tallies.Get(key); used+weight > counter.Seats {
			return
		}
	}
}

// nextWaiter returns the first key at or after from in an index of waiting tickets, or the zero value. It skips the
// pool's tickets that would exceed a limit, or take room that an earlier ticket keeps.
func (l *limitQueue) nextWaiter(index store.Index[waiterKey], from waiterKey) (found waiterKey) {
	var lastSkipped *fsmpb.Checkout
	index.Keys.Ascend(from, func(w waiterKey) bool {
		if len(l.pool.Limits) > 0 && w.pool == l.pool.ID {
			ticket, _ := l.tables.TicketTable.Get(w.id)
			// Thousands of one person's jobs can wait in a row. If the first is held back, so are the others.
			if requestsCountAlike(l.pool, ticket.Ask, lastSkipped) ||
				l.tables.ticketExceedsLimit(l.pool, ticket, holdingRef{}) || l.blocks(ticket.Ask, w.turn) {
				lastSkipped = ticket.Ask
				return true
			}
		}
		found = w
		return false
	})
	return found
}

// requestsCountAlike reports whether two requests compete for the same seats, and count the same in the same limits.
// b may be nil.
func requestsCountAlike(p *Pool, a, b *fsmpb.Checkout) bool {
	return b != nil && a.User == b.User && a.Client == b.Client && a.Machine == b.Machine &&
		a.Product == b.Product && a.Count == b.Count && a.Ip == b.Ip && a.Logins == b.Logins &&
		kindOfAsk(p, a) == kindOfAsk(p, b) &&
		slices.Equal(a.Groups, b.Groups) && slices.Equal(a.VouchedGroups, b.VouchedGroups)
}
