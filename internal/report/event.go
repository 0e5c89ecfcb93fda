package report

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// Event is something that happened to seats.
type Event struct {
	Kind Kind
	At   time.Time
	// Pool, Product and Site are where; Site is the pool's.
	Pool, Product, Site string
	User, Client        string
	// CostCentre and Groups are set for Taken. Seats are freed under the names that took them.
	CostCentre string
	Groups     []string
	// Repeats is how many equal refusals were folded into this one.
	Repeats uint64
	// Seats is by how many the seats in use changed, for Taken.
	Seats int64
	// earlierMs is seat time that has only now become known, for Taken (rule S10).
	earlierMs uint64
	// Code is why, for Denied, Queued and Moved.
	Code refusals.Code
	// Lease and Ticket are the numbers of what it is about, 0 if there is none.
	Lease, Ticket uint64
	// since is the ticket's arrival, for Moved.
	since time.Time
	// cost is the number of units per seat, for Granted and Denied. It is 0 if the row records none.
	cost uint64
	// ask is the request, as far as the row records it.
	ask *fsmpb.Checkout
	// lease is the new lease, for Granted.
	lease *fsmpb.LeaseRecord
	// definition is a pool as it is from now on; a deleted one goes with its last lease.
	definition *fsmpb.PoolRecord
	deleted    bool
	// carried is true for what a sheet repeats of earlier days.
	carried bool
}

// Kind says what happened.
type Kind int

// The kinds of events. Sheets store their numbers.
const (
	// Taken: the number of seats in use changed.
	Taken Kind = iota
	// Granted: a lease began.
	Granted
	// Denied: a checkout was refused.
	Denied
	// Queued: a checkout waits for a seat.
	Queued
	// Returned: a lease ended, or lingers from now on.
	Returned
	// Defined: a pool was created, changed, switched on or off.
	Defined
	// Dequeued: a ticket left the queue, with or without a seat.
	Dequeued
	// Moved: a ticket that named no pool has come from another pool's queue.
	Moved
	// used: somebody had seats for as many milliseconds as Seats says. Only sheets have it.
	used
	// queuedThere and dequeuedThere: a request entered or left a monitored server's own queue. It has no ticket.
	queuedThere
	dequeuedThere
)

// movedOn is the code of a ticket that leaves for another pool's queue, and takes its need along.
const movedOn refusals.Code = "moved"

// asQueued treats a ticket that has moved as having joined its new pool's queue when it arrived there.
func (e *Event) asQueued() *Event {
	if e.Kind == Moved {
		e = new(*e)
		e.Kind = Queued
		e.At = e.since
	}
	return e
}

// interval is the time between a user's requests since the last one that has a row. It takes folded
// repeats to be evenly spread.
func (e *Event) interval(last time.Time) time.Duration {
	return time.Duration(float64(e.At.Sub(last)) / (1 + float64(e.Repeats)))
}
