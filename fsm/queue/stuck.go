package queue

import (
	"slices"

	"github.com/licet/licet/fsm/pools"
)

// StuckTickets remembers tickets that have to wait. Each speaks for the later ones like it, which have the same lane,
// user and size, so that those needn't be decided.
type StuckTickets struct {
	tables *Tables
	pool   *pools.Pool
	known  map[likeness]bool
}

type likeness struct {
	lane  lane
	user  string
	count uint64
	list  waitList // a list on which the later tickets must be too
}

// NewStuckTickets returns an empty set for the tickets of a pool.
func (t *Tables) NewStuckTickets(p *pools.Pool) StuckTickets {
	return StuckTickets{t, p, map[likeness]bool{}}
}

func (x StuckTickets) likeness(ticket *Ticket, list waitList) likeness {
	return likeness{x.tables.laneKeyOf(x.pool, ticket).lane(), ticket.Ask.User, ticket.Ask.Count, list}
}

// Add records a ticket that waits for seats, or for an earlier ticket.
func (x StuckTickets) Add(ticket *Ticket) { x.known[x.likeness(ticket, waitList{})] = true }

// AddForCounter records a ticket that waits for room in one counter.
func (x StuckTickets) AddForCounter(ticket *Ticket, c pools.LimitCounter) {
	x.known[x.likeness(ticket, newWaitCounter(x.pool, c).list())] = true
}

// AddForAllCounters records a ticket that speaks only for those with exactly its counters.
func (x StuckTickets) AddForAllCounters(ticket *Ticket) {
	var cohort waitList
	if w := x.tables.waiterAt(x.pool.ID, ticket.Turn()); w != nil {
		cohort = w.list(cohortLevel)
	}
	x.known[x.likeness(ticket, cohort)] = true
}

// Covers reports whether a recorded ticket speaks for this one.
func (x StuckTickets) Covers(ticket *Ticket) bool {
	key := x.likeness(ticket, waitList{})
	isKnownOn := func(list waitList) bool {
		key.list = list
		return x.known[key]
	}
	if isKnownOn(waitList{}) {
		return true
	}

	w := x.tables.waiterAt(x.pool.ID, ticket.Turn())
	isFull := func(c waitCounter) bool { return isKnownOn(c.list()) }
	return w != nil && (isKnownOn(w.list(cohortLevel)) || slices.ContainsFunc(w.counters, isFull))
}
