package queue

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// MaxPassing is the most tickets of a lane that are examined for passing its head. The smallest requests come first, so
// if the free seats are too few for those, they are also too few for the rest. It bounds searches among one user's
// tickets too.
const MaxPassing = 64

// MayBePassed reports whether later requests may take the free seats that are too few for a ticket (rule Q6). The pool
// allows this during the ticket's first PassFor seconds. A priority counts as time that the ticket has already waited,
// and a ticket that was moved to the front is never passed. So if a ticket may be passed, all behind it may be too.
func (t *Tables) MayBePassed(p *pools.Pool, ticket *Ticket) bool {
	waitedMs := t.Now.WallMs - ticket.SinceMs
	passableMs := (int64(p.PassFor) - int64(ticket.Ask.HeadStart)) * 1000
	return p.PassFor > 0 && waitedMs < passableMs && !ticket.WasMovedToFront()
}

// Turn is a ticket's position in every queue in which it waits. A ticket with priority 60 is placed as if it had
// arrived a minute earlier. Later requests can thus get ahead of a ticket only for a limited time, and nobody starves
// (rule Q8).
type Turn struct {
	// ms is arrivalsFromMs plus the ticket's TurnMs, which is its arrival on the lease clock, minus the priority.
	// TurnMs is 0 for tickets from before the cluster had priorities, and negative for those that were moved to the
	// front.
	ms int64
	ID uint64 // the ticket's id, which breaks ties
}

// arrivalsFromMs leaves room for the turns before any arrival.
const arrivalsFromMs = 1 << 53

// LastTurn comes after the turn of every ticket. The zero value comes before them all.
var LastTurn = Turn{math.MaxInt64, math.MaxUint64}

// Compare orders turns from the front of the queue to its end.
func (a Turn) Compare(b Turn) int { return cmp.Or(cmp.Compare(a.ms, b.ms), cmp.Compare(a.ID, b.ID)) }

// Turn returns the ticket's position in its queues.
func (t *Ticket) Turn() Turn { return Turn{arrivalsFromMs + t.TurnMs, t.ID} }

// InTurn orders tickets by their turns.
func InTurn(a, b *Ticket) int { return a.Turn().Compare(b.Turn()) }

// TurnMsOf returns the TurnMs of a ticket that begins now.
func (t *Tables) TurnMsOf(ask *fsmpb.Checkout) int64 {
	if !t.HasRule(rules.TicketsHavePriorities) {
		return 0
	}
	return max(0, t.Now.LeaseMs()-int64(ask.HeadStart)*1000)
}

// TurnOfNew returns the position that a request would get if it queued now.
func (t *Tables) TurnOfNew(ask *fsmpb.Checkout) Turn {
	return Turn{ms: arrivalsFromMs + t.TurnMsOf(ask), ID: math.MaxUint64}
}

// WasMovedToFront reports whether an administrator has given the ticket a turn before that of any arrival.
func (t *Ticket) WasMovedToFront() bool { return t.TurnMs < 0 }

// FrontOfQueue returns the first waiting tickets of a pool in queue order, each as it stands in this pool.
func (t *Tables) FrontOfQueue(p *pools.Pool, limit int) []*fsmpb.TicketStatus {
	return t.statusesIn(p, lists.UpTo(limit, t.ticketsUnder(t.waitingTickets, p, 0)))
}

// InQueueOrder is like FrontOfQueue, but begins with the offers, and skips some tickets.
func (t *Tables) InQueueOrder(p *pools.Pool, skip uint64, limit int) []*fsmpb.TicketStatus {
	var list []*Ticket
	for _, part := range []iter.Seq[*Ticket]{slices.Values(t.Offers(p)), t.ticketsUnder(t.waitingTickets, p, 0)} {
		for ticket := range part {
			if len(list) == limit {
				break
			}
			if skip > 0 {
				skip--
			} else {
				list = append(list, ticket)
			}
		}
	}
	return t.statusesIn(p, list)
}

// WaitingUsers returns the users who wait for a product in a pool, sorted.
func (t *Tables) WaitingUsers(p *pools.Pool, product string) []string {
	return store.KeysAfter(t.waitingUsers, waitingUserKey(p, product, ""))
}

func waitingUserKey(p *pools.Pool, product, user string) string {
	return p.Name + "\x00" + product + "\x00" + user
}

// FirstWaiting returns the ticket at the front of a pool's queue, which must not be empty.
func (t *Tables) FirstWaiting(p *pools.Pool) *Ticket {
	first, _ := store.FirstFrom(t.waitingTickets, ticketKey{pool: p.ID})
	return t.ticketTable.Row(first.ID)
}
